//! The credentials of a worker, which has no key of the CA. It learns of the cluster's keys and gets its
//! certificate through the API: at first with a join token, and from then on with that certificate.

use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mainstay_credentials::kubeconfig::Endpoint;
use mainstay_pki::bundle::{self, Expiry};
use mainstay_pki::kubeconfig::Credential;
use mainstay_pki::node::{self, TRUST_PATH, Trust};
use serde_json::json;
use time::OffsetDateTime;

use super::config::NodeConfig;
use super::derive::{self, Credentials};
use super::directory::{Directory, KUBELET_CLIENT, KUBELET_SERVER};
use super::limits::{
    RENEW_BEFORE_EXPIRY, REQUEST_PAUSE_MAX, REQUEST_PAUSE_MIN, SIGNING_POLL, SIGNING_WAIT,
    TRUST_INTERVAL,
};
use super::program::Program;
use super::state::Cluster;
use crate::api::Api;
use crate::credentials::Identity;
use crate::failure::Failure;
use crate::report::note;

/// The kubeconfig with the join token.
pub(super) const BOOTSTRAP: &str = "bootstrap.kubeconfig";

const REQUESTS: &str = "/apis/certificates.k8s.io/v1/certificatesigningrequests";

#[derive(Default)]
pub(super) struct Worker {
    api: Option<Api>,
    /// When the cluster's keys were last asked for, and why that has failed.
    asked: Option<Instant>,
    unreachable: Option<String>,
    /// The node's certificate, if the server refuses it.
    refused: Option<Identity>,
    /// The name and the key of a request that is not signed yet.
    pending: Option<(String, String)>,
    /// When the next request may be made, and the pause after that.
    next_request: Option<Instant>,
    pause: Duration,
    /// Why the last request has failed.
    unsigned: Option<String>,
}

pub(super) fn bootstrap_kubeconfig(cluster: &Cluster, token: &str) -> String {
    derive::kubeconfig(&cluster.server, cluster, "joining", Credential::Token(token))
}

impl Worker {
    /// Brings `cluster` up to date, and renews the certificate if that is due. Works with what the node has
    /// if the server cannot be reached, and fails only without a certificate.
    pub(super) fn credentials(
        &mut self,
        directory: &Directory,
        config: &NodeConfig,
        cluster: &mut Cluster,
    ) -> Result<Credentials, Failure> {
        let user = format!("{}{}", node::USER_PREFIX, config.name);
        let mut own = directory.identity(Program::Kubelet);
        own.take_if(|own| bundle::common_name(own.certificate.as_bytes()).as_ref() != Some(&user));
        let bootstrap = directory.endpoint(BOOTSTRAP).unwrap_or_default();
        let token = bootstrap.authorization.strip_prefix("Bearer ");
        let known = cluster.clone();
        let is_urgent = cluster.trust.is_rotating() || own.is_none();
        if is_urgent || self.asked.is_none_or(|asked| asked.elapsed() >= TRUST_INTERVAL) {
            self.asked = Some(Instant::now());
            self.unreachable = self
                .follow(config, cluster, own.as_ref(), token)
                .err()
                .map(|error| error.to_string());
        }
        // Before the certificate changes, which only the new CAs may verify. Only news is written, since a new
        // directory from `join-token` may have been copied here during a request that has failed.
        if *cluster != known {
            cluster.write(directory)?;
            if let Some(token) = token {
                directory.write(BOOTSTRAP, &bootstrap_kubeconfig(cluster, token))?;
            }
        }
        let usable = own.clone().filter(|own| self.refused.as_ref() != Some(own));
        if usable
            .as_ref()
            .is_none_or(|own| is_due(own) || has_old_certificate(directory, own, &cluster.trust))
        {
            let requested = self
                .connect(config, cluster, usable.as_ref(), token)
                .and_then(|()| self.request(&config.name));
            match requested {
                Ok(Some(issued)) => {
                    // The kubelet restarts for the new one, and then asks for its serving certificate.
                    directory.remove(KUBELET_SERVER)?;
                    directory.remove(KUBELET_CLIENT)?;
                    note(format!("got a certificate for {user}"));
                    self.connect(config, cluster, Some(&issued), token)?;
                    self.unsigned = None;
                    own = Some(issued);
                }
                Ok(None) => {}
                Err(error) => {
                    self.unsigned =
                        Some(format!("the node gets no certificate: {}", explained(&error)))
                }
            }
        } else {
            self.pause = Duration::ZERO;
            self.pending = None;
            self.unsigned = None;
        }
        let own = own.ok_or_else(|| Failure::Other(self.unsigned.clone().unwrap_or_default()))?;
        let clients = config.programs.keys().map(|program| (*program, own.clone())).collect();
        Ok(Credentials { clients, of_member: None })
    }

    /// The client of the last pass.
    pub(super) fn api(&self) -> Option<&Api> {
        self.api.as_ref()
    }

    /// What has failed without stopping the node.
    pub(super) fn problems(&self) -> impl Iterator<Item = String> {
        let unreachable = self
            .unreachable
            .iter()
            .map(|reason| format!("cannot learn of the cluster's keys: {reason}"));
        unreachable.chain(self.unsigned.clone())
    }

