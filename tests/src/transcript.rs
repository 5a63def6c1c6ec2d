//! Command-line transcripts: commands as a person would type them, with their expected output.
//!
//! ```text
//! # A comment.
//! $ kubectl get configmap settings -n $NS
//! NAME       DATA   AGE
//! settings   1      [..]
//! $ kubectl get configmap absent
//! ? 1
//! Error from server (NotFound): configmaps "absent" not found
//! ```
//!
//! A command starts with `$ `, continues on lines with `> `, and runs in bash. `? 1` is its exit
//! status if it fails. `[..]` matches any text in a line, a line of `...` matches any lines, and
//! `$NS` is the session's namespace. Empty lines and column widths are ignored.

use std::path::Path;
use std::process::{Command, Stdio};

/// One command and its expected output.
#[derive(Debug, PartialEq)]
pub struct Step {
    /// Its line in the file, from 1.
    pub line: usize,
    pub command: String,
    pub status: i32,
    pub expected: Vec<String>,
}

pub(crate) fn parse(text: &str) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    for (index, line) in text.lines().enumerate() {
        let step = steps.last_mut();
        match (line.split_once(' '), step) {
            (Some(("$", command)), _) => steps.push(Step {
                line: index + 1,
                command: command.to_owned(),
                status: 0,
                expected: Vec::new(),
            }),
            (Some((">", more)), Some(step)) => step.command += &format!("\n{more}"),
            (Some(("?", status)), Some(step)) => step.status = status.parse().expect("a number"),
            (Some(("#", _)), _) => {}
            (_, Some(step)) if !line.trim().is_empty() => step.expected.push(line.to_owned()),
            _ => assert!(line.trim().is_empty(), "line {}: before any command", index + 1),
        }
    }
    steps
}

/// The environment of a session.
#[derive(Debug)]
pub struct Session<'a> {
    /// The folder that commands run in; also their home.
    pub folder: &'a Path,
    pub kubeconfig: &'a Path,
    /// What `$NS` stands for.
    pub namespace: &'a str,
}

impl Session<'_> {
    /// Runs a command and returns its exit status and combined output.
    pub fn run(&self, command: &str) -> (i32, String) {
        let output = Command::new("bash")
            // One pipe for both outputs keeps their order.
            .args(["-c", &format!("exec 2>&1\n{command}")])
            .current_dir(self.folder)
            .env("HOME", self.folder)
            .env("KUBECONFIG", self.kubeconfig)
            .env("NS", self.namespace)
            .env_remove("KUBE_EDITOR")
            .stdin(Stdio::null())
            .output()
            .expect("bash runs");
        let actual = String::from_utf8_lossy(&output.stdout).into_owned();
        (output.status.code().unwrap_or(-1), actual)
    }

    /// Runs all steps of a transcript and describes each mismatch.
    pub fn replay(&self, name: &str, text: &str) -> Vec<String> {
        let mut differences = Vec::new();
        for step in parse(text) {
            let (status, actual) = self.run(&step.command);
            let actual: Vec<&str> = actual.lines().filter(|line| !line.trim().is_empty()).collect();
            let expected: Vec<String> =
                step.expected.iter().map(|line| line.replace("$NS", self.namespace)).collect();
            if status != step.status || !matches(&expected, &actual) {
                differences.push(format!(
                    "{name}:{}: $ {}\nexpected (status {}):\n{}\ngot (status {status}):\n{}\n",
                    step.line,
                    step.command,
                    step.status,
                    step.expected.join("\n"),
                    actual.join("\n").replace(self.namespace, "$NS"),
                ));
            }
        }
        differences
    }
}

/// Whether lines are as expected, with `...` for any number of them.
fn matches(expected: &[String], actual: &[&str]) -> bool {
    match (expected.split_first(), actual.split_first()) {
        (None, None) => true,
        (Some((first, rest)), _) if first.trim() == "..." => {
            (0..=actual.len()).any(|skipped| matches(rest, &actual[skipped..]))
        }
        (Some((first, rest)), Some((line, others))) => {
            line_matches(first, line) && matches(rest, others)
        }
        _ => false,
    }
}

/// Whether a line is as expected, with `[..]` for any text. Behind the indentation, widths don't count.
fn line_matches(expected: &str, actual: &str) -> bool {
    let expected = squeezed(expected);
    let actual = squeezed(actual);
    let mut pieces = expected.split("[..]");
    let Some(mut rest) = actual.strip_prefix(pieces.next().unwrap_or("")) else { return false };
    let mut pieces: Vec<&str> = pieces.collect();
    let Some(last) = pieces.pop() else { return rest.is_empty() };
    for piece in pieces {
        match rest.split_once(piece) {
            Some((_, behind)) => rest = behind,
            None => return false,
        }
    }
    rest.ends_with(last)
}

fn squeezed(line: &str) -> String {
    let text = line.trim_start();
    let indentation = &line[..line.len() - text.len()];
    indentation.to_owned() + &text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transcript_is_read() {
        let steps = parse("# About\n\n$ echo a\n> b\na\n\n b\n$ false\n? 1\n");
        let step = |line, command: &str, status, expected: &[&str]| Step {
            line,
            command: command.to_owned(),
            status,
            expected: expected.iter().map(|line| (*line).to_owned()).collect(),
        };
        assert_eq!(steps, [step(3, "echo a\nb", 0, &["a", " b"]), step(8, "false", 1, &[])]);
    }

    #[test]
    fn lines_match() {
        for (expected, actual, fits) in [
            ("a   b", "a b", true),
            ("a [..]", "a 12s", true),
            ("a [..] c", "a b b c", true),
            ("a [..] c", "a b d", false),
            ("[..]b[..]", "abc", true),
            ("  a", "a", false),
            ("a", "ab", false),
            ("", "a", false),
        ] {
            assert_eq!(line_matches(expected, actual), fits, "{expected:?} and {actual:?}");
        }
    }

    #[test]
    fn any_lines_match_three_dots() {
        for (expected, actual, fits) in [
            (&["a", "...", "c"][..], &["a", "b", "b", "c"][..], true),
            (&["...", "c"], &["c"], true),
            (&["...", "b", "..."], &["a", "c"], false),
            (&["a"], &["a", "b"], false),
            (&["a", "b"], &["a"], false),
        ] {
            let expected: Vec<String> = expected.iter().map(|line| (*line).to_owned()).collect();
            assert_eq!(matches(&expected, actual), fits, "{expected:?} and {actual:?}");
        }
    }
}
