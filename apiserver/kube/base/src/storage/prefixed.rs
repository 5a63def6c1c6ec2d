//! `--etcd-prefix`: stores the keys below [`ROOT`] below another directory.

use std::borrow::Cow;
use std::rc::Rc;

use bytes::Bytes;

use super::Storage;
use super::keys::ROOT;
use super::transform::{Transform, Transformed};

/// The directory that an `--etcd-prefix` names, with a slash at both ends.
pub fn root(prefix: &str) -> String {
    let parts = prefix.split('/').filter(|part| !part.is_empty());
    parts.fold("/".to_owned(), |root, part| root + part + "/")
}

/// Replaces the directory `from` by `to`. Other keys, such as `compact_rev_key`, stay as they are.
pub(super) fn relocate<'a>(key: &'a [u8], from: &str, to: &str) -> Cow<'a, [u8]> {
    key.strip_prefix(from.as_bytes())
        .map_or(key.into(), |rest| [to.as_bytes(), rest].concat().into())
}

/// A storage or a change stream whose keys are below another root.
pub type Prefixed<T> = Transformed<T, Root>;

/// The directory that takes the place of [`ROOT`].
#[derive(Clone)]
pub struct Root(Rc<str>);

impl Prefixed<Rc<dyn Storage>> {
    pub fn new(inner: Rc<dyn Storage>, root: &str) -> Self {
        Transformed::around(inner, Root(root.into()))
    }
}

impl Transform for Root {
    fn inner_key<'a>(&self, key: &'a [u8]) -> Cow<'a, [u8]> {
        relocate(key, ROOT, &self.0)
    }

    fn outer_key(&self, key: Bytes) -> Bytes {
        relocate(&key, &self.0, ROOT).into_owned().into()
    }
}
