//! Finds the objects that cannot be decrypted or decoded, for the gate `AllowUnsafeMalformedObjectDeletion`.

use http::StatusCode;
use mainstay_json::json;
use mainstay_kube_base::catalog::{Catalog, Target};
use mainstay_kube_base::limits::LIST_CHUNK_RECORDS;
use mainstay_kube_base::storage::{
    PageItem, StorageError, Stored, Unreadable, corruption, storage_error,
};
use mainstay_machinery::feature;
use mainstay_machinery::object::into_object;
use mainstay_machinery::status::ApiError;
use mainstay_resources::changes::CORRUPT_OBJECT_DETAILS;
use mainstay_runtime::pacer::Pacer;

use super::ObjectReader;
use crate::limits::LISTED_CORRUPT_OBJECTS;

/// How a server with this catalog reports a value that it cannot read.
pub(crate) fn reporting(catalog: &Catalog) -> Unreadable {
    if catalog.gates.has(feature!(AllowUnsafeMalformedObjectDeletion)) {
        Unreadable::AsCorruptObject
    } else {
        Unreadable::AsFailure
    }
}

impl ObjectReader {
    /// The record of an object as it is stored, if it exists and is corrupt.
    pub(crate) async fn find_corrupt(&self, target: &Target) -> Result<Option<Stored>, ApiError> {
        let key = target.key();
        let (found, _) =
            self.storage.undecoded().get(key.as_bytes()).await.map_err(storage_error)?;
        let Some(record) = found else { return Ok(None) };
        let opened = self.storage.open(record.clone()).await;
        // Such as a value that is intact, and compressed with an unknown algorithm.
        if let Err(error @ StorageError::Untransformable(_)) = opened {
            return Err(storage_error(error));
        }
        let is_readable =
            opened.is_ok_and(|one| self.decode_stored(&one.key, &one.value, one.revision).is_ok());
        Ok((!is_readable).then_some(record))
    }

    /// Replaces the error of a list that met a corrupt object by one that names all of them.
    pub(crate) async fn explain_list_error(&self, target: &Target, error: ApiError) -> ApiError {
        if corruption(&error).is_none() {
            return error;
        }
        match Box::pin(self.corrupt_objects(target)).await {
            Ok(found) if !found.is_empty() => list_error(target, &found),
            _ => error,
        }
    }

    /// The keys and causes of the corrupt objects of a list: one more than are reported, at most.
    async fn corrupt_objects(&self, target: &Target) -> Result<Vec<(String, String)>, ApiError> {
        let directory = target.entry.directory(&target.namespace).into_bytes();
        // A user may be allowed to list only this name.
        let name = format!("/{}", target.name);
        let is_listed =
            |one: &PageItem| target.name.is_empty() || one.key().ends_with(name.as_bytes());
        let mut start = directory.clone();
        let mut revision = 0;
        let mut found = Vec::new();
        loop {
            let reading =
                self.storage.undecoded().range(&directory, &start, LIST_CHUNK_RECORDS, revision);
            let page = reading.await.map_err(storage_error)?;
            let next = page.next_key();
            let mut pacer = Pacer::default();
            for record in page.items.into_iter().filter(is_listed).map(PageItem::into_stored) {
                pacer.step(record.value.len()).await;
                let key = record.key.clone();
                let Err(error) = self.storage.open(record).await else { continue };
                let error = storage_error(error);
                let Some(cause) = corruption(&error) else { continue };
                found.push((String::from_utf8_lossy(&key).into_owned(), cause.to_owned()));
                if found.len() > LISTED_CORRUPT_OBJECTS {
                    return Ok(found);
                }
            }
            let Some(next) = next else { return Ok(found) };
            start = next;
            if revision == 0 {
                revision = page.revision;
            }
        }
    }
}

fn list_error(target: &Target, found: &[(String, String)]) -> ApiError {
    let mut causes = Vec::new();
    for (key, cause) in found.iter().take(LISTED_CORRUPT_OBJECTS) {
        let key = key.as_str();
        let cause = cause.as_str();
        causes.push(json!({"reason": "UnexpectedServerResponse", "message": cause, "field": key}));
    }
    if found.len() > LISTED_CORRUPT_OBJECTS {
        let message = "too many errors, the list is truncated";
        causes.push(json!({"reason": "FieldValueTooMany", "message": message}));
    }
    let resource = target.resource();
    let mut details = into_object(json!({"name": "list", "kind": resource.kind}));
    if !resource.group.is_empty() {
        details.insert("group", resource.group.into());
    }
    details.insert("causes", causes.into());
    let mut message =
        format!("failed to read one or more {} from the storage", resource.qualified());
    if let Some((_, cause)) =
        found.first().filter(|_| target.entry.features.includes(CORRUPT_OBJECT_DETAILS))
    {
        message += &format!(": {cause}");
        if found.len() > 1 {
            message += &format!(" (and {} more)", found.len().min(LISTED_CORRUPT_OBJECTS) - 1);
        }
    }
    ApiError::new(StatusCode::INTERNAL_SERVER_ERROR, "StorageReadError", message)
        .with_details(details)
}
