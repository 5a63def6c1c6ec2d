//! Corruption of durable data: flipped bits, lost and misdirected writes, zeroed tails and lost
//! segments.
//!
//! A frame that a later frame or the file `DURABLE` proves durable cannot be a torn tail, so
//! recovery must notice damage to it. A cluster member has peers repair an entry's payload, and
//! otherwise rejoins as a new incarnation. A single node always refuses, so it is tried on a copy of
//! the disk. Every byte of a snapshot is checksummed: recovery uses an older one, or refuses.

use std::io;

use mainstay_engine::Revision;
use mainstay_engine::driver::StartError;
use mainstay_engine::limits::BIT_SEARCH_BYTES;
use mainstay_engine::log::frame::{
    BLOCK_BYTES, FrameKind, HEADER_BYTES, SECTOR_BYTES, frame_bytes,
};
use mainstay_engine::log::packed::{Location, Unpacked};
use mainstay_engine::log::scan::{LogEnd, ScannedFrame, Scanner};
use mainstay_engine::log::segment::{SegmentBytes, file_name, parse_file_name};
use mainstay_engine::snapshot::format;

use crate::host::{DATA_DIRECTORY, Disk, Recovery};
use crate::planted::Plant;
use crate::world::World;

/// CRC-32's polynomial. Data that differs by it has the same checksum.
const POLYNOMIAL: [u8; 5] = [0x41, 0x06, 0x71, 0xdb, 0x01];

struct Segment<'a> {
    disk: &'a Disk,
    name: String,
}

impl SegmentBytes for Segment<'_> {
    fn sequence(&self) -> u64 {
        parse_file_name(base_name(&self.name)).expect("it is a segment")
    }

    fn name(&self) -> String {
        self.name.clone()
    }

    fn length(&self) -> u64 {
        self.disk.with_bytes(&self.name, |bytes| bytes.len() as u64)
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.disk.with_bytes(&self.name, |bytes| {
            buffer.copy_from_slice(&bytes[offset as usize..][..buffer.len()]);
        });
        Ok(())
    }
}

fn unpacked(disk: &Disk, name: String) -> Unpacked<Segment<'_>> {
    Unpacked::open(Segment { disk, name }).expect("memory is readable")
}

fn base_name(name: &str) -> &str {
    name.rsplit('/').next().unwrap_or(name)
}

fn segment_name(sequence: u64) -> String {
    format!("{DATA_DIRECTORY}/member/wal/{}", file_name(sequence))
}

/// The frames of a WAL and its end; `None` if it is missing or damaged.
fn scan(disk: &Disk) -> Option<(Vec<ScannedFrame>, LogEnd)> {
    let format = disk.with_bytes(&disk.names("/FORMAT").pop()?, |bytes| bytes.to_vec());
    let format = String::from_utf8(format).ok()?;
    let salt = u64::from_str_radix(format.lines().nth(1)?.strip_prefix("salt ")?, 16).ok()?;
    let segments = disk.names(".log").into_iter().map(|name| unpacked(disk, name)).collect();
    let mut scanner = Scanner::new(salt, segments, None).ok()?;
    let mut frames = Vec::new();
    while let Some(frame) = scanner.next_frame().ok()? {
        frames.push(frame);
    }
    Some((frames, scanner.end()))
}

fn frames(disk: &Disk) -> Vec<ScannedFrame> {
    scan(disk).map(|(frames, _)| frames).unwrap_or_default()
}

pub(super) fn has_stale_frames(disk: &Disk) -> bool {
    scan(disk).is_some_and(|(_, end)| end.stale_bytes > 0 || end.stale_segments)
}

/// The position in the file `DURABLE`, whose slots are written atomically here.
fn recorded_position(disk: &Disk) -> u64 {
    let position = |slot: &[u8]| Some(u64::from_le_bytes(*slot.get(8..)?.first_chunk()?));
    let newest = |bytes: &mut [u8]| bytes.chunks(BLOCK_BYTES).filter_map(position).max();
    disk.names("/DURABLE").pop().and_then(|name| disk.with_bytes(&name, newest)).unwrap_or(0)
}

/// Zeroes the frames from `position` on.
fn zero_tail(disk: &Disk, position: u64) {
    let tail = frames(disk).into_iter().filter(|frame| frame.header.position >= position);
    tail.rev().for_each(|frame| with_frame(disk, &frame, |bytes| bytes.fill(0)));
}

