//! Charges a request's costs to its user, user agent and resource.

use http::HeaderValue;
use http::header::USER_AGENT;
use mainstay_net::usage::{self, Cost, Labels};

use crate::request_context::RequestContext;

/// Counts the request, and charges the rest of it to `user`.
pub(super) fn charge(call: &RequestContext, user: &str) {
    let agent = call.head.headers.get(USER_AGENT).map_or(&[][..], HeaderValue::as_bytes);
    let (resource, group) = match call.info.is_resource {
        true => (call.info.resource.as_bytes(), call.info.group.as_str()),
        false => (usage::path_resource(&call.info.path), ""),
    };
    usage::charge(Labels { user, agent, resource, group });
    usage::add(Cost::Requests, 1);
}
