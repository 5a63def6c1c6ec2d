//! Compiles a pattern into a Thompson automaton over code points.

use std::collections::HashMap;

use regex_syntax::hir::{self, ClassUnicode, ClassUnicodeRange, HirKind, Look};

use super::parse::{self, Token, parse};
use crate::error::EvaluationError;
use crate::evaluate::Meter;

/// Jumps are relative, so that a repetition can copy its operand.
#[derive(Debug, Clone, Copy)]
pub(super) enum Instruction {
    Literal(char),
    /// An index into the classes.
    Class(u32),
    Assert(Look),
    Jump(i32),
    /// Continues at both places, and prefers the first.
    Split(i32, i32),
    Match,
}

pub(super) struct Class {
    /// One bit for each ASCII character.
    ascii: u128,
    /// Sorted and inclusive.
    ranges: Box<[(char, char)]>,
}

impl Class {
    fn new(ranges: Box<[(char, char)]>) -> Class {
        let codes = ranges.iter().flat_map(|&(low, high)| low..=high).take_while(char::is_ascii);
        Class { ascii: codes.fold(0, |bits, code| bits | 1 << u32::from(code)), ranges }
    }

    pub(super) fn contains(&self, character: char) -> bool {
        if character.is_ascii() {
            return self.ascii >> u32::from(character) & 1 == 1;
        }
        let index = self.ranges.partition_point(|&(_, high)| high < character);
        self.ranges.get(index).is_some_and(|&(low, _)| low <= character)
    }
}

pub(crate) struct Automaton {
    pub(super) instructions: Box<[Instruction]>,
    pub(super) classes: Box<[Class]>,
}

impl Automaton {
    pub(super) fn new(pattern: &str, meter: &mut Meter) -> Result<Automaton, EvaluationError> {
        meter.work(pattern.len() as u64)?;
        // This bounds the size before anything is built.
        super::validate(pattern).map_err(EvaluationError::new)?;
        let mut builder = Builder::default();
        let mut result = builder.add(Token::Open, meter);
        let parsed = parse(pattern, &mut |token| {
            if result.is_ok() {
                result = builder.add(token, meter);
            }
        });
        parsed.expect("the pattern was validated");
        result?;
        builder.add(Token::Close, meter)?;
        builder.code.push(Instruction::Match);
        Ok(Automaton { instructions: builder.code.into(), classes: builder.classes.into() })
    }

    pub(super) fn heap_bytes(&self) -> usize {
        let ranges: usize = self.classes.iter().map(|class| size_of_val(&*class.ranges)).sum();
        size_of_val(&*self.instructions) + size_of_val(&*self.classes) + ranges
    }
}

enum Atom {
    Assertion(Look),
    Characters(ClassUnicode),
}

/// Parses a short text in the syntax of the `regex` crate, and counts the work.
fn parse_atom(text: &str, meter: &mut Meter) -> Result<Atom, EvaluationError> {
    let set = match regex_syntax::parse(text).expect("atoms are well-formed").into_kind() {
        HirKind::Look(look) => return Ok(Atom::Assertion(look)),
        HirKind::Literal(one) => {
            let text = String::from_utf8_lossy(&one.0);
            ClassUnicode::new(text.chars().map(|one| ClassUnicodeRange::new(one, one)))
        }
        HirKind::Class(hir::Class::Unicode(set)) => set,
        HirKind::Class(set) if set.is_empty() => ClassUnicode::empty(),
        other => unreachable!("not an atom: {other:?}"),
    };
    // Case folding visits every character, and does so before a negation.
    let characters: u64 = set.iter().map(|range| range.len() as u64).sum();
    let folded = if !text.starts_with("(?i") {
        0
    } else if text.contains("[^") {
        u64::from(char::MAX).saturating_sub(characters)
    } else {
        characters
    };
    meter.work((text.len() + set.ranges().len()) as u64 + folded)?;
    Ok(Atom::Characters(set))
}

#[derive(Default)]
struct Builder {
    code: Vec<Instruction>,
    classes: Vec<Class>,
    atoms: HashMap<String, Instruction>,
    known_classes: HashMap<parse::Class, Instruction>,
    /// Where each alternative of each open group begins.
    groups: Vec<Vec<usize>>,
    /// Where the last atom or group begins.
    operand: usize,
}

