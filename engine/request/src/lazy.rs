//! Tables that are built on first use.

use std::ops::Deref;
use std::sync::OnceLock;

/// Like `LazyLock`, which an interruption would poison for good. The first user is neither charged for the
/// value nor interrupted while it is built.
pub struct Lazy<T>(OnceLock<T>, fn() -> T);

impl<T> Lazy<T> {
    pub const fn new(build: fn() -> T) -> Lazy<T> {
        Lazy(OnceLock::new(), build)
    }
}

impl<T> Deref for Lazy<T> {
    type Target = T;

    #[inline]
    fn deref(&self) -> &T {
        self.0.get_or_init(|| crate::without_request(self.1))
    }
}
