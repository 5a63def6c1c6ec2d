//! The validating admission webhook of `--production`, on a loopback port.

use super::delay;
use crate::kube::client::JSON;
use crate::kube::http1::Socket;
use crate::limits;
use crate::load::tls::loopback_acceptor;
use bytes::Bytes;
use futures_rustls::TlsAcceptor;
use http::header::CONTENT_TYPE;
use http::{Request, Response};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use serde::Deserialize;
use serde_json::json;
use std::error::Error;
use std::net::Ipv4Addr;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio_util::compat::{FuturesAsyncReadCompatExt, TokioAsyncReadCompatExt};

/// The only name of an object that the webhook refuses, to show that it is called.
pub(super) const REFUSED_NAME: &str = "refused";

type AnyError = Box<dyn Error + Send + Sync>;

/// A running webhook; dropping it ends it.
#[derive(Debug)]
pub(crate) struct Webhook {
    pub(super) url: String,
    pub(super) certificate_pem: String,
    _running: oneshot::Sender<()>,
}

impl Webhook {
    pub(crate) fn start() -> Result<Self, String> {
        Self::spawn().map_err(|error| format!("cannot start the admission webhook: {error}"))
    }

    fn spawn() -> Result<Self, Box<dyn Error>> {
        let (acceptor, certificate_pem) = loopback_acceptor()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let listener = runtime.block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)))?;
        let url = format!("https://{}/", listener.local_addr()?);
        let (running, mut dropped) = oneshot::channel();
        delay::spawn("webhook", move |meter| {
            runtime.spawn(accept(listener, acceptor));
            runtime.block_on(async {
                while tokio::time::timeout(limits::EXIT_CHECK_PAUSE, &mut dropped).await.is_err() {
                    meter.update();
                }
            });
        })?;
        Ok(Self { url, certificate_pem, _running: running })
    }
}

async fn accept(listener: TcpListener, acceptor: TlsAcceptor) {
    let mut connections = JoinSet::new();
    loop {
        // The API server reports a failed connection to its own client.
        while connections.try_join_next().is_some() {}
        match listener.accept().await {
            Ok((socket, _)) if connections.len() < limits::WEBHOOK_CONNECTIONS_MAX => {
                connections.spawn(serve(socket, acceptor.clone()));
            }
            _ => tokio::time::sleep(limits::RECONNECT_PAUSE).await,
        }
    }
}

async fn serve(socket: TcpStream, acceptor: TlsAcceptor) -> Result<(), AnyError> {
    socket.set_nodelay(true)?;
    let stream = Socket::new(acceptor.accept(socket.compat()).await?.compat());
    let server = hyper::server::conn::http1::Builder::new();
    Ok(server.serve_connection(stream, hyper::service::service_fn(review)).await?)
}

#[derive(Deserialize)]
struct Review {
    request: ReviewRequest,
}

#[derive(Deserialize)]
struct ReviewRequest {
    uid: String,
    #[serde(default)]
    name: String,
}

async fn review(request: Request<Incoming>) -> Result<Response<Full<Bytes>>, AnyError> {
    let body = Limited::new(request.into_body(), limits::EVENT_BYTES_MAX).collect().await?;
    let Review { request } = serde_json::from_slice(&body.to_bytes())?;
    let review = json!({
        "apiVersion": "admission.k8s.io/v1",
        "kind": "AdmissionReview",
        "response": {"uid": request.uid, "allowed": request.name != REFUSED_NAME},
    });
    Ok(Response::builder().header(CONTENT_TYPE, JSON).body(review.to_string().into())?)
}
