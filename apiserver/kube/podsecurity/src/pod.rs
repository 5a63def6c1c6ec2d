//! A read-only view of a pod for the checks.

use mainstay_json::{Map, Value};

/// The metadata and spec of a pod or pod template.
#[derive(Clone, Copy)]
pub(crate) struct Pod<'a> {
    metadata: &'a Value,
    spec: &'a Value,
}

impl<'a> Pod<'a> {
    pub(crate) fn new(metadata: &'a Value, spec: &'a Value) -> Pod<'a> {
        Pod { metadata, spec }
    }

    pub(crate) fn annotations(self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let annotations = self.metadata["annotations"].as_object().into_iter().flatten();
        annotations.map(|(key, value)| (key.as_str(), value.as_str().unwrap_or("")))
    }

    /// A field of `spec`.
    pub(crate) fn field(self, name: &str) -> &'a Value {
        &self.spec[name]
    }

    /// A field of the pod-level security context.
    pub(crate) fn security(self, name: &str) -> &'a Value {
        &self.spec["securityContext"][name]
    }

    /// All containers: init, regular, then ephemeral.
    pub(crate) fn containers(self) -> impl Iterator<Item = Container<'a>> {
        let spec = self.spec;
        ["initContainers", "containers", "ephemeralContainers"]
            .into_iter()
            .flat_map(move |field| spec[field].as_array().into_iter().flatten())
            .map(Container)
    }

    /// The names of the containers that satisfy a predicate.
    pub(crate) fn containers_that(self, predicate: impl Fn(Container<'a>) -> bool) -> Vec<&'a str> {
        self.containers().filter(|one| predicate(*one)).map(|one| one.name()).collect()
    }

    pub(crate) fn volumes(self) -> impl Iterator<Item = &'a Map> {
        self.spec["volumes"].as_array().into_iter().flatten().filter_map(Value::as_object)
    }

    pub(crate) fn is_for_windows(self) -> bool {
        self.spec["os"]["name"] == "windows"
    }

    /// Whether the pod runs in a user namespace, where its root is unprivileged on the node.
    pub(crate) fn has_user_namespace(self) -> bool {
        self.spec["hostUsers"] == false
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Container<'a>(&'a Value);

impl<'a> Container<'a> {
    pub(crate) fn name(self) -> &'a str {
        self.0["name"].as_str().unwrap_or("")
    }

    pub(crate) fn field(self, name: &str) -> &'a Value {
        &self.0[name]
    }

    pub(crate) fn security(self, name: &str) -> &'a Value {
        &self.0["securityContext"][name]
    }
}
