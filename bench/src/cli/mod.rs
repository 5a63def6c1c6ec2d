//! The command line: one file with the options of each command, and the checks that they share.

pub(crate) mod catchup;
pub(crate) mod compare;
pub(crate) mod connection;
pub(crate) mod data;
mod dispatch;
pub(crate) mod etcd;
pub(crate) mod failover;
pub(crate) mod floor;
mod given;
pub(crate) mod kube;
pub(crate) mod loads;
pub(crate) mod peers;
pub(crate) mod replay;
pub(crate) mod run;
pub(crate) mod simulation;
pub(crate) mod start;

use std::time::Duration;

use clap::Args;
pub(crate) use dispatch::parse_load;
pub use dispatch::{definition, run};
pub(crate) use given::Given;
pub(crate) use peers::check_peer_flags;

use mainstay_generator::limits;

/// Parses the options of one command from `words` alone, without the environment.
pub(crate) fn parse<'a, T: Args>(words: impl IntoIterator<Item = &'a str>) -> Result<T, String> {
    let command = T::augment_args(clap::Command::new("mainstay-bench").no_binary_name(true));
    let matches = command.mut_args(|flag| flag.env(None)).try_get_matches_from(words);
    matches.and_then(|matches| T::from_arg_matches(&matches)).map_err(|error| error.to_string())
}

/// Validates a member count.
///
/// # Errors
/// States the valid range.
pub(crate) fn check_members(members: usize, least: usize) -> Result<(), String> {
    if (least..=limits::MEMBERS_MAX).contains(&members) {
        Ok(())
    } else {
        Err(format!("--members {members}, expected {least} to {}", limits::MEMBERS_MAX))
    }
}

fn within(name: &str, value: usize, max: usize) -> Result<(), String> {
    match value {
        0 => Err(format!("--{name} must be at least 1")),
        value if value > max => Err(format!("--{name} {value} is over the limit of {max}")),
        _ => Ok(()),
    }
}

fn check_prefix(prefix: &str) -> Result<(), String> {
    if prefix.is_empty() || !prefix.is_ascii() {
        Err("--prefix must be ASCII text and not empty".to_owned())
    } else {
        Ok(())
    }
}

fn check_times(
    rate: Option<f64>,
    interval: Duration,
    request_timeout: Duration,
) -> Result<(), String> {
    if rate.is_some_and(|rate| !(rate > 0.0 && rate <= limits::RATE_MAX)) {
        return Err(format!("--rate must be over 0 and at most {}", limits::RATE_MAX));
    }
    if interval.is_zero() || request_timeout.is_zero() {
        return Err("--interval and --request-timeout must be over 0".to_owned());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use mainstay_generator::duration::parse_duration;

    #[test]
    fn durations() {
        for (text, expected_us) in [
            ("10s", Some(10_000_000)),
            ("1m30s", Some(90_000_000)),
            ("1.5ms", Some(1500)),
            ("2h", Some(7_200_000_000)),
            ("50us", Some(50)),
            ("0s", Some(0)),
            ("10", None),
            ("", None),
            ("s", None),
            ("-1s", None),
            ("1d", None),
            ("1..5s", None),
            ("99999999999999999999h", None),
        ] {
            let parsed = parse_duration(text).ok().map(|duration| duration.as_micros());
            assert_eq!(parsed, expected_us, "{text:?}");
        }
    }
}
