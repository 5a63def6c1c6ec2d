//! In-memory index of the revisions and keys in WAL segments.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::HistoryError;
use super::deleted_keys::DeletedKeys;
use super::keys::OpenKeys;
use super::lookup::Base;
use crate::driver::disk::file::SegmentFile;
use crate::limits;
use crate::log::frame::{FrameHeader, FrameKind};
use crate::log::key_index::ChangedKey;
use crate::log::key_index::KeyPosition;
use crate::log::replay::FramePosition;
use crate::record::Revision;

/// WAL bytes between two index points.
const POINT_BYTES: u64 = 256 << 10;

/// Index points per page of the history cache.
const PAGE_POINTS: usize = limits::WATCH_LOG_BYTES / POINT_BYTES as usize;

/// Number of large deletions whose index is cached. Each takes about a thousandth of its frame.
const CACHED_DELETIONS: usize = 4;

/// Maps revisions and entry indexes to disk positions.
#[derive(Debug, Default)]
pub(crate) struct HistoryIndex {
    segments: VecDeque<SegmentIndex>,
    /// Segment files by sequence number.
    pub(crate) files: BTreeMap<u64, Arc<SegmentFile>>,
    /// The revision before the oldest entry.
    pub(crate) begins_after: Revision,
    /// Segments that precede the latest `Restart` segment.
    obsolete: Vec<u64>,
    /// Truncation points whose replacement entries have no segment yet, oldest first.
    cuts: VecDeque<Cut>,
    /// Indexes of recently read large deletions.
    deletions: VecDeque<Arc<DeletedKeys>>,
    /// The source of versions older than the WAL.
    pub(crate) base: Option<Arc<dyn Base>>,
    /// The index of the newest entry.
    reached: u64,
    /// The revision after the newest entry.
    reached_revision: Revision,
    /// Whether the WAL is being written, so that the newest segment's keys are held in memory.
    writing: bool,
}

#[derive(Debug)]
pub(crate) struct SegmentIndex {
    sequence: u64,
    /// Index of the segment's first entry, even if it has none yet.
    pub(crate) first_index: u64,
    pub(crate) revision_before: Revision,
    /// Sampled entry positions, ascending.
    points: Vec<Point>,
    /// End offset of the last durable entry.
    pub(crate) end: u64,
    /// Bytes of the entries that change no revision, with their padding.
    revisionless_bytes: u64,
    /// Whether `points` and `end` are known. False for segments that recovery skipped.
    pub(crate) outlined: bool,
    pub(crate) keys: Keys,
    /// Entries after this point were overwritten by a new leader, in later segments.
    pub(crate) upto: Cut,
}

/// The position of an entry.
#[derive(Debug, Clone, Copy)]
struct Point {
    index: u64,
    revision_before: Revision,
    offset: u64,
}

/// A truncation point: the last entry that remains, and the revision after it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Cut {
    pub(crate) index: u64,
    pub(crate) revision: Revision,
}

impl Cut {
    const NONE: Cut = Cut { index: u64::MAX, revision: Revision::MAX };

    fn earlier(self, other: Cut) -> Cut {
        if other.index < self.index { other } else { self }
    }
}

/// The location of a segment's key index.
#[derive(Debug)]
pub(crate) enum Keys {
    /// In the key index file, if that is intact.
    File,
    /// In memory, while the segment or its key index file is being written.
    Memory(OpenKeys),
}

impl HistoryIndex {
    pub(crate) fn is_empty(&self) -> bool {
        self.segments.is_empty()
    }

    /// Registers a segment's file. Required before reading from the segment.
    pub(crate) fn add_file(&mut self, file: Arc<SegmentFile>) {
        self.files.insert(file.sequence, file);
    }

    /// Switches from recovery to writing: subsequent frames are added with their keys. Returns the
    /// revision from which the last segment counts.
    pub(crate) fn begin_writing(&mut self) -> Option<Revision> {
        self.writing = true;
        let last = self.segments.back_mut()?;
        last.keys = Keys::Memory(OpenKeys::new(last.revision_before, last.end));
        Some(last.revision_before)
    }

