//! CBOR as kube-apiserver uses it (KEP-4222, RFC 8949): strings are byte strings, `[]byte` fields
//! are tagged, every document starts with the self-described CBOR tag, and keys are sorted
//! deterministically.

use std::borrow::Cow;
use std::collections::HashSet;
use std::convert::Infallible;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use mainstay_json::node::Node;
use mainstay_json::{DecodeError, Number, Text, Value};
use minicbor::data::Type;
use minicbor::encode::Error as EncodeError;
use minicbor::{Decoder, Encoder};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use super::limits::DEPTH;
use crate::schema::{FieldKind, Schema, TypeId};

/// How every document begins: tag 55799.
pub const PREFIX: [u8; 3] = [0xd9, 0xd9, 0xf7];
/// The tag of a Unix time in seconds.
const TIME: u64 = 1;
const LARGE_NUMBERS: [u64; 2] = [2, 3];
/// Tags that give the text encoding expected of a byte string.
const TO_BASE64_URL: u64 = 21;
const TO_BASE64: u64 = 22;
const TO_HEXADECIMAL: u64 = 23;

type Written = Result<(), EncodeError<Infallible>>;

/// Encodes a document. Its type, if known, identifies the `[]byte` fields.
pub fn encode(schema: &Schema, type_id: Option<TypeId>, document: &Value) -> Vec<u8> {
    let mut out = Encoder::new(PREFIX.to_vec());
    let kind = type_id.map(FieldKind::Struct);
    write(schema, kind.as_ref(), document, &mut out).expect("writing to memory works");
    out.into_writer()
}

/// The bytes that begin an array of this many elements.
pub fn array_head(length: usize) -> Vec<u8> {
    let mut out = Encoder::new(Vec::new());
    out.array(length as u64).expect("writing to memory works");
    out.into_writer()
}

/// Encodes a watch event around an already encoded object.
pub fn encode_watch_event(kind: &str, object: &[u8]) -> Vec<u8> {
    let mut out = Encoder::new(PREFIX.to_vec());
    let mut head = || -> Written {
        out.map(2)?.bytes(b"type")?.bytes(kind.as_bytes())?.bytes(b"object")?.ok()
    };
    head().expect("writing to memory works");
    let mut event = out.into_writer();
    event.extend_from_slice(object);
    event
}

fn write(
    schema: &Schema,
    kind: Option<&FieldKind>,
    value: &Value,
    out: &mut Encoder<Vec<u8>>,
) -> Written {
    mainstay_request::step();
    match value {
        Value::Null => out.null()?.ok(),
        Value::Bool(value) => out.bool(*value)?.ok(),
        Value::Number(number) => write_number(number, out),
        Value::String(text) => match (kind, STANDARD.decode(text)) {
            (Some(FieldKind::Bytes), Ok(bytes)) => {
                out.tag(minicbor::data::Tag::new(TO_BASE64))?.bytes(&bytes)?.ok()
            }
            _ => out.bytes(text.as_bytes())?.ok(),
        },
        Value::Array(list) => {
            out.array(list.len() as u64)?;
            let kind = match kind {
                Some(FieldKind::List(_, kind)) => Some(&**kind),
                _ => None,
            };
            list.iter().try_for_each(|value| write(schema, kind, value, out))
        }
        Value::Object(members) => {
            out.map(members.len() as u64)?;
            // Keys sort by their encoded bytes, so shorter keys come first.
            let mut sorted: Vec<(&Text, &Value)> = members.iter().collect();
            sorted.sort_unstable_by_key(|(key, _)| (key.len(), *key));
            sorted.into_iter().try_for_each(|(key, value)| {
                let kind = match kind {
                    Some(FieldKind::Struct(id)) => {
                        schema.type_def(*id).field(key).map(|field| &field.kind)
                    }
                    Some(FieldKind::Map { value, .. }) => Some(&**value),
                    _ => None,
                };
                out.bytes(key.as_bytes())?;
                write(schema, kind, value, out)
            })
        }
    }
}

