//! Connects the admission chain to the registry's verbs.

use mainstay_machinery::object::Object;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::{ApiError, FieldError};

use super::attempt::{Server, WriteRequest};
use crate::authn::User;
use crate::authz;
use crate::authz::{Attributes, Decision};
use crate::lister::Read;
use crate::random::Random;
use crate::write_context::WriteContext;
use crate::registry::hooks::{Admission, Charge, Deletion};
use crate::registry::{Registry, Target};
use crate::storage::{LocalFuture, SideWrite};

impl<'a> WriteRequest<'a> {
    pub(super) fn new(
        registry: &'a Registry,
        target: &'a Target,
        old: Option<&'a Object>,
        context: &'a WriteContext,
    ) -> WriteRequest<'a> {
        let (lister, settings) = (registry.lister(), &*registry.admission);
        WriteRequest { lister, server: registry, settings, target, old, context }
    }
}

impl Server for Registry {
    fn random(&self) -> &Random {
        &self.random
    }

    fn client(&self) -> &mainstay_net::client::Client {
        &self.client
    }

    fn authorize<'a>(
        &'a self,
        user: &'a User,
        attributes: &'a Attributes<'a>,
    ) -> LocalFuture<'a, Decision> {
        Box::pin(authz::authorizers::decide(self, user, attributes))
    }

    fn provision<'a>(
        &'a self,
        target: &'a Target,
        object: Object,
        context: &'a WriteContext,
    ) -> LocalFuture<'a, Result<(), ApiError>> {
        Box::pin(async move { self.create(target, object, context).await.map(drop) })
    }
}

impl Admission for Registry {
    async fn authorize_create(
        &self,
        target: &Target,
        context: &WriteContext,
    ) -> Result<(), ApiError> {
        let resource = &target.entry.resource;
        let attributes = Attributes {
            verb: "create",
            group: &resource.group,
            version: &resource.version,
            resource: &resource.plural,
            name: &target.name,
            namespace: &target.namespace,
            ..Attributes::default()
        };
        authz::authorize(self, &context.user, &attributes).await
    }

    fn authorize_claim_status(
        &self,
        target: &Target,
        verb: &str,
        claims: [&Object; 2],
        user: &User,
    ) -> impl Future<Output = Vec<FieldError>> {
        super::claim_status::authorize(self, target, verb, claims, user)
    }

    fn mutate_create(
        &self,
        target: &Target,
        new: &mut Object,
        context: &WriteContext,
    ) -> impl Future<Output = Result<(), ApiError>> {
        super::create(self, target, new, context)
    }

    fn admit_create(
        &self,
        target: &Target,
        new: &Object,
        context: &WriteContext,
    ) -> impl Future<Output = Result<Vec<Target>, ApiError>> {
        super::validate_create(self, target, new, context)
    }

    fn mutate_update(
        &self,
        target: &Target,
        new: &mut Object,
        old: &Object,
        context: &WriteContext,
    ) -> impl Future<Output = Result<bool, ApiError>> {
        super::update(self, target, new, old, context)
    }

    fn admit_update(
        &self,
        target: &Target,
        new: &Object,
        old: &Object,
        context: &WriteContext,
    ) -> impl Future<Output = Result<Vec<Target>, ApiError>> {
        super::validate_update(self, target, new, old, context)
    }

    fn charge(
        &self,
        charge: Charge<'_>,
        new: &Object,
        old: Option<&Object>,
        read: Read,
    ) -> impl Future<Output = Result<Vec<SideWrite>, ApiError>> {
        super::quota::charge(self, charge, new, old, read)
    }

    fn permit_delete(
        &self,
        target: &Target,
        user: &User,
    ) -> impl Future<Output = Result<(), ApiError>> {
        super::delete(self, target, user)
    }

    fn admit_delete(
        &self,
        target: &Target,
        old: &Object,
        options: &DeleteOptions,
        deletion: Deletion<'_>,
    ) -> impl Future<Output = Result<(), ApiError>> {
        super::check_delete(self, target, old, options, deletion)
    }

    fn ignores_heartbeats(&self, target: &Target, context: &WriteContext) -> bool {
        super::ignores_heartbeats(self, target, context)
    }
}
