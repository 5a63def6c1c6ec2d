//! An authenticated connection to a server, for gRPC calls and plain requests.

use std::cell::Cell;
use std::marker::PhantomData;
use std::time::Duration;

use bytes::Bytes;
use h2::client::SendRequest;
use http::{Request, StatusCode};
use mainstay_credentials::kubeconfig::Endpoint;
use mainstay_grpc::{Limits, Responses, frame};
use mainstay_proto::auth::{AuthenticateRequest, AuthenticateResponse};
use prost::Message;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, UnixStream};
use tokio::time::timeout;
use tokio_util::compat::{FuturesAsyncReadCompatExt, TokioAsyncReadCompatExt};

use super::{Access, CERTIFICATE_ADVICE, INVALID_ARGUMENT, PERMISSION_DENIED, UNIMPLEMENTED, tls};
use crate::failure::Failure;

/// How long a server may be silent.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The largest message taken. etcd sends snapshots in messages of 32 KiB, lists in one.
const MESSAGE_BYTES_MAX: usize = 512 << 20;

/// The HTTP/2 flow control windows. The connection's is larger, so that a watch that is not being
/// read leaves room for the responses of other calls.
const WINDOW_BYTES: u32 = 4 << 20;
const CONNECTION_WINDOW_BYTES: u32 = 4 * WINDOW_BYTES;

/// Why a call failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CallError {
    #[error("the server refused: {message} (gRPC code {code})")]
    Refused { code: u32, message: String },
    #[error(transparent)]
    Broken(#[from] h2::Error),
    #[error("the server was silent for {} seconds", IDLE_TIMEOUT.as_secs())]
    Silent,
    #[error("{0}")]
    Failed(String),
}

impl CallError {
    /// Whether the same call would fail on a new connection too.
    pub(crate) fn is_permanent(&self) -> bool {
        match self {
            // The token is older than a change of users, and signing in again replaces it.
            CallError::Refused { message, .. } if message.contains("revision of auth") => false,
            CallError::Refused { code, .. } => {
                [INVALID_ARGUMENT, PERMISSION_DENIED, UNIMPLEMENTED].contains(code)
            }
            _ => false,
        }
    }
}

impl From<mainstay_grpc::Error> for CallError {
    fn from(error: mainstay_grpc::Error) -> CallError {
        match error {
            mainstay_grpc::Error::Status { code, message } => CallError::Refused { code, message },
            other => CallError::Failed(other.to_string()),
        }
    }
}

impl From<CallError> for Failure {
    fn from(error: CallError) -> Failure {
        Failure::other(error)
    }
}

impl From<Failure> for CallError {
    fn from(failure: Failure) -> CallError {
        CallError::Failed(failure.to_string())
    }
}

pub(crate) struct Client {
    sender: SendRequest<Bytes>,
    /// As in `http://127.0.0.1:2379`.
    base: String,
    /// The header that authenticates a request, and its value.
    token: Option<(&'static str, String)>,
    /// This client of an etcd API has no certificate, and has not made a request yet.
    may_need_certificate: Cell<bool>,
}

impl Client {
    /// Connects, and signs in when a user was given.
    pub(super) async fn connect_to_member(
        endpoint: &str,
        access: &Access,
    ) -> Result<Client, Failure> {
        let (secure, address) = match endpoint.split_once("://") {
            Some(("https", address)) => (true, address),
            Some(("http", address)) => (false, address),
            Some(("unix", path)) if access.user.is_none() => {
                return Client::connect_to_socket(path).await;
            }
            Some((scheme, _)) => {
                return Err(Failure::other(format!("{scheme}:// is neither http nor https")));
            }
            None => (access.has_files(), endpoint),
        };
        let address = address.trim_end_matches('/');
        let socket = connect(address).await?;
        let (sender, base) = if secure {
            let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
            let host = host.trim_start_matches('[').trim_end_matches(']');
            let name = ServerName::try_from(host.to_owned()).map_err(Failure::other)?;
            let connecting = tls::connector(access)?.connect(name, socket.compat());
            let socket = with_timeout(connecting).await?.map_err(tls_failure)?;
            (handshake(socket.compat()).await?, format!("https://{address}"))
        } else {
            (handshake(socket).await?, format!("http://{address}"))
        };
        let may_need_certificate = Cell::new(!secure || access.cert.is_none());
        let mut client = Client { sender, base, token: None, may_need_certificate };
        if let Some(user) = &access.user {
            let token = client.sign_in(user, access.password.as_deref()).await?;
            client.token = token.map(|token| ("token", token));
        }
        Ok(client)
    }

