//! Converts the legacy AppArmor annotations of a new pod to container fields (KEP-24).

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::validation::annotations::APP_ARMOR;

/// Sets the profile of each container that has an annotation and no field, unless the pod-level
/// profile is the same. Returns deprecation warnings.
pub(crate) fn annotations_to_fields(pod: &mut Object) -> Vec<String> {
    let mut warnings = Vec::new();
    if object::text_at(pod, &["spec", "os", "name"]) == "windows" {
        return warnings;
    }
    let annotations = object::at(pod, &["metadata", "annotations"]).and_then(Value::as_object);
    let named = annotations.into_iter().flatten().filter_map(|(key, value)| {
        Some((key.strip_prefix(APP_ARMOR)?.to_owned(), profile(value.as_str()?)))
    });
    let named: Vec<(String, Option<Value>)> = named.collect();
    if named.is_empty() {
        return warnings;
    }
    let of_pod = object::at(pod, &["spec", "securityContext", "appArmorProfile"]).cloned();
    let spec = object::map_mut(pod, "spec");
    for field in ["initContainers", "containers", "ephemeralContainers"] {
        let Some(Value::Array(containers)) = spec.get_mut(field) else { continue };
        for container in containers.iter_mut().filter_map(Value::as_object_mut) {
            let name = object::text(container, "name");
            let Some((name, profile)) = named.iter().find(|(own, _)| own == name) else { continue };
            let own = object::at(container, &["securityContext", "appArmorProfile"]);
            if own.is_some_and(|own| !own.is_null()) || (profile.is_some() && *profile == of_pod) {
                continue;
            }
            if let Some(profile) = profile {
                let context = object::map_mut(container, "securityContext");
                context.insert("appArmorProfile", profile.clone());
            }
            warnings.push(format!(
                "metadata.annotations[{APP_ARMOR}{name}]: deprecated since v1.30; use the \"appArmorProfile\" field instead"
            ));
        }
    }
    warnings
}

/// The profile that an annotation names, if it is valid.
fn profile(annotation: &str) -> Option<Value> {
    match annotation {
        "unconfined" => Some(json!({"type": "Unconfined"})),
        "runtime/default" => Some(json!({"type": "RuntimeDefault"})),
        other => {
            let name = other.strip_prefix("localhost/")?;
            let is_name = !name.is_empty() && name.trim() == name;
            is_name.then(|| json!({"type": "Localhost", "localhostProfile": name}))
        }
    }
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn annotations_become_fields() {
        let mut pod = into_object(json!({
            "metadata": {"annotations": {
                format!("{APP_ARMOR}a"): "localhost/x", format!("{APP_ARMOR}b"): "unconfined",
                format!("{APP_ARMOR}c"): "runtime/default", format!("{APP_ARMOR}d"): "what",
            }},
            "spec": {
                "securityContext": {"appArmorProfile": {"type": "RuntimeDefault"}},
                "containers": [
                    {"name": "a"},
                    {"name": "b", "securityContext": {"appArmorProfile": {"type": "RuntimeDefault"}}},
                    {"name": "c"}, {"name": "d"},
                ],
            },
        }));
        assert_eq!(annotations_to_fields(&mut pod).len(), 2);
        let profile =
            |index: usize| &pod["spec"]["containers"][index]["securityContext"]["appArmorProfile"];
        assert_eq!(profile(0), &json!({"type": "Localhost", "localhostProfile": "x"}));
        assert_eq!(profile(1), &json!({"type": "RuntimeDefault"}));
        assert!(profile(2).is_null() && profile(3).is_null());
    }
}
