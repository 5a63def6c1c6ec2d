//! Compares a request body with the stored object, both as JSON text.

use std::borrow::Cow;
use std::ops::Range;

use bytes::Bytes;
use mainstay_json::node::Node;
use mainstay_machinery::request::options::parse_version;
use mainstay_machinery::schema::timestamp::{Precision, Timestamp};
use mainstay_machinery::schema::{FieldKind, Schema, TypeId};
use mainstay_resources::limits::DATA_BYTES;

use super::fingerprint::TimeOffsets;
use super::owner::{Step, Writer};

type Members<'a> = [(Cow<'a, str>, Node<'a>)];

/// The context of the write.
pub(super) struct Difference<'a> {
    pub schema: &'a Schema,
    pub type_id: TypeId,
    /// See [`Heartbeat`](mainstay_resources::kind::Heartbeat).
    pub renewed: &'static [[&'static str; 2]],
    pub writer: Writer<'a>,
}

/// Replaces one JSON value in the stored text. Strings include their quotes.
pub(super) struct Edit {
    position: Range<usize>,
    text: String,
}

/// The edited object.
pub(super) struct Renewed {
    pub value: Bytes,
    /// The offsets of its timestamps, if only they changed and their lengths did not.
    pub offsets: Option<TimeOffsets>,
}

/// The resourceVersion that an object carries.
pub(super) fn revision(object: &Node<'_>) -> Option<i64> {
    parse_version(text(object.member("metadata")?, "resourceVersion"))
}

impl Difference<'_> {
    /// Applies the sent values to the stored object. Returns `None` if nothing differs, or anything
    /// that the fast path may not change.
    pub(super) fn applied(&self, sent: &Node<'_>, stored: &[u8]) -> Option<Renewed> {
        let before = mainstay_json::parser::parse(stored).ok()?;
        let (Node::Object(sent), Node::Object(before)) = (sent, &before) else { return None };
        // `immutable` makes every change subject to validation.
        if member(before, "immutable").is_some() {
            return None;
        }
        let mut edits = Vec::new();
        let mut changed = Vec::new();
        for (name, now, before) in pairs(sent, before)? {
            if name == "metadata" || same(now, before) {
                continue;
            }
            let (Node::Object(now), Node::Object(before)) = (now, before) else { return None };
            for (member, now, before) in pairs(now, before)? {
                let (Node::String(now), Node::String(before)) = (now, before) else {
                    if same(now, before) {
                        continue;
                    }
                    return None;
                };
                if now == before {
                    continue;
                }
                let now = self.renewed(name, member, now)?;
                if now != *before {
                    edits.push(Edit::new(stored, before, &now)?);
                    changed.push([name, member]);
                }
            }
        }
        let (Node::Object(now), Node::Object(before)) =
            (member(sent, "metadata")?, member(before, "metadata")?)
        else {
            return None;
        };
        if changed.is_empty() || !is_same_metadata(now, before) {
            return None;
        }
        let Node::List(managers) = member(before, "managedFields")? else { return None };
        let paths: Vec<_> = changed.iter().map(|path| path.map(Step::Field)).collect();
        edits.push(Edit::new(stored, self.writer.own_time(managers, &paths)?, self.writer.now)?);
        let is_only_manager = managers.len() == 1 && self.is_micro_time(&changed);
        let offsets = if is_only_manager { offsets(&edits) } else { None };
        Some(Renewed { value: write(stored, edits)?, offsets })
    }

    /// Whether one member has changed, which is a MicroTime.
    fn is_micro_time(&self, changed: &[[&str; 2]]) -> bool {
        let [[field, member]] = changed else { return false };
        let found = self.schema.type_def(self.type_id).field(field).map(|field| &field.kind);
        let Some(FieldKind::Struct(id)) = found else { return false };
        let member = self.schema.type_def(*id).field(member);
        member.is_some_and(|member| member.kind == FieldKind::MicroTime)
    }

    /// The canonical form of a string or time, if the fast path may change the field.
    fn renewed<'t>(&self, field: &str, member: &str, text: &'t str) -> Option<Cow<'t, str>> {
        let is_it = |[one, other]: &[&str; 2]| *one == field && (*other == member || *other == "*");
        if !self.renewed.iter().any(is_it) {
            return None;
        }
        let time = |precision| Timestamp::parse(text, precision).ok().map(|t| t.format(precision));
        let kind = match &self.schema.type_def(self.type_id).field(field)?.kind {
            FieldKind::Struct(id) => &self.schema.type_def(*id).field(member)?.kind,
            FieldKind::Map { value, .. } => value,
            _ => return None,
        };
        match kind {
            FieldKind::String => Some(Cow::Borrowed(text)),
            FieldKind::Time => time(Precision::Seconds).map(Cow::Owned),
            FieldKind::MicroTime => time(Precision::Micros).map(Cow::Owned),
            _ => None,
        }
    }
}

