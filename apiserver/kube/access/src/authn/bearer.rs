//! Bearer tokens (RFC 6750): extracts them from a request and runs the token authenticators.

use std::rc::Rc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use http::HeaderMap;
use http::header::{AUTHORIZATION, SEC_WEBSOCKET_PROTOCOL, UPGRADE};
use mainstay_credentials::bootstrap_token;
use mainstay_kube_base::lister::Lister;
use mainstay_kube_base::write_context::Warnings;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_runtime::timer;

use super::accounts::{self, Verified};
use super::{Authentication, User};

/// Browsers cannot set headers on a WebSocket, so they send the token as a subprotocol.
const PROTOCOL_PREFIX: &str = "base64url.bearer.authorization.k8s.io.";

/// The token's user, and the requested audiences that it is valid for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authenticated {
    pub user: User,
    pub audiences: Vec<String>,
}

/// How long an OIDC result is cached, as in kube-apiserver.
const PROVIDER_CACHE_TTL: Duration = Duration::from_secs(10);

/// A remote authenticator's result and its expiry.
#[derive(Clone)]
pub(super) struct CachedResult {
    known: Option<Authenticated>,
    until_ms: u64,
}

/// An authenticator's result: a user, `None` for a token of another kind, or an error.
pub(super) type TokenResult = Result<Option<Authenticated>, String>;

/// The request's token, if any. An error if it is malformed.
pub(super) fn token(headers: &HeaderMap) -> Result<Option<String>, ()> {
    // Bytes that are not text make the token invalid; they must not make the request anonymous.
    let header = headers.get(AUTHORIZATION).map(|value| String::from_utf8_lossy(value.as_bytes()));
    let header = header.unwrap_or_default();
    let mut words = header.trim().split(' ');
    if words.next().is_some_and(|scheme| scheme.eq_ignore_ascii_case("bearer"))
        && let Some(token) = words.next().filter(|token| !token.is_empty())
    {
        return Ok(Some(token.to_owned()));
    }
    let is_web_socket = headers
        .get(UPGRADE)
        .is_some_and(|value| value.as_bytes().eq_ignore_ascii_case(b"websocket"));
    if is_web_socket { token_in_protocols(headers) } else { Ok(None) }
}

fn token_in_protocols(headers: &HeaderMap) -> Result<Option<String>, ()> {
    let values = headers.get_all(SEC_WEBSOCKET_PROTOCOL).iter();
    let texts: Vec<_> = values.map(|value| String::from_utf8_lossy(value.as_bytes())).collect();
    let (tokens, others): (Vec<&str>, Vec<&str>) = texts
        .iter()
        .flat_map(|text| text.split(','))
        .map(str::trim)
        .partition(|protocol| protocol.starts_with(PROTOCOL_PREFIX));
    match tokens.as_slice() {
        [] => Ok(None),
        // The handshake needs another subprotocol to select.
        [one] if !others.is_empty() => {
            let bytes = URL_SAFE_NO_PAD.decode(&one[PROTOCOL_PREFIX.len()..]).map_err(drop)?;
            String::from_utf8(bytes).map(Some).map_err(drop)
        }
        _ => Err(()),
    }
}

impl Authentication {
    /// Runs the token authenticators, local ones first. The error is empty if none recognizes the
    /// token.
    pub(crate) async fn user_of_token(
        &self,
        cluster: &dyn mainstay_kube_base::client::Client,
        token: &str,
        audiences: &[String],
        now: Now,
    ) -> Result<Authenticated, Vec<String>> {
        self.authenticate_token(cluster, token, audiences, now, &Warnings::default()).await
    }

    pub(super) async fn authenticate_token(
        &self,
        cluster: &dyn mainstay_kube_base::client::Client,
        token: &str,
        audiences: &[String],
        now: Now,
        notes: &Warnings,
    ) -> Result<Authenticated, Vec<String>> {
        let mut reasons = Vec::new();
        if let Some(user) = self.settings.token_file.user(token)
            && let Some(known) = self.with_own_audiences(user.clone(), audiences)
        {
            return Ok(known);
        }
        match accounts::user_of_token(self, cluster, token, audiences, now, notes).await {
            Ok(Some(known)) => return Ok(known),
            Ok(None) => {}
            Err(reason) => reasons.push(reason),
        }
        if self.settings.bootstrap_tokens
            && let Some(user) = bootstrap_user(cluster.lister(), token, now).await
            && let Some(known) = self.with_own_audiences(user, audiences)
        {
            return Ok(known);
        }
        match Box::pin(self.authenticate_remotely(token, audiences)).await {
            Ok(Some(known)) => return Ok(known),
            Ok(None) => {}
            Err(reason) => reasons.push(reason),
        }
        Err(reasons)
    }

    /// Authenticates a user whose token has no audience, which implies this server's audiences.
    fn with_own_audiences(&self, user: User, audiences: &[String]) -> Option<Authenticated> {
        let own = self.settings.issuer.audiences().iter();
        let fitting: Vec<String> = own.filter(|own| audiences.contains(own)).cloned().collect();
        (!fitting.is_empty()).then(|| Authenticated { user: user.known(), audiences: fitting })
    }

