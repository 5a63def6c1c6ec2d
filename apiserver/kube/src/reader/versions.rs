//! Converts stored objects to the requested version, through a webhook where a custom resource has
//! one. Later steps treat the result as the stored bytes.

use bytes::Bytes;
use mainstay_json::parser::glance_at_text;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_machinery::{object, value};

use super::ObjectReader;
use crate::catalog::Entry;
use crate::crd::conversion::Conversion;
use crate::encoding;
use crate::limits::{CONVERSION_BYTES, DEFAULTS_BYTES, REMOTE_JSON_BYTES};
use crate::lister::Read;
use crate::storage::Stored;

impl ObjectReader {
    /// Converts stored values to the version of `entry`. Does nothing without a webhook.
    pub(crate) async fn bring_to_version(
        &self,
        entry: &Entry,
        values: Vec<&mut Bytes>,
    ) -> Result<(), ApiError> {
        self.bring_to_version_for(Read::Local, entry, values).await
    }

    /// A webhook can be upgraded without a change of the definition, so a quorum read uses no earlier
    /// result, and replaces it.
    async fn bring_to_version_for(
        &self,
        read: Read,
        entry: &Entry,
        mut values: Vec<&mut Bytes>,
    ) -> Result<(), ApiError> {
        let Some(conversion) = entry.conversion() else { return Ok(()) };
        values.iter_mut().try_for_each(|stored| complete_unconverted(entry, stored))?;
        let as_it_is = format!(
            "{{\"kind\":\"{}\",\"apiVersion\":\"{}\",",
            entry.resource.kind, entry.api_version
        );
        let values = values.into_iter().filter(|stored| !stored.starts_with(as_it_is.as_bytes()));
        let Some(versions) = self.storage.versions() else {
            return self.convert_values(conversion, entry, values).await;
        };
        let uid = |value: &[u8]| {
            Bytes::copy_from_slice(glance_at_text(value, ["metadata", "uid"]).unwrap_or(value))
        };
        let mut values: Vec<_> = values.map(|value| (uid(value), value)).collect();
        let convert =
            async |values: &mut [Bytes]| self.convert_values(conversion, entry, values).await;
        let recipe = versions.recipe(entry.identity());
        match read {
            Read::Local => Box::pin(versions.convert(recipe, values, convert)).await,
            Read::Quorum => {
                Box::pin(versions.convert_and_cache(recipe, &mut values, &convert)).await
            }
        }
    }

    async fn convert_values(
        &self,
        conversion: &Conversion,
        entry: &Entry,
        values: impl IntoIterator<Item = &mut Bytes>,
    ) -> Result<(), ApiError> {
        let mut waiting: Vec<(&mut Bytes, Object)> = Vec::new();
        let mut bytes = 0;
        for stored in values {
            let decoded = crate::depth::decode(b"", stored, 0);
            let mut object = decoded.map_err(|error| ApiError::internal(error.to_string()))?;
            object::metadata_mut(&mut object).remove("resourceVersion");
            if object::text(&object, "apiVersion") == entry.api_version {
                continue;
            }
            // Batches are bounded so that the webhook's response stays within its limit.
            if bytes + stored.len() > CONVERSION_BYTES {
                let full = std::mem::take(&mut waiting);
                convert_stored(self, conversion, entry, full).await?;
                bytes = 0;
            }
            entry.custom.iter().for_each(|custom| custom.complete_stored(&mut object));
            bytes += stored.len();
            waiting.push((stored, object));
        }
        convert_stored(self, conversion, entry, waiting).await
    }

    /// Converts one stored record.
    pub(crate) async fn in_version(
        &self,
        entry: &Entry,
        mut stored: Stored,
        read: Read,
    ) -> Result<Stored, ApiError> {
        // An update moves a custom object to the storage version even if it changes nothing else.
        stored.stale |= entry.custom.is_some() && is_in_other_version(entry, &stored.value);
        if entry.conversion().is_some() {
            self.bring_to_version_for(read, entry, vec![&mut stored.value]).await?;
        }
        Ok(stored)
    }

    /// The bytes to store for an object of `entry`.
    pub(crate) async fn encode(&self, entry: &Entry, object: &Object) -> Result<Bytes, ApiError> {
        let stored_version = entry.stored_api_version();
        let converted;
        let object = match entry.conversion().filter(|_| entry.api_version != stored_version) {
            Some(conversion) => {
                converted = convert_one(self, conversion, object.clone(), stored_version).await?;
                &converted
            }
            None => object,
        };
        encode_converted(entry, object, self.storage.is_embedded())
    }

