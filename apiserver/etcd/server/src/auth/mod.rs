//! Authentication and authorization for the etcd API.
//!
//! [`state`], [`permission`], [`required`] and [`token`] are pure logic. [`requests`] defines what each
//! request needs, [`guard`] enforces it, and [`service`] implements the Auth service.

mod authorized;
mod document;
mod guard;
mod leases;
mod logged;
mod password;
mod permission;
mod permits;
mod requests;
mod required;
pub(super) mod service;
mod state;
#[cfg(test)]
mod tests;
mod token;
mod usage;

use std::time::Duration;

pub(super) use authorized::Authorized;
pub(super) use guard::{Auth, Caller, Permit};
pub(super) use logged::Rules;
pub(super) use required::{Guarded, RequiredPermissions, Who};

use self::password::Passwords;
use self::token::Tokens;

/// Authentication settings, shared by all cores.
#[derive(Debug)]
pub struct AuthOptions {
    tokens: Tokens,
    passwords: Passwords,
    /// A client without a token is the user named by its certificate.
    client_cert_auth: bool,
    /// Other members must accept this member's tokens.
    is_clustered: bool,
}

impl AuthOptions {
    /// From `--auth-token`, `--auth-token-ttl` and `--bcrypt-cost` (4 to 31). Reads the key files.
    ///
    /// # Errors
    /// `--auth-token` is invalid.
    pub fn new(
        token_flag: &str,
        simple_token_ttl: Duration,
        bcrypt_cost: u32,
        client_cert_auth: bool,
        is_clustered: bool,
    ) -> Result<AuthOptions, String> {
        Ok(AuthOptions {
            tokens: Tokens::new(token_flag, simple_token_ttl)?,
            passwords: Passwords::new(bcrypt_cost),
            client_cert_auth,
            is_clustered,
        })
    }
}
