//! The entry point of every PUT and PATCH. An update takes the first of three paths that applies: a
//! heartbeat that is recognized by its fingerprint, a heartbeat that edits the stored text, or the
//! read-modify-write loop in `edit`.

use crate::limits::HEARTBEAT_BYTES;
use bytes::Bytes;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::storage::Stored;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::codec::Format;
use mainstay_machinery::codec::protobuf::heartbeat::Echo;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::patch::PatchKind;
use super::update::Saved;
use super::{FastUpdate, Registry};

/// What the body of an update holds.
#[derive(Clone, Copy)]
pub(crate) enum BodyKind {
    Object(Format),
    Patch(PatchKind),
}

/// An update that has begun. Nothing is written yet.
pub(crate) enum Update {
    /// With the protobuf response, if it can be copied from the request.
    Heartbeat(Heartbeat, Option<Echo>),
    General(GeneralUpdate),
}

/// An update of which one atomic write is left. It is safe to cancel.
pub(crate) struct Heartbeat(FastUpdate);

/// An update that may take several steps.
pub(crate) struct GeneralUpdate {
    kind: BodyKind,
    body: Bytes,
}

/// The result of a [`GeneralUpdate`].
pub(crate) enum Updated {
    /// The stored text was edited.
    Renewed(Stored),
    Saved(Saved),
    Scale(Object),
}

impl Registry {
    /// Begins an update of an object or of one of its subresources.
    pub(crate) async fn begin_update(
        &self,
        target: &Target,
        kind: BodyKind,
        body: Bytes,
        context: &WriteContext,
    ) -> Result<Update, ApiError> {
        if let BodyKind::Object(format) = kind
            && body.len() <= HEARTBEAT_BYTES
            && target.entry.heartbeat_fields().is_some()
            && let Some((update, echo)) = self.recognize(target, format, &body, context).await?
        {
            return Ok(Update::Heartbeat(Heartbeat(update), echo));
        }
        Ok(Update::General(GeneralUpdate { kind, body }))
    }
}

impl Heartbeat {
    pub(crate) async fn store(
        &self,
        registry: &Registry,
        target: &Target,
    ) -> Result<Stored, ApiError> {
        if let Some(stored) = registry.store_fast_update(&target.entry, &self.0).await? {
            return Ok(stored);
        }
        // The concurrent write may have been a deletion, which is a conflict only where a PUT can create.
        if !(target.entry.kind.update.creates && target.subresource.is_empty()) {
            Box::pin(registry.reader.load(target)).await?;
        }
        Err(ApiError::modified(target.resource(), &target.name))
    }
}

impl GeneralUpdate {
    /// Completes the update. `object` decodes the body of a PUT, and is awaited only if that is needed.
    pub(crate) async fn run(
        self,
        registry: &Registry,
        target: &Target,
        context: &WriteContext,
        object: impl Future<Output = Result<Object, ApiError>>,
    ) -> Result<Updated, ApiError> {
        let body = &self.body;
        let is_scale = target.subresource == "scale";
        // The loop is boxed, so that a heartbeat does not pay for its large future.
        Ok(match self.kind {
            BodyKind::Object(_) if is_scale => Updated::Scale(
                Box::pin(registry.update_scale(target, object.await?, context)).await?,
            ),
            BodyKind::Patch(kind) if is_scale => {
                Updated::Scale(Box::pin(registry.patch_scale(target, kind, body, context)).await?)
            }
            BodyKind::Object(format) => {
                match registry.renew(target, format, body, context).await? {
                    Some(stored) => Updated::Renewed(stored),
                    None => Updated::Saved(
                        Box::pin(registry.update(target, object.await?, context)).await?,
                    ),
                }
            }
            BodyKind::Patch(kind) => {
                match registry.renew_by_patch(target, kind, body, context).await? {
                    Some(stored) => Updated::Renewed(stored),
                    None => {
                        Updated::Saved(Box::pin(registry.patch(target, kind, body, context)).await?)
                    }
                }
            }
        })
    }
}
