//! Converts the objects that kube-apiserver stored as protobuf before a client asks for them, so that the
//! first list after a migration or a restart costs no more than later ones. The store is not changed.

use mainstay_kube_base::interruption::is_large;
use mainstay_kube_base::limits::LIST_CHUNK_RECORDS;
use mainstay_kube_base::storage::{Storage, StorageError};
use mainstay_machinery::value::PROTOBUF_PREFIX;
use mainstay_runtime::pacer::Pacer;
use mainstay_runtime::timer;

use super::ObjectReader;
use super::selectable::SelectableFields;
use crate::limits::{EARLY_CONVERSION_INTERVAL, EARLY_CONVERSION_SHARE};

impl ObjectReader {
    /// Runs on one core. An external etcd is left alone, because all its data would have to be fetched.
    pub(crate) async fn keep_imported_converted(&self) {
        let raw = self.storage.undecoded();
        let Some(versions) = self.storage.versions().filter(|_| raw.properties().has_local_reads)
        else {
            return;
        };
        loop {
            let room_bytes = versions.limit_bytes() / EARLY_CONVERSION_SHARE;
            if let Err(error) = self.convert_imported(raw, room_bytes).await {
                tracing::debug!("cannot search for imported objects: {error}");
            }
            timer::sleep(EARLY_CONVERSION_INTERVAL).await;
        }
    }

    /// Passes over Events, which are rarely read, and objects that would hold the core for long.
    async fn convert_imported(
        &self,
        raw: &dyn Storage,
        mut room_bytes: usize,
    ) -> Result<(), StorageError> {
        let mut entries = self.catalog.stored();
        entries.retain(|entry| entry.custom.is_none() && !entry.kind.storage.expires);
        for entry in entries {
            let directory = entry.directory("").into_bytes();
            let mut next = Some(directory.clone());
            while let Some(start) = next {
                let page = raw.range_recent(&directory, &start, LIST_CHUNK_RECORDS, 0).await?;
                let mut pacer = Pacer::default();
                for item in &page.items {
                    if room_bytes == 0 {
                        return Ok(());
                    }
                    pacer.step(0).await;
                    let stored = &item.load();
                    if stored.value.starts_with(PROTOBUF_PREFIX)
                        && !is_large(&stored.value)
                        && let Some(value) = self.storage.open_early(stored)
                    {
                        let object =
                            SelectableFields::new(stored.key.clone(), value, stored.revision);
                        let bytes =
                            object.value.len() + object.keep_fields(self, &entry).unwrap_or(0);
                        room_bytes = room_bytes.saturating_sub(bytes);
                    }
                }
                next = page.next_key();
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::rc::Rc;

    use bytes::Bytes;
    use mainstay_json::json;
    use mainstay_machinery::request::negotiation::Encoding;
    use mainstay_machinery::schema::Schema;

    use super::*;
    use crate::reader::{corrupt, normalize};
    use crate::registry::tests::World;
    use mainstay_kube_base::catalog::Catalog;
    use mainstay_kube_base::encoding::encode_value;
    use mainstay_kube_base::storage::cache::Fault;
    use mainstay_kube_base::storage::memory::Memory;
    use mainstay_kube_base::storage::{Codec, Normalize, Write};
    use mainstay_test_support::wait::done;

    #[test]
    fn imported_objects_are_converted_once_and_within_their_room() {
        let raw = Rc::new(Memory::default());
        let catalog = Catalog::new(Schema::builtin());
        let conversions = Rc::new(Cell::new(0));
        let normalize = normalize::normalizer(&catalog, "IPv4");
        let count = conversions.clone();
        let counting: Normalize = Box::new(move |key, value| {
            count.set(count.get() + usize::from(key.starts_with(b"/registry/pods/")));
            normalize(key, value)
        });
        let codec = Codec::wrap(
            raw.clone(),
            None,
            Some(counting),
            Default::default(),
            corrupt::reporting(&catalog),
        );
        let world = World::on(Rc::new(codec));
        let reader = &world.0.reader;
        let storage = &*world.0.reader.storage;
        let put = |key: String, value| {
            done(raw.write(Write {
                key: key.into(),
                expected_revision: 0,
                value: Some(value),
                ttl_seconds: 0,
            }))
            .unwrap();
        };
        put("/registry/configmaps/ns/damaged".to_owned(), Bytes::from_static(b"k8s\0\xff"));
        for number in 0..=LIST_CHUNK_RECORDS {
            let pod = json!({"kind": "Pod", "apiVersion": "v1", "metadata": {"name": format!("p{number}")},
                "spec": {"hostNetwork": true}, "status": {"phase": "Running"}});
            put(
                format!("/registry/pods/ns/p{number}"),
                encode_value(&pod, Encoding::Protobuf, false),
            );
        }
        for (room_bytes, expected) in [(0, 0), (1, 1), (1, 0), (usize::MAX, LIST_CHUNK_RECORDS)] {
            done(reader.convert_imported(&*raw, room_bytes)).unwrap();
            assert_eq!(conversions.take(), expected);
        }
        let page = done(storage.range(b"/registry/pods/", b"", 10, 0)).unwrap();
        let pod = &page.items[9].load();
        assert!(pod.value.starts_with(b"{\"kind\":\"Pod\"") && !pod.stale);
        assert_eq!(conversions.get(), 0);
        // The fields of that revision, and of no other, are known without the object's text.
        let entry = world.target("", "pods", "").entry;
        let tree = reader.decode(&entry, pod).unwrap();
        for field in &entry.resource.field_selectors {
            let read = |revision| {
                let blank = SelectableFields::new(
                    pod.key.clone(),
                    vec![b' '; pod.value.len()].into(),
                    revision,
                );
                blank.load_kept(reader, &entry, field);
                blank.field_text(reader, &entry, field).ok().map(String::from)
            };
            assert_eq!(read(pod.revision), Some(entry.kind.field_value(&tree, field)));
            assert_eq!(read(pod.revision + 1), None);
        }
        // Only an object that somebody reads makes the server unready.
        done(storage.versions().unwrap().check(storage, Fault::Decoding)).unwrap();
    }
}
