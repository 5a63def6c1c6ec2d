//! All that a command writes to standard error: notes, losses and its failure.
//!
//! Status 0 means that the result is complete and current. So every warning is a loss, and a loss fails
//! the command unless the user has accepted it. No other module may write there.

#![expect(clippy::print_stderr, reason = "this is the one place")]

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::io::Write as _;
use std::rc::Rc;

use crate::failure::Failure;

/// Tells the user something that takes nothing away from the result.
pub(crate) fn note(text: impl Display) {
    // A node's agent must outlast a closed or full output.
    let _unwritable = writeln!(std::io::stderr(), "note: {text}");
}

pub(crate) fn failure(failure: &Failure) {
    eprintln!("mainstayctl: {failure}");
}

/// Escapes control characters, and those that are invisible or change the direction of text.
pub(crate) fn printable(text: &str) -> String {
    let escape = |letter: char| match letter {
        '"' | '\'' => letter.to_string(),
        _ => letter.escape_debug().to_string(),
    };
    text.chars().map(escape).collect()
}

/// What a command knows to be lost, old or passed over. Clones share the list.
#[derive(Clone)]
pub(crate) struct Losses {
    found: Rc<RefCell<BTreeSet<String>>>,
    is_accepted: bool,
}

impl Losses {
    pub(crate) fn new(is_accepted: bool) -> Losses {
        Losses { found: Rc::default(), is_accepted }
    }

    /// Prints a warning, once.
    pub(crate) fn add(&self, text: impl Display) {
        if self.found.borrow_mut().insert(text.to_string()) {
            eprintln!("warning: {text}");
        }
    }

    /// Fails if there is a loss that the user has not accepted. It follows every command, and comes
    /// before a command's result takes its place.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        if self.is_accepted || self.found.borrow().is_empty() { Ok(()) } else { Err(Failure::Loss) }
    }
}
