//! Extracts the fields that change between heartbeats from a protobuf object, without decoding the
//! rest.

use std::ops::Range;

use super::decode::moment;
use super::encode::moment_message;
use super::wire::{around, fields};
use super::{PREFIX, unknown};
use crate::schema::timestamp::{Precision, Timestamp};

/// Field numbers in objects, in `ObjectMeta`, and in a `managedFields` entry.
const METADATA: u32 = 1;
const RESOURCE_VERSION: u32 = 6;
const MANAGED_FIELDS: u32 = 17;
const MANAGED_TIME: u32 = 4;

/// The fields that change, with times in their JSON form.
pub struct Parts<'a> {
    pub revision: &'a str,
    /// A MicroTime.
    pub renewed: String,
    /// The time of the only `managedFields` entry, if there is one.
    pub managed: Option<String>,
    pub sent: Sent<'a>,
}

/// The request body and the positions of those fields in it.
pub struct Sent<'a> {
    body: &'a [u8],
    revision: &'a [u8],
    /// The encoded field and its value.
    renewed: (&'a [u8], Timestamp),
    managed: Option<&'a [u8]>,
}

/// The response to a heartbeat, complete except for its revision.
pub struct Echo {
    body: Vec<u8>,
    revision: Range<usize>,
}

impl Sent<'_> {
    /// The object with a new `managedFields` time and a re-encoded renew time. `None` if either
    /// would change its length.
    pub fn echo(&self, managed: Timestamp) -> Option<Echo> {
        let range_of = |part: &[u8]| {
            let start = part.as_ptr().addr() - self.body.as_ptr().addr();
            start..start + part.len()
        };
        let mut body = self.body.to_vec();
        for (part, time) in [self.renewed, (self.managed?, managed)] {
            replace(&mut body[range_of(part)], moment_message(time.writable()).bytes())?;
        }
        Some(Echo { body, revision: range_of(self.revision) })
    }
}

impl Echo {
    /// Fills in the revision; `None` if it has more digits than the old one.
    pub fn at(mut self, revision: i64) -> Option<Vec<u8>> {
        replace(&mut self.body[self.revision], itoa::Buffer::new().format(revision).as_bytes())?;
        Some(self.body)
    }
}

fn replace(old: &mut [u8], new: &[u8]) -> Option<()> {
    (old.len() == new.len()).then(|| old.copy_from_slice(new))
}

/// Splits an object. `path` holds the field numbers of the renew time. `rest` receives all other
/// bytes in a fixed order. `None` if a field is missing or repeated.
pub fn parts<'a>(
    body: &'a [u8],
    path: [u32; 2],
    mut rest: impl FnMut(&'a [u8]),
) -> Option<Parts<'a>> {
    let mut part_of = |message: &'a [u8], number: u32| {
        let [before, part, after_part] = around(message, number)?;
        rest(before);
        Some((part, after_part))
    };
    let (object, after_object) = part_of(body.strip_prefix(PREFIX)?, unknown::RAW)?;
    let (metadata, after_metadata) = part_of(object, METADATA)?;
    let (revision, after_revision) = part_of(metadata, RESOURCE_VERSION)?;
    let (holder, after_holder) = part_of(after_metadata, path[0])?;
    let (renewed, after_renewed) = part_of(holder, path[1])?;
    let is_managed = |field| matches!(field, Ok((MANAGED_FIELDS, _)));
    let mut managed = None;
    let mut after_time: [&[u8]; 2] = [after_revision, &[]];
    if fields("", after_revision).any(is_managed) {
        let (entry, after_entry) = part_of(after_revision, MANAGED_FIELDS)?;
        let (time, after) = part_of(entry, MANAGED_TIME)?;
        managed = Some(time);
        after_time = [after_entry, after];
    }
    [after_object, after_holder, after_renewed].into_iter().chain(after_time).for_each(rest);
    let time = moment(renewed, Precision::Micros).ok()??;
    let sent = Sent { body, revision, renewed: (renewed, time), managed };
    let managed = match managed {
        Some(time) => Some(moment(time, Precision::Seconds).ok()??.format(Precision::Seconds)),
        None => None,
    };
    let revision = str::from_utf8(revision).ok()?;
    Some(Parts { revision, renewed: time.format(Precision::Micros), managed, sent })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::Schema;

    #[test]
    fn numbers_are_those_of_the_table() {
        let schema = Schema::builtin();
        let number = |name: &str, field: &str| {
            let id = schema.type_named(name).unwrap();
            schema.type_def(id).field(field).unwrap().protobuf
        };
        let meta = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta";
        let entry = "io.k8s.apimachinery.pkg.apis.meta.v1.ManagedFieldsEntry";
        assert_eq!(number("io.k8s.api.coordination.v1.Lease", "metadata"), METADATA);
        assert_eq!(number(meta, "resourceVersion"), RESOURCE_VERSION);
        assert_eq!(number(meta, "managedFields"), MANAGED_FIELDS);
        assert_eq!(number(entry, "time"), MANAGED_TIME);
    }
}
