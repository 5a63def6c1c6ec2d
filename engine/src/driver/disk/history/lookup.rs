//! Finds the newest version of a key at or before a revision in the WAL.
//!
//! The search starts in the segment that contains the revision, continues in older segments and
//! ends in the base snapshot. Key indexes give candidate frames, which are then read to confirm the
//! key.

use std::collections::HashMap;
use std::fmt::Debug;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use super::deleted_keys::{DeletedKeys, LARGE_BYTES};
use super::frames::Frames;
use super::index::{Extent, Keys, SegmentIndex};
use super::keys::{KeyFile, KeySource, Unusable, key_file, scan, sorted, write};
use super::{HistoryError, HistoryReader};
use crate::driver::disk::file::SegmentFile;
use crate::driver::disk::fs;
use crate::driver::disk::recovery::FIRST_REVISION;
use crate::limits::{LOOKUP_GAP_BYTES, SORTED_KEYS_AT_ONCE};
use crate::log::decode::{DecodeError, RawChange, visit_changes};
use crate::log::frame::{BLOCK_BYTES, FrameHeader, FrameKind};
use crate::log::key_index::{Header, KeyPosition};
use crate::mvcc::Lookup;
use crate::placement;
use crate::record::{Record, Revision};

/// For each lookup its version or tombstone, if there is one.
pub(in crate::driver) type Versions = Vec<Option<Record>>;

/// The source of versions older than the oldest segment: a snapshot no newer than the compaction
/// revision.
pub trait Base: Debug + Send + Sync {
    /// Every version up to this revision is included or was superseded before any readable
    /// revision.
    fn revision(&self) -> Revision;

    /// Passes the version or tombstone of each key that has one to `found`, with the key's index, until that
    /// breaks. Blocks. Errors name the file and offset.
    fn find(
        &self,
        keys: &[&[u8]],
        found: &mut dyn FnMut(usize, Record) -> ControlFlow<()>,
    ) -> Result<(), HistoryError>;
}

/// A segment's state when a lookup started. It stays readable if the segment is released.
struct View {
    file: Arc<SegmentFile>,
    base: Revision,
    /// Changes after this revision were overwritten by a new leader.
    upto: Revision,
    /// The revision at the end of the segment; unbounded for the newest one.
    after: Revision,
    /// The end offset of its frames, if known.
    end: Option<u64>,
    keys: ViewOfKeys,
}

/// A segment's opened key index and the end offset of its frames.
struct Opened {
    source: KeySource,
    end: u64,
    /// The inode of the key index file.
    number: Option<u64>,
}

/// The inode, which distinguishes a rebuilt file from its predecessor.
fn inode_of(path: &Path) -> Option<u64> {
    fs::metadata(path).ok().map(|metadata| metadata.inode)
}

enum ViewOfKeys {
    File,
    /// The changes from before process start, if loaded; their end offset; and all later changes.
    Memory {
        early: Option<Arc<Vec<KeyPosition>>>,
        from: u64,
        later: Vec<Arc<Vec<KeyPosition>>>,
    },
}

/// A possible location of a requested version.
#[derive(Debug, Clone, Copy)]
struct Candidate {
    /// The index of the lookup.
    wanted: usize,
    hash: u64,
    /// The ordinal of `position` in the key index.
    number: u64,
    position: KeyPosition,
}

impl Candidate {
    fn offset(&self) -> u64 {
        u64::from(self.position.block) * BLOCK_BYTES as u64
    }

    fn revision(&self, view: &View) -> Revision {
        view.base + i64::from(self.position.age)
    }
}

impl HistoryReader {
    /// Sets the snapshot that covers the segments about to be released.
    pub(crate) fn set_base(&self, base: Option<Arc<dyn Base>>) {
        self.lock_index().base = base;
    }

    /// A lookup without a limit.
    #[cfg(test)]
    pub(crate) fn look_up_blocking(
        &self,
        lookups: &[Lookup],
    ) -> Result<Vec<Option<Record>>, HistoryError> {
        Ok(self
            .look_up_within(lookups, usize::MAX, &AtomicUsize::new(0))?
            .expect("there is no limit"))
    }

