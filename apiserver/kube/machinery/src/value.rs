//! The stored form of objects: JSON as kube-apiserver writes it, with `kind`, `apiVersion` and
//! `metadata` first. The resourceVersion is the key's revision and is inserted on read. Values in
//! this order are served without being parsed.

use bytes::{BufMut, Bytes, BytesMut};
use mainstay_json::node::Node;
use mainstay_json::parser::parse_value_interning;
use mainstay_json::{Text, Value, copy, write_text};

use crate::object::Object;
use crate::{codec, object};

/// What stored protobuf begins with.
pub const PROTOBUF_PREFIX: &[u8] = b"k8s\0";

/// Holds most objects without growing, and is small enough for the allocator's per-core cache.
const ENCODE_BUFFER_BYTES: usize = 8 << 10;

const LEADING_FIELDS: [&str; 3] = ["kind", "apiVersion", "metadata"];

/// Writes an object's JSON with the leading fields first.
pub fn write_json(object: &Object, out: &mut Vec<u8>) {
    write_fields(object, out, write_value);
}

/// Writes an object with the leading fields first, calling `write` with each field's name and
/// value.
fn write_fields(object: &Object, out: &mut Vec<u8>, write: fn(&str, &Value, &mut Vec<u8>)) {
    let leading = LEADING_FIELDS.iter().filter_map(|name| object.get_key_value(name));
    let others = object.iter().filter(|(name, _)| !LEADING_FIELDS.contains(&name.as_str()));
    write_members(leading.chain(others), out, write);
}

fn write_members<'a>(
    members: impl Iterator<Item = (&'a Text, &'a Value)>,
    out: &mut Vec<u8>,
    write: fn(&str, &Value, &mut Vec<u8>),
) {
    out.push(b'{');
    for (number, (name, value)) in members.enumerate() {
        if number > 0 {
            out.push(b',');
        }
        write_text(name, out);
        out.push(b':');
        write(name, value, out);
    }
    out.push(b'}');
}

fn write_value(_name: &str, value: &Value, out: &mut Vec<u8>) {
    value.write(out);
}

/// The bytes to store: no resourceVersion, a newline at the end.
pub fn encode(object: &Object) -> Bytes {
    let mut out = Vec::with_capacity(ENCODE_BUFFER_BYTES);
    write_fields(object, &mut out, |name, value, out| match value {
        Value::Object(metadata) if name == "metadata" => {
            let stored_fields = metadata.iter().filter(|(name, _)| *name != "resourceVersion");
            write_members(stored_fields, out, write_value);
        }
        _ => write_value(name, value, out),
    });
    out.push(b'\n');
    // Stored values live long, so they keep no spare capacity.
    Bytes::copy_from_slice(&out)
}

/// A stored value that cannot be decoded.
#[derive(Debug, thiserror::Error)]
pub enum ValueError {
    #[error("unable to decode an object of {key}: {why}")]
    Malformed { key: String, why: String },
    #[error("unable to decode an object of {key}: it is stored as protobuf")]
    Protobuf { key: String },
}

/// Decodes a stored value and sets its resourceVersion.
pub fn decode(key: &[u8], value: &[u8], revision: i64) -> Result<Object, ValueError> {
    let key_text = || String::from_utf8_lossy(key).into_owned();
    if value.starts_with(PROTOBUF_PREFIX) {
        return Err(ValueError::Protobuf { key: key_text() });
    }
    // The codec's own parser can read everything that it accepted. kube-apiserver can store custom
    // resources as CBOR.
    let parsed = if value.starts_with(&codec::cbor::PREFIX) {
        codec::cbor::parse(value).map(Node::into_value)
    } else {
        parse_value_interning(value, codec::FIELD_SETS.0, codec::FIELD_SETS.1)
    };
    match parsed {
        Ok(Value::Object(mut object)) => {
            set_revision(&mut object, revision);
            Ok(object)
        }
        Ok(_) => Err(ValueError::Malformed { key: key_text(), why: "no object".to_owned() }),
        Err(error) => Err(ValueError::Malformed { key: key_text(), why: error.to_string() }),
    }
}

pub fn set_revision(object: &mut Object, revision: i64) {
    object::metadata_mut(object)
        .insert("resourceVersion", itoa::Buffer::new().format(revision).into());
}