/// The frames that recovery reads and that are proven durable.
fn proven(disk: &Disk) -> Vec<ScannedFrame> {
    let newest = disk.names(".snap").pop();
    let covered = newest.and_then(|name| format::parse_file_name(base_name(&name))).unwrap_or(0);
    let mut frames = frames(disk);
    let durable = frames.last().map_or(0, |frame| frame.header.durable_position);
    let durable = durable.max(recorded_position(disk));
    frames.retain(|frame| frame.header.position <= durable && frame.header.index > covered);
    frames
}

/// Reads or alters a frame, from its header to the end of its padding. If its payload is compressed, a change of
/// that zeroes the compressed bytes instead.
fn with_frame<T>(disk: &Disk, frame: &ScannedFrame, access: impl FnOnce(&mut [u8]) -> T) -> T {
    let segment = unpacked(disk, segment_name(frame.header.segment));
    let Location { header, compressed } = segment.locate(frame.offset).expect("it was scanned");
    let mut copy = vec![0; frame_bytes(frame.payload.len())];
    segment.read(frame.offset, &mut copy).expect("memory is readable");
    let result = access(&mut copy);
    let stored = match (segment.is_packed(), &compressed) {
        (false, _) => copy.len(),
        (true, None) => HEADER_BYTES + frame.payload.len(),
        (true, Some(_)) => HEADER_BYTES,
    };
    disk.with_bytes(&segment.name(), |bytes| {
        bytes[header as usize..][..stored].copy_from_slice(&copy[..stored]);
        if let Some(part) = compressed.filter(|_| !copy[HEADER_BYTES..].starts_with(&frame.payload))
        {
            bytes[part.start as usize..part.end as usize].fill(0);
        }
    });
    result
}

fn lose_segments_from(disk: &Disk, sequence: u64) {
    let first = segment_name(sequence);
    disk.names(".log").iter().filter(|name| **name >= first).for_each(|name| disk.lose_file(name));
}

impl World {
    /// Corrupts the WAL of a member that is down, usually an entry's payload. Returns false if no
    /// frame qualifies.
    pub(crate) fn corrupt(&mut self, id: u64) -> bool {
        let disk = self.members[&id].disk.clone();
        if self.random.chance(15) {
            return self.lose_tail(&disk);
        }
        let is_payload = self.random.chance(75);
        self.corrupt_frame(&disk, is_payload).is_some()
    }

    /// Flips a bit in the header or the payload of an entry, while its member runs.
    pub(crate) fn corrupt_entry(&mut self, id: u64, index: u64) {
        let disk = self.members[&id].disk.clone();
        let frame = frames(&disk)
            .into_iter()
            .rfind(|frame| frame.header.kind.is_entry() && frame.header.index == index);
        let byte = self.random.pick(&[50, HEADER_BYTES]);
        with_frame(&disk, &frame.expect("a follower needs it"), |bytes| bytes[byte] ^= 1);
        self.member(id).was_corrupted = true;
    }

    /// Flips any bit of any file of a running member, except in the frames that could pass for a torn write.
    pub(crate) fn corrupt_any_file(&mut self, id: u64) -> bool {
        let disk = self.members[&id].disk.clone();
        let files = disk.files();
        let (name, length) = &files[self.random.below(files.len())];
        let frames = frames(&disk);
        let byte = self.random.below(*length as usize);
        let bit = self.random.below(8);
        // The newest frames and `DURABLE` may be lost with the power, and then prove nothing.
        let proven = |up_to: u64| {
            frames
                .iter()
                .rfind(|frame| frame.header.position <= up_to)
                .map_or(0, |frame| frame.header.durable_position)
        };
        let proven = proven(proven(u64::MAX));
        let end = frames
            .iter()
            .find(|frame| frame.header.position > proven)
            .map(|frame| (frame.header.segment, frame.offset));
        let is_unproven = |sequence| {
            end.is_none_or(|end| {
                (sequence, byte as u64) >= end
                    || (sequence == end.0 && unpacked(&disk, name.clone()).is_packed())
            })
        };
        if *length == 0 || parse_file_name(base_name(name)).is_some_and(is_unproven) {
            return false;
        }
        if name.ends_with(".history") || name.ends_with(".snap") {
            // A later start may report the revisions that depend on it as compacted.
            self.truth.discarding(Revision::MAX);
        }
        self.log(|| format!("{id} has bit {bit} of byte {byte} in {name} flipped"));
        disk.with_bytes(name, |bytes| bytes[byte] ^= 1 << bit);
        self.faults.bits_flipped += 1;
        true
    }

