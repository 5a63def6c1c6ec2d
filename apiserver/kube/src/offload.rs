//! Moves the computation of a large write to another thread.
//!
//! An executor also serves other clients and sends Raft's heartbeats. Decoding, patching, field
//! management and validation are pure functions, so they can run elsewhere on clones of their
//! inputs. Small writes stay on the executor, where they need no wake-up.

use std::rc::Rc;

use mainstay_gate::User;
use mainstay_machinery::object::Object;

use crate::catalog::Target;
use crate::slices::{Slices, is_large};
use crate::write_context::WriteContext;

impl Slices {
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
        if is_large || may_compile(target) || objects.iter().copied().any(crate::slices::is_large) {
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
        let (result, warnings) = self.offload(job).await;
        context.warnings.absorb(&warnings);
        result
    }

    /// Like [`compute`](Self::compute), for work that takes over a request's object.
    pub(crate) async fn compute_on<T: Send + 'static>(
        &self,
        target: &Target,
        context: &WriteContext,
        object: Object,
        work: impl FnOnce(&Target, &WriteContext, Object) -> T + Send + 'static,
    ) -> T {
        self.compute(target, context, is_large(&object), [], move |target, context, []| {
            work(target, context, object)
        })
        .await
    }
}

/// Whether a write may compile a schema, patterns or CEL expressions.
fn may_compile(target: &Target) -> bool {
    match &target.entry.custom {
        Some(custom) => custom.schema.is_slow_to_compile(),
        None => target.entry.kind.compiles && target.subresource.is_empty(),
    }
}
