//! What changes of an object from one heartbeat to the next, without reading the rest.

use std::ops::Range;

use super::decode::moment;
use super::encode::moment_message;
use super::wire::{around, fields};
use super::{PREFIX, unknown};
use crate::schema::timestamp::{Precision, Timestamp};

/// Numbers of every object, of its `ObjectMeta`, and of that one's `managedFields`.
const METADATA: u32 = 1;
const RESOURCE_VERSION: u32 = 6;
const MANAGED_FIELDS: u32 = 17;
const MANAGED_TIME: u32 = 4;

/// The parts that change; times as JSON has them.
pub struct Parts<'a> {
    pub revision: &'a str,
    /// A MicroTime.
    pub renewed: String,
    /// Of the only entry of `managedFields`, if there is one.
    pub managed: Option<String>,
    pub sent: Sent<'a>,
}

/// An object as it was sent, and where those parts lie in it.
pub struct Sent<'a> {
    body: &'a [u8],
    revision: &'a [u8],
    /// With what it says.
    renewed: (&'a [u8], Timestamp),
    managed: Option<&'a [u8]>,
}

/// The answer to a heartbeat but for its revision.
pub struct Echo {
    body: Vec<u8>,
    revision: Range<usize>,
}

impl Sent<'_> {
    /// The object with another time in `managedFields`, and the renewed one as it is written here. `None` when
    /// one of them would not be as long as it is.
    pub fn echo(&self, managed: Timestamp) -> Option<Echo> {
        let place = |part: &[u8]| {
            let start = part.as_ptr().addr() - self.body.as_ptr().addr();
            start..start + part.len()
        };
        let mut body = self.body.to_vec();
        for (part, time) in [self.renewed, (self.managed?, managed)] {
            replace(&mut body[place(part)], moment_message(time.writable()).bytes())?;
        }
        Some(Echo { body, revision: place(self.revision) })
    }
}

impl Echo {
    /// `None` when the revision has got another digit.
    pub fn at(mut self, revision: i64) -> Option<Vec<u8>> {
        replace(&mut self.body[self.revision], itoa::Buffer::new().format(revision).as_bytes())?;
        Some(self.body)
    }
}

fn replace(old: &mut [u8], new: &[u8]) -> Option<()> {
    (old.len() == new.len()).then(|| old.copy_from_slice(new))
}

/// Takes an object apart; `path` are the numbers of the time that is renewed. `rest` is given all else, always
/// in the same order. `None` when a part is missing or is there twice.
pub fn parts<'a>(
    body: &'a [u8],
    path: [u32; 2],
    mut rest: impl FnMut(&'a [u8]),
) -> Option<Parts<'a>> {
    let mut part_of = |message: &'a [u8], number: u32| {
        let [before, part, behind] = around(message, number)?;
        rest(before);
        Some((part, behind))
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
