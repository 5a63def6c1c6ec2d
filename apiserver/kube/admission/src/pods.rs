//! The DefaultTolerationSeconds plugin: how long a pod stays on a not-ready or unreachable node.

use mainstay_json::{Map, Text, Value};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::Settings;

pub(super) fn add_default_tolerations(pod: &mut Object, settings: &Settings) {
    let spec = object::map_mut(pod, "spec");
    let mut tolerations = object::list(spec, "tolerations").to_vec();
    for (key, seconds) in [
        ("node.kubernetes.io/not-ready", settings.not_ready_seconds),
        ("node.kubernetes.io/unreachable", settings.unreachable_seconds),
    ] {
        let covered = tolerations.iter().filter_map(Value::as_object).any(|one| {
            matches!(object::text(one, "key"), own if own == key || own.is_empty())
                && matches!(object::text(one, "effect"), "NoExecute" | "")
        });
        if !covered {
            let members = [
                ("effect", "NoExecute".into()),
                ("key", Text::new_static(key).into()),
                ("operator", "Exists".into()),
                ("tolerationSeconds", seconds.into()),
            ];
            tolerations.push(Map::from(members).into());
        }
    }
    spec.insert("tolerations", tolerations.into());
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn tolerations_are_added_once() {
        for (own, expected) in [
            (json!([]), 2),
            (json!([{"operator": "Exists"}]), 1),
            (json!([{"key": "node.kubernetes.io/not-ready", "effect": "NoExecute"}]), 2),
            (json!([{"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}]), 3),
        ] {
            let mut pod = into_object(json!({"spec": {"tolerations": own}}));
            add_default_tolerations(&mut pod, &Settings::default());
            assert_eq!(object::list_at(&pod, &["spec", "tolerations"]).len(), expected);
        }
    }
}
