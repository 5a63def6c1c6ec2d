//! Entry points to the codecs: decodes request bodies and encodes responses.

use bytes::{Bytes, BytesMut};
use mainstay_json::Value;
use mainstay_json::node::Node;
use mainstay_json::parser::glance_at_text;
use mainstay_machinery::codec::{TypeMeta, protobuf};
use mainstay_machinery::feature;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::negotiation::{CBOR, Encoding, body_types};
use mainstay_machinery::schema::{FieldKind, GroupVersionKind, Schema, TypeId};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::{codec, value};
use mainstay_request::Lazy;
use mainstay_resources::kinds;
use memchr::memmem::Finder;

use crate::catalog::Entry;

/// The format that a body's `Content-Type` declares.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BodyFormat {
    Json,
    Yaml,
    Protobuf,
    Cbor,
}

impl BodyFormat {
    /// The format of a `Content-Type`; absent means JSON.
    pub fn read(content_type: &str, gates: Gates) -> Result<BodyFormat, ApiError> {
        match content_type.split(';').next().unwrap_or("").trim() {
            "" | "application/json" => Ok(BodyFormat::Json),
            "application/yaml" => Ok(BodyFormat::Yaml),
            "application/vnd.kubernetes.protobuf" => Ok(BodyFormat::Protobuf),
            CBOR if gates.has(feature!(CBORServingAndStorage)) => Ok(BodyFormat::Cbor),
            _ => Err(ApiError::unsupported_media_type(&body_types(gates))),
        }
    }
}

impl From<BodyFormat> for codec::Format {
    fn from(format: BodyFormat) -> codec::Format {
        match format {
            BodyFormat::Json => codec::Format::Json,
            BodyFormat::Yaml => codec::Format::Yaml,
            BodyFormat::Protobuf => codec::Format::Protobuf,
            BodyFormat::Cbor => codec::Format::Cbor,
        }
    }
}

/// Decodes JSON, YAML or CBOR without a schema.
pub fn decode_value(body: &[u8], format: BodyFormat) -> Result<Value, ApiError> {
    let read = match format {
        BodyFormat::Json => mainstay_json::parser::parse(body).map(Node::into_value),
        BodyFormat::Yaml => codec::yaml::parse(body).map(|document| document.node.into_value()),
        BodyFormat::Cbor => codec::cbor::parse(body).map(Node::into_value),
        BodyFormat::Protobuf => {
            return Err(ApiError::unsupported_media_type(&body_types(Gates::default())));
        }
    };
    read.map_err(|error| ApiError::bad_request(error.to_string()))
}

/// Converts a CBOR apply patch to JSON. Returns `None` for any other patch type.
pub fn json_of_cbor_patch(
    content_type: &str,
    body: &[u8],
    gates: Gates,
) -> Result<Option<Bytes>, ApiError> {
    const APPLY: &str = "application/apply-patch+cbor";
    let is_it = content_type.split(';').next().is_some_and(|kind| kind.trim() == APPLY);
    if !is_it || !gates.has(feature!(CBORServingAndStorage)) {
        return Ok(None);
    }
    let patch = decode_value(body, BodyFormat::Cbor)?;
    Ok(Some(Bytes::from(patch.to_string())))
}

/// Decodes a `DeleteOptions` body.
pub fn decode_delete_options(body: &[u8], format: BodyFormat) -> Result<Value, ApiError> {
    const TYPE: &str = "io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions";
    if format != BodyFormat::Protobuf {
        return decode_value(body, format).map_err(|error| {
            let reason = &error.status().message;
            ApiError::bad_request(format!("couldn't get version/kind; json parse error: {reason}"))
        });
    }
    let schema = Schema::builtin();
    let bad_request = |error: mainstay_json::DecodeError| ApiError::bad_request(error.to_string());
    let envelope = protobuf::open(body).map_err(bad_request)?;
    let type_id = schema.type_named(TYPE).ok_or_else(ApiError::no_such_path)?;
    protobuf::decode_message(schema, type_id, envelope.raw).map_err(bad_request)
}

