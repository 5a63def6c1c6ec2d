//! Validation of the fields that depend on a pod's operating system.

use mainstay_machinery::names;

use super::containers::all_containers;
use super::field_ref::{Errors, FieldRef};
use crate::Features;

const NOT_FOR_WINDOWS: &str = "cannot be set for a windows pod";
/// Pod-level fields that Windows pods cannot set, in the order of validation.
const OF_PODS: [&str; 15] = [
    "securityContext.appArmorProfile",
    "securityContext.seLinuxOptions",
    "hostUsers",
    "hostPID",
    "hostIPC",
    "securityContext.seccompProfile",
    "securityContext.fsGroup",
    "securityContext.fsGroupChangePolicy",
    "securityContext.sysctls",
    "shareProcessNamespace",
    "securityContext.runAsUser",
    "securityContext.runAsGroup",
    "securityContext.supplementalGroups",
    "securityContext.supplementalGroupsPolicy",
    "securityContext.seLinuxChangePolicy",
];
const OF_CONTAINERS: [&str; 10] = [
    "appArmorProfile",
    "seLinuxOptions",
    "seccompProfile",
    "capabilities",
    "readOnlyRootFilesystem",
    "privileged",
    "allowPrivilegeEscalation",
    "procMount",
    "runAsUser",
    "runAsGroup",
];
const MAX_SPEC_BYTES: usize = 64 * 1024;
const MAX_DOMAIN_BYTES: usize = 255;
const MAX_USER_BYTES: usize = 104;

/// Refuses the fields that a pod for `os` cannot set.
pub(crate) fn system(spec: &FieldRef<'_>, os: &str, errors: &mut Errors) {
    if os == "linux" {
        let detail = "windows options cannot be set for a linux pod";
        for owner in [vec![spec.clone()], all_containers(spec)].concat() {
            let options = owner.descend(&["securityContext", "windowsOptions"]);
            if options.is_set() {
                errors.push(options.forbidden(detail));
            }
        }
        return;
    }
    for path in OF_PODS {
        let field_ref = spec.descend(&path.split('.').collect::<Vec<_>>());
        let is_unset_flag = path.starts_with("host") && path != "hostUsers" && !field_ref.is_true();
        let is_empty_list = path.ends_with("sysctls") && field_ref.is_empty();
        if field_ref.is_set() && !is_unset_flag && !is_empty_list {
            errors.push(field_ref.forbidden(NOT_FOR_WINDOWS));
        }
    }
    for container in all_containers(spec) {
        for field in OF_CONTAINERS {
            let field_ref = container.descend(&["securityContext", field]);
            if field_ref.is_set() {
                errors.push(field_ref.forbidden(NOT_FOR_WINDOWS));
            }
        }
    }
}

/// Validates the `windowsOptions` of a security context.
pub(crate) fn options(field: &FieldRef<'_>, errors: &mut Errors) {
    let [name, text, user] = ["gmsaCredentialSpecName", "gmsaCredentialSpec", "runAsUserName"]
        .map(|own| field.child(own));
    if name.is_set() {
        errors.extend(
            names::dns_subdomain(name.text()).into_iter().map(|detail| name.invalid(detail)),
        );
    }
    if text.is_set() && text.is_empty() {
        errors.push(text.invalid("gmsaCredentialSpec cannot be an empty string"));
    } else if text.text().len() > MAX_SPEC_BYTES {
        errors.push(text.invalid("gmsaCredentialSpec size must be under 64 KiB"));
    }
    if user.is_set() {
        for detail in user_name_problems(user.text()) {
            errors.push(user.invalid(format!("runAsUserName{detail}")));
        }
    }
}

