//! What changed between releases of Kubernetes without a feature gate.

use mainstay_machinery::release::Release;
use mainstay_machinery::status::FieldError;

use crate::Features;

/// A behaviour, with the first release that has it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Change(Release);

impl Change {
    const fn since(minor: u8) -> Change {
        Change(Release::new(minor))
    }

    /// Whether the release that the running hook was called with has it.
    pub(crate) fn applies(self) -> bool {
        Features::of_caller().gates.release() >= self.0
    }
}

/// Services are warned of `externalIPs` and `PreferClose`.
pub(crate) const SERVICE_DEPRECATIONS: Change = Change::since(35);
/// Admission configurations are warned of names that end with `.static.k8s.io`.
pub(crate) const STATIC_NAMES: Change = Change::since(35);
/// An init container that is not a sidecar cannot have the resize policy `RestartContainer`.
pub(crate) const INIT_RESIZE_POLICY: Change = Change::since(35);
/// Errors are those of declarative validation: an empty name is only missing, not also malformed, and
/// a change of an immutable field is invalid, not forbidden.
pub(crate) const DECLARATIVE_ERRORS: Change = Change::since(35);
/// A device request with both forms, and a list that is too long, are not validated further.
pub(crate) const DEVICE_SHORT_CIRCUITS: Change = Change::since(35);
/// Tolerations know the operators `Lt` and `Gt`, at least to refuse them.
pub(crate) const TOLERATION_COMPARISONS: Change = Change::since(35);
/// Tables show a node's architecture, and that a Job has met its success criteria.
pub(crate) const TABLE_DETAILS: Change = Change::since(35);

/// Reworded messages: the first release with the new text, a part of that text, and what it was before.
const WORDING: [(Change, &str, &str); 5] = [
    (Change::since(35), "must be no more than 63 bytes", "must be no more than 63 characters"),
    (Change::since(35), "must be no more than 253 bytes", "must be no more than 253 characters"),
    (Change::since(35), "a valid label key must consist", "a qualified name must consist"),
    (Change::since(35), "when pod `restartPolicy`", "when `restartPolicy`"),
    (
        Change::since(35),
        "a fully qualified name must be a domain and a name separated by a slash",
        "must include a domain",
    ),
];

impl Features {
    /// Words errors as this server's release does.
    pub fn reword(&self, errors: &mut [FieldError]) {
        for (_, new, old) in WORDING.iter().filter(|(since, ..)| self.gates.release() < since.0) {
            errors.iter_mut().for_each(|error| error.reword(new, old));
        }
    }
}
