//! A blocking client of the Kubernetes API.

use std::time::Duration;

use http::{Method, Request, Response};
use mainstay_backup::location::http_agent;
use mainstay_credentials::kubeconfig::Endpoint;
use mainstay_json::Value;
use ureq::{Agent, AsSendBody, Body};

/// How often a request is repeated after a 429, a second apart, as by kubectl.
const RETRIES: usize = 10;
/// The largest response, which is the page of metrics of a server with many resources.
const RESPONSE_BYTES: u64 = 256 << 20;
/// The timeout of a request to this machine's server.
const LOCAL_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) struct KubeClient {
    endpoint: Endpoint,
    agent: Agent,
    is_local: bool,
}

/// The message of a response that is not a success.
pub(crate) fn message_of(response: &Response<Value>) -> String {
    let message = response.body()["message"].as_str();
    message.map_or(response.status().to_string(), |text| text.replace(char::is_control, " "))
}

/// Refuses a kubeconfig that has the server verified by another name than its URL's, or not at all.
pub(crate) fn check_verification(endpoint: &Endpoint) -> Result<(), String> {
    let url = endpoint.url.parse::<http::Uri>().ok();
    let host = url.as_ref().and_then(http::Uri::host);
    if endpoint.unverified {
        Err("its cluster's `insecure-skip-tls-verify` is not supported. Give the CA".to_owned())
    } else if endpoint.server_name.as_deref().is_some_and(|name| Some(name) != host) {
        Err("its cluster's `tls-server-name` is not supported. Put that name in the URL".to_owned())
    } else {
        Ok(())
    }
}

impl KubeClient {
    pub(crate) fn new(endpoint: Endpoint) -> Result<KubeClient, String> {
        KubeClient::through(http_agent::proxy_for(&endpoint.url)?, endpoint)
    }

    pub(crate) fn through(
        proxy: Option<ureq::Proxy>,
        endpoint: Endpoint,
    ) -> Result<KubeClient, String> {
        check_verification(&endpoint)?;
        let identity =
            (!endpoint.key.is_empty()).then_some((&endpoint.certificate[..], &endpoint.key[..]));
        let agent = http_agent::new(proxy, endpoint.authorities.as_deref(), identity)?;
        Ok(KubeClient { endpoint, agent, is_local: false })
    }

    /// A client of this machine's server, which ignores the proxies of the environment.
    pub(crate) fn local(endpoint: Endpoint) -> Result<KubeClient, String> {
        Ok(KubeClient { is_local: true, ..KubeClient::through(None, endpoint)? })
    }

    /// Sends a request with a body of JSON, which for a PATCH is a merge patch.
    pub(crate) fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<&str>,
    ) -> Result<Response<Value>, ureq::Error> {
        let parse =
            |bytes: Vec<u8>| mainstay_json::parser::parse_enclosing(&bytes).unwrap_or_default();
        Ok(self.send_for_bytes(method, path, body)?.map(parse))
    }

    /// Like `send`, for a response in any format.
    pub(crate) fn send_for_bytes(
        &self,
        method: Method,
        path: &str,
        body: Option<&str>,
    ) -> Result<Response<Vec<u8>>, ureq::Error> {
        let content_type = match method {
            Method::PATCH => "application/merge-patch+json",
            _ => "application/json",
        };
        let mut request = Request::builder()
            .method(method)
            .uri(self.endpoint.url.trim_end_matches('/').to_owned() + path)
            .header("content-type", content_type);
        if !self.endpoint.authorization.is_empty() {
            request = request.header("authorization", self.endpoint.authorization.as_bytes());
        }
        let request = request.body(())?;
        let mut retries = 0..RETRIES;
        loop {
            let mut response = match body {
                None => self.run(request.clone()),
                Some(body) => self.run(request.clone().map(|()| body)),
            }?;
            let bytes = response.body_mut().with_config().limit(RESPONSE_BYTES).read_to_vec()?;
            if response.status() != 429 || retries.next().is_none() {
                return Ok(response.map(|_| bytes));
            }
            std::thread::sleep(Duration::from_secs(1));
        }
    }

    fn run(&self, mut request: Request<impl AsSendBody>) -> Result<Response<Body>, ureq::Error> {
        if self.is_local {
            let config = self.agent.configure_request(request);
            request = config.timeout_global(Some(LOCAL_TIMEOUT)).build();
        }
        self.agent.run(request)
    }
}
