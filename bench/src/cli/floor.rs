//! The options of `mainstay-bench floor`.

use clap::Args;
use mainstay_generator::conditions::DelayOptions;
use std::path::PathBuf;

/// Options of `mainstay-bench floor`.
#[derive(Args, Clone, Debug)]
pub(crate) struct FloorArgs {
    /// A directory on the disk that is to be measured.
    #[arg(long, default_value = ".")]
    pub(crate) directory: PathBuf,
    #[command(flatten)]
    pub(crate) delays: DelayOptions,
}