impl Edit {
    /// `old` is a part of `stored`.
    pub(super) fn of_value(stored: &[u8], old: &[u8], text: String) -> Edit {
        let start = old.as_ptr().addr() - stored.as_ptr().addr();
        Edit { position: start..start + old.len(), text }
    }

    /// Returns `None` if the old string has escapes, because its position is then unknown.
    #[allow(clippy::ptr_arg)] // the function tests whether it is borrowed
    pub(super) fn new(stored: &[u8], old: &Cow<'_, str>, new: &str) -> Option<Edit> {
        let Cow::Borrowed(old) = old else { return None };
        let start = (old.as_ptr() as usize).checked_sub(stored.as_ptr() as usize + 1)?;
        let position = start..start + old.len() + 2;
        let found = stored.get(position.clone())?;
        assert!(
            found.first() == Some(&b'"') && found.last() == Some(&b'"'),
            "a string was read here"
        );
        Some(Edit { position, text: serde_json::to_string(new).ok()? })
    }
}

/// The offsets of two edits, the renewed time first, if neither changes the length.
fn offsets(edits: &[Edit]) -> Option<TimeOffsets> {
    let position = |edit: &Edit| {
        let stays = edit.text.len() == edit.position.len();
        stays.then(|| u16::try_from(edit.position.start + 1).ok())?
    };
    let [renewed, managed] = edits else { return None };
    Some(TimeOffsets { renewed: position(renewed)?, managed: position(managed)? })
}

/// Applies edits to the stored text.
pub(super) fn write(stored: &[u8], mut edits: Vec<Edit>) -> Option<Bytes> {
    edits.sort_unstable_by_key(|edit| edit.position.start);
    let added: usize = edits.iter().map(|edit| edit.text.len()).sum();
    if stored.len() + added > DATA_BYTES {
        return None;
    }
    let mut out = Vec::with_capacity(stored.len() + added);
    let mut written = 0;
    for Edit { position, text } in edits {
        out.extend_from_slice(&stored[written..position.start]);
        out.extend_from_slice(text.as_bytes());
        written = position.end;
    }
    out.extend_from_slice(&stored[written..]);
    Some(Bytes::from(out))
}

pub(super) fn text<'n>(object: &'n Node<'_>, name: &str) -> &'n str {
    match object.member(name) {
        Some(Node::String(text)) => text,
        _ => "",
    }
}

fn member<'n, 's>(members: &'n Members<'s>, name: &str) -> Option<&'n Node<'s>> {
    members.iter().find(|(key, _)| key == name).map(|(_, node)| node)
}

/// Pairs the sent and stored members by name. Returns `None` if the names differ. Stored names are
/// unique.
fn pairs<'n, 's, 't>(
    sent: &'n Members<'s>,
    stored: &'n Members<'t>,
) -> Option<Vec<(&'n str, &'n Node<'s>, &'n Node<'t>)>> {
    if sent.len() != stored.len() {
        return None;
    }
    let pair = |(position, (name, before)): (usize, &'n (Cow<'t, str>, Node<'t>))| {
        Some((name.as_ref(), at(sent, position, name)?, before))
    };
    stored.iter().enumerate().map(pair).collect()
}

/// Finds a member by name, trying the other object's position first.
fn at<'n, 's>(members: &'n Members<'s>, position: usize, name: &str) -> Option<&'n Node<'s>> {
    match members.get(position) {
        Some((key, node)) if key == name => Some(node),
        _ => member(members, name),
    }
}

/// Compares two values, ignoring member order.
fn same(sent: &Node<'_>, stored: &Node<'_>) -> bool {
    match (sent, stored) {
        (Node::Object(sent), Node::Object(stored)) => {
            sent.len() == stored.len()
                && stored.iter().enumerate().all(|(position, (name, stored))| {
                    at(sent, position, name).is_some_and(|sent| same(sent, stored))
                })
        }
        (Node::List(sent), Node::List(stored)) => {
            sent.len() == stored.len()
                && sent.iter().zip(stored).all(|(one, other)| same(one, other))
        }
        (Node::Object(_) | Node::List(_), _) => false,
        (sent, stored) => sent == stored,
    }
}

/// Sent metadata has a resourceVersion that stored metadata lacks, and may omit `managedFields`.
fn is_same_metadata(sent: &Members<'_>, stored: &Members<'_>) -> bool {
    let managers_are_sent = member(sent, "managedFields").is_some();
    let compared = |name: &str| name != "managedFields" || managers_are_sent;
    let mut expected = stored.iter().filter(|(name, _)| compared(name));
    let count = expected.clone().count();
    member(stored, "deletionTimestamp").is_none()
        && sent.len() == count + 1
        && expected.all(|(name, stored)| member(sent, name).is_some_and(|sent| same(sent, stored)))
}
