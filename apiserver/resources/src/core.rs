//! Defaults and strategies of the core group, except Pods and Services.

use mainstay_machinery::{names, object};

use crate::kinds::core::namespace::label_namespace;
use crate::kinds::core::secret::default_bytes;
use crate::kinds::core::service_account::name_secrets_only;
use crate::kinds::core::{
    config_map, endpoints, limit_range, namespace, node, replication_controller, secret,
};
use crate::pod_template::default_pod_template;
use crate::{Strategy, defaulting, disabled, quantities, storage};

pub(crate) fn strategy(plural: &str) -> Strategy {
    let base = Strategy::default();
    match plural {
        "configmaps" => Strategy {
            defaults: |config_map| default_bytes(config_map, "binaryData"),
            validate: config_map::validate,
            validate_update: config_map::validate_update,
            renewed: &[["data", "*"]],
            ..base
        },
        "secrets" => Strategy {
            defaults: secret::defaults,
            validate: secret::validate,
            validate_update: secret::validate_update,
            ..base
        },
        "namespaces" => Strategy {
            defaults: |namespace| {
                label_namespace(namespace);
                defaulting::default_phase(namespace, "Active");
            },
            prepare_create: namespace::prepare_create,
            prepare_update: namespace::prepare_update,
            name_rule: names::dns_label,
            ..base
        },
        "nodes" => Strategy {
            defaults: node::defaults,
            prepare_create: node::prepare_create,
            prepare_update: |new, old| disabled::drop_unused(new, old, &["configSource"]),
            prepare_status_update: |new, old| {
                if !disabled::in_use(old, &["status", "config"]) {
                    disabled::drop_fields(new, "status", &["config"]);
                }
            },
            keeps_status_on_create: true,
            renewed_conditions: &["lastHeartbeatTime", "lastTransitionTime"],
            ..base
        },
        "serviceaccounts" => Strategy {
            prepare_create: name_secrets_only,
            prepare_update: |new, _| name_secrets_only(new),
            returns_deleted: true,
            ..base
        },
        "events" => Strategy {
            create_on_update: true,
            expires: true,
            repeated: &["count", "lastTimestamp"],
            ..base
        },
        "endpoints" => Strategy { defaults: endpoints::defaults, create_on_update: true, ..base },
        "limitranges" => Strategy {
            defaults: limit_range::defaults,
            prepare_create: limit_range::prepare_create,
            create_on_update: true,
            ..base
        },
        "podtemplates" => Strategy {
            defaults: |object| default_pod_template(object::map_mut(object, "template")),
            prepare_create: |object| disabled::drop_from_template(object, &["template"]),
            prepare_update: |new, old| disabled::drop_from_updated(new, old, &["template"]),
            generation: true,
            returns_deleted: true,
            ..base
        },
        "replicationcontrollers" => Strategy {
            defaults: replication_controller::defaults,
            prepare_create: |object| disabled::drop_from_template(object, &["spec", "template"]),
            prepare_update: |new, old| disabled::drop_from_updated(new, old, &["spec", "template"]),
            generation: true,
            prepare_status_update: |new, _| defaulting::default_labels(new),
            orphans_by_default: true,
            ..base
        },
        "persistentvolumeclaims" | "persistentvolumes" => storage::core_strategy(plural),
        "resourcequotas" => Strategy {
            defaults: |quota| {
                quantities::round_all(quota, "spec", &["hard"]);
                quantities::round_all(quota, "status", &["hard", "used"]);
            },
            returns_deleted: true,
            ..base
        },
        _ => base,
    }
}
