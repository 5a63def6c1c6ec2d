//! Kubernetes' protobuf, both ways, driven by the table: `k8s\0`, then an envelope that names the
//! kind, then the object's message. The bytes are those that a kube-apiserver would write.

mod decode;
mod direct;
mod encode;
pub mod heartbeat;
mod list;
#[cfg(test)]
mod tests;
pub mod wire;

pub use decode::decode_message;
pub use direct::{EncodingTemplates, transcode};
pub use encode::encode_message;
pub use list::ListEncoder;
use mainstay_json::{DecodeError, Value};

use super::object::TypeMeta;
use crate::schema::{Field, FieldKind, Schema, TypeId};

/// The magic number at the start of every object.
pub const PREFIX: &[u8; 4] = b"k8s\0";

/// A decoded envelope.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Envelope<'a> {
    pub meta: TypeMeta,
    /// The object's message.
    pub raw: &'a [u8],
}

/// Numbers of the envelope (`runtime.Unknown`).
mod unknown {
    pub(super) const TYPE_META: u32 = 1;
    pub(super) const RAW: u32 = 2;
    pub(super) const CONTENT_ENCODING: u32 = 3;
    pub(super) const CONTENT_TYPE: u32 = 4;
    pub(super) const API_VERSION: u32 = 1;
    pub(super) const KIND: u32 = 2;
}

/// Opens an envelope.
pub fn open(bytes: &[u8]) -> Result<Envelope<'_>, DecodeError> {
    let Some(message) = bytes.strip_prefix(PREFIX) else {
        return Err(DecodeError::new(
            "provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]",
        ));
    };
    let mut envelope = Envelope { meta: TypeMeta::default(), raw: &[] };
    for field in wire::fields("Unknown", message) {
        let (number, value) = field?;
        match number {
            unknown::TYPE_META => envelope.meta = type_meta(value.bytes()?)?,
            unknown::RAW => envelope.raw = value.bytes()?,
            _ => {}
        }
    }
    Ok(envelope)
}

fn type_meta(message: &[u8]) -> Result<TypeMeta, DecodeError> {
    let mut meta = TypeMeta::default();
    for field in wire::fields("TypeMeta", message) {
        let (number, value) = field?;
        match number {
            unknown::API_VERSION => meta.api_version = value.text()?,
            unknown::KIND => meta.kind = value.text()?,
            _ => {}
        }
    }
    Ok(meta)
}

/// A whole object: the prefix, the envelope and the message. The object's `apiVersion` and `kind`
/// go into the envelope.
pub fn encode_object(schema: &Schema, type_id: TypeId, object: &Value) -> Vec<u8> {
    let text = |name: &str| object.get(name).and_then(Value::as_str).unwrap_or("").to_owned();
    let meta = TypeMeta { api_version: text("apiVersion"), kind: text("kind") };
    enclose(&meta, &encode_message(schema, type_id, object))
}

/// The prefix, an envelope and a message in it.
pub fn enclose(type_meta: &TypeMeta, message: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(message.len() + 96);
    put_before_message(&mut bytes, type_meta, message.len());
    bytes.extend_from_slice(message);
    put_after_message(&mut bytes);
    bytes
}

/// Writes everything that precedes a message of this length.
fn put_before_message(out: &mut Vec<u8>, type_meta: &TypeMeta, length: usize) {
    let mut meta = Vec::with_capacity(type_meta.api_version.len() + type_meta.kind.len() + 4);
    wire::put_bytes(&mut meta, unknown::API_VERSION, type_meta.api_version.as_bytes());
    wire::put_bytes(&mut meta, unknown::KIND, type_meta.kind.as_bytes());
    out.extend_from_slice(PREFIX);
    wire::put_bytes(out, unknown::TYPE_META, &meta);
    wire::put_head(out, unknown::RAW, length);
}

