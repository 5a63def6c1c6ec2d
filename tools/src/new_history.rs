//! Ends the directory of a restore or a salvage so that no revision of the old history is used again.

use clap::Args;
use mainstay_engine::Revision;
use mainstay_engine::driver::disk::lineage::{self, Lineage, LostRevisions};
use mainstay_engine::driver::disk::offline::DirectoryBuilder;
use mainstay_engine::effect::Control;

use crate::failure::Failure;
use crate::report::note;
use crate::staging::Staging;

#[derive(Args, Clone, Copy)]
pub(crate) struct Bump {
    /// Raise the revision by this much and compact, or with 0 keep the old revisions, which clients then
    /// cannot tell from new ones [default: the server's first start raises it above all old ones]
    #[arg(long, value_name = "N")]
    pub(crate) bump_revision: Option<u64>,
}

/// How the history of a new directory begins.
#[derive(Clone, Copy)]
pub(crate) struct NewHistory {
    pub(crate) bump: Bump,
    pub(crate) lineage: Lineage,
    /// The highest revision that clients are known to have seen.
    pub(crate) seen: Revision,
}

/// The revisions of a data directory.
#[derive(Clone, Copy, Default)]
pub(crate) struct Revisions {
    pub(crate) newest: Revision,
    /// 0 for none.
    pub(crate) compacted: Revision,
}

impl Revisions {
    /// Ends the directory with these revisions.
    pub(crate) fn finish(self, mut builder: DirectoryBuilder) -> Result<Revisions, Failure> {
        // Advance first: a store cannot be compacted to a revision that it has not reached.
        builder.advance(self.newest)?;
        if self.compacted > 0 {
            builder.control(Control::Compact { revision: self.compacted })?;
        }
        builder.finish(self.newest)?;
        Ok(self)
    }
}

impl NewHistory {
    /// Ends a directory whose data has the revisions `old`, and returns those that it has then.
    pub(crate) fn begin(
        self,
        mut builder: DirectoryBuilder,
        old: Revisions,
        staging: &Staging,
    ) -> Result<Revisions, Failure> {
        let (new, lost) = match self.bump.bump_revision {
            None => {
                builder.ask_for_revision_jump(old.newest)?;
                (old, Some(LostRevisions { after: old.newest, seen: self.seen }))
            }
            Some(0) => (old, None),
            Some(step) => {
                let newest = self.raised(old.newest, step)?;
                (Revisions { newest, compacted: newest }, None)
            }
        };
        new.finish(builder)?;
        let member = staging.data().join("member");
        lineage::write(&member, self.lineage, lost)
            .map_err(Failure::file("writing to", &member))?;
        Ok(new)
    }

    /// Adds whole steps, so that members whose old data ends at slightly different revisions agree.
    fn raised(self, revision: Revision, step: u64) -> Result<Revision, Failure> {
        let steps = (u64::try_from(self.seen - revision).unwrap_or(0) + 1).div_ceil(step);
        if steps > 1 {
            let seen = self.seen;
            note(format!("revision {seen} was in use, so --bump-revision is added {steps} times"));
        }
        // Half of the range stays for the writes to come.
        let raised = revision.checked_add_unsigned(step.saturating_mul(steps));
        raised
            .filter(|raised| *raised <= i64::MAX / 2)
            .ok_or_else(|| Failure::other(format!("--bump-revision={step} is too large")))
    }

    /// Says what is left for the server to do.
    pub(crate) fn print(self) {
        if self.bump.bump_revision.is_none() {
            println!(
                "The server raises the revision above all old ones before it serves, and compacts."
            );
        }
    }
}
