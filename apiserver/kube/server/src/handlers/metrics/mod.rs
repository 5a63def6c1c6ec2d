//! Serves a server's `/metrics`.

mod objects;

use std::collections::HashSet;
use std::sync::Arc;

use mainstay_machinery::schema::Resource;
use mainstay_net::metrics::endpoint::{self, View};
use mainstay_net::metrics::{Encoder, REGISTRY, process};
use mainstay_runtime::blocking;
use mainstay_status::{Prefixes, summary};

use crate::metrics::{STORE_PAGE, encode, watch_cache};
use crate::request_context::RequestContext;
use crate::response::HttpResponse;
use crate::server::Kube;
use crate::{aggregation, fairness};

/// Serves `/metrics`.
pub(crate) async fn serve(kube: &Kube, call: &RequestContext) -> HttpResponse {
    match View::of(&call.head.uri) {
        View::Metrics => endpoint::negotiated(&call.head.headers, page(kube).await),
        View::StatusPage => endpoint::status_page(),
        View::Summary => {
            endpoint::summary(summary(kube.store.as_ref(), Some(Prefixes::OfKubernetes)).await)
        }
        View::Health => endpoint::summary(summary(kube.store.as_ref(), None).await),
    }
}

async fn page(kube: &Kube) -> Encoder {
    let mut encoder = Encoder::default();
    // The store's part includes the metrics of the process.
    match kube.store.as_ref().zip(STORE_PAGE.get()) {
        Some((store, render)) => encoder.append(&render(&store.status(), store.disk_bytes().await)),
        None => process::encode(&mut encoder),
    }
    objects::encode(&kube.reader, &mut encoder).await;
    watch_cache::encode(&kube.feeds.partition_sizes(), &mut encoder);
    let entries = kube.reader.catalog.all();
    let feeds = entries.iter().filter_map(|entry| Some((&**entry, kube.feeds.revision(entry)?)));
    watch_cache::encode_revisions(feeds, &mut encoder);
    if let Some(signer) = &kube.options.signer {
        signer.encode_metrics(&mut encoder);
    }
    if kube.options.fairness.priorities {
        let reports = kube.fairness.reports().await;
        fairness::histograms::encode_native(&reports, &mut encoder);
        encoder.append(&fairness::metrics::render(&reports));
    }
    let release = kube.options.api.features.gates.release();
    let served =
        Vec::from_iter(kube.reader.catalog.all().iter().map(|entry| entry.resource.clone()));
    let mut encoder = blocking(move || {
        remove_unserved(&served);
        encode(release.git_version(), &mut encoder);
        encoder
    })
    .await;
    if let Some(auditor) = &kube.options.audit {
        encoder.append(&auditor.render());
    }
    encoder.append(&aggregation::metrics(&kube.remotes()));
    encoder.remove_families(&kube.options.disabled_metrics);
    encoder
}

/// Removes the series of custom resources and versions that are no longer served.
fn remove_unserved(served: &[Arc<Resource>]) {
    let resources: HashSet<_> = served.iter().map(|row| [&*row.group, &row.plural]).collect();
    REGISTRY.remove(["group", "resource"], |own| !own[1].is_empty() && !resources.contains(&own));
    let versions: HashSet<_> =
        served.iter().map(|row| [&*row.group, &row.plural, &row.version]).collect();
    REGISTRY.remove(["group", "resource", "version"], |own| {
        !own[1].is_empty() && !versions.contains(&own)
    });
}