/// A number in the fewest bytes that hold it.
fn write_number(number: &Number, out: &mut Encoder<Vec<u8>>) -> Written {
    if let Some(whole) = number.as_i64() {
        return out.i64(whole)?.ok();
    }
    if let Some(whole) = number.as_u64() {
        return out.u64(whole)?.ok();
    }
    let value = number.as_f64().unwrap_or(0.0);
    let single = value as f32;
    match f64::from(single) == value {
        true if fits_half(single) => out.f16(single)?.ok(),
        true => out.f32(single)?.ok(),
        false => out.f64(value)?.ok(),
    }
}

/// Whether 16 bits (5 for the exponent, 10 for the fraction) hold a number exactly.
fn fits_half(value: f32) -> bool {
    const FRACTION_BITS: u32 = 23;
    const LOST_BITS: u32 = FRACTION_BITS - 10;
    let bits = value.to_bits();
    let exponent = ((bits >> FRACTION_BITS) & 0xff) as i32 - 127;
    let fraction = (bits & ((1 << FRACTION_BITS) - 1)) | (1 << FRACTION_BITS);
    match exponent {
        -127 => value == 0.0,
        -14..=15 => fraction.trailing_zeros() >= LOST_BITS,
        // Subnormal numbers lose one bit of precision per power of two.
        -24..=-15 => fraction.trailing_zeros() >= LOST_BITS + (-14 - exponent) as u32,
        _ => false,
    }
}

/// Parses a document. Tagged byte strings become the text that JSON would have.
pub fn parse(bytes: &[u8]) -> Result<Node<'_>, DecodeError> {
    let mut decoder = Decoder::new(bytes);
    let node = read(&mut decoder, 0)?;
    match bytes.len() - decoder.position() {
        0 => Ok(node),
        surplus => Err(DecodeError::new(format!(
            "cbor: {surplus} bytes of extraneous data starting at index {}",
            decoder.position()
        ))),
    }
}

/// The length of the first document of a sequence; `None` if it is incomplete.
pub fn first_length(sequence: &[u8]) -> Option<usize> {
    let mut decoder = Decoder::new(sequence);
    decoder.skip().ok().map(|()| decoder.position())
}

fn cbor_error(error: impl std::fmt::Display) -> DecodeError {
    DecodeError::new(format!("cbor: {error}"))
}

fn read<'b>(decoder: &mut Decoder<'b>, depth: usize) -> Result<Node<'b>, DecodeError> {
    mainstay_request::step();
    if depth > DEPTH {
        return Err(cbor_error(format!("exceeded max nested level {DEPTH}")));
    }
    let kind = decoder.datatype().map_err(cbor_error)?;
    Ok(match kind {
        Type::Null => {
            decoder.null().map_err(cbor_error)?;
            Node::Null
        }
        Type::Bool => Node::Boolean(decoder.bool().map_err(cbor_error)?),
        Type::F16 | Type::F32 | Type::F64 => float(decoder)?,
        Type::Bytes | Type::BytesIndef | Type::String | Type::StringIndef => {
            Node::String(text(decoder, kind)?)
        }
        Type::Array | Type::ArrayIndef => {
            let mut left = decoder.array().map_err(cbor_error)?;
            let mut list = Vec::new();
            while has_next(decoder, &mut left)? {
                list.push(read(decoder, depth + 1)?);
            }
            Node::List(list)
        }
        Type::Map | Type::MapIndef => map(decoder, depth)?,
        Type::Tag => tagged(decoder, depth)?,
        _ => {
            let whole = i128::from(decoder.int().map_err(cbor_error)?);
            let whole = i64::try_from(whole)
                .map_err(|_| cbor_error(format!("{whole} is out of the range of int64")))?;
            Node::Number(Cow::Owned(whole.to_string()))
        }
    })
}

