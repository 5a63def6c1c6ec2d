//! The fast path for node status patches in which only condition timestamps change. The patch is
//! compared with the stored conditions as JSON text.

use std::borrow::Cow;

use mainstay_json::node::Node;
use mainstay_json::parser;
use mainstay_json::parser::Parser;
use mainstay_machinery::schema::timestamp::{Precision, Timestamp};

use super::Outcome;
use super::difference::{Edit, write};
use super::owner::{Step, Writer};

const ORDER: &str = "$setElementOrder/conditions";

/// The most conditions compared pairwise. Nodes have four, and add-ons contribute a few more.
const MOST_CONDITIONS: usize = 32;

/// A strategic merge patch that touches only `status.conditions`.
pub(super) struct Patch<'n, 'a> {
    conditions: &'n [Node<'a>],
    /// The `$setElementOrder` directive that two-way merge patches carry.
    order: Option<&'n [Node<'a>]>,
}

/// The context of the write.
pub(super) struct Renewal<'a> {
    /// See [`Heartbeat`](mainstay_resources::kind::Heartbeat).
    pub renewed: &'static [&'static str],
    pub writer: Writer<'a>,
}

/// A time of a condition that changes.
struct Change<'n, 's> {
    member: &'static str,
    now: &'n str,
    before: &'n Cow<'s, str>,
}

/// The relevant parts of a stored object.
struct Stored<'a> {
    /// `None` if the object has no managed fields.
    managers: Option<Vec<Node<'a>>>,
    conditions: Vec<Node<'a>>,
}

impl<'n, 'a> Patch<'n, 'a> {
    pub(super) fn read(patch: &'n Node<'a>) -> Option<Patch<'n, 'a>> {
        let Node::Object(parts) = patch else { return None };
        let [(name, Node::Object(status))] = parts.as_slice() else { return None };
        if name != "status" {
            return None;
        }
        match status.as_slice() {
            [(name, Node::List(conditions))] if name == "conditions" => {
                Some(Patch { conditions, order: None })
            }
            [(first, Node::List(order)), (second, Node::List(conditions))]
                if first == ORDER && second == "conditions" =>
            {
                Some(Patch { conditions, order: Some(order) })
            }
            _ => None,
        }
    }
}

impl Renewal<'_> {
    /// Returns `None` if the patch changes anything but times or uses other directives.
    pub(super) fn applied(&self, patch: &Patch<'_, '_>, stored: &[u8]) -> Option<Outcome> {
        let Stored { managers, conditions } = Stored::read(stored)?;
        let types = distinct_types(&conditions)?;
        if patch.order.is_some_and(|order| !is_order(order, &types)) {
            return None;
        }
        let mut edits = Vec::new();
        let mut changed = Vec::new();
        // Most conditions carry the same time.
        let mut known_time = None;
        // A patch that lists conditions in another order reorders them.
        let mut following = types.iter().zip(&conditions);
        for condition in patch.conditions {
            let name = plain_text(condition.member("type")?)?;
            let (name, stored_condition) = following.find(|(known, _)| **known == name)?;
            for Change { member, now, before } in self.changes(condition, stored_condition)? {
                if known_time != Some(now) && !is_written_time(now) {
                    return None;
                }
                known_time = Some(now);
                edits.push(Edit::new(stored, before, now)?);
                let [status, list, member] = ["status", "conditions", member].map(Step::Field);
                changed.push([status, list, Step::OfType(name), member]);
            }
        }
        if changed.is_empty() {
            return Some(Outcome::Same);
        }
        if let Some(managers) = &managers {
            let time = self.writer.own_time(managers, &changed)?;
            edits.push(Edit::new(stored, time, self.writer.now)?);
        }
        write(stored, edits).map(Outcome::Renewed)
    }

    /// Which times of a condition change; `None` when anything else does.
    fn changes<'n, 's>(
        &self,
        sent: &'n Node<'_>,
        stored: &'n Node<'s>,
    ) -> Option<Vec<Change<'n, 's>>> {
        let (Node::Object(sent), Node::Object(stored)) = (sent, stored) else { return None };
        let mut changes = Vec::new();
        for (position, (name, now)) in sent.iter().enumerate() {
            let (_, before) = stored.iter().find(|(known, _)| known == name)?;
            let (now, Node::String(before)) = (plain_text(now)?, before) else { return None };
            if sent[..position].iter().any(|(other, _)| other == name) {
                return None;
            }
            if now != before {
                let member = self.renewed.iter().find(|renewed| *renewed == name)?;
                changes.push(Change { member, now, before });
            }
        }
        Some(changes)
    }
}