    /// Returns each key's newest version or tombstone at or before its revision, or `None` if there
    /// is none. The revisions must not be compacted. Blocks.
    ///
    /// Gives up, and returns `None`, once the versions take more than `max_bytes`. Counts them in `progress`.
    pub(super) fn look_up_within(
        &self,
        lookups: &[Lookup],
        max_bytes: usize,
        progress: &AtomicUsize,
    ) -> Result<Option<Versions>, HistoryError> {
        self.retry_after_release(|| self.try_to_look_up(lookups, max_bytes, progress))
    }

    fn try_to_look_up(
        &self,
        lookups: &[Lookup],
        max_bytes: usize,
        progress: &AtomicUsize,
    ) -> Result<Option<Versions>, HistoryError> {
        let (views, base, begins_after) = self.views();
        let mut search = Search {
            hashes: lookups.iter().map(|lookup| placement::hash(&lookup.key)).collect(),
            lookups,
            found: vec![None; lookups.len()],
            missing: (0..lookups.len()).collect(),
            room_bytes: Some(max_bytes),
            progress,
        };
        // Sort by hash so that key indexes are read sequentially.
        search.missing.sort_unstable_by_key(|&wanted| search.hashes[wanted]);
        let covered = base.as_ref().map_or(0, |base| base.revision());
        for view in views.iter().rev() {
            if search.missing.is_empty() || search.room_bytes.is_none() || view.after <= covered {
                break;
            }
            self.search_segment(view, &mut search)?;
        }
        if search.room_bytes.is_none() {
            return Ok(None);
        }
        let missing = std::mem::take(&mut search.missing);
        if let Some(base) = &base {
            let keys = Vec::from_iter(missing.iter().map(|&wanted| &lookups[wanted].key[..]));
            base.find(&keys, &mut |number, record| {
                search.add(missing[number], record);
                search.room_bytes.map_or(ControlFlow::Break(()), |_| ControlFlow::Continue(()))
            })?;
        }
        // The base is newer than a revision that was compacted during the lookup.
        let is_released = |wanted: &usize| match &search.found[*wanted] {
            Some(record) => record.mod_revision() > lookups[*wanted].revision,
            None => base.is_none() && begins_after > FIRST_REVISION,
        };
        if let Some(wanted) = missing.into_iter().find(is_released) {
            return Err(HistoryError::Released {
                requested: lookups[wanted].revision,
                begins_after,
            });
        }
        Ok(search.room_bytes.map(|_| search.found))
    }

    fn views(&self) -> (Vec<View>, Option<Arc<dyn Base>>, Revision) {
        let index = self.lock_index();
        let mut views: Vec<View> =
            index.segments().map(|(segment, file)| View::of(segment, file)).collect();
        for number in 1..views.len() {
            views[number - 1].after = views[number].base;
        }
        (views, index.base.clone(), index.begins_after)
    }

