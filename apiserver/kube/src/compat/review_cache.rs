//! The released cache of review results, which is bounded by a number of entries.

use std::collections::HashMap;

use aws_lc_rs::digest;

/// A bounded cache that evicts the least recently used generation.
pub struct ReviewCache<V> {
    limit: usize,
    recent: HashMap<Vec<u8>, V>,
    /// The previous generation; a hit moves an entry to `recent`.
    earlier: HashMap<Vec<u8>, V>,
}

impl<V: Clone> ReviewCache<V> {
    /// Holds between `limit` and twice as many entries.
    pub fn new(limit: usize) -> ReviewCache<V> {
        ReviewCache { limit, recent: HashMap::new(), earlier: HashMap::new() }
    }

    pub fn get(&mut self, key: &str) -> Option<V> {
        let hash = hash(key);
        if let Some(known) = self.recent.get(&hash) {
            return Some(known.clone());
        }
        let known = self.earlier.remove(&hash)?;
        self.insert(hash, known.clone());
        Some(known)
    }

    pub fn put(&mut self, key: &str, value: V) {
        self.insert(hash(key), value);
    }

    fn insert(&mut self, hash: Vec<u8>, value: V) {
        if self.recent.len() >= self.limit {
            self.earlier = std::mem::take(&mut self.recent);
        }
        self.recent.insert(hash, value);
    }
}

fn hash(key: &str) -> Vec<u8> {
    digest::digest(&digest::SHA256, key.as_bytes()).as_ref().to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_used_stays() {
        let mut known = ReviewCache::new(10);
        for number in 0..100 {
            known.put(&number.to_string(), number);
            assert_eq!(known.get("0"), Some(0), "{number}");
        }
        assert_eq!(known.get("1"), None);
        assert!(known.recent.len() + known.earlier.len() <= 20);
    }
}