/// Decodes an object that is stored as protobuf.
pub fn decode_stored_protobuf(schema: &Schema, key: &[u8], bytes: &[u8]) -> Result<Object, String> {
    let malformed = |reason: String| {
        let key = String::from_utf8_lossy(key).into_owned();
        value::ValueError::Malformed { key, why: reason }.to_string()
    };
    let envelope = protobuf::open(bytes).map_err(|error| malformed(error.to_string()))?;
    let meta = &envelope.meta;
    let (group, version) = meta.api_version.split_once('/').unwrap_or(("", &meta.api_version));
    let kind = GroupVersionKind {
        group: group.to_owned(),
        version: version.to_owned(),
        kind: meta.kind.clone(),
    };
    let unknown =
        || malformed(format!("there is no kind {} in version {}", meta.kind, meta.api_version));
    let type_id = schema.type_of_kind(&kind).ok_or_else(unknown)?;
    let decoded = protobuf::decode_message(schema, type_id, envelope.raw);
    let mut object = into_object(decoded.map_err(|error| malformed(error.to_string()))?);
    object.insert("kind", meta.kind.as_str().into());
    object.insert("apiVersion", meta.api_version.as_str().into());
    Ok(object)
}

/// Encodes any document.
pub fn encode_value(document: &Value, encoding: Encoding, pretty: bool) -> Bytes {
    let mut out = Vec::with_capacity(512);
    match (encoding, document) {
        (Encoding::Yaml, _) => return Bytes::from(codec::yaml_text::write(document)),
        (Encoding::Protobuf, _) => return encode_protobuf(document),
        (Encoding::Cbor, _) => {
            let type_id = protobuf_type(document);
            return Bytes::from(codec::cbor::encode(Schema::builtin(), type_id, document));
        }
        (Encoding::Json, _) if pretty && codec::yaml_text::can_indent(document) => {
            serde_json::to_writer_pretty(&mut out, document)
                .expect("a tree of JSON with text keys can be written");
        }
        // In upstream's order, because clients compare the text of a Status.
        (Encoding::Json, _) if document["kind"] == "Status" && document["apiVersion"] == "v1" => {
            let kind = protobuf_type(document).map_or(FieldKind::Any, FieldKind::Struct);
            let mut text = String::new();
            codec::json_text::write(Schema::builtin(), &kind, document, &mut text);
            out = text.into_bytes();
        }
        (Encoding::Json, Value::Object(object)) => value::write_json(object, &mut out),
        (Encoding::Json, _) => document.write(&mut out),
    }
    out.push(b'\n');
    Bytes::from(out)
}

/// Transcodes stored JSON to a protobuf message with its resourceVersion set. Returns `None` if the
/// object must be decoded first.
pub fn stored_message(entry: &Entry, value: &[u8], revision: i64) -> Option<Vec<u8>> {
    let splice = entry.splice.as_ref().filter(|_| entry.custom.is_none())?;
    let mut json = BytesMut::new();
    let whole = splice.write(value, revision, false, &mut json);
    match &entry.templates {
        _ if !whole => None,
        Some(templates) => templates.borrow_mut().transcode(&json),
        None => protobuf::transcode(entry.resource.type_id, &json),
    }
}

/// Like [`stored_message`], wrapped in the protobuf envelope.
pub fn stored_as_protobuf(entry: &Entry, value: &[u8], revision: i64) -> Option<Vec<u8>> {
    Some(enclose(entry, &stored_message(entry, value, revision)?))
}

/// Wraps a message in the protobuf envelope.
pub fn enclose(entry: &Entry, message: &[u8]) -> Vec<u8> {
    let kind = entry.resource.kind.clone();
    protobuf::enclose(&TypeMeta { api_version: entry.api_version.clone(), kind }, message)
}

