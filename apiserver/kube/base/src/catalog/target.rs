//! What a request is about.

use std::rc::Rc;

use mainstay_json::Text;
use mainstay_machinery::status::{ApiError, Named};

use super::Entry;

/// Which object (or, with an empty name, which collection) a request is about.
#[derive(Clone)]
pub struct Target {
    pub entry: Rc<Entry>,
    /// Empty for cluster scope, and for all namespaces.
    pub namespace: Text,
    pub name: Text,
    pub subresource: Text,
}

impl Target {
    /// Whether a write may compile a schema, patterns or CEL expressions.
    pub fn may_compile(&self) -> bool {
        match &self.entry.custom {
            Some(custom) => custom.schema.is_slow_to_compile(),
            None => self.entry.kind.compiles && self.subresource.is_empty(),
        }
    }

    /// Compiles all of a custom resource's schema, so that later writes need not.
    pub fn compile(&self) {
        self.entry.custom.iter().for_each(|custom| custom.schema.compile(&self.entry.features));
    }

    pub fn key(&self) -> String {
        self.entry.key(&self.namespace, &self.name)
    }

    pub fn resource(&self) -> Named<'_> {
        self.entry.named_resource()
    }

    pub fn not_found(&self) -> ApiError {
        ApiError::not_found(self.resource(), &self.name)
    }
}