impl<'a> Stored<'a> {
    /// Skips the irrelevant parts, which are most of a node. Returns `None` for a terminating
    /// object.
    fn read(object: &'a [u8]) -> Option<Stored<'a>> {
        let mut managers = None;
        let mut conditions = None;
        each_member(&mut Parser::new(object), |name, parser| match name {
            "metadata" => read_managers(parser, &mut managers),
            "status" => each_member(parser, |name, parser| match name {
                "conditions" => list(parser).map(|list| conditions = Some(list)),
                _ => parser.skip().map(drop),
            }),
            _ => parser.skip().map(drop),
        })?;
        Some(Stored { managers, conditions: conditions? })
    }
}

/// Reads `managedFields` from metadata. Returns `None` for a terminating object.
pub(super) fn read_managers<'a>(
    parser: &mut Parser<'a>,
    managers: &mut Option<Vec<Node<'a>>>,
) -> Option<()> {
    each_member(parser, |name, parser| match name {
        "managedFields" => list(parser).map(|list| *managers = Some(list)),
        "deletionTimestamp" => None,
        _ => parser.skip().map(drop),
    })
}

/// Calls `read` with each member's name. It must read or skip the value.
pub(super) fn each_member<'a>(
    parser: &mut Parser<'a>,
    mut read: impl FnMut(&str, &mut Parser<'a>) -> Option<()>,
) -> Option<()> {
    let mut goes_on = parser.opens(b'{', b'}')?;
    while goes_on {
        let name = parser.key()?;
        read(&name, parser)?;
        goes_on = parser.goes_on(b'}')?;
    }
    Some(())
}

fn list<'a>(parser: &mut Parser<'a>) -> Option<Vec<Node<'a>>> {
    match parser::parse(parser.skip()?.json) {
        Ok(Node::List(list)) => Some(list),
        _ => None,
    }
}

/// The types of the stored conditions, if they are distinct.
fn distinct_types<'n>(conditions: &'n [Node<'_>]) -> Option<Vec<&'n str>> {
    if conditions.len() > MOST_CONDITIONS {
        return None;
    }
    let mut types = Vec::with_capacity(conditions.len());
    for condition in conditions {
        let name = plain_text(condition.member("type")?)?;
        if types.contains(&name) {
            return None;
        }
        types.push(name);
    }
    Some(types)
}

/// Whether the requested order equals the stored one.
fn is_order(order: &[Node<'_>], types: &[&str]) -> bool {
    let is_it = |(requested, name): (&Node<'_>, &&str)| match requested {
        Node::Object(members) => {
            matches!(members.as_slice(), [(key, text)] if key == "type" && plain_text(text) == Some(name))
        }
        _ => false,
    };
    order.len() == types.len() && order.iter().zip(types).all(is_it)
}

/// A string without escapes.
fn plain_text<'n>(node: &'n Node<'_>) -> Option<&'n str> {
    match node {
        Node::String(Cow::Borrowed(text)) => Some(text),
        _ => None,
    }
}

/// Whether a time is in canonical form: UTC and whole seconds.
pub(super) fn is_written_time(text: &str) -> bool {
    Timestamp::parse_written(text, Precision::Seconds).is_some()
}
