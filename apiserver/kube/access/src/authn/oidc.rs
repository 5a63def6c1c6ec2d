//! Authenticates OpenID Connect tokens. A provider's keys are fetched on first use, and again when
//! none of them verifies a token.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::Request;
use http::header::{ACCEPT, AUTHORIZATION};
use mainstay_credentials::User;
use mainstay_credentials::distributed::{self, ClaimSource};
use mainstay_credentials::jwt::Unverified;
use mainstay_credentials::key::{PublicKey, from_jwks};
use mainstay_credentials::oidc::Authenticator;
use mainstay_json::Value;
use mainstay_kube_base::identity::hash_label;
use mainstay_machinery::clock::Now;
use mainstay_net::client::{Bounds, Client, Route, TlsOptions};
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};

use super::oidc_keys::{KeySet, KeySets};
use super::oidc_metrics;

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
    keys: Arc<KeySet>,
    /// The issuers of distributed claims.
    others: RefCell<BTreeMap<String, Rc<Provider>>>,
}

impl Provider {
    pub(super) fn configured(
        authenticator: &Arc<Authenticator>,
        client: &Client,
        keys: &Arc<KeySets>,
    ) -> Provider {
        let issuer_hash = Some(hash_label(authenticator.issuer.as_bytes()));
        Provider { issuer_hash, ..Provider::new(authenticator, client, keys) }
    }

    fn new(authenticator: &Arc<Authenticator>, client: &Client, keys: &Arc<KeySets>) -> Provider {
        let authorities = authenticator.authorities.as_ref().map(|pem| pem.as_bytes().to_vec());
        let tls = TlsOptions { authorities, http2: true, ..TlsOptions::default() };
        Provider {
            authenticator: authenticator.clone(),
            issuer_hash: None,
            client: client.clone(),
            route: Route { address: None, tls: Arc::new(tls) },
            keys: keys.of(authenticator),
            others: RefCell::default(),
        }
    }

    pub(super) fn has_hash(&self, hash: &str) -> bool {
        self.issuer_hash.as_deref() == Some(hash)
    }

    /// Whether both reach the same issuer at the same URL with the same trust.
    pub(super) fn is_like(&self, other: &Provider) -> bool {
        Arc::ptr_eq(&self.keys, &other.keys)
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
        let now = now.unix_seconds();
        if let Some(verified) =
            self.authenticator.verify_if_signed(token, &self.keys.current(), now)
        {
            return verified.cloned();
        }
        // A new key may have the old one's ID, or none.
        self.keys.refresh(self.fetch_and_record()).await?;
        self.authenticator.verify(token, &self.keys.current(), now).cloned()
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
        let claims = if self.authenticator.is_for(&token) {
            self.claims(&token, now).await?
        } else {
            self.other(token.claimed_issuer()).claims(&token, now).await?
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
            let authenticator = Arc::new(self.authenticator.of_issuer(issuer));
            Rc::new(Provider::new(&authenticator, &self.client, &self.keys.all))
        };
        others.entry(issuer.to_owned()).or_insert_with(make).clone()
    }

    async fn fetch_and_record(&self) -> Result<Vec<PublicKey>, String> {
        let fetched = self.fetch().await;
        if let Some(hash) = &self.issuer_hash {
            oidc_metrics::fetched(hash, fetched.as_ref().ok().map(|(_, text)| &text[..]));
        }
        Ok(fetched?.0)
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
        // The old keys are withdrawn all the same.
        if keys.is_empty() {
            tracing::warn!(url, "an OpenID Connect provider has no key that can be used");
        }
        Ok((keys, text))
    }

    /// Fetches a JSON document from the provider, and returns its text too.
    async fn read(&self, url: &str) -> Result<(Value, Bytes), String> {
        let refuse = |reason: String| format!("oidc: authenticator not initialized: {reason}");
        let document = self.get(url, "").await.map_err(refuse)?;
        let value = serde_json::from_slice(&document);
        Ok((value.map_err(|error| refuse(format!("{url}: {error}")))?, document))
    }

    async fn get(&self, url: &str, token: &str) -> Result<Bytes, String> {
        let _stage = timing::enter(Stage::Authentication);
        if !url.starts_with("https://") {
            return Err(format!("{url:?} is not an https:// URL"));
        }
        let mut request = Request::get(url).header(ACCEPT, "application/json");
        if !token.is_empty() {
            request = request.header(AUTHORIZATION, format!("Bearer {token}").into_bytes());
        }
        let request = request.body(Bytes::new()).map_err(|error| error.to_string())?;
        let bounds = Bounds {
            timeout: FETCH_TIMEOUT,
            answer_bytes: DOCUMENT_BYTES,
            redirects: mainstay_kube_base::limits::WEBHOOK_REDIRECTS,
        };
        let response = self.client.fetch(request, &self.route, bounds).await;
        let response = response.map_err(|error| error.to_string())?;
        if response.status().is_success() {
            Ok(response.into_body())
        } else {
            Err(format!("{url} returned {}", response.status()))
        }
    }
}
