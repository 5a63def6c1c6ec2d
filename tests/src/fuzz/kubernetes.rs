//! Fuzz targets for Kubernetes input: objects in four formats, patches and selectors.

use std::sync::LazyLock;

use mainstay_json::Value;
use mainstay_kube::proxy::html::{HtmlLinks, TAG_BYTES};
use mainstay_machinery::codec::{Format, json_text, protobuf as pb, yaml_text};
use mainstay_machinery::patch::strategic;
use mainstay_machinery::request::field_selector::FieldSelector;
use mainstay_machinery::request::label_selector::LabelSelector;
use mainstay_machinery::schema::{FieldKind, GroupVersionKind, Schema, TypeId};
use mainstay_machinery::{codec, patch};

/// Types that together cover maps, lists, quantities, times, int-or-string and bytes.
static KINDS: LazyLock<Vec<(GroupVersionKind, TypeId)>> = LazyLock::new(|| {
    [
        ("", "v1", "Pod"),
        ("", "v1", "Service"),
        ("", "v1", "Secret"),
        ("apps", "v1", "Deployment"),
        ("coordination.k8s.io", "v1", "Lease"),
        ("rbac.authorization.k8s.io", "v1", "ClusterRole"),
    ]
    .map(|(group, version, kind)| {
        let kind =
            GroupVersionKind { group: group.into(), version: version.into(), kind: kind.into() };
        let type_id = Schema::builtin().type_of_kind(&kind).expect("a type of the table");
        (kind, type_id)
    })
    .into()
});

/// Splits off the first byte, which selects the kind.
fn split(data: &[u8]) -> Option<(&'static (GroupVersionKind, TypeId), &[u8])> {
    let (&which, rest) = data.split_first()?;
    Some((&KINDS[usize::from(which) % KINDS.len()], rest))
}

/// Checks that a decoded object round-trips through protobuf and JSON.
fn assert_round_trips(kind: &GroupVersionKind, type_id: TypeId, value: &Value) {
    let schema = Schema::builtin();
    let bytes = pb::encode_message(schema, type_id, value);
    let mut again = pb::decode_message(schema, type_id, &bytes)
        .unwrap_or_else(|error| panic!("its own protobuf: {error}: {value}"));
    assert_eq!(pb::encode_message(schema, type_id, &again), bytes, "{value}");
    again["kind"] = kind.kind.clone().into();
    again["apiVersion"] = value["apiVersion"].clone();
    let mut text = String::new();
    json_text::write(schema, &FieldKind::Struct(type_id), &again, &mut text);
    let read = codec::decode_object(schema, type_id, kind, Format::Json, text.as_bytes())
        .unwrap_or_else(|error| panic!("its own JSON: {error}: {text}"));
    assert_eq!(pb::encode_message(schema, type_id, &read.value), bytes, "{text}");
}

fn object(format: Format, data: &[u8]) {
    let Some(((kind, type_id), data)) = split(data) else { return };
    let decoded = codec::decode_object(Schema::builtin(), *type_id, kind, format, data);
    if let Ok(decoded) = decoded {
        assert_round_trips(kind, *type_id, &decoded.value);
    }
}

/// An object as protobuf, with and without its envelope.
pub fn protobuf(data: &[u8]) {
    object(Format::Protobuf, data);
    let Some(((kind, type_id), data)) = split(data) else { return };
    if let Ok(mut value) = pb::decode_message(Schema::builtin(), *type_id, data)
        && value.is_object()
    {
        value["apiVersion"] = match &kind.group[..] {
            "" => kind.version.to_string().into(),
            group => format!("{group}/{}", kind.version).into(),
        };
        assert_round_trips(kind, *type_id, &value);
    }
}

/// An object as JSON.
pub fn json(data: &[u8]) {
    object(Format::Json, data);
}

/// An object as YAML. Any document must round-trip.
pub fn yaml(data: &[u8]) {
    object(Format::Yaml, data);
    let Ok(document) = codec::yaml::parse(data) else { return };
    let value = document.node.into_value();
    let text = yaml_text::write(&value);
    let again = codec::yaml::parse(text.as_bytes())
        .unwrap_or_else(|error| panic!("its own YAML: {error}: {text}"));
    assert_eq!(again.node.into_value(), value, "{text}");
}

/// An object as CBOR. Any document must round-trip.
pub fn cbor(data: &[u8]) {
    object(Format::Cbor, data);
    let Ok(document) = codec::cbor::parse(data) else { return };
    let value = document.into_value();
    let bytes = codec::cbor::encode(Schema::builtin(), None, &value);
    let again =
        codec::cbor::parse(&bytes).unwrap_or_else(|error| panic!("its own CBOR: {error}: {value}"));
    assert_eq!(again.into_value(), value);
}

/// A document and a patch, with a zero byte between them.
pub fn patch(data: &[u8]) {
    let mut parts = data.splitn(2, |byte| *byte == 0);
    let (Some(document), Some(patch)) = (parts.next(), parts.next()) else { return };
    let (Ok(document), Ok(patch)) =
        (mainstay_json::parser::parse(document), mainstay_json::parser::parse(patch))
    else {
        return;
    };
    let document = document.into_value();
    let patch = patch.into_value();
    let _refused = patch::json::apply(&document, &patch);
    let mut merged = document.clone();
    if patch::merge::apply(&mut merged, patch.clone()).is_ok() {
        let once = merged.clone();
        if patch::merge::apply(&mut merged, patch.clone()).is_ok() {
            assert_eq!(merged, once, "a merge patch does nothing the second time");
        }
        // The difference must be applicable too. It is not compared, because a merge patch cannot
        // set null.
        if let Some(difference) = patch::merge::diff(&document, &once) {
            let mut walked = document.clone();
            let _refused = patch::merge::apply(&mut walked, difference);
        }
    }
    let (_, type_id) = KINDS[0];
    let _refused = strategic::apply(Schema::builtin(), type_id, document, patch);
}

/// Selectors of labels and fields.
pub fn label_selector(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    if let Ok(selector) = LabelSelector::parse(text) {
        let value = mainstay_json::json!({"a": "b", "n": "5"});
        let _matched = selector.matches_value(value.as_object());
        let empty = selector.matches_value(Some(&Default::default()));
        assert_eq!(selector.matches_value(None), empty, "{text}");
    }
    if let Ok(selector) = FieldSelector::parse(text) {
        let _matched = selector.matches(|field| field.to_owned());
    }
}

/// Proxied HTML: only links change, however the page is chunked.
pub fn html_links(data: &[u8]) {
    let Some((&size, page)) = data.split_first() else { return };
    let page = &page[..page.len().min(TAG_BYTES)];
    let pass = |size: usize, prefix: &str| {
        let mut links = HtmlLinks::new(|link: &str| format!("{prefix}{link}"));
        let mut passed = Vec::new();
        page.chunks(size).for_each(|piece| passed.extend_from_slice(&links.push(piece)));
        passed.extend_from_slice(&links.finish());
        passed
    };
    let size = usize::from(size) + 1;
    assert_eq!(pass(size, ""), page);
    assert_eq!(pass(size, "/p"), pass(TAG_BYTES, "/p"));
}
