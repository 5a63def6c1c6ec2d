//! Packs sealed segments, on the preparer's thread. The WAL cannot be written packed, because appending to a block
//! that holds an acknowledged frame could tear it.
//!
//! The packed file is written under a temporary name, synced, read back and then exchanged with the
//! segment in one step. After a crash the segment is there in one form or the other, and the
//! temporary file is deleted. Readers that hold the old file keep reading it.

use std::collections::BTreeMap;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use mainstay_runtime::timer::monotonic_ms;

use super::HistoryReader;
use super::frames::Frames;
use super::index::Extent;
use crate::compression::Compressor;
use crate::driver::disk::file::SegmentFile;
use crate::driver::disk::fs::{self, Access, File};
use crate::limits::{self, BACKGROUND_STEP_BYTES};
use crate::log::frame::{BLOCK_BYTES, FrameHeader, HEADER_BYTES};
use crate::log::outline::read_start;
use crate::log::packed::{Footer, Packer};
use crate::log::segment::SegmentBytes;
use crate::record::Revision;

/// Bytes that are written and synced at once. A WAL sync may have to wait for them.
const WRITE_BYTES: usize = 1 << 20;

/// The places at which a segment is sampled, and the bytes at each.
const SAMPLES: u64 = 8;
const SAMPLE_BYTES: u64 = 32 << 10;

/// Waits until this many bytes may be read. It fails with `Interrupted` if the work is to be given up.
pub(crate) type Step<'a> = &'a mut dyn FnMut(u64) -> io::Result<()>;

/// Finds the segments to pack, and remembers those that were left alone.
#[derive(Default)]
pub(crate) struct Packing {
    /// When each may be tried again, by sequence number.
    postponed: BTreeMap<u64, u64>,
}

/// The result of an attempt.
pub(crate) enum Packed {
    /// No segment is waiting.
    Nothing,
    /// A segment was packed, or left alone.
    Done,
    /// A segment was packed, and nobody uses its old file, which has this temporary name.
    Freed(PathBuf),
}

impl Packing {
    /// Packs the oldest segment that is waiting.
    pub(crate) fn pack_next(
        &mut self,
        history: &HistoryReader,
        compresses: bool,
        step: Step<'_>,
    ) -> Packed {
        let sealed = history.lock_index().sealed_unpacked();
        let now_ms = monotonic_ms();
        self.postponed.retain(|sequence, _| sealed.binary_search(sequence).is_ok());
        let is_due = |sequence: &u64| self.postponed.get(sequence).is_none_or(|&at| at <= now_ms);
        let Some(sequence) = sealed.into_iter().find(is_due) else { return Packed::Nothing };
        match pack(history, sequence, compresses, step) {
            Ok(packed) => {
                self.postponed.insert(sequence, u64::MAX);
                packed
            }
            Err(error) if error.kind() == io::ErrorKind::Interrupted => Packed::Done,
            Err(error) => {
                let retry_ms = now_ms + limits::PACK_RETRY_MS;
                if self.postponed.insert(sequence, retry_ms).is_none() {
                    tracing::warn!(
                        "WAL segment {sequence:016x} cannot be packed: {error}. It stays as it is \
                         and is tried again later"
                    );
                }
                Packed::Done
            }
        }
    }
}

fn pack(
    history: &HistoryReader,
    sequence: u64,
    compresses: bool,
    step: Step<'_>,
) -> io::Result<Packed> {
    if !is_worth_packing(history, sequence, compresses)? {
        return Ok(Packed::Done);
    }
    let whole = history.outlined(|index| Ok(index.whole(sequence))).map_err(io::Error::other)?;
    let Some(extent) = whole else { return Ok(Packed::Done) };
    let path = extent.file.path.clone();
    let draft = extent.file.path.with_extension("packed.tmp");
    let packed = write_packed(&extent, history, (Selection::All, compresses), &draft, step)?;
    let kept_old = match fs::exchange(&draft, &path) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::Unsupported => {
            fs::rename(&draft, &path).map(|()| false)
        }
        Err(error) => Err(error),
    };
    let kept_old = kept_old.inspect_err(|_| drop(fs::remove_file(&draft)))?;
    let packed = Arc::new(packed.renamed(path.clone()));
    history.lock_index().replace_file(&packed);
    // The old file is reused only once the segment's name cannot lead to it again.
    fs::sync_directory(path.parent().unwrap_or(Path::new("")))?;
    if kept_old && Arc::strong_count(&extent.file) == 1 {
        return Ok(Packed::Freed(draft));
    }
    if kept_old {
        history.scheduler.delete(&draft)?;
    }
    Ok(Packed::Done)
}

/// Whether packing is expected to save a quarter of the file. The first frames of the segment and
/// of its successor give the number of frames, and each has half a block of padding on average.
/// Samples tell whether they compress, so that large random values are not rewritten.
fn is_worth_packing(history: &HistoryReader, sequence: u64, compresses: bool) -> io::Result<bool> {
    let extents = {
        let index = history.lock_index();
        index.whole(sequence).zip(index.whole(sequence + 1))
    };
    let Some((extent, next)) = extents else { return Ok(false) };
    let position = |file: &SegmentFile| {
        let start = read_start(file, history.salt).map_err(io::Error::other)?;
        let damaged = || io::Error::other(format!("the first frame of {} is damaged", file.name()));
        start.map(|start| start.header.position).ok_or_else(damaged)
    };
    let frames = position(&next.file)?.saturating_sub(position(&extent.file)?);
    let capacity = extent.file.capacity;
    let most = if extent.outline.is_some() { capacity } else { extent.end };
    if most.saturating_sub(frames * BLOCK_BYTES as u64 / 2) <= capacity / 4 * 3 {
        return Ok(true);
    }
    let mut samples = Vec::new();
    for offset in
        (0..most).step_by((most / SAMPLES).max(SAMPLE_BYTES) as usize).filter(|_| compresses)
    {
        let start = samples.len();
        samples.resize(start + (most - offset).min(SAMPLE_BYTES) as usize, 0);
        extent.file.read(offset, &mut samples[start..])?;
    }
    Ok(Compressor::default().compress(&samples).is_some())
}

