//! Per-resource behaviour that the schema table cannot express: defaults, strategies, validation
//! and warnings.

pub mod address_range;
mod apps;
mod batch;
mod changes;
mod compat;
pub mod convert;
mod core;
mod defaulting;
mod disabled;
pub mod expressions;
mod features;
pub mod fields;
pub mod flow_control_defaults;
mod images;
pub mod immutable;
mod kinds;
#[doc(hidden)]
pub mod limits;
pub mod on_read;
mod pod_template;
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

use crate::prerelease::older_devices;

#[doc(hidden)]
pub use self::features::Features;
pub use self::qos::quality_of_service;
pub use self::selector::{selector_matches, selector_text};
pub use self::strategy::Strategy;
#[doc(hidden)]
pub use crate::compat::paths::root::*;

/// The strategy of a resource in the version it is served in.
pub fn strategy_of(resource: &Resource) -> Strategy {
    match (resource.group.as_str(), resource.version.as_str()) {
        ("resource.k8s.io", "v1beta1") => older_devices::strategy_of_version(&resource.plural),
        (group, _) => strategy(group, &resource.plural),
    }
}

/// The strategy of the resource `plural` in `group`.
pub fn strategy(group: &str, plural: &str) -> Strategy {
    let mut strategy = group_strategy(group, plural);
    crate::validation::attach(group, plural, &mut strategy);
    strategy
}

fn group_strategy(group: &str, plural: &str) -> Strategy {
    if let Some(strategy) = crate::prerelease::strategy(group, plural) {
        return strategy;
    }
    match (group, plural) {
        ("", "pods") => crate::pods::strategy(),
        ("", "services") => crate::services::strategy(),
        ("", _) => crate::core::strategy(plural),
        ("apps", _) => crate::apps::strategy(plural),
        ("batch", _) => crate::batch::strategy(plural),
        ("events.k8s.io", _) => Strategy { repeated: &[], ..crate::core::strategy(plural) },
        ("storage.k8s.io", _) => crate::storage::strategy(plural),
        _ => crate::policies::strategy(group, plural),
    }
}