    /// Connects to the server of a kubeconfig.
    pub(crate) async fn connect_to_kubernetes(endpoint: &Endpoint) -> Result<Client, Failure> {
        let url = endpoint.url.parse::<http::Uri>().ok();
        let url = url.filter(|url| url.scheme_str() == Some("https"));
        let url =
            url.ok_or_else(|| Failure::other("the kubeconfig's server is not an https URL"))?;
        let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
        let name = endpoint.server_name.as_deref().unwrap_or(host).to_owned();
        let name = ServerName::try_from(name).map_err(Failure::other)?;
        let connector = tls::connector_of(endpoint)?;
        let socket = connect((host, url.port_u16().unwrap_or(443))).await?;
        let socket = with_timeout(connector.connect(name, socket.compat())).await?;
        let sender = handshake(socket.map_err(tls_failure)?.compat()).await?;
        let token = Some(("authorization", endpoint.authorization.clone()));
        let base = endpoint.url.trim_end_matches('/').to_owned();
        let token = token.filter(|(_, value)| !value.is_empty());
        Ok(Client { sender, base, token, may_need_certificate: Cell::new(false) })
    }

    /// Connects to a plugin's Unix socket. A name that begins with `@` is abstract.
    pub(crate) async fn connect_to_socket(path: &str) -> Result<Client, Failure> {
        let path = path.strip_prefix('@').map_or(path.to_owned(), |name| format!("\0{name}"));
        let socket = with_timeout(UnixStream::connect(path)).await?.map_err(Failure::other)?;
        Ok(Client {
            sender: handshake(socket).await?,
            base: "http://localhost".to_owned(),
            token: None,
            may_need_certificate: Cell::new(false),
        })
    }

    fn head(&self, path: &str) -> Result<Request<()>, CallError> {
        let head = Request::get(format!("{}{path}", self.base));
        let head = head.header("user-agent", concat!("mainstayctl/", env!("CARGO_PKG_VERSION")));
        let head = self
            .token
            .iter()
            .fold(head, |head, (name, value)| head.header(*name, value.as_bytes()));
        head.body(()).map_err(|error| CallError::Failed(error.to_string()))
    }

    /// Waits for the start of a response. A listener that wants a certificate ends the connection
    /// only at the first request, and without saying why.
    async fn response<T>(
        &self,
        start: impl Future<Output = Result<T, CallError>>,
    ) -> Result<T, CallError> {
        let may_need_certificate = self.may_need_certificate.replace(false);
        start.await.map_err(|error| match error {
            CallError::Broken(_) | CallError::Failed(_) if may_need_certificate => {
                CallError::Failed(format!("{error}. {CERTIFICATE_ADVICE}"))
            }
            other => other,
        })
    }

    /// The status and body of a plain request.
    pub(crate) async fn get(&self, path: &str) -> Result<(StatusCode, Vec<u8>), CallError> {
        let head = self.head(path)?;
        let start = async {
            let mut sender = with_timeout(self.sender.clone().ready()).await??;
            let (response, _) = sender.send_request(head, true)?;
            Ok(with_timeout(response).await??)
        };
        let (parts, mut stream) = self.response(start).await?.into_parts();
        let mut body = Vec::new();
        while let Some(chunk) = with_timeout(stream.data()).await?.transpose()? {
            stream.flow_control().release_capacity(chunk.len())?;
            body.extend_from_slice(&chunk);
            if body.len() > MESSAGE_BYTES_MAX {
                let reason = format!("the response is larger than {MESSAGE_BYTES_MAX} bytes");
                return Err(CallError::Failed(reason));
            }
        }
        Ok((parts.status, body))
    }

