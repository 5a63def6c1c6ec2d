//! Brings the values that another writer stored, such as a kube-apiserver or `etcdctl put`, into the form
//! in which this server would have stored them.

use std::collections::HashMap;
use std::rc::Rc;

use mainstay_encryption::providers::ENCRYPTED;
use mainstay_json::Value;
use mainstay_kube_base::catalog::{Catalog, Entry};
use mainstay_kube_base::crd::metadata_repair;
use mainstay_kube_base::encoding::decode_stored_protobuf;
use mainstay_kube_base::storage::{Normalize, keys};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::Schema;
use mainstay_machinery::value;

/// `family` is the cluster's first IP family.
pub(crate) fn normalizer(catalog: &Catalog, family: &'static str) -> Normalize {
    let mut entries = HashMap::<Vec<u8>, Rc<Entry>>::new();
    for entry in catalog.entries().iter().filter(|entry| entry.resource.stored) {
        let chosen = entries.entry(entry.directory("").into_bytes()).or_insert(entry.clone());
        if entry.api_version == entry.stored_api_version() {
            *chosen = entry.clone();
        }
    }
    Box::new(move |key, bytes| {
        let directory = &key[..keys::resource_prefix_len(keys::ROOT, key)];
        if let Some(entry) = entries.get(directory) {
            let mut object = entry.from_stored(decode(key, bytes)?);
            (entry.kind.storage.complete)(&mut object, family);
            return Ok(Some(value::encode(&entry.to_stored(entry.completed(object))).into()));
        }
        let is_custom = directory.ends_with(b"/") && directory.contains(&b'.');
        if !is_custom {
            return Ok(None);
        }
        // A custom object is defaulted and pruned by its current definition whenever it is decoded. With
        // `kind` first it might be sent without that.
        let mut object = decode(key, bytes)?;
        object::metadata_mut(&mut object).remove("resourceVersion");
        let found = object.clone();
        metadata_repair::repair_root(&mut object);
        let is_rewritten = bytes.starts_with(b"{\"kind\":") || object != found;
        Ok(is_rewritten.then(|| Value::Object(object).to_string().into_bytes()))
    })
}

fn decode(key: &[u8], bytes: &[u8]) -> Result<Object, String> {
    if bytes.starts_with(ENCRYPTED) {
        let key = String::from_utf8_lossy(key).into_owned();
        let why = "it is encrypted, and --encryption-provider-config is not set".to_owned();
        return Err(value::ValueError::Malformed { key, why }.to_string());
    }
    if bytes.starts_with(value::PROTOBUF_PREFIX) {
        decode_stored_protobuf(Schema::builtin(), key, bytes)
    } else {
        mainstay_kube_base::depth::decode(key, bytes, 0).map_err(|error| error.to_string())
    }
}
