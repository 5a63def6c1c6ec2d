//! The WAL archives of a backup directory, and `mainstayctl archive`, which verifies them.
//!
//! `span` says what each archive covers, `scan` reads all of them, and `restore` rebuilds the store
//! at one point from a backup and the entries after it.

mod backup;
mod restore;
mod scan;
mod span;
mod times;

use std::path::PathBuf;

pub(crate) use backup::read_backup;
use clap::Args;
pub(crate) use restore::TargetFlags;
pub(crate) use scan::{Problem, report, scan};
pub(crate) use span::Span;
pub(crate) use times::format_time;

use crate::failure::Failure;

#[derive(Args)]
pub(crate) struct Verify {
    /// The server's --backup-dir, or one archive in it
    #[arg(value_name = "DIR")]
    backup_dir: PathBuf,
}

impl Verify {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let spans = Span::find(&self.backup_dir)?;
        let mut problems = scan(&spans, |_, _| {});
        for span in &spans {
            println!("{span}");
            for (path, base) in &span.bases {
                if let Err(error) = read_backup(path, base, false, drop) {
                    problems.push(Problem::new(span, base.revision, error));
                }
            }
        }
        report(&problems)
    }
}
