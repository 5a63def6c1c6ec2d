//! Moves the computation of a large write to another thread.
//!
//! An executor also serves other clients and sends Raft's heartbeats. Decoding, patching, field
//! management and validation are pure functions, so they can run elsewhere on clones of their
//! inputs. Small writes stay on the executor, where they need no wake-up.

use std::rc::Rc;

use mainstay_gate::User;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use super::GenericRegistry;
use crate::catalog::Target;
use crate::limits::INLINE_CEL_COST;
use crate::slices::is_large;
use crate::write_context::WriteContext;
use crate::{crd, slices};

impl GenericRegistry {
    /// Calls `work` with `objects`. It runs on another thread if they are large, if `is_large` says
    /// that what it captured is, or if it may compile patterns or CEL.
    pub(crate) async fn compute<const N: usize, T: Send + 'static>(
        &self,
        target: &Target,
        context: &WriteContext,
        is_large: bool,
        objects: [&Object; N],
        work: impl FnOnce(&Target, &WriteContext, [&Object; N]) -> T + Send + 'static,
    ) -> T {
        if is_large || may_compile(target) || objects.iter().copied().any(slices::is_large) {
            // Boxed to keep the future of a small write small.
            return Box::pin(self.compute_elsewhere(target, context, objects, work)).await;
        }
        work(target, context, objects)
    }

    async fn compute_elsewhere<const N: usize, T: Send + 'static>(
        &self,
        target: &Target,
        context: &WriteContext,
        objects: [&Object; N],
        work: impl FnOnce(&Target, &WriteContext, [&Object; N]) -> T + Send + 'static,
    ) -> T {
        let (entry, objects) = (target.entry.detached(), objects.map(Object::clone));
        let [namespace, name, subresource] =
            [&target.namespace, &target.name, &target.subresource].map(Clone::clone);
        let (options, field_manager) = (context.options.clone(), context.field_manager.clone());
        let (now, user) = (context.now, User::clone(&context.user));
        let job = move || {
            if let Some(custom) = &entry.custom {
                custom.schema.compile();
            }
            let target = Target { entry: Rc::new(entry), namespace, name, subresource };
            let (warnings, user) = (Default::default(), Rc::new(user));
            let context = WriteContext { options, field_manager, now, warnings, user };
            (work(&target, &context, objects.each_ref()), context.warnings)
        };
        let (result, warnings) = self.reader.slices.offload(job).await;
        context.warnings.absorb(&warnings);
        result
    }

    /// Evaluates the CEL rules of a custom object and returns `errors` with theirs appended.
    ///
    /// The size of an object says little about their cost. They start on the executor with a small
    /// budget, and start again on another thread if it runs out.
    pub(super) async fn check_rules(
        &self,
        target: &Target,
        new: &Object,
        old: Option<&Object>,
        mut errors: Vec<FieldError>,
        context: &WriteContext,
    ) -> Vec<FieldError> {
        let Some(custom) =
            target.entry.custom.as_ref().filter(|custom| custom.schema.rules().is_some())
        else {
            return errors;
        };
        if !is_large(new)
            && !old.is_some_and(is_large)
            && custom.check_rules_within(INLINE_CEL_COST, new, old, &mut errors, &context.warnings)
        {
            return errors;
        }
        let (custom, old) = (custom.clone(), old.cloned());
        self.compute(target, context, true, [new], move |_, context, [new]| {
            custom.check_rules(new, old.as_ref(), &mut errors, &context.warnings);
            errors
        })
        .await
    }
}

/// Whether a write may compile a schema, patterns or CEL expressions.
fn may_compile(target: &Target) -> bool {
    match &target.entry.custom {
        Some(custom) => custom.schema.is_slow_to_compile(),
        None => {
            let group = target.entry.resource.group.as_str();
            matches!(group, crd::GROUP | "admissionregistration.k8s.io")
                && target.subresource.is_empty()
        }
    }
}
