//! What responses and watch events reveal about revisions with unknown writers. It prunes the
//! search for those writers.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;

use super::history::{Effect, History, Outcome, Request, Response, Revision, Seen, Version};
use super::state::State;

/// Facts about revisions.
#[derive(Debug, Default)]
pub(super) struct Evidence {
    changes: BTreeMap<Revision, Vec<Seen>>,
    /// Per key, the ranges `(from, to]` of revisions in which it did not change.
    unchanged: HashMap<Bytes, Vec<(Revision, Revision)>>,
}

impl Evidence {
    pub(super) fn of(history: &History) -> Evidence {
        let mut evidence = Evidence::default();
        for (revision, seen) in &history.seen {
            evidence.change(*revision, seen.clone());
        }
        for operation in &history.operations {
            if let Outcome::Answered { response, .. } = &operation.outcome {
                evidence.add_response(&operation.request, response);
            }
        }
        evidence
    }

    fn add_response(&mut self, request: &Request, response: &Response) {
        match (request, response) {
            (Request::Read(read), Response::Read(found)) => {
                let at = if read.revision > 0 { read.revision } else { found.revision };
                found.versions.iter().for_each(|version| self.lived(version, at));
            }
            (_, Response::Transact(done)) => {
                let before = done.revision - Revision::from(response.wrote());
                let versions = done.results.iter().flat_map(|result| match result {
                    Effect::Put { previous: Some(Some(version)) } => std::slice::from_ref(version),
                    Effect::Deleted { previous: Some(versions), .. } => versions,
                    _ => &[],
                });
                // A version written earlier in the same transaction has the transaction's revision.
                let versions = versions.filter(|version| version.mod_revision <= before);
                versions.for_each(|version| self.lived(version, before));
            }
            _ => {}
        }
    }

    /// Records that this version was live at revision `at`.
    fn lived(&mut self, version: &Version, at: Revision) {
        self.change(version.mod_revision, Seen::Put(version.clone()));
        let unchanged = self.unchanged.entry(version.key.clone()).or_default();
        let from = version.mod_revision;
        let to = at;
        match unchanged.iter_mut().find(|(known, _)| *known == from) {
            Some((_, until)) => *until = to.max(*until),
            None => unchanged.push((from, to)),
        }
    }

    fn change(&mut self, revision: Revision, seen: Seen) {
        let changes = self.changes.entry(revision).or_default();
        if !changes.contains(&seen) {
            changes.push(seen);
        }
    }

    /// The newest observed revision.
    pub(super) fn newest(&self) -> Revision {
        self.changes.last_key_value().map_or(0, |(revision, _)| *revision)
    }

    /// Checks that a change of these keys at `revision`, resulting in `state`, fits the evidence.
    ///
    /// # Errors
    /// The contradicting observation.
    pub(super) fn allows(
        &self,
        revision: Revision,
        changed: &[Bytes],
        state: &State,
    ) -> Result<(), String> {
        for seen in self.changes.get(&revision).map_or(&[][..], Vec::as_slice) {
            let fits = match seen {
                Seen::Put(version) => {
                    changed.contains(&version.key) && state.get(&version.key) == Some(version)
                }
                Seen::Deleted(key) => changed.contains(key) && state.get(key).is_none(),
            };
            if !fits {
                return Err(format!("somebody saw {seen:?} at revision {revision}"));
            }
        }
        for key in changed {
            let unchanged = self.unchanged.get(key).map_or(&[][..], Vec::as_slice);
            if let Some((from, to)) =
                unchanged.iter().find(|(from, to)| *from < revision && revision <= *to)
            {
                return Err(format!(
                    "{key:?} is changed at {revision}, and somebody saw at {to} that {from} was the \
                     last change"
                ));
            }
        }
        Ok(())
    }
}
