//! The warnings about programs of Kubernetes that are newer than the server.

use std::collections::BTreeMap;

use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;

use crate::limits::NEWER_PROGRAM_SHOWN_MS;

/// A program's name and the minor number of its release.
type Program = (&'static str, u8);

/// Each program's warning, and when it was last seen. None is removed, so none is new twice.
#[derive(Default)]
struct Seen(BTreeMap<Program, (String, u64)>);

static SEEN: ServerLocal<Lock<Seen>> = ServerLocal::new(Lock::default);

/// Notes a request of a program. Returns its warning if that is new. The caller bounds the number of programs.
pub fn note(program: Program, warning: impl FnOnce() -> String) -> Option<String> {
    SEEN.locked(|seen| seen.note(program, timer::monotonic_ms(), warning))
}

pub(crate) fn warnings() -> Vec<String> {
    SEEN.locked(|seen| seen.recent(timer::monotonic_ms()))
}

impl Seen {
    fn note(
        &mut self,
        program: Program,
        now_ms: u64,
        warning: impl FnOnce() -> String,
    ) -> Option<String> {
        if let Some((_, seen_ms)) = self.0.get_mut(&program) {
            *seen_ms = now_ms;
            return None;
        }
        let warning = warning();
        self.0.insert(program, (warning.clone(), now_ms));
        Some(warning)
    }

    fn recent(&self, now_ms: u64) -> Vec<String> {
        let recent =
            self.0.values().filter(|(_, seen_ms)| now_ms < *seen_ms + NEWER_PROGRAM_SHOWN_MS);
        recent.map(|(warning, _)| warning.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warning_is_new_once_and_shown_while_its_program_is_seen() {
        let mut seen = Seen::default();
        assert_eq!(seen.note(("kubelet", 37), 0, || "a".to_owned()).as_deref(), Some("a"));
        assert_eq!(seen.note(("kubelet", 38), 1, || "b".to_owned()).as_deref(), Some("b"));
        assert_eq!(seen.recent(1), ["a", "b"]);
        assert_eq!(seen.recent(NEWER_PROGRAM_SHOWN_MS), ["b"]);
        assert_eq!(seen.note(("kubelet", 37), 2 * NEWER_PROGRAM_SHOWN_MS, String::new), None);
        assert_eq!(seen.recent(2 * NEWER_PROGRAM_SHOWN_MS), ["a"]);
    }
}
