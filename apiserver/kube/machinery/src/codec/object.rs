//! Decodes a request body as an object of an expected kind, with upstream's error texts and
//! strict-decoding results.

use std::fmt::Write;

use mainstay_json::node::Node;
use mainstay_json::{DecodeError, Value, parser};
use thiserror::Error;

use super::limits::ERROR_HEX_BYTES;
use super::typed::{Decoded, decode_node, decode_value};
use super::{cbor, protobuf, yaml};
use crate::schema::{GroupVersionKind, Schema, TypeId};

/// The nesting level and name of `metadata.managedFields[].fieldsV1`, whose objects are interned.
pub(crate) const FIELD_SETS: (usize, &str) = (4, "fieldsV1");

/// The encoding of a body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    Json,
    Yaml,
    Protobuf,
    Cbor,
}

/// The `apiVersion` and `kind` of a document; empty if absent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TypeMeta {
    pub api_version: String,
    pub kind: String,
}

/// Why a body is not the object that the path requires. Maps to 400 BadRequest.
#[derive(Debug, Error, Clone, PartialEq, Eq)]
pub enum ObjectError {
    /// The bytes can't be read at all.
    #[error(
        "the object provided is unrecognized (must be of type {expected}): {problem} ({shown})"
    )]
    Unrecognized { expected: String, problem: String, shown: String },
    /// They can be read, but are not such an object.
    #[error("{kind} in version \"{version}\" cannot be handled as a {expected}: {problem}")]
    CannotBeHandled { kind: String, version: String, expected: String, problem: String },
}

impl ObjectError {
    /// The object of this kind can't be handled where `expected` is, because of `problem`.
    pub fn cannot_be_handled(
        found: &GroupVersionKind,
        expected: &str,
        problem: impl Into<String>,
    ) -> ObjectError {
        ObjectError::CannotBeHandled {
            kind: found.kind.clone(),
            version: found.version.clone(),
            expected: expected.to_owned(),
            problem: problem.into(),
        }
    }

    pub fn unrecognized(expected: &str, problem: impl Into<String>, bytes: &[u8]) -> ObjectError {
        ObjectError::Unrecognized {
            expected: expected.to_owned(),
            problem: problem.into(),
            shown: shown(bytes),
        }
    }
}

/// Reads `apiVersion` and `kind`.
pub(crate) fn type_meta(node: &Node<'_>) -> Result<TypeMeta, DecodeError> {
    const TARGET: &str = "struct { APIVersion string \"json:\\\"apiVersion,omitempty\\\"\"; \
                          Kind string \"json:\\\"kind,omitempty\\\"\" }";
    let text = |name: &str, field: &str| match node.member(name) {
        None | Some(Node::Null) => Ok(String::new()),
        Some(Node::String(text)) => Ok(text.as_ref().to_owned()),
        Some(other) => Err(DecodeError::new(format!(
            "json: cannot unmarshal {} into Go struct field .{field} of type string",
            other.word()
        ))),
    };
    match node {
        Node::Object(_) | Node::Null => Ok(TypeMeta {
            api_version: text("apiVersion", "apiVersion")?,
            kind: text("kind", "kind")?,
        }),
        other => Err(DecodeError::new(format!(
            "json: cannot unmarshal {} into Go value of type {TARGET}",
            other.word()
        ))),
    }
}

/// Decodes a body that should be of the kind `expected`, whose type is `type_id`. A body that does
/// not say its kind or version has the expected ones; they are filled in.
///
/// The strict errors of the result are for the caller to turn into warnings or, with
/// [`Decoded::strict_problem`], into an error.
pub fn decode_object(
    schema: &Schema,
    type_id: TypeId,
    expected: &GroupVersionKind,
    format: Format,
    bytes: &[u8],
) -> Result<Decoded, ObjectError> {
    // Most of a usual body is in its decoded form once it is parsed. Messages need the order of the
    // document, so a body that causes any is read again.
    if format == Format::Json
        && let Some(tree) = parser::parse_exact(bytes, Some(FIELD_SETS))
        && let Ok(decoded) = decode_tree(schema, type_id, expected, &tree)
        && decoded.strict_errors.is_empty()
    {
        return Ok(decoded);
    }
    let document = read(format, bytes)
        .map_err(|problem| ObjectError::unrecognized(&expected.kind, problem, bytes))?;
    decode_document(schema, type_id, expected, document)
}

/// Like [`decode_object`], for a value built by the server and within the depth limit.
pub fn decode_tree(
    schema: &Schema,
    type_id: TypeId,
    expected: &GroupVersionKind,
    tree: &Value,
) -> Result<Decoded, ObjectError> {
    let node = match tree {
        Value::Object(members) => {
            let member =
                |name: &'static str| Some((name.into(), Node::from_value(members.get(name)?)));
            Node::Object(["apiVersion", "kind"].into_iter().filter_map(member).collect())
        }
        other => Node::from_value(other),
    };
    let meta = type_meta(&node)
        .map_err(|error| ObjectError::unrecognized(&expected.kind, about_json(error), b""))?;
    let document = Document { meta, content: Content::Value(tree), strict_error: None };
    decode_document(schema, type_id, expected, document)
}

