//! The field order of each type's message and the encoding of its absent fields, computed once per
//! type.

use std::ops::Range;
use std::sync::OnceLock;

use super::super::encode::{encode_absent, path};
use crate::schema::{Field, Schema, TypeId};

/// Marks a field that has no protobuf form.
const NO_STEP: u16 = u16::MAX;

/// How the message of one type is written.
pub(super) struct Plan {
    pub steps: Vec<Step>,
    /// The step of each field, in the order of the schema's table.
    positions: Vec<u16>,
}

/// What comes next in a message.
pub(super) enum Step {
    /// A field, with the bytes written when it is absent.
    Field { absent: Box<[u8]> },
    /// An embedded message around the following steps up to `end`. JSON inlines its fields.
    Inline { number: u32, end: usize },
}

impl Plan {
    /// The plan of a built-in type.
    pub(super) fn of(id: TypeId) -> &'static Plan {
        static PLANS: OnceLock<Vec<OnceLock<Plan>>> = OnceLock::new();
        let schema = Schema::builtin();
        let plans = PLANS.get_or_init(|| schema.types().iter().map(|_| OnceLock::new()).collect());
        plans[id.0 as usize].get_or_init(|| Plan::new(schema, id))
    }

    fn new(schema: &Schema, id: TypeId) -> Plan {
        let all = &schema.type_def(id).fields;
        let mut fields: Vec<(usize, &Field)> =
            all.iter().enumerate().filter(|(_, field)| field.protobuf != 0).collect();
        fields.sort_by(|(_, one), (_, other)| path(one).cmp(path(other)));
        let mut plan = Plan { steps: Vec::new(), positions: vec![NO_STEP; all.len()] };
        plan.add(schema, &fields, 0);
        assert!(plan.steps.len() < usize::from(NO_STEP), "a type has some dozens of fields");
        plan
    }

    /// Adds steps for fields, sorted by their paths, from this depth of inline messages on.
    fn add(&mut self, schema: &Schema, mut fields: &[(usize, &Field)], depth: usize) {
        while let Some((index, first)) = fields.first() {
            let position = self.steps.len();
            let Some(&number) = first.protobuf_outer.get(depth) else {
                self.positions[*index] = position as u16;
                self.steps.push(Step::Field { absent: encode_absent(schema, first).into() });
                fields = &fields[1..];
                continue;
            };
            let inline = fields.iter().take_while(|(_, field)| {
                field.protobuf_outer.get(depth).is_some_and(|outer| *outer == number)
            });
            let (inline, rest) = fields.split_at(inline.count());
            self.steps.push(Step::Inline { number, end: position });
            self.add(schema, inline, depth + 1);
            self.steps[position] = Step::Inline { number, end: self.steps.len() };
            fields = rest;
        }
    }

    /// The step of a field, given its index in the schema table.
    pub(super) fn position(&self, field: usize) -> Option<u16> {
        self.positions.get(field).copied().filter(|position| *position != NO_STEP)
    }

    pub(super) fn whole(&self) -> Range<usize> {
        0..self.steps.len()
    }
}
