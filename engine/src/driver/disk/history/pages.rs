//! Decodes the entries of the WAL into pages for lagging watchers, within the memory budget.

use mainstay_runtime::memory;

use super::HistoryError;
use super::frames::Frames;
use super::index::Extent;
use crate::effect::Change;
use crate::limits::{ENTRY_BYTES, LOOKUP_BYTES};
use crate::log::decode::{DecodeError, visit_changes};
use crate::log::frame::{FrameHeader, FrameKind};
use crate::record::{Record, Revision};
use crate::request::KeyRange;
use crate::watch::Page;

/// Which changes of its revisions a page has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Coverage {
    AllKeys,
    /// Only those that its reader watches, so it serves nobody else.
    Range,
}

/// Decodes the committed entries of an extent. An entry that is damaged or has no room in memory matters
/// only if it holds `revision`; otherwise the page starts after it or ends before it.
pub(super) fn read_page(
    extent: &Extent,
    salt: u64,
    range: &KeyRange,
    revision: Revision,
    committed: Revision,
) -> Result<Option<(Page, Coverage)>, HistoryError> {
    let mut frames = Frames::of(extent, salt);
    let mut changes = Vec::new();
    let mut coverage = Coverage::AllKeys;
    let mut revisions: Option<(Revision, Revision)> = None;
    loop {
        let has_revision = revisions.is_some_and(|(_, after)| after >= revision);
        let (offset, read) = match frames.next() {
            Ok(Some(frame)) => frame,
            Err(error) if !has_revision => return Err(error),
            Ok(None) | Err(_) => break,
        };
        let header = &read.header;
        let FrameHeader { revision_before: before, revision_after: after, .. } = *header;
        if header.kind != FrameKind::Entry || before == after {
            continue;
        }
        if !extent.is_current(header) || after > committed {
            break;
        }
        let is_needed = !has_revision && after >= revision;
        let payload = match frames.payload(offset, &read) {
            Ok(payload) => Some(payload),
            Err(error) if is_needed => return Err(error),
            Err(_) => None,
        };
        let damaged = |error: DecodeError| extent.damaged(offset, error.to_string());
        let fitting = payload.map_or(Ok(None), |payload| reserve(header, payload, range));
        match payload.zip(fitting.map_err(damaged)?) {
            Some((payload, fitting)) if is_needed || fitting == Coverage::AllKeys => {
                let visited = visit_changes(before, after, payload, |change| {
                    if fitting == Coverage::AllKeys || range.contains(change.key) {
                        changes.push(Change { record: change.to_record(), previous: None });
                    }
                });
                visited.map_err(damaged)?;
                if fitting == Coverage::Range {
                    coverage = fitting;
                }
                revisions = Some((revisions.map_or(before, |(first, _)| first), after));
            }
            _ if is_needed => return Err(HistoryError::NoRoom { revision }),
            _ if has_revision => break,
            _ => {
                changes.clear();
                revisions = None;
            }
        }
    }
    let revisions = revisions.filter(|&(before, after)| before < revision && revision <= after);
    Ok(revisions.map(|(before, after)| (Page::new(before, after, changes), coverage)))
}

/// Reserves the memory for an entry's decoded changes, or else for those in `range`.
fn reserve(
    header: &FrameHeader,
    payload: &[u8],
    range: &KeyRange,
) -> Result<Option<Coverage>, DecodeError> {
    if payload.len() <= 2 * ENTRY_BYTES {
        return Ok(Some(Coverage::AllKeys));
    }
    let mut all_bytes = 0;
    let mut range_bytes = 0;
    visit_changes(header.revision_before, header.revision_after, payload, |change| {
        // The list of changes doubles as it grows.
        let bytes = Record::header_bytes() + 3 * size_of::<Change>() + change.end - change.start;
        all_bytes += bytes;
        range_bytes += if range.contains(change.key) { bytes } else { 0 };
    })?;
    let mut choices = [(Coverage::AllKeys, all_bytes), (Coverage::Range, range_bytes)].into_iter();
    let fitting = choices.find(|&(_, bytes)| bytes <= LOOKUP_BYTES || memory::claim(bytes, bytes));
    Ok(fitting.map(|(coverage, _)| coverage))
}
