//! Objects as kube-apiserver stores them: built-in kinds as protobuf, and the others as Go's JSON. That form
//! decides whether an object is too large, and it is written where this server's JSON would not fit.

use bytes::Bytes;
use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::negotiation::Encoding;

use super::Entry;
use crate::encoding::{encode_value, has_protobuf};
use crate::limits::REMOTE_JSON_BYTES;

impl Entry {
    /// What kube-apiserver would store for an object of this version, for which this server stores `own`.
    pub fn upstream_form(&self, object: &Object, own: &Bytes) -> Bytes {
        if self.custom.is_some() {
            return with_html_escapes(own.clone());
        }
        let mut object = self.to_stored(object.clone());
        object::metadata_mut(&mut object).remove("resourceVersion");
        let upstream_json = self.kind.storage.upstream_json;
        if let Some(convert) = upstream_json {
            convert(&mut object);
        }
        let document = Value::Object(object);
        if upstream_json.is_none() && has_protobuf(&document) {
            return encode_value(&document, Encoding::Protobuf, false);
        }
        // It does not begin with `kind`, so the storage's codec converts it when it is read.
        let mut json = Vec::new();
        document.write(&mut json);
        json.push(b'\n');
        with_html_escapes(json.into())
    }

    /// The bytes to store in an etcd with the default request limit: `json`, unless that may not fit and
    /// kube-apiserver's form is smaller.
    pub fn fitting_etcd(&self, object: &Object, json: Bytes) -> Bytes {
        if json.len() <= REMOTE_JSON_BYTES || self.custom.is_some() {
            return json;
        }
        let upstream = self.upstream_form(object, &json);
        std::cmp::min_by_key(json, upstream, Bytes::len)
    }
}

/// The characters that Go escapes in JSON, although it need not. They occur only in strings.
const HTML_ESCAPES: [(&str, &str); 5] = [
    ("<", "\\u003c"),
    (">", "\\u003e"),
    ("&", "\\u0026"),
    ("\u{2028}", "\\u2028"),
    ("\u{2029}", "\\u2029"),
];

fn with_html_escapes(mut json: Bytes) -> Bytes {
    for (plain, escape) in HTML_ESCAPES {
        let places =
            || memchr::memmem::find_iter(&json, plain).inspect(|_| mainstay_request::step());
        let added_bytes = places().count() * (escape.len() - plain.len());
        if added_bytes == 0 {
            continue;
        }
        mainstay_request::reserve(json.len() + added_bytes);
        let mut escaped = Vec::with_capacity(json.len() + added_bytes);
        let mut copied = 0;
        for place in places() {
            escaped.extend_from_slice(&json[copied..place]);
            escaped.extend_from_slice(escape.as_bytes());
            copied = place + plain.len();
        }
        escaped.extend_from_slice(&json[copied..]);
        json = escaped.into();
    }
    json
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_gets_the_escapes_of_go() {
        let escaped = with_html_escapes(Bytes::from("{\"<\":\"a&&b>\u{2028}\u{2029}\u{2026}\"}"));
        assert_eq!(escaped, "{\"\\u003c\":\"a\\u0026\\u0026b\\u003e\\u2028\\u2029\u{2026}\"}");
    }
}