    /// Caches a token with a valid signature.
    pub(super) fn remember(&self, token: &str, verified: Verified) -> Rc<Verified> {
        let verified = Rc::new(verified);
        self.verified.borrow_mut().put(token, verified.clone());
        verified
    }

    /// Runs the OIDC and webhook authenticators, unless their result is cached.
    async fn authenticate_remotely(&self, token: &str, audiences: &[String]) -> TokenResult {
        let key = format!("{token} {audiences:?} {}", self.key_sets.withdrawals());
        let known = self.reviewed.borrow_mut().get(&key);
        if let Some(cached) = known.filter(|cached| timer::monotonic_ms() < cached.until_ms) {
            return Ok(cached.known);
        }
        let (known, ttl) = self.authenticate_uncached(token, audiences).await?;
        let milliseconds = u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX);
        if milliseconds > 0 {
            let until_ms = timer::monotonic_ms().saturating_add(milliseconds);
            let cached = CachedResult { known: known.clone(), until_ms };
            self.reviewed.borrow_mut().put(&key, cached);
        }
        Ok(known)
    }

    /// The result and how long to cache it. Errors are not cached.
    async fn authenticate_uncached(
        &self,
        token: &str,
        audiences: &[String],
    ) -> Result<(Option<Authenticated>, Duration), String> {
        let now = Now::new(timer::wall_clock());
        let mut refused = None;
        let providers = self.providers.borrow().clone();
        for provider in providers.iter() {
            match provider.user(token, now).await {
                Ok(Some(user)) => {
                    let known = self.with_own_audiences(user, audiences);
                    return Ok((known, PROVIDER_CACHE_TTL));
                }
                Ok(None) => {}
                Err(reason) => refused = Some(reason),
            }
        }
        let Some(webhook) = &self.settings.webhook else {
            return refused.map_or(Ok((None, Duration::ZERO)), Err);
        };
        let own = self.settings.issuer.audiences();
        let known = webhook.authenticate(&self.http.control_plane, token, audiences, own).await?;
        Ok((known, webhook.kept_for))
    }
}

/// The user of a bootstrap token.
async fn bootstrap_user(lister: &dyn Lister, token: &str, now: Now) -> Option<User> {
    let (id, secret) = bootstrap_token::parse(token)?;
    let name = format!("{}{id}", bootstrap_token::SECRET_PREFIX);
    let object = lister.find("", "secrets", "kube-system", &name).await.ok()??;
    if object::text(&object, "type") != bootstrap_token::SECRET_TYPE
        || object::is_being_deleted(&object)
    {
        return None;
    }
    bootstrap_token::user((id, secret), |key| secret_text(&object, key), now.unix_seconds())
}

/// A Secret's value as text; empty if it is absent.
pub(super) fn secret_text(secret: &Object, key: &str) -> String {
    let encoded = object::text_at(secret, &["data", key]);
    let bytes = STANDARD.decode(encoded).unwrap_or_default();
    String::from_utf8(bytes).unwrap_or_default()
}

/// The `TokenReview` error for an invalid token: the distinct errors, aggregated as in Go.
pub fn refusal(reasons: &[String]) -> String {
    let mut all = vec!["invalid bearer token".to_owned()];
    for reason in reasons {
        if !all.contains(reason) {
            all.push(reason.clone());
        }
    }
    crate::authz::authorizers::all_of(&all)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in pairs {
            headers.append(*name, value.parse().unwrap());
        }
        headers
    }

    #[test]
    fn where_tokens_are() {
        let protocol = format!("{PROTOCOL_PREFIX}{}", URL_SAFE_NO_PAD.encode("t"));
        let protocols = format!("v5.channel.k8s.io, {protocol}");
        let twice = format!("{protocols},{protocol}");
        for (pairs, expected) in [
            (&[][..], Ok(None)),
            (&[("authorization", "Bearer t")], Ok(Some("t"))),
            (&[("authorization", "bearer t u")], Ok(Some("t"))),
            (&[("authorization", "Basic t")], Ok(None)),
            (&[("authorization", "Bearer")], Ok(None)),
            (&[("authorization", "Bearer  t")], Ok(None)),
            (&[("sec-websocket-protocol", &protocols)], Ok(None)),
            (&[("upgrade", "websocket"), ("sec-websocket-protocol", &protocols)], Ok(Some("t"))),
            (&[("upgrade", "websocket"), ("sec-websocket-protocol", &protocol)], Err(())),
            (&[("upgrade", "websocket"), ("sec-websocket-protocol", &twice)], Err(())),
        ] {
            let expected = expected.map(|token| token.map(str::to_owned));
            assert_eq!(token(&headers(pairs)), expected, "{pairs:?}");
        }
    }

    #[test]
    fn errors_are_deduplicated() {
        let texts = |texts: &[&str]| texts.iter().map(|&text| text.to_owned()).collect::<Vec<_>>();
        assert_eq!(refusal(&[]), "invalid bearer token");
        assert_eq!(refusal(&texts(&["invalid bearer token"])), "invalid bearer token");
        assert_eq!(refusal(&texts(&["x"])), "[invalid bearer token, x]");
    }
}