    /// Records a durable frame and the keys that it changes. Frames arrive in WAL order.
    pub(crate) fn add(&mut self, position: FramePosition, keys: &[ChangedKey]) {
        if position.kind.begins_segment() {
            self.begin_segment(&position);
            return;
        }
        if position.kind.is_entry() {
            self.reached = position.index;
            self.reached_revision = position.revision_after;
        }
        if let Some(segment) = self.segments.back_mut() {
            segment.add(position);
            if let Keys::Memory(memory) = &mut segment.keys {
                memory.add(position.offset, keys);
            }
        }
    }

    fn begin_segment(&mut self, position: &FramePosition) {
        if position.kind == FrameKind::Restart {
            self.obsolete.extend(self.segments.drain(..).map(|segment| segment.sequence));
            self.cuts.clear();
        } else {
            let cut = Cut { index: position.index, revision: position.revision_after };
            if position.index < self.reached {
                // The entries that follow overwrite earlier ones.
                self.cuts.pop_front_if(|first| *first == cut);
            }
            // Always cut: skipped segments may contain overwritten entries.
            self.apply_cut(cut);
        }
        self.reached = position.index;
        self.reached_revision = position.revision_after;
        if self.segments.is_empty() {
            self.begins_after = position.revision_after;
        }
        self.segments.push_back(SegmentIndex {
            sequence: position.segment,
            first_index: position.index + 1,
            revision_before: position.revision_after,
            points: Vec::new(),
            end: position.end,
            revisionless_bytes: 0,
            outlined: true,
            keys: if self.writing {
                Keys::Memory(OpenKeys::new(position.revision_after, 0))
            } else {
                Keys::File
            },
            upto: self.cuts.iter().fold(Cut::NONE, |all, &cut| all.earlier(cut)),
        });
    }

    /// Hides the entries after `cut` from readers immediately, before their replacements have a
    /// segment.
    pub(crate) fn truncate_after(&mut self, cut: Cut) {
        self.cuts.push_back(cut);
        self.apply_cut(cut);
    }

    /// The newest entry that is durable and not overwritten.
    pub(crate) fn end(&self) -> Cut {
        let newest = Cut { index: self.reached, revision: self.reached_revision };
        self.cuts.iter().fold(newest, |end, &cut| end.earlier(cut))
    }

    fn apply_cut(&mut self, cut: Cut) {
        for segment in &mut self.segments {
            segment.upto = segment.upto.earlier(cut);
        }
    }

    /// Records a segment that recovery skips, given its first frame.
    pub(crate) fn add_unread(&mut self, start: &FrameHeader) {
        let position = FramePosition { end: 0, ..FramePosition::of(start, 0) };
        self.add(position, &[]);
        if let Some(segment) = self.segments.back_mut() {
            segment.outlined = false;
        }
    }

    /// Adds the frame positions of a segment that recovery skipped.
    pub(crate) fn add_outline(&mut self, sequence: u64, positions: &[FramePosition]) {
        let unread =
            |segment: &&mut SegmentIndex| segment.sequence == sequence && !segment.outlined;
        if let Some(segment) = self.segments.iter_mut().find(unread) {
            positions.iter().for_each(|&position| segment.add(position));
            // A history file may lack the last frames, but its key index was made with them.
            let footer = self.files.get(&sequence).and_then(|file| file.footer());
            segment.end = footer.map_or(segment.end, |footer| footer.end);
            segment.outlined = true;
        }
    }

    /// The segments with their files, oldest first.
    pub(crate) fn segments(&self) -> impl Iterator<Item = (&SegmentIndex, &Arc<SegmentFile>)> {
        let files = |segment: &SegmentIndex| self.files.get(&segment.sequence);
        self.segments.iter().filter_map(move |segment| Some((segment, files(segment)?)))
    }

    fn segment_mut(&mut self, sequence: u64) -> Option<&mut SegmentIndex> {
        self.segments.iter_mut().find(|segment| segment.sequence == sequence)
    }