fn put_after_message(out: &mut Vec<u8>) {
    wire::put_bytes(out, unknown::CONTENT_ENCODING, b"");
    wire::put_bytes(out, unknown::CONTENT_TYPE, b"");
}

/// One event of a watch: its type (`ADDED`) and the object as [`encode_object`] writes it. In a
/// stream each event stands alone, without prefix and envelope, after its length in four bytes.
pub fn encode_watch_event(event_type: &str, object: &[u8]) -> Vec<u8> {
    let mut event = Vec::with_capacity(object.len() + 32);
    wire::put_bytes(&mut event, watch_event::TYPE, event_type.as_bytes());
    wire::put_head(&mut event, watch_event::OBJECT, wire::bytes_width(special::ONLY, object.len()));
    wire::put_bytes(&mut event, special::ONLY, object);
    event
}

/// Appends one frame of a watch: a length, and what [`encode_watch_event`] gives
/// for an [enclosed](enclose) message.
pub fn put_watch_frame(
    event_type: &str,
    [api_version, kind]: [&str; 2],
    message: &[u8],
    out: &mut Vec<u8>,
) {
    let meta_bytes = wire::bytes_width(unknown::API_VERSION, api_version.len())
        + wire::bytes_width(unknown::KIND, kind.len());
    let object_bytes = PREFIX.len()
        + wire::bytes_width(unknown::TYPE_META, meta_bytes)
        + wire::bytes_width(unknown::RAW, message.len())
        + wire::bytes_width(unknown::CONTENT_ENCODING, 0)
        + wire::bytes_width(unknown::CONTENT_TYPE, 0);
    let wrapper_bytes = wire::bytes_width(special::ONLY, object_bytes);
    let event_bytes = wire::bytes_width(watch_event::TYPE, event_type.len())
        + wire::bytes_width(watch_event::OBJECT, wrapper_bytes);
    let length = u32::try_from(event_bytes).expect("an object is far smaller than 4 GiB");
    out.reserve(size_of::<u32>() + event_bytes);
    out.extend_from_slice(&length.to_be_bytes());
    wire::put_bytes(out, watch_event::TYPE, event_type.as_bytes());
    wire::put_head(out, watch_event::OBJECT, wrapper_bytes);
    wire::put_head(out, special::ONLY, object_bytes);
    out.extend_from_slice(PREFIX);
    wire::put_head(out, unknown::TYPE_META, meta_bytes);
    wire::put_bytes(out, unknown::API_VERSION, api_version.as_bytes());
    wire::put_bytes(out, unknown::KIND, kind.as_bytes());
    wire::put_bytes(out, unknown::RAW, message);
    put_after_message(out);
}

mod watch_event {
    pub(super) const TYPE: u32 = 1;
    pub(super) const OBJECT: u32 = 2;
}

/// Field numbers of the messages that represent a single JSON value.
mod special {
    /// Quantity, RawExtension, JSON, FieldsV1, and the wrapper of a list that is a map's value.
    pub(super) const ONLY: u32 = 1;
    pub(super) const SECONDS: u32 = 1;
    pub(super) const NANOS: u32 = 2;
    pub(super) const INT_OR_STRING_TYPE: u32 = 1;
    pub(super) const INT_VALUE: u32 = 2;
    pub(super) const STRING_VALUE: u32 = 3;
    pub(super) const MAP_KEY: u32 = 1;
    pub(super) const MAP_VALUE: u32 = 2;
    /// JSONSchemaPropsOrArray and -OrStringArray
    pub(super) const SCHEMA: u32 = 1;
    pub(super) const ALTERNATIVES: u32 = 2;
    /// JSONSchemaPropsOrBool
    pub(super) const ALLOWS: u32 = 1;
    pub(super) const ALLOWED_SCHEMA: u32 = 2;
}

/// The creation time is held by value too, but JSON leaves it out when it is zero.
fn is_by_value(field: &Field) -> bool {
    field.by_value || (field.json_name == "creationTimestamp" && field.kind == FieldKind::Time)
}
