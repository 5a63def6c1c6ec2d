//! Turns a stored Kubernetes object into YAML that `kubectl apply` accepts.

use mainstay_encryption::compression::decompress;
use mainstay_engine::Record;
use mainstay_json::Value;
use mainstay_machinery::codec::{protobuf, yaml_text};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::{GroupVersionKind, Schema};
use mainstay_machinery::value;

use crate::decryption::Decryptor;
use crate::failure::Failure;
use crate::report::note;

/// What the server sets, and refuses or ignores in a new object.
const SERVER_METADATA: [&str; 8] = [
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "generation",
    "managedFields",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// The labels with which a Job finds its pods by its uid.
const JOB_UID_LABELS: [&str; 2] = ["batch.kubernetes.io/controller-uid", "controller-uid"];

/// What `kubectl apply` can keep in its annotation.
const APPLIED_BYTES: usize = 256 << 10;

/// The object of `record`.
pub(crate) fn object_of(record: &Record, decryptor: &Decryptor<'_>) -> Result<Object, Failure> {
    let key = record.key().escape_ascii();
    let revision = record.mod_revision();
    let stored = decryptor
        .decrypt(record)
        .map_err(|reason| Failure::other(format!("{key} is encrypted: {reason}")))?;
    decode(record.key(), &stored).map_err(|reason| {
        Failure::other(format!(
            "{key} is not a Kubernetes object at revision {revision} ({reason}). -o value prints its \
             bytes"
        ))
    })
}

/// The manifest of `record`.
pub(super) fn yaml(record: &Record, decryptor: &Decryptor<'_>) -> Result<String, Failure> {
    let mut object = object_of(record, decryptor)?;
    if !object::list_at(&object, &["metadata", "ownerReferences"]).is_empty() {
        note(
            "ownerReferences are left out, since the object would be deleted again if its \
             owners are gone",
        );
    }
    make_applicable(&mut object);
    remove(
        &mut object,
        &["metadata", "annotations"],
        &["kubectl.kubernetes.io/last-applied-configuration"],
    );
    let object = Value::Object(object);
    if object.to_string().len() >= APPLIED_BYTES {
        note("the object is too large for `kubectl apply`; use `kubectl create -f -`");
    }
    Ok(yaml_text::write(&object))
}

fn decode(key: &[u8], stored: &[u8]) -> Result<Object, String> {
    let stored = decompress(stored).map_err(|error| error.to_string())?;
    let stored = &stored[..];
    if !stored.starts_with(value::PROTOBUF_PREFIX) {
        let object = value::decode(key, stored, 0).map_err(|_| "it is not a JSON object")?;
        return match object::text(&object, "kind") {
            "" => Err("it has no kind".to_owned()),
            _ => Ok(object),
        };
    }
    let protobuf::Envelope { meta, raw } = protobuf::open(stored).map_err(|it| it.to_string())?;
    let (group, version) = meta.api_version.split_once('/').unwrap_or(("", &meta.api_version));
    let group = group.to_owned();
    let version = version.to_owned();
    let kind = meta.kind.clone();
    let type_id = Schema::builtin().type_of_kind(&GroupVersionKind { group, version, kind });
    let type_id = type_id.ok_or_else(|| format!("its kind {:?} is unknown", meta.kind))?;
    let decoded = protobuf::decode_message(Schema::builtin(), type_id, raw);
    let mut object = object::into_object(decoded.map_err(|error| error.to_string())?);
    object.insert("kind", meta.kind.as_str().into());
    object.insert("apiVersion", meta.api_version.as_str().into());
    Ok(object)
}

/// Removes what belongs to the object's earlier life, and would get a new one refused or deleted.
pub(crate) fn make_applicable(object: &mut Object) {
    // Kubernetes' controllers derive a status again, while an operator may keep its only state there.
    let group = object::text(object, "apiVersion").split_once('/').map_or("", |(group, _)| group);
    if Schema::builtin().resources().iter().any(|resource| resource.group == group) {
        object.remove("status");
    }
    let generation = object::integer_at(object, &["metadata", "generation"]);
    object.get_mut("status").into_iter().for_each(|status| renumber_observed(status, generation));
    remove(object, &["metadata"], &SERVER_METADATA);
    remove(object, &["metadata"], &["ownerReferences"]);
    let annotations = ["metadata", "annotations"];
    if let Some(finalizers) =
        object::metadata_mut(object).get_mut("finalizers").and_then(Value::as_array_mut)
    {
        finalizers.retain(|name| !matches!(name.as_str(), Some("foregroundDeletion" | "orphan")));
    }
    let has_own_selector = object::at(object, &["spec", "manualSelector"]) == Some(&true.into());
    match (object::text(object, "apiVersion"), object::text(object, "kind")) {
        ("batch/v1", "Job") if !has_own_selector => {
            remove(object, &["spec"], &["selector"]);
            // A Job without labels gets those of its template again, with the new uid.
            if object::at(object, &["metadata", "labels"])
                == object::at(object, &["spec", "template", "metadata", "labels"])
            {
                remove(object, &["metadata"], &["labels"]);
            }
            remove(object, &["metadata", "labels"], &JOB_UID_LABELS);
            remove(object, &["spec", "template", "metadata", "labels"], &JOB_UID_LABELS);
        }
        ("v1", "Pod") => {
            // Admission derives the last three from classes that may have changed, and refuses other values.
            remove(
                object,
                &["spec"],
                &["ephemeralContainers", "overhead", "preemptionPolicy", "priority"],
            );
            let spec = object::map_mut(object, "spec");
            for field in ["affinity", "topologySpreadConstraints"] {
                spec.get_mut(field).into_iter().for_each(unmerge_label_keys);
            }
        }
        // The token names the old uids. The token controller issues a new one.
        ("v1", "Secret")
            if object::text(object, "type") == "kubernetes.io/service-account-token" =>
        {
            remove(object, &annotations, &["kubernetes.io/service-account.uid"]);
            remove(object, &["data"], &["token"]);
        }
        ("v1", "Namespace") => remove(object, &["spec"], &["finalizers"]),
        ("v1", "PersistentVolume") => {
            remove(object, &["spec", "claimRef"], &["resourceVersion", "uid"]);
        }
        ("v1", "PersistentVolumeClaim") => {
            remove(object, &annotations, &["pv.kubernetes.io/bind-completed"]);
        }
        _ => {}
    }
}

/// Makes each `observedGeneration` fit a new object: 1 if it was `current`, and otherwise 0. The parser
/// has bounded the depth.
fn renumber_observed(status: &mut Value, current: i64) {
    if let Some(elements) = status.as_array_mut() {
        return elements.iter_mut().for_each(|element| renumber_observed(element, current));
    }
    let Some(fields) = status.as_object_mut() else { return };
    if let Some(observed) = fields.get("observedGeneration").and_then(Value::as_i64) {
        fields.insert("observedGeneration", i64::from(observed == current).into());
    }
    fields.values_mut().for_each(|field| renumber_observed(field, current));
}

/// Removes the requirements that the server has added to selectors for `matchLabelKeys` and
/// `mismatchLabelKeys`, since it adds them again. The schema of a pod bounds the recursion.
fn unmerge_label_keys(value: &mut Value) {
    if let Some(elements) = value.as_array_mut() {
        return elements.iter_mut().for_each(unmerge_label_keys);
    }
    let Some(term) = value.as_object_mut() else { return };
    for (field, operator) in [("matchLabelKeys", "In"), ("mismatchLabelKeys", "NotIn")] {
        let keys = object::list_at(term, &[field]).to_vec();
        let selector = term.get_mut("labelSelector").and_then(Value::as_object_mut);
        let Some(requirements) =
            selector.and_then(|it| it.get_mut("matchExpressions")?.as_array_mut())
        else {
            continue;
        };
        for key in keys {
            let is_merged = |it: &Value| {
                it["key"] == key
                    && it["operator"] == operator
                    && it["values"].as_array().is_some_and(|values| values.len() == 1)
            };
            if let Some(position) = requirements.iter().rposition(is_merged) {
                requirements.remove(position);
            }
        }
    }
    term.values_mut().for_each(unmerge_label_keys);
}

/// Removes fields of the map at `path`, and maps on the path that this leaves empty.
pub(crate) fn remove(object: &mut Object, path: &[&str], names: &[&str]) {
    let Some((first, rest)) = path.split_first() else {
        return object.retain(|name, _| !names.contains(&name.as_str()));
    };
    let Some(inner) = object.get_mut(first).and_then(Value::as_object_mut) else { return };
    remove(inner, rest, names);
    if inner.is_empty() {
        object.remove(first);
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::codec::yaml;

    use super::*;

    /// What `yaml` prints for an object that is stored as protobuf, as kube-apiserver stores it.
    fn printed(kind: &str, fields: &str) -> String {
        let text = format!("{{apiVersion: v1, kind: {kind}, {fields}}}");
        let object = yaml::parse_untyped(text.as_bytes()).unwrap();
        let schema = Schema::builtin();
        let type_id = schema.type_named(&format!("io.k8s.api.core.v1.{kind}")).unwrap();
        let stored = protobuf::encode_object(schema, type_id, &object);
        yaml(&Record::new(b"/registry/a", &stored, 2, 2, 1, 0), &Decryptor::new(None)).unwrap()
    }

    #[test]
    fn a_compressed_object_is_read() {
        let stored = mainstay_test_support::compression::compressed(br#"{"kind":"Thing"}"#);
        assert_eq!(object::text(&decode(b"/registry/a", &stored).unwrap(), "kind"), "Thing");
    }

    #[test]
    fn what_belongs_to_the_deleted_object_is_left_out() {
        let metadata = "metadata: {name: a, uid: b, generation: 3, finalizers: [orphan, x/kept], \
                        deletionTimestamp: '2030-01-31T09:30:00Z'}";
        for (kind, fields, expected) in [
            ("ConfigMap", "data: {a: 'no'}", "data:\n  a: \"no\"\n"),
            ("Pod", "spec: {ephemeralContainers: [{name: gone}], hostname: h}", "  hostname: h\n"),
            (
                "PersistentVolume",
                "spec: {claimRef: {name: c, uid: gone}}",
                "claimRef:\n    name: c\n",
            ),
            ("Namespace", "status: {phase: gone}", "kind: Namespace\n"),
        ] {
            let text = printed(kind, &format!("{metadata}, {fields}"));
            assert!(text.contains("metadata:\n  finalizers:\n  - x/kept\n  name: a\n"), "{text}");
            assert!(
                text.contains(expected) && !text.contains("gone") && !text.contains("uid"),
                "{text}"
            );
        }
    }
}
