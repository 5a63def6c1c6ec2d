//! Flags of how many requests are worked on at once, and for how long.

use std::time::Duration;

use clap::{ArgAction, Args};
use mainstay_duration as duration;

/// What a request may take.
#[derive(Debug, Clone, Args)]
pub struct RequestFlags {
    /// Divide what is done at once between kinds of requests, by the cluster's FlowSchemas and
    /// PriorityLevelConfigurations; docs/fairness.md tells more
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub enable_priority_and_fairness: bool,
    /// Reads at a time. With priorities this and --max-mutating-requests-inflight add up to what
    /// all levels divide; without, 0 is no limit
    #[arg(long, value_name = "N", default_value_t = 400)]
    pub max_requests_inflight: u32,
    /// Writes at a time
    #[arg(long, value_name = "N", default_value_t = 200)]
    pub max_mutating_requests_inflight: u32,
    /// The longest time for a request that is no watch; clients may ask for less by `timeout=5s`
    #[arg(long, value_name = "DURATION", default_value = "1m0s", value_parser = duration::parse)]
    pub request_timeout: Duration,
    /// The shortest life of a watch whose client asked for none, seconds; the longest is twice that
    #[arg(long, value_name = "SECONDS", default_value_t = 1800)]
    pub min_request_timeout: u64,
    /// The part of requests after which an HTTP/2 client is asked to connect anew, so that a load
    /// balancer may send it to another server: at most 0.02
    #[arg(long, value_name = "PART", default_value_t = 0.0, value_parser = parse_chance)]
    pub goaway_chance: f64,
    /// How long a stop waits while /readyz fails already, for load balancers to send clients
    /// elsewhere
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration::parse)]
    pub shutdown_delay_duration: Duration,
    /// After that delay, answer new requests with 429 and Retry-After until those under way have ended
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub shutdown_send_retry_after: bool,
    /// Origins whose web pages may ask this server, comma-separated regular expressions
    #[arg(long, value_name = "PATTERNS", value_delimiter = ',')]
    pub cors_allowed_origins: Vec<String>,
    /// What browsers are told to keep to HTTPS by, comma-separated, as in
    /// max-age=31536000,includeSubDomains,preload
    #[arg(long, value_name = "DIRECTIVES", value_delimiter = ',', value_parser = parse_directive)]
    pub strict_transport_security_directives: Vec<String>,
}

fn parse_chance(text: &str) -> Result<f64, String> {
    match text.parse() {
        Ok(chance @ 0.0..=0.02) => Ok(chance),
        _ => Err("must be a number from 0 to 0.02".to_owned()),
    }
}

fn parse_directive(text: &str) -> Result<String, String> {
    match text {
        "includeSubDomains" | "preload" => Ok(text.to_owned()),
        _ if text.strip_prefix("max-age=").is_some_and(|age| !age.contains('=')) => {
            Ok(text.to_owned())
        }
        _ => Err("must be max-age=SECONDS, includeSubDomains or preload".to_owned()),
    }
}
