//! Indexes a feed's watches. Each is in one bucket, and a change maps to the few buckets that it
//! may match. Each watch's selectors make the final decision.

use std::collections::{BTreeMap, HashMap};

use super::event::Event;
use super::feed::Interest;
use crate::registry::Registry;
use crate::registry::catalog::Entry;

/// Subscriber slots by required value.
type Buckets = HashMap<String, Vec<usize>>;

#[derive(Default)]
pub(super) struct Index {
    /// By a field and its value: `spec.nodeName` of pods, most of all.
    fields: BTreeMap<String, Buckets>,
    /// By the directory of a namespace, empty for all of them, and a label: `key=value`, or empty for watches that
    /// need none.
    directories: BTreeMap<String, Buckets>,
}

impl Index {
    /// A watch's table and the two keys of its bucket.
    fn address<'a>(
        &mut self,
        interest: &'a Interest,
    ) -> (&mut BTreeMap<String, Buckets>, &'a str, String) {
        if let Some((field, value)) = interest.selection.exact_field() {
            return (&mut self.fields, field, value.to_owned());
        }
        let directory = if interest.everywhere { "" } else { &interest.directory };
        let label = interest.selection.exact_label().map(|(key, value)| format!("{key}={value}"));
        (&mut self.directories, directory, label.unwrap_or_default())
    }

    pub(super) fn bucket(&mut self, interest: &Interest) -> &mut Vec<usize> {
        let (table, name, value) = self.address(interest);
        table.entry(name.to_owned()).or_default().entry(value).or_default()
    }

    /// Removes the watch at this position of its bucket and returns the one moved into it, if any.
    pub(super) fn remove(&mut self, at: usize, interest: &Interest) -> Option<usize> {
        let (table, name, value) = self.address(interest);
        let buckets = table.get_mut(name)?;
        let bucket = buckets.get_mut(&value)?;
        bucket.swap_remove(at);
        let moved = bucket.get(at).copied();
        if bucket.is_empty() {
            buckets.remove(&value);
        }
        if buckets.is_empty() {
            table.remove(name);
        }
        moved
    }

    /// The watches that may match a change.
    pub(super) fn concerned(
        &self,
        event: &Event,
        entry: &Entry,
        registry: &Registry,
    ) -> Vec<usize> {
        let mut found = Vec::new();
        let name = memchr::memrchr(b'/', &event.key).map_or(0, |slash| slash + 1);
        let directory = std::str::from_utf8(&event.key[..name]).unwrap_or("");
        for buckets in ["", directory].into_iter().filter_map(|name| self.directories.get(name)) {
            let unlabelled = buckets.get("");
            found.extend(unlabelled.into_iter().flatten());
            // Labels are read only if some watch selects by label.
            if buckets.len() > usize::from(unlabelled.is_some()) {
                look_up(buckets, event.labels(entry, registry).ok(), &mut found);
            }
        }
        for (field, buckets) in &self.fields {
            look_up(buckets, event.values_of(field, entry, registry).ok(), &mut found);
        }
        found
    }
}

fn look_up(buckets: &Buckets, values: Option<Vec<String>>, found: &mut Vec<usize>) {
    match values {
        Some(values) => {
            found.extend(values.iter().filter_map(|value| buckets.get(value)).flatten())
        }
        // On a decoding error, wake all watches so that each reports it.
        None => found.extend(buckets.values().flatten()),
    }
}