    fn search_segment(&self, view: &View, search: &mut Search<'_>) -> Result<(), HistoryError> {
        let wanted = search.wanted_in(view);
        if wanted.is_empty() {
            return Ok(());
        }
        let mut opened = self.open(view, &wanted, search)?;
        // Terminates: a rebuild returns an in-memory index or a newly written file.
        let mut candidates = loop {
            match search.first_candidates(&wanted, view, &mut opened.source) {
                Ok(candidates) => break candidates,
                Err(Unusable) => opened = self.rebuild(view, opened.number)?,
            }
        };
        while !candidates.is_empty() {
            candidates.sort_unstable_by_key(|candidate| candidate.position.block);
            let mut others = Vec::new();
            let extent = Extent::of(&view.file, 0, opened.end);
            let mut frames = Frames::of(&extent, self.salt);
            for near in
                candidates.chunk_by(|one, next| next.offset() - one.offset() <= LOOKUP_GAP_BYTES)
            {
                let ahead_end = near[near.len() - 1].offset() + BLOCK_BYTES as u64;
                for same in near.chunk_by(|one, next| one.offset() == next.offset()) {
                    others.extend(self.read_candidates(
                        view,
                        (&mut frames, ahead_end),
                        same,
                        search,
                    )?);
                    if search.room_bytes.is_none() {
                        return Ok(());
                    }
                }
            }
            // Hash collision: the requested key may have an earlier change.
            let earlier = |source: &mut KeySource| -> Result<Vec<Candidate>, Unusable> {
                let mut earlier = Vec::new();
                for &Candidate { wanted, hash, number, .. } in &others {
                    let before = source.before(number, hash)?;
                    earlier.extend(before.map(|(number, position)| Candidate {
                        wanted,
                        hash,
                        number,
                        position,
                    }));
                }
                Ok(earlier)
            };
            candidates = loop {
                match earlier(&mut opened.source) {
                    Ok(earlier) => break earlier,
                    // Ordinals are the same in a rebuilt index.
                    Err(Unusable) => opened = self.rebuild(view, opened.number)?,
                }
            };
        }
        search.forget_found();
        Ok(())
    }

