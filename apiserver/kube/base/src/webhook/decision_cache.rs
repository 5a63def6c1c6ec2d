//! A cache of decisions about tokens and requests. Keys may be secrets, so only their hashes are stored.

use aws_lc_rs::digest;
use mainstay_runtime::cache::Cache;

pub struct DecisionCache<V>(Cache<([u8; 16], V)>);

impl<V: Clone> DecisionCache<V> {
    pub fn new(name: &'static str, full_bytes: usize) -> DecisionCache<V> {
        DecisionCache(Cache::new(name, full_bytes))
    }

    pub fn get(&mut self, key: &str) -> Option<V> {
        let (hash, rest) = hash(key);
        self.0.get(hash, |(own, value)| (*own == rest).then(|| value.clone()))
    }

    /// A value counts as long as its key: a token holds the claims that are read from it.
    pub fn put(&mut self, key: &str, value: V) {
        let (hash, rest) = hash(key);
        self.0.insert(hash, (rest, value), key.len());
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }
}

/// Both halves of the SHA-256, since clients choose the keys.
fn hash(key: &str) -> (u128, [u8; 16]) {
    let digest = digest::digest(&digest::SHA256, key.as_bytes());
    let (halves, _) = digest.as_ref().as_chunks();
    (u128::from_le_bytes(halves[0]), halves[1])
}
