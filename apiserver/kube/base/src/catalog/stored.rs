//! Each stored resource once, in however many groups and versions it is served.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::{Catalog, Entry, Target};
use crate::storage::keys;

impl Catalog {
    /// One entry for each stored resource that is served in any version.
    pub fn stored(&self) -> Vec<Rc<Entry>> {
        let all = self.all();
        let prefixes: BTreeSet<&str> =
            all.iter().map(|entry| entry.resource.storage_prefix.as_str()).collect();
        prefixes.into_iter().filter_map(|prefix| self.stored_at(prefix)).collect()
    }

    /// A built-in resource in its storage version if that is served, and otherwise the preferred version.
    fn stored_at(&self, prefix: &str) -> Option<Rc<Entry>> {
        let versions = self
            .ordered
            .iter()
            .filter(|entry| entry.resource.stored && entry.resource.storage_prefix == prefix);
        let builtin = versions.min_by_key(|entry| entry.api_version != entry.stored_api_version);
        builtin.cloned().or_else(|| self.custom_of(&Catalog::definition_name(prefix)?))
    }

    /// The CRD whose objects would have this storage prefix.
    pub fn definition_name(prefix: &str) -> Option<String> {
        let (group, plural) = prefix.split_once('/')?;
        group.contains('.').then(|| format!("{plural}.{group}"))
    }

    /// The object at a storage key, or `None` if no served resource owns it.
    pub fn target_of_key(&self, key: &str) -> Option<Target> {
        let keys::ObjectKey { storage_prefix, namespace, name } = keys::parse(key)?;
        let entry = self
            .stored_at(storage_prefix)
            .filter(|entry| entry.resource.namespaced != namespace.is_empty())?;
        Some(Target {
            entry,
            namespace: namespace.into(),
            name: name.into(),
            subresource: "".into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::schema::Schema;

    use super::*;

    #[test]
    fn the_key_of_every_kind_is_parsed() {
        for row in Schema::builtin().resources().iter().filter(|row| row.stored) {
            let storage_prefix = row.storage_prefix.as_str();
            let namespace = if row.namespaced { "n" } else { "" };
            let key = keys::object(storage_prefix, namespace, "a.b");
            assert_eq!(
                keys::parse(&key),
                Some(keys::ObjectKey { storage_prefix, namespace, name: "a.b" })
            );
        }
    }
}
