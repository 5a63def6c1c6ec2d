//! The options of `mainstay-bench failover`.

use super::peers::PeerArgs;
use clap::{Args, ValueEnum};
use mainstay_generator::conditions::ConditionOptions;
use mainstay_generator::duration::parse_duration;
use serde::Serialize;
use std::path::PathBuf;
use std::time::Duration;

/// The member that is killed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Victim {
    /// The leader.
    #[default]
    Leader,
    /// A follower that does not have the slow disk.
    Follower,
}

/// Options of `mainstay-bench failover`.
#[derive(Args, Clone, Debug)]
pub(crate) struct FailoverArgs {
    #[command(flatten)]
    pub(crate) peers: PeerArgs,
    /// Members of each cluster.
    #[arg(long, default_value_t = 3)]
    pub(crate) members: usize,
    /// The member that is killed.
    #[arg(long, value_enum, default_value = "leader")]
    pub(crate) victim: Victim,
    /// Number of times a member is killed.
    #[arg(long, default_value_t = 30)]
    pub(crate) kills: usize,
    /// Interval between probe writes; the resolution of the measured gap.
    #[arg(long, value_parser = parse_duration, default_value = "5ms")]
    pub(crate) every: Duration,
    /// Timeout of each probe write.
    #[arg(long, value_parser = parse_duration, default_value = "2s")]
    pub(crate) request_timeout: Duration,
    /// Pause between a killed member's return and the next kill.
    #[arg(long, value_parser = parse_duration, default_value = "2s")]
    pub(crate) settle: Duration,
    /// Parent directory of the temporary data directories; selects the disk under test.
    #[arg(long, default_value = ".")]
    pub(crate) dir: PathBuf,
    /// Write a page with tables and a chart to this file.
    #[arg(long, value_name = "FILE")]
    pub(crate) output: Option<PathBuf>,
    /// Write all figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) conditions: ConditionOptions,
}
