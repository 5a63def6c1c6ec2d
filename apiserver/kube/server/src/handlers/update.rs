//! PUT and PATCH.

use std::pin::pin;
use std::rc::Rc;

use bytes::Bytes;
use http::StatusCode;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::clock::Now;
use mainstay_machinery::codec::protobuf::heartbeat::Echo;
use mainstay_machinery::object;
use mainstay_machinery::request::negotiation::{Encoding, Representation};
use mainstay_machinery::request::options::WriteOptions;
use mainstay_machinery::status::ApiError;

use crate::handlers::ResourceRequest;
use crate::metrics;
use crate::registry::Registry;
use crate::registry::update_request::{BodyKind, GeneralUpdate, Heartbeat, Update, Updated};
use crate::response::shape::IncludeObject;
use crate::response::{self, HttpResponse, large};

/// An update that has begun.
pub(super) enum UpdatePath {
    Heartbeat(PendingHeartbeat),
    General(GeneralUpdate, WriteContext),
}

/// A recognized heartbeat that is ready to be stored.
pub(super) struct PendingHeartbeat {
    heartbeat: Heartbeat,
    /// The response, if it can be copied from the request.
    echo: Option<Echo>,
    representation: Representation,
    include: IncludeObject,
    now: Now,
}

impl PendingHeartbeat {
    /// An `async fn` would reserve space for the arguments twice, and many heartbeats wait at once.
    #[allow(clippy::manual_async_fn)]
    pub(super) fn store(
        self,
        registry: Rc<Registry>,
        target: Target,
    ) -> impl Future<Output = Result<HttpResponse, ApiError>> {
        async move {
            let stored = self.heartbeat.store(&registry, &target).await?;
            match self.echo.and_then(|echo| echo.at(stored.revision)) {
                Some(object) => {
                    Ok(response::encoded(StatusCode::OK, object.into(), Encoding::Protobuf))
                }
                None => {
                    large::stored(
                        &registry.reader,
                        &target.entry,
                        &stored,
                        self.representation,
                        self.include,
                        self.now,
                    )
                    .await
                }
            }
        }
    }
}

impl ResourceRequest<'_> {
    pub(super) async fn update(&self, body: &Bytes) -> Result<HttpResponse, ApiError> {
        match self.begin_update(body).await? {
            UpdatePath::Heartbeat(heartbeat) => {
                heartbeat.store(self.kube.registry.clone(), self.target.clone()).await
            }
            UpdatePath::General(update, context) => self.finish_update(update, body, context).await,
        }
    }

    pub(super) async fn begin_update(&self, body: &Bytes) -> Result<UpdatePath, ApiError> {
        let call = self.call;
        let (options, kind, sent) = match call.info.verb {
            "patch" => self.read_patch(body)?,
            _ => {
                let options = WriteOptions::read(&call.query, "UpdateOptions")?;
                (options, BodyKind::Object(self.body_format()?.into()), body.clone())
            }
        };
        let registry = &self.kube.registry;
        let context = self.detached_context(options);
        let (heartbeat, echo) =
            match registry.begin_update(&self.target, kind, sent, &context).await? {
                Update::General(update) => return Ok(UpdatePath::General(update, context)),
                Update::Heartbeat(heartbeat, echo) => (heartbeat, echo),
            };
        metrics::heartbeat();
        self.decode_for_audit(body, &context)?;
        let representation = call.representation(self.offer())?;
        let plain = Representation { encoding: Encoding::Protobuf, ..Representation::default() };
        let echo = echo.filter(|_| representation == plain);
        let include = IncludeObject::read(&call.query);
        Ok(UpdatePath::Heartbeat(PendingHeartbeat {
            heartbeat,
            echo,
            representation,
            include,
            now: context.now,
        }))
    }

    pub(super) async fn finish_update(
        &self,
        update: GeneralUpdate,
        body: &Bytes,
        context: WriteContext,
    ) -> Result<HttpResponse, ApiError> {
        let context = &*self.attach(context);
        let is_scale = self.target.subresource == "scale";
        let decoded = if self.call.info.verb == "update" && !is_scale {
            self.decode_for_audit(body, context)?
        } else {
            None
        };
        let object = async {
            match decoded {
                Some(object) => Ok(object),
                None if is_scale => self.decode_subresource(body, context),
                None => self.decode(body, context),
            }
        };
        let updated = update.run(&self.kube.registry, &self.target, context, pin!(object)).await;

        match updated? {
            Updated::Renewed(stored) => {
                self.stored(&stored, self.call.representation(self.offer())?).await
            }
            Updated::Saved(saved) => self.saved(saved, context).await,
            Updated::Scale(scale) => self.scale(scale),
        }
    }

    /// Decodes the body if the audit record needs it, even where the heartbeat fast path does not.
    fn decode_for_audit(
        &self,
        body: &Bytes,
        context: &WriteContext,
    ) -> Result<Option<object::Object>, ApiError> {
        self.call.audit.is_enabled().then(|| self.decode(body, context)).transpose()
    }
}
