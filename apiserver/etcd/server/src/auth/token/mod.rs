//! Auth tokens, issued at login and sent with each request.
//!
//! [`simple`] tokens are random and held in memory; [`jwt`] tokens are signed and stateless.
//! `--auth-token` selects the kind.

mod jwt;
mod keys;
mod logins;
mod sealed;
mod shared;
mod simple;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use mainstay_duration as duration;
use mainstay_runtime::timer;

use self::jwt::Jwt;
use self::simple::SimpleTokens;
use crate::errors::{self, EtcdError};
use crate::limits;

/// The default of the `ttl=` option, as in etcd.
const JWT_TTL: Duration = Duration::from_secs(300);

/// The identity in a valid token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TokenClaims {
    pub(super) user: Arc<str>,
    /// The auth revision at issuance.
    pub(super) made_at: u64,
    /// The token stays valid across permission changes. Otherwise, as in etcd, the client needs a
    /// new one after each.
    pub(super) tracks_permissions: bool,
}

/// The token provider, shared by all cores.
#[derive(Debug)]
pub(super) enum Tokens {
    Simple(SimpleTokens),
    Jwt(Box<Jwt>),
}

impl Tokens {
    /// From `--auth-token` and, for simple tokens, `--auth-token-ttl`. Reads the key files.
    pub(super) fn new(flag: &str, simple_ttl: Duration) -> Result<Tokens, String> {
        let (kind, options) = flag.split_once(',').unwrap_or((flag, ""));
        let options = parse_options(options)?;
        match kind {
            "simple" if options.is_empty() => {
                Ok(Tokens::Simple(SimpleTokens::new(simple_ttl, limits::AUTH_TOKENS)))
            }
            "simple" => Err("simple takes no options".to_owned()),
            "jwt" => Ok(Tokens::Jwt(Box::new(signed(&options)?))),
            _ => Err(format!("{kind:?} must be simple or jwt")),
        }
    }

    pub(super) fn find(&self, token: &str) -> Option<TokenClaims> {
        match self {
            Tokens::Simple(tokens) => {
                let now_ms = timer::monotonic_ms();
                let known = tokens.find(token, now_ms);
                known.or_else(|| tokens.adopt(token, now_ms, wall_seconds()))
            }
            Tokens::Jwt(jwt) => jwt.find(token, wall_seconds()),
        }
    }

    /// Issues a token for `user`, whose password was verified at `revision`. Signing can take a
    /// millisecond.
    pub(super) fn make(
        &self,
        user: &str,
        revision: u64,
        batch: Option<u64>,
    ) -> Result<String, EtcdError> {
        match self {
            Tokens::Simple(tokens) => {
                let mut random = [0; simple::LETTERS];
                aws_lc_rs::rand::fill(&mut random).map_err(|_| errors::STOPPED)?;
                let now = (timer::monotonic_ms(), wall_seconds());
                Ok(tokens.make(user, revision, batch, random, now))
            }
            Tokens::Jwt(jwt) => jwt.make(user, revision, wall_seconds()),
        }
    }
}

fn wall_seconds() -> u64 {
    timer::wall_clock().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}

/// Parses `name=value` pairs; each name may occur once.
fn parse_options(text: &str) -> Result<BTreeMap<&str, &str>, String> {
    let mut options = BTreeMap::new();
    for pair in text.split(',').filter(|_| !text.is_empty()) {
        let (name, value) = pair
            .split_once('=')
            .ok_or_else(|| format!("{pair:?} must have the form name=value"))?;
        if !["pub-key", "priv-key", "sign-method", "ttl"].contains(&name) {
            return Err(format!("{name:?} must be pub-key, priv-key, sign-method or ttl"));
        }
        if options.insert(name, value).is_some() {
            return Err(format!("{name} is given twice"));
        }
    }
    Ok(options)
}

fn signed(options: &BTreeMap<&str, &str>) -> Result<Jwt, String> {
    let method = options.get("sign-method").ok_or("jwt needs sign-method=, such as RS256")?;
    // Every byte of an HMAC key's file is part of the key.
    let read_key = |path: &Path| {
        if method.starts_with("HS") {
            std::fs::read(path)
        } else {
            mainstay_text::read_ascii(path).map(String::into_bytes)
        }
    };
    let read = |name: &str| match options.get(name) {
        None => Ok(None),
        Some(path) => read_key(Path::new(path))
            .map(Some)
            .map_err(|error| format!("{name}: can't read {path}: {error}")),
    };
    let ttl = options.get("ttl").map_or(Ok(JWT_TTL), |ttl| duration::parse(ttl))?;
    let public = read("pub-key")?;
    let private = read("priv-key")?;
    Jwt::new(method, public.as_deref(), private.as_deref(), ttl)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_may_have_a_byte_order_mark() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let pair = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        let key = pair.serialize_pem();
        std::fs::write(&file, format!("\u{feff}{key}")).unwrap();
        let flag = format!("jwt,sign-method=ES256,priv-key={}", file.path().display());
        assert_eq!(Tokens::new(&flag, Duration::from_secs(1)).err(), None);
    }

    #[test]
    fn flags_are_checked_before_anything_is_served() {
        for (flag, expected) in [
            ("simple", ""),
            ("simple,ttl=5m", "no options"),
            ("", "simple or jwt"),
            ("JWT", "simple or jwt"),
            ("jwt", "sign-method"),
            ("jwt,sign-method=RS256", "priv-key"),
            ("jwt,sign-method=none,priv-key=/dev/null", "none"),
            ("jwt,sign-method", "name=value"),
            ("jwt,sign-method=HS256,sign-method=HS256", "twice"),
            ("jwt,key=x", "\"key\""),
            ("jwt,sign-method=HS256,priv-key=/does/not/exist", "/does/not/exist"),
            ("jwt,sign-method=HS256,priv-key=/dev/null", "empty"),
            ("jwt,sign-method=HS256,ttl=x,priv-key=/dev/null", "duration"),
        ] {
            match Tokens::new(flag, Duration::from_secs(1)) {
                Ok(_) => assert_eq!(expected, "", "{flag}"),
                Err(error) => {
                    assert!(!expected.is_empty() && error.contains(expected), "{flag}: {error}");
                }
            }
        }
    }
}
