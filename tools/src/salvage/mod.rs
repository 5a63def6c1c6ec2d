//! `mainstayctl salvage`: copies everything readable from a damaged data directory into a new one.
//!
//! The damaged directory is never written to. `read` recovers the state, `losses` says what is
//! missing from it, and `write` builds the new directory.

mod losses;
mod read;
mod write;

use std::io::ErrorKind;
use std::path::PathBuf;

use clap::Args;
use mainstay_bbolt::keys::Keys;
use mainstay_engine::runtime::disk::offline::IdleDirectory;

use crate::failure::Failure;
use crate::import::bumped;
use crate::staging::Staging;

#[derive(Args)]
pub(crate) struct Salvage {
    /// Damaged data directory of a stopped server; it is only read
    #[arg(long, value_name = "DIR")]
    data_dir: PathBuf,
    /// Data directory to create; it must be absent or empty
    #[arg(long, value_name = "DIR")]
    to: PathBuf,
    /// Raise the revision by this much, so that it is above every revision that clients have seen
    #[arg(long, value_name = "N", default_value_t = 0)]
    bump_revision: u64,
}

impl Salvage {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let directory = IdleDirectory::open_damaged(&self.data_dir)?;
        crate::stopped::warn_if_catching_up(&self.data_dir);
        let keys = match Keys::of_data_directory(&self.data_dir) {
            Err(error) if error.kind() == ErrorKind::NotFound => Keys::default(),
            keys => keys.map_err(Failure::file("reading the keys of", &self.data_dir))?,
        };
        let staging = Staging::begin(&self.to)?;
        let (state, mut losses) = read::read(&directory)?;
        let revision = bumped(losses.last_revision(), self.bump_revision)?;
        let written = write::write(state, revision, &staging)?;
        losses.leases = written.replaced_leases;
        staging.add_keys(&keys)?;
        staging.add_records_of(&self.data_dir)?;
        staging.complete()?;
        println!(
            "{}: {} keys and {} leases at revision {revision}, compacted up to it",
            self.to.display(),
            written.keys,
            written.leases
        );
        print!("{losses}");
        Ok(())
    }
}