/// Whether another element follows. Indefinite-length containers end with a break marker.
fn has_next(decoder: &mut Decoder<'_>, left: &mut Option<u64>) -> Result<bool, DecodeError> {
    match left {
        Some(0) => Ok(false),
        Some(left) => {
            *left -= 1;
            Ok(true)
        }
        None if decoder.datatype().map_err(cbor_error)? == Type::Break => {
            decoder.set_position(decoder.position() + 1);
            Ok(false)
        }
        None => Ok(true),
    }
}

fn map<'b>(decoder: &mut Decoder<'b>, depth: usize) -> Result<Node<'b>, DecodeError> {
    let mut left = decoder.map().map_err(cbor_error)?;
    let mut members = Vec::new();
    let mut seen: HashSet<Cow<'b, str>> = HashSet::new();
    while has_next(decoder, &mut left)? {
        let kind = decoder.datatype().map_err(cbor_error)?;
        let key = match kind {
            Type::Bytes | Type::BytesIndef | Type::String | Type::StringIndef => {
                text(decoder, kind)?
            }
            other => return Err(cbor_error(format!("a map key must be a string, not {other}"))),
        };
        if !seen.insert(key.clone()) {
            return Err(cbor_error(format!("found duplicate map key {key:?}")));
        }
        members.push((key, read(decoder, depth + 1)?));
    }
    Ok(Node::Object(members))
}

fn float<'b>(decoder: &mut Decoder<'b>) -> Result<Node<'b>, DecodeError> {
    let value = match decoder.datatype().map_err(cbor_error)? {
        Type::F16 => f64::from(decoder.f16().map_err(cbor_error)?),
        Type::F32 => f64::from(decoder.f32().map_err(cbor_error)?),
        _ => decoder.f64().map_err(cbor_error)?,
    };
    let number = Number::from_f64(value)
        .ok_or_else(|| cbor_error(format!("{value} is not a finite number")))?;
    Ok(Node::Number(Cow::Owned(number.to_string())))
}

/// Reads a text or byte string, replacing invalid UTF-8.
fn text<'b>(decoder: &mut Decoder<'b>, kind: Type) -> Result<Cow<'b, str>, DecodeError> {
    Ok(match kind {
        Type::String => Cow::Borrowed(decoder.str().map_err(cbor_error)?),
        Type::StringIndef => {
            let parts: Result<String, _> = decoder.str_iter().map_err(cbor_error)?.collect();
            Cow::Owned(parts.map_err(cbor_error)?)
        }
        _ => match bytes(decoder)? {
            Cow::Borrowed(bytes) => String::from_utf8_lossy(bytes),
            Cow::Owned(bytes) => Cow::Owned(String::from_utf8_lossy(&bytes).into_owned()),
        },
    })
}

fn bytes<'b>(decoder: &mut Decoder<'b>) -> Result<Cow<'b, [u8]>, DecodeError> {
    if decoder.datatype().map_err(cbor_error)? == Type::Bytes {
        return Ok(Cow::Borrowed(decoder.bytes().map_err(cbor_error)?));
    }
    let parts: Result<Vec<&[u8]>, _> = decoder.bytes_iter().map_err(cbor_error)?.collect();
    Ok(Cow::Owned(parts.map_err(cbor_error)?.concat()))
}

