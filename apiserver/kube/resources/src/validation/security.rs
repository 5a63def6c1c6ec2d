//! Validation of security contexts.

use std::collections::HashSet;

use mainstay_machinery::feature;

use super::field_ref::{Errors, FieldRef};
use super::{common, windows};
use crate::Features;
use crate::changes::SHARED_NAMESPACE_PATH;

const MAX_ID: i64 = i32::MAX as i64;
const PROFILES: [&str; 3] = ["Localhost", "RuntimeDefault", "Unconfined"];
const MAX_PROFILE_BYTES: usize = 4095;
const MAX_SYSCTL_BYTES: usize = 253;
const SYSCTL_PATTERN: &str =
    "^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$";

fn id(field: &FieldRef<'_>, errors: &mut Errors) {
    common::within(field, 0, MAX_ID, errors);
}

/// Validates a field that names the owner of a volume's files.
#[inline]
pub(super) fn file_owner(files: &FieldRef<'_>, field: &str, errors: &mut Errors) {
    if files.value().get(field).is_some() {
        id(&files.child(field), errors);
    }
}

/// Validates the `securityContext` of a container.
pub(crate) fn container(
    field: &FieldRef<'_>,
    host_users: bool,
    errors: &mut Errors,
    features: &Features,
) {
    let privileged = field.child("privileged");
    if privileged.is_true() && !features.allow_privileged {
        errors.push(privileged.forbidden("disallowed by cluster policy"));
    }
    id(&field.child("runAsUser"), errors);
    id(&field.child("runAsGroup"), errors);
    let mount = field.child("procMount");
    common::one_of_if_set(&mount, &["Default", "Unmasked"], errors);
    if host_users && mount.text() == "Unmasked" {
        errors.push(mount.invalid("`hostUsers` must be false to use `Unmasked`"));
    }
    seccomp(&field.child("seccompProfile"), errors);
    if field.child("allowPrivilegeEscalation").is_false() {
        if field.child("privileged").is_true() {
            let detail = "cannot set `allowPrivilegeEscalation` to false and `privileged` to true";
            errors.push(field.invalid_struct("core.SecurityContext", detail));
        }
        for _ in field
            .descend(&["capabilities", "add"])
            .texts()
            .iter()
            .filter(|one| **one == "CAP_SYS_ADMIN")
        {
            let detail = "cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` CAP_SYS_ADMIN";
            errors.push(field.invalid_struct("core.SecurityContext", detail));
        }
    }
    windows::options(&field.child("windowsOptions"), errors);
    app_armor(&field.child("appArmorProfile"), errors);
}

/// Validates the `securityContext` of a pod.
pub(crate) fn pod(spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    let field_ref = spec.child("securityContext");
    for field in ["fsGroup", "runAsUser", "runAsGroup"] {
        id(&field_ref.child(field), errors);
    }
    for group in field_ref.child("supplementalGroups").items() {
        id(&group, errors);
    }
    let share = spec.child("shareProcessNamespace");
    if share.is_true() && spec.child("hostPID").is_true() {
        let detail = "ShareProcessNamespace and HostPID cannot both be enabled";
        errors.push(if features.includes(SHARED_NAMESPACE_PATH) {
            share.invalid(detail)
        } else {
            share.with_path(format!("{}.shareProcessNamespace", field_ref.path())).invalid(detail)
        });
    }
    sysctls(&field_ref.child("sysctls"), spec, errors);
    let policy = field_ref.child("fsGroupChangePolicy");
    common::one_of_if_set(&policy, &["Always", "OnRootMismatch"], errors);
    seccomp(&field_ref.child("seccompProfile"), errors);
    windows::options(&field_ref.child("windowsOptions"), errors);
    app_armor(&field_ref.child("appArmorProfile"), errors);
    let policy = field_ref.child("supplementalGroupsPolicy");
    common::one_of_if_set(&policy, &["Merge", "Strict"], errors);
    let policy = field_ref.child("seLinuxChangePolicy");
    let policies: &[&str] = if features.has(feature!(SELinuxMount)) {
        &["MountOption", "Recursive"]
    } else {
        &["Recursive"]
    };
    common::one_of_if_set(&policy, policies, errors);
}

