//! Indexes a feed's watches. Each is in one bucket, and a change maps to the few buckets that it
//! may match. Each watch's selectors make the final decision.

use std::collections::{BTreeMap, HashMap};

use mainstay_kube_base::catalog::Entry;

use super::event::Event;
use super::feed::Filter;
use crate::reader::ObjectReader;

/// Subscriber slots by required value.
type Buckets = HashMap<String, Vec<usize>>;

#[derive(Default)]
pub(super) struct Index {
    /// By a field and its value: `spec.nodeName` of pods, most of all.
    fields: BTreeMap<String, Buckets>,
    /// By the directory of a namespace, empty for all of them, and an object's name.
    names: BTreeMap<String, Buckets>,
    /// By the directory of a namespace, empty for all of them, and a label: `key=value`, or empty for watches that
    /// need none.
    directories: BTreeMap<String, Buckets>,
    /// How many watches require a label.
    labelled: usize,
}

impl Index {
    /// A watch's table and the two keys of its bucket.
    fn address<'a>(
        &mut self,
        filter: &'a Filter,
    ) -> (&mut BTreeMap<String, Buckets>, &'a str, String) {
        let directory = if filter.everywhere { "" } else { &filter.directory };
        if !filter.selector.name.is_empty() {
            return (&mut self.names, directory, filter.selector.name.clone());
        }
        if let Some((field, value)) = filter.selector.exact_field() {
            return (&mut self.fields, field, value.to_owned());
        }
        let label = filter.selector.exact_label().map(|(key, value)| format!("{key}={value}"));
        (&mut self.directories, directory, label.unwrap_or_default())
    }

    /// Adds a watch, and returns its position in its bucket.
    pub(super) fn insert(&mut self, slot: usize, filter: &Filter) -> usize {
        self.labelled += usize::from(filter.selector.exact_label().is_some());
        let (table, name, value) = self.address(filter);
        let bucket = table.entry(name.to_owned()).or_default().entry(value).or_default();
        // Most buckets hold the one watch of a kubelet.
        bucket.reserve_exact(usize::from(bucket.is_empty()));
        bucket.push(slot);
        bucket.len() - 1
    }

    /// The fields that [`concerned`](Self::concerned) reads, and whether it reads labels.
    pub(super) fn reads(&self) -> (Vec<String>, bool) {
        (self.fields.keys().cloned().collect(), self.labelled > 0)
    }

    /// Removes the watch at this position of its bucket and returns the one moved into it, if any.
    pub(super) fn remove(&mut self, at: usize, filter: &Filter) -> Option<usize> {
        self.labelled -= usize::from(filter.selector.exact_label().is_some());
        let (table, name, value) = self.address(filter);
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
        reader: &ObjectReader,
    ) -> Vec<usize> {
        let mut found = Vec::new();
        let (directory, name) = event.split_key();
        let [directory, name] = [directory, name].map(|part| str::from_utf8(part).unwrap_or(""));
        for buckets in ["", directory].into_iter().filter_map(|name| self.names.get(name)) {
            found.extend(buckets.get(name).into_iter().flatten());
        }
        for buckets in ["", directory].into_iter().filter_map(|name| self.directories.get(name)) {
            let unlabelled = buckets.get("");
            found.extend(unlabelled.into_iter().flatten());
            // Labels are read only if some watch selects by label.
            if event.is_large {
                // It may have far more labels than there are buckets.
                let has = |(label, _): &(&String, _)| event.may_have_label(label, entry, reader);
                found.extend(buckets.iter().filter(has).flat_map(|(_, slots)| slots));
            } else if buckets.len() > usize::from(unlabelled.is_some()) {
                look_up(buckets, event.labels(entry, reader).ok(), &mut found);
            }
        }
        for (field, buckets) in &self.fields {
            look_up(buckets, event.values_of(field, entry, reader).ok(), &mut found);
        }
        found
    }
}

fn look_up(buckets: &Buckets, values: Option<Vec<impl AsRef<str>>>, found: &mut Vec<usize>) {
    match values {
        Some(values) => {
            found.extend(values.iter().filter_map(|value| buckets.get(value.as_ref())).flatten())
        }
        // On a decoding error, wake all watches so that each reports it.
        None => found.extend(buckets.values().flatten()),
    }
}
