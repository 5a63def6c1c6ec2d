//! Watch events for controllers. The stored bytes are decoded on demand.

use bytes::Bytes;
use mainstay_json::Value;
use mainstay_kube_base::encoding;
use mainstay_kube_base::projection::{Projection, WHOLE};
use mainstay_kube_base::storage::keys::{self, ROOT};
use mainstay_machinery::object::Object;
use mainstay_machinery::schema::Schema;
use mainstay_machinery::value;
use mainstay_request::Lazy;
use memchr::memmem::{Finder, FinderRev};
use serde::Deserialize;

/// An object that was listed, created, updated or deleted.
pub(crate) struct WatchEvent<'a> {
    pub key: &'a str,
    /// The first part of the key: `pods`, or a group of custom resources.
    pub resource: &'a str,
    /// The rest: `namespace/name`, or a name.
    pub about: &'a str,
    pub new: Option<&'a Bytes>,
    pub old: Option<&'a Bytes>,
}

impl<'a> WatchEvent<'a> {
    /// `None` for keys that are not objects.
    pub(crate) fn read(
        key: &'a [u8],
        new: Option<&'a Bytes>,
        old: Option<&'a Bytes>,
    ) -> Option<WatchEvent<'a>> {
        let key = std::str::from_utf8(key).ok()?;
        let (resource, about) = key.strip_prefix(ROOT)?.split_once('/')?;
        Some(WatchEvent { key, resource, about, new, old })
    }

    pub(crate) fn is_gone(&self) -> bool {
        self.new.is_none()
    }

    /// The namespace of an object that has one.
    pub(crate) fn namespace(&self) -> &'a str {
        keys::parse(self.key).map_or("", |key| key.namespace)
    }

    /// Whether this is an update that certainly leaves the owners alone, of an object that is not
    /// terminating. It is a text search, cheap enough for every Lease heartbeat.
    pub(super) fn keeps_ownership(&self) -> bool {
        static FINDERS: Lazy<(Finder<'static>, Finder<'static>, FinderRev<'static>)> =
            Lazy::new(|| {
                (
                    Finder::new("deletionTimestamp"),
                    Finder::new("\"ownerReferences\":"),
                    FinderRev::new("\"spec\":"),
                )
            });
        let (terminating, owners, spec) = &*FINDERS;
        // The metadata precedes the spec, so this text contains all owner references.
        let owners_of = |bytes: &'a Bytes| match owners.find(bytes) {
            _ if !bytes.starts_with(b"{\"kind\":") => None,
            None => Some(&bytes[..0]),
            Some(start) => bytes.get(start..spec.rfind(bytes)?),
        };
        let (Some(new), Some(old)) = (self.new, self.old) else { return false };
        terminating.find(new).is_none()
            && owners_of(new).is_some_and(|new| Some(new) == owners_of(old))
    }

    pub(crate) fn new_object(&self) -> Option<Object> {
        decode(self.key, self.new?)
    }

    pub(crate) fn old_object(&self) -> Option<Object> {
        decode(self.key, self.old?)
    }

    /// Whether the old object may have a field of one of these names.
    pub(crate) fn may_have_had(&self, fields: &[&str]) -> bool {
        self.old.is_some_and(|bytes| fields.iter().any(|field| may_have(bytes, field)))
    }

    /// Whether the new object may be terminating.
    pub(crate) fn may_be_terminating(&self) -> bool {
        // Several controllers ask this of every pod, and building a finder costs as much as the search.
        static FIELD: Lazy<Finder<'static>> = Lazy::new(|| Finder::new("deletionTimestamp"));
        self.new.is_some_and(|bytes| {
            bytes.starts_with(value::PROTOBUF_PREFIX) || FIELD.find(bytes).is_some()
        })
    }
}

/// Whether an object may have a field of this name. Always true for protobuf.
pub(crate) fn may_have(bytes: &[u8], field: &str) -> bool {
    bytes.starts_with(value::PROTOBUF_PREFIX)
        || memchr::memmem::find(bytes, field.as_bytes()).is_some()
}

/// Decodes at least these members.
pub(super) fn decode_part(wanted: &Projection, key: &str, bytes: &[u8]) -> Option<Object> {
    wanted.decode(bytes).or_else(|| decode(key, bytes))
}

fn decode(key: &str, bytes: &[u8]) -> Option<Object> {
    if bytes.starts_with(value::PROTOBUF_PREFIX) {
        return encoding::decode_stored_protobuf(Schema::builtin(), key.as_bytes(), bytes).ok();
    }
    mainstay_kube_base::depth::decode(key.as_bytes(), bytes, 0).ok()
}

/// The metadata that the garbage collector needs.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Metadata {
    pub uid: Option<String>,
    pub owner_references: Option<Vec<OwnerReference>>,
    pub finalizers: Option<Vec<String>>,
    pub deletion_timestamp: Option<String>,
}

/// A reference to an owner.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct OwnerReference {
    pub api_version: String,
    pub kind: String,
    pub name: String,
    pub uid: String,
    pub block_owner_deletion: Option<bool>,
}