fn user_name_problems(name: &str) -> Vec<String> {
    if name.is_empty() {
        return vec![" cannot be an empty string".to_owned()];
    }
    if name.contains(|character: char| character.is_ascii_control()) {
        return vec![" cannot contain control characters".to_owned()];
    }
    if name.matches('\\').count() > 1 {
        return vec![" cannot contain more than one backslash".to_owned()];
    }
    let (domain, user) = name.split_once('\\').map_or((None, name), |(a, b)| (Some(a), b));
    let mut problems = Vec::new();
    if domain.is_some_and(|domain| domain.len() > MAX_DOMAIN_BYTES) {
        problems.push("'s Domain length must be under 256 characters".to_owned());
    }
    if domain.is_some_and(|domain| !is_net_bios_name(domain) && !is_domain(domain)) {
        problems.push("'s Domain doesn't match the NetBios nor the DNS format".to_owned());
    }
    if user.is_empty() {
        problems.push("'s User cannot be empty".to_owned());
    } else if user.len() > MAX_USER_BYTES {
        problems
            .push(format!("'s User length must not be longer than {MAX_USER_BYTES} characters"));
    }
    if !user.is_empty() && user.chars().all(|character| matches!(character, '.' | ' ')) {
        problems.push("'s User cannot contain only periods or spaces".to_owned());
    }
    if user
        .contains(['"', '/', '\\', ':', ';', '|', '=', ',', '+', '*', '?', '<', '>', '@', '[', ']'])
    {
        let detail = "'s User cannot contain the following characters: \"/\\:;|=,+*?<>@[]";
        problems.push(detail.to_owned());
    }
    problems
}

fn is_net_bios_name(name: &str) -> bool {
    let bad = ['\\', '/', ':', '*', '?', '"', '<', '>', '|'];
    (1..=15).contains(&name.chars().count()) && !name.contains(bad) && !name.starts_with('.')
}

fn is_domain(name: &str) -> bool {
    name.split('.').all(|label| names::dns_label(&label.to_lowercase()).is_empty())
}

/// Either all containers are host process containers or none is.
pub(crate) fn host_processes(spec: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    const HOST_PROCESS: [&str; 3] = ["securityContext", "windowsOptions", "hostProcess"];
    let whole = spec.descend(&HOST_PROCESS);
    let containers = all_containers(spec);
    let mut count = 0;
    for own in containers.iter().map(|container| container.descend(&HOST_PROCESS)) {
        if whole.is_set() && own.is_set() && own.value() != whole.value() {
            let detail = format!(
                "pod hostProcess value must be identical if both are specified, was {}",
                whole.value()
            );
            errors.push(own.invalid(detail));
        }
        count += usize::from(if own.is_set() { own.is_true() } else { whole.is_true() });
    }
    if count == 0 {
        return;
    }
    if count != containers.len() {
        let detail = "If pod contains any hostProcess containers then all containers must be HostProcess containers";
        errors.push(spec.invalid_as("", detail));
    }
    if !spec.child("hostNetwork").is_true() {
        let detail = "hostNetwork must be true if pod contains any hostProcess containers";
        errors.push(spec.child("hostNetwork").invalid_as(false, detail));
    }
    if !features.allow_privileged {
        errors.push(spec.forbidden("hostProcess containers are disallowed by cluster policy"));
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn names_of_users() {
        for (name, expected) in [
            ("ContainerUser", 0),
            (r"NT AUTHORITY\SYSTEM", 0),
            (r"corp.example\me", 0),
            ("", 1),
            (r"a\b\c", 1),
            (r"a\", 1),
            ("a:b", 1),
            (". .", 1),
        ] {
            assert_eq!(user_name_problems(name).len(), expected, "{name}");
        }
    }

    #[test]
    fn pods_for_one_system() {
        let context = json!({"runAsUser": 1, "windowsOptions": {"hostProcess": true}});
        let spec = json!({"hostPID": false, "containers": [{"securityContext": context}]});
        let spec = FieldRef::at("spec", &spec);
        for (os, expected) in [
            ("linux", "spec.containers[0].securityContext.windowsOptions"),
            ("windows", "spec.containers[0].securityContext.runAsUser"),
        ] {
            let mut errors = Errors::new();
            system(&spec, os, &mut errors);
            let fields: Vec<String> = errors.into_iter().map(|error| error.field).collect();
            assert_eq!(fields, [expected], "{os}");
        }
        let mut errors = Errors::new();
        host_processes(
            &spec,
            &mut errors,
            &Features { allow_privileged: false, ..Features::default() },
        );
        let fields: Vec<String> = errors.into_iter().map(|error| error.field).collect();
        assert_eq!(fields, ["spec.hostNetwork", "spec"]);
    }
}
