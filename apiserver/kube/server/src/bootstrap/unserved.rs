//! Reports stored objects whose kind belongs to another release of Kubernetes. They stay in the store,
//! but nothing serves or enforces them.

use std::collections::BTreeMap;

use mainstay_kube_base::catalog::Catalog;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::lister::Read;
use mainstay_kube_base::storage::keys;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::release::Release;
use mainstay_machinery::schema::Resource;

/// Logs a warning for each such kind that has objects.
pub(super) async fn warn(client: &dyn Client) {
    let release = client.catalog().gates.release();
    for (prefix, (name, other)) in kinds_of_other_releases(client.catalog()) {
        let directory = keys::directory(&prefix, "");
        match client.records().range(&directory, b"", 1, Read::Quorum).await {
            Ok(page) if page.items.is_empty() => {}
            Ok(page) => tracing::warn!(
                "{} stored {name} are kept, but are not served and have no effect at Kubernetes \
                 {release}; --emulated-version={other} has them",
                page.items.len() + page.remaining
            ),
            Err(error) => tracing::warn!(%error, "cannot count the stored {name}"),
        }
    }
}

/// By storage prefix: the resource's name, and the nearest release that offers it more readily, if possible a later one.
fn kinds_of_other_releases(catalog: &Catalog) -> BTreeMap<String, (String, Release)> {
    let readiness = |row: &Resource| (row.served, row.served || row.on_request);
    let own = catalog.schema.resources_with(&catalog.gates);
    let mut kinds = BTreeMap::new();
    let current = catalog.gates.release();
    let (earlier, later): (Vec<_>, Vec<_>) = Release::all()
        .filter(|release| *release != current)
        .partition(|release| *release < current);
    for release in later.into_iter().chain(earlier.into_iter().rev()) {
        for row in catalog.schema.resources_with(&Gates::of(release)) {
            let mut versions = own.iter().filter(|own| own.storage_prefix == row.storage_prefix);
            if versions.all(|own| readiness(own) < readiness(&row))
                && catalog.preferred(&row.group, &row.plural).is_none()
            {
                let name = format!("{}.{}", row.plural, row.group);
                kinds.entry(row.storage_prefix.clone()).or_insert((name, release));
            }
        }
    }
    kinds
}
