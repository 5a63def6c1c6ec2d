//! Defaults and update strategy of Services.

use mainstay_machinery::object;

use crate::Strategy;
use crate::kinds::core::service;
use crate::kinds::core::service::{drop_unused_traffic_policy, name_rule, prepare_update};

pub(crate) fn strategy() -> Strategy {
    Strategy {
        defaults: service::defaults,
        prepare_create: |service| drop_unused_traffic_policy(object::map_mut(service, "spec")),
        prepare_update,
        name_rule,
        create_on_update: true,
        returns_deleted: true,
        ..Strategy::default()
    }
}
