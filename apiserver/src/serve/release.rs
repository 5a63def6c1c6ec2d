//! The release of Kubernetes that a server behaves as: that of `--emulated-version`, or else the one
//! that its data was last served at. So a new default applies only to new clusters.
//!
//! The record is an ordinary key, so that backups, exports and an external etcd have it too.

use std::rc::Rc;
use std::sync::OnceLock;

use mainstay_engine::Store;
use mainstay_flags::config::Kubernetes;
use mainstay_kube_base::storage::{Storage, StorageError, Write, Written};
use mainstay_machinery::release::Release;
use mainstay_net::serving::{Event, Service, Serving};
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::{spawn_local, timer};
use serde_json::{Value, json};

use super::banner::Banner;
use super::kubernetes::{self, KubePort};
use crate::limits::{RELEASE_RECORD_WAIT, RELEASE_RETRY};

const KEY: &str = "/registry/mainstay-release";
const FORMAT: u64 = 1;

/// Every cluster has this object from its first start.
const SYSTEM_NAMESPACE: &str = "/registry/namespaces/kube-system";

/// The release of data without a record: the default of the versions that wrote none. Unlike
/// [`Release::DEFAULT`], it never changes.
const UNRECORDED: Release = Release::new(36);

/// What the store says about its release.
struct Found {
    record: Option<Vec<u8>>,
    /// What a write of the record compares with.
    revision: i64,
    has_objects: bool,
}

impl Found {
    async fn read(storage: &dyn Storage) -> Result<Found, StorageError> {
        // A new cluster writes its record before its objects, so it is read after them.
        let has_objects = storage.get(SYSTEM_NAMESPACE.as_bytes()).await?.0.is_some();
        let record = storage.get(KEY.as_bytes()).await?.0;
        let revision = record.as_ref().map_or(0, |stored| stored.revision);
        Ok(Found { has_objects, revision, record: record.map(|stored| stored.value.to_vec()) })
    }

    /// Reads what this member has applied, which needs no quorum.
    async fn read_local(store: &Store) -> Option<Found> {
        let has_objects = store.get(SYSTEM_NAMESPACE.as_bytes(), true).await.ok()?.0.is_some();
        let record = store.get(KEY.as_bytes(), true).await.ok()?.0;
        Some(Found { has_objects, revision: 0, record: record.map(|one| one.value().to_vec()) })
    }

    /// `None` for a new cluster.
    fn release(&self) -> Result<Option<Release>, String> {
        let Some(stored) = &self.record else { return Ok(self.has_objects.then_some(UNRECORDED)) };
        let record: Value = serde_json::from_slice(stored).unwrap_or_default();
        let text = record["release"].as_str().filter(|_| record["format"] == FORMAT);
        let text = text.ok_or_else(|| format!("the key {KEY} has an unknown format"))?;
        text.parse().map(Some).map_err(|_| {
            let oldest = Release::OLDEST;
            let newest = Release::NEWEST;
            format!(
                "this cluster is at Kubernetes {text:?}, which is not from {oldest} to {newest}"
            )
        })
    }
}

/// Gives all cores of a server the same release.
#[derive(Default)]
pub(super) struct ReleaseChoice {
    port: OnceLock<Result<KubePort, String>>,
}

/// A core that is about to serve the Kubernetes API.
pub(super) struct Start<'a> {
    pub(super) config: &'a Kubernetes,
    pub(super) port: KubePort,
    pub(super) storage: Rc<dyn Storage>,
    pub(super) local: Option<Local<'a>>,
    /// This core creates the bootstrap objects, and so records the release.
    pub(super) records: bool,
}