impl Builder {
    fn add(&mut self, token: Token<'_>, meter: &mut Meter) -> Result<(), EvaluationError> {
        // Takes the place of a branch whose target is known only at the end of the group.
        const NEXT: Instruction = Instruction::Jump(1);
        let end = self.code.len();
        match token {
            Token::Literal(literal) => self.single(Instruction::Literal(literal)),
            Token::Atom(text) => {
                let atom = self.atom(text, meter)?;
                self.single(atom);
            }
            Token::Class(class) => {
                let class = self.class(class, meter)?;
                self.single(class);
            }
            Token::Open => {
                self.groups.push(vec![end]);
                self.code.push(NEXT);
            }
            Token::Or => {
                self.groups.last_mut().expect("the pattern is a group").push(end + 1);
                self.code.extend([NEXT; 2]);
            }
            Token::Close => {
                let starts = self.groups.pop().expect("the parser pairs the brackets");
                for (&own, &next) in starts.iter().zip(&starts[1..]) {
                    self.code[own] = Instruction::Split(1, (next - own) as i32);
                    self.code[next - 1] = Instruction::Jump((end + 1 - next) as i32);
                }
                self.operand = starts[0];
            }
            Token::Repeat { min, max, is_lazy } => {
                meter.work((end - self.operand) as u64 * u64::from(max.unwrap_or(min).max(1)))?;
                self.repeat(min, max, is_lazy);
            }
        }
        meter.work(1)
    }

    fn single(&mut self, instruction: Instruction) {
        self.operand = self.code.len();
        self.code.push(instruction);
    }

    /// Reads one member at a time, because the `regex` crate cannot be interrupted, and may take
    /// milliseconds for each.
    fn class(
        &mut self,
        class: &parse::Class,
        meter: &mut Meter,
    ) -> Result<Instruction, EvaluationError> {
        if let Some(known) = self.known_classes.get(class) {
            return Ok(*known);
        }
        let flags = if class.ignores_case { "i" } else { "" };
        let mut ranges = Vec::new();
        for member in &class.members {
            if let Atom::Characters(set) = parse_atom(&format!("(?{flags}:[{member}])"), meter)? {
                ranges.extend(set.iter());
            }
        }
        let mut set = ClassUnicode::new(ranges);
        if class.is_negated {
            set.negate();
        }
        let instruction = self.add_class(&set);
        self.known_classes.insert(class.clone(), instruction);
        Ok(instruction)
    }

    fn add_class(&mut self, set: &ClassUnicode) -> Instruction {
        self.classes
            .push(Class::new(set.iter().map(|range| (range.start(), range.end())).collect()));
        Instruction::Class(self.classes.len() as u32 - 1)
    }

    fn atom(&mut self, text: &str, meter: &mut Meter) -> Result<Instruction, EvaluationError> {
        if let Some(known) = self.atoms.get(text) {
            return Ok(*known);
        }
        let atom = match parse_atom(text, meter)? {
            Atom::Assertion(look) => Instruction::Assert(look),
            Atom::Characters(set) => self.add_class(&set),
        };
        self.atoms.insert(text.to_owned(), atom);
        Ok(atom)
    }

    fn repeat(&mut self, min: u32, max: Option<u32>, is_lazy: bool) {
        let operand = self.code.split_off(self.operand);
        let length = operand.len() as i32;
        let split = |again, leave| {
            if is_lazy {
                Instruction::Split(leave, again)
            } else {
                Instruction::Split(again, leave)
            }
        };
        (0..min).for_each(|_| self.code.extend(&operand));
        if let Some(max) = max {
            for left in (1..=(max - min) as i32).rev() {
                self.code.push(split(1, left * (length + 1)));
                self.code.extend(&operand);
            }
            return;
        }
        // `x*` is `(x+)?`, which keeps the order of preference when `x` matches the empty string.
        if min == 0 {
            self.code.push(split(1, length + 2));
            self.code.extend(&operand);
        }
        self.code.push(split(-length, 1));
    }
}
