//! Decodes request bodies as custom objects: checks type and object metadata, and prunes unknown
//! fields.

use mainstay_json::Value;
use mainstay_json::node::Node;
use mainstay_machinery::codec;
use mainstay_machinery::codec::{Decoded, Format, ObjectError};
use mainstay_machinery::patch::repeated_keys;
use mainstay_machinery::schema::GroupVersionKind;
use mainstay_machinery::status::ApiError;

use super::{CustomType, defaults, embedded, prune};

/// Decodes a request body. A wrong kind is left for validation to report.
pub fn decode(
    custom: &CustomType,
    expected: &GroupVersionKind,
    format: Format,
    body: &[u8],
) -> Result<Decoded, ApiError> {
    let (node, mut problems) = read(expected, format, body)?;
    if let Some(digits) = out_of_range(&node) {
        let problem =
            format!("json: cannot unmarshal number {digits} into Go value of type float64");
        return Err(cannot_be_handled(expected, problem));
    }
    let text = || String::from_utf8_lossy(body).into_owned();
    let mut decoded = coerce(custom, expected, node.into_value(), text)?;
    defaults::drop_nulls(&mut decoded.value, &custom.schema.tree());
    problems.append(&mut decoded.strict_errors);
    Ok(Decoded { strict_errors: problems, ..decoded })
}

/// Decodes the result of a patch. Server-side apply `keeps_nulls`, so that validation rejects them.
pub fn decode_tree(
    custom: &CustomType,
    expected: &GroupVersionKind,
    tree: &Value,
    keeps_nulls: bool,
) -> Result<Decoded, ApiError> {
    let mut decoded = coerce(custom, expected, tree.clone(), || tree.to_string())?;
    if !keeps_nulls {
        defaults::drop_nulls(&mut decoded.value, &custom.schema.tree());
    }
    Ok(decoded)
}

fn cannot_be_handled(expected: &GroupVersionKind, problem: String) -> ApiError {
    let error = ObjectError::cannot_be_handled(expected, &expected.kind, problem);
    ApiError::bad_request(error.to_string())
}

/// The first number that does not fit a 64-bit float.
fn out_of_range<'a>(node: &'a Node<'_>) -> Option<&'a str> {
    match node {
        Node::Number(digits) => digits.parse().is_ok_and(f64::is_infinite).then_some(digits),
        Node::List(items) => items.iter().find_map(out_of_range),
        Node::Object(members) => members.iter().find_map(|(_, value)| out_of_range(value)),
        _ => None,
    }
}

/// Checks type and object metadata and prunes unknown fields. `source` is the text for errors.
fn coerce(
    custom: &CustomType,
    expected: &GroupVersionKind,
    mut value: Value,
    source: impl Fn() -> String,
) -> Result<Decoded, ApiError> {
    let schema = &custom.schema.tree();
    let malformed = custom.schema.has_embedded().then(|| embedded::malformed(&value, schema));
    let Value::Object(members) = &mut value else {
        return Err(cannot_be_handled(expected, "the document is not an object".to_owned()));
    };
    let text = |name: &str| members.get(name).and_then(Value::as_str).unwrap_or("");
    for (name, label) in [("kind", "Kind"), ("apiVersion", "apiVersion")] {
        if text(name).is_empty() {
            let message = format!("Object '{label}' is missing in '{}'", source());
            return Err(ApiError::bad_request(message));
        }
    }
    let version = codec::api_version(expected);
    if text("apiVersion") != version {
        return Err(ApiError::bad_request(format!(
            "the API version in the data ({}) does not match the expected API version ({version})",
            text("apiVersion")
        )));
    }
    let mut strict_errors = match members.get_mut("metadata") {
        Some(metadata) => embedded::decode_metadata(metadata, "metadata")
            .map_err(|error| cannot_be_handled(expected, error.to_string()))?,
        None => Vec::new(),
    };
    if let Some(error) = malformed.flatten() {
        return Err(cannot_be_handled(expected, format!("{}: {}", error.field, error.message())));
    }
    if !custom.schema.preserves_unknown_fields() {
        prune::prune_root(members, schema, &mut strict_errors);
    }
    Ok(Decoded { value, strict_errors })
}

/// Parses the document and lists its duplicate fields.
fn read<'a>(
    expected: &GroupVersionKind,
    format: Format,
    body: &'a [u8],
) -> Result<(Node<'a>, Vec<String>), ApiError> {
    let refused = |problem: String| {
        ApiError::bad_request(ObjectError::unrecognized(&expected.kind, problem, body).to_string())
    };
    match format {
        Format::Json => {
            let node = mainstay_json::parser::parse(body).map_err(|error| {
                refused(format!("couldn't get version/kind; json parse error: {error}"))
            })?;
            let mut problems = Vec::new();
            repeated_keys(&node, "", &mut problems);
            Ok((node, problems))
        }
        Format::Yaml => {
            let document = codec::yaml::parse(body).map_err(|error| refused(error.to_string()))?;
            let problems = document.strict_error().into_iter().collect();
            Ok((document.node, problems))
        }
        Format::Cbor => {
            let node = codec::cbor::parse(body).map_err(|error| refused(error.to_string()))?;
            Ok((node, Vec::new()))
        }
        Format::Protobuf => {
            Err(ApiError::unsupported_media_type(&["application/json", "application/yaml"]))
        }
    }
}