impl ReleaseChoice {
    /// Waits until the release is known, and returns the port with it. Returns `None` on failure or
    /// shutdown.
    pub(super) async fn apply(
        &self,
        start: Start<'_>,
        shutdown: &Shutdown,
        banner: &Banner,
    ) -> Option<KubePort> {
        let Start { config, port, storage, local, records } = start;
        let given = config.api.release;
        let release = match given {
            Some(_) => Ok(given),
            None => shutdown.unless_requested(find(&*storage, local)).await?.release(),
        };
        let port = self.port.get_or_init(|| {
            let release = release.map_err(|problem| {
                format!(
                    "{problem}. Start the version of Mainstay that ran before, or choose a release \
                     with --emulated-version"
                )
            })?;
            kubernetes::at_release(config, port, release.unwrap_or(Release::DEFAULT))
        });
        let port = port.clone().map_err(|failure| {
            banner.fail(shutdown, failure);
        });
        let port = port.ok()?;
        let release = port.options.api.features.gates.release();
        if records && (given.is_some() || release != UNRECORDED) {
            let shutdown = shutdown.clone();
            let mut recording = Box::pin(async move {
                shutdown.unless_requested(record(&*storage, release, given.is_some())).await;
            });
            // A store without a quorum or without space must still be served.
            if timer::timeout(RELEASE_RECORD_WAIT, &mut recording).await.is_none() {
                spawn_local(recording);
            }
        }
        Some(port)
    }

    /// The port that [`apply`](Self::apply) has returned.
    pub(super) fn chosen(&self) -> Option<KubePort> {
        self.port.get()?.clone().ok()
    }
}

/// The embedded store of a member that prepares.
#[derive(Clone, Copy)]
pub(super) struct Local<'a> {
    pub(super) store: &'a Store,
    pub(super) serving: &'a Serving,
}

/// Only a quorum can say that a cluster is new.
async fn find(storage: &dyn Storage, local: Option<Local<'_>>) -> Found {
    if let Some(Local { store, serving }) = local
        && serving.wait_for(Service::Preparation).await
    {
        match Found::read_local(store).await {
            Some(found) if found.release() != Ok(None) => return found,
            _ => serving.apply(Event::DataIsIncomplete),
        }
    }
    retry("read", || Found::read(storage)).await
}

/// Makes `release` the cluster's. Only the flag `replaces` a record.
async fn record(storage: &dyn Storage, release: Release, replaces: bool) {
    let attempt = || async move {
        let found = Found::read(storage).await?;
        let before = found.release().ok().flatten();
        let is_recorded = match found.record {
            Some(_) => !replaces || before == Some(release),
            None => release == UNRECORDED,
        };
        if is_recorded {
            return Ok(());
        }
        let value = json!({"format": FORMAT, "release": release.to_string()}).to_string();
        let expected_revision = found.revision;
        let write =
            Write { key: KEY.into(), expected_revision, value: Some(value.into()), ttl_seconds: 0 };
        // If another server wrote meanwhile, its start counts as the later one.
        if let Written::Done(_) = storage.write(write).await?
            && let Some(before) = before.filter(|_| expected_revision != 0)
            && before.minor().abs_diff(release.minor()) > 1
        {
            tracing::warn!(
                "--emulated-version moves the cluster from Kubernetes {before} to {release}, while \
                 its other components support steps of one minor release; see \
                 docs/how-to/upgrades.md"
            );
        }
        Ok(())
    };
    retry("record", attempt).await;
}

async fn retry<T, F>(verb: &str, attempt: impl Fn() -> F) -> T
where
    F: Future<Output = Result<T, StorageError>>,
{
    let mut has_failed = false;
    loop {
        match attempt().await {
            Ok(result) => return result,
            Err(_) if std::mem::replace(&mut has_failed, true) => {}
            Err(error) => {
                tracing::warn!(%error, "cannot {verb} the cluster's Kubernetes release, retrying");
            }
        }
        timer::sleep(RELEASE_RETRY).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_cluster_is_left_to_the_default() {
        let minor = |value: Option<&'static str>, has_objects| {
            Found { record: value.map(Vec::from), revision: 0, has_objects }
                .release()
                .map(|release| release.map(Release::minor))
        };
        assert_eq!(minor(None, false), Ok(None));
        assert_eq!(minor(None, true), Ok(Some(36)), "this must not follow the default");
        assert_eq!(minor(Some(r#"{"format":1,"release":"1.35"}"#), false), Ok(Some(35)));
        for unknown in [r#"{"format":2,"release":"1.35"}"#, "1.35", ""] {
            assert!(minor(Some(unknown), true).unwrap_err().contains("unknown format"));
        }
    }
}
