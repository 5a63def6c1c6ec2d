//! DaemonSets.

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{go_format, object};

use crate::Features;
use crate::disabled;
use crate::disabled::TEMPLATE;
use crate::kind::{Create, Generation, Kind, Status, Update};
use crate::pod_template::default_template;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::replicas::{Counts, SELECTOR, matching_labels};
use crate::validation::{common, pod_spec, replicas, selectors};
use crate::warnings::workloads;

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults,
    validate,
    warnings: template_warnings,
    create: Create {
        prepare: |set, features| {
            disabled::drop_from_new_spec(set, features);
            set_template_generation(set, template_generation(set).max(1));
        },
        ..Create::DEFAULT
    },
    update: Update {
        prepare: update_template_generation,
        validate: |new, old, _| replicas::selector_change(new, old),
        errors_first: true,
        ..Update::DEFAULT
    },
    status: Status {
        prepare: |new, old, _| set_template_generation(new, template_generation(old)),
        validate: |new, old, _| replicas::status(new, old, &COUNTS),
        skips_spec: true,
        ..Status::DEFAULT
    },
    internal_annotations: &[TEMPLATE_GENERATION],
    table: Table::of(COLUMNS),
    ..Kind::new("apps", "daemonsets")
};

const TEMPLATE_GENERATION: &str = "deprecated.daemonset.template.generation";
const COUNTS: Counts = Counts {
    fields: &[
        "currentNumberScheduled",
        "numberMisscheduled",
        "desiredNumberScheduled",
        "numberReady",
        "observedGeneration",
        "updatedNumberScheduled",
        "numberAvailable",
        "numberUnavailable",
        "collisionCount",
    ],
    parts: &[],
    ready: "",
};
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Desired", Cell::Number(&["status", "desiredNumberScheduled"])).like("io.k8s.api.apps.v1.DaemonSetStatus", "desiredNumberScheduled"),
    Column::integer("Current", Cell::Number(&["status", "currentNumberScheduled"])).like("io.k8s.api.apps.v1.DaemonSetStatus", "currentNumberScheduled"),
    Column::integer("Ready", Cell::Number(&["status", "numberReady"])).like("io.k8s.api.apps.v1.DaemonSetStatus", "numberReady"),
    Column::integer("Up-to-date", Cell::Number(&["status", "updatedNumberScheduled"])).like("io.k8s.api.apps.v1.DaemonSetStatus", "updatedNumberScheduled"),
    Column::integer("Available", Cell::Number(&["status", "numberAvailable"])).like("io.k8s.api.apps.v1.DaemonSetStatus", "numberAvailable"),
    Column::string("Node Selector", Cell::Selector(&["spec", "template", "spec", "nodeSelector"], "<none>")).like("io.k8s.api.core.v1.PodSpec", "nodeSelector"),
    AGE,
    Column::string("Containers", Cell::Each(&["spec", "template", "spec", "containers"], "name", "")).wide().about("Names of each container in the template."),
    Column::string("Images", Cell::Each(&["spec", "template", "spec", "containers"], "image", "")).wide().about("Images referenced by each container in the template."),
    Column::string("Selector", Cell::Selector(&["spec", "selector"], "<none>")).wide().like("io.k8s.api.apps.v1.DaemonSetSpec", "selector"),
];

fn defaults(object: &mut Object, features: &Features) {
    let spec = object::map_mut(object, "spec");
    object::default(spec, "revisionHistoryLimit", 10);
    let strategy = object::map_mut(spec, "updateStrategy");
    object::default_text(strategy, "type", "RollingUpdate");
    if object::text(strategy, "type") == "RollingUpdate" {
        let rolling = object::map_mut(strategy, "rollingUpdate");
        object::default(rolling, "maxUnavailable", 1);
    }
    // kube-apiserver holds both as plain values, so it shows an absent one as zero with any type.
    if let Some(Value::Object(rolling)) = strategy.get_mut("rollingUpdate") {
        object::default(rolling, "maxUnavailable", 0);
        object::default(rolling, "maxSurge", 0);
    }
    default_template(spec, features);
    let annotations = object::map_mut(object::metadata_mut(object), "annotations");
    object::default(annotations, TEMPLATE_GENERATION, "0");
}

fn template_generation(set: &Object) -> i64 {
    object::text_at(set, &["metadata", "annotations", TEMPLATE_GENERATION]).parse().unwrap_or(1)
}

fn set_template_generation(set: &mut Object, generation: i64) {
    let annotations = object::map_mut(object::metadata_mut(set), "annotations");
    annotations.insert(TEMPLATE_GENERATION, generation.to_string().into());
}

/// Increments the template generation annotation when the template changes.
fn update_template_generation(new: &mut Object, old: &Object, features: &Features) {
    disabled::drop_from_updated(new, old, &TEMPLATE, features);
    let changed = !object::same(object::at(new, &TEMPLATE), object::at(old, &TEMPLATE));
    set_template_generation(new, template_generation(old).saturating_add(changed.into()));
}

/// Warns only of a new or changed template.
fn template_warnings(set: &Object, old: Option<&Object>, _: &Features) -> Vec<String> {
    let path = ["metadata", "annotations", TEMPLATE_GENERATION];
    if old.is_some_and(|old| object::at(old, &path) == object::at(set, &path)) {
        Vec::new()
    } else {
        workloads::of_template(set, None)
    }
}

pub(crate) fn validate(object: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(object, "spec");
    let selector = spec.child("selector");
    selectors::label_selector(&selector, &mut errors);
    let field = spec.child("template");
    if !selectors::is_invalid(&selector) {
        matching_labels(&selector, &field, &mut errors);
    }
    if selector.is_set() && selectors::selects_everything(&selector) {
        let detail = "empty selector is invalid for daemonset";
        errors.push(selector.invalid_struct(SELECTOR, detail));
    }
    pod_spec::template(&field, &mut errors, features);
    pod_spec::restarted(&field.child("spec"), "DaemonSet", &mut errors);
    common::non_negative(&spec.child("minReadySeconds"), &mut errors);
    daemon_strategy(&spec.child("updateStrategy"), &mut errors);
    common::non_negative(&spec.child("revisionHistoryLimit"), &mut errors);
    errors
}

fn daemon_strategy(field_ref: &FieldRef<'_>, errors: &mut Errors) {
    let rolling = field_ref.child("rollingUpdate");
    match field_ref.child("type").text() {
        "OnDelete" => {}
        "RollingUpdate" if !rolling.is_set() => errors.push(rolling.required("")),
        "RollingUpdate" => {
            let fields = ["maxUnavailable", "maxSurge"].map(|name| rolling.child(name));
            fields.iter().for_each(|field| common::amount_or_percentage(field, errors));
            fields.iter().for_each(|field| common::at_most_100_percent(field, errors));
            let [unavailable, surge] = fields;
            match (common::amount(unavailable.value()) != 0, common::amount(surge.value()) != 0) {
                (true, true) => {
                    let detail = "may not be set when maxUnavailable is non-zero";
                    errors.push(surge.invalid(detail));
                }
                (false, false) => {
                    errors.push(unavailable.required("cannot be 0 when maxSurge is 0"));
                }
                _ => {}
            }
        }
        _ => {
            let formatted = go_format::text("apps.DaemonSetUpdateStrategy", field_ref.value());
            let supported = ["RollingUpdate", "OnDelete"];
            errors.push(FieldError::not_supported_raw(field_ref.path(), &formatted, &supported));
        }
    }
}
