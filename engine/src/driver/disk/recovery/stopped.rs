//! The clean shutdown marker (`member/wal/STOPPED`), which records the end of the WAL.
//!
//! With it, recovery need not scan past the end for frames that prove corruption, and it detects
//! damage to the last frames. It is durably removed before any new write. If it is missing or
//! unreadable, recovery only loses those two benefits.
//!
//! It has three lines: `position N` and `crc XXXXXXXX` of the last frame, and `crc32 XXXXXXXX` over
//! a line with the salt (16 digits) and those two.

use std::io;
use std::path::Path;

use crate::driver::disk::fs::{self, sync_directory};
use crate::log::scan::KnownEnd;

const NAME: &str = "STOPPED";

pub(crate) fn write(wal: &Path, salt: u64, end: KnownEnd) -> io::Result<()> {
    fs::replace(&wal.join(NAME), text(salt, end).as_bytes())
}

pub(crate) fn read(wal: &Path, salt: u64) -> Option<KnownEnd> {
    let found = fs::read_to_string(&wal.join(NAME)).ok()?;
    let mut lines = found.lines();
    let position = lines.next()?.strip_prefix("position ")?.parse().ok()?;
    let crc = u32::from_str_radix(lines.next()?.strip_prefix("crc ")?, 16).ok()?;
    let end = KnownEnd { position, crc };
    (found == text(salt, end)).then_some(end)
}

pub(crate) fn remove(wal: &Path) -> io::Result<()> {
    match fs::remove_file(&wal.join(NAME)) {
        Ok(()) => sync_directory(wal),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

/// Two lines and their checksum, which is salted to bind it to one WAL.
fn text(salt: u64, end: KnownEnd) -> String {
    let lines = format!("position {}\ncrc {:08x}\n", end.position, end.crc);
    let crc = crc32fast::hash(format!("{salt:016x}\n{lines}").as_bytes());
    format!("{lines}crc32 {crc:08x}\n")
}
