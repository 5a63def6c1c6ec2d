//! The options of `mainstay-bench start`.

use clap::Args;
use mainstay_generator::limits;
use std::path::PathBuf;

/// Options of `mainstay-bench start`.
#[derive(Args, Clone, Debug)]
pub(crate) struct StartArgs {
    /// The program.
    #[arg(long, default_value = "target/release/mainstay")]
    pub(crate) mainstay_bin: PathBuf,
    /// A directory on the disk that is to be measured.
    #[arg(long, default_value = ".")]
    pub(crate) directory: PathBuf,
    /// Leases to restart with; 0 for no restarts.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(..=limits::KEY_SPACE_MAX))]
    pub(crate) leases: u64,
    /// Starts of each kind.
    #[arg(long, default_value_t = 9, value_parser = clap::value_parser!(u8).range(1..))]
    pub(crate) rounds: u8,
    /// Write all figures to this file as JSON.
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
}
