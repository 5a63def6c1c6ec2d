//! Ends the watches of a custom resource when its definition changes, so that their clients resume with
//! the new schema.

use std::rc::Rc;

use crate::limits::REMOVED_DEFINITION_GRACE;
use mainstay_kube_base::catalog::{Catalog, Entry};
use mainstay_runtime::timer;

use crate::reader::ObjectReader;

/// Whether the resource is still served, but by a definition with another spec.
pub(super) fn has_changed(catalog: &Catalog, entry: &Entry) -> bool {
    let (Some(custom), row) = (&entry.custom, &entry.resource) else { return false };
    catalog.find(&row.group, &row.version, &row.plural).is_some_and(|current| {
        !current.custom.as_ref().is_some_and(|own| own.schema.is_of_same_spec(&custom.schema))
    })
}

/// Resolves when the definition's spec has changed, or shortly after the resource has ceased to be served.
pub(super) async fn outdated(reader: Rc<ObjectReader>, entry: Rc<Entry>) {
    let catalog = &reader.catalog;
    let row = &entry.resource;
    let name = format!("{}.{}", row.plural, row.group);
    while !has_changed(catalog, &entry) {
        let is_served = catalog.find(&row.group, &row.version, &row.plural).is_some();
        match catalog.replacement_of(&name).filter(|_| is_served) {
            Some(replacement) => replacement.requested().await,
            None => return timer::sleep(REMOVED_DEFINITION_GRACE).await,
        }
    }
}