    /// Caches the key changes that were written before this process started.
    pub(crate) fn set_early(&mut self, sequence: u64, positions: &Arc<Vec<KeyPosition>>) {
        if let Some(SegmentIndex { keys: Keys::Memory(keys), .. }) = self.segment_mut(sequence) {
            keys.early = Some(Arc::clone(positions));
        }
    }

    /// Drops a segment's in-memory keys. If its key index file is missing it is rebuilt on demand.
    pub(crate) fn keys_are_in_file(&mut self, sequence: u64) {
        if let Some(segment) = self.segment_mut(sequence) {
            segment.keys = Keys::File;
        }
    }

    /// Releases obsolete segments and those that contain only entries before `index`. Never
    /// releases the newest segment.
    pub(crate) fn release_before(&mut self, index: u64) -> Vec<Arc<SegmentFile>> {
        let obsolete = std::mem::take(&mut self.obsolete);
        let mut released: Vec<Arc<SegmentFile>> =
            obsolete.iter().filter_map(|sequence| self.files.remove(sequence)).collect();
        while self.segments.get(1).is_some_and(|second| second.first_index <= index) {
            if let Some(first) = self.segments.pop_front() {
                released.extend(self.files.remove(&first.sequence));
            }
            self.begins_after = self.segments[0].revision_before;
        }
        let files = &self.files;
        self.deletions.retain(|keys| files.contains_key(&keys.segment()));
        released
    }

    /// The index that precedes the oldest entry of the WAL. History files are not part of it.
    pub(super) fn wal_begins_after(&self) -> u64 {
        let oldest = self.segments().find(|(_, file)| !file.is_history());
        oldest.map_or(0, |(oldest, _)| oldest.first_index - 1)
    }

    /// The segments that are complete and not packed, in ascending order.
    pub(super) fn sealed_unpacked(&self) -> Vec<u64> {
        let newest = self.segments.back().map(|newest| newest.sequence);
        let unpacked = self.segments().filter(|(_, file)| file.footer().is_none());
        unpacked.map(|(_, file)| file.sequence).filter(|&one| Some(one) != newest).collect()
    }

    /// Makes readers use another form of a segment's file, and returns the previous one. Does
    /// nothing if the segment was released.
    pub(super) fn replace_file(&mut self, file: &Arc<SegmentFile>) -> Option<Arc<SegmentFile>> {
        Some(std::mem::replace(self.files.get_mut(&file.sequence)?, Arc::clone(file)))
    }

    /// The segments of the WAL whose entries all precede `index`, oldest first.
    fn wal_before(&self, index: u64) -> impl Iterator<Item = (&SegmentIndex, &Arc<SegmentFile>)> {
        let pairs = self.segments().zip(self.segments().skip(1));
        let before = pairs.take_while(move |(_, (next, _))| next.first_index <= index);
        before.map(|(segment, _)| segment).filter(|(_, file)| !file.is_history())
    }

    /// See [`HistoryReader::bytes_before`](super::HistoryReader::bytes_before).
    pub(super) fn bytes_before(&self, index: u64) -> (u64, u64) {
        self.wal_before(index).fold((0, 0), |(revisionless, others), (segment, file)| {
            let (some, all) = match file.footer().zip(file.packed_bytes()) {
                Some((footer, bytes)) => (footer.revisionless_bytes, bytes),
                None if segment.outlined => (segment.revisionless_bytes, segment.end),
                None if segment.has_revisions() => (0, file.capacity),
                None => (file.capacity, file.capacity),
            };
            (revisionless + some, others + all.saturating_sub(some))
        })
    }

    /// The oldest segment of the WAL, if its entries all precede `index`, and where its history
    /// file ends. It needs none if it has no revisions, unless it marks where the history begins.
    pub(super) fn oldest_before(&self, index: u64) -> Option<(u64, Option<Cut>)> {
        let (segment, _) = self.wal_before(index).next()?;
        let is_oldest = self.segments[0].sequence == segment.sequence;
        let is_overwritten = segment.upto.index + 1 < segment.first_index;
        let needs_file = !is_overwritten && (is_oldest || segment.has_revisions());
        Some((segment.sequence, needs_file.then_some(segment.upto)))
    }

