//! Encoding templates for similar objects. Node Leases differ only in names and times of a few
//! lengths, so one Lease's message with another's values copied in is the other's message.
//!
//! Every input byte is either compared with the template or read as the value of a hole, so the
//! result always equals that of [`transcode`].

use std::collections::VecDeque;
use std::ops::Range;

use mainstay_json::parser::{Parser, Skipped};

use super::{Transcoder, time_message, transcode};
use crate::codec::limits::{TEMPLATE_BYTES, TEMPLATES};
use crate::schema::timestamp::Precision;
use crate::schema::{FieldKind, TypeId};

/// One in this many misses becomes a template, which bounds the waste when no objects are alike.
const MISSES_PER_TEMPLATE: u64 = 8;

/// Transcodes objects of one type and keeps some of them as templates.
#[derive(Debug)]
pub struct EncodingTemplates {
    type_id: TypeId,
    /// Most recently used first.
    known: VecDeque<Template>,
    misses: u64,
}

#[derive(Debug)]
struct Template {
    json: Vec<u8>,
    message: Vec<u8>,
    /// In the order of the JSON.
    holes: Vec<Hole>,
}

/// A value that can be replaced by another of the same length.
#[derive(Debug)]
pub(super) struct Hole {
    hole_kind: HoleKind,
    /// Without its quotes.
    json: Range<usize>,
    /// Without its tag and its length.
    message: Range<usize>,
}

#[derive(Debug, Clone, Copy)]
enum HoleKind {
    Text,
    Time(Precision),
    /// An object that stays JSON inside the message.
    Object,
}

impl HoleKind {
    /// Passes the protobuf encoding of `json` to `take`; `None` if it has escapes or is otherwise
    /// unusual.
    fn read<T>(self, json: &[u8], take: impl FnOnce(&[u8]) -> T) -> Option<T> {
        let is_plain = |byte: &u8| matches!(byte, b' '..=b'~') && !matches!(byte, b'"' | b'\\');
        match self {
            HoleKind::Object => {
                let is_whole = Parser::new(json).skip()? == Skipped { json, is_compact: true };
                (is_whole && json.starts_with(b"{")).then(|| take(json))
            }
            _ if !json.iter().all(is_plain) => None,
            HoleKind::Text => Some(take(json)),
            HoleKind::Time(precision) => {
                Some(take(time_message(str::from_utf8(json).ok()?, precision)?.bytes()))
            }
        }
    }
}

impl Hole {
    /// The hole for the value at `read[start..]`, whose encoding ends at `end`.
    pub(super) fn of(kind: &FieldKind, read: &[u8], start: usize, end: usize) -> Option<Hole> {
        let unquoted = start + 1..read.len() - 1;
        let (hole_kind, json) = match kind {
            FieldKind::String => (HoleKind::Text, unquoted),
            FieldKind::Time => (HoleKind::Time(Precision::Seconds), unquoted),
            FieldKind::MicroTime => (HoleKind::Time(Precision::Micros), unquoted),
            FieldKind::Any => (HoleKind::Object, start..read.len()),
            _ => return None,
        };
        let length = hole_kind.read(&read[json.clone()], <[u8]>::len)?;
        (length > 0).then_some(Hole { hole_kind, json, message: end - length..end })
    }

    /// Adjusts the hole if it is inside a range of bytes that moves.
    pub(super) fn relocate(&mut self, from: Range<usize>, to: usize) {
        if from.contains(&self.message.start) {
            let start = self.message.start - from.start + to;
            self.message = start..start + self.message.len();
        }
    }
}

impl Template {
    fn of(type_id: TypeId, json: &[u8]) -> Option<Template> {
        let mut holes = Vec::new();
        let message = Transcoder::run(type_id, json, Some(&mut holes))?;
        Some(Template { json: json.to_vec(), message, holes })
    }

