//! Copies the custom resources of one executor's catalog to another's.

use std::collections::HashMap;

use mainstay_runtime::cache::Holding;

use super::{Catalog, Entry, OWNER};

/// What the copy has.
#[derive(Default)]
pub struct Mirror {
    generation: u64,
    /// The resourceVersion of each definition, and the memory of its copy.
    versions: HashMap<String, (String, Holding)>,
}

/// What the copy lacks.
pub struct Changes {
    removed: Vec<String>,
    /// Names, resourceVersions and resources.
    changed: Vec<(String, String, Vec<Entry>)>,
}

impl Mirror {
    /// The changes of `original` since the last call, which must all be applied, in order.
    pub fn follow(&mut self, original: &Catalog) -> Option<Changes> {
        if std::mem::replace(&mut self.generation, original.generation()) == self.generation {
            return None;
        }
        let definitions = &original.custom.borrow().definitions;
        let removed = self.versions.extract_if(|name, _| !definitions.contains_key(name));
        let removed = removed.map(|(name, _)| name).collect();
        let mut changed = Vec::new();
        for (name, definition) in definitions {
            if self.versions.get(name).is_none_or(|(known, _)| *known != definition.version) {
                let copy = || definition.entries.iter().map(|entry| entry.detached()).collect();
                let (entries, memory) = Holding::measure(OWNER, copy);
                self.versions.insert(name.clone(), (definition.version.clone(), memory));
                changed.push((name.clone(), definition.version.clone(), entries));
            }
        }
        Some(Changes { removed, changed })
    }
}

impl Changes {
    pub fn apply_to(self, copy: &Catalog) {
        self.removed.iter().for_each(|name| copy.remove_definition(name));
        for (name, version, entries) in self.changed {
            copy.set_entries(&name, &version, entries);
        }
    }
}
