//! `/debug/top` and `/debug/pprof`.

use mainstay_net::{profile, usage};

use crate::request_context::RequestContext;
use crate::response::{self, HttpResponse};
use crate::server::Kube;

pub(super) async fn top(kube: &Kube, call: &RequestContext) -> HttpResponse {
    let scan = async |depth, count| {
        let prefixes = kube.store.as_ref()?.usage_by_prefix(depth, count).await.ok()?;
        Some(prefixes.into_iter().map(|one| (one.prefix, one.bytes)).collect())
    };
    let query = call.head.uri.query().unwrap_or_default();
    usage::serve(&call.head.method, query, &kube.shutdown, scan).await
}

pub(super) async fn pprof(kube: &Kube, call: &RequestContext) -> HttpResponse {
    if !kube.options.api.profiling {
        return response::page_not_found();
    }
    let query = call.head.uri.query().unwrap_or_default();
    profile::serve(&call.head.method, &call.info.path, query, &kube.shutdown).await
}
