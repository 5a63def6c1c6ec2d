//! Reads the entries of an etcd's WAL that its database lacks.
//!
//! The files are named `SEQUENCE-INDEX.wal`, after their first entry. Each record has 8 bytes of length
//! before it, and is padded to a multiple of 8. Its CRC-32C covers its data and that of all earlier records.

use std::path::{Path, PathBuf};
use std::{fs, io};

use bytes::Bytes;
use mainstay_etcd::replay::Logged;
use prost::Message;

use crate::failure::Failure;
use crate::report::Losses;

pub(super) const REMEDY: &str = "To lose nothing, start that etcd and import it with --endpoints";

/// The kinds of record that matter here. The first of a file has the checksum so far.
const ENTRY: i64 = 2;
const CHECKSUM: i64 = 4;

/// The kind of entry that is no change of the members.
const NORMAL: i32 = 0;

const LENGTH_BYTES: usize = 8;
const SECTOR_BYTES: usize = 512;

#[derive(Message)]
struct Record {
    #[prost(int64, tag = "1")]
    kind: i64,
    #[prost(uint32, tag = "2")]
    crc: u32,
    #[prost(bytes = "bytes", tag = "3")]
    data: Bytes,
}

#[derive(Message)]
struct Entry {
    #[prost(int32, tag = "1")]
    kind: i32,
    #[prost(uint64, tag = "3")]
    index: u64,
    #[prost(bytes = "bytes", tag = "4")]
    data: Bytes,
}

/// A record that cannot be read.
struct Defect {
    offset: usize,
    /// Its last sectors and all that follows are zeros, as after a crash during its write.
    is_torn: bool,
}

/// The requests after the index `applied` that may change something, with their indexes. Those that the
/// member does not know to be committed are among them, since they may have been acknowledged.
pub(super) fn changes_after(
    wal: &Path,
    applied: u64,
    losses: &Losses,
) -> Result<Vec<(u64, Logged)>, Failure> {
    let files = list(wal).map_err(Failure::file("listing", wal))?;
    if files.is_empty() {
        losses.add(format!(
            "{} has no WAL, which has etcd's last writes unless it was stopped cleanly. If etcd has a \
             --wal-dir, make this a link to that",
            wal.display()
        ));
    }
    let first = files.iter().rposition(|(index, _)| *index <= applied + 1).unwrap_or(0);
    let mut entries: Vec<Entry> = Vec::new();
    for (number, (_, path)) in files.iter().enumerate().skip(first) {
        let file = fs::read(path).map_err(Failure::file("reading", path))?;
        let read = read_entries(&file.into(), |entry| {
            // A new leader has replaced the entries from this index on.
            entries.truncate(entries.partition_point(|earlier| earlier.index < entry.index));
            entries.extend((entry.index > applied).then_some(entry));
        });
        if let Err(Defect { offset, is_torn }) = read {
            if !is_torn || number + 1 < files.len() {
                let path = path.display();
                losses.add(format!(
                    "{path} is damaged at byte {offset}, so later writes are left out"
                ));
            }
            break;
        }
    }
    let expected = applied + 1..;
    if let Some(gap) = entries.iter().zip(expected).position(|(entry, index)| entry.index != index)
    {
        let missing = applied + 1 + gap as u64;
        losses
            .add(format!("etcd's WAL lacks entry {missing}, so later ones are left out. {REMEDY}"));
        entries.truncate(gap);
    }
    let requests = entries.into_iter().filter(|entry| entry.kind == NORMAL);
    Ok(requests.filter_map(|entry| Some((entry.index, Logged::change(entry.data)?))).collect())
}

/// The files in order, each with the index of its first entry.
fn list(wal: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let mut paths = match fs::read_dir(wal) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?,
    };
    paths.sort_unstable();
    let index_of = |path: &Path| {
        let (_, index) = path.file_name()?.to_str()?.strip_suffix(".wal")?.split_once('-')?;
        u64::from_str_radix(index, 16).ok()
    };
    Ok(paths.into_iter().filter_map(|path| Some((index_of(&path)?, path))).collect())
}

fn read_entries(file: &Bytes, mut visit: impl FnMut(Entry)) -> Result<(), Defect> {
    let mut offset = 0;
    let mut crc = 0;
    let written = file.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    while let Some(length) = file.get(offset..).and_then(<[u8]>::first_chunk::<LENGTH_BYTES>) {
        // The top byte has the length of the padding.
        let length = (u64::from_le_bytes(*length) & (u64::MAX >> 8)) as usize;
        if length == 0 {
            return if written <= offset { Ok(()) } else { Err(Defect { offset, is_torn: false }) };
        }
        let start = offset + LENGTH_BYTES;
        let end = offset + LENGTH_BYTES + length;
        if end > file.len() {
            // etcd allocates its files in advance, and rarely has to extend one.
            return Err(Defect { offset, is_torn: false });
        }
        let defect = || Defect { offset, is_torn: written.next_multiple_of(SECTOR_BYTES) < end };
        let record = Record::decode(file.slice(start..end)).map_err(|_| defect())?;
        crc = match record.kind {
            CHECKSUM => record.crc,
            _ => crc32c::crc32c_append(crc, &record.data),
        };
        if crc != record.crc {
            return Err(defect());
        }
        if record.kind == ENTRY {
            visit(Entry::decode(record.data).map_err(|_| defect())?);
        }
        offset = end.next_multiple_of(LENGTH_BYTES);
    }
    Ok(())
}
