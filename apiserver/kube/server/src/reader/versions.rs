//! Converts stored objects to the requested version, through a webhook where a custom resource has
//! one. Later steps treat the result as the stored bytes.

use std::rc::Rc;

use bytes::Bytes;
use mainstay_json::parser::glance_at_text;
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::crd::conversion::Conversion;
use mainstay_kube_base::limits::DEFAULTS_BYTES;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, Origin};
use mainstay_machinery::value;
use mainstay_net::request::Purpose;
use mainstay_runtime::pacer::Pacer;

use super::ObjectReader;
use crate::limits::CONVERSION_BYTES;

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
        if entry.conversion().is_none() {
            return Ok(());
        }
        let mut pacer = Pacer::default();
        for stored in values.iter_mut().filter(|stored| lacks_own_defaults(entry, stored)) {
            let value = stored.clone();
            **stored = match pacer.attempt(value.len(), || completed(entry, &value)).await {
                Some(result) => result?,
                None => self.in_background(entry, move |_, entry| completed(entry, &value)).await?,
            };
        }
        let as_it_is = format!(
            "{{\"kind\":\"{}\",\"apiVersion\":\"{}\",",
            entry.resource.kind, entry.api_version
        );
        let values = values.into_iter().filter(|stored| !stored.starts_with(as_it_is.as_bytes()));
        let Some(versions) = self.storage.versions() else {
            return self.convert_values(entry, values).await;
        };
        let uid = |value: &[u8]| {
            Bytes::copy_from_slice(glance_at_text(value, ["metadata", "uid"]).unwrap_or(value))
        };
        let mut values: Vec<_> = values.map(|value| (uid(value), value)).collect();
        let convert = async |values: &mut [Bytes]| self.convert_values(entry, values).await;
        let recipe = versions.recipe(entry.identity());
        match read {
            Read::Local => Box::pin(versions.convert(recipe, values, convert)).await,
            Read::Quorum => {
                Box::pin(versions.convert_and_cache(recipe, &mut values, &convert)).await
            }
        }
    }

    /// Converts in batches, which get smaller until their memory is available.
    async fn convert_values(
        &self,
        entry: &Entry,
        values: impl IntoIterator<Item = &mut Bytes>,
    ) -> Result<(), ApiError> {
        let mut values = Vec::from_iter(values);
        let mut rest = &mut values[..];
        let mut batch_bytes = CONVERSION_BYTES;
        while !rest.is_empty() {
            let count = count_within(rest.iter().map(|value| value.len()), batch_bytes);
            let batch = Vec::from_iter(rest[..count].iter().map(|value| Bytes::clone(value)));
            let job = || {
                let entry = entry.detached();
                let batch = batch.clone();
                async move |reader: Rc<ObjectReader>| convert_batch(&reader, &entry, batch).await
            };
            let here = Box::pin(convert_batch(self, entry, batch.clone()));
            match Box::pin(self.run_placed(Purpose::Read, here, job)).await {
                Err(error)
                    if count > 1
                        && error.is_from(Origin::RequestLimit)
                        && error.code().is_client_error() =>
                {
                    batch_bytes = batch.iter().map(Bytes::len).sum::<usize>() / 2;
                }
                converted => {
                    rest.iter_mut().zip(converted?).for_each(|(slot, value)| **slot = value);
                    rest = &mut rest[count..];
                }
            }
        }
        Ok(())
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
        encode_converted(entry, object, self.storage.properties().limits_request_size)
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

/// How many of the first values have at most `bytes` together. The first always counts.
pub(super) fn count_within(lengths: impl Iterator<Item = usize>, bytes: usize) -> usize {
    let mut sum = 0;
    let fits = |(position, length): &(usize, usize)| {
        sum += length;
        sum <= bytes || *position == 0
    };
    lengths.enumerate().take_while(fits).count()
}

fn decode(stored: &[u8]) -> Result<Object, ApiError> {
    mainstay_kube_base::depth::decode(b"", stored, 0)
        .map_err(|error| ApiError::internal(error.to_string()))
}

/// Converts stored values with one call of the webhook.
async fn convert_batch(
    reader: &ObjectReader,
    entry: &Entry,
    mut values: Vec<Bytes>,
) -> Result<Vec<Bytes>, ApiError> {
    let Some(conversion) = entry.conversion() else { return Ok(values) };
    let mut slots = Vec::new();
    let mut objects = Vec::new();
    for stored in &mut values {
        let mut object = decode(stored)?;
        object::metadata_mut(&mut object).remove("resourceVersion");
        if object::text(&object, "apiVersion") != entry.api_version {
            entry.custom.iter().for_each(|custom| custom.complete_stored(&mut object));
            slots.push(stored);
            objects.push(object);
        }
    }
    let converted = Box::pin(conversion.call(reader, objects, &entry.api_version)).await?;
    for (slot, object) in slots.into_iter().zip(converted) {
        *slot = value::encode(&object);
    }
    Ok(values)
}

/// Whether an object may still be stored in the requested version, although that is no longer the storage
/// version. It needs defaults then, and decoding cannot tell it from one that a webhook has converted.
fn lacks_own_defaults(entry: &Entry, stored: &[u8]) -> bool {
    entry.custom.as_ref().is_some_and(|custom| custom.has_defaults)
        && entry.is_converted_to_store()
        && is_in_other_version(entry, stored)
}

fn completed(entry: &Entry, stored: &Bytes) -> Result<Bytes, ApiError> {
    let mut object = decode(stored)?;
    if object::text(&object, "apiVersion") != entry.api_version {
        return Ok(stored.clone());
    }
    entry.custom.iter().for_each(|custom| custom.complete_stored(&mut object));
    Ok(value::encode(&object))
}

fn is_in_other_version(entry: &Entry, value: &[u8]) -> bool {
    let text = glance_at_text(value, ["apiVersion"]);
    let name = text.and_then(|text| text.strip_prefix(b"\"")?.strip_suffix(b"\""));
    name.is_some_and(|name| name != entry.stored_api_version().as_bytes())
}

/// The bytes to store for an object that needs no conversion webhook.
fn encode_converted(
    entry: &Entry,
    object: &Object,
    has_size_limit: bool,
) -> Result<Bytes, ApiError> {
    mainstay_kube_base::depth::check(object)?;
    let json = if entry.api_version == entry.stored_api_version() {
        value::encode(object)
    } else {
        value::encode(&entry.to_stored(object.clone()))
    };
    if json.len() > DEFAULTS_BYTES && lacks_defaults(entry, object) {
        return Err(
            ApiError::too_large(DEFAULTS_BYTES).prefixed("the schema's defaults add too much")
        );
    }
    Ok(if has_size_limit { entry.fitting_etcd(object, json) } else { json })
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
