//! Transcodes stored JSON to protobuf without building a tree: the fast path for kubelets and
//! controllers.
//!
//! JSON orders fields by name; protobuf orders them by number, after the total length. Each field
//! is therefore appended to a buffer and recorded as a [`Piece`], and the pieces are copied
//! together when their struct ends. Unusual input yields no result, and the caller falls back to
//! the [tree encoder](super::encode).

mod plan;
mod template;
#[cfg(test)]
mod tests;

use std::ops::Range;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use mainstay_json::parser::{Parser, Skipped};

use self::plan::{Plan, Step};
pub use self::template::EncodingTemplates;
use self::template::Hole;
use super::encode::time_message;
use super::{special, wire};
use crate::codec::limits::DEPTH;
use crate::schema::timestamp::Precision;
use crate::schema::{FieldKind, Schema, TypeId};

/// Space reserved for a message's tag and length, which are known only after it is written.
const HEAD_BYTES: usize = 16;

/// Transcodes a normalized object of a built-in type, as stored objects are. `None` if it contains
/// anything unusual.
pub fn transcode(type_id: TypeId, json: &[u8]) -> Option<Vec<u8>> {
    Transcoder::run(type_id, json, None)
}

/// One encoded field of an unfinished message.
#[derive(Debug, Clone, Copy)]
struct Piece {
    step: u16,
    start: usize,
    end: usize,
}

struct Transcoder<'a> {
    json: Parser<'a>,
    /// Pieces and assembled messages, in the order written.
    out: Vec<u8>,
    /// The pieces of all open structs, outermost first.
    pieces: Vec<Piece>,
    depth: usize,
    /// Receives the positions of values when an encoding template is being built.
    holes: Option<&'a mut Vec<Hole>>,
}

