//! Requests to a data directory's server, as its administrator.

use std::time::{Duration, Instant};

use http::Method;
use mainstay_credentials::kubeconfig::Endpoint;
use mainstay_json::Value;

use crate::credentials::{DataDir, Server};
use crate::failure::Failure;
use crate::kube_client::{KubeClient, message_of};

/// How long a server that was only just started may take to become ready.
const READY_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

pub(crate) struct Api {
    pub(super) server: Server,
    client: KubeClient,
}

impl Api {
    /// Waits until the server of this data directory is ready.
    pub(crate) fn connect(directory: &DataDir) -> Result<Api, Failure> {
        let started = Instant::now();
        loop {
            let ready = directory.server().and_then(|server| {
                let read = |name| {
                    let path = directory.data_dir.join("pki").join(name);
                    std::fs::read(&path).map_err(Failure::file("reading", &path))
                };
                let client = KubeClient::local(Endpoint {
                    url: server.url.clone(),
                    authorities: Some(server.authority.clone()),
                    certificate: read("admin.crt")?,
                    key: read("admin.key")?,
                    ..Endpoint::default()
                });
                let api = Api { server, client: client.map_err(Failure::other)? };
                api.request("/readyz", None).map(|_| api)
            });
            match ready {
                Err(_) if started.elapsed() < READY_TIMEOUT => std::thread::sleep(RETRY_INTERVAL),
                Err(error) => {
                    return Err(Failure::other(format!("the server is not ready: {error}")));
                }
                ready => return ready,
            }
        }
    }

    /// Gets `path`, or creates `object` there. An object that exists already is not an error.
    pub(crate) fn request(
        &self,
        path: &str,
        object: Option<&serde_json::Value>,
    ) -> Result<Value, Failure> {
        let failed = |error| Failure::other(format!("{}{path}: {error}", self.server.url));
        let method = if object.is_some() { Method::POST } else { Method::GET };
        let response = self.client.send(method, path, object.map(ToString::to_string).as_deref());
        let response = response.map_err(|error| failed(error.to_string()))?;
        if response.status().is_success() || response.body()["reason"] == "AlreadyExists" {
            Ok(response.into_body())
        } else {
            Err(failed(message_of(&response)))
        }
    }

    /// The `HOST:PORT` by which other machines reach this server.
    pub(crate) fn advertised_address(&self) -> Result<String, Failure> {
        let versions = self.request("/api", None)?;
        let address = versions["serverAddressByClientCIDRs"][0]["serverAddress"].as_str();
        address.map(str::to_owned).ok_or_else(|| Failure::other("the server advertises no address"))
    }
}