/// A list encoder for a built-in resource.
pub fn list_encoder(entry: &Entry) -> protobuf::ListEncoder<'static> {
    let row = &entry.resource;
    let api_version = entry.api_version.clone();
    let type_meta = TypeMeta { api_version, kind: format!("{}List", row.kind) };
    protobuf::ListEncoder { schema: Schema::builtin(), item_type: row.type_id, type_meta }
}

/// A list encoder for `PartialObjectMetadataList`.
pub fn metadata_list_encoder(api_version: &str) -> protobuf::ListEncoder<'static> {
    let [_, (kind, _)] = METADATA_ONLY;
    let type_meta = TypeMeta { api_version: api_version.to_owned(), kind: kind.to_owned() };
    protobuf::ListEncoder { schema: Schema::builtin(), item_type: metadata_type(), type_meta }
}

/// Types with the same protobuf field numbers as the metadata-only kinds.
const METADATA_ONLY: [(&str, &str); 2] = [
    ("PartialObjectMetadata", "io.k8s.api.core.v1.ConfigMap"),
    ("PartialObjectMetadataList", "io.k8s.api.core.v1.ConfigMapList"),
];

pub fn metadata_type() -> TypeId {
    let [(_, name), _] = METADATA_ONLY;
    Schema::builtin().type_named(name).expect("the table has ConfigMap")
}

/// The stored text of an object's metadata, if its `PartialObjectMetadata` has the same apart from
/// the resourceVersion.
pub fn stored_metadata<'a>(entry: &Entry, value: &'a [u8]) -> Option<&'a [u8]> {
    // Building a searcher for such long names costs more than the search.
    static INNER: Lazy<Vec<Finder<'static>>> =
        Lazy::new(|| inner_annotations().map(|name| Finder::new(*name)).collect());
    if !entry.serves_as_stored(value) {
        return None;
    }
    glance_at_text(value, ["metadata"])
        .filter(|metadata| INNER.iter().all(|name| name.find(metadata).is_none()))
}

/// Like [`stored_message`], for the object's `PartialObjectMetadata`.
pub fn stored_metadata_message(entry: &Entry, value: &[u8], revision: i64) -> Option<Vec<u8>> {
    let metadata = stored_metadata(entry, value)?;
    let head = format!(r#"{{"metadata":{{"resourceVersion":"{revision}","#);
    protobuf::transcode(
        metadata_type(),
        &[head.as_bytes(), metadata.strip_prefix(b"{")?, b"}"].concat(),
    )
}

/// Whether a document has a protobuf form.
pub fn has_protobuf(document: &Value) -> bool {
    protobuf_type(document).is_some()
}

fn protobuf_type(document: &Value) -> Option<TypeId> {
    let schema = Schema::builtin();
    let text = |name: &str| document.get(name).and_then(Value::as_str).unwrap_or("");
    let (group, version) = text("apiVersion").split_once('/').unwrap_or(("", text("apiVersion")));
    if let Some((_, name)) = METADATA_ONLY.iter().find(|(kind, _)| *kind == text("kind")) {
        return schema.type_named(name);
    }
    schema.type_of_kind(&GroupVersionKind {
        group: group.to_owned(),
        version: version.to_owned(),
        kind: text("kind").to_owned(),
    })
}

/// Falls back to JSON for a document without a protobuf form. Callers check [`has_protobuf`] first.
fn encode_protobuf(document: &Value) -> Bytes {
    match protobuf_type(document) {
        Some(type_id) => Bytes::from(protobuf::encode_object(Schema::builtin(), type_id, document)),
        None => encode_value(document, Encoding::Json, false),
    }
}

/// The annotations of any kind that kube-apiserver converts to internal fields, so
/// that partial metadata omits them.
pub(crate) fn inner_annotations() -> impl Iterator<Item = &'static &'static str> {
    kinds::ALL.iter().flat_map(|kind| kind.internal_annotations)
}
