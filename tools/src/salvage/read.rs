//! Recovers the newest state from the intact parts of the snapshots and the WAL.

use mainstay_bbolt::etcd::FIRST_REVISION;
use mainstay_engine::driver::disk::offline::{IdleDirectory, Snapshot, Survey};
use mainstay_engine::log::replay::LogPosition;

use super::damage::Damage;
use crate::failure::Failure;
use crate::progress::Progress;
use crate::report::note;
use crate::state::State;

pub(super) fn read(directory: &IdleDirectory) -> Result<(State, Damage), Failure> {
    let mut progress = Progress::new("scanning the WAL");
    let survey = directory.survey(|done, total| progress.show(done, total))?;
    progress.end();
    let mut snapshots = Vec::new();
    for index in directory.snapshots()? {
        match directory.snapshot(index) {
            Ok(snapshot) => snapshots.push(snapshot),
            Err(error) => note(error),
        }
    }
    if snapshots.is_empty() && survey.entries().all(|entry| !entry.is_intact) {
        return Err(Failure::other("neither a snapshot nor a WAL entry is readable"));
    }
    // What a server would recover needs no tolerance.
    let (mut state, mut damage) = match directory.state() {
        Ok(mut stored) => {
            crate::stopped::print_membership(&stored);
            let mut damage = Damage::after(stored.applied, survey.end());
            damage.is_recoverable = true;
            let recovered = (State::of(&mut stored), damage);
            if stored.ignores_wal {
                return Ok(recovered);
            }
            crate::stopped::print_unconfirmed(&stored);
            recovered
        }
        Err(_) => base(&snapshots, &survey),
    };
    let base_index = state.reached.index;
    for entry in survey.entries().filter(|entry| entry.header.index > base_index) {
        let header = entry.header;
        match survey.batch(entry) {
            Some(batch) => {
                damage.recovered(header.index, (header.revision_before, header.revision_after));
                state.apply(&batch);
            }
            None => damage.lost_up_to(header.index, header.revision_after),
        }
    }
    // Segment starts and the snapshot's footer prove that the store got at least this far.
    let reached = survey.reached();
    damage.lost_up_to(reached.index, reached.revision);
    if let Some(newest) = snapshots.first() {
        let end = newest.layout().footer.end;
        damage.lost_up_to(end.index, end.revision);
    }
    Ok((state, damage))
}

/// The state to replay the WAL onto. An older snapshot, or none, replaces a damaged one if the WAL
/// bridges the difference. Otherwise the intact blocks of the newest snapshot lose least.
fn base(snapshots: &[Snapshot], survey: &Survey) -> (State, Damage) {
    let newest_index = snapshots.first().map_or(0, |newest| newest.layout().header.index);
    for snapshot in snapshots {
        if !survey.covers(snapshot.layout().header.index + 1..=newest_index) {
            break;
        }
        let mut state = State::default();
        match state.load(snapshot) {
            Ok(reached) => return (state, Damage::after(reached, survey.end())),
            Err(error) => note(error),
        }
    }
    match snapshots.first() {
        Some(newest) if !survey.covers(1..=newest_index) => intact_blocks(newest, survey),
        _ => {
            let empty = LogPosition { revision: FIRST_REVISION, ..LogPosition::default() };
            (State::default(), Damage::after(empty, survey.end()))
        }
    }
}

fn intact_blocks(snapshot: &Snapshot, survey: &Survey) -> (State, Damage) {
    let mut state = State::default();
    let mut records = 0;
    snapshot.intact_entries(|entry| {
        records += 1;
        state.install(entry.record);
    });
    let leases = snapshot.leases();
    let documents = snapshot.documents();
    let metadata_is_lost = leases.is_err() || documents.is_err();
    state.load_metadata(snapshot, leases.unwrap_or_default(), documents.unwrap_or_default());
    add_logged_versions(&mut state, survey);
    let mut damage = Damage::after(state.reached, survey.end());
    damage.snapshot_records = snapshot.layout().footer.records.saturating_sub(records);
    damage.snapshot_metadata = metadata_is_lost;
    (state, damage)
}

/// Adds the versions in the WAL entries that lead up to the state's position without a gap. Before
/// a gap, a key may have been deleted since.
fn add_logged_versions(state: &mut State, survey: &Survey) {
    let position = state.reached.index;
    let before: Vec<_> = survey.entries().filter(|entry| entry.header.index <= position).collect();
    for (entry, index) in before.into_iter().rev().zip((1..=position).rev()) {
        let Some(batch) = survey.batch(entry).filter(|batch| batch.index == index) else { return };
        for change in batch.effects().flat_map(|effect| &effect.changes) {
            state.install(change.record.clone());
        }
    }
}
