//! Copies the custom resources of one executor's catalog to another's.

use std::collections::HashMap;

use super::{Catalog, Entry};

/// What the copy has.
#[derive(Default)]
pub(crate) struct Mirror {
    generation: u64,
    /// The resourceVersion of each definition.
    versions: HashMap<String, String>,
}

/// What the copy lacks.
pub(crate) struct Changes {
    removed: Vec<String>,
    /// Names, resourceVersions and resources.
    changed: Vec<(String, String, Vec<Entry>)>,
}

impl Mirror {
    /// The changes of `original` since the last call, which must all be applied, in order.
    pub(crate) fn follow(&mut self, original: &Catalog) -> Option<Changes> {
        if std::mem::replace(&mut self.generation, original.generation()) == self.generation {
            return None;
        }
        let definitions = &original.custom.borrow().definitions;
        let removed = self.versions.extract_if(|name, _| !definitions.contains_key(name));
        let (removed, mut changed) = (removed.map(|(name, _)| name).collect(), Vec::new());
        for (name, definition) in definitions {
            if self.versions.get(name) != Some(&definition.version) {
                self.versions.insert(name.clone(), definition.version.clone());
                let entries = definition.entries.iter().map(|entry| entry.detached()).collect();
                changed.push((name.clone(), definition.version.clone(), entries));
            }
        }
        Some(Changes { removed, changed })
    }
}

impl Changes {
    pub(crate) fn apply_to(self, copy: &Catalog) {
        self.removed.iter().for_each(|name| copy.remove_definition(name));
        for (name, version, entries) in self.changed {
            copy.set_entries(&name, &version, entries);
        }
    }
}
