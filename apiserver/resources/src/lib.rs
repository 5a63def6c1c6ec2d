//! Per-resource behaviour that the schema table cannot express: defaults, strategies, validation
//! and warnings.

pub mod address_range;
pub mod app_armor;
mod apps;
pub mod autoscalers;
mod batch;
pub mod certificates;
mod changes;
mod compat;
pub mod convert;
mod core;
mod disabled;
pub mod expressions;
mod features;
pub mod fields;
pub mod flow_control_defaults;
mod images;
pub mod immutable;
#[doc(hidden)]
pub mod limits;
mod match_label_keys;
pub mod on_read;
mod pods;
mod policies;
pub mod prerelease;
mod qos;
mod quantities;
mod selector;
mod services;
mod storage;
mod strategy;
pub mod table;
pub mod validation;
mod volumes;
pub mod warnings;

use mainstay_machinery::schema::Resource;

#[doc(hidden)]
pub use self::features::Features;
pub use self::qos::quality_of_service;
pub use self::selector::{selector_matches, selector_text};
pub use self::storage::stamp_phase;
pub use self::strategy::Strategy;

/// The strategy of a resource in the version it is served in.
pub fn strategy_of(resource: &Resource) -> Strategy {
    match (resource.group.as_str(), resource.version.as_str()) {
        ("resource.k8s.io", "v1beta1") => {
            prerelease::older_devices::strategy_of_version(&resource.plural)
        }
        (group, _) => strategy(group, &resource.plural),
    }
}

/// The strategy of the resource `plural` in `group`.
pub fn strategy(group: &str, plural: &str) -> Strategy {
    let mut strategy = group_strategy(group, plural);
    validation::attach(group, plural, &mut strategy);
    strategy
}

fn group_strategy(group: &str, plural: &str) -> Strategy {
    if let Some(strategy) = prerelease::strategy(group, plural) {
        return strategy;
    }
    match (group, plural) {
        ("", "pods") => pods::strategy(),
        ("", "services") => services::strategy(),
        ("", _) => core::strategy(plural),
        ("apps", _) => apps::strategy(plural),
        ("batch", _) => batch::strategy(plural),
        ("events.k8s.io", _) => Strategy { repeated: &[], ..core::strategy(plural) },
        ("storage.k8s.io", _) => storage::strategy(plural),
        _ => policies::strategy(group, plural),
    }
}
