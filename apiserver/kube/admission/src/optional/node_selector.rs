//! The PodNodeSelector plugin: adds a namespace's node selector to its pods.

use std::collections::BTreeMap;

use mainstay_json::{Text, Value};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::super::attempt::WriteRequest;

const ANNOTATION: &str = "scheduler.alpha.kubernetes.io/node-selector";
const DEFAULT: &str = "clusterDefaultNodeSelector";

/// The configured selectors (`a=b,c=d`) by namespace, and the cluster default.
#[derive(Debug, Clone, Default)]
pub(crate) struct NodeSelectors(BTreeMap<String, BTreeMap<String, String>>);

impl NodeSelectors {
    pub(crate) fn read(document: &Object) -> Result<NodeSelectors, String> {
        let entries = object::map(document, "podNodeSelectorPluginConfig").into_iter().flatten();
        let read = |(namespace, text): (&Text, &Value)| {
            let labels = labels(text.as_str().unwrap_or(""))?;
            Ok((namespace.to_string(), labels))
        };
        entries.map(read).collect::<Result<_, String>>().map(NodeSelectors)
    }

    fn of(&self, namespace: &str) -> BTreeMap<String, String> {
        self.0.get(namespace).cloned().unwrap_or_default()
    }
}

fn labels(text: &str) -> Result<BTreeMap<String, String>, String> {
    let parts = text.split(',').map(str::trim).filter(|part| !part.is_empty());
    parts
        .map(|part| match part.split_once('=') {
            Some((key, value)) => Ok((key.trim().to_owned(), value.trim().to_owned())),
            None => Err(format!("invalid selector: {part}")),
        })
        .collect()
}

pub(in super::super) async fn select(
    attempt: WriteRequest<'_>,
    pod: &mut Object,
) -> Result<(), ApiError> {
    if !attempt.is_resource("", "pods") || attempt.old.is_some() {
        return Ok(());
    }
    let settings = &attempt.settings.node_selectors;
    let namespace = &attempt.target.namespace;
    let found = attempt.lister.find("", "namespaces", "", namespace).await?.unwrap_or_default();
    let annotation = object::at(&found, &["metadata", "annotations", ANNOTATION]);
    let required = match annotation.and_then(Value::as_str) {
        Some(text) => labels(text).map_err(ApiError::internal)?,
        None => settings.of(DEFAULT),
    };
    let selector = object::map_mut(object::map_mut(pod, "spec"), "nodeSelector");
    let differs =
        |(key, value): (&String, &String)| selector.get(key).is_some_and(|own| own != value);
    let conflicts = required.iter().any(differs);
    if !conflicts {
        selector.extend(required.into_iter().map(|(key, value)| (key.into(), value.into())));
    }
    let allowed = settings.of(namespace);
    let is_allowed =
        |(key, value): (&Text, &Value)| allowed.get(key.as_str()).is_some_and(|own| value == own);
    let fits = allowed.is_empty() || selector.iter().all(is_allowed);
    if selector.is_empty() {
        object::map_mut(pod, "spec").remove("nodeSelector");
    }
    let reason = match (conflicts, fits) {
        (true, _) => "pod node label selector conflicts with its namespace node label selector",
        (_, false) => "pod node label selector labels conflict with its namespace whitelist",
        _ => return Ok(()),
    };
    Err(attempt.forbidden(pod, reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selectors_are_lists_of_labels() {
        let read = labels("a=b, c=d,").expect("labels");
        assert_eq!(
            read.into_iter().collect::<Vec<_>>(),
            [("a".to_owned(), "b".to_owned()), ("c".to_owned(), "d".to_owned())]
        );
        assert!(labels("a").is_err());
    }
}
