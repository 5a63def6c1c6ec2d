//! The first reading of a log: it finds bad input before anything is sent, and learns what the
//! replay must know in advance. Every collection here has a limit.

use super::origins::Origins;
use super::request::{Request, Target, hash};
use super::timeline::Item;
use crate::{interrupt, limits};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::Duration;

#[derive(Debug, Default)]
pub struct Survey {
    pub requests: u64,
    pub length: Duration,
    pub(super) api_versions: BTreeSet<String>,
    /// Watches that were open when the log began. Only their ends are in it.
    pub(super) early_watches: Vec<Request>,
    /// Objects that are updated. An update sends back what the server last returned.
    pub(super) updated: HashSet<u64>,
    placements: HashMap<u64, Placement>,
    pub warnings: Vec<String>,
}

/// Where a pod runs. A log without bodies shows that only when its kubelet acts.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Placement {
    /// A hash of the node's name.
    pub(super) node: Option<u64>,
    pub(super) has_binding: bool,
}

impl Survey {
    pub fn of(mut origins: Origins) -> Result<Self, String> {
        let mut survey = Self::default();
        while let Some((time, item)) = origins.next()? {
            if interrupt::requested() {
                return Err("stopped while reading the log".to_owned());
            }
            survey.length = time;
            if let Item::Request(request) = item {
                survey.add(*request);
            }
        }
        if let Some(line) = origins.timeline.events.torn_line {
            survey.warnings.push(format!("the log ends within line {line}, which was left out"));
        }
        if let Some((line, count)) = origins.timeline.jumps {
            survey.warnings.push(format!(
                "the log's time goes back in {count} places, first in line {line}; the parts were \
                 replayed one after the other; to merge several logs, sort them by stageTimestamp"
            ));
        }
        Ok(survey)
    }

    pub(super) fn placement(&self, pod: &Target) -> Placement {
        self.placements.get(&pod.key()).copied().unwrap_or_default()
    }

    fn add(&mut self, request: Request) {
        self.requests += 1;
        let Some(target) = &request.target else { return };
        if self.api_versions.len() < limits::REPLAY_API_VERSIONS_MAX {
            self.api_versions.insert(target.api_version());
        }
        if request.verb == "update" && self.updated.len() < limits::REPLAY_TRACKED_MAX {
            self.updated.insert(target.key());
        }
        if target.is("pods") && request.succeeded() && !request.is_about_collection() {
            self.place(&request, target);
        }
        if request.began_before_log && self.early_watches.len() < limits::WATCHERS_MAX {
            self.early_watches.push(request);
        }
    }

    fn place(&mut self, request: &Request, pod: &Target) {
        let body = request.body();
        let is_binding = pod.subresource == "binding";
        let named = if is_binding { &body["target"]["name"] } else { &body["spec"]["nodeName"] };
        let node = request.node().or(named.as_str()).filter(|name| !name.is_empty()).map(hash);
        let has_room = self.placements.len() < limits::REPLAY_TRACKED_MAX;
        if (is_binding || node.is_some()) && (has_room || self.placements.contains_key(&pod.key()))
        {
            let placement = self.placements.entry(pod.key()).or_default();
            placement.node = node.or(placement.node);
            placement.has_binding |= is_binding;
        }
    }
}
