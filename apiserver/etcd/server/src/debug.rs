//! `/debug/top` and `/debug/pprof`, which are for root and not on metrics listeners.

use std::rc::Rc;

use http::{Request, Response, StatusCode};
use mainstay_net::{BoxedBody, profile, usage};

use crate::EtcdServer;
use crate::auth::{Caller, RequiredPermissions, Who};
use crate::endpoints::plain_text;

impl EtcdServer {
    pub(super) fn is_debug_path(&self, path: &str) -> bool {
        path == usage::PATH || (self.access.serves_profiles && profile::is_path(path))
    }

    pub(super) async fn debug<B>(
        &self,
        request: &Request<B>,
        caller: &Rc<Caller>,
    ) -> Response<BoxedBody> {
        let method = request.method();
        let path = request.uri().path();
        let query = request.uri().query().unwrap_or_default();
        let scan = async |depth, count| {
            let prefixes = self.store.usage_by_prefix(depth, count).await.ok()?;
            Some(prefixes.into_iter().map(|one| (one.prefix, one.bytes)).collect())
        };
        let responding = async {
            Ok(match path {
                usage::PATH => usage::serve(method, query, &self.shutdown, scan).await,
                _ => profile::serve(method, path, query, &self.shutdown).await,
            })
        };
        let response = match self.auth.permit(caller, RequiredPermissions::who(Who::Root)).await {
            Ok(permit) => self.auth.while_permitted(&permit, responding).await,
            Err(status) => Err(status),
        };
        response.unwrap_or_else(|status| {
            plain_text(StatusCode::FORBIDDEN, format!("{}\n", status.message))
        })
    }
}