fn decode_document(
    schema: &Schema,
    type_id: TypeId,
    expected: &GroupVersionKind,
    document: Document<'_>,
) -> Result<Decoded, ObjectError> {
    let found = found_kind(&document.meta, expected);
    let cannot = |problem: String| ObjectError::cannot_be_handled(&found, &expected.kind, problem);
    if found != *expected {
        return Err(cannot(wrong_kind(schema, &found, expected)));
    }
    let decoded = match document.content {
        Content::Node(node) => decode_node(schema, type_id, node),
        Content::Value(value) => decode_value(schema, type_id, value),
        Content::Message(message) => protobuf::decode_message(schema, type_id, message)
            .map(|value| Decoded { value, strict_errors: Vec::new() }),
    };
    let mut decoded = decoded.map_err(|error| cannot(error.to_string()))?;
    decoded.strict_errors.splice(0..0, document.strict_error);
    if let Value::Object(object) = &mut decoded.value {
        object.insert("kind", expected.kind.as_str().into());
        object.insert("apiVersion", api_version(expected).into());
    }
    Ok(decoded)
}

fn about_json(error: DecodeError) -> String {
    format!("couldn't get version/kind; json parse error: {error}")
}

/// A parsed body that has not been decoded against a type yet.
struct Document<'a> {
    meta: TypeMeta,
    content: Content<'a>,
    /// Duplicate keys found by the YAML reader.
    strict_error: Option<String>,
}

enum Content<'a> {
    Node(Node<'a>),
    Value(&'a Value),
    Message(&'a [u8]),
}

fn read(format: Format, bytes: &[u8]) -> Result<Document<'_>, String> {
    let (node, strict_error) = match format {
        Format::Json => (parser::parse(bytes).map_err(about_json)?, None),
        Format::Yaml => {
            let document = yaml::parse(bytes).map_err(|error| error.to_string())?;
            let strict_error = document.strict_error();
            (document.node, strict_error)
        }
        Format::Cbor => {
            let node = cbor::parse(bytes)
                .map_err(|error| format!("unable to determine group/version/kind: {error}"))?;
            (node, None)
        }
        Format::Protobuf => {
            let envelope = protobuf::open(bytes).map_err(|error| error.to_string())?;
            let content = Content::Message(envelope.raw);
            return Ok(Document { meta: envelope.meta, content, strict_error: None });
        }
    };
    let meta = type_meta(&node).map_err(about_json)?;
    Ok(Document { meta, content: Content::Node(node), strict_error })
}

/// `group/version`, or the version alone for the core group.
pub fn api_version(kind: &GroupVersionKind) -> String {
    match kind.group.as_str() {
        "" => kind.version.clone(),
        group => [group, "/", &kind.version].concat(),
    }
}

fn found_kind(meta: &TypeMeta, expected: &GroupVersionKind) -> GroupVersionKind {
    let mut found = expected.clone();
    if !meta.api_version.is_empty() {
        let (group, version) = meta.api_version.split_once('/').unwrap_or(("", &meta.api_version));
        found.group = group.to_owned();
        found.version = version.to_owned();
    }
    if !meta.kind.is_empty() {
        found.kind = meta.kind.clone();
    }
    found
}

fn wrong_kind(schema: &Schema, found: &GroupVersionKind, expected: &GroupVersionKind) -> String {
    match schema.type_of_kind(found) {
        Some(_) => format!(
            "converting ({}.{}) to ({}.{}): unknown conversion",
            found.version,
            found.kind,
            internal_package(&expected.group),
            expected.kind
        ),
        None => format!(
            "no kind \"{}\" is registered for version \"{}\" in scheme \
             \"pkg/api/legacyscheme/scheme.go:30\"",
            found.kind,
            api_version(found)
        ),
    }
}

/// The Go package of a group's internal types: `core`, `apps`, `rbac`.
fn internal_package(group: &str) -> &str {
    match group.split('.').next().unwrap_or("") {
        "" => "core",
        first => first,
    }
}

/// The first bytes of a body in hexadecimal.
fn shown(bytes: &[u8]) -> String {
    if bytes.is_empty() {
        return "<empty>".to_owned();
    }
    let mut text = String::new();
    for byte in bytes.iter().take(ERROR_HEX_BYTES) {
        let _ = write!(text, "{byte:02x}");
    }
    if bytes.len() > ERROR_HEX_BYTES {
        text.push_str(" ...");
    }
    text
}

impl Decoded {
    /// The problem to report when unknown and duplicate fields are refused.
    pub fn strict_problem(&self) -> Option<String> {
        if self.strict_errors.is_empty() {
            None
        } else {
            Some(format!("strict decoding error: {}", self.strict_errors.join(", ")))
        }
    }

    /// The texts of the warnings to give when unknown and duplicate fields are accepted.
    pub fn warnings(&self) -> Vec<String> {
        let problems = self
            .strict_errors
            .iter()
            .map(|error| error.strip_prefix(yaml::STRICT_PREFIX).unwrap_or(error));
        problems.flat_map(|error| error.split("\n  ")).map(str::to_owned).collect()
    }
}
