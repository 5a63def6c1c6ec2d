//! Converts protobuf bytes to JSON, with the proto field names, 64-bit numbers as strings, bytes in
//! base64 and absent fields omitted.

use std::fmt::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};

use super::shape::{Field, Kind, Shape};
use crate::limits;

/// The bytes do not match the shape, which never happens for this server's own responses.
#[derive(Debug, thiserror::Error, Clone, Copy, PartialEq, Eq)]
#[error("the response does not match its message type")]
pub(super) struct Malformed;

/// Appends `bytes`, a message of `shape`, to `out`.
pub(super) fn message(bytes: &[u8], shape: &Shape, out: &mut String) -> Result<(), Malformed> {
    Encoder::new(bytes.len(), shape).write(bytes, out, usize::MAX)
}

/// Converts one message a piece at a time.
pub(super) struct Encoder<'a> {
    /// The offset of the next field.
    position: usize,
    /// The messages that are not finished, outermost first.
    open: Vec<Open<'a>>,
}

struct Open<'a> {
    shape: &'a Shape,
    /// The offset at which it ends.
    end: usize,
    /// The field that was written last. Before the first, the opening brace is missing too.
    last: Option<&'a Field>,
}

impl<'a> Encoder<'a> {
    pub(super) fn new(length: usize, shape: &'a Shape) -> Encoder<'a> {
        Encoder { position: 0, open: vec![Open { shape, end: length, last: None }] }
    }

    pub(super) fn is_done(&self) -> bool {
        self.open.is_empty()
    }

    /// Appends the next fields of `message` until `out` has at least `enough_bytes`. Fields are written in
    /// wire order, so the elements of a repeated one must be adjacent.
    pub(super) fn write(
        &mut self,
        message: &[u8],
        out: &mut String,
        enough_bytes: usize,
    ) -> Result<(), Malformed> {
        while out.len() < enough_bytes
            && let Some(open) = self.open.last_mut()
        {
            let mut rest = message.get(self.position..open.end).ok_or(Malformed)?;
            if rest.is_empty() {
                out.push_str(open.last.map_or("{}", |last| if last.repeated { "]}" } else { "}" }));
                self.open.pop();
                continue;
            }
            let nested = open.field(&mut rest, out)?;
            self.position = open.end - rest.len();
            if let Some((shape, length)) = nested {
                if self.open.len() >= limits::GATEWAY_DEPTH {
                    return Err(Malformed);
                }
                self.open.push(Open { shape, end: self.position, last: None });
                self.position -= length;
            }
        }
        Ok(())
    }
}

impl<'a> Open<'a> {
    /// Writes the next field and moves past it. Of a nested message it writes only the name, and returns the
    /// shape and the length.
    fn field(
        &mut self,
        bytes: &mut &[u8],
        out: &mut String,
    ) -> Result<Option<(&'a Shape, usize)>, Malformed> {
        let (number, wire_type) = decode_key(bytes).map_err(|_| Malformed)?;
        let Some(field) = self.shape.numbered(number) else {
            skip_field(wire_type, number, bytes, DecodeContext::default())
                .map_err(|_| Malformed)?;
            return Ok(None);
        };
        match self.last.replace(field) {
            Some(last) if last.number == number && last.repeated => out.push(','),
            Some(last) if last.number >= number => return Err(Malformed),
            last => {
                let before = last.map_or("{", |last| if last.repeated { "]," } else { "," });
                let open = if field.repeated { "[" } else { "" };
                // Writing to a String cannot fail.
                let _infallible = write!(out, "{before}\"{}\":{open}", field.name);
            }
        }
        value(bytes, wire_type, field, out)
    }
}

fn value<'a>(
    bytes: &mut &[u8],
    wire_type: WireType,
    field: &'a Field,
    out: &mut String,
) -> Result<Option<(&'a Shape, usize)>, Malformed> {
    mainstay_request::step();
    let varint = |bytes: &mut &[u8]| match wire_type {
        WireType::Varint => decode_varint(bytes).map_err(|_| Malformed),
        _ => Err(Malformed),
    };
    let _infallible = match field.kind {
        Kind::Bool => write!(out, "{}", varint(bytes)? != 0),
        Kind::Int64 => write!(out, "\"{}\"", varint(bytes)? as i64),
        Kind::Uint64 => write!(out, "\"{}\"", varint(bytes)?),
        Kind::Uint32 => write!(out, "{}", varint(bytes)? as u32),
        Kind::Enum(names) => {
            let number = varint(bytes)? as i32;
            match usize::try_from(number).ok().and_then(|number| names.get(number)) {
                Some(name) => write!(out, "\"{name}\""),
                None => write!(out, "{number}"),
            }
        }
        Kind::String => {
            let text = std::str::from_utf8(delimited(bytes, wire_type)?).map_err(|_| Malformed)?;
            mainstay_request::reserve(2 * text.len());
            write!(out, "{}", mainstay_json::Value::from(text))
        }
        Kind::Bytes => {
            let data = delimited(bytes, wire_type)?;
            mainstay_request::reserve(data.len().div_ceil(3) * 4);
            out.push('"');
            STANDARD.encode_string(data, out);
            out.push('"');
            Ok(())
        }
        Kind::Message(shape) => return Ok(Some((shape, delimited(bytes, wire_type)?.len()))),
    };
    Ok(None)
}

fn delimited<'a>(bytes: &mut &'a [u8], wire_type: WireType) -> Result<&'a [u8], Malformed> {
    if wire_type != WireType::LengthDelimited {
        return Err(Malformed);
    }
    let length = decode_varint(bytes).map_err(|_| Malformed)?;
    let length = usize::try_from(length).map_err(|_| Malformed)?;
    let (value, rest) = bytes.split_at_checked(length).ok_or(Malformed)?;
    *bytes = rest;
    Ok(value)
}
