//! Corruption that the store must detect. A copy of the disk is altered; recovery must refuse it or
//! find exactly the original state.
//!
//! A frame that a later frame proves durable cannot be a torn tail, so a flipped bit or a
//! misdirected frame there is corruption. (Corruption of the last frames looks like a torn write.)
//! Every byte of a snapshot is checksummed.

use mainstay_engine::log::frame::{HEADER_BYTES, frame_bytes};
use mainstay_engine::log::replay::{Commitment, Replay};
use mainstay_engine::log::scan::{ScannedFrame, Scanner};

use super::disk::Disk;
use super::log::SALT;
use super::model::Model;
use super::random::Random;
use super::recovery::{Snapshot, recover};
use super::report::Faults;
use super::start::check_state;

pub(super) fn check(disk: &Disk, model: &Model, random: &mut Random, faults: &mut Faults) {
    if random.chance(50) {
        return;
    }
    match random.below(3) {
        0 => flip_log(disk, random, faults),
        1 => flip_snapshot(disk, model, random, faults),
        _ => misdirect(disk, random, faults),
    }
}

/// The frames from entry `from` on that a later frame proves durable.
fn proven(disk: &Disk, from: u64) -> Vec<ScannedFrame> {
    let mut frames = frames(disk).unwrap_or_default();
    let durable = frames.last().map_or(0, |frame| frame.header.durable_position);
    frames.retain(|frame| frame.header.position <= durable && frame.header.index >= from);
    frames
}

fn frames(disk: &Disk) -> Option<Vec<ScannedFrame>> {
    let mut scanner = Scanner::new(SALT, disk.images(), None).ok()?;
    let mut frames = Vec::new();
    while let Some(frame) = scanner.next_frame().ok()? {
        frames.push(frame);
    }
    Some(frames)
}

fn is_refused(disk: &Disk) -> bool {
    let Ok(scanner) = Scanner::new(SALT, disk.images(), None) else { return true };
    let mut replay = Replay::new(scanner, Commitment::EveryEntry);
    loop {
        match replay.next_batch() {
            Ok(Some(_)) => {}
            Ok(None) => return false,
            Err(_) => return true,
        }
    }
}

/// Corrupts a provably durable frame from entry `from` on: usually an entry's payload, sometimes
/// any part.
pub(super) fn corrupt(disk: &mut Disk, from: u64, random: &mut Random, faults: &mut Faults) {
    match random.below(8) {
        0 => drop(misdirect_frame(disk, from, random, faults)),
        1 => drop(flip_bit(disk, from, random, faults)),
        _ => {
            let mut entries = proven(disk, from);
            entries.retain(|frame| frame.header.kind.is_entry() && !frame.payload.is_empty());
            if !entries.is_empty() {
                let frame = &entries[random.below(entries.len())];
                let bit = HEADER_BYTES * 8 + random.below(frame.payload.len() * 8);
                flip(disk, frame, bit);
                faults.log_bits += 1;
            }
        }
    }
}

fn flip(disk: &mut Disk, frame: &ScannedFrame, bit: usize) {
    let byte_offset = frame.offset as usize + bit / 8;
    let byte = disk.segment(frame.header.segment).expect("it was read")[byte_offset];
    disk.put(frame.header.segment, byte_offset, &[byte ^ 1 << (bit % 8)]);
}

fn flip_log(disk: &Disk, random: &mut Random, faults: &mut Faults) {
    let mut damaged = disk.clone();
    if let Some(what) = flip_bit(&mut damaged, 0, random, faults) {
        assert!(is_refused(&damaged), "{what} is not noticed");
    }
}

/// Flips a bit and describes it. Returns `None` if no frame qualifies.
fn flip_bit(
    disk: &mut Disk,
    from: u64,
    random: &mut Random,
    faults: &mut Faults,
) -> Option<String> {
    let proven = proven(disk, from);
    if proven.is_empty() {
        return None;
    }
    let frame = &proven[random.below(proven.len())];
    let bit = random.below((HEADER_BYTES + frame.payload.len()) * 8);
    flip(disk, frame, bit);
    faults.log_bits += 1;
    Some(format!("bit {bit} of {:?}, flipped,", frame.header))
}

fn misdirect(disk: &Disk, random: &mut Random, faults: &mut Faults) {
    let mut damaged = disk.clone();
    if let Some(what) = misdirect_frame(&mut damaged, 0, random, faults) {
        assert!(is_refused(&damaged), "{what} is not noticed");
    }
}

/// Overwrites a frame with another one.
fn misdirect_frame(
    disk: &mut Disk,
    from: u64,
    random: &mut Random,
    faults: &mut Faults,
) -> Option<String> {
    let (proven, all) = (proven(disk, from), frames(disk).unwrap_or_default());
    if proven.is_empty() {
        return None;
    }
    let (target, source) = (&proven[random.below(proven.len())], &all[random.below(all.len())]);
    let length = frame_bytes(source.payload.len());
    let room = frame_bytes(target.payload.len());
    if target.header.position == source.header.position || length > room {
        return None;
    }
    let from = source.offset as usize;
    let bytes =
        disk.segment(source.header.segment).expect("it was read")[from..from + length].to_vec();
    disk.put(target.header.segment, target.offset as usize, &bytes);
    faults.misdirected += 1;
    Some(format!("{:?} in the place of {:?}", source.header, target.header))
}

fn flip_snapshot(disk: &Disk, model: &Model, random: &mut Random, faults: &mut Faults) {
    let Some(newest) = disk.snapshots().next_back() else { return };
    let image = disk.snapshot(newest).expect("just seen");
    let whole = Snapshot::open(disk, newest).and_then(|snapshot| snapshot.entries());
    let bit = random.below(image.bytes.len() * 8);
    let mut bytes = image.bytes.to_vec();
    bytes[bit / 8] ^= 1 << (bit % 8);
    let mut damaged = disk.clone();
    damaged.put_snapshot(newest, bytes);
    faults.snapshot_bits += 1;
    let read = Snapshot::open(&damaged, newest).and_then(|snapshot| snapshot.entries());
    if let (Ok(read), Ok(whole)) = (read, whole) {
        assert_eq!(read, whole, "bit {bit} of snapshot {newest} flipped unnoticed");
    }
    // Recovery may use an older snapshot and more of the log, or refuse to start.
    let Ok(recovered) = recover(&damaged, 2, None) else { return };
    if recovered.reached.index == model.index {
        check_state(&recovered.state, model);
    }
}
