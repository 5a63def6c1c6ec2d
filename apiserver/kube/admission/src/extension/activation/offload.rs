//! Moves expensive evaluations to another thread.
//!
//! One expression may take a tenth of a second, and neither it nor the size of its inputs tells
//! that in advance. So it starts on the executor and starts again on another thread,
//! on copies of its inputs, if it outlasts its slice.

use std::sync::Arc;

use mainstay_access::authn::User;
use mainstay_cel::ResourceAttributes;
use mainstay_kube_base::interruption::offload;
use mainstay_machinery::object::Object;
use mainstay_request::Section;

use super::super::attributes::AdmissionRequest;
use super::super::authorizer::{CelAuthorizer, DeferredChecks};
use super::Inputs;

/// A copy of [`Inputs`] that another thread can use.
struct OwnedInputs {
    object: Option<Object>,
    old: Option<Object>,
    request: Object,
    namespace: Option<Object>,
    params: Option<Object>,
    user: User,
    /// Group, resource, subresource, namespace and name.
    target: [String; 5],
}

impl OwnedInputs {
    fn borrow(&self, checks: DeferredChecks) -> Inputs<'_> {
        let [group, resource, subresource, namespace, name] = &self.target;
        Inputs {
            object: self.object.as_ref(),
            old: self.old.as_ref(),
            request: self.request.clone(),
            namespace: self.namespace.clone(),
            params: self.params.as_ref(),
            rights: CelAuthorizer::detached(&self.user, checks),
            of_request: ResourceAttributes {
                group,
                resource,
                subresource,
                namespace,
                name,
                ..ResourceAttributes::default()
            },
        }
    }
}

impl Inputs<'_> {
    /// Calls `evaluate` with `expressions` and these inputs, as often as its authorization checks
    /// require, and on another thread if it is expensive.
    pub async fn compute<E: Clone + Send + Sync + 'static, T: Send + 'static>(
        &self,
        request: &AdmissionRequest<'_>,
        expressions: &E,
        evaluate: impl Fn(&E, &Inputs<'_>) -> T + Copy + Send + 'static,
    ) -> T {
        let attempt = || Section::attempt(|| evaluate(expressions, self));
        if let Some(result) = self.settle(attempt).await {
            return result;
        }
        let copies = Arc::new((expressions.clone(), self.to_owned_inputs(request.user)));
        loop {
            let copies = copies.clone();
            let checks = self.rights.take_checks();
            let job = move || {
                let inputs = copies.1.borrow(checks);
                (evaluate(&copies.0, &inputs), inputs.rights.take_checks())
            };
            let (result, checks) = offload(job).await;
            self.rights.set_checks(checks);
            // Boxed to keep the future of a cheap evaluation small.
            if !Box::pin(self.rights.resolve_pending()).await {
                return result;
            }
        }
    }

    fn to_owned_inputs(&self, user: &User) -> OwnedInputs {
        let of = &self.of_request;
        OwnedInputs {
            object: self.object.cloned(),
            old: self.old.cloned(),
            request: self.request.clone(),
            namespace: self.namespace.clone(),
            params: self.params.cloned(),
            user: user.clone(),
            target: [of.group, of.resource, of.subresource, of.namespace, of.name]
                .map(str::to_owned),
        }
    }
}
