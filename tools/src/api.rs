//! Requests to the Kubernetes API, as a data directory's administrator or as a node.

use std::time::{Duration, Instant};

use http::Method;
use mainstay_credentials::kubeconfig::Endpoint;
use mainstay_machinery::request::path::percent_encode;
use mainstay_status::health::{Health, Member};
use serde_json::Value;

use crate::credentials::DataDir;
use crate::failure::Failure;
use crate::kube_client::KubeClient;
use crate::report::printable;

/// How long a server that was only just started may take to become ready.
const READY_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Where every listener of a server has its [`Health`].
pub(crate) const HEALTH_PATH: &str = "/metrics?view=summary&only=health";

/// The objects in one page of a list, as with kubectl.
const PAGE_OBJECTS: usize = 500;

pub(crate) struct Api {
    pub(crate) endpoint: Endpoint,
    client: KubeClient,
}

impl Api {
    /// A client of this machine's server.
    pub(crate) fn local(endpoint: Endpoint) -> Result<Api, Failure> {
        Ok(Api { client: KubeClient::local(endpoint.clone()).map_err(Failure::Other)?, endpoint })
    }

    pub(crate) fn remote(endpoint: Endpoint) -> Result<Api, Failure> {
        Ok(Api { client: KubeClient::new(endpoint.clone()).map_err(Failure::Other)?, endpoint })
    }

    /// Waits until the server of this data directory is ready.
    pub(crate) fn connect(directory: &DataDir) -> Result<Api, Failure> {
        let started = Instant::now();
        loop {
            let ready = directory
                .admin()
                .and_then(Api::local)
                .and_then(|api| api.get("/readyz").map(|_| api));
            match ready {
                Err(_) if started.elapsed() < READY_TIMEOUT => std::thread::sleep(RETRY_INTERVAL),
                Err(error) => {
                    return Err(Failure::other(format!("the server is not ready: {error}")));
                }
                ready => return ready,
            }
        }
    }

    pub(crate) fn get(&self, path: &str) -> Result<Value, Failure> {
        self.send(Method::GET, path, None)
    }

    /// An object that need not exist.
    pub(crate) fn find(&self, path: &str) -> Result<Option<Value>, Failure> {
        match self.get(path) {
            Err(Failure::Refused { code: 404, .. }) => Ok(None),
            found => found.map(Some),
        }
    }

    /// Passes each object of a collection to `each`. `selector` is one of labels.
    pub(crate) fn list(
        &self,
        path: &str,
        selector: &str,
        mut each: impl FnMut(&Value),
    ) -> Result<(), Failure> {
        let mut token = String::new();
        loop {
            let page = self.get(&format!(
                "{path}?labelSelector={selector}&limit={PAGE_OBJECTS}&continue={token}"
            ))?;
            page["items"].as_array().into_iter().flatten().for_each(&mut each);
            token = percent_encode(page["metadata"]["continue"].as_str().unwrap_or_default());
            if token.is_empty() {
                return Ok(());
            }
        }
    }

    pub(crate) fn create(&self, path: &str, object: &Value) -> Result<Value, Failure> {
        self.send(Method::POST, path, Some(object))
    }

    /// Creates an object, unless one of its name exists.
    pub(crate) fn ensure(&self, path: &str, object: &Value) -> Result<(), Failure> {
        match self.create(path, object) {
            Err(Failure::Refused { code: 409, .. }) => Ok(()),
            created => created.map(drop),
        }
    }

    pub(crate) fn merge(&self, path: &str, patch: &Value) -> Result<(), Failure> {
        self.send(Method::PATCH, path, Some(patch)).map(drop)
    }

    /// Deletes an object, if it exists.
    pub(crate) fn delete(&self, path: &str) -> Result<(), Failure> {
        match self.send(Method::DELETE, path, None) {
            Err(Failure::Refused { code: 404, .. }) => Ok(()),
            deleted => deleted.map(drop),
        }
    }

    fn send(&self, method: Method, path: &str, body: Option<&Value>) -> Result<Value, Failure> {
        let named = |reason: &str| {
            let path = path.split('?').next().unwrap_or_default();
            format!("{}{path}: {}", self.endpoint.url, printable(reason))
        };
        let response =
            self.client.send_for_bytes(method, path, body.map(Value::to_string).as_deref());
        let response = response.map_err(|error| Failure::Other(named(&error.to_string())))?;
        let status = response.status();
        let body: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        if status.is_success() {
            return Ok(body);
        }
        let text = named(body["message"].as_str().unwrap_or(&status.to_string()));
        Err(Failure::Refused { code: status.as_u16(), text })
    }

    /// The members of the server's store. A server on an external etcd has none.
    pub(crate) fn members(&self) -> Result<Vec<Member>, Failure> {
        let health: Health =
            serde_json::from_value(self.get(HEALTH_PATH)?).map_err(Failure::other)?;
        Ok(health.members)
    }

    /// The `HOST:PORT` by which other machines reach this server.
    pub(crate) fn advertised_address(&self) -> Result<String, Failure> {
        let versions = self.get("/api")?;
        let address = versions["serverAddressByClientCIDRs"][0]["serverAddress"].as_str();
        address.map(str::to_owned).ok_or_else(|| Failure::other("the server advertises no address"))
    }
}
