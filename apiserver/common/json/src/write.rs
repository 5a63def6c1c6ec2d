//! Writes compact JSON. The output equals `serde_json`'s, at a third of the cost.

use crate::parser::special_bytes;
use crate::{Map, Value};

impl Value {
    /// Appends the value.
    pub fn write(&self, out: &mut Vec<u8>) {
        mainstay_request::step();
        match self {
            Value::Null => out.extend_from_slice(b"null"),
            Value::Bool(true) => out.extend_from_slice(b"true"),
            Value::Bool(false) => out.extend_from_slice(b"false"),
            Value::Number(number) => {
                serde_json::to_writer(out, number).expect("memory takes what it is given");
            }
            Value::String(text) => write_text(text, out),
            Value::Array(list) => {
                out.push(b'[');
                for (index, element) in list.iter().enumerate() {
                    if index > 0 {
                        out.push(b',');
                    }
                    element.write(out);
                }
                out.push(b']');
            }
            Value::Object(map) => map.write(out),
        }
    }
}

impl Map {
    /// Appends the object, its members in order of their names.
    pub fn write(&self, out: &mut Vec<u8>) {
        if let Some(json) = self.retained_json() {
            return out.extend_from_slice(json);
        }
        out.push(b'{');
        for (index, (name, value)) in self.iter().enumerate() {
            if index > 0 {
                out.push(b',');
            }
            write_quoted(name.as_bytes(), out);
            out.push(b':');
            match value {
                Value::String(text) => write_quoted(text.as_bytes(), out),
                value => value.write(out),
            }
        }
        out.push(b'}');
    }
}

/// Appends a quoted, escaped string.
pub fn write_text(text: &str, out: &mut Vec<u8>) {
    write_quoted(text.as_bytes(), out);
}

#[inline(always)]
fn write_quoted(bytes: &[u8], out: &mut Vec<u8>) {
    out.push(b'"');
    if is_plain(bytes) {
        out.extend_from_slice(bytes)
    } else {
        write_escaped(bytes, out)
    }
    out.push(b'"');
}

/// Whether no byte needs an escape, which holds for almost all strings. Most are short, so the
/// last word overlaps the one before it instead of being read byte by byte.
#[inline(always)]
fn is_plain(bytes: &[u8]) -> bool {
    let special = |word: &[u8; 8]| special_bytes(u64::from_le_bytes(*word));
    if let Some(last) = bytes.last_chunk() {
        let words = bytes[..bytes.len() - 1].as_chunks().0;
        return special(last) == 0 && words.iter().all(|word| special(word) == 0);
    }
    match (bytes.first_chunk(), bytes.last_chunk()) {
        (Some(first), Some(last)) => {
            let [first, last] = [first, last].map(|half| u64::from(u32::from_le_bytes(*half)));
            special_bytes(first | last << 32) == 0
        }
        _ => !bytes.iter().copied().any(needs_escape),
    }
}

fn needs_escape(byte: u8) -> bool {
    (byte < b' ') | (byte == b'"') | (byte == b'\\')
}

#[inline(never)]
fn write_escaped(bytes: &[u8], out: &mut Vec<u8>) {
    mainstay_request::steps(bytes.len() / 8);
    for &byte in bytes {
        let short = match byte {
            _ if !needs_escape(byte) => {
                out.push(byte);
                continue;
            }
            b'"' | b'\\' => byte,
            8 => b'b',
            b'\t' => b't',
            b'\n' => b'n',
            12 => b'f',
            b'\r' => b'r',
            _ => {
                let digit = |half: u8| b"0123456789abcdef"[usize::from(half)];
                out.extend_from_slice(b"\\u00");
                out.extend_from_slice(&[digit(byte >> 4), digit(byte & 15)]);
                continue;
            }
        };
        out.extend_from_slice(&[b'\\', short]);
    }
}
