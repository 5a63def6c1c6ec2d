//! Encodes stacks in pprof's format: a compressed protobuf message with its function names.

use std::collections::HashMap;
use std::io::{self, Write as _};
use std::time::{Duration, SystemTime};

use flate2::Compression;
use flate2::write::GzEncoder;
use prost::Message;

use super::objects::{Object, PROGRAM};
use super::{Stacks, symbols};
use crate::limits::PROFILE_PERIOD;

/// Texts are positions in `strings`, and IDs count from 1.
#[derive(Message)]
struct Profile {
    #[prost(message, repeated, tag = "1")]
    sample_types: Vec<Pair>,
    #[prost(message, repeated, tag = "2")]
    samples: Vec<Sample>,
    #[prost(message, repeated, tag = "3")]
    mappings: Vec<Mapping>,
    #[prost(message, repeated, tag = "4")]
    locations: Vec<Location>,
    #[prost(message, repeated, tag = "5")]
    functions: Vec<Function>,
    #[prost(string, repeated, tag = "6")]
    strings: Vec<String>,
    #[prost(uint64, tag = "9")]
    time_ns: u64,
    #[prost(uint64, tag = "10")]
    duration_ns: u64,
    #[prost(message, optional, tag = "11")]
    period_type: Option<Pair>,
    #[prost(uint64, tag = "12")]
    period: u64,
    #[prost(uint64, repeated, tag = "13")]
    comments: Vec<u64>,
}

/// A type with its unit, or a label with its value.
#[derive(Clone, Message)]
struct Pair(#[prost(uint64, tag = "1")] u64, #[prost(uint64, tag = "2")] u64);

#[derive(Message)]
struct Sample {
    #[prost(uint64, repeated, tag = "1")]
    location_ids: Vec<u64>,
    #[prost(uint64, repeated, tag = "2")]
    values: Vec<u64>,
    #[prost(message, repeated, tag = "3")]
    labels: Vec<Pair>,
}

#[derive(Message)]
struct Mapping {
    #[prost(uint64, tag = "1")]
    id: u64,
    #[prost(uint64, tag = "2")]
    start: u64,
    #[prost(uint64, tag = "3")]
    end: u64,
    #[prost(uint64, tag = "4")]
    file_offset: u64,
    #[prost(uint64, tag = "5")]
    file_name: u64,
    #[prost(bool, tag = "7")]
    has_functions: bool,
}

#[derive(Message)]
struct Location {
    #[prost(uint64, tag = "1")]
    id: u64,
    #[prost(uint64, tag = "2")]
    mapping_id: u64,
    #[prost(uint64, tag = "3")]
    address: u64,
    #[prost(message, optional, tag = "4")]
    line: Option<PermitQueue>,
}

#[derive(Message)]
struct PermitQueue {
    #[prost(uint64, tag = "1")]
    function_id: u64,
}

#[derive(Message)]
struct Function {
    #[prost(uint64, tag = "1")]
    id: u64,
    #[prost(uint64, tag = "2")]
    name: u64,
    #[prost(uint64, tag = "3")]
    mangled_name: u64,
}

#[derive(Default)]
struct Builder {
    profile: Profile,
    positions: HashMap<String, u64>,
}

impl Builder {
    fn text(&mut self, text: &str) -> u64 {
        *self.positions.entry(text.to_owned()).or_insert_with(|| {
            self.profile.strings.push(text.to_owned());
            self.profile.strings.len() as u64 - 1
        })
    }

    fn pair(&mut self, first: &str, second: &str) -> Pair {
        Pair(self.text(first), self.text(second))
    }

    /// Adds an object, and names the locations in it. `addresses` are those of all locations.
    fn map(&mut self, object: &Object, addresses: &[u64]) {
        let position = |bound| addresses.partition_point(|address| *address < bound);
        let first = position(object.code.start);
        let end = position(object.code.end);
        let own: Vec<u64> =
            addresses[first..end].iter().map(|address| address.wrapping_sub(object.bias)).collect();
        let mapping_id = self.profile.mappings.len() as u64 + 1;
        self.profile.locations[first..end].iter_mut().for_each(|one| one.mapping_id = mapping_id);
        let mut has_functions = false;
        // Without symbols the addresses remain, which pprof can look up in another copy of the file.
        let _unreadable = symbols::find(&object.path, &own, |mangled, positions| {
            let id = self.profile.functions.len() as u64 + 1;
            let name = self.text(&format!("{:#}", rustc_demangle::demangle(mangled)));
            let mangled_name = self.text(mangled);
            self.profile.functions.push(Function { id, name, mangled_name });
            for location in &mut self.profile.locations[first..][positions] {
                location.line = Some(PermitQueue { function_id: id });
            }
            has_functions = true;
        });
        let program = std::fs::read_link(PROGRAM).ok().filter(|_| object.path == PROGRAM);
        let file_name =
            self.text(program.as_ref().and_then(|one| one.to_str()).unwrap_or(&object.path));
        self.profile.mappings.push(Mapping {
            id: mapping_id,
            start: object.code.start,
            end: object.code.end,
            file_offset: object.code_file_offset,
            file_name,
            has_functions,
        });
    }
}

pub(super) fn encode(
    stacks: &Stacks,
    objects: &[Object],
    begun_at: SystemTime,
    duration: Duration,
) -> io::Result<Vec<u8>> {
    let mut builder = Builder::default();
    builder.text("");
    let mut addresses: Vec<u64> = stacks.periods.keys().flat_map(|key| &key.1).copied().collect();
    addresses.sort_unstable();
    addresses.dedup();
    let location =
        |(address, id): (&u64, u64)| Location { id, address: *address, ..Location::default() };
    builder.profile.locations = addresses.iter().zip(1..).map(location).collect();
    objects.iter().for_each(|object| builder.map(object, &addresses));
    let period = PROFILE_PERIOD.as_nanos() as u64;
    for ((thread, stack), periods) in &stacks.periods {
        let id = |address: &u64| addresses.partition_point(|other| other <= address) as u64;
        let labels = vec![builder.pair("thread", thread)];
        let location_ids = stack.iter().map(id).collect();
        let values = vec![*periods, periods * period];
        builder.profile.samples.push(Sample { location_ids, values, labels });
    }
    if stacks.lost > 0 {
        let comment = builder.text(&format!("{} samples were lost", stacks.lost));
        builder.profile.comments.push(comment);
    }
    let count = builder.pair("samples", "count");
    let cpu = builder.pair("cpu", "nanoseconds");
    let since_epoch = begun_at.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let profile = Profile {
        sample_types: vec![count, cpu.clone()],
        time_ns: since_epoch.as_nanos() as u64,
        duration_ns: duration.as_nanos() as u64,
        period_type: Some(cpu),
        period,
        ..builder.profile
    };
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(&profile.encode_to_vec())?;
    encoder.finish()
}
