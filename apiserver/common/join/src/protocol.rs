//! The messages of the join port: JSON in POST requests over TLS, with the token as a bearer token.
//! A refusal is a sentence for the operator, and status 503 means that it may pass.

use std::collections::BTreeMap;

use mainstay_pki::members::MemberAuthority;
use serde::{Deserialize, Serialize};

pub const DEFAULT_PORT: u16 = 2382;

/// Returns the CA's certificate, which is public. The only path that needs no token.
pub const AUTHORITY: &str = "/v1/ca";
/// Returns the [`Settings`] that `mainstayctl join` copies.
pub const DEFAULTS: &str = "/v1/defaults";
/// Returns the [flags](crate::recorded::Flags) of authentication and authorization, which it copies too.
pub const ACCESS: &str = "/v1/access";
/// Returns the names of the flags that any member has set, so that a candidate can report those it lacks.
pub const FLAG_NAMES: &str = "/v1/flag-names";
/// Returns the cluster's ID.
pub const CLUSTER_ID: &str = "/v1/cluster-id";
/// Checks a [`Candidate`], and changes nothing.
pub const CHECK: &str = "/v1/check";
/// Connects to a [`Candidate`]'s peer URLs, and returns those of each running voter, for the opposite test.
pub const REACH: &str = "/v1/reach";
/// The refusal of a path that the member's release lacks.
pub const UNKNOWN_REQUEST: &str = "this member does not know that request";
/// Adds a [`Candidate`] as a learner, unless it is a member, and returns an [`Admission`].
pub const MEMBERS: &str = "/v1/members";

/// Values by name. A flag that is not set has an empty one.
pub type Settings = BTreeMap<String, String>;

/// A server that asks to join.
#[derive(Serialize, Deserialize)]
pub struct Candidate {
    pub name: String,
    pub peer_urls: Vec<String>,
    /// Those that must agree.
    pub settings: Settings,
}

#[derive(Serialize, Deserialize)]
pub struct Admission {
    pub authority: MemberAuthority,
    /// Those of the other members.
    pub peer_urls: Vec<String>,
    /// Whether the candidate takes the place of a member that has run before.
    pub has_run: bool,
}

/// The value of a setting that names a file, as `sha256sum` prints it.
pub fn digest(content: &[u8]) -> String {
    let sum = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, content);
    sum.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}
