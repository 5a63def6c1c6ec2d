//! The stored objects for which an informer has no room.

use std::collections::BTreeMap;

use super::{Share, Shortage};

/// Decides which objects an informer loads, and remembers the others until they fit.
pub struct LeftOut {
    share: Share,
    /// Their weights, by key.
    objects: BTreeMap<Box<[u8]>, usize>,
    shortage: Option<Shortage>,
}

impl LeftOut {
    pub fn new(share: Share) -> LeftOut {
        Shortage::declare(share.owner());
        LeftOut { share, objects: BTreeMap::new(), shortage: None }
    }

    pub fn is_empty(&self) -> bool {
        self.objects.is_empty()
    }

    /// Whether there is room for this version of an object. If not, the caller must drop the version that it has.
    pub fn admits(&mut self, key: &[u8], weight: usize) -> bool {
        let fits = self.share.fits(self.share.held_bytes(), weight);
        if fits {
            self.forget(key);
        } else {
            self.objects.insert(key.into(), weight);
            self.shortage.get_or_insert_with(|| {
                let key = String::from_utf8_lossy(key);
                let objects = self.share.objects();
                let effect =
                    format!("{key:.400} and maybe further {objects} are left out. Delete some");
                Shortage::begin(self.share.owner(), &effect)
            });
        }
        fits
    }

    /// The object is gone.
    pub fn forget(&mut self, key: &[u8]) {
        if self.objects.remove(key).is_some() && self.objects.is_empty() {
            self.shortage = None;
        }
    }

    /// The keys of the objects that may fit now. The caller reads each again, and admits or forgets it.
    pub fn fitting(&self) -> Vec<Box<[u8]>> {
        let mut held_bytes = self.share.held_bytes();
        let fitting = self.objects.iter().filter(|(_, weight)| {
            let fits = self.share.fits(held_bytes, **weight);
            held_bytes += if fits { **weight } else { 0 };
            fits
        });
        fitting.map(|(key, _)| key.clone()).collect()
    }

    /// A list starts, which may miss deletions. So each object is to be read again, unless the list has it.
    pub fn doubt(&mut self) {
        self.objects.values_mut().for_each(|weight| *weight = 0);
    }
}