    /// Zeroes a WAL from a frame that is recorded as durable. Returns false if none qualifies.
    pub(crate) fn lose_tail(&mut self, disk: &Disk) -> bool {
        let mut proven = proven(disk);
        let recorded = recorded_position(disk);
        proven.retain(|frame| frame.header.position <= recorded);
        let Some(frame) = proven.iter().rev().nth(self.random.below(4)) else { return false };
        zero_tail(disk, frame.header.position);
        self.faults.writes_lost += 1;
        true
    }

    /// Damages entry `index`, which a single node acknowledged seconds before its crash, on a copy
    /// of its disk. Every later frame is lost too, so none can prove that it was durable.
    pub(crate) fn check_damaged_tail(&mut self, id: u64, index: u64) {
        let copy = self.members[&id].disk.copy(&mut self.random);
        let is_it =
            |frame: &ScannedFrame| frame.header.kind.is_entry() && frame.header.index == index;
        let Some(frame) = frames(&copy).into_iter().rfind(is_it) else { return };
        let is_flipped = self.random.chance(50);
        zero_tail(&copy, frame.header.position + u64::from(is_flipped));
        if is_flipped {
            let bit = self.random.below(8 * (HEADER_BYTES + frame.payload.len()));
            with_frame(&copy, &frame, |bytes| bytes[bit / 8] ^= 1 << (bit % 8));
        }
        match self.try_recovery(id, &copy) {
            Ok(Recovery { applied, .. }) => {
                assert!(applied.index >= index, "the loss of entry {index} is not noticed");
            }
            Err(error) => assert!(error.to_string().contains("salvage"), "no remedy: {error}"),
        }
    }

    /// Returns a description of the damage.
    fn corrupt_frame(&mut self, disk: &Disk, is_payload: bool) -> Option<String> {
        let mut proven = proven(disk);
        proven.retain(|frame| !is_payload || frame.header.kind.is_entry());
        let frame = proven.get(self.random.below(proven.len()))?;
        let header = frame.header;
        let length = HEADER_BYTES + frame.payload.len();
        match if is_payload { 0 } else { self.random.below(3) } {
            0 => {
                let first = if is_payload { HEADER_BYTES } else { 0 };
                let bit = self.random.between(8 * first, 8 * length - 1);
                with_frame(disk, frame, |bytes| bytes[bit / 8] ^= 1 << (bit % 8));
                self.faults.bits_flipped += 1;
                Some(format!("bit {bit} of {header:?}, flipped,"))
            }
            1 => {
                with_frame(disk, frame, |bytes| bytes.fill(0));
                self.faults.writes_lost += 1;
                Some(format!("the lost write of {header:?}"))
            }
            _ => {
                let other = &proven[self.random.below(proven.len())];
                let source = with_frame(disk, other, |bytes| bytes.to_vec());
                if other.header == header || source.len() > frame_bytes(frame.payload.len()) {
                    return None;
                }
                with_frame(disk, frame, |bytes| bytes[..source.len()].copy_from_slice(&source));
                self.faults.misdirected += 1;
                Some(format!("{:?} instead of {header:?}", other.header))
            }
        }
    }

    /// Sometimes copies a single node's disk before a start, for [`check_trial`](Self::check_trial).
    pub(crate) fn copy_for_trial(&mut self, disk: &Disk) -> Option<Disk> {
        let is_due = self.is_single_node() && !self.swarm.is_relaxed && self.random.chance(60);
        // The copy would lack the writes that land during the start.
        (is_due && !disk.has_late_writes()).then(|| disk.copy(&mut self.random))
    }