    fn follow(
        &mut self,
        config: &NodeConfig,
        cluster: &mut Cluster,
        own: Option<&Identity>,
        token: Option<&str>,
    ) -> Result<(), Failure> {
        self.connect(config, cluster, own, token)?;
        let mut response = self.connected().get(TRUST_PATH);
        if own.is_some() && matches!(response, Err(Failure::Refused { code: 401, .. })) {
            self.refused = own.cloned();
            self.connect(config, cluster, None, token)?;
            response = self.connected().get(TRUST_PATH);
        } else if response.is_ok() {
            self.refused = None;
        }
        let trust: Trust = serde_json::from_value(response?).map_err(Failure::other)?;
        if bundle::count(trust.authorities.as_bytes()) == 0 {
            return Err(Failure::other("the server names no CA"));
        }
        if trust.authorities != cluster.trust.authorities {
            cluster.server_authorities = bundle::replace(
                &cluster.server_authorities,
                &cluster.trust.authorities,
                &trust.authorities,
            );
        }
        cluster.trust = trust;
        Ok(())
    }

    /// Makes the client use the certificate, or else the token. It keeps its connection if nothing changes.
    fn connect(
        &mut self,
        config: &NodeConfig,
        cluster: &Cluster,
        own: Option<&Identity>,
        token: Option<&str>,
    ) -> Result<(), Failure> {
        let mut endpoint = Endpoint {
            url: config.server.clone().unwrap_or(cluster.server.clone()),
            authorities: Some(cluster.server_authorities.clone().into()),
            ..Endpoint::default()
        };
        match (own, token) {
            (Some(own), _) => {
                (endpoint.certificate, endpoint.key) =
                    (own.certificate.clone().into(), own.key.clone().into())
            }
            (None, Some(token)) => endpoint.authorization = format!("Bearer {token}"),
            (None, None) => {
                return Err(Failure::Refused {
                    code: 401,
                    text: format!("{BOOTSTRAP} has no token"),
                });
            }
        }
        if self.api.as_ref().is_none_or(|api| api.endpoint != endpoint) {
            self.api = Some(Api::remote(endpoint)?);
        }
        Ok(())
    }

    fn connected(&self) -> &Api {
        self.api.as_ref().expect("`connect` has succeeded")
    }

    /// Asks for a certificate, or goes on waiting for one. `None` during the pause between two requests.
    fn request(&mut self, node: &str) -> Result<Option<Identity>, Failure> {
        if self.pending.is_none() {
            if self.next_request.is_some_and(|next| Instant::now() < next) {
                return Ok(None);
            }
            let (key, request) = node::client_request(node).map_err(Failure::other)?;
            let object = json!({
                "metadata": {"generateName": "node-"},
                "spec": {
                    "request": STANDARD.encode(request), "usages": ["digital signature", "client auth"],
                    "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
                },
            });
            let created = self.connected().create(REQUESTS, &object)?;
            self.pending =
                Some((created["metadata"]["name"].as_str().unwrap_or_default().to_owned(), key));
            self.pause = (2 * self.pause).clamp(REQUEST_PAUSE_MIN, REQUEST_PAUSE_MAX);
            self.next_request = Some(Instant::now() + self.pause);
        }
        let (name, key) = self.pending.clone().expect("it was just set");
        let started = Instant::now();
        while started.elapsed() < SIGNING_WAIT {
            let request = self.connected().find(&format!("{REQUESTS}/{name}"))?;
            let status = request.as_ref().map(|request| &request["status"]);
            let conditions = status.and_then(|status| status["conditions"].as_array());
            let is_refused = conditions
                .into_iter()
                .flatten()
                .any(|one| one["type"] == "Denied" || one["type"] == "Failed");
            if let Some(encoded) = status.and_then(|status| status["certificate"].as_str()) {
                self.pending = None;
                let pem = STANDARD.decode(encoded).map_err(Failure::other)?;
                return Ok(Some(Identity {
                    certificate: String::from_utf8(pem).map_err(Failure::other)?,
                    key,
                }));
            } else if is_refused || request.is_none() {
                self.pending = None;
                return Err(Failure::other(format!("its request {name} was refused or deleted")));
            }
            std::thread::sleep(SIGNING_POLL);
        }
        Err(Failure::other(format!("its request {name} is not approved or not signed yet")))
    }
}

fn explained(error: &Failure) -> String {
    match error {
        Failure::Refused { code: 401, .. } => format!(
            "{error}. It has no valid credentials: copy a new directory from `mainstayctl join-token` over this one"
        ),
        _ => error.to_string(),
    }
}

fn is_due(own: &Identity) -> bool {
    Expiry::of(own.certificate.as_bytes()).first().is_none_or(|expiry| {
        let margin = RENEW_BEFORE_EXPIRY.min((expiry.not_after - expiry.not_before) / 3);
        expiry.not_after - OffsetDateTime::now_utc() <= margin
    })
}

/// Whether the client or the serving certificate is of a CA that is only trusted, and about to be dropped.
pub(super) fn has_old_certificate(directory: &Directory, own: &Identity, trust: &Trust) -> bool {
    let all = trust.authorities.as_bytes();
    let is_old = |pem: &str| {
        bundle::is_issued_by(pem.as_bytes(), all)
            && !bundle::is_issued_by(
                pem.as_bytes(),
                bundle::first(all).unwrap_or_default().as_bytes(),
            )
    };
    bundle::count(all) > 1
        && (is_old(&own.certificate)
            || directory.read(KUBELET_SERVER).ok().flatten().is_some_and(|pem| is_old(&pem)))
}
