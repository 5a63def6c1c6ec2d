//! Runs an automaton in all of its states at once (a Pike VM), in time linear in the text.

use std::ops::Range;

use regex_syntax::hir::Look;

use super::automaton::{Automaton, Instruction};
use crate::error::EvaluationError;
use crate::evaluate::Meter;

/// The visits of states that take as long as one step of the meter, and those between two reports.
const VISITS_PER_STEP: u64 = 4;
const VISITS_PER_REPORT: u64 = 1024;

/// The index of an instruction, and where its match began.
type Thread = (usize, usize);

/// The matches in one text.
pub(crate) struct Search<'a> {
    automaton: &'a Automaton,
    text: &'a str,
    /// For each instruction, the last round that reached it. A round is one position of one search.
    reached: Vec<u64>,
    round: u64,
    /// The less preferred sides of splits.
    pending: Vec<usize>,
    visits: u64,
    last_end: Option<usize>,
}

impl<'a> Search<'a> {
    pub(crate) fn new(automaton: &'a Automaton, text: &'a str) -> Search<'a> {
        let reached = vec![0; automaton.instructions.len()];
        let visits = reached.len() as u64 / VISITS_PER_STEP;
        Search { automaton, text, reached, round: 0, pending: Vec::new(), visits, last_end: None }
    }

    pub(crate) fn is_match(&mut self, meter: &mut Meter) -> Result<bool, EvaluationError> {
        Ok(self.find(0, true, meter)?.is_some())
    }

    /// The next match. As in Go, an empty one directly after another is skipped.
    pub(crate) fn next(&mut self, meter: &mut Meter) -> Result<Option<&'a str>, EvaluationError> {
        let mut found = self.find(self.last_end.unwrap_or(0), false, meter)?;
        if let Some(end) = self.last_end.filter(|&end| found == Some(end..end)) {
            let Some(skipped) = self.text[end..].chars().next() else { return Ok(None) };
            found = self.find(end + skipped.len_utf8(), false, meter)?;
        }
        let Some(found) = found else { return Ok(None) };
        self.last_end = Some(found.end);
        Ok(Some(&self.text[found]))
    }

    /// The leftmost match that a backtracking search would find, or with `takes_any` the first to end.
    fn find(
        &mut self,
        mut at: usize,
        takes_any: bool,
        meter: &mut Meter,
    ) -> Result<Option<Range<usize>>, EvaluationError> {
        let Automaton { instructions, classes } = self.automaton;
        let is_anchored =
            matches!(**instructions, [Instruction::Jump(1), Instruction::Assert(Look::Start), ..]);
        let mut current = Vec::new();
        let mut next = Vec::new();
        let mut found = None;
        self.round += 1;
        loop {
            if found.is_none() && (at == 0 || !is_anchored) {
                self.follow((0, at), at, &mut current);
            } else if current.is_empty() {
                break;
            }
            let character = self.text[at..].chars().next();
            let after = at + character.map_or(0, char::len_utf8);
            self.round += 1;
            for &(index, start) in &current {
                let accepts = match (instructions[index], character) {
                    (Instruction::Match, _) => {
                        found = Some(start..at);
                        break;
                    }
                    (Instruction::Literal(literal), Some(own)) => literal == own,
                    (Instruction::Class(class), Some(own)) => classes[class as usize].contains(own),
                    _ => false,
                };
                if accepts {
                    self.follow((index + 1, start), after, &mut next);
                }
            }
            if character.is_none() || (takes_any && found.is_some()) {
                break;
            }
            if self.visits >= VISITS_PER_REPORT {
                self.report(meter)?;
            }
            current.clear();
            (current, next, at) = (next, current, after);
        }
        self.report(meter).map(|()| found)
    }

    fn report(&mut self, meter: &mut Meter) -> Result<(), EvaluationError> {
        meter.work(std::mem::take(&mut self.visits).div_ceil(VISITS_PER_STEP))
    }

    /// Adds the states that a thread reaches without input, in order of preference.
    fn follow(&mut self, (first, start): Thread, at: usize, threads: &mut Vec<Thread>) {
        let mut next = Some(first);
        while let Some(index) = next.take().or_else(|| self.pending.pop()) {
            self.visits += 1;
            if std::mem::replace(&mut self.reached[index], self.round) == self.round {
                continue;
            }
            let target = |offset: i32| index.wrapping_add_signed(offset as isize);
            match self.automaton.instructions[index] {
                Instruction::Jump(offset) => next = Some(target(offset)),
                Instruction::Split(preferred, other) => {
                    self.pending.push(target(other));
                    next = Some(target(preferred));
                }
                Instruction::Assert(look) => next = holds(look, self.text, at).then_some(index + 1),
                _ => threads.push((index, start)),
            }
        }
    }
}

fn holds(look: Look, text: &str, at: usize) -> bool {
    let before = text.as_bytes()[..at].last();
    let after = text.as_bytes().get(at);
    let is_word = |byte: Option<&u8>| byte.is_some_and(|byte| regex_syntax::is_word_byte(*byte));
    match look {
        Look::Start => before.is_none(),
        Look::End => after.is_none(),
        Look::StartLF => matches!(before, None | Some(b'\n')),
        Look::EndLF => matches!(after, None | Some(b'\n')),
        Look::WordAscii => is_word(before) != is_word(after),
        Look::WordAsciiNegate => is_word(before) == is_word(after),
        other => unreachable!("Go has no {other:?}"),
    }
}