fn is_sysctl(name: &str) -> bool {
    let fits = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    let is_segment = |segment: &str| {
        let bytes = segment.as_bytes();
        bytes.iter().all(|byte| fits(*byte) || b"-_".contains(byte))
            && bytes.first().is_some_and(|byte| fits(*byte))
            && bytes.last().is_some_and(|byte| fits(*byte))
    };
    name.len() <= MAX_SYSCTL_BYTES && name.split(['.', '/']).all(is_segment)
}

fn sysctls(field: &FieldRef<'_>, spec: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen: HashSet<&str> = HashSet::new();
    for sysctl in field.items() {
        let name = sysctl.child("name");
        let text = name.text();
        if text.is_empty() {
            errors.push(name.required(""));
        } else if !is_sysctl(text) {
            let detail = format!(
                "must have at most {MAX_SYSCTL_BYTES} characters and match regex {SYSCTL_PATTERN}"
            );
            errors.push(name.invalid_text(detail));
        } else if seen.contains(&text) {
            errors.push(name.duplicate());
        }
        seen.insert(text);
        let dotted = text.replace('/', ".");
        if spec.child("hostNetwork").is_true() && dotted.starts_with("net.") {
            errors.push(name.invalid_text("may not be specified when 'hostNetwork' is true"));
        }
        let ipc = ["kernel.shm", "kernel.msg", "fs.mqueue.", "kernel.sem"];
        if spec.child("hostIPC").is_true() && ipc.iter().any(|prefix| dotted.starts_with(prefix)) {
            errors.push(name.invalid_text("may not be specified when 'hostIPC' is true"));
        }
    }
}

fn seccomp(field: &FieldRef<'_>, errors: &mut Errors) {
    if !field.is_set() {
        return;
    }
    let kind = field.child("type");
    let profile = field.child("localhostProfile");
    match kind.text() {
        "" => errors.push(kind.required("type is required when seccompProfile is set")),
        _ => common::listed(&kind, &PROFILES, errors),
    }
    if kind.text() == "Localhost" {
        if profile.is_set() {
            common::descending_path(&profile, errors)
        } else {
            errors.push(profile.required("must be set when seccomp type is Localhost"));
        }
    } else if profile.is_set() {
        let detail = "can only be set when seccomp type is Localhost";
        let whole = field.with_path(profile.path());
        errors.push(whole.invalid_struct("core.SeccompProfile", detail));
    }
}

fn app_armor(field: &FieldRef<'_>, errors: &mut Errors) {
    if !field.is_set() {
        return;
    }
    let kind = field.child("type");
    let profile = field.child("localhostProfile");
    let needed = "must be set when AppArmor type is Localhost";
    match kind.text() {
        "Localhost" => {
            let text = profile.text();
            if text.trim() != text {
                errors.push(profile.invalid_text("must not be padded with whitespace"));
            } else if text.is_empty() {
                errors.push(profile.required(needed));
            }
            if text.len() > MAX_PROFILE_BYTES {
                errors.push(profile.too_long(MAX_PROFILE_BYTES));
            }
        }
        "RuntimeDefault" | "Unconfined" if profile.is_set() => {
            errors.push(profile.invalid("can only be set when AppArmor type is Localhost"));
        }
        "RuntimeDefault" | "Unconfined" => {}
        "" => errors.push(kind.required("type is required when appArmorProfile is set")),
        _ => errors.push(kind.unsupported(&PROFILES)),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn contexts_are_checked() {
        for (context, expected) in [
            (json!({"runAsUser": 0}), 0),
            (json!({"runAsUser": -1}), 1),
            (json!({"seccompProfile": {"type": "Localhost"}}), 1),
            (json!({"seccompProfile": {"type": "X"}}), 1),
            (json!({"seccompProfile": {"type": "RuntimeDefault"}}), 0),
            (json!({"privileged": true, "allowPrivilegeEscalation": false}), 1),
            (json!({"appArmorProfile": {"type": "Localhost", "localhostProfile": " a"}}), 1),
            (json!({"procMount": "Unmasked"}), 1),
        ] {
            let mut errors = Errors::new();
            container(&FieldRef::at("c", &context), true, &mut errors, &Features::default());
            assert_eq!(errors.len(), expected, "{context}: {errors:?}");
        }
        assert!(is_sysctl("net.ipv4.tcp_syncookies"));
        assert!(!is_sysctl("net..x"));
    }
}
