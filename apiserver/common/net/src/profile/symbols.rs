//! Names addresses by the symbol table of a 64-bit ELF file, which is read piece by piece.

use std::fs::File;
use std::io::{self, BufReader, Read as _, Seek as _, SeekFrom};
use std::os::unix::fs::FileExt as _;

use crate::limits::PROFILE_NAME_BYTES;

const MAGIC: &[u8] = b"\x7fELF\x02\x01";
const SYMBOL_TABLE: u64 = 2;
const DYNAMIC_SYMBOL_TABLE: u64 = 11;
const FUNCTION: u8 = 2;
/// The size of the file's header, and of a section's.
const HEADER_BYTES: usize = 64;
const SYMBOL_BYTES: usize = 24;

/// A little-endian field.
fn field(bytes: &[u8], offset: usize, length: usize) -> u64 {
    bytes[offset..offset + length].iter().rev().fold(0, |sum, byte| (sum << 8) | u64::from(*byte))
}

struct Section {
    kind: u64,
    offset: u64,
    bytes: u64,
    /// For a symbol table, the section of its names.
    link: usize,
}

fn sections(file: &File) -> io::Result<Vec<Section>> {
    let mut header = [0; HEADER_BYTES];
    file.read_exact_at(&mut header, 0)?;
    if !header.starts_with(MAGIC) {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut table = vec![0; HEADER_BYTES * field(&header, 60, 2) as usize];
    file.read_exact_at(&mut table, field(&header, 40, 8))?;
    let section = |header: &[u8]| Section {
        kind: field(header, 4, 4),
        offset: field(header, 24, 8),
        bytes: field(header, 32, 8),
        link: field(header, 40, 4) as usize,
    };
    Ok(table.chunks(HEADER_BYTES).map(section).collect())
}

/// Calls `found` with the name of each function that contains some of the ascending `addresses`, and
/// with their positions. The addresses are those of the file.
pub(super) fn find(
    path: &str,
    addresses: &[u64],
    mut found: impl FnMut(&str, std::ops::Range<usize>),
) -> io::Result<()> {
    let file = File::open(path)?;
    let sections = sections(&file)?;
    let of_kind = |kind| sections.iter().find(|section| section.kind == kind);
    let symbols = of_kind(SYMBOL_TABLE).or_else(|| of_kind(DYNAMIC_SYMBOL_TABLE));
    let symbols = symbols.ok_or(io::ErrorKind::NotFound)?;
    let names = sections.get(symbols.link).ok_or(io::ErrorKind::InvalidData)?;
    let mut reader = BufReader::new(&file);
    reader.seek(SeekFrom::Start(symbols.offset))?;
    let mut symbol = [0; SYMBOL_BYTES];
    let mut name = [0; PROFILE_NAME_BYTES];
    for _ in 0..symbols.bytes / SYMBOL_BYTES as u64 {
        reader.read_exact(&mut symbol)?;
        if symbol[4] & 0xf != FUNCTION {
            continue;
        }
        let start = field(&symbol, 8, 8);
        let first = addresses.partition_point(|address| *address < start);
        let bytes = field(&symbol, 16, 8);
        let count = addresses[first..].iter().take_while(|one| **one - start < bytes).count();
        if count > 0 {
            let offset = names.offset.saturating_add(field(&symbol, 0, 4));
            let length = file.read_at(&mut name, offset)?;
            let name = name[..length].split(|byte| *byte == 0).next().unwrap_or_default();
            found(&String::from_utf8_lossy(name), first..first + count);
        }
    }
    Ok(())
}
