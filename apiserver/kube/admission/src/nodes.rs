//! The TaintNodesByCondition and PodTopologyLabels plugins: a new node gets the not-ready taint,
//! and a pod gets its node's zone and region labels.

use mainstay_json::json;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::attempt::WriteRequest;

const NOT_READY: &str = "node.kubernetes.io/not-ready";
/// The node labels that are copied to pods.
const TOPOLOGY: [&str; 2] = ["topology.kubernetes.io/region", "topology.kubernetes.io/zone"];

pub(super) fn taint(attempt: WriteRequest<'_>, node: &mut Object) {
    if !attempt.is_resource("", "nodes") {
        return;
    }
    let spec = object::map_mut(node, "spec");
    let mut taints = object::list(spec, "taints").to_vec();
    let is_there =
        taints.iter().any(|one| one["key"] == NOT_READY && one["effect"] == "NoSchedule");
    if !is_there {
        taints.push(json!({"key": NOT_READY, "effect": "NoSchedule"}));
        spec.insert("taints", taints.into());
    }
}

/// Copies the node's topology labels to a binding, or to a new pod with `spec.nodeName`.
pub(super) async fn label(attempt: WriteRequest<'_>, object: &mut Object) -> Result<(), ApiError> {
    let path: &[&str] = match () {
        () if attempt.is_resource("", "pods") => &["spec", "nodeName"],
        () if attempt.is_subresource("", "pods", "binding")
            && object::text_at(object, &["target", "kind"]) == "Node" =>
        {
            &["target", "name"]
        }
        () => return Ok(()),
    };
    let name = object::text_at(object, path);
    if name.is_empty() {
        return Ok(());
    }
    let Some(node) = attempt.lister.get("", "nodes", "", name).await? else { return Ok(()) };
    let labels = object::labels(&node).into_iter().flatten();
    for (key, value) in labels.filter(|(key, _)| TOPOLOGY.contains(&key.as_str())) {
        let own = object::map_mut(object::metadata_mut(object), "labels");
        own.insert(key.clone(), value.clone());
    }
    Ok(())
}
