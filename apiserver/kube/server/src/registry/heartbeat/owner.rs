//! The part of `managedFields` that the fast path changes: the time of the writer's entry.

use std::borrow::Cow;

use mainstay_json::node::Node;
use mainstay_machinery::patch::limits::MAX_UPDATE_MANAGERS;

use super::difference::text;

/// Who writes, and when.
pub(super) struct Writer<'a> {
    pub manager: &'a str,
    pub api_version: &'a str,
    pub subresource: &'a str,
    pub now: &'a str,
}

/// One step of the path to a changed field.
#[derive(Debug, Clone, Copy)]
pub(super) enum Step<'a> {
    Field(&'a str),
    /// The element of a list that has this `type`.
    OfType(&'a str),
}

impl Step<'_> {
    /// Whether a `fieldsV1` key names this step. Names that need escaping never match.
    fn is_called(self, key: &str) -> bool {
        let inner = |before, after| key.strip_prefix(before)?.strip_suffix(after);
        match self {
            Step::Field(name) => inner("f:", "") == Some(name),
            Step::OfType(name) => inner("k:{\"type\":\"", "\"}") == Some(name),
        }
    }
}

impl Writer<'_> {
    /// The time of the writer's entry, if the writer is the sole owner of all changed fields.
    /// Nothing else in the entries changes then.
    pub(super) fn own_time<'m, 's, const STEPS: usize>(
        &self,
        entries: &'m [Node<'s>],
        changed: &[[Step<'_>; STEPS]],
    ) -> Option<&'m Cow<'s, str>> {
        let own = entries.iter().position(|entry| self.is_own(entry))?;
        let settled = entries
            .iter()
            .enumerate()
            .all(|(index, entry)| changed.iter().all(|path| owns(entry, path) == (index == own)));
        let updaters = entries.iter().filter(|entry| is_update(entry)).count();
        if !settled || updaters > MAX_UPDATE_MANAGERS {
            return None;
        }
        // Entries are sorted by time, and this one must keep its position.
        let key = |entry: &'m Node<'s>| sort_key(entry, text(entry, "time"));
        let new_key = sort_key(&entries[own], self.now);
        let in_order = entries[..own].last().is_none_or(|before| key(before) < new_key)
            && entries[own + 1..].iter().all(|following| key(following) >= new_key);
        match entries[own].member("time") {
            Some(Node::String(time)) if in_order => Some(time),
            _ => None,
        }
    }

    fn is_own(&self, entry: &Node<'_>) -> bool {
        is_update(entry)
            && text(entry, "manager") == self.manager
            && text(entry, "apiVersion") == self.api_version
            && text(entry, "subresource") == self.subresource
    }
}

fn is_update(entry: &Node<'_>) -> bool {
    text(entry, "operation") == "Update"
}

/// What an entry is sorted by, given its time.
fn sort_key<'n>(entry: &'n Node<'_>, time: &'n str) -> [&'n str; 5] {
    let text = |name| text(entry, name);
    [text("operation"), time, text("manager"), text("apiVersion"), text("subresource")]
}

/// Whether an entry owns a field.
fn owns(entry: &Node<'_>, path: &[Step<'_>]) -> bool {
    let Some(fields) = entry.member("fieldsV1") else { return false };
    let found = path.iter().try_fold(fields, |fields, step| {
        let Node::Object(members) = fields else { return None };
        members.iter().find(|(key, _)| step.is_called(key)).map(|(_, node)| node)
    });
    match found {
        Some(Node::Object(below)) => below.is_empty() || below.iter().any(|(key, _)| key == "."),
        found => found.is_some(),
    }
}
