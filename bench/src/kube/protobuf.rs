//! Edits objects in protobuf, the format of kubelets and controllers.

use time::OffsetDateTime;

use crate::load::wire::{Field, Fields, put_varint};

/// The magic prefix of every object.
const PREFIX: &[u8] = b"k8s\0";
/// The field path to a Lease's renewTime: envelope, spec, time.
const RENEW_TIME: [u64; 3] = [2, 2, 4];

/// A Lease as it was received, renewed now.
#[must_use]
pub fn with_renew_time(document: &[u8], now: OffsetDateTime) -> Option<Vec<u8>> {
    let mut time = Vec::with_capacity(12);
    number(&mut time, 1, now.unix_timestamp() as u64);
    number(&mut time, 2, u64::from(now.nanosecond() / 1000 * 1000));
    let mut out = Vec::with_capacity(document.len() + 12);
    out.extend_from_slice(PREFIX);
    replace(document.strip_prefix(PREFIX)?, &RENEW_TIME, &time, &mut out)?;
    Some(out)
}

/// Writes a message with another value at the end of a path of field numbers; `None` when it has no
/// such field or is no message.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_time_changes() {
        let lease = |time: &[u8]| {
            let (mut spec, mut object, mut envelope) = (Vec::new(), Vec::new(), PREFIX.to_vec());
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
