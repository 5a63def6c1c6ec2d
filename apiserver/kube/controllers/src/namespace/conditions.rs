//! The status conditions of a terminating namespace.

use std::collections::BTreeMap;

use crate::limits::NAMED_FINALIZERS;
use mainstay_json::{Value, json};
use mainstay_machinery::object::{self, Object};

/// What is left in a namespace.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Remaining {
    /// How many objects there are, by `resource.group`.
    pub objects: BTreeMap<String, usize>,
    /// How many objects each finalizer holds.
    pub finalizers: BTreeMap<String, usize>,
    /// Why something could not be deleted.
    pub errors: Vec<String>,
}

impl Remaining {
    /// Counts an object that a finalizer holds. Only the first [`NAMED_FINALIZERS`] names are kept.
    pub(crate) fn count_finalizer(&mut self, name: String) {
        if self.finalizers.len() < NAMED_FINALIZERS || self.finalizers.contains_key(&name) {
            *self.finalizers.entry(name).or_default() += 1;
        }
    }

    pub(crate) fn is_nothing(&self) -> bool {
        self.objects.is_empty() && self.errors.is_empty()
    }

    /// The conditions by type: whether something is wrong, the reason and the message.
    fn conditions(
        &self,
        undiscovered: &[String],
    ) -> [(&'static str, bool, &'static str, String); 5] {
        let counts = |counts: &BTreeMap<String, usize>, between: &str| {
            let texts: Vec<String> = counts
                .iter()
                .map(|(what, count)| format!("{what} {between} {count} resource instances"))
                .collect();
            texts.join(", ")
        };
        let good = |kind, reason, message: &str| (kind, false, reason, message.to_owned());
        let mut errors = self.errors.clone();
        errors.sort();
        [
            match undiscovered.len() {
                0 => good(
                    "NamespaceDeletionDiscoveryFailure",
                    "ResourcesDiscovered",
                    "All resources successfully discovered",
                ),
                count => (
                    "NamespaceDeletionDiscoveryFailure",
                    true,
                    "DiscoveryFailed",
                    format!(
                        "Discovery failed for some groups, {count} failing: {}",
                        undiscovered.join(", ")
                    ),
                ),
            },
            good(
                "NamespaceDeletionGroupVersionParsingFailure",
                "ParsedGroupVersions",
                "All legacy kube types successfully parsed",
            ),
            match errors.len() {
                0 => good(
                    "NamespaceDeletionContentFailure",
                    "ContentDeleted",
                    "All content successfully deleted, may be waiting on finalization",
                ),
                count => (
                    "NamespaceDeletionContentFailure",
                    true,
                    "ContentDeletionFailed",
                    format!(
                        "Failed to delete all resource types, {count} remaining: {}",
                        errors.join(", ")
                    ),
                ),
            },
            if self.objects.is_empty() {
                good(
                    "NamespaceContentRemaining",
                    "ContentRemoved",
                    "All content successfully removed",
                )
            } else {
                (
                    "NamespaceContentRemaining",
                    true,
                    "SomeResourcesRemain",
                    format!("Some resources are remaining: {}", counts(&self.objects, "has")),
                )
            },
            if self.finalizers.is_empty() {
                good(
                    "NamespaceFinalizersRemaining",
                    "ContentHasNoFinalizers",
                    "All content-preserving finalizers finished",
                )
            } else {
                (
                    "NamespaceFinalizersRemaining",
                    true,
                    "SomeFinalizersRemain",
                    format!(
                        "Some content in the namespace has finalizers remaining: {}",
                        counts(&self.finalizers, "in")
                    ),
                )
            },
        ]
    }

    /// The same, given the group versions whose resources are unknown.
    pub(super) fn set_conditions(
        &self,
        undiscovered: &[String],
        namespace: &mut Object,
        now: &str,
    ) -> bool {
        let status = object::map_mut(namespace, "status");
        let before = object::list(status, "conditions").to_vec();
        let mut conditions = before.clone();
        for (kind, is_wrong, reason, message) in self.conditions(undiscovered) {
            let word = if is_wrong { "True" } else { "False" };
            let known = conditions.iter_mut().find(|one| one["type"] == kind);
            let since = match &known {
                Some(known) if known["status"] == word => known["lastTransitionTime"].clone(),
                _ => Value::from(now),
            };
            let new = json!({
                "type": kind, "status": word, "reason": reason, "message": message,
                "lastTransitionTime": since,
            });
            match known {
                Some(known) => *known = new,
                None => conditions.push(new),
            }
        }
        let changed = conditions != before;
        status.insert("conditions", conditions.into());
        changed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unchanged_conditions_are_not_rewritten() {
        let mut remaining = Remaining::default();
        remaining.objects.insert("configmaps.".to_owned(), 1);
        remaining.finalizers.insert("example.com/f".to_owned(), 1);
        let mut namespace = Object::new();
        assert!(remaining.set_conditions(&[], &mut namespace, "a"));
        assert!(!remaining.set_conditions(&[], &mut namespace, "b"));
        let describe = |namespace: &Object, index: usize| {
            let one = &namespace["status"]["conditions"][index];
            format!("{} {} {}", one["status"], one["message"], one["lastTransitionTime"])
        };
        assert_eq!(
            describe(&namespace, 3),
            "\"True\" \"Some resources are remaining: configmaps. has 1 resource instances\" \"a\""
        );
        assert_eq!(
            describe(&namespace, 4),
            "\"True\" \"Some content in the namespace has finalizers remaining: example.com/f in 1 resource instances\" \"a\""
        );
        assert!(Remaining::default().set_conditions(&[], &mut namespace, "c"));
        assert_eq!(describe(&namespace, 3), "\"False\" \"All content successfully removed\" \"c\"");
        assert_eq!(
            describe(&namespace, 0),
            "\"False\" \"All resources successfully discovered\" \"a\""
        );
    }
}
