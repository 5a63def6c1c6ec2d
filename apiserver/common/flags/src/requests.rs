//! Flags for request concurrency, timeouts and shutdown.

use std::time::Duration;

use clap::{ArgAction, Args};
use mainstay_duration as duration;

/// Request limits of the Kubernetes API.
#[derive(Debug, Clone, Args)]
pub(crate) struct RequestFlags {
    /// Enable API Priority and Fairness (FlowSchemas and PriorityLevelConfigurations); see
    /// docs/reference/fairness.md
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) enable_priority_and_fairness: bool,
    /// Maximum concurrent read requests. With priority and fairness, this and
    /// --max-mutating-requests-inflight add up to the total concurrency; without, 0 means no limit
    #[arg(long, value_name = "N", default_value_t = 400)]
    pub(crate) max_requests_inflight: u32,
    /// Maximum concurrent mutating requests
    #[arg(long, value_name = "N", default_value_t = 200)]
    pub(crate) max_mutating_requests_inflight: u32,
    /// Timeout for requests other than watches. Clients may shorten it with `timeout=5s`
    #[arg(long, value_name = "DURATION", default_value = "1m0s", value_parser = duration::parse)]
    pub(crate) request_timeout: Duration,
    /// Minimum duration in seconds of a watch that sets no timeout; the maximum is twice this
    #[arg(long, value_name = "SECONDS", default_value_t = 1800)]
    pub(crate) min_request_timeout: u64,
    /// Fraction of HTTP/2 requests followed by GOAWAY, so that a load balancer can redistribute
    /// clients; at most 0.02
    #[arg(long, value_name = "PART", default_value_t = 0.0, value_parser = parse_chance)]
    pub(crate) goaway_chance: f64,
    /// Time to keep serving with a failing /readyz before shutting down, so that load balancers can
    /// drain
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration::parse)]
    pub(crate) shutdown_delay_duration: Duration,
    /// After the shutdown delay, reject new requests with 429 and Retry-After until requests in
    /// flight finish
    #[arg(long, value_name = "BOOL", default_value_t = false, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    pub(crate) shutdown_send_retry_after: bool,
    /// Comma-separated regular expressions for the origins allowed by CORS
    #[arg(long, value_name = "PATTERNS", value_delimiter = ',')]
    pub(crate) cors_allowed_origins: Vec<String>,
    /// Comma-separated HSTS directives, such as max-age=31536000,includeSubDomains,preload
    #[arg(long, value_name = "DIRECTIVES", value_delimiter = ',', value_parser = parse_directive)]
    pub(crate) strict_transport_security_directives: Vec<String>,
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
