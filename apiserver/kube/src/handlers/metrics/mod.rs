//! Serves a server's `/metrics`.

mod objects;

use mainstay_net::metrics::endpoint::{self, View};
use mainstay_net::metrics::{Encoder, Prefixes, REGISTRY, process, summary};

use crate::metrics::{STORE_PAGE, render, watch_cache};
use crate::request_context::RequestContext;
use crate::response::HttpResponse;
use crate::server::Kube;
use crate::{aggregation, fairness};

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
    objects::encode(&kube.reader, &mut encoder).await;
    watch_cache::encode(&kube.feeds.partition_sizes(), &mut encoder);
    let entries = kube.reader.catalog.all();
    let feeds = entries.iter().filter_map(|entry| Some((&**entry, kube.feeds.revision(entry)?)));
    watch_cache::encode_revisions(feeds, &mut encoder);
    if let Some(signer) = &kube.deployment.signer {
        signer.encode_metrics(&mut encoder);
    }
    page += &encoder.finish();
    // Custom resources come and go, and their series must not pile up.
    REGISTRY.remove(["group", "version", "resource"], |[group, version, resource]| {
        !resource.is_empty() && kube.reader.catalog.find(group, version, resource).is_none()
    });
    page += &render(kube.api.features.gates.release().git_version());
    if let Some(auditor) = &kube.options.audit {
        page += &auditor.render();
    }
    if kube.options.fairness.settings.priorities {
        page += &fairness::metrics::render(&kube.fairness.reports().await);
    }
    without(page + &aggregation::metrics(&kube.remotes()), &kube.deployment.disabled_metrics)
}

/// Leaves out the families that are named in `disabled`. Each begins with its help line.
fn without(page: String, disabled: &[String]) -> String {
    if disabled.is_empty() {
        return page;
    }
    let mut is_shown = true;
    let lines = page.split_inclusive('\n').filter(|line| {
        if let Some(name) = line.strip_prefix("# HELP ").and_then(|it| it.split_whitespace().next())
        {
            is_shown = !disabled.iter().any(|one| one == name);
        }
        is_shown
    });
    lines.collect()
}