    /// Damages a copy of the disk that a single node has just started from. Recovery must refuse
    /// it or find the same state, which includes entry `acknowledged`.
    pub(crate) fn check_trial(&mut self, id: u64, copy: &Disk, acknowledged: u64) {
        match self.random.below(6) {
            5 => {
                // Nothing proves that the last frame was durable, and still no torn write looks like this.
                let Some(last) = frames(copy).pop() else { return };
                let bit = self.random.below(8 * (HEADER_BYTES + last.payload.len()));
                let looks_unwritten = with_frame(copy, &last, |bytes| {
                    bytes[bit / 8] ^= 1 << (bit % 8);
                    let sector = bytes.chunks(SECTOR_BYTES).nth(bit / 8 / SECTOR_BYTES);
                    sector.is_some_and(|sector| sector.iter().all(|byte| *byte == 0))
                });
                if !looks_unwritten && last.payload.len() <= BIT_SEARCH_BYTES {
                    let is_noticed = self.try_recovery(id, copy).is_err();
                    assert!(
                        is_noticed,
                        "bit {bit} of the last frame, {:?}, is not noticed",
                        last.header
                    );
                }
            }
            0 | 1 => {
                let Some(what) = self.corrupt_frame(copy, false) else { return };
                let error = self.try_recovery(id, copy).err();
                let error = error.unwrap_or_else(|| panic!("{what} is not noticed")).to_string();
                assert!(error.contains("damaged"), "{what} is reported as: {error}");
            }
            2 => {
                let Some(last) = frames(copy).pop() else { return };
                lose_segments_from(copy, last.header.segment);
                if let Ok(Recovery { applied, .. }) = self.try_recovery(id, copy) {
                    let is_whole = applied.index >= acknowledged;
                    assert!(is_whole, "the loss of the newest segment is not noticed");
                }
            }
            3 => {
                let Some(newest) = copy.names(".snap").pop() else { return };
                copy.with_bytes(&newest, |bytes| {
                    let bit = self.random.below(8 * bytes.len());
                    bytes[bit / 8] ^= 1 << (bit % 8);
                });
                self.single.faults.snapshot_bits += 1;
                if let Ok(recovery) = self.try_recovery(id, copy) {
                    self.check_recovery(id, &recovery);
                }
            }
            _ => {
                let recovery = self.try_recovery(id, copy).expect("the copy is intact");
                self.check_recovery(id, &recovery);
            }
        }
    }

    fn try_recovery(&mut self, id: u64, disk: &Disk) -> Result<Recovery, StartError> {
        let process = self.new_process(disk);
        let cores = self.random.between(1, 5);
        let (cores, recovery) = self.recover(id, &process, cores)?;
        process.kill(cores);
        Ok(recovery)
    }

    /// Plants the bugs that alter what a process leaves on its disk.
    pub(crate) fn plant_on_disk(&mut self, disk: &Disk) {
        let index = self.truth.model.index;
        match self.swarm.plant {
            Some(Plant::DropFrameAtRecovery) => {
                let is_newest = |frame: &ScannedFrame| {
                    frame.header.kind.is_entry() && frame.header.index == index
                };
                if let Some(frame) = frames(disk).into_iter().find(is_newest) {
                    with_frame(disk, &frame, |bytes| bytes.fill(0));
                }
            }
            Some(Plant::ChecksumIgnored) => {
                // A payload that ends with the padding of a value.
                let has_value = |frame: &ScannedFrame| frame.payload.ends_with(b".....");
                if let Some(frame) = frames(disk).into_iter().rfind(has_value) {
                    with_frame(disk, &frame, |bytes| {
                        let end = bytes[..HEADER_BYTES + frame.payload.len()].iter_mut().rev();
                        end.zip(POLYNOMIAL.iter().rev()).for_each(|(byte, bits)| *byte ^= bits);
                    });
                }
            }
            Some(Plant::TruncationLost) => {
                let frames = frames(disk);
                let replaces = |pair: &&[ScannedFrame]| {
                    let before = pair[0].header;
                    let start = pair[1].header;
                    start.kind == FrameKind::SegmentStart && start.index < before.index
                };
                if let Some(pair) = frames.windows(2).rfind(replaces) {
                    lose_segments_from(disk, pair[1].header.segment);
                    disk.names(".newest.tmp").iter().for_each(|name| disk.lose_file(name));
                }
            }
            Some(Plant::DurablePositionUnrecorded) => {
                disk.names("/DURABLE").iter().for_each(|name| disk.lose_file(name));
            }
            Some(Plant::InstallationForgotten) => {
                disk.names("/receiving").iter().for_each(|name| disk.lose_file(name));
            }
            _ => {}
        }
    }
}