/// Rewrites a packed segment without compression, so that its damaged payloads can be replaced in place. Does
/// nothing if the segment is released meanwhile.
pub(super) fn decompress(history: &HistoryReader, old: &Arc<SegmentFile>) -> io::Result<()> {
    let extent = Extent::of(old, 0, old.footer().map_or(0, |footer| footer.end));
    let draft = old.path.with_extension("repair.tmp");
    let new =
        write_packed(&extent, history, (Selection::WithDamage, false), &draft, &mut |_| Ok(()))?;
    let new = Arc::new(new.renamed(old.path.clone()));
    new.condition.set_damaged(old.condition.is_damaged());
    {
        // A segment leaves the index before it is deleted, so under this lock the renaming cannot bring one back.
        let mut index = history.lock_index();
        if !index.files.get(&old.sequence).is_some_and(|current| Arc::ptr_eq(current, old)) {
            drop(index);
            return fs::remove_file(&draft);
        }
        fs::rename(&draft, &old.path)?;
        index.replace_file(&new);
    }
    fs::sync_directory(old.path.parent().unwrap_or(Path::new("")))
}

/// The frames that a packed file gets.
#[derive(Debug, Clone, Copy)]
pub(super) enum Selection {
    /// Fails if a payload is damaged.
    All,
    WithDamage,
    /// Those of a history file, which ends at this index and revision.
    History(u64, Revision),
}

impl Selection {
    fn includes(self, header: &FrameHeader) -> bool {
        let Selection::History(index, _) = self else { return true };
        let has_revision = header.kind.is_entry() && header.revision_after > header.revision_before;
        header.kind.begins_segment() || (has_revision && header.index <= index)
    }
}

/// Writes the frames of a whole segment to a packed file, syncs it, and reads it back. Leaves no
/// file if that fails.
pub(super) fn write_packed(
    extent: &Extent,
    history: &HistoryReader,
    (selection, compresses): (Selection, bool),
    draft: &Path,
    step: Step<'_>,
) -> io::Result<SegmentFile> {
    let salt = history.salt;
    let mut write = || {
        let output = Output { file: fs::open(draft, Access::CREATE)?, offset: 0 };
        let mut packer = Packer::new(BufWriter::with_capacity(WRITE_BYTES, output), compresses)?;
        let mut footer = Footer {
            sequence: extent.file.sequence,
            capacity: extent.file.capacity,
            end: extent.end,
            revisionless_bytes: 0,
            history_end: match selection {
                Selection::All | Selection::WithDamage => None,
                Selection::History(index, revision) => Some((index, revision)),
            },
        };
        let written = copy(extent, salt, selection, step, |offset, header, frame| {
            if header.kind.is_entry() && header.revision_after == header.revision_before {
                footer.revisionless_bytes += frame.len() as u64;
            }
            packer.add(offset, frame)
        })?;
        packer.finish(&footer)?;
        let packed = Arc::new(SegmentFile::open_packed(draft, extent.file.sequence)?);
        let whole = Extent::of(&packed, 0, extent.end);
        if copy(&whole, salt, selection, step, |_, _, _| Ok(()))? != written {
            return Err(io::Error::other("the packed file does not read back as it was written"));
        }
        drop(whole);
        Ok(Arc::into_inner(packed).expect("nobody else has it"))
    };
    write().inspect_err(|_| drop(history.scheduler.delete(draft)))
}

/// Passes on the selected frames, and returns a checksum of them and their offsets.
fn copy(
    extent: &Extent,
    salt: u64,
    selection: Selection,
    step: Step<'_>,
    mut add: impl FnMut(u64, &FrameHeader, &[u8]) -> io::Result<()>,
) -> io::Result<u32> {
    let mut frames = Frames::of(extent, salt);
    let mut hasher = crc32fast::Hasher::new();
    let mut checked = 0;
    while let Some((offset, read)) = frames.next().map_err(io::Error::other)? {
        if offset >= checked + BACKGROUND_STEP_BYTES as u64 {
            step(offset - std::mem::replace(&mut checked, offset))?;
        }
        if !selection.includes(&read.header) {
            continue;
        }
        let frame = frames.unverified(offset, &read).map_err(io::Error::other)?;
        // A damaged entry of the WAL may be repaired at any moment, in the old file. One that has
        // left the WAL never is, so it is copied as it is.
        if let (Selection::All, Err(defect)) =
            (selection, read.check_payload(&frame[HEADER_BYTES..]))
        {
            return Err(io::Error::other(extent.damaged(offset, defect.to_string())));
        }
        hasher.update(&offset.to_le_bytes());
        hasher.update(frame);
        add(offset, &read.header, frame)?;
    }
    Ok(hasher.finalize())
}

/// Appends to a file, and syncs each write.
struct Output {
    file: File,
    offset: u64,
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let bytes = &bytes[..bytes.len().min(WRITE_BYTES)];
        self.file.write_all_at(bytes, self.offset)?;
        self.file.sync_data()?;
        self.offset += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
