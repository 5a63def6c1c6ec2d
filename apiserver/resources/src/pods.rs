//! Defaults and strategies of Pods and pod templates.

use crate::kinds::core::pod;
use crate::kinds::core::pod::{grace_seconds, prepare_status_update, prepare_subresource};
use crate::{Strategy, disabled};

pub(crate) fn strategy() -> Strategy {
    Strategy {
        defaults: pod::defaults,
        prepare_create: pod::prepare_create,
        prepare_update: |new, old| disabled::drop_from_updated(new, old, &[]),
        prepare_subresource,
        prepare_status_update,
        generation: true,
        returns_deleted: true,
        grace_seconds: |pod, requested| Some(grace_seconds(pod, requested)),
        ..Strategy::default()
    }
}
