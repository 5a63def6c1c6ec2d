//! Places the writes that are not requests of their own: those of controllers, and the deletions of a
//! collection.

use std::rc::Rc;

use mainstay_credentials::User;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::write_context::{Deletion, Warnings, WriteContext, server_context};
use mainstay_machinery::clock::Now;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::ApiError;
use mainstay_net::request::Purpose;
use mainstay_request::Stop;

use super::Registry;

impl Registry {
    /// Runs a write here, and again on a background executor if it takes long.
    pub(super) async fn run_placed(
        &self,
        purpose: Purpose,
        target: &Target,
        context: &WriteContext,
        write: impl AsyncFn(&Registry, &Target, &WriteContext) -> Result<(), ApiError>
        + Clone
        + Send
        + 'static,
    ) -> Result<(), ApiError> {
        let job = || {
            let Target { entry, namespace, name, subresource } = target.clone();
            let options = context.options.clone();
            let field_manager = context.field_manager.clone();
            let entry = entry.detached();
            let now = context.now;
            let user = User::clone(&context.user);
            let write = write.clone();
            async move |registry: Rc<Registry>| {
                let target = Target { entry: Rc::new(entry), namespace, name, subresource };
                let warnings = Warnings::default();
                let user = Rc::new(user);
                let context = WriteContext { options, field_manager, now, warnings, user };
                target.compile();
                Ok((write(&registry, &target, &context).await, context.warnings))
            }
        };
        let here = Box::pin(async {
            if purpose != Purpose::Read && self.reader.is_core() && target.may_compile() {
                mainstay_request::raise(Stop::InlineBudget);
            }
            Ok((write(self, target, context).await, Warnings::default()))
        });
        let (result, warnings) = self.reader.run_placed(purpose, here, job).await?;
        context.warnings.absorb(&warnings);
        result
    }

    /// Deletes an object of any size, for a controller or as a part of a collection.
    pub(super) async fn delete_placed(
        &self,
        target: &Target,
        options: &DeleteOptions,
        now: Now,
        deletion: Option<Deletion<'_>>,
    ) -> Result<(), ApiError> {
        let mut context = server_context();
        if let Some(deletion) = deletion {
            self.admission.permit_delete(target, deletion.user).await?;
            context.user = Rc::new(deletion.user.clone());
        }
        let options = options.clone();
        let of_collection = deletion.map(|one| one.of_collection);
        let deleting = self.run_placed(
            Purpose::Read,
            target,
            &context,
            async move |registry, target, context| {
                let user = &*context.user;
                let notes = &context.warnings;
                let deletion =
                    of_collection.map(|of_collection| Deletion { user, notes, of_collection });
                registry.delete_with_admission(target, &options, now, deletion).await.map(drop)
            },
        );
        let result = deleting.await;
        deletion.inspect(|deletion| deletion.notes.absorb(&context.warnings));
        result
    }
}
