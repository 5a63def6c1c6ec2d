//! The steps of a write that may leave the executor.

use mainstay_machinery::limits::LISTED_ERRORS;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use super::GenericRegistry;
use crate::catalog::Target;
use crate::limits::INLINE_CEL_COST;
use crate::slices::is_large;
use crate::write_context::WriteContext;

/// Frees the errors that a refusal will not list, on the thread that found them. One stays, to show that
/// there are more.
pub(super) fn listed(mut errors: Vec<FieldError>) -> Vec<FieldError> {
    errors.truncate(LISTED_ERRORS + 1);
    errors
}

impl GenericRegistry {
    /// See [`Slices::compute`](crate::slices::Slices::compute).
    pub(crate) fn compute<const N: usize, T: Send + 'static>(
        &self,
        target: &Target,
        context: &WriteContext,
        is_large: bool,
        objects: [&Object; N],
        work: impl FnOnce(&Target, &WriteContext, [&Object; N]) -> T + Send + 'static,
    ) -> impl Future<Output = T> {
        self.reader.slices.compute(target, context, is_large, objects, work)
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
