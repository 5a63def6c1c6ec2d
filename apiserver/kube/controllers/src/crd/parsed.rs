//! The resources of each version of a CRD, built by the first core that needs them for all cores.
//! They share their schemas, and so whatever is compiled from those later.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock, Weak};

use bytes::Bytes;
use mainstay_kube_base::crd::{Row, definition};
use mainstay_kube_base::derived::{Share, weight};
use mainstay_kube_base::storage::Stored;
use mainstay_machinery::object::Object;
use mainstay_request::{Lock, Section};
use mainstay_runtime::blocking;
use mainstay_runtime::cache::Holding;
use xxhash_rust::xxh3::xxh3_64;

/// The resources of one version of a CRD, or why it is unreadable.
#[derive(Default)]
pub(super) struct Parsed {
    rows: OnceLock<Result<Rows, String>>,
    /// The other cores wait for this lock without blocking their threads.
    building: futures_util::lock::Mutex<()>,
}

impl Parsed {
    pub(super) async fn get_or_build(
        &self,
        build: impl Future<Output = Result<Rows, String>>,
    ) -> &Result<Rows, String> {
        let _building = self.building.lock().await;
        if let Some(rows) = self.rows.get() {
            return rows;
        }
        let rows = build.await;
        self.rows.get_or_init(|| rows)
    }
}

/// When no core serves these resources any more, their cached data is freed.
pub(super) struct Rows {
    pub(super) all: Vec<Row>,
    pub(super) weight: usize,
    _memory: Holding,
}

impl Rows {
    /// A large definition is not offloaded, because it would wait there for the server's other long work.
    pub(super) async fn of(definition: Object) -> Rows {
        let build = move || {
            (Share::Definitions.hold(|| definition::rows(&definition)), weight(&definition))
        };
        let ((all, _memory), weight) = match Section::attempt(&build) {
            Some(built) => built,
            None => blocking(build).await,
        };
        Rows { all, weight, _memory }
    }
}

impl Drop for Rows {
    fn drop(&mut self) {
        if let Some(row) = self.all.first() {
            row.custom.schema.evict();
        }
    }
}

/// The key, revision and hash of a stored value. An external etcd that was restored from a backup
/// reuses revisions.
type Version = (Bytes, i64, u64);

/// The versions that some core serves.
#[derive(Default)]
pub struct ParsedDefinitions(Lock<HashMap<Version, Weak<Parsed>>>);

impl ParsedDefinitions {
    /// The place of a version, which lasts while a core holds it.
    pub(super) fn of(&self, stored: &Stored) -> Arc<Parsed> {
        let version =
            (Bytes::copy_from_slice(&stored.key), stored.revision, xxh3_64(&stored.value));
        let mut all = self.0.lock();
        if let Some(known) = all.get(&version).and_then(Weak::upgrade) {
            return known;
        }
        if all.len() == all.capacity() {
            all.retain(|_, parsed| parsed.strong_count() > 0);
            let served = all.len();
            all.reserve(served);
        }
        let parsed = Arc::default();
        all.insert(version, Arc::downgrade(&parsed));
        parsed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_is_shared_while_it_is_held() {
        let all = ParsedDefinitions::default();
        let of = |key: &'static str, revision, value: &'static str| {
            let key = key.into();
            let value = value.into();
            all.of(&Stored { key, value, revision, stale: false, first: false })
        };
        let held = of("a", 1, "x");
        for other in [of("b", 1, "x"), of("a", 2, "x"), of("a", 1, "y")] {
            assert!(!Arc::ptr_eq(&held, &other));
        }
        (2..1000).for_each(|revision| drop(of("a", revision, "x")));
        assert!(Arc::ptr_eq(&held, &of("a", 1, "x")));
        assert!(all.0.lock().len() < 30);
    }
}