fn tagged<'b>(decoder: &mut Decoder<'b>, depth: usize) -> Result<Node<'b>, DecodeError> {
    let tag = decoder.tag().map_err(cbor_error)?.as_u64();
    let is_bytes =
        matches!(decoder.datatype().map_err(cbor_error)?, Type::Bytes | Type::BytesIndef);
    let text = match tag {
        TO_BASE64_URL if is_bytes => URL_SAFE_NO_PAD.encode(bytes(decoder)?),
        TO_BASE64 if is_bytes => STANDARD.encode(bytes(decoder)?),
        TO_HEXADECIMAL if is_bytes => {
            bytes(decoder)?.iter().map(|byte| format!("{byte:02x}")).collect()
        }
        TIME => {
            let seconds = decoder.i64().map_err(cbor_error)?;
            let time = OffsetDateTime::from_unix_timestamp(seconds).map_err(cbor_error)?;
            time.format(&Rfc3339).map_err(cbor_error)?
        }
        tag if LARGE_NUMBERS.contains(&tag) => {
            return Err(cbor_error("numbers of any size are not accepted"));
        }
        _ => return read(decoder, depth + 1),
    };
    Ok(Node::String(Cow::Owned(text)))
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn documents_round_trip() {
        let schema = Schema::builtin();
        let secret = schema.type_named("io.k8s.api.core.v1.Secret");
        let document = json!({
            "kind": "Secret", "apiVersion": "v1", "metadata": {"name": "s", "generation": 3},
            "data": {"k": "AQID", "e": ""}, "stringData": {"a": "AQID"}, "immutable": false,
        });
        let bytes = encode(schema, secret, &document);
        assert!(bytes.starts_with(&PREFIX));
        // The raw bytes follow the base64 tag.
        assert!(bytes.windows(5).any(|part| part == [0xd6, 0x43, 1, 2, 3]));
        assert_eq!(parse(&bytes).unwrap().into_value(), document);
    }

    #[test]
    fn keys_and_numbers_have_one_form() {
        let schema = Schema::builtin();
        for (value, expected) in [
            (json!({"bb": 1, "a": 0, "c": -1}), "a3416100416320426262 01"),
            (json!(500), "1901f4"),
            (json!(1.5), "f93e00"),
            (json!(5.960464477539063e-8), "f90001"),
            (json!(100000.5), "fa47c35040"),
            (json!(1e300), "fb7e37e43c8800759c"),
            (json!([null, true, "x"]), "83f6f54178"),
        ] {
            let bytes = encode(schema, None, &value);
            let text: String = bytes[3..].iter().map(|byte| format!("{byte:02x}")).collect();
            assert_eq!(text, expected.replace(' ', ""), "{value}");
            assert_eq!(parse(&bytes).unwrap().into_value(), value);
        }
    }

    #[test]
    fn other_ways_to_write_it_are_understood() {
        for (bytes, expected) in [
            (&b"\x9f\x01\x02\xff"[..], json!([1, 2])),
            (b"\xbf\x61a\x01\xff", json!({"a": 1})),
            (b"\x5f\x41a\x41b\xff", json!("ab")),
            (b"\x7f\x61a\x61b\xff", json!("ab")),
            (b"\xc0\x61t", json!("t")),
            (b"\xc1\x00", json!("1970-01-01T00:00:00Z")),
            (b"\xd7\x41\xab", json!("ab")),
        ] {
            assert_eq!(parse(bytes).unwrap().into_value(), expected, "{bytes:02x?}");
        }
    }

    #[test]
    fn invalid_documents_are_refused() {
        let deep = [0x81; 2 * DEPTH];
        for (bytes, expected) in [
            (&b""[..], "cbor: end of input"),
            (b"\x01\x02", "cbor: 1 bytes of extraneous data"),
            (b"\xa2\x41a\x01\x41a\x01", "duplicate map key"),
            (b"\xa1\x01\x01", "must be a string"),
            (b"\x1b\xff\xff\xff\xff\xff\xff\xff\xff", "out of the range"),
            (b"\xf9\x7e\x00", "not a finite number"),
            (b"\xc2\x41\x01", "of any size"),
            (b"\x9b\x7f\xff\xff\xff\xff\xff\xff\xff", "end of input"),
            (b"\xf7", "cbor"),
            (&deep, "nested"),
        ] {
            let error = parse(bytes).unwrap_err().to_string();
            assert!(error.contains(expected), "{bytes:02x?}: {error}");
        }
    }

    #[test]
    fn events_have_their_objects_as_they_are() {
        let object = encode(Schema::builtin(), None, &json!({"a": 1}));
        let event = parse(&encode_watch_event("ADDED", &object)).map(Node::into_value);
        assert_eq!(event.unwrap(), json!({"type": "ADDED", "object": {"a": 1}}));
    }
}
