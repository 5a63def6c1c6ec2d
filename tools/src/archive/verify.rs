//! `mainstayctl archive`: lists the histories at a location, and verifies each by itself.

use std::path::PathBuf;

use clap::Args;
use mainstay_backup::archive::Reader;

use super::{Copies, Problem, SourceFlags, read_backup, report, scan};
use crate::failure::Failure;
use crate::report::{Losses, note};

#[derive(Args)]
pub(crate) struct Verify {
    /// The server's --backup-dir, or one archive in it
    #[arg(value_name = "DIR")]
    backup_dir: PathBuf,
    #[command(flatten)]
    source: SourceFlags,
}

impl Verify {
    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        let catalog = self.source.catalog(&self.backup_dir)?;
        if self.source.history_id.is_some() {
            return verify(&self.source.choose(&catalog)?, losses);
        }
        println!("{} has:{}", catalog.inventory.location, catalog.describe());
        for id in catalog.histories() {
            match Copies::open(&catalog, id) {
                Ok(copies) => verify(&copies, losses)?,
                Err(error) => report(&[Problem::new(0, error)], losses),
            }
        }
        Ok(())
    }
}

fn verify(copies: &Copies, losses: &Losses) -> Result<(), Failure> {
    println!("{}", copies.describe());
    let mut problems = scan(copies, copies.bases.first().map(|(_, base)| base), None, drop);
    if copies.has_archive() && copies.bases.is_empty() {
        problems.push(Problem::new(0, "no backup leads into the archive"));
    }
    let bases = copies.bases.iter().map(|(file, base)| (file.clone(), Some(base)));
    let others =
        copies.standalone.iter().map(|backup| (copies.location.object(&backup.name), None));
    let failures = bases
        .chain(others)
        .filter_map(|(file, base)| read_backup(&file, base, Default::default(), drop).err());
    for failure in failures {
        if failure.is_inaccessible() {
            return Err(failure);
        }
        problems.push(Problem::new(0, failure));
    }
    problems.extend(
        copies
            .spans
            .iter()
            .flat_map(|span| &span.unreadable_bases)
            .map(|error| Problem::new(0, error)),
    );
    for (name, revision) in &copies.missing {
        losses.add(format!("the backup {name} of revision {revision} is missing"));
    }
    copies.report_short_archive(losses);
    // The log was read from one archive at a time, so damage in the others has not been seen.
    for span in copies.spans.iter().filter(|_| copies.spans.len() > 1 || !problems.is_empty()) {
        let mut reader = Reader::new(&span.listing, 0);
        for error in std::iter::from_fn(|| reader.next_block().transpose()).filter_map(Result::err)
        {
            note(&error);
            if error.is_inaccessible() {
                break;
            }
        }
    }
    let in_history = |problem: Problem| {
        Problem::new(problem.until, format!("in history {:016x}, {}", copies.history, problem.text))
    };
    report(&Vec::from_iter(problems.into_iter().map(in_history)), losses);
    Ok(())
}
