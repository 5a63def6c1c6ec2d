//! Edits objects in protobuf, the format of kubelets and controllers.

use time::OffsetDateTime;

use crate::load::wire::{self, Field, Fields, put_varint};

/// The magic prefix of every object.
const PREFIX: &[u8] = b"k8s\0";
/// The field path to a Lease's renewTime: envelope, spec, time.
const RENEW_TIME: [u64; 3] = [2, 2, 4];

/// A Lease as it was received, renewed now.
#[must_use]
pub(crate) fn with_renew_time(document: &[u8], now: OffsetDateTime) -> Option<Vec<u8>> {
    let mut time = Vec::with_capacity(12);
    number(&mut time, 1, now.unix_timestamp() as u64);
    number(&mut time, 2, u64::from(now.nanosecond() / 1000 * 1000));
    let mut out = Vec::with_capacity(document.len() + 12);
    out.extend_from_slice(PREFIX);
    replace(document.strip_prefix(PREFIX)?, &RENEW_TIME, &time, &mut out)?;
    Some(out)
}

/// Writes a message with another value at the end of a path of field numbers; `None` when it has no
/// such field or is not a message.
fn replace(message: &[u8], path: &[u64], value: &[u8], out: &mut Vec<u8>) -> Option<()> {
    let (target, rest) = path.split_first()?;
    let mut found = None;
    for field in Fields::of(message) {
        match field.ok()? {
            (tag, Field::Bytes(inner)) if tag == *target => {
                found = Some(());
                if rest.is_empty() {
                    bytes(out, tag, value);
                    continue;
                }
                let mut changed = Vec::with_capacity(inner.len() + 12);
                replace(inner, rest, value, &mut changed)?;
                bytes(out, tag, &changed);
            }
            (tag, Field::Bytes(inner)) => bytes(out, tag, inner),
            (tag, Field::Varint(value)) => number(out, tag, value),
            (_, Field::Fixed) => return None,
        }
    }
    found
}

/// Writes a bytes field, even an empty one, as Go does.
fn bytes(out: &mut Vec<u8>, field: u64, value: &[u8]) {
    put_varint(out, field << 3 | 2);
    put_varint(out, value.len() as u64);
    out.extend_from_slice(value);
}

/// Writes a varint field, even a zero.
fn number(out: &mut Vec<u8>, field: u64, value: u64) {
    put_varint(out, field << 3);
    put_varint(out, value);
}

/// The object inside an envelope.
pub(crate) fn object(document: &[u8]) -> Option<&[u8]> {
    wire::message(document.strip_prefix(PREFIX)?, 2).ok()?
}

fn metadata_text(document: &[u8], field: u64) -> Option<&str> {
    let metadata = wire::message(object(document)?, 1).ok()??;
    std::str::from_utf8(wire::message(metadata, field).ok()??).ok()
}

/// An object's `metadata.resourceVersion`.
pub(crate) fn resource_version(document: &[u8]) -> Option<u64> {
    metadata_text(document, 6)?.parse().ok()
}

/// An object's `metadata.uid`.
pub(crate) fn uid(document: &[u8]) -> Option<&str> {
    metadata_text(document, 5)
}

/// The code and message of a `Status`.
pub(crate) fn status(document: &[u8]) -> Option<(u16, &[u8])> {
    let status = object(document)?;
    let code = wire::number(status, 6).ok()?.try_into().ok()?;
    Some((code, wire::message(status, 3).ok()?.unwrap_or_default()))
}

/// The type and the object of a watch event.
pub(crate) fn watch_event(event: &[u8]) -> Option<(&[u8], &[u8])> {
    let object = wire::message(wire::message(event, 2).ok()??, 1).ok()??;
    Some((wire::message(event, 1).ok()??, object))
}

/// The resource version and continue token of a list, from its first bytes.
pub(crate) fn list_metadata(beginning: &[u8]) -> Option<(u64, &str)> {
    let mut envelope = Fields::of(beginning.strip_prefix(PREFIX)?);
    let _type_meta = envelope.next()?;
    let metadata = wire::message(envelope.truncated_bytes()?, 1).ok()??;
    let text = |field| std::str::from_utf8(wire::message(metadata, field).ok()??).ok();
    Some((text(2)?.parse().ok()?, text(3).unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_time_changes() {
        let lease = |time: &[u8]| {
            let mut spec = Vec::new();
            let mut object = Vec::new();
            let mut envelope = PREFIX.to_vec();
            bytes(&mut spec, 1, b"");
            number(&mut spec, 2, 0);
            bytes(&mut spec, 4, time);
            bytes(&mut object, 1, b"metadata");
            bytes(&mut object, 2, &spec);
            bytes(&mut envelope, 1, b"type");
            bytes(&mut envelope, 2, &object);
            bytes(&mut envelope, 3, b"");
            envelope
        };
        let now = OffsetDateTime::from_unix_timestamp_nanos(1_700_000_000_123_456_789).unwrap();
        let mut time = Vec::new();
        number(&mut time, 1, 1_700_000_000);
        number(&mut time, 2, 123_456_000);
        assert_eq!(with_renew_time(&lease(b""), now), Some(lease(&time)));
        assert_eq!(with_renew_time(b"{}", now), None);
        assert_eq!(with_renew_time(PREFIX, now), None);
    }
}
