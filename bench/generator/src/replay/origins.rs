//! Finds out where the objects of a log come from: which existed before it began, and which of its
//! creates made the objects whose names the server generated.

use super::log::LogFile;
use super::request::Request;
use super::timeline::{Item, Timeline};
use crate::limits;
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

/// The items of a log, with the origin of each object filled in.
pub struct Origins {
    pub(super) timeline: Timeline,
    /// Items after this time are left out.
    end: Duration,
    ahead: VecDeque<(Duration, Item)>,
    ahead_bytes: usize,
    /// The position of the first item of `ahead` among all.
    returned: u64,
    /// The collection and position of each create in `ahead` that has no name yet.
    unnamed: BTreeSet<(u64, u64)>,
    seen: BloomFilter,
    has_ended: bool,
}

impl Origins {
    pub fn of(log: &LogFile, end: Duration) -> Result<Self, String> {
        Ok(Self::new(Timeline::new(log.events()?), end))
    }

    pub(super) fn new(timeline: Timeline, end: Duration) -> Self {
        Self {
            timeline,
            end,
            ahead: VecDeque::new(),
            ahead_bytes: 0,
            returned: 0,
            unnamed: BTreeSet::new(),
            seen: BloomFilter::new(),
            has_ended: false,
        }
    }

    pub(super) fn next(&mut self) -> Result<Option<(Duration, Item)>, String> {
        while !self.has_ended
            && self.ahead.len() < limits::REPLAY_AHEAD_MAX
            && self.ahead_bytes < limits::REPLAY_WINDOW_BYTES_MAX
        {
            let Some((time, mut item)) =
                self.timeline.next()?.filter(|(time, _)| *time <= self.end)
            else {
                self.has_ended = true;
                break;
            };
            // Internal requests are not replayed, so what they create must be made in advance.
            if let Item::Request(request) = &mut item
                && !request.is_internal()
            {
                self.trace(request);
            }
            self.ahead_bytes += item.size();
            self.ahead.push_back((time, item));
        }
        let Some((time, mut item)) = self.ahead.pop_front() else { return Ok(None) };
        self.ahead_bytes -= item.size();
        if let Item::Request(request) = &mut item
            && request.verb == "create"
            && let Some(target) = request.target.as_mut().filter(|target| target.name.is_empty())
        {
            self.unnamed.remove(&(target.collection_key(), self.returned));
            target.name = format!("generated-{}", request.line);
        }
        self.returned += 1;
        Ok(Some((time, item)))
    }

    fn trace(&mut self, request: &mut Request) {
        let Some(target) = request.target.as_ref().filter(|_| !request.is_about_collection())
        else {
            return;
        };
        let creates = request.creates() && request.succeeded();
        let exists = (request.succeeded() && !creates) || request.status == 409;
        if let Some(namespace) = target.namespace_key().filter(|_| creates || exists) {
            request.reveals_namespace = self.seen.insert(namespace);
        }
        if creates && request.parameter("dryRun").is_some() {
            return;
        }
        if target.name.is_empty() {
            if creates {
                let position = self.returned + self.ahead.len() as u64;
                self.unnamed.insert((target.collection_key(), position));
            }
        } else if (creates || exists || request.status == 404) && self.seen.insert(target.key()) {
            request.reveals_object =
                exists && !self.name_create(target.collection_key(), &target.name);
        }
    }

    /// Gives `name` to the oldest create without one that can have generated it.
    fn name_create(&mut self, collection: u64, name: &str) -> bool {
        let candidates = self.unnamed.range((collection, 0)..=(collection, u64::MAX));
        let named =
            candidates.take(limits::REPLAY_NAME_CANDIDATES_MAX).copied().find(|(_, position)| {
                let Item::Request(create) = &mut self.ahead[(position - self.returned) as usize].1
                else {
                    unreachable!("only requests are unnamed")
                };
                let body = create.body();
                let fits =
                    name.starts_with(body["metadata"]["generateName"].as_str().unwrap_or(""));
                if let Some(target) = create.target.as_mut().filter(|_| fits) {
                    name.clone_into(&mut target.name);
                }
                fits
            });
        named.is_some_and(|named| self.unnamed.remove(&named))
    }
}

/// A set of fixed size that may take a new key for a known one. The object is then not created in
/// advance, but when a request misses it.
struct BloomFilter(Vec<u64>);

impl BloomFilter {
    fn new() -> Self {
        // Set bits mean absent, so that all pages are resident from the start.
        Self(vec![u64::MAX; limits::REPLAY_FILTER_BYTES / 8])
    }

    /// Returns whether the key is new. All its bits are in one word.
    fn insert(&mut self, key: u64) -> bool {
        let bits = (0..5).fold(0, |bits, part| bits | 1 << (key >> (6 * part) & 63));
        let index = (key >> 32) as usize % self.0.len();
        let is_new = self.0[index] & bits != 0;
        self.0[index] &= !bits;
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::super::timeline::tests::timeline;
    use super::*;
    use serde_json::json;

    #[test]
    fn objects_come_from_a_create_or_from_before_the_log() {
        let event = |(verb, name, status, prefix): (&str, &str, u16, Option<&str>)| {
            json!({"verb": verb, "responseStatus": {"code": status},
                "requestObject": {"metadata": {"generateName": prefix}},
                "objectRef": {"resource": "pods", "namespace": "n", "name": name}})
        };
        let events = [
            ("get", "missing", 404, None),
            ("get", "old", 200, None),
            ("patch", "old", 200, None),
            ("create", "older", 409, None),
            ("create", "", 201, Some("db-")),
            ("create", "", 201, Some("web-")),
            ("delete", "web-x", 200, None),
        ];
        let mut origins = Origins::new(timeline(events.map(event)), Duration::MAX);
        let found = std::iter::from_fn(|| origins.next().unwrap()).map(|(_, item)| {
            let Item::Request(request) = item else { panic!("{item:?}") };
            let object = if request.reveals_object { " existed" } else { "" };
            let namespace = if request.reveals_namespace { " in n" } else { "" };
            format!("{}{object}{namespace}", request.target.unwrap().name)
        });
        let expected = [
            "missing",
            "old existed in n",
            "old",
            "older existed",
            "generated-5",
            "web-x",
            "web-x",
        ];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn what_is_held_does_not_grow_with_the_log() {
        let window = limits::REPLAY_SORTED_MAX + limits::REPLAY_AHEAD_MAX;
        let create = json!({"verb": "create", "objectRef": {"resource": "pods", "namespace": "n"}});
        let mut origins = Origins::new(timeline(vec![create; 2 * window]), Duration::MAX);
        while origins.next().unwrap().is_some() {
            assert!(origins.timeline.events.line - origins.returned <= window as u64);
            assert!(origins.unnamed.len() <= limits::REPLAY_AHEAD_MAX);
        }
        assert_eq!((origins.returned, origins.unnamed.len()), (2 * window as u64, 0));
    }
}
