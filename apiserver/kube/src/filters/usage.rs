//! Charges a request's costs to its user, user agent and resource.

use mainstay_net::usage::{self, Cost};

use crate::request_context::RequestContext;

/// Counts the request, and charges the rest of it to `user`.
pub(super) fn charge(call: &RequestContext, user: &str) {
    call.charge_to(user);
    usage::add(Cost::Requests, 1);
}
