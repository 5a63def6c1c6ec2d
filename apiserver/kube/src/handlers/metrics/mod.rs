//! Serves a server's `/metrics`.

mod objects;

use self::objects;
use crate::metrics::{render, watch_cache};
use crate::discovery::KUBERNETES_VERSION;
use crate::request_context::RequestContext;
use crate::response::HttpResponse;
use crate::server::Kube;
use crate::{aggregation, fairness};
use mainstay_engine::runtime::store::StoreStatus;
use mainstay_net::metrics::endpoint::{self, View};
use mainstay_net::metrics::{Encoder, Prefixes, REGISTRY, process, summary};
use std::sync::OnceLock;

static STORE_PAGE: OnceLock<fn(&StoreStatus, u64) -> String> = OnceLock::new();

/// Sets what renders the metrics of an embedded store from its status and its size on disk. They
/// belong to the etcd API, which this crate does not depend on.
pub fn set_store_page(render: fn(&StoreStatus, u64) -> String) {
    STORE_PAGE.get_or_init(|| render);
}

/// Serves `/metrics`.
pub(crate) async fn serve(kube: &Kube, call: &RequestContext) -> HttpResponse {
    match View::of(&call.head.uri) {
        View::Metrics => endpoint::metrics(&call.head.headers, page(kube).await),
        View::StatusPage => endpoint::status_page(),
        View::Summary => {
            endpoint::summary(summary(kube.store.as_ref(), Prefixes::OfKubernetes).await)
        }
    }
}

async fn page(kube: &Kube) -> String {
    let mut encoder = Encoder::default();
    // The store's part includes the metrics of the process.
    let mut page = match kube.store.as_ref().zip(STORE_PAGE.get()) {
        Some((store, render)) => render(&store.status(), store.disk_bytes().await),
        None => {
            process::encode(&mut encoder);
            String::new()
        }
    };
    objects::encode(&kube.registry, &mut encoder).await;
    watch_cache::encode(&kube.registry.feeds.partition_sizes(), &mut encoder);
    page += &encoder.finish();
    // Custom resources come and go, and their series must not pile up.
    REGISTRY.remove(["group", "version", "resource"], |[group, version, resource]| {
        !resource.is_empty() && kube.registry.catalog.find(group, version, resource).is_none()
    });
    page += &render(KUBERNETES_VERSION);
    if let Some(auditor) = &kube.options.audit {
        page += &auditor.render();
    }
    if kube.options.fairness.settings.priorities {
        page += &fairness::metrics::render(&kube.fairness.reports().await);
    }
    page + &aggregation::metrics(&kube.remotes())
}
