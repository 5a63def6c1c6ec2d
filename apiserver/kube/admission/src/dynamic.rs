//! Calls webhooks and policies. They are last in the mutating phase, and only quota follows them in
//! the validating phase.

use std::mem::take;

use mainstay_access::authn::User;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::catalog::scale::{scale_of, set_replicas};
use mainstay_kube_base::write_context::{Deletion, Warnings, WriteContext};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::request::query::Query;
use mainstay_machinery::status::ApiError;

use super::Admission;
use super::extension::attributes::{AdmissionRequest, Objects, Operation};
use super::extension::options;
use super::extension::reinvocation::Rounds;

fn attributes<'a>(
    admission: &'a Admission,
    operation: Operation,
    target: &'a Target,
    context: &'a WriteContext,
) -> AdmissionRequest<'a> {
    let mut request =
        AdmissionRequest::new(admission, operation, target, &context.user, &context.warnings);
    request.dry_run = context.options.dry_run;
    request.options = options::of_write(operation, &context.options);
    request
}

/// Whether no webhook or policy matches this update.
pub(super) fn ignores_update(
    admission: &Admission,
    target: &Target,
    context: &WriteContext,
) -> bool {
    let extensions = &admission.extensions;
    let WriteContext { user, warnings, .. } = context;
    (extensions.changes_nothing() && extensions.refuses_nothing())
        || extensions.ignore(&AdmissionRequest::new(
            admission,
            Operation::Update,
            target,
            user,
            warnings,
        ))
}

/// Runs the mutating policies and webhooks. Returns whether the object changed.
pub(super) async fn change(
    admission: &Admission,
    target: &Target,
    object: &mut Object,
    old: Option<&Object>,
    context: &WriteContext,
    rounds: &mut Rounds,
) -> Result<bool, ApiError> {
    if admission.extensions.changes_nothing() {
        return Ok(false);
    }
    let operation = if old.is_some() { Operation::Update } else { Operation::Create };
    let request = attributes(admission, operation, target, context);
    let entry = &target.entry;
    let old_scale = old.filter(|_| is_scale(target)).map(|old| scale_of(entry, old));
    let mut changing = Some(if is_scale(target) { scale_of(entry, object) } else { take(object) });
    let old = old_scale.as_ref().or(old);
    // Boxed, because this future would make the future of every write large.
    let result = Box::pin(admission.extensions.change(&request, &mut changing, old, rounds)).await;
    let changed = changing.unwrap_or_default();
    if is_scale(target) {
        set_replicas(entry, object, object::integer_at(&changed, &["spec", "replicas"]));
    } else {
        *object = changed;
    }
    result
}

/// For the `scale` subresource, webhooks and policies see a `Scale`.
fn is_scale(target: &Target) -> bool {
    target.subresource == "scale"
}

/// Runs the validating policies and webhooks.
pub(super) async fn check(
    admission: &Admission,
    target: &Target,
    new: &Object,
    old: Option<&Object>,
    context: &WriteContext,
) -> Result<(), ApiError> {
    if admission.extensions.refuses_nothing() {
        return Ok(());
    }
    let operation = if old.is_some() { Operation::Update } else { Operation::Create };
    let mut request = attributes(admission, operation, target, context);
    if request.name.is_empty() {
        // A generated name is known by now.
        object::name(new).clone_into(&mut request.name);
    }
    let scale = |object: &Object| is_scale(target).then(|| scale_of(&target.entry, object));
    let new_scale = scale(new);
    let old_scale = old.and_then(scale);
    let objects =
        Objects { new: new_scale.as_ref().or(Some(new)), old: old_scale.as_ref().or(old) };
    Box::pin(admission.extensions.check(&request, objects)).await
}

/// Runs both phases for an object that is not stored.
pub(super) async fn create_unstored(
    admission: &Admission,
    target: &Target,
    object: &mut Object,
    context: &WriteContext,
) -> Result<(), ApiError> {
    let name = if target.name.is_empty() { object::name(object) } else { target.name.as_str() };
    let target = &Target { name: name.into(), ..target.clone() };
    let mut rounds = Rounds::default();
    change(admission, target, object, None, context, &mut rounds).await?;
    if rounds.wants_second {
        rounds.is_second = true;
        change(admission, target, object, None, context, &mut rounds).await?;
    }
    check(admission, target, object, None, context).await
}

impl Admission {
    /// Admits a delete.
    pub async fn admit_delete(
        &self,
        target: &Target,
        old: &Object,
        delete: &DeleteOptions,
        deletion: Deletion<'_>,
    ) -> Result<(), ApiError> {
        let extensions = &self.extensions;
        if extensions.changes_nothing() && extensions.refuses_nothing() {
            return Ok(());
        }
        let Deletion { user, notes, of_collection } = deletion;
        let mut request = AdmissionRequest::new(self, Operation::Delete, target, user, notes);
        request.dry_run = delete.dry_run;
        request.options = options::of_deletion(delete);
        if of_collection {
            request.name.clear();
        }
        let mut nothing = None;
        let mut rounds = Rounds::default();
        Box::pin(extensions.change(&request, &mut nothing, Some(old), &mut rounds)).await?;
        Box::pin(extensions.check(&request, Objects { new: None, old: Some(old) })).await
    }

    /// Admits a connection to a pod, service or node. `path` is the path behind a proxy.
    pub async fn admit_connection(
        &self,
        target: &Target,
        user: &User,
        warnings: &Warnings,
        query: &Query,
        path: &str,
    ) -> Result<(), ApiError> {
        let extensions = &self.extensions;
        if extensions.changes_nothing() && extensions.refuses_nothing() {
            return Ok(());
        }
        let request = AdmissionRequest::new(self, Operation::Connect, target, user, warnings);
        let kind = request.kind_in(&target.entry).kind;
        let mut connect_options =
            Some(options::of_connection(&kind, &target.subresource, query, path));
        let mut rounds = Rounds::default();
        Box::pin(extensions.change(&request, &mut connect_options, None, &mut rounds)).await?;
        Box::pin(extensions.check(&request, Objects { new: connect_options.as_ref(), old: None }))
            .await
    }
}
