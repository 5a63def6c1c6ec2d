//! `mainstayctl salvage`: copies everything readable from a damaged data directory into a new one.
//!
//! The damaged directory is never written to. `read` recovers the state, `damage` says what is
//! missing from it, and `write` builds the new directory.

mod damage;
mod read;
mod write;

use std::io::ErrorKind;
use std::path::PathBuf;

use clap::Args;
use mainstay_bbolt::keys::Keys;
use mainstay_engine::driver::disk::lineage::Lineage;
use mainstay_engine::driver::disk::offline::IdleDirectory;

use crate::failure::Failure;
use crate::new_history::{Bump, NewHistory};
use crate::report::Losses;
use crate::staging::Staging;

#[derive(Args)]
pub(crate) struct Salvage {
    /// Damaged data directory of a stopped server; it is only read
    #[arg(long, value_name = "DIR")]
    data_dir: PathBuf,
    /// Data directory to create; it must be absent or empty
    #[arg(long, value_name = "DIR")]
    to: PathBuf,
    #[command(flatten)]
    bump: Bump,
}

impl Salvage {
    pub(crate) fn allows_for_loss(&self) -> bool {
        self.bump.bump_revision.is_some_and(|step| step > 0)
    }

    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        let directory = IdleDirectory::open_damaged(&self.data_dir)?;
        let keys = match Keys::of_data_directory(&self.data_dir) {
            Err(error) if error.kind() == ErrorKind::NotFound => Keys::default(),
            keys => keys.map_err(Failure::file("reading the keys of", &self.data_dir))?,
        };
        let staging = Staging::begin(&self.to, losses)?;
        let (state, mut damage) = read::read(&directory)?;
        crate::stopped::report_known_losses(&directory, &state, losses);
        let history = NewHistory { bump: self.bump, lineage: Lineage::default(), seen: 0 };
        let written = write::write(state, damage.last_revision(), history, &staging)?;
        damage.leases = written.replaced_leases;
        print!("{damage}");
        if damage.has_loss() {
            losses.add(format!("not all of {} can be read", self.data_dir.display()));
        }
        staging.add_keys(&keys)?;
        staging.add_records_of(&self.data_dir)?;
        staging.complete()?;
        println!(
            "{}: {} keys and {} leases at revision {}, compacted up to it",
            self.to.display(),
            written.keys,
            written.leases,
            written.revision
        );
        history.print();
        Ok(())
    }
}
