//! Turns the patch of a mutating webhook or policy into the changed object.

use mainstay_json::Value;
use mainstay_kube_base::catalog::Entry;
use mainstay_machinery::object::{self, Object, into_object};
use mainstay_machinery::patch::apply::check_managed_fields;

use super::attributes::AdmissionRequest;

const BAD_MANAGERS: &str = ".metadata.managedFields was in an invalid state after admission; this could be caused by an outdated mutating admission controller; please fix your requests: ";

/// Why a patch did not result in an object.
pub enum ChangeError<E> {
    Patch(E),
    /// The patched document is not an object of its kind.
    Decode(String),
}

impl AdmissionRequest<'_> {
    /// Calls `apply` with `before` and `patch`, and decodes its result. Returns `None` if the object is
    /// unchanged.
    pub fn patched<E>(
        &self,
        entry: &Entry,
        before: &Object,
        patch: &Value,
        apply: impl FnOnce(&Entry, &Object, &Value) -> Result<Option<Value>, E>,
    ) -> Result<Option<Object>, ChangeError<E>> {
        let Some(changed) = apply(entry, before, patch).map_err(ChangeError::Patch)? else {
            return Ok(None);
        };
        let (changed, warning) = decode(entry, self.has_own_kind(entry), before, changed)
            .map_err(ChangeError::Decode)?;
        warning.into_iter().for_each(|warning| self.notes.add(warning));
        Ok((changed != *before).then_some(changed))
    }

    fn has_own_kind(&self, entry: &Entry) -> bool {
        self.kind_in(entry) != entry.gvk()
    }
}

/// The decoded object, and a warning if its `managedFields` had to be restored.
fn decode(
    entry: &Entry,
    has_own_kind: bool,
    before: &Object,
    changed: Value,
) -> Result<(Object, Option<String>), String> {
    if has_own_kind {
        return Ok((into_object(changed), None));
    }
    let decoded = entry.decode_tree(&changed)?;
    let mut changed = entry.completed(into_object(decoded.value));
    let Err(reason) = check_managed_fields(&changed) else { return Ok((changed, None)) };
    let from = object::metadata(before);
    let to = object::metadata_mut(&mut changed);
    object::copy_field(from.unwrap_or(&Object::new()), to, "managedFields");
    Ok((changed, Some(format!("{BAD_MANAGERS}{reason}"))))
}