/// Serves a resource's stored values without parsing them, by their known prefix.
#[derive(Debug, Clone)]
pub struct Splice {
    /// `{"kind":"Pod","apiVersion":"v1","metadata":{`
    prefix: String,
}

impl Splice {
    pub fn new(api_version: &str, kind: &str) -> Splice {
        Splice {
            prefix: format!(
                "{{\"kind\":\"{kind}\",\"apiVersion\":\"{api_version}\",\"metadata\":{{"
            ),
        }
    }

    /// The bytes after the prefix, if the value starts with it.
    pub fn rest<'a>(&self, value: &'a [u8]) -> Option<&'a [u8]> {
        // An object has a name, so something follows in `metadata`.
        value.strip_prefix(self.prefix.as_bytes()).filter(|rest| rest.starts_with(b"\""))
    }

    /// Writes the stored object with its resourceVersion. Without `typed` it omits `kind` and
    /// `apiVersion`, as in list items. Returns false if the prefix differs and the value must be
    /// parsed.
    pub fn write(&self, value: &[u8], revision: i64, typed: bool, out: &mut BytesMut) -> bool {
        out.reserve(value.len() + 49);
        self.append(value, revision, typed, out)
    }

    /// Like [`write`](Self::write), for any buffer.
    pub fn append(&self, value: &[u8], revision: i64, typed: bool, out: &mut impl BufMut) -> bool {
        let Some((last, rest)) = self.rest(value).and_then(<[u8]>::split_last) else {
            return false;
        };
        out.put_slice(if typed { self.prefix.as_bytes() } else { b"{\"metadata\":{" });
        out.put_slice(b"\"resourceVersion\":\"");
        out.put_slice(itoa::Buffer::new().format(revision).as_bytes());
        out.put_slice(b"\",");
        copy::pieces(rest).for_each(|piece| out.put_slice(piece));
        // The end is checked last, when it is in the CPU cache.
        if *last != b'\n' {
            out.put_u8(*last);
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use mainstay_json::json;

    use super::*;
    use crate::schema::Schema;

    fn pod() -> Object {
        match json!({"apiVersion": "v1", "kind": "Pod", "spec": {}, "metadata": {"name": "p", "resourceVersion": "3"}})
        {
            Value::Object(object) => object,
            _ => unreachable!("an object is written above"),
        }
    }

    #[test]
    fn stored_bytes_come_back_with_their_revision() {
        let bytes = encode(&pod());
        assert_eq!(
            &bytes[..],
            b"{\"kind\":\"Pod\",\"apiVersion\":\"v1\",\"metadata\":{\"name\":\"p\"},\"spec\":{}}\n"
        );
        let object = decode(b"/k", &bytes, 9).unwrap();
        assert_eq!(object["metadata"]["resourceVersion"], "9");
    }

    #[test]
    fn splicing_gives_what_parsing_gives() {
        let bytes = encode(&pod());
        let splice = Splice::new("v1", "Pod");
        for typed in [true, false] {
            let mut out = BytesMut::new();
            assert!(splice.write(&bytes, 9, typed, &mut out));
            let spliced: Value = serde_json::from_slice(&out).unwrap();
            let mut expected = decode(b"/k", &bytes, 9).unwrap();
            if !typed {
                expected.remove("kind");
                expected.remove("apiVersion");
            }
            assert_eq!(spliced, Value::Object(expected));
        }
        let mut out = BytesMut::new();
        assert!(!splice.write(b"{\"apiVersion\":\"v1\"}", 9, true, &mut out));
        assert!(out.is_empty());
    }

    #[test]
    fn what_is_deep_can_be_read_again() {
        const LEVELS: usize = 200;
        let deep = format!("{{\"a\":{}1{}}}", "[".repeat(LEVELS), "]".repeat(LEVELS));
        assert!(decode(b"/k", deep.as_bytes(), 1).is_ok());
    }

    #[test]
    fn cbor_is_read() {
        let bytes = codec::cbor::encode(&Schema::default(), None, &Value::Object(pod()));
        assert_eq!(decode(b"/k", &bytes, 3).unwrap(), pod());
    }

    #[test]
    fn protobuf_is_detected() {
        assert_matches!(decode(b"/k", b"k8s\0x", 1), Err(ValueError::Protobuf { .. }));
        assert_matches!(decode(b"/k", b"[]", 1), Err(ValueError::Malformed { .. }));
    }
}
