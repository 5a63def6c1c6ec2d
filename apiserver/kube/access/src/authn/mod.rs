//! Authentication. The order is front proxy, client certificate, bearer token. A request without
//! credentials is anonymous.

pub mod accounts;
pub mod bearer;
mod certificate;
pub mod configuration;
mod external_signer;
mod impersonated;
mod oidc;
pub mod oidc_keys;
pub mod oidc_metrics;
pub mod settings;
pub mod token_request;
pub mod token_review;
mod token_use;
pub mod webhook;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

use crate::limits::TOKEN_CACHE_BYTES;
use http::HeaderMap;
use http::request::Parts;
use mainstay_credentials::oidc::Authenticator;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::egress::{Clients, IssuerSelections};
use mainstay_kube_base::webhook::DecisionCache;
use mainstay_kube_base::write_context::Warnings;
use mainstay_machinery::clock::Now;
use mainstay_machinery::status::ApiError;
use mainstay_net::ConnectionInfo;
use mainstay_runtime::timer;

pub use mainstay_credentials::User;
pub use mainstay_credentials::names::{MASTERS_GROUP, SERVICE_ACCOUNT_PREFIX};

pub use self::certificate::Authorities;
pub use self::external_signer::ExternalSigner;
pub use self::impersonated::impersonated;
pub use self::settings::Settings;

/// The headers that authentication reads.
#[derive(Clone, Copy)]
pub struct Credentials<'a> {
    headers: &'a HeaderMap,
    of_proxy: &'a HeaderMap,
}

/// The request extension to which the headers of `--requestheader-*` are moved.
#[derive(Clone)]
struct ProxyHeaders(HeaderMap);

impl Credentials<'_> {
    pub fn of(head: &Parts) -> Credentials<'_> {
        let moved = head.extensions.get::<ProxyHeaders>();
        Credentials {
            headers: &head.headers,
            of_proxy: moved.map_or(&head.headers, |moved| &moved.0),
        }
    }
}

/// One core's authenticators.
pub struct Authentication {
    pub settings: Arc<Settings>,
    /// Service account tokens with verified signatures. Verification is expensive and its result
    /// never changes; everything else is checked for each request.
    verified: RefCell<DecisionCache<Rc<accounts::Verified>>>,
    /// Takes the place of the keys of the settings' issuer.
    pub signer: Option<Arc<ExternalSigner>>,
    /// The generation of the keys with which `verified` was filled.
    verified_with: Cell<u64>,
    /// The results of the OIDC and webhook authenticators.
    reviewed: RefCell<DecisionCache<bearer::CachedResult>>,
    providers: RefCell<Rc<[oidc::Provider]>>,
    key_sets: Arc<oidc_keys::KeySets>,
    /// For the OIDC and webhook authenticators.
    http: Clients,
}

impl Authentication {
    pub fn new(
        settings: Arc<Settings>,
        http: Clients,
        selections: &IssuerSelections,
        signer: Option<Arc<ExternalSigner>>,
        key_sets: Arc<oidc_keys::KeySets>,
    ) -> Authentication {
        let authentication = Authentication {
            key_sets,
            http,
            signer,
            verified_with: Cell::new(0),
            verified: RefCell::new(DecisionCache::new("verified_tokens", TOKEN_CACHE_BYTES)),
            reviewed: RefCell::new(DecisionCache::new("reviewed_tokens", TOKEN_CACHE_BYTES)),
            providers: RefCell::new(Rc::from([])),
            settings,
        };
        authentication.set_providers(&authentication.settings.providers, selections);
        authentication
    }

    /// Replaces the OIDC providers.
    fn set_providers(&self, providers: &[Arc<Authenticator>], selections: &IssuerSelections) {
        self.install(self.providers_of(providers, selections));
    }

    fn providers_of(
        &self,
        authenticators: &[Arc<Authenticator>],
        selections: &IssuerSelections,
    ) -> Rc<[oidc::Provider]> {
        let provider = |one: &Arc<Authenticator>| {
            let client = self.http.of(selections.get(&one.issuer).copied());
            oidc::Provider::configured(one, client, &self.key_sets)
        };
        authenticators.iter().map(provider).collect()
    }

    fn install(&self, providers: Rc<[oidc::Provider]>) {
        if !self.providers.replace(providers.clone()).is_empty() {
            oidc_metrics::retain(|hash| providers.iter().any(|one| one.has_hash(hash)));
        }
        self.reviewed.borrow_mut().clear();
    }

    /// Forgets the verified tokens if the keys have changed.
    fn follow_signer(&self) {
        let generation = match &self.signer {
            Some(signer) => signer.keys().generation,
            None => self.settings.issuer.generation(),
        };
        if self.verified_with.replace(generation) != generation {
            self.verified.borrow_mut().clear();
        }
    }

    /// Moves the front proxy's headers to where only authentication finds them. Aggregated servers
    /// trust headers of these names on every request that this server forwards.
    pub fn remove_proxy_headers(&self, head: &mut Parts) {
        let Some(proxy) = &self.settings.front_proxy else { return };
        let taken = proxy.headers.take(&mut head.headers);
        if !taken.is_empty() {
            head.extensions.insert(ProxyHeaders(taken));
        }
    }

    /// Authenticates a request. `notes` receives what the request's credential calls for.
    pub async fn authenticate(
        &self,
        cluster: &dyn Client,
        connection: &ConnectionInfo,
        Credentials { headers, of_proxy }: Credentials<'_>,
        path: &str,
        notes: &Warnings,
    ) -> Result<Rc<User>, ApiError> {
        let now = Now::new(timer::wall_clock());
        let proxy = self.settings.front_proxy.as_ref();
        // A client with an unusable certificate may present a token, but is never anonymous.
        let is_unusable = match certificate::user(connection, of_proxy, proxy, now.unix_seconds()) {
            Ok(Some(user)) => return Ok(user),
            Ok(None) => false,
            Err(_) => true,
        };
        if let Some(token) = bearer::token(headers).map_err(|()| ApiError::unauthorized())? {
            let audiences = self.settings.issuer.audiences();
            // Boxed, so that requests without a token keep a small future.
            let known =
                Box::pin(self.authenticate_token(cluster, &token, audiences, now, notes)).await;
            return known.map(|known| Rc::new(known.user)).map_err(|_| ApiError::unauthorized());
        }
        if !is_unusable && self.settings.anonymous.allows(path) {
            Ok(Rc::new(User::anonymous()))
        } else {
            Err(ApiError::unauthorized())
        }
    }
}
