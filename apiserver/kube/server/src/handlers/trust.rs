//! Tells the agents of nodes which CAs and service account keys the cluster has.

use http::{Method, StatusCode};
use mainstay_engine::Store;
use mainstay_machinery::request::negotiation::Encoding;
use mainstay_machinery::status::ApiError;
use mainstay_pki::Shared;
use mainstay_pki::node::Trust;

use crate::request_context::RequestContext;
use crate::response::{self, HttpResponse};
use crate::server::Kube;

pub(super) async fn serve(kube: &Kube, call: &RequestContext) -> Result<HttpResponse, ApiError> {
    let authorities = kube.options.authorities.get();
    let Some(trust) = &authorities.of_nodes else { return Ok(response::page_not_found()) };
    if call.head.method != Method::GET {
        return Err(ApiError::method_not_allowed());
    }
    let has_other_keys = kube.keys.get().is_some_and(|keys| keys.result().is_err());
    if let Some(store) = kube.store.as_ref().filter(|store| store.is_clustered())
        && (has_other_keys || !is_current(trust, store).await)
    {
        let message = "this member does not know that its keys are the cluster's";
        return Err(ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable", message)
            .with_retry_after(1));
    }
    let body = serde_json::to_vec(trust).expect("it is text");
    Ok(response::encoded(StatusCode::OK, body.into(), Encoding::Json))
}

/// A member that is cut off must not make a node trust a retired CA again.
async fn is_current(trust: &Trust, store: &Store) -> bool {
    store.read_barrier().await.is_ok()
        && store
            .document(Shared::DOCUMENT)
            .await
            .as_deref()
            .and_then(Shared::decode)
            .is_some_and(|cluster| cluster.steps() == trust.steps)
}