impl Transcoder<'_> {
    fn run(type_id: TypeId, json: &[u8], holes: Option<&mut Vec<Hole>>) -> Option<Vec<u8>> {
        let capacity = 4 * json.len() + HEAD_BYTES;
        mainstay_request::reserve(capacity);
        let mut transcoder = Transcoder {
            json: Parser::new(json),
            out: Vec::with_capacity(capacity),
            pieces: Vec::with_capacity(64),
            depth: 0,
            holes,
        };
        let message = transcoder.structure(type_id)?;
        transcoder.json.is_at_end().then(|| {
            transcoder.out.truncate(message.end);
            transcoder.out.drain(..message.start);
            transcoder.move_holes(message, 0);
            transcoder.out
        })
    }

    fn move_holes(&mut self, from: Range<usize>, to: usize) {
        if let Some(holes) = &mut self.holes {
            holes.iter_mut().for_each(|hole| hole.relocate(from.clone(), to));
        }
    }

    /// Writes the message of a struct after space for its header, and returns its range.
    fn structure(&mut self, id: TypeId) -> Option<Range<usize>> {
        mainstay_request::step();
        self.depth += 1;
        if self.depth > DEPTH {
            return None;
        }
        let plan = Plan::of(id);
        let type_def = Schema::builtin().type_def(id);
        let first = self.pieces.len();
        let mut more = self.json.opens(b'{', b'}')?;
        while more {
            let index = type_def.position(&self.json.key()?)?;
            let field = &type_def.fields[index];
            match plan.position(index) {
                Some(step) if !self.json.accepts_null() => {
                    self.field(step, &field.kind, field.protobuf)?;
                }
                Some(_) => {}
                None => {
                    self.json.skip()?;
                }
            }
            more = self.json.goes_on(b'}')?;
        }
        self.depth -= 1;
        self.assemble(plan, first)
    }

    fn field(&mut self, step: u16, kind: &FieldKind, number: u32) -> Option<()> {
        match kind {
            FieldKind::List(_, element) => {
                let mut more = self.json.opens(b'[', b']')?;
                while more {
                    self.value(step, element, number)?;
                    more = self.json.goes_on(b']')?;
                }
            }
            FieldKind::Map { value, .. } => {
                let mut more = self.json.opens(b'{', b'}')?;
                let mut last = None;
                while more {
                    let key = self.json.key()?;
                    // Go sorts them.
                    if last.as_ref().is_some_and(|last| *last >= key) {
                        return None;
                    }
                    self.entry(step, &key, value, number)?;
                    last = Some(key);
                    more = self.json.goes_on(b'}')?;
                }
            }
            kind => self.value(step, kind, number)?,
        }
        Some(())
    }

    fn value(&mut self, step: u16, kind: &FieldKind, number: u32) -> Option<()> {
        let start = match kind {
            FieldKind::Struct(id) => {
                let message = self.structure(*id)?;
                self.close(number, message)
            }
            kind => {
                let start = self.out.len();
                self.scalar(kind, number)?;
                start
            }
        };
        self.pieces.push(Piece { step, start, end: self.out.len() });
        Some(())
    }

    fn entry(&mut self, step: u16, key: &str, kind: &FieldKind, number: u32) -> Option<()> {
        mainstay_request::step();
        let start = self.room();
        wire::put_bytes(&mut self.out, special::MAP_KEY, key.as_bytes());
        self.scalar(kind, special::MAP_VALUE)?;
        let start = self.close(number, start..self.out.len());
        self.pieces.push(Piece { step, start, end: self.out.len() });
        Some(())
    }

    /// Writes a scalar with its tag.
    fn scalar(&mut self, kind: &FieldKind, number: u32) -> Option<()> {
        let out = &mut self.out;
        let start = self.json.consumed().len();
        match kind {
            FieldKind::Boolean => wire::put_varint(out, number, u64::from(self.json.boolean()?)),
            FieldKind::Int32 | FieldKind::Int64 => {
                wire::put_varint(out, number, self.json.whole_number()? as u64);
            }
            FieldKind::String => wire::put_bytes(out, number, self.json.text()?.as_bytes()),
            FieldKind::Bytes => {
                let bytes = STANDARD.decode(self.json.text()?.as_bytes()).ok()?;
                wire::put_bytes(out, number, &bytes);
            }
            FieldKind::Time => {
                let time = time_message(&self.json.text()?, Precision::Seconds)?;
                wire::put_bytes(out, number, time.bytes());
            }
            FieldKind::MicroTime => {
                let time = time_message(&self.json.text()?, Precision::Micros)?;
                wire::put_bytes(out, number, time.bytes());
            }
            FieldKind::Quantity => {
                let text = self.json.text()?;
                self.wrapped(number, special::ONLY, text.as_bytes());
            }
            FieldKind::IntOrString => {
                let (is_text, whole, text) = if self.json.is_text() {
                    (1, 0, self.json.text()?)
                } else {
                    (0, self.json.whole_number()? as u64, "".into())
                };
                let start = self.room();
                wire::put_varint(&mut self.out, special::INT_OR_STRING_TYPE, is_text);
                wire::put_varint(&mut self.out, special::INT_VALUE, whole);
                wire::put_bytes(&mut self.out, special::STRING_VALUE, text.as_bytes());
                self.close_in_place(number, start);
            }
            // Compact JSON is already in the form that the tree encoder would write.
            FieldKind::Any => match self.json.skip()? {
                Skipped { json, is_compact: true } => self.wrapped(number, special::ONLY, json),
                _ => return None,
            },
            FieldKind::Double
            | FieldKind::SchemaOr(..)
            | FieldKind::Struct(_)
            | FieldKind::List(..)
            | FieldKind::Map { .. } => return None,
        }
        if let Some(holes) = &mut self.holes {
            holes.extend(Hole::of(kind, self.json.consumed(), start, self.out.len()));
        }
        Some(())
    }

    /// A message that holds nothing but these bytes.
    fn wrapped(&mut self, number: u32, inner: u32, bytes: &[u8]) {
        let length = wire::bytes_width(inner, bytes.len());
        wire::put_head(&mut self.out, number, length);
        wire::put_bytes(&mut self.out, inner, bytes);
    }

    fn room(&mut self) -> usize {
        self.out.extend_from_slice(&[0; HEAD_BYTES]);
        self.out.len()
    }

    /// Writes a message's header into the space before it, and returns the header's offset.
    fn close(&mut self, number: u32, message: Range<usize>) -> usize {
        let head = wire::Short::head(number, message.len());
        let start = message.start - head.bytes().len();
        self.out[start..message.start].copy_from_slice(head.bytes());
        start
    }

    /// Like `close`, but also removes the unused space, for a message between other bytes.
    fn close_in_place(&mut self, number: u32, start: usize) {
        let begins = self.close(number, start..self.out.len());
        self.out.drain(start - HEAD_BYTES..begins);
    }

    /// Makes a message of the pieces from `first` on.
    fn assemble(&mut self, plan: &Plan, first: usize) -> Option<Range<usize>> {
        let pieces = &mut self.pieces[first..];
        if !pieces.is_sorted_by_key(|piece| piece.step) {
            pieces.sort_unstable_by_key(|piece| (piece.step, piece.start));
        }
        let start = self.room();
        let mut next = first;
        self.write(plan, plan.whole(), &mut next);
        self.pieces.truncate(first);
        Some(start..self.out.len())
    }

    fn write(&mut self, plan: &Plan, steps: Range<usize>, next: &mut usize) {
        let mut step = steps.start;
        while step < steps.end {
            match &plan.steps[step] {
                Step::Inline { number, end } => {
                    let length = self.length(plan, step + 1..*end, *next);
                    wire::put_head(&mut self.out, *number, length);
                    self.write(plan, step + 1..*end, next);
                    step = *end;
                }
                Step::Field { absent } => {
                    let before = *next;
                    while let Some(piece) = self.piece_of(step, *next) {
                        self.move_holes(piece.start..piece.end, self.out.len());
                        self.out.extend_from_within(piece.start..piece.end);
                        *next += 1;
                    }
                    if *next == before {
                        self.out.extend_from_slice(absent);
                    }
                    step += 1;
                }
            }
        }
    }

    /// The encoded length of these steps, whose first piece is `next`.
    fn length(&self, plan: &Plan, steps: Range<usize>, mut next: usize) -> usize {
        let mut length = 0;
        let mut step = steps.start;
        while step < steps.end {
            match &plan.steps[step] {
                Step::Inline { number, end } => {
                    let inner = self.length(plan, step + 1..*end, next);
                    length += wire::bytes_width(*number, inner);
                    while self.pieces.get(next).is_some_and(|piece| usize::from(piece.step) < *end)
                    {
                        next += 1;
                    }
                    step = *end;
                }
                Step::Field { absent } => {
                    let before = next;
                    while let Some(piece) = self.piece_of(step, next) {
                        length += piece.end - piece.start;
                        next += 1;
                    }
                    length += if next == before { absent.len() } else { 0 };
                    step += 1;
                }
            }
        }
        length
    }

    fn piece_of(&self, step: usize, number: usize) -> Option<Piece> {
        self.pieces.get(number).copied().filter(|piece| usize::from(piece.step) == step)
    }
}
