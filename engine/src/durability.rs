//! Durability classes: what a write waits for before it is acknowledged, by key prefix. See
//! docs/reference/durability.md.
//!
//! A relaxed write can be visible and then be lost. A ceiling keeps its revision from being reused:
//!
//! * Before a relaxed write becomes visible, the WAL durably holds a ceiling at or above its
//!   revision. The ceiling is raised when half of its reserve is used, by a batch of the class
//!   `Fsync`.
//! * After a crash, the WAL ends at revision `r` with ceiling `c`. If `c > r`, revisions up to `c`
//!   may have been visible and lost. The store then continues at `c + 2` and compacts to it. A
//!   watch resumes at `c + 1` at the latest, so every watcher from before the crash gets an error.
//! * After a second without relaxed writes, and at a clean shutdown, the ceiling is lowered to the
//!   current revision. Writes that follow it during a shutdown are `Fsync`.
//!
//! Why this is enough: let `m` be the highest revision that was visible before the crash. If its
//! batch was durable, the WAL holds it. Otherwise the batch was relaxed, and became visible only
//! after a ceiling of at least `m` was durable. A lower ceiling follows everything up to it in the
//! WAL, of which recovery accepts only a gapless prefix, and is appended before anything above it
//! becomes visible. In each case the store continues above `m`.

use bytes::Bytes;

use crate::effect::{Control, Effect};
use crate::record::Revision;

/// Name of the document that holds the revision ceiling, so that snapshots include it.
pub(crate) const CEILING: &[u8] = b"revision-ceiling";

/// When a write becomes visible and is acknowledged, from loosest to strictest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Class {
    /// When it has been ordered.
    Memory,
    /// When a quorum has it in memory, and here its write was handed to the kernel.
    Replicated,
    /// When it is durable, and everything before it.
    Fsync,
}

/// The classes of prefixes; every other key is [`Class::Fsync`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Classes {
    /// The longest prefixes first.
    prefixes: Vec<(Bytes, Class)>,
}

/// Limit on prefixes with a class, because every change is compared with each.
const PREFIXES_MAX: usize = 32;

impl Classes {
    /// Reads `PREFIX=CLASS,PREFIX=CLASS`, classes being `fsync`, `replicated` and `memory`.
    ///
    /// # Errors
    /// A text that says what is wrong with which part.
    pub fn parse(text: &str) -> Result<Classes, String> {
        let mut classes = Classes::default();
        for part in text.split(',').filter(|part| !part.is_empty()) {
            // A prefix may have an equals sign itself.
            let (prefix, class) = part
                .rsplit_once('=')
                .ok_or_else(|| format!("{part:?} is not of the form PREFIX=CLASS"))?;
            let class = match class {
                "fsync" => Class::Fsync,
                "replicated" => Class::Replicated,
                "memory" => Class::Memory,
                other => {
                    return Err(format!(
                        "{part:?}: unknown class {other:?}; expected fsync, replicated or memory"
                    ));
                }
            };
            if classes.prefixes.iter().any(|(other, _)| &other[..] == prefix.as_bytes()) {
                return Err(format!("the prefix {prefix:?} has two classes"));
            }
            classes.prefixes.push((Bytes::copy_from_slice(prefix.as_bytes()), class));
        }
        if classes.prefixes.len() > PREFIXES_MAX {
            return Err(format!("more than {PREFIXES_MAX} prefixes have a class"));
        }
        classes.prefixes.sort_by_key(|(prefix, _)| std::cmp::Reverse(prefix.len()));
        Ok(classes)
    }

    /// Whether every key is of class `fsync`.
    pub fn is_empty(&self) -> bool {
        self.prefixes.iter().all(|(_, class)| *class == Class::Fsync)
    }

    /// Whether some key is of class `replicated`.
    pub(crate) fn has_replicated(&self) -> bool {
        self.prefixes.iter().any(|(_, class)| *class == Class::Replicated)
    }

    /// The class of one key.
    pub(crate) fn of_key(&self, key: &[u8]) -> Class {
        let found = self.prefixes.iter().find(|(prefix, _)| key.starts_with(prefix));
        found.map_or(Class::Fsync, |(_, class)| *class)
    }

    /// The strictest class of all keys that an effect changes.
    pub(crate) fn of_effect(&self, effect: &Effect) -> Class {
        if self.prefixes.is_empty() {
            return Class::Fsync;
        }
        let classes = effect.changes.iter().map(|change| self.of_key(change.record.key()));
        classes.max().unwrap_or(Class::Fsync)
    }
}

/// The revision at which a store resumes whose log ends at `reached`; `None` if none need be
/// skipped. It skips one past the ceiling, because a client that saw the ceiling's revision resumes
/// its watch at the next one and must get an error too.
pub(crate) fn skip(reached: Revision, ceiling: Revision) -> Option<Revision> {
    (ceiling > reached).then_some(ceiling + 2)
}

/// The control that persists a ceiling: revisions up to it may have been visible.
pub(crate) fn ceiling(revision: Revision) -> Control {
    let content = Bytes::copy_from_slice(&revision.to_le_bytes());
    Control::Document { name: Bytes::from_static(CEILING), content }
}

/// The ceiling that a control sets.
pub(crate) fn ceiling_of(control: &Control) -> Option<Revision> {
    match control {
        Control::Document { name, content } if &name[..] == CEILING => read_ceiling(content),
        _ => None,
    }
}

/// The ceiling in the document's content.
pub(crate) fn read_ceiling(content: &[u8]) -> Option<Revision> {
    content.try_into().ok().map(Revision::from_le_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_prefix_decides() {
        let classes = Classes::parse("/a/=memory,/a/b/=fsync,/a/b/c=replicated,x=y=memory");
        let classes = classes.expect("well formed");
        for (key, expected) in [
            ("/a/x", Class::Memory),
            ("/a/b/x", Class::Fsync),
            ("/a/b/cd", Class::Replicated),
            ("/b", Class::Fsync),
            ("x=yz", Class::Memory),
            ("", Class::Fsync),
        ] {
            assert_eq!(classes.of_key(key.as_bytes()), expected, "{key}");
        }
        assert!(!classes.is_empty() && classes.has_replicated());
        assert!(Classes::parse("").expect("none").is_empty());
        assert!(Classes::parse("/a/=fsync").expect("one").is_empty());
        assert_eq!(Classes::parse("=memory").expect("all").of_key(b"any"), Class::Memory);
    }

    #[test]
    fn parse_errors_name_the_cause() {
        for (text, expected) in [
            ("/a/", "not of the form"),
            ("/a/=disk", "unknown class \"disk\""),
            ("/a/=memory,/a/=fsync", "two classes"),
        ] {
            let error = Classes::parse(text).expect_err("a mistake");
            assert!(error.contains(expected), "{text}: {error}");
        }
    }

    #[test]
    fn a_ceiling_round_trips() {
        let control = ceiling(77);
        assert_eq!(ceiling_of(&control), Some(77));
        let other = Control::Document { name: "x".into(), content: "y".into() };
        assert_eq!(ceiling_of(&other), None);
        assert_eq!(read_ceiling(b"short"), None);
    }
}