    pub(crate) fn is_signed_in(&self) -> bool {
        self.token.is_some()
    }

    /// The server that this client is connected to.
    pub(crate) fn url(&self) -> &str {
        &self.base
    }

    /// The user's token. As in etcdctl, a server without authentication needs none.
    async fn sign_in(&self, user: &str, password: Option<&str>) -> Result<Option<String>, Failure> {
        let given = password.map(|password| (user, password)).or_else(|| user.split_once(':'));
        let (name, password) = given.ok_or_else(|| {
            Failure::other("--user takes the name, a colon and the password; or add --password")
        })?;
        let request = AuthenticateRequest { name: name.to_owned(), password: password.to_owned() };
        match self.unary("/etcdserverpb.Auth/Authenticate", &request).await {
            Ok(AuthenticateResponse { token, .. }) => Ok(Some(token)),
            Err(CallError::Refused { message, .. })
                if message.ends_with("authentication is not enabled") =>
            {
                Ok(None)
            }
            Err(error) => Err(error.into()),
        }
    }

    /// A call of one message each way.
    pub(crate) async fn unary<Q: Message, A: Message + Default>(
        &self,
        path: &str,
        request: &Q,
    ) -> Result<A, CallError> {
        decode(self.stream::<Q, A>(path, request).await?.0.single().await?)
    }

    /// A call of one message there and many back.
    pub(super) async fn stream<Q: Message, A: Message + Default>(
        &self,
        path: &str,
        request: &Q,
    ) -> Result<ResponseStream<A>, CallError> {
        let head = self.head(path)?;
        let start = async {
            let sender = with_timeout(self.sender.clone().ready()).await??;
            let (response, _) =
                mainstay_grpc::start(sender, head, frame(&request.encode_to_vec()), true)?;
            let limits = Limits::new(MESSAGE_BYTES_MAX, Some(IDLE_TIMEOUT));
            Ok(Responses::receive(response, limits).await?)
        };
        Ok(ResponseStream(self.response(start).await?, PhantomData))
    }
}

async fn connect(address: impl tokio::net::ToSocketAddrs) -> Result<TcpStream, Failure> {
    let socket = with_timeout(TcpStream::connect(address)).await?.map_err(|error| {
        Failure::other(format!("cannot connect: {error}; check the URL, and that the server runs"))
    })?;
    socket.set_nodelay(true).map_err(Failure::other)?;
    Ok(socket)
}

fn tls_failure(error: std::io::Error) -> Failure {
    Failure::other(format!(
        "the TLS handshake failed: {error}; check that the port serves TLS, and that the CA and the \
         client certificate are this server's"
    ))
}

async fn handshake(
    socket: impl AsyncRead + AsyncWrite + Unpin + 'static,
) -> Result<SendRequest<Bytes>, Failure> {
    let mut builder = h2::client::Builder::new();
    builder
        .initial_window_size(WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES);
    let (sender, connection) =
        with_timeout(builder.handshake(socket)).await?.map_err(Failure::other)?;
    // A connection error surfaces on its streams.
    tokio::task::spawn_local(async move {
        let _ended = connection.await;
    });
    Ok(sender)
}

/// The response messages of a call.
pub(crate) struct ResponseStream<A>(Responses, PhantomData<A>);

impl<A: Message + Default> ResponseStream<A> {
    /// See [`Responses::warning`].
    pub(super) fn warning(&self) -> Option<&str> {
        self.0.warning()
    }

    /// The next message; `None` at the end of a call that went well. Cancelling loses nothing.
    pub(crate) async fn next(&mut self) -> Result<Option<A>, CallError> {
        self.0.next().await?.map(decode).transpose()
    }
}

fn decode<A: Message + Default>(message: Bytes) -> Result<A, CallError> {
    A::decode(message).map_err(|error| CallError::Failed(error.to_string()))
}

async fn with_timeout<F: Future>(future: F) -> Result<F::Output, CallError> {
    timeout(IDLE_TIMEOUT, future).await.map_err(|_| CallError::Silent)
}
