//! Compilation and evaluation errors. Their texts are cel-go's, because Kubernetes clients see
//! them.

use std::fmt;

use crate::limits;
use crate::value::Value;

/// One problem of a source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Issue {
    /// The offset in characters; `None` if the issue concerns the whole source.
    pub position: Option<u32>,
    pub message: String,
}

/// Why a source does not compile. `Display` shows each issue with its line and a caret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CompileErrors {
    source: String,
    issues: Vec<Issue>,
    constant: Option<String>,
}

impl CompileErrors {
    pub(crate) fn new(source: &str, mut issues: Vec<Issue>) -> CompileErrors {
        issues.sort_by_key(|issue| issue.position);
        CompileErrors { source: source.to_owned(), issues, constant: None }
    }

    pub(crate) fn of_constant(source: &str, detail: String) -> CompileErrors {
        CompileErrors { source: source.to_owned(), issues: Vec::new(), constant: Some(detail) }
    }

    /// Whether the source is valid but a constant in it, such as `int('a')`, fails. Kubernetes
    /// prefixes these errors differently.
    pub fn is_of_constant(&self) -> bool {
        self.constant.is_some()
    }
}

impl std::error::Error for CompileErrors {}

impl fmt::Display for CompileErrors {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(detail) = &self.constant {
            return formatter.write_str(detail);
        }
        for (index, issue) in self.issues.iter().take(limits::ERRORS).enumerate() {
            if index > 0 {
                formatter.write_str("\n")?;
            }
            show(&self.source, issue, formatter)?;
        }
        match self.issues.len().checked_sub(limits::ERRORS) {
            None | Some(0) => Ok(()),
            Some(more) => write!(formatter, "\n{more} more errors were truncated"),
        }
    }
}

/// Lines longer than this are not shown.
const SNIPPET_BYTES: usize = 16384;

fn show(source: &str, issue: &Issue, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
    let Some(position) = issue.position else {
        return write!(formatter, "ERROR: <input>:-1:0: {}", issue.message);
    };
    if source.is_empty() {
        // There is no line to show.
        return write!(formatter, "ERROR: <input>:1:0: {}", issue.message);
    }
    let (line, column) = line_and_column(source, position);
    write!(formatter, "ERROR: <input>:{line}:{}: {}", column + 1, issue.message)?;
    let Some(snippet) = source.split('\n').nth(line - 1) else { return Ok(()) };
    if snippet.len() > SNIPPET_BYTES {
        return Ok(());
    }
    write!(formatter, "\n | {}\n | ", snippet.replace('\t', " "))?;
    let mut characters = snippet.chars();
    for character in characters.by_ref().take(column) {
        formatter.write_str(if character.len_utf8() > 1 { "\u{ff0e}" } else { "." })?;
    }
    let is_wide = characters.next().is_some_and(|character| character.len_utf8() > 1);
    formatter.write_str(if is_wide { "\u{ff3e}" } else { "^" })
}

/// The line, counted from 1, and the column, counted from 0.
fn line_and_column(source: &str, position: u32) -> (usize, usize) {
    let mut line = 1;
    let mut column = 0;
    for character in source.chars().take(position as usize) {
        (line, column) = if character == '\n' { (line + 1, 0) } else { (line, column + 1) };
    }
    (line, column)
}

/// Why an evaluation has no value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EvaluationError {
    /// A run-time error, such as a missing key or an overflow.
    #[error("{0}")]
    Failed(String),
    /// The evaluation exceeded its cost limit.
    #[error("operation cancelled: actual cost limit exceeded")]
    CostExceeded,
    /// Earlier evaluations left too little of the budget.
    #[error("running out of cost budget")]
    BudgetExceeded,
}

impl EvaluationError {
    pub(crate) fn new(message: impl Into<String>) -> EvaluationError {
        EvaluationError::Failed(message.into())
    }

    pub(crate) fn text_too_long() -> EvaluationError {
        EvaluationError::new(format!(
            "a string may have at most {} bytes",
            crate::limits::TEXT_BYTES
        ))
    }

    pub(crate) fn too_many_elements() -> EvaluationError {
        EvaluationError::new(format!(
            "a value may have at most {} elements",
            crate::limits::LIST_ELEMENTS
        ))
    }

    pub(crate) fn too_deep() -> EvaluationError {
        EvaluationError::new(format!(
            "{}: a value may nest at most {} deep",
            crate::limits::OWN_LIMIT,
            crate::limits::VALUE_NESTING
        ))
    }

    /// The function has no overload for these types.
    pub(crate) fn no_such_overload() -> EvaluationError {
        EvaluationError::new(NO_OVERLOAD)
    }

    /// Adds the function's name to a no-such-overload error where cel-go does: for named functions,
    /// and for ordering operators on lists and maps.
    pub(crate) fn of_function(self, function: &str, arguments: &[Value<'_>]) -> EvaluationError {
        let is_operator = function.starts_with('_') || function.ends_with('_');
        let is_order = matches!(function, "_<_" | "_<=_" | "_>_" | "_>=_");
        let is_named = if is_operator {
            is_order && matches!(arguments.first(), Some(Value::Map(_) | Value::List(_)))
        } else {
            true
        };
        match &self {
            EvaluationError::Failed(message) if message == NO_OVERLOAD && is_named => {
                EvaluationError::new(format!("{NO_OVERLOAD}: {function}"))
            }
            _ => self,
        }
    }
}

const NO_OVERLOAD: &str = "no such overload";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_show_their_position() {
        let issue = |position, message: &str| Issue { position, message: message.to_owned() };
        let errors = CompileErrors::new(
            "a +\n\u{00e9}\u{00e9} b",
            vec![issue(Some(7), "second"), issue(Some(0), "first"), issue(None, "all")],
        );
        assert_eq!(
            errors.to_string(),
            "ERROR: <input>:-1:0: all\nERROR: <input>:1:1: first\n | a +\n | ^\n\
             ERROR: <input>:2:4: second\n | \u{00e9}\u{00e9} b\n | \u{ff0e}\u{ff0e}.^"
        );
    }
}
