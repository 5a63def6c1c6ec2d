//! Checks a label that an object needs on its namespace.

use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, FieldError};
use mainstay_resources::kind::RequiredLabel;

use crate::reader::ObjectReader;

/// Returns the label's error if the namespace of `object` lacks it.
pub(crate) async fn check(
    reader: &ObjectReader,
    object: &Object,
    RequiredLabel { name, error }: RequiredLabel,
) -> Result<Option<FieldError>, ApiError> {
    let is_labelled =
        |namespace: &Object| object::text_at(namespace, &["metadata", "labels", name]) == "true";
    let Some(entry) = reader.catalog.entry("", "v1", "namespaces") else { return Ok(Some(error)) };
    let found = reader.lister().find_if(entry, "", object::namespace(object), is_labelled).await?;
    Ok((!found.as_deref().is_some_and(is_labelled)).then_some(error))
}