impl Metadata {
    /// Reads the metadata of a stored value, without decoding the rest if possible.
    pub fn read(key: &str, bytes: &[u8]) -> Option<Metadata> {
        const METADATA: Projection = Projection(&[
            ("uid", WHOLE),
            ("ownerReferences", WHOLE),
            ("finalizers", WHOLE),
            ("deletionTimestamp", WHOLE),
        ]);
        Metadata::of(&decode_part(&Projection(&[("metadata", METADATA)]), key, bytes)?)
    }

    pub fn of(object: &Object) -> Option<Metadata> {
        let metadata = object.get("metadata").cloned().unwrap_or(Value::Null);
        mainstay_json::from_value(metadata).ok()
    }

    pub fn owners(&self) -> &[OwnerReference] {
        self.owner_references.as_deref().unwrap_or_default()
    }

    pub fn is_terminating(&self) -> bool {
        self.deletion_timestamp.is_some()
    }

    pub(crate) fn has_finalizer(&self, name: &str) -> bool {
        self.finalizers.as_ref().is_some_and(|all| all.iter().any(|one| one == name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metadata_is_read_from_the_front() {
        for bytes in [
            r#"{"kind":"Pod","apiVersion":"v1","metadata":{"name":"p","uid":"u","finalizers":["f"],"ownerReferences":[{"uid":"o","controller":true}]},"spec":{broken"#,
            r#"{"spec":{"metadata":{}},"metadata":{"uid":"u","finalizers":["f"],"ownerReferences":[{"uid":"o"}]}}"#,
        ] {
            let metadata =
                Metadata::read("/registry/pods/a/p", bytes.as_bytes()).expect("metadata");
            assert_eq!(metadata.uid.as_deref(), Some("u"));
            assert_eq!(metadata.owners()[0].uid, "o");
            assert!(metadata.has_finalizer("f") && !metadata.is_terminating());
        }
        assert!(Metadata::read("/registry/pods/a/p", b"{").is_none());
    }

    /// Every combination of optional members, among text that resembles them.
    #[test]
    fn own_encoding_is_read_as_its_tree_is() {
        use mainstay_json::json;
        let decoy =
            json!({"deletionTimestamp": "],\"name\":\"}", "ownerReferences": "\\", "uid": "x"});
        let optional = [
            ("annotations", decoy.clone()),
            ("deletionGracePeriodSeconds", json!(30)),
            ("deletionTimestamp", json!("t")),
            ("finalizers", json!(["f"])),
            ("labels", decoy.clone()),
            (
                "managedFields",
                json!([{"fieldsV1": {"f:ownerReferences": [], "name": "x"}, "manager": "],\"name\":\""}]),
            ),
            ("ownerReferences", json!([{"name": "o", "uid": "o"}])),
        ];
        for chosen in 0..1 << optional.len() {
            let Value::Object(mut pod) = json!({
                "kind": "Pod", "apiVersion": "v1",
                "metadata": {"creationTimestamp": "t", "name": "p", "uid": "u"},
                "spec": {"args": [], "name": "c", "ownerReferences": [{"uid": "x"}]},
            }) else {
                unreachable!()
            };
            let members = optional.iter().enumerate().filter(|(bit, _)| chosen >> bit & 1 == 1);
            for (_, (name, member)) in members {
                mainstay_machinery::object::metadata_mut(&mut pod).insert(*name, member.clone());
            }
            let bytes = value::encode(&pod);
            let expected = Metadata::of(&pod).unwrap();
            let read = Metadata::read("/registry/pods/a/p", &bytes).unwrap();
            assert_eq!(format!("{read:?}"), format!("{expected:?}"));
        }
    }

    #[test]
    fn keys_are_taken_apart() {
        let event = WatchEvent::read(b"/registry/pods/a/p", None, None).expect("an object's key");
        assert_eq!((event.resource, event.about, event.namespace()), ("pods", "a/p", "a"));
        for key in ["/registry/services/specs/a/s", "/registry/b.example.com/things/a/t"] {
            assert_eq!(WatchEvent::read(key.as_bytes(), None, None).unwrap().namespace(), "a");
        }
        assert!(WatchEvent::read(b"compact_rev_key", None, None).is_none());
    }

    #[test]
    fn heartbeats_keep_ownership_and_changes_of_owners_do_not() {
        let lease = |metadata: &str, time: u8| {
            Bytes::from(format!(
                r#"{{"kind":"Lease","metadata":{{{metadata}}},"spec":{{"renewTime":"{time}"}}}}"#
            ))
        };
        let first = r#""ownerReferences":[{"uid":"1"}]"#;
        let second = r#""ownerReferences":[{"uid":"2"}]"#;
        for (old, new, expected) in [
            ("", "", true),
            (first, first, true),
            (first, second, false),
            ("", first, false),
            (first, "", false),
            ("", r#""deletionTimestamp":"t""#, false),
        ] {
            let old = lease(old, 1);
            let new = lease(new, 2);
            let event = WatchEvent::read(b"/registry/leases/a/l", Some(&new), Some(&old)).unwrap();
            assert_eq!(event.keeps_ownership(), expected, "{old:?} {new:?}");
        }
    }
}
