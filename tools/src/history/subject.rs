//! The keys that a command line means.

use std::ffi::OsStr;
use std::fmt;
use std::os::unix::ffi::OsStrExt;

use mainstay_engine::request::KeyRange;
use mainstay_machinery::schema::{Resource, Schema};

use crate::failure::Failure;

/// Where Kubernetes objects are stored.
const ROOT: &str = "/registry";

/// Some keys, or all keys with one of some prefixes.
pub(super) struct Subject {
    keys: Vec<Vec<u8>>,
    is_prefix: bool,
}

impl Subject {
    pub(super) fn of_key(key: &OsStr, is_prefix: bool) -> Subject {
        Subject { keys: vec![key.as_bytes().to_vec()], is_prefix }
    }

    /// `object` is `TYPE/NAME` or `TYPE`, as for kubectl.
    pub(super) fn of_object(object: &str, namespace: Option<&str>) -> Result<Subject, Failure> {
        let (kind, name) = object.split_once('/').unwrap_or((object, ""));
        let kind = kind.to_lowercase();
        let in_namespace =
            |directory: &str| format!("{directory}/{}", namespace.unwrap_or("default"));
        let built_in = Schema::builtin().resources().iter().find(|it| is_named(it, &kind));
        let directories = match (built_in, kind.split_once('.')) {
            (Some(resource), _) if resource.namespaced => {
                vec![in_namespace(&resource.storage_prefix)]
            }
            (Some(resource), _) => vec![resource.storage_prefix.clone()],
            // Whether a custom resource has namespaces is in its definition, which may be deleted.
            (None, Some((plural, group))) if group.contains('.') => {
                let directory = format!("{group}/{plural}");
                match namespace {
                    Some(_) => vec![in_namespace(&directory)],
                    None => vec![in_namespace(&directory), directory],
                }
            }
            (None, _) => {
                return Err(Failure::other(format!(
                    "there is no built-in resource type {kind:?}. Name a custom resource by its \
                     plural and group, such as widgets.example.com/one"
                )));
            }
        };
        let key = |directory: &String| format!("{ROOT}/{directory}/{name}").into_bytes();
        Ok(Subject { keys: directories.iter().map(key).collect(), is_prefix: name.is_empty() })
    }

    pub(super) fn ranges(&self) -> Vec<KeyRange> {
        let range = |key: &Vec<u8>| {
            if self.is_prefix {
                KeyRange::prefix(key)
            } else {
                KeyRange::Single(key.clone().into())
            }
        };
        self.keys.iter().map(range).collect()
    }

    pub(super) fn contains(&self, key: &[u8]) -> bool {
        self.keys.iter().any(|own| if self.is_prefix { key.starts_with(own) } else { key == own })
    }
}

/// Whether `kind` is one of the resource's names, with or without its group.
fn is_named(resource: &Resource, kind: &str) -> bool {
    let (name, group) = kind.split_once('.').unwrap_or((kind, &resource.group));
    let mut names = [&resource.plural, &resource.singular].into_iter().chain(&resource.short_names);
    resource.stored && group == resource.group && names.any(|own| own == name)
}

impl fmt::Display for Subject {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rest = if self.is_prefix { "*" } else { "" };
        let keys: Vec<_> =
            self.keys.iter().map(|key| format!("{}{rest}", key.escape_ascii())).collect();
        formatter.write_str(&keys.join(" or "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_are_found_under_their_stored_keys() {
        for (object, namespace, expected) in [
            ("deploy/web", Some("shop"), "/registry/deployments/shop/web"),
            ("Deployment.apps/web", None, "/registry/deployments/default/web"),
            ("svc", Some("shop"), "/registry/services/specs/shop/*"),
            ("node/a", Some("shop"), "/registry/minions/a"),
            ("widgets.example.com/a", Some("shop"), "/registry/example.com/widgets/shop/a"),
            (
                "widgets.example.com/a",
                None,
                "/registry/example.com/widgets/default/a or /registry/example.com/widgets/a",
            ),
        ] {
            assert_eq!(Subject::of_object(object, namespace).unwrap().to_string(), expected);
        }
        for unknown in ["widgets/a", "deployments.batch/a", "tokenreviews", ""] {
            assert!(Subject::of_object(unknown, None).is_err(), "{unknown}");
        }
    }
}
