//! Conversion of custom objects between their stored and their served form.
//!
//! Defaults come from the schema of the version that an object is stored in. Pruning applies on
//! both sides of a conversion.

use mainstay_json::Value;
use mainstay_machinery::object::{self, Object};

use super::{CustomType, defaults, prune};

impl CustomType {
    /// Converts a stored object to this version, whose name is `api_version`. One that `is_complete` got
    /// the defaults of its own version before a webhook converted it, and gets no others.
    pub(crate) fn read_stored(&self, object: &mut Object, api_version: &str, is_complete: bool) {
        let stored = self.schema.tree_of(object::text(object, "apiVersion"));
        let own = self.schema.tree();
        let schema = stored.as_ref().unwrap_or(&own);
        self.prune(object, schema);
        if !is_complete {
            self.apply_defaults(object, schema);
        }
        if !std::sync::Arc::ptr_eq(schema, &own) {
            self.prune(object, &own);
        }
        object.insert("apiVersion", api_version.into());
    }

    /// Prunes and defaults a stored object in its own version, before a webhook converts it.
    pub fn complete_stored(&self, object: &mut Object) {
        if let Some(schema) = &self.schema.tree_of(object::text(object, "apiVersion")) {
            self.prune(object, schema);
            self.apply_defaults(object, schema);
        }
    }

    /// Converts an object of any version to the storage version, whose name is `api_version`.
    pub fn write_stored(&self, object: &mut Object, api_version: &str) {
        if let Some(schema) = &self.schema.tree_of(api_version) {
            self.prune(object, schema);
        }
        object.insert("apiVersion", api_version.into());
    }

    /// Whether bytes that are stored in this version equal what [`read_stored`] makes of them.
    ///
    /// [`read_stored`]: Self::read_stored
    pub fn is_served_as_stored(&self) -> bool {
        !self.has_defaults && !self.schema.has_changed()
    }

    pub(super) fn apply_defaults(&self, object: &mut Object, schema: &Value) {
        defaults::apply_to_fields(object, schema);
        // Only in the metadata of an embedded resource may a default have unknown fields.
        if self.has_defaults
            && self.schema.has_embedded()
            && !self.schema.preserves_unknown_fields()
        {
            prune::prune_root(object, schema, &mut Vec::new());
        }
    }

    fn prune(&self, object: &mut Object, schema: &Value) {
        if !self.schema.preserves_unknown_fields() {
            prune::prune_stored(object, schema);
            defaults::drop_null_fields(object, schema);
        }
    }
}