    /// Releases a sealed segment that has no revisions.
    pub(super) fn remove_segment(&mut self, sequence: u64) -> Option<Arc<SegmentFile>> {
        self.segments.retain(|segment| segment.sequence != sequence);
        self.begins_after = self.segments[0].revision_before;
        self.files.remove(&sequence)
    }

    /// Whether segments precede an installed snapshot.
    pub(super) fn has_obsolete_segments(&self) -> bool {
        !self.obsolete.is_empty()
    }

    /// Adds a history file with this first frame, if it ends where the oldest segment begins.
    pub(super) fn prepend(
        &mut self,
        file: &Arc<SegmentFile>,
        start: &FrameHeader,
        end: Cut,
    ) -> bool {
        let begins = |oldest: &SegmentIndex| oldest.revision_before.min(oldest.upto.revision);
        if self.segments.front().map(begins) != Some(end.revision) {
            return false;
        }
        self.add_file(Arc::clone(file));
        self.begins_after = start.revision_after;
        self.segments.push_front(SegmentIndex {
            sequence: file.sequence,
            first_index: start.index + 1,
            revision_before: start.revision_after,
            points: Vec::new(),
            end: 0,
            revisionless_bytes: 0,
            outlined: false,
            keys: Keys::File,
            upto: end,
        });
        true
    }

    /// The cached index of the large deletion at this position.
    pub(crate) fn deleted_keys(&self, segment: u64, offset: u64) -> Option<Arc<DeletedKeys>> {
        self.deletions.iter().find(|keys| keys.is_at(segment, offset)).cloned()
    }

    /// Caches the index of a large deletion, evicting the oldest.
    pub(crate) fn add_deleted_keys(&mut self, keys: Arc<DeletedKeys>) {
        if self.files.contains_key(&keys.segment()) {
            self.deletions.truncate(CACHED_DELETIONS - 1);
            self.deletions.push_front(keys);
        }
    }

    /// The extent in which to start searching for `revision`.
    pub(crate) fn find(&self, revision: Revision) -> Result<Option<Extent>, HistoryError> {
        if revision <= self.begins_after {
            return Err(HistoryError::Released {
                requested: revision,
                begins_after: self.begins_after,
            });
        }
        Ok(self.find_where(
            |segment| segment.revision_before < revision,
            |point| point.revision_before < revision,
        ))
    }

    /// The page that holds `revision`, if that is durable. Pages have fixed boundaries, so that
    /// all readers of a revision read the same one.
    pub(super) fn find_page(&self, revision: Revision) -> Result<Option<Extent>, HistoryError> {
        let Some(found) = self.find(revision)?.filter(|_| revision <= self.end().revision) else {
            return Ok(None);
        };
        let segment = self.segments.iter().find(|segment| segment.sequence == found.file.sequence);
        let points = segment.map_or(&[][..], |segment| &segment.points);
        let point = points.partition_point(|point| point.offset < found.offset);
        let first = point - point % PAGE_POINTS;
        let offset = points.get(first).map_or(found.offset, |point| point.offset);
        let end = points.get(first + PAGE_POINTS).map_or(found.end, |point| point.offset);
        Ok(Some(Extent { offset, end, ..found }))
    }

    /// The extent in which to start searching for entry `index`. `None` if the entry was released
    /// or is not durable yet.
    pub(crate) fn find_entry(&self, index: u64) -> Option<Extent> {
        let found =
            self.find_where(|segment| segment.first_index <= index, |point| point.index <= index);
        found.filter(|extent| !extent.file.is_history())
    }

