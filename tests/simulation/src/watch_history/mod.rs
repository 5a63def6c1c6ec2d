//! Checks watch streams over plain data, for simulations and tests of real processes: events are
//! ordered, complete, not duplicated, grouped by revision and carry the right previous version, and
//! progress notifications are never ahead.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;

use crate::linearizability::history::{Keys, Revision, Seen, Version};

/// The changes at each revision, from the most trusted source: a log, or a watcher of all keys.
#[derive(Debug, Clone, Default)]
pub(crate) struct Truth {
    /// The changes of a revision in their order.
    pub changes: BTreeMap<Revision, Vec<Seen>>,
    /// The live keys before the first change.
    pub start: Vec<Version>,
    /// The final compaction revision, or 0.
    pub compacted: Revision,
}

/// One client's watch request and the messages that it received, in order.
#[derive(Debug, Clone)]
pub(crate) struct Watch {
    pub keys: Keys,
    /// The first requested revision.
    pub start_revision: Revision,
    /// Previous versions were requested.
    pub previous: bool,
    pub no_put: bool,
    pub no_delete: bool,
    pub told: Vec<WatchMessage>,
}

/// One message of a watch stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum WatchMessage {
    Events(Vec<Event>),
    /// It has seen everything up to this revision.
    Progress(Revision),
    /// The connection broke, and the client resumed from this revision, possibly on another member.
    Again {
        from: Revision,
    },
    /// The next revision was compacted. The stream ends.
    Compacted(Revision),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Event {
    pub revision: Revision,
    pub seen: Seen,
    pub previous: Option<Version>,
}

/// Checks many watch streams.
///
/// # Errors
/// The first violation.
pub(crate) fn check_all(
    watches: &[Watch],
    truth: &Truth,
    until: Option<Revision>,
) -> Result<(), String> {
    let history = Versions::of(truth);
    for (number, watch) in watches.iter().enumerate() {
        let mut cursor = Cursor { watch, truth, history: &history, next: watch.start_revision };
        cursor
            .run(until)
            .map_err(|wrong| format!("watch {number} of {:?}: {wrong}", watch.keys))?;
    }
    Ok(())
}

/// All versions of every key, oldest first; `None` is a deletion.
struct Versions(HashMap<Bytes, Vec<(Revision, Option<Version>)>>);

impl Versions {
    fn of(truth: &Truth) -> Versions {
        let mut keys: HashMap<Bytes, Vec<(Revision, Option<Version>)>> = HashMap::new();
        for version in &truth.start {
            let key = version.key.clone();
            keys.entry(key).or_default().push((version.mod_revision, Some(version.clone())));
        }
        for (revision, changes) in &truth.changes {
            for seen in changes {
                let (key, version) = match seen {
                    Seen::Put(version) => (&version.key, Some(version.clone())),
                    Seen::Deleted(key) => (key, None),
                };
                keys.entry(key.clone()).or_default().push((*revision, version));
            }
        }
        Versions(keys)
    }

    /// The version that was live just before a revision.
    fn before(&self, key: &[u8], revision: Revision) -> Option<&Version> {
        let versions = self.0.get(key)?;
        let after = versions.partition_point(|(at, _)| *at < revision);
        versions[after.checked_sub(1)?].1.as_ref()
    }
}

struct Cursor<'a> {
    watch: &'a Watch,
    truth: &'a Truth,
    history: &'a Versions,
    /// The first revision that it has not received.
    next: Revision,
}

impl Cursor<'_> {
    fn run(&mut self, until: Option<Revision>) -> Result<(), String> {
        for (number, reported) in self.watch.told.iter().enumerate() {
            match reported {
                WatchMessage::Events(events) => self.events(events)?,
                WatchMessage::Progress(revision) => self.progress(*revision)?,
                WatchMessage::Again { from } if *from > self.next => {
                    return Err(format!("the client left out {} to {from}", self.next));
                }
                // A client may resume at an earlier revision and receive events again.
                WatchMessage::Again { from } => self.next = *from,
                WatchMessage::Compacted(compacted) => {
                    let last = number + 1 == self.watch.told.len();
                    return self.compacted(*compacted, last);
                }
            }
        }
        match until {
            Some(until) => self.seen_all(until).map_err(|missed| format!("never saw {missed}")),
            None => Ok(()),
        }
    }

    fn wanted(&self, seen: &Seen) -> bool {
        let (key, unwanted) = match seen {
            Seen::Put(version) => (&version.key, self.watch.no_put),
            Seen::Deleted(key) => (key, self.watch.no_delete),
        };
        !unwanted && self.watch.keys.contains(key)
    }

    /// Whether nothing up to a revision is missing.
    fn seen_all(&self, upto: Revision) -> Result<(), String> {
        if upto < self.next {
            return Ok(());
        }
        for (revision, changes) in self.truth.changes.range(self.next..=upto) {
            if let Some(missed) = changes.iter().find(|seen| self.wanted(seen)) {
                return Err(format!("{missed:?} of revision {revision}"));
            }
        }
        Ok(())
    }

    fn events(&mut self, events: &[Event]) -> Result<(), String> {
        let mut events = events.iter().peekable();
        while let Some(first) = events.peek() {
            let revision = first.revision;
            if revision < self.next {
                let next = self.next;
                return Err(format!("{first:?} comes when everything before {next} was told"));
            }
            self.seen_all(revision - 1)
                .map_err(|missed| format!("{first:?} comes before {missed}"))?;
            let changes = self.truth.changes.get(&revision).map_or(&[][..], Vec::as_slice);
            for seen in changes.iter().filter(|seen| self.wanted(seen)) {
                let event = events.next_if(|event| event.revision == revision);
                let event = event.ok_or_else(|| {
                    format!(
                        "of revision {revision} it was not told together with the rest: {seen:?}"
                    )
                })?;
                if event.seen != *seen {
                    return Err(format!("{event:?}, and it should be {seen:?}"));
                }
                self.check_previous(event)?;
            }
            if let Some(event) = events.next_if(|event| event.revision == revision) {
                return Err(format!("{event:?} never happened, or is told twice"));
            }
            self.next = revision + 1;
        }
        Ok(())
    }

    fn check_previous(&self, event: &Event) -> Result<(), String> {
        let key = match &event.seen {
            Seen::Put(version) => &version.key,
            Seen::Deleted(key) => key,
        };
        let lived = self.history.before(key, event.revision);
        let right = match &event.previous {
            None => {
                !self.watch.previous || lived.is_none() || event.revision - 1 < self.truth.compacted
            }
            Some(previous) => self.watch.previous && lived == Some(previous),
        };
        if right { Ok(()) } else { Err(format!("{event:?}, and before it there was {lived:?}")) }
    }

    fn progress(&mut self, revision: Revision) -> Result<(), String> {
        self.seen_all(revision).map_err(|missed| {
            format!("told to have seen everything up to {revision}, and had not seen {missed}")
        })?;
        self.next = self.next.max(revision + 1);
        Ok(())
    }

    fn compacted(&self, compacted: Revision, last: bool) -> Result<(), String> {
        if !last {
            return Err("told of more after its history was compacted".to_owned());
        }
        if compacted > self.truth.compacted {
            return Err(format!("nobody compacted to {compacted}"));
        }
        if self.next >= compacted {
            return Err(format!("compacted to {compacted}, and it wanted to see {}", self.next));
        }
        Ok(())
    }
}
