//! Turns events into requests in the order in which the server received them. The log has them in
//! the order in which they completed, and has several events for each.

use super::log::{AuditEvent, Events, Stage};
use super::request::Request;
use crate::limits;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

#[derive(Debug)]
pub(super) enum Item {
    Request(Box<Request>),
    /// The watch with this ID ends.
    WatchEnd(u64),
}

impl Item {
    pub(super) fn size(&self) -> usize {
        match self {
            Self::Request(request) => request.size(),
            Self::WatchEnd(_) => 0,
        }
    }
}

/// All times are microseconds on the log's clock, plus `shift`.
pub(super) struct Timeline {
    pub(super) events: Events,
    /// By time and line.
    waiting: BTreeMap<(i64, u64), Item>,
    waiting_bytes: usize,
    /// Watches whose start was logged and whose end was not.
    open_watches: BTreeSet<u64>,
    /// The time of the first event.
    start: Option<i64>,
    latest_read: i64,
    latest_returned: i64,
    shift: i64,
    /// The first line at which time goes back, and the number of such lines.
    pub(super) jumps: Option<(u64, u64)>,
    has_ended: bool,
}

fn duration(microseconds: i64) -> Duration {
    Duration::from_micros(microseconds.max(0) as u64)
}

impl Timeline {
    pub(super) fn new(events: Events) -> Self {
        Self {
            events,
            waiting: BTreeMap::new(),
            waiting_bytes: 0,
            open_watches: BTreeSet::new(),
            start: None,
            latest_read: i64::MIN,
            latest_returned: i64::MIN,
            shift: 0,
            jumps: None,
            has_ended: false,
        }
    }

    /// The next item and its time since the log began. Times never decrease: a request that took
    /// longer than the window of sorting is late.
    pub(super) fn next(&mut self) -> Result<Option<(Duration, Item)>, String> {
        while !self.has_ended
            && self.waiting.len() < limits::REPLAY_SORTED_MAX
            && self.waiting_bytes < limits::REPLAY_WINDOW_BYTES_MAX
        {
            match self.events.next()? {
                Some(event) => self.add(event),
                None => self.has_ended = true,
            }
        }
        let Some(((time, _), item)) = self.waiting.pop_first() else { return Ok(None) };
        self.waiting_bytes -= item.size();
        self.latest_returned = self.latest_returned.max(time);
        Ok(Some((duration(self.latest_returned.saturating_sub(self.start.unwrap_or(time))), item)))
    }

    fn add(&mut self, event: AuditEvent) {
        let line = self.events.line;
        let stage = event.stage;
        let received = event.request_received_timestamp.0;
        let logged = event.stage_timestamp.map_or(received, |time| time.0);
        let behind = self.latest_read.saturating_sub(logged.saturating_add(self.shift));
        // Joined files: each part follows the one before it.
        if event.stage_timestamp.is_some() && duration(behind) > limits::AUDIT_DISORDER_MAX {
            self.shift = self.shift.saturating_add(behind);
            self.jumps.get_or_insert((line, 0)).1 += 1;
        }
        let [received, logged] = [received, logged].map(|time| time.saturating_add(self.shift));
        self.latest_read = self.latest_read.max(logged);
        let start = *self.start.get_or_insert(logged);
        let is_watch = event.verb == "watch";
        if stage == Stage::RequestReceived || (stage == Stage::ResponseStarted && !is_watch) {
            return;
        }
        let mut request = Box::new(Request::of(event, line));
        let (time, item) = if stage == Stage::ResponseStarted {
            if self.open_watches.len() >= limits::WATCHERS_MAX {
                self.open_watches.pop_first();
            }
            self.open_watches.insert(request.id);
            (received, Item::Request(request))
        } else if !is_watch {
            (received, Item::Request(request))
        } else if self.open_watches.remove(&request.id) {
            (logged, Item::WatchEnd(request.id))
        } else {
            request.began_before_log = received < start;
            request.lasts = Some(duration(logged.saturating_sub(received.max(start))));
            (received, Item::Request(request))
        };
        self.waiting_bytes += item.size();
        self.waiting.insert((time, line), item);
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use serde_json::{Value, json};

    /// A timeline of completed requests, with the given fields replaced. `at` has the seconds at
    /// which a request was received and logged.
    pub(crate) fn timeline(events: impl IntoIterator<Item = Value>) -> Timeline {
        let lines = events.into_iter().map(|fields| {
            let time = |index: usize| {
                format!("2026-01-01T00:00:{:02}Z", fields["at"][index].as_u64().unwrap_or(0))
            };
            let mut event = json!({"stage": "ResponseComplete", "verb": "get", "requestURI": "/",
                "user": {"username": "u"}, "requestReceivedTimestamp": time(0), "stageTimestamp": time(1)});
            event.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
            format!("{event}\n")
        });
        let text: String = lines.collect();
        Timeline::new(Events::new("log", std::io::Cursor::new(text)).unwrap())
    }

    fn described(mut timeline: Timeline) -> Vec<String> {
        let describe = |(time, item): (Duration, Item)| match item {
            Item::WatchEnd(_) => format!("{time:?} end"),
            Item::Request(request) => {
                let early = if request.began_before_log { " early" } else { "" };
                let lasts = request.lasts.map(|time| format!(" for {time:?}")).unwrap_or_default();
                format!("{time:?} line {}{lasts}{early}", request.line)
            }
        };
        std::iter::from_fn(|| timeline.next().unwrap()).map(describe).collect()
    }

    #[test]
    fn each_request_comes_once_at_the_time_it_was_received() {
        let items = described(timeline([
            json!({"at": [10, 10], "stage": "RequestReceived"}),
            json!({"at": [11, 11], "stage": "ResponseStarted", "verb": "watch", "auditID": "w"}),
            json!({"at": [13, 13]}),
            json!({"at": [12, 14]}),
            json!({"at": [11, 15], "verb": "watch", "auditID": "w"}),
            json!({"at": [2, 16], "verb": "watch", "auditID": "old"}),
            json!({"at": [14, 17], "verb": "watch", "auditID": "start omitted"}),
        ]));
        let expected = [
            "0ns line 6 for 6s early",
            "1s line 2",
            "2s line 4",
            "3s line 3",
            "4s line 7 for 3s",
            "5s end",
        ];
        assert_eq!(items, expected);
    }

    #[test]
    fn joined_logs_follow_each_other() {
        let part = [json!({"at": [0, 0]}), json!({"at": [20, 20]})];
        let items = described(timeline([part.clone(), part].concat()));
        assert_eq!(items, ["0ns line 1", "20s line 2", "20s line 3", "40s line 4"]);
    }
}
