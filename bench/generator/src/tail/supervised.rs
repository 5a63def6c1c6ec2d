//! Runs the work of a phase on the calling thread. Each function fails if a server exits or a signal
//! arrives first.

use super::phase::{self, Members, Work};
use crate::load::runtime::block_on;
use crate::servers::fleet::Fleet;
use crate::{interrupt, limits, proc};
use std::time::Instant;

pub fn fill(fleet: &Fleet, members: &Members, keys: u64) -> Result<(), String> {
    supervised(fleet, phase::fill(members, keys))?
        .map_err(|error| format!("cannot fill it: {error}"))
}

pub fn lists(fleet: &Fleet, members: &Members, keys: u64, end: Instant) -> Result<Work, String> {
    supervised(fleet, phase::lists(members, keys, end))
}

pub fn backups(fleet: &Fleet, members: &Members, end: Instant) -> Result<Work, String> {
    supervised(fleet, phase::backups(members, end))
}

pub fn bulk_writes(fleet: &Fleet, members: &Members, end: Instant) -> Result<Work, String> {
    supervised(fleet, phase::bulk_writes(members, end))
}

pub fn compaction(fleet: &Fleet, members: &Members) -> Result<Work, String> {
    supervised(fleet, phase::compaction(members))
}

pub fn wait_until(fleet: &Fleet, end: Instant) -> Result<(), String> {
    supervised(fleet, async { tokio::time::sleep_until(end.into()).await })
}

fn supervised<T>(fleet: &Fleet, work: impl Future<Output = T>) -> Result<T, String> {
    let mut work = Box::pin(work);
    block_on(async {
        loop {
            interrupt::check()?;
            proc::check_running(&fleet.processes())?;
            if let Ok(done) = tokio::time::timeout(limits::EXIT_CHECK_PAUSE, &mut work).await {
                return Ok(done);
            }
        }
    })
}