    /// Finds the newest segment, and the last point in it, that satisfy the predicates.
    fn find_where(
        &self,
        begins_before: impl Fn(&SegmentIndex) -> bool,
        is_before: impl Fn(&Point) -> bool,
    ) -> Option<Extent> {
        // After a truncation, a later segment can start at a lower index than an earlier one.
        let segment = self.segments.iter().rfind(|segment| begins_before(segment))?;
        if !segment.outlined {
            return self.extent(segment, 0);
        }
        let point = segment.points.partition_point(is_before);
        match point.checked_sub(1).and_then(|number| segment.points.get(number)) {
            Some(point) => self.extent(segment, point.offset),
            None => self.after(segment.sequence, segment.end),
        }
    }

    /// The extent that follows `end` in segment `sequence`: newly durable frames, or the next
    /// segment. `None` if that segment was released.
    pub(crate) fn after(&self, sequence: u64, end: u64) -> Option<Extent> {
        let number = self.segments.partition_point(|segment| segment.sequence < sequence);
        let segment = self.segments.get(number)?;
        if segment.sequence == sequence && segment.end > end {
            return self.extent(segment, end);
        }
        // The sequence numbers of history files have gaps.
        let next = if segment.sequence == sequence {
            self.segments.get(number + 1)?
        } else {
            Some(segment).filter(|next| next.sequence == sequence + 1)?
        };
        self.extent(next, 0)
    }

    /// All frames of a segment, unless it was released.
    pub(crate) fn whole(&self, sequence: u64) -> Option<Extent> {
        let segment = self.segments.iter().find(|segment| segment.sequence == sequence)?;
        self.extent(segment, 0)
    }

    fn extent(&self, segment: &SegmentIndex, offset: u64) -> Option<Extent> {
        let file = Arc::clone(self.files.get(&segment.sequence)?);
        let outline = match file.footer() {
            _ if segment.outlined => None,
            Some(footer) if file.is_history() => Some(Outline::Packed { end: footer.end }),
            _ => self.files.get(&(segment.sequence + 1)).cloned().map(Outline::Before),
        };
        Some(Extent { file, offset, end: segment.end, upto_index: segment.upto.index, outline })
    }
}

impl SegmentIndex {
    /// Whether entries that were not overwritten change a revision. The segment must be sealed.
    fn has_revisions(&self) -> bool {
        self.upto.revision > self.revision_before
    }

    fn add(&mut self, position: FramePosition) {
        self.end = position.end;
        if position.kind.is_entry() && position.revision_after == position.revision_before {
            self.revisionless_bytes += position.end - position.offset;
        }
        let newest = self.points.last();
        if position.kind.is_entry()
            && newest.is_none_or(|newest| position.offset >= newest.offset + POINT_BYTES)
        {
            let FramePosition { index, revision_before, offset, .. } = position;
            self.points.push(Point { index, revision_before, offset });
        }
    }
}

/// A range of durable frames in one segment.
#[derive(Debug)]
pub(crate) struct Extent {
    pub(crate) file: Arc<SegmentFile>,
    pub(crate) offset: u64,
    pub(crate) end: u64,
    /// Entries with a larger index were overwritten.
    pub(crate) upto_index: u64,
    /// Set if the segment is not indexed yet.
    pub(crate) outline: Option<Outline>,
}

/// What shows where the frames of a segment end.
#[derive(Debug)]
pub(crate) enum Outline {
    /// The first frame of the next segment.
    Before(Arc<SegmentFile>),
    /// The footer of a history file.
    Packed { end: u64 },
}

impl Extent {
    /// An extent of an indexed segment.
    pub(crate) fn of(file: &Arc<SegmentFile>, offset: u64, end: u64) -> Extent {
        let file = Arc::clone(file);
        let upto_index = u64::MAX;
        Extent { file, offset, end, upto_index, outline: None }
    }

    /// Whether the frame has not been overwritten.
    pub(crate) fn is_current(&self, header: &FrameHeader) -> bool {
        !header.kind.is_entry() || header.index <= self.upto_index
    }

    /// The error of every reader, which also has the file verified.
    pub(crate) fn damaged(&self, offset: u64, reason: String) -> HistoryError {
        self.file.condition.suspect();
        HistoryError::Damaged { file: self.file.path.display().to_string(), offset, reason }
    }
}
