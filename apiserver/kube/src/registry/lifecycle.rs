//! Steps of the verbs that only a few kinds have, and that need the request's time or warnings.

use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_resources as resources;

use super::delete::Plan;
use crate::catalog::Entry;
use crate::crd;
use crate::write_context::WriteContext;

/// The message of the `Available` condition of an APIService that this server serves itself.
pub(crate) const LOCAL_API_SERVICE_MESSAGE: &str = "Local APIServices are always available";

/// What a kind adds to the generic verbs, after its [`Strategy`](resources::Strategy).
pub(super) trait Lifecycle {
    fn prepare_create(&self, _new: &mut Object, _context: &WriteContext) {}

    fn prepare_status_update(&self, _new: &mut Object, _old: &Object, _now: Now) {}

    /// Whether fields that the strategy drops from an update increment the generation all the same.
    fn counts_dropped_fields(&self) -> bool {
        false
    }

    /// Replaces the generic handling of grace periods and finalizers.
    fn plan_deletion(&self, _old: &Object, _options: &DeleteOptions, _now: Now) -> Option<Plan> {
        None
    }

    /// Whether something besides `metadata.finalizers` keeps a terminating object.
    fn blocks_removal(&self, _object: &Object) -> bool {
        false
    }
}

pub(super) fn of(entry: &Entry) -> &'static dyn Lifecycle {
    match (entry.resource.group.as_str(), entry.resource.plural.as_str()) {
        ("", "namespaces") => &Namespaces,
        ("", "persistentvolumes") => &PersistentVolumes,
        ("", "pods") => &Pods,
        ("apiregistration.k8s.io", _) => &ApiServices,
        ("discovery.k8s.io", "endpointslices") | ("resource.k8s.io", "resourceslices") => &Slices,
        (crd::GROUP, _) => &Definitions,
        _ if resources::certificates::are_of(&entry.resource) => &SigningRequests,
        _ => &Generic,
    }
}

struct Generic;

impl Lifecycle for Generic {}

struct Namespaces;

impl Lifecycle for Namespaces {
    /// The first deletion only marks a namespace, even one without finalizers.
    fn plan_deletion(&self, old: &Object, options: &DeleteOptions, now: Now) -> Option<Plan> {
        if object::is_being_deleted(old) {
            return self.blocks_removal(old).then_some(Plan::Nothing);
        }
        let mut new = old.clone();
        object::metadata_mut(&mut new).insert("deletionTimestamp", now.seconds().into());
        object::map_mut(&mut new, "status").insert("phase", "Terminating".into());
        super::delete::set_finalizers(&mut new, options.propagation);
        Some(Plan::Store(new))
    }

    /// The namespace controller clears `spec.finalizers` after it has emptied the namespace.
    fn blocks_removal(&self, namespace: &Object) -> bool {
        !object::list_at(namespace, &["spec", "finalizers"]).is_empty()
    }
}

struct PersistentVolumes;

impl Lifecycle for PersistentVolumes {
    fn prepare_status_update(&self, new: &mut Object, old: &Object, now: Now) {
        resources::stamp_phase(new, old, &now.seconds());
    }
}

struct Pods;

impl Lifecycle for Pods {
    fn prepare_create(&self, new: &mut Object, context: &WriteContext) {
        for warning in resources::app_armor::annotations_to_fields(new) {
            context.warnings.add(warning);
        }
    }
}

struct Slices;

impl Lifecycle for Slices {
    fn counts_dropped_fields(&self) -> bool {
        true
    }
}

struct ApiServices;

impl Lifecycle for ApiServices {
    /// An APIService without a Service is available from the start.
    fn prepare_create(&self, new: &mut Object, context: &WriteContext) {
        if object::at(new, &["spec", "service"]).is_none_or(|service| service.is_null()) {
            let available = mainstay_json::json!({
                "type": "Available", "status": "True", "lastTransitionTime": context.now.seconds(),
                "reason": "Local", "message": LOCAL_API_SERVICE_MESSAGE,
            });
            new.insert("status", mainstay_json::json!({"conditions": [available]}));
        }
    }
}

struct Definitions;

impl Lifecycle for Definitions {
    fn plan_deletion(&self, old: &Object, _: &DeleteOptions, now: Now) -> Option<Plan> {
        (!object::is_being_deleted(old))
            .then(|| Plan::Store(crd::definition::marked_for_deletion(old, now)))
    }
}

struct SigningRequests;

impl Lifecycle for SigningRequests {
    fn prepare_status_update(&self, new: &mut Object, old: &Object, now: Now) {
        resources::certificates::set_status(new, old, &now.seconds());
    }
}