    /// Converts an object between two versions of its resource. A webhook's result gets no defaults.
    pub(crate) async fn convert(
        &self,
        from: &Entry,
        to: &Entry,
        object: Object,
    ) -> Result<Object, ApiError> {
        match (&from.custom, from.conversion()) {
            (Some(custom), Some(conversion)) if from.api_version != to.api_version => {
                let mut converted = convert_one(self, conversion, object, &to.api_version).await?;
                custom.write_stored(&mut converted, &to.api_version);
                Ok(converted)
            }
            (Some(_), _) => Ok(to.from_stored(object)),
            (None, _) => Ok(to.from_stored(from.to_stored(object))),
        }
    }
}

async fn convert_one(
    reader: &ObjectReader,
    conversion: &Conversion,
    object: Object,
    api_version: &str,
) -> Result<Object, ApiError> {
    // Boxed, because the webhook call is a large future.
    let converted = Box::pin(conversion.call(reader, vec![object], api_version)).await?;
    converted.into_iter().next().ok_or_else(|| ApiError::internal("no objects returned"))
}

async fn convert_stored(
    reader: &ObjectReader,
    conversion: &Conversion,
    entry: &Entry,
    waiting: Vec<(&mut Bytes, Object)>,
) -> Result<(), ApiError> {
    let (slots, objects): (Vec<&mut Bytes>, Vec<Object>) = waiting.into_iter().unzip();
    let converting = conversion.call(reader, objects, &entry.api_version);
    let converted = Box::pin(converting).await?;
    for (slot, object) in slots.into_iter().zip(converted) {
        *slot = value::encode(&object);
    }
    Ok(())
}

/// Defaults an object that is still stored in the requested version, although that is no longer the
/// storage version. Decoding cannot tell it from one that a webhook has converted.
fn complete_unconverted(entry: &Entry, stored: &mut Bytes) -> Result<(), ApiError> {
    let Some(custom) = entry.custom.as_ref().filter(|custom| custom.has_defaults) else {
        return Ok(());
    };
    if entry.is_converted_to_store() && is_in_other_version(entry, stored) {
        let decoded = crate::depth::decode(b"", stored, 0);
        let mut object = decoded.map_err(|error| ApiError::internal(error.to_string()))?;
        if object::text(&object, "apiVersion") == entry.api_version {
            custom.complete_stored(&mut object);
            *stored = value::encode(&object);
        }
    }
    Ok(())
}

fn is_in_other_version(entry: &Entry, value: &[u8]) -> bool {
    let text = glance_at_text(value, ["apiVersion"]);
    let name = text.and_then(|text| text.strip_prefix(b"\"")?.strip_suffix(b"\""));
    name.is_some_and(|name| name != entry.stored_api_version().as_bytes())
}

/// The bytes to store for an object that needs no conversion webhook.
fn encode_converted(entry: &Entry, object: &Object, is_embedded: bool) -> Result<Bytes, ApiError> {
    crate::depth::check(object)?;
    let is_stored_version = entry.api_version == entry.stored_api_version();
    let json = match is_stored_version {
        true => value::encode(object),
        false => value::encode(&entry.to_stored(object.clone())),
    };
    if json.len() > DEFAULTS_BYTES && lacks_defaults(entry, object) {
        return Err(
            ApiError::too_large(DEFAULTS_BYTES).prefixed("the schema's defaults add too much")
        );
    }
    // JSON's escapes and base64 can exceed a limit that kube-apiserver's protobuf stays within.
    if json.len() > REMOTE_JSON_BYTES && !is_embedded && is_stored_version {
        return Ok(encoding::smaller_as_protobuf(entry, object, json));
    }
    Ok(json)
}

/// Whether defaulting has stopped at its limit. That must not keep an object from being deleted.
fn lacks_defaults(entry: &Entry, object: &Object) -> bool {
    let Some(custom) = &entry.custom else { return false };
    if object::is_being_deleted(object) || object::text(object, "apiVersion") != entry.api_version {
        return false;
    }
    let mut completed = object.clone();
    custom.complete(&mut completed);
    completed != *object
}
