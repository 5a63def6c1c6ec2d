//! History files: what remains of a segment that left the WAL before its revisions were compacted.
//!
//! Lease traffic adds entries and no revisions, so no compaction ever releases it. Once snapshots
//! cover such a segment, the entries that do change a revision are copied to `NUMBER.history` and
//! the segment is released. Only watchers and reads at old revisions use these files.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::HistoryReader;
use super::index::Cut;
use super::pack::{Selection, Step, write_packed};
use crate::driver::disk::file::SegmentFile;
use crate::driver::disk::fs;
use crate::log::frame::FrameHeader;
use crate::log::outline::read_start;
use crate::log::segment::{file_name, parse_file_name};

const EXTENSION: &str = "history";

/// The path of a segment's history file.
pub(crate) fn history_file(segment: &Path) -> PathBuf {
    segment.with_extension(EXTENSION)
}

fn parse(name: &str) -> Option<u64> {
    parse_file_name(&format!("{}log", name.strip_suffix(EXTENSION)?))
}

/// Takes the oldest segment out of the WAL if all its entries precede `index`, and returns it to be
/// released. Its history file, if it needs one, is durable by then.
pub(crate) fn extract_next(
    wal: &Path,
    history: &HistoryReader,
    index: u64,
    compresses: bool,
    step: Step<'_>,
) -> io::Result<Option<Arc<SegmentFile>>> {
    let next = history.lock_index().oldest_before(index);
    let Some((sequence, end)) = next else { return Ok(None) };
    // Segments leave the disk oldest first, so that a crash leaves no gap in the WAL.
    if fs::exists(&wal.join(file_name(sequence - 1))) {
        return Ok(None);
    }
    let Some(end) = end else { return Ok(history.lock_index().remove_segment(sequence)) };
    let whole = history.outlined(|index| Ok(index.whole(sequence))).map_err(io::Error::other)?;
    let Some(extent) = whole else { return Ok(None) };
    let path = history_file(&extent.file.path);
    let draft = path.with_extension("history.tmp");
    let selection = Selection::History(end.index, end.revision);
    let file = write_packed(&extent, history, (selection, compresses), &draft, step)?;
    fs::rename(&draft, &path)?;
    let file = Arc::new(file.renamed(path.clone()));
    let segment = fs::sync_directory(wal).map(|()| history.lock_index().replace_file(&file));
    if !matches!(segment, Ok(Some(_))) {
        // The segment stays in the WAL, or was released meanwhile.
        fs::remove_file(&path)?;
    }
    segment
}

/// Adds the history files that lead up to the WAL to its index. Returns a warning if some cannot
/// be used.
pub(crate) fn adopt(wal: &Path, history: &HistoryReader) -> io::Result<Option<String>> {
    let is_replaced = history.lock_index().has_obsolete_segments();
    for sequence in fs::list_numbered(wal, parse)?.into_iter().rev() {
        let segment = wal.join(file_name(sequence));
        let path = history_file(&segment);
        // A crash came before the segment was released, or after a snapshot was installed.
        if fs::exists(&segment) || is_replaced {
            fs::remove_file(&path)?;
            continue;
        }
        let file = Arc::new(SegmentFile::open_packed(&path, sequence)?);
        let problem = match boundaries(&file, history.salt) {
            Some((start, end)) if history.lock_index().prepend(&file, &start, end) => continue,
            Some(_) => "does not lead up to the WAL",
            None => "is damaged",
        };
        return Ok(Some(format!(
            "{} {problem}. No current data is lost, but its revisions and all earlier ones count as \
             compacted on this member. It and the older history files can be deleted",
            path.display()
        )));
    }
    Ok(None)
}

/// The first frame of a history file and the point where it ends.
fn boundaries(file: &SegmentFile, salt: u64) -> Option<(FrameHeader, Cut)> {
    let (index, revision) = file.footer()?.history_end?;
    Some((read_start(file, salt).ok()??.header, Cut { index, revision }))
}
