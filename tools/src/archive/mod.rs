//! The WAL archives of a backup directory, and `mainstayctl archive`, which verifies them.
//!
//! `span` says what each archive covers, `scan` reads all of them, and `restore` rebuilds the store
//! at one point from a backup and the entries after it.

mod backup;
mod histories;
mod restore;
mod scan;
mod span;
mod times;

use std::path::PathBuf;

pub(crate) use backup::read_backup;
use clap::Args;
pub(crate) use histories::{Copies, SourceFlags};
pub(crate) use restore::{Target, TargetFlags};
pub(crate) use scan::{Problem, report, scan};
pub(crate) use span::Span;
pub(crate) use times::format_time;

use crate::failure::Failure;

#[derive(Args)]
pub(crate) struct Verify {
    /// The server's --backup-dir, or one archive in it
    #[arg(value_name = "DIR")]
    backup_dir: PathBuf,
    #[command(flatten)]
    source: SourceFlags,
}

impl Verify {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let copies = self.source.read(&self.backup_dir)?;
        let mut problems = scan(&copies.spans, |_, _| {});
        for span in &copies.spans {
            println!("{span}");
            for (path, base) in &span.bases {
                if let Err(error) = read_backup(path, Some(base), Default::default(), drop) {
                    problems.push(Problem::new(span, base.revision, error));
                }
            }
        }
        for backup in copies.inventory.backups.iter().filter(|backup| !copies.is_continued(backup))
        {
            if let Err(error) = read_backup(
                &copies.inventory.location.join(&backup.name),
                None,
                Default::default(),
                drop,
            ) {
                problems.push(Problem {
                    cluster_id: backup.cluster_id,
                    after: 0,
                    text: error.to_string(),
                });
            }
        }
        println!("{} has:{}", copies.inventory.location, copies.describe(&copies.histories()));
        report(&problems)
    }
}
