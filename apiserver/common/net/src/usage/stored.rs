//! The stored size of each resource, and the names of key prefixes.

use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::Arc;

use futures_util::lock::Mutex;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;

use crate::limits::{USAGE_SCAN_PAUSE_FACTOR, USAGE_SCAN_PAUSE_MS, USAGE_SCANNED_PREFIXES};

/// Key prefixes with their live bytes.
pub(super) type Sizes = Vec<(Vec<u8>, u64)>;

/// The resource that is stored under each key prefix.
pub(super) type Names = HashMap<String, String>;

/// The most directories that [`key_prefix`] keeps.
const DEPTH: usize = 3;

/// The resource of a key: its first directory, or the directory of a Kubernetes resource.
#[inline]
pub fn key_prefix(key: &[u8]) -> &[u8] {
    const KUBERNETES: &[u8] = b"/registry/";
    let next = |from: usize| Some(from + key.get(from..)?.iter().position(|b| *b == b'/')? + 1);
    if !key.starts_with(KUBERNETES) {
        let top: &[u8] = if key.starts_with(b"/") { b"/" } else { b"(no prefix)" };
        return next(1).map_or(top, |end| &key[..end]);
    }
    let Some(end) = next(KUBERNETES.len()) else { return KUBERNETES };
    let directory = &key[KUBERNETES.len()..end];
    let has_several = directory.contains(&b'.') || directory == b"services/";
    &key[..if has_several { next(end).unwrap_or(end) } else { end }]
}

thread_local! {
    static NAMES: RefCell<Option<Box<dyn Fn() -> Names>>> = const { RefCell::new(None) };
}

/// Makes the reports of this core show a resource's name instead of its key prefix.
pub fn set_resource_names(names: impl Fn() -> HashMap<String, String> + 'static) {
    NAMES.set(Some(Box::new(names)));
}

pub(super) fn resource_names() -> Names {
    NAMES.with_borrow(|names| names.as_ref().map(|names| names()).unwrap_or_default())
}

/// The last scan of all keys.
#[derive(Default)]
struct Scan {
    sizes: Option<Arc<Sizes>>,
    next_ms: u64,
}

/// Sizes by prefix, from `scan(depth, prefixes)`. However many clients ask, scans take a small part of
/// the time.
pub(super) async fn sizes(
    scan: impl AsyncFnOnce(usize, usize) -> Option<Sizes>,
) -> Option<Arc<Sizes>> {
    static LAST: ServerLocal<Mutex<Scan>> = ServerLocal::new(Mutex::default);
    let mut last = LAST.get().lock_owned().await;
    let begun_ms = timer::monotonic_ms();
    if begun_ms >= last.next_ms {
        last.sizes = scan(DEPTH, USAGE_SCANNED_PREFIXES).await.map(Arc::new);
        let now_ms = timer::monotonic_ms();
        let pause_ms = (now_ms - begun_ms) * USAGE_SCAN_PAUSE_FACTOR;
        last.next_ms = now_ms + pause_ms.min(USAGE_SCAN_PAUSE_MS);
    }
    last.sizes.clone()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_belongs_to_its_directory_or_its_resource() {
        for (key, prefix) in [
            ("", "(no prefix)"),
            ("a", "(no prefix)"),
            ("/a", "/"),
            ("a/b/c", "a/"),
            ("/locks/1/2", "/locks/"),
            ("/registry/health", "/registry/"),
            ("/registry/pods/a/b", "/registry/pods/"),
            ("/registry/services/specs/a/b", "/registry/services/specs/"),
            ("/registry/example.com/widgets/a", "/registry/example.com/widgets/"),
            ("/registry/example.com/a", "/registry/example.com/"),
        ] {
            assert_eq!(key_prefix(key.as_bytes()), prefix.as_bytes(), "{key}");
        }
    }
}