    /// Searches one frame for its candidates and returns those that were not found.
    fn read_candidates(
        &self,
        view: &View,
        (frames, ahead_end): (&mut Frames<'_>, u64),
        candidates: &[Candidate],
        search: &mut Search<'_>,
    ) -> Result<Vec<Candidate>, HistoryError> {
        let offset = candidates[0].offset();
        let known = self.lock_index().deleted_keys(view.file.sequence, offset);
        if let Some(deleted) = known {
            return search.find_deleted(view, &deleted, candidates);
        }
        let (header, payload) = frames.at(offset, ahead_end)?;
        if header.kind != FrameKind::Entry {
            return Ok(candidates.to_vec());
        }
        if payload.len() >= LARGE_BYTES
            && let Some(deleted) = DeletedKeys::of(offset, &header, payload)
        {
            self.lock_index().add_deleted_keys(Arc::new(deleted));
        }
        let found = search.find_in(view, &header, payload, candidates);
        found.map_err(|error| Extent::of(&view.file, 0, 0).damaged(offset, error.to_string()))
    }

    /// Opens the key index for the `wanted` lookups.
    fn open(
        &self,
        view: &View,
        wanted: &[usize],
        search: &Search<'_>,
    ) -> Result<Opened, HistoryError> {
        let (ViewOfKeys::Memory { early, from, later }, Some(end)) = (&view.keys, view.end) else {
            let number = inode_of(&key_file(&view.file.path));
            return match self.open_file(view, number) {
                Some(opened) => Ok(opened),
                None => self.rebuild(view, number),
            };
        };
        let early = match early {
            Some(early) => Arc::clone(early),
            None => self.early(view, *from)?,
        };
        // In-memory changes are unsorted: filter them in one pass.
        let mut hashes: Vec<u64> = wanted.iter().map(|&wanted| search.hashes[wanted]).collect();
        hashes.sort_unstable();
        let wanted = |position: &&KeyPosition| hashes.binary_search(&position.hash).is_ok();
        let all = later.iter().chain([&early]).flat_map(|positions| positions.iter());
        let mut positions: Vec<KeyPosition> = all.filter(wanted).copied().collect();
        positions.sort_unstable();
        Ok(Opened { source: KeySource::Sorted(Arc::new(positions)), end, number: None })
    }

    fn open_file(&self, view: &View, number: Option<u64>) -> Option<Opened> {
        let file = KeyFile::open(&view.file, view.base, view.after, self.salt).ok()?;
        let end = file.log_end();
        let fits = view.end.is_none_or(|known| known == end);
        fits.then_some(Opened { source: KeySource::File(file), end, number })
    }

    /// Writes the key index of a full segment and frees its in-memory keys.
    pub(crate) fn write_keys(&self, sequence: u64) {
        let view = self.views().0.into_iter().find(|view| view.file.sequence == sequence);
        let Some(view) = view else { return };
        let ViewOfKeys::Memory { early, from, later } = &view.keys else { return };
        // If the segment is unreadable, the next lookup reports the error.
        let early = early.clone().or_else(|| self.early(&view, *from).ok());
        if let (Some(early), Some(end)) = (early, view.end) {
            let lists = [&later[..], &[early]].concat();
            let entries = lists.iter().map(|list| list.len()).sum();
            self.write_file(&view, end, entries, sorted(&lists, SORTED_KEYS_AT_ONCE));
        }
        let mut index = self.lock_index();
        index.keys_are_in_file(sequence);
    }

    fn write_file(
        &self,
        view: &View,
        end: u64,
        entries: usize,
        sorted: impl Iterator<Item = KeyPosition>,
    ) {
        let header = Header {
            sequence: view.file.sequence,
            base: view.base,
            revision_after: view.after,
            log_end: end,
            entries: entries as u64,
        };
        // The file is a cache: after a failed write it is rebuilt on demand.
        let _ = write(&view.file.path, &header, sorted, self.salt);
        // A segment is released before its files are removed. If that already happened, do not
        // leave this file behind.
        if !self.lock_index().files.contains_key(&view.file.sequence) {
            let _ = fs::remove_file(&key_file(&view.file.path));
        }
    }

    /// Loads the newest segment's changes from before this process started.
    fn early(&self, view: &View, from: u64) -> Result<Arc<Vec<KeyPosition>>, HistoryError> {
        let extent = Extent::of(&view.file, 0, from);
        let positions = Arc::new(scan(&extent, view.base, self.salt)?);
        let mut index = self.lock_index();
        index.set_early(view.file.sequence, &positions);
        Ok(positions)
    }

    /// Rebuilds a segment's key index, serving it from memory if the file cannot be written.
    /// `tried` is the inode of the unusable file.
    fn rebuild(&self, view: &View, tried: Option<u64>) -> Result<Opened, HistoryError> {
        // Serialize rebuilds: each reads a whole segment, and several cores may need the same one.
        static REBUILDING: Mutex<()> = Mutex::new(());
        let _rebuilding = REBUILDING.lock().unwrap_or_else(PoisonError::into_inner);
        // The previous lock holder may have rebuilt it.
        let now = inode_of(&key_file(&view.file.path));
        if now != tried
            && let Some(opened) = self.open_file(view, now)
        {
            return Ok(opened);
        }
        let end = match view.end {
            Some(end) => end,
            None => self.find_end(view)?,
        };
        let positions = scan(&Extent::of(&view.file, 0, end), view.base, self.salt)?;
        self.write_file(view, end, positions.len(), positions.iter().copied());
        Ok(Opened { source: KeySource::Sorted(Arc::new(positions)), end, number: None })
    }

    /// Finds the end offset of a segment that recovery skipped.
    fn find_end(&self, view: &View) -> Result<u64, HistoryError> {
        let outlined = self.outlined(|index| Ok(index.whole(view.file.sequence)))?;
        match outlined {
            Some(extent) => Ok(extent.end),
            // The segment was released during the lookup.
            None => Err(HistoryError::Released {
                requested: view.after,
                begins_after: self.begins_after(),
            }),
        }
    }
}

impl View {
    fn of(segment: &SegmentIndex, file: &Arc<SegmentFile>) -> View {
        let keys = match &segment.keys {
            Keys::File => ViewOfKeys::File,
            Keys::Memory(keys) => ViewOfKeys::Memory {
                early: if keys.from == 0 { Some(Arc::default()) } else { keys.early.clone() },
                from: keys.from,
                later: keys.later(),
            },
        };
        let base = segment.revision_before;
        let upto = segment.upto.revision;
        let end = segment.outlined.then_some(segment.end);
        View { file: Arc::clone(file), base, upto, after: Revision::MAX, end, keys }
    }