    /// The message of an object that differs from the template only in its holes.
    fn fill(&self, json: &[u8]) -> Option<Vec<u8>> {
        if json.len() != self.json.len() {
            return None;
        }
        let is_same = |part: Range<usize>| json[part.clone()] == self.json[part];
        let mut message = self.message.clone();
        let mut read = 0;
        for hole in self.holes.iter().filter(|hole| !is_same(hole.json.clone())) {
            let old = &mut message[hole.message.clone()];
            let put = |new: &[u8]| (new.len() == old.len()).then(|| old.copy_from_slice(new));
            if !is_same(read..hole.json.start) {
                return None;
            }
            hole.hole_kind.read(&json[hole.json.clone()], put)??;
            read = hole.json.end;
        }
        is_same(read..json.len()).then_some(message)
    }
}

impl EncodingTemplates {
    /// For objects of a built-in type.
    pub fn new(type_id: TypeId) -> EncodingTemplates {
        EncodingTemplates { type_id, known: VecDeque::new(), misses: 0 }
    }

    /// Returns the same as [`transcode`].
    pub fn transcode(&mut self, json: &[u8]) -> Option<Vec<u8>> {
        let fill = |(position, known): (usize, &Template)| Some((position, known.fill(json)?));
        if let Some((position, message)) = self.known.iter().enumerate().find_map(fill) {
            let used = self.known.remove(position).expect("just seen");
            self.known.push_front(used);
            return Some(message);
        }
        self.misses += 1;
        if json.len() > TEMPLATE_BYTES || !self.misses.is_multiple_of(MISSES_PER_TEMPLATE) {
            return transcode(self.type_id, json);
        }
        self.known.push_front(Template::of(self.type_id, json)?);
        self.known.truncate(TEMPLATES);
        Some(self.known[0].message.clone())
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use proptest::prelude::*;

    use super::*;
    use crate::schema::Schema;

    fn type_id() -> TypeId {
        Schema::builtin().type_named("io.k8s.api.coordination.v1.Lease").unwrap()
    }

    /// A kubelet's Lease, with an owner whose uid also appears in `managedFields`.
    fn lease(name: &str, micros: u32) -> Vec<u8> {
        let uid = format!("{micros:036}");
        let time = "2026-01-02T03:04:05Z";
        let lease = json!({
            "metadata": {
                "name": name, "creationTimestamp": time, "labels": {"a": name, "b": ""},
                "ownerReferences": [{"kind": "Node", "name": name, "uid": uid}],
                "managedFields": [{"time": time, "fieldsV1": {format!(r#"k:{{"uid":"{uid}"}}"#): {}}}],
            },
            "spec": {
                "holderIdentity": name, "leaseDurationSeconds": 40,
                "renewTime": format!("2026-01-02T03:04:05.{micros:06}Z"),
            },
        });
        lease.to_string().into_bytes()
    }

    #[test]
    fn node_leases_fit_a_few_templates() {
        let mut templates = EncodingTemplates::new(type_id());
        for node in 0..3000 {
            let lease = lease(&format!("node-{}", node * 7 % 2000), node * 7919 % 1_000_000);
            assert_eq!(templates.transcode(&lease).unwrap(), transcode(type_id(), &lease).unwrap());
        }
        assert!(templates.misses < 150, "{}", templates.misses);
    }

    #[test]
    fn no_byte_is_overlooked() {
        let lease = lease("node-1", 500_000);
        let template = Template::of(type_id(), &lease).unwrap();
        let mut filled = 0;
        for (position, byte) in
            (0..lease.len()).flat_map(|position| (0..=130).map(move |byte| (position, byte)))
        {
            let mut other = lease.clone();
            other[position] = byte;
            if let Some(message) = template.fill(&other) {
                assert_eq!(Some(message), transcode(type_id(), &other), "{byte} at {position}");
                filled += 1;
            }
        }
        assert!(filled > 5000, "{filled}");
    }

    proptest! {
        #[test]
        fn the_message_is_the_same_whatever_came_before(
            leases in prop::collection::vec((r#"[ab"\\é]{0,3}"#, 0..1_000_000_u32), 0..50)
        ) {
            let mut templates = EncodingTemplates::new(type_id());
            for (name, micros) in leases {
                let lease = lease(&name, micros);
                prop_assert_eq!(templates.transcode(&lease), transcode(type_id(), &lease));
            }
        }
    }
}
