//! Keys, laid out as a kube-apiserver does: `/registry/<prefix>/[<namespace>/]<name>`.

/// The prefix of all Kubernetes keys.
pub const ROOT: &str = mainstay_net::own_keys::KUBERNETES;

/// The key through which API servers coordinate compaction.
pub(crate) const COMPACT_REVISION_KEY: &str = mainstay_net::own_keys::COMPACTION;

/// The directory of a resource, or of one of its namespaces. Ends in a slash.
pub fn directory(storage_prefix: &str, namespace: &str) -> String {
    object(storage_prefix, namespace, "")
}

/// The key of one object.
pub fn object(storage_prefix: &str, namespace: &str, name: &str) -> String {
    let length = ROOT.len() + storage_prefix.len() + namespace.len() + name.len() + 2;
    let mut key = String::with_capacity(length);
    key.push_str(ROOT);
    for folder in [storage_prefix, namespace] {
        if !folder.is_empty() {
            key.push_str(folder);
            key.push('/');
        }
    }
    key.push_str(name);
    key
}

/// The parts of an object's key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ObjectKey<'a> {
    pub storage_prefix: &'a str,
    /// Empty at cluster scope.
    pub namespace: &'a str,
    pub name: &'a str,
}

/// The inverse of [`object`].
pub fn parse(key: &str) -> Option<ObjectKey<'_>> {
    let (directory, rest) = key.split_at(resource_prefix_len(ROOT, key.as_bytes()));
    let (namespace, name) = rest.split_once('/').unwrap_or(("", rest));
    Some(ObjectKey {
        storage_prefix: directory.strip_prefix(ROOT)?.strip_suffix('/')?,
        namespace,
        name,
    })
}

/// The length of the resource's directory in a key or prefix, or of the whole input if it is shorter.
/// Custom resources and Services have a directory of two levels.
pub fn resource_prefix_len(root: &str, key: &[u8]) -> usize {
    let Some(rest) = key.strip_prefix(root.as_bytes()) else { return key.len() };
    let first = rest.split(|byte| *byte == b'/').next().unwrap_or_default();
    let levels = if first.contains(&b'.') || first == b"services" { 2 } else { 1 };
    memchr::memchr_iter(b'/', rest)
        .nth(levels - 1)
        .map_or(key.len(), |slash| root.len() + slash + 1)
}

/// The first key after all those with a prefix, if there is one.
pub(super) fn end_of(prefix: &[u8]) -> Option<Vec<u8>> {
    let mut end = prefix[..=prefix.iter().rposition(|byte| *byte < u8::MAX)?].to_vec();
    *end.last_mut()? += 1;
    Some(end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_those_of_kube_apiserver() {
        assert_eq!(object("minions", "", "n1"), "/registry/minions/n1");
        assert_eq!(object("services/specs", "ns", "s"), "/registry/services/specs/ns/s");
        assert_eq!(directory("pods", ""), "/registry/pods/");
    }

    #[test]
    fn resource_prefixes() {
        for (key, expected) in [
            ("/registry/pods/ns/p", "/registry/pods/"),
            ("/registry/services/specs/ns/", "/registry/services/specs/"),
            ("/registry/example.com/things/ns/t", "/registry/example.com/things/"),
            ("/registry/", "/registry/"),
        ] {
            assert_eq!(&key[..resource_prefix_len(ROOT, key.as_bytes())], expected);
        }
    }
}
