//! `managedFields: []` in a write of a built-in object ends the tracking of its fields. Decoding drops empty
//! lists, so the request is carried on in its other form, `[{}]`.

use mainstay_json::node::Node;
use mainstay_json::{Value, json};
use mainstay_machinery::codec::{self, Format};

const NAME: &str = "managedFields";

/// Restores the request in the `decoded` form of a body.
pub(super) fn keep_from_body(format: Format, body: &[u8], decoded: &mut Value) {
    if format == Format::Protobuf
        || !decoded["metadata"][NAME].is_null()
        || memchr::memmem::find(body, NAME.as_bytes()).is_none()
    {
        return;
    }
    let node = match format {
        Format::Yaml => codec::yaml::parse(body).ok().map(|document| document.node),
        Format::Cbor => codec::cbor::parse(body).ok(),
        _ => mainstay_json::parser::parse(body).ok(),
    };
    keep_from_tree(&node.map(Node::into_value).unwrap_or_default(), decoded);
}

/// Restores the request in the `decoded` form of a patched object.
pub fn keep_from_tree(sent: &Value, decoded: &mut Value) {
    if sent["metadata"][NAME].as_array().is_some_and(Vec::is_empty) {
        decoded["metadata"][NAME] = json!([{}]);
    }
}
