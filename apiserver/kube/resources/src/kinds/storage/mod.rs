//! The group `storage.k8s.io`, and what its classes share.

pub(crate) mod csi_driver;
pub(crate) mod csi_node;
pub(crate) mod csi_storage_capacity;
pub(crate) mod storage_class;
pub(crate) mod volume_attachment;
pub(crate) mod volume_attributes_class;

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

const MAX_PARAMETERS: usize = 512;

const MAX_PARAMETER_BYTES: usize = 256 * 1024;

fn provisioner(field: &FieldRef<'_>, errors: &mut Errors) {
    common::required(field, errors);
    if !field.is_empty() {
        let name = field.text().to_lowercase();
        let detail = names::qualified_name(&name);
        errors.extend(detail.into_iter().map(|detail| field.invalid_as(name.as_str(), detail)));
    }
}

fn parameters(field: &FieldRef<'_>, errors: &mut Errors) {
    if field.len() > MAX_PARAMETERS {
        errors.push(field.too_long(MAX_PARAMETERS));
        return;
    }
    let entries = field.entries();
    for _ in entries.iter().filter(|(key, _)| key.is_empty()) {
        errors.push(field.invalid_as("", "field can not be empty."));
    }
    let bytes: usize = entries.iter().map(|(key, value)| key.len() + value.text().len()).sum();
    if bytes > MAX_PARAMETER_BYTES {
        errors.push(field.too_long(MAX_PARAMETER_BYTES));
    }
}

/// The name of a class, marked if it is the default.
fn class_name(object: &Object, annotation: &str) -> Value {
    let is_marked = |annotation: &str| {
        object::text_at(object, &["metadata", "annotations", annotation]) == "true"
    };
    let older = annotation.replace(".kubernetes", ".beta.kubernetes");
    let name = object::name(object);
    if is_marked(annotation) || is_marked(&older) {
        format!("{name} (default)").into()
    } else {
        name.into()
    }
}

#[cfg(test)]
mod tests {

    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;
    use crate::validation::testing::fields;

    #[test]
    fn attachments_and_nodes_are_checked() {
        let no_source = json!({"spec": {"attacher": "a", "nodeName": "n", "source": {}}});
        assert_eq!(fields(volume_attachment::validate, no_source), ["spec.source"]);
        let repeated = json!({"spec": {"drivers": [{"name": "d", "nodeID": "n"}, {"name": "d", "nodeID": ""}]}});
        assert_eq!(
            fields(csi_node::validate, repeated),
            ["spec.drivers[1].nodeID", "spec.drivers[1].name"]
        );
    }

    #[test]
    fn default_classes_are_marked() {
        const DEFAULT: &str = "storageclass.kubernetes.io/is-default-class";
        for annotation in [DEFAULT, "storageclass.beta.kubernetes.io/is-default-class"] {
            let class = json!({"metadata": {"name": "c", "annotations": {annotation: "true"}}});
            assert_eq!(class_name(&into_object(class), DEFAULT), "c (default)");
        }
        let class = into_object(json!({"metadata": {"name": "c"}}));
        assert_eq!(class_name(&class, DEFAULT), "c");
    }
}