    /// The age of `revision` in this segment; `None` if the whole segment is newer.
    fn age(&self, revision: Revision) -> Option<u32> {
        let age = revision.min(self.upto) - self.base;
        (age > 0).then(|| u32::try_from(age).unwrap_or(u32::MAX))
    }
}

/// The state of a batch of lookups.
struct Search<'a> {
    lookups: &'a [Lookup],
    hashes: Vec<u64>,
    found: Versions,
    /// How much more may be found. `None` once that is exceeded.
    room_bytes: Option<usize>,
    /// Indexes of the unresolved lookups, sorted by key hash.
    missing: Vec<usize>,
    progress: &'a AtomicUsize,
}

impl Search<'_> {
    fn wanted_in(&self, view: &View) -> Vec<usize> {
        let inside = |&wanted: &usize| view.age(self.lookups[wanted].revision).is_some();
        self.missing.iter().copied().filter(inside).collect()
    }

    fn first_candidates(
        &self,
        wanted: &[usize],
        view: &View,
        source: &mut KeySource,
    ) -> Result<Vec<Candidate>, Unusable> {
        let mut candidates = Vec::new();
        for &wanted in wanted {
            let hash = self.hashes[wanted];
            let Some(age) = view.age(self.lookups[wanted].revision) else { continue };
            let last = source.last(hash, age)?;
            candidates.extend(last.map(|(number, position)| Candidate {
                wanted,
                hash,
                number,
                position,
            }));
        }
        Ok(candidates)
    }

    /// Searches a frame's payload for the candidates and returns those that were not found.
    fn find_in(
        &mut self,
        view: &View,
        header: &FrameHeader,
        payload: &[u8],
        candidates: &[Candidate],
    ) -> Result<Vec<Candidate>, DecodeError> {
        let lookups = self.lookups;
        // Scan a large frame once for all candidates.
        let mut sought: HashMap<(Revision, &[u8]), Option<RawChange<'_>>> = HashMap::new();
        let name =
            |candidate: &Candidate| (candidate.revision(view), &lookups[candidate.wanted].key[..]);
        sought.extend(candidates.iter().map(|candidate| (name(candidate), None)));
        let before = header.revision_before;
        let after = header.revision_after;
        visit_changes(before, after, payload, |change| {
            // The last change within a revision wins.
            if let Some(found) = sought.get_mut(&(change.revision, change.key)) {
                *found = Some(change);
            }
        })?;
        let mut others = Vec::new();
        for candidate in candidates {
            match &sought[&name(candidate)] {
                Some(change) => self.add(candidate.wanted, change.to_record()),
                None => others.push(*candidate),
            }
        }
        Ok(others)
    }

    /// Like `find_in`, for a large deletion whose index is cached.
    fn find_deleted(
        &mut self,
        view: &View,
        deleted: &DeletedKeys,
        candidates: &[Candidate],
    ) -> Result<Vec<Candidate>, HistoryError> {
        let lookups = self.lookups;
        let key = |candidate: &Candidate| &lookups[candidate.wanted].key[..];
        let mut sorted = candidates.to_vec();
        sorted.sort_unstable_by_key(key);
        let keys: Vec<&[u8]> = sorted.iter().map(key).collect();
        let contained = deleted.contain(&view.file, &keys)?;
        let mut others = Vec::new();
        for (candidate, contained) in sorted.iter().zip(contained) {
            let revision = deleted.revision();
            if contained && candidate.revision(view) == revision {
                let tombstone = Record::tombstone(key(candidate), revision);
                self.found[candidate.wanted] = Some(tombstone);
                self.progress.fetch_add(1, Ordering::Relaxed);
            } else {
                others.push(*candidate);
            }
        }
        Ok(others)
    }

    fn add(&mut self, wanted: usize, record: Record) {
        let bytes = record.length();
        self.room_bytes = self.room_bytes.and_then(|room| room.checked_sub(bytes));
        self.found[wanted] = Some(record);
        self.progress.fetch_add(1, Ordering::Relaxed);
    }

    fn forget_found(&mut self) {
        let found = &self.found;
        self.missing.retain(|&wanted| found[wanted].is_none());
    }
}
