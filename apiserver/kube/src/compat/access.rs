//! The released functions of authentication and authorization, which take a [`Registry`].

use mainstay_engine::runtime::signal::Shutdown;
use mainstay_gate::User;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;
use mainstay_net::ConnectionInfo;

use super::Registry;
use crate::authn::token_request;
use crate::authz::authorizers::Listing;
use crate::authz::{Attributes, Decision};
use crate::catalog::Target;
use crate::write_context::WriteContext;
use crate::{authn, authz};

pub async fn authorize(
    registry: &Registry,
    user: &User,
    attributes: &Attributes<'_>,
) -> Result<(), ApiError> {
    registry.authorization().authorize(user, attributes).await
}

pub async fn decide(registry: &Registry, user: &User, attributes: &Attributes<'_>) -> Decision {
    registry.authorization().decide(user, attributes).await
}

pub async fn decide_on(
    connection: Option<&ConnectionInfo>,
    registry: &Registry,
    user: &User,
    attributes: &Attributes<'_>,
) -> Decision {
    registry.authorization().decide_on(connection, user, attributes).await
}

pub fn decide_at_once(
    registry: &Registry,
    user: &User,
    attributes: &Attributes<'_>,
) -> Option<Decision> {
    registry.authorization().decide_at_once(user, attributes)
}

pub fn list_rules(registry: &Registry, user: &User, namespace: &str) -> Listing {
    registry.authorization().list_rules(user, namespace)
}

pub async fn sync_policy(registry: &Registry, shutdown: &Shutdown) {
    registry.authorization().sync_policy(&Default::default(), shutdown).await
}

pub async fn reload(
    settings: &authz::Settings,
    registry: &Registry,
    shutdown: &Shutdown,
    logs_changes: bool,
) {
    registry.authorization().reload(settings, shutdown, logs_changes).await
}

pub async fn check_escalation(
    registry: &Registry,
    target: &Target,
    user: &User,
    new: &Object,
    old: Option<&Object>,
) -> Result<(), ApiError> {
    registry.authorization().check_escalation(target, user, new, old).await
}

pub async fn impersonate(
    registry: &Registry,
    user: &User,
    requested: &User,
    attributes: &Attributes<'_>,
) -> Result<(User, &'static str), ApiError> {
    registry.authorization().impersonate(user, requested, attributes).await
}

pub async fn authorize_node(
    registry: &Registry,
    node: &str,
    request: &Attributes<'_>,
) -> Result<(), String> {
    registry.authorization().authorize_node(node, request).await
}

pub async fn review(
    registry: &Registry,
    target: &Target,
    user: &User,
    review: Object,
    context: &WriteContext,
) -> Result<Object, ApiError> {
    registry.authorization().review(target, user, review, context).await
}

pub async fn request_token(
    registry: &Registry,
    settings: &authn::Settings,
    account: &Target,
    request: Object,
    context: &WriteContext,
) -> Result<Object, ApiError> {
    token_request::issue(
        registry.lister(),
        &registry.random,
        (settings, None),
        account,
        request,
        context,
    )
    .await
}
