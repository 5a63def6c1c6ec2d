//! The result of a range.
//!
//! A page refers to the store's records, and so takes little memory however large its objects are. A cold value is
//! expanded only when it is asked for, so a reader that goes through a page holds one such copy at a time.

use std::borrow::Cow;

use bytes::Bytes;
use mainstay_engine::Record;

use super::Stored;

/// Stored objects in order of their keys, at one revision.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Page {
    /// The newest revision when it was read.
    pub revision: i64,
    pub items: Vec<PageItem>,
    /// How many keys the range holds beyond `items`.
    pub remaining: usize,
}

impl Page {
    /// Where the next page starts, if keys remain.
    pub fn next_key(&self) -> Option<Vec<u8>> {
        let last = self.items.last().filter(|_| self.remaining > 0)?;
        Some([&last.key()[..], b"\0"].concat())
    }
}

/// A [`Stored`] whose value may still be compressed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PageItem {
    /// Its value is empty if `cold` has it.
    stored: Stored,
    cold: Option<Record>,
}

impl From<Stored> for PageItem {
    fn from(stored: Stored) -> PageItem {
        PageItem { stored, cold: None }
    }
}

impl From<&Record> for PageItem {
    fn from(record: &Record) -> PageItem {
        let cold = record.is_cold().then(|| record.clone());
        let stored = Stored {
            key: Bytes::copy_from_slice(record.key()),
            value: if cold.is_some() { Bytes::new() } else { record.value_bytes() },
            revision: record.mod_revision(),
            stale: false,
            first: record.version() == 1,
        };
        PageItem { stored, cold }
    }
}

impl PageItem {
    pub fn key(&self) -> &Bytes {
        &self.stored.key
    }

    pub fn revision(&self) -> i64 {
        self.stored.revision
    }

    pub fn value_length(&self) -> usize {
        self.cold.as_ref().map_or(self.stored.value.len(), Record::value_length)
    }

    /// Whether [`load`](PageItem::load) makes a copy.
    pub fn is_cold(&self) -> bool {
        self.cold.is_some()
    }

    /// The object with its value. Keep it no longer than it is needed: no budget counts the copy.
    pub fn load(&self) -> Cow<'_, Stored> {
        if self.is_cold() {
            Cow::Owned(self.clone().into_stored())
        } else {
            Cow::Borrowed(&self.stored)
        }
    }

    /// Like [`load`](PageItem::load).
    pub fn into_stored(self) -> Stored {
        match self.cold {
            Some(record) => Stored { value: record.value_bytes(), ..self.stored },
            None => self.stored,
        }
    }

    pub(super) fn map_key(&mut self, change: impl FnOnce(Bytes) -> Bytes) {
        self.stored.key = change(std::mem::take(&mut self.stored.key));
    }

    /// The value, for a caller that replaces it. A cold one is expanded for good.
    pub fn value_mut(&mut self) -> &mut Bytes {
        if let Some(record) = self.cold.take() {
            self.stored.value = record.value_bytes();
        }
        &mut self.stored.value
    }
}
