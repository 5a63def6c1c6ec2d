//! Authenticates OpenID Connect tokens. A provider's keys are fetched on first use, and again when
//! none of them verifies a token.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::lock::Mutex;
use http::Request;
use http::header::{ACCEPT, AUTHORIZATION};
use mainstay_engine::runtime::timer;
use mainstay_gate::User;
use mainstay_gate::distributed::{self, ClaimSource};
use mainstay_gate::jwt::Unverified;
use mainstay_gate::key::{PublicKey, from_jwks};
use mainstay_gate::oidc::Authenticator;
use mainstay_json::Value;
use mainstay_machinery::clock::Now;
use mainstay_net::client::{Bounds, Client, Route, TlsOptions};

use super::oidc_metrics;
use crate::identity::hash_label;

/// The minimum interval between key fetches, because any client can send such a token.
const FETCH_INTERVAL_MS: u64 = 10_000;
const FETCH_TIMEOUT: Duration = Duration::from_secs(10);
const DOCUMENT_BYTES: usize = 1 << 20;
/// The most issuers of distributed claims that are cached per provider.
const OTHER_ISSUERS: usize = 16;

/// One core's state for a provider.
pub(super) struct Provider {
    authenticator: Arc<Authenticator>,
    /// Its name in metrics. The issuers of distributed claims, which tokens choose, have none.
    issuer_hash: Option<String>,
    client: Client,
    route: Route,
    keys: RefCell<Rc<[PublicKey]>>,
    /// Serializes fetches; waiters use the fetched keys.
    fetching: Mutex<()>,
    /// `None` before the first fetch.
    fetched_at_ms: Cell<Option<u64>>,
    /// The issuers of distributed claims.
    others: RefCell<BTreeMap<String, Rc<Provider>>>,
}

impl Provider {
    pub(super) fn configured(authenticator: &Arc<Authenticator>, client: &Client) -> Provider {
        let issuer_hash = Some(hash_label(authenticator.issuer.as_bytes()));
        Provider { issuer_hash, ..Provider::new(authenticator, client) }
    }

    fn new(authenticator: &Arc<Authenticator>, client: &Client) -> Provider {
        let authorities = authenticator.authorities.as_ref().map(|pem| pem.as_bytes().to_vec());
        let tls = TlsOptions { authorities, ..TlsOptions::default() };
        Provider {
            authenticator: authenticator.clone(),
            issuer_hash: None,
            client: client.clone(),
            route: Route { address: None, tls: Arc::new(tls) },
            keys: RefCell::new(Rc::from([])),
            fetching: Mutex::new(()),
            fetched_at_ms: Cell::new(None),
            others: RefCell::default(),
        }
    }

    pub(super) fn has_hash(&self, hash: &str) -> bool {
        self.issuer_hash.as_deref() == Some(hash)
    }

    /// Whether both reach the same issuer at the same URL with the same trust.
    pub(super) fn is_like(&self, other: &Provider) -> bool {
        let (one, other) = (&self.authenticator, &other.authenticator);
        (&one.issuer, &one.discovery_url, &one.authorities)
            == (&other.issuer, &other.discovery_url, &other.authorities)
    }

    /// Authenticates a token; `None` if it is from another issuer.
    pub(super) async fn user(&self, token: &str, now: Now) -> Result<Option<User>, String> {
        let Some(token) = Unverified::read(token) else { return Ok(None) };
        if !self.authenticator.is_for(&token) {
            return Ok(None);
        }
        let begun_us = timer::monotonic_us();
        let user = self.own_user(&token, now).await;
        if let Some(hash) = &self.issuer_hash {
            let took_us = timer::monotonic_us().saturating_sub(begun_us);
            oidc_metrics::authenticated(hash, user.is_ok(), took_us);
        }
        user.map(Some)
    }

    async fn own_user(&self, token: &Unverified<'_>, now: Now) -> Result<User, String> {
        let mut claims = self.claims(token, now).await?;
        if let Some(name) = self.authenticator.groups_claim()
            && let Some(source) = distributed::claim_source(&claims, name)?
        {
            let found = Box::pin(self.find_claim(name, &source, now)).await;
            claims[name] = found
                .map_err(|reason| format!("oidc: could not expand distributed claims: {reason}"))?;
        }
        self.authenticator.user(&claims)
    }

    /// Verifies a token and returns its claims.
    async fn claims(&self, token: &Unverified<'_>, now: Now) -> Result<Value, String> {
        let verify =
            |keys: &[PublicKey]| self.authenticator.verify(token, keys, now.unix_seconds());
        let known = self.keys.borrow().clone();
        match verify(&known) {
            // A new key may have the old one's ID, or none.
            Err(reason) if reason.contains("failed to verify signature") => {
                verify(&self.refreshed_keys().await?).cloned()
            }
            verified => verified.cloned(),
        }
    }

    /// Resolves a distributed claim, which arrives in a token of this or another issuer.
    async fn find_claim(
        &self,
        name: &str,
        source: &ClaimSource,
        now: Now,
    ) -> Result<Value, String> {
        let response = self.get(&source.url, &source.access_token).await;
        let response = response
            .map_err(|reason| format!("while getting distributed claim {name:?}: {reason}"))?;
        let text = std::str::from_utf8(&response).unwrap_or("").trim();
        let token =
            Unverified::read(text).ok_or_else(|| format!("{} did not return a JWT", source.url))?;
        let claims = match self.authenticator.is_for(&token) {
            true => self.claims(&token, now).await?,
            false => self.other(token.claimed_issuer()).claims(&token, now).await?,
        };
        claims.get(name).cloned().ok_or_else(|| {
            format!(
                "jwt returned by distributed claim endpoint {:?} did not contain claim: {name}",
                source.url
            )
        })
    }

    fn other(&self, issuer: &str) -> Rc<Provider> {
        let mut others = self.others.borrow_mut();
        if others.len() >= OTHER_ISSUERS && !others.contains_key(issuer) {
            others.clear();
        }
        let make = || {
            Rc::new(Provider::new(&Arc::new(self.authenticator.of_issuer(issuer)), &self.client))
        };
        others.entry(issuer.to_owned()).or_insert_with(make).clone()
    }

    async fn refreshed_keys(&self) -> Result<Rc<[PublicKey]>, String> {
        let _turn = self.fetching.lock().await;
        let now_ms = timer::monotonic_ms();
        let is_early = |at: u64| now_ms.saturating_sub(at) < FETCH_INTERVAL_MS;
        if !self.fetched_at_ms.get().is_some_and(is_early) {
            self.fetched_at_ms.set(Some(now_ms));
            let fetched = self.fetch().await;
            if let Some(hash) = &self.issuer_hash {
                oidc_metrics::fetched(hash, fetched.as_ref().ok().map(|(_, text)| &text[..]));
            }
            self.keys.replace(fetched?.0.into());
        }
        Ok(self.keys.borrow().clone())
    }

    /// The URL of the provider's keys, from its discovery document.
    pub(super) async fn discover(&self) -> Result<String, String> {
        let issuer = &self.authenticator.issuer;
        let (configuration, _) = self.read(&self.authenticator.configuration_url()).await?;
        let discovered = configuration["issuer"].as_str().unwrap_or("");
        if discovered != issuer {
            return Err(format!(
                "oidc: issuer did not match the issuer returned by provider, expected {issuer:?} got {discovered:?}"
            ));
        }
        Ok(configuration["jwks_uri"].as_str().unwrap_or("").to_owned())
    }

    /// The provider's keys, and their document.
    async fn fetch(&self) -> Result<(Vec<PublicKey>, Bytes), String> {
        let url = self.discover().await?;
        let (key_set, text) = self.read(&url).await?;
        let keys = from_jwks(&key_set);
        match keys.is_empty() {
            true => Err(format!("oidc: {url} has no key that can be used")),
            false => Ok((keys, text)),
        }
    }

    /// Fetches a JSON document from the provider, and returns its text too.
    async fn read(&self, url: &str) -> Result<(Value, Bytes), String> {
        let refuse = |reason: String| format!("oidc: authenticator not initialized: {reason}");
        let document = self.get(url, "").await.map_err(refuse)?;
        let value = serde_json::from_slice(&document);
        Ok((value.map_err(|error| refuse(format!("{url}: {error}")))?, document))
    }

    async fn get(&self, url: &str, token: &str) -> Result<Bytes, String> {
        if !url.starts_with("https://") {
            return Err(format!("{url:?} is not an https:// URL"));
        }
        let mut request = Request::get(url).header(ACCEPT, "application/json");
        if !token.is_empty() {
            request = request.header(AUTHORIZATION, format!("Bearer {token}"));
        }
        let request = request.body(Bytes::new()).map_err(|error| error.to_string())?;
        let bounds = Bounds { timeout: FETCH_TIMEOUT, answer_bytes: DOCUMENT_BYTES, redirects: 5 };
        let response = self.client.fetch(request, &self.route, bounds).await;
        let response = response.map_err(|error| error.to_string())?;
        match response.status().is_success() {
            true => Ok(response.into_body()),
            false => Err(format!("{url} returned {}", response.status())),
        }
    }
}
