//! Validation of StorageVersions (KEP-2339) and StorageVersionMigrations (KEP-4192).

use std::collections::{HashMap, HashSet};

use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use crate::validation::field_ref::{Errors, FieldRef};
use crate::validation::{common, statuses};

/// `<group>.<resource>`
pub(super) fn version_name(name: &str) -> Vec<String> {
    let Some((group, resource)) = name.rsplit_once('.') else {
        return vec!["name must be in the form of <group>.<resource>".to_owned()];
    };
    let of_group = names::dns_subdomain(group).into_iter();
    let of_resource = names::dns_1035_label(resource).into_iter();
    of_group
        .map(|detail| format!("the group segment {detail}"))
        .chain(of_resource.map(|detail| format!("the resource segment {detail}")))
        .collect()
}

pub(super) fn version_status(new: &Object) -> Errors {
    let mut errors = Errors::new();
    let status = FieldRef::of(new, "status");
    let servers = status.child("storageVersions").items();
    let mut seen: HashSet<&str> = HashSet::new();
    for server in &servers {
        let id = server.child("apiServerID");
        if !seen.insert(id.text()) {
            errors.push(id.duplicate());
        }
        versions_of_server(server, &mut errors);
    }
    common_version(&status, &servers, &mut errors);
    conditions(&status, &mut errors);
    errors
}

fn versions_of_server(server: &FieldRef<'_>, errors: &mut Errors) {
    common::named(&server.child("apiServerID"), names::dns_subdomain, errors);
    let (encoding, decodable) =
        (server.child("encodingVersion"), server.child("decodableVersions"));
    api_version(&encoding, errors);
    decodable.items().iter().for_each(|version| api_version(version, errors));
    let readable = decodable.texts();
    if !readable.contains(&encoding.text()) {
        let detail = format!("decodableVersions must include encodingVersion {}", encoding.text());
        errors.push(decodable.invalid(detail));
    }
    for served in server.child("servedVersions").items() {
        api_version(&served, errors);
        if !readable.contains(&served.text()) {
            errors.push(served.invalid(format!(
                "individual served version : {} must be included in decodableVersions : [{}]",
                served.text(),
                readable.join(" ")
            )));
        }
    }
}

/// Validates an API version such as `v1` or `apps/v1`.
fn api_version(field: &FieldRef<'_>, errors: &mut Errors) {
    const EMPTY: &str = "must be non-empty";
    const FORM: &str = "an apiVersion is a DNS-1035 label, which must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?') with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyVersion')";
    let parts: Vec<&str> = field.text().split('/').collect();
    let (group, version) = match parts[..] {
        [version] => (None, version),
        [group, version] => (Some(group), version),
        _ => return errors.push(field.invalid(FORM)),
    };
    let checked = |text: &str, rule: names::NameRule| match text {
        "" => vec![EMPTY.to_owned()],
        text => rule(text),
    };
    let of_group = group.map(|group| checked(group, names::dns_subdomain)).unwrap_or_default();
    let of_group = of_group.into_iter().map(|detail| format!("group part: {detail}"));
    let of_version = checked(version, names::dns_1035_label).into_iter();
    let all: Vec<String> =
        of_group.chain(of_version.map(|detail| format!("version part: {detail}"))).collect();
    if !all.is_empty() {
        errors.push(field.invalid_text(all.join(",")));
    }
}

/// `commonEncodingVersion` must be set exactly when all servers use the same encoding version.
fn common_version(status: &FieldRef<'_>, servers: &[FieldRef<'_>], errors: &mut Errors) {
    let versions: Vec<&str> =
        servers.iter().map(|server| server.child("encodingVersion").text()).collect();
    let shared = versions.first().filter(|first| versions.iter().all(|one| one == *first));
    let reported = status.child("commonEncodingVersion");
    let detail = match (shared, reported.is_set()) {
        (None, true) => "should be nil if servers do not agree on the same encoding version, or if there is no server reporting the supported versions yet".to_owned(),
        (Some(shared), false) => format!("the common encoding version is {shared}"),
        (Some(shared), true) if *shared != reported.text() => {
            format!("the actual common encoding version is {shared}")
        }
        _ => return,
    };
    errors.push(reported.invalid(detail));
}

fn conditions(status: &FieldRef<'_>, errors: &mut Errors) {
    let conditions = status.child("conditions").items();
    let mut first_of: HashMap<&str, usize> = HashMap::new();
    for (index, condition) in conditions.iter().enumerate() {
        // kube-apiserver omits the list's name from this path.
        let child = |name: &str| condition.child(name).with_path(format!("status[{index}].{name}"));
        let kind = child("type");
        let first = *first_of.entry(kind.text()).or_insert(index);
        if first != index {
            let detail = format!(
                "the type of the condition is not unique, it also appears in conditions[{first}]"
            );
            errors.push(kind.invalid_text(detail));
        }

        common::named(&kind, names::qualified_name, errors);
        common::named(&child("status"), names::qualified_name, errors);
        common::required(&child("reason"), errors);
        common::required(&child("message"), errors);
    }
}

pub(super) fn migration(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let about = FieldRef::of(object, "spec").child("resource");
    let (group, resource) = (about.child("group"), about.child("resource"));
    match resource.is_empty() {
        true => errors.push(resource.required("resource is required to be set")),
        false => joined(&resource, names::dns_1035_label, &mut errors),
    }
    if !group.is_empty() {
        joined(&group, names::dns_subdomain, &mut errors);
    }
    errors
}

/// Reports all problems with a name in one error.
fn joined(field: &FieldRef<'_>, rule: names::NameRule, errors: &mut Errors) {
    let detail = rule(field.text());
    if !detail.is_empty() {
        errors.push(field.invalid_text(detail.join(",")));
    }
}

pub(super) fn migration_status(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| FieldRef::of(object, "status"));
    let version = now.child("resourceVersion");
    if !version.is_empty() && !is_version(version.text()) {
        let detail = format!("resource version is not well formed: {}", version.text());
        errors.push(version.invalid(detail));
    }
    let conditions = now.child("conditions");
    statuses::conditions(&conditions, &mut errors);
    let known = before.child("resourceVersion");
    if !known.is_empty() && known.text() != version.text() {
        errors.push(version.invalid_text(common::IMMUTABLE));
    }
    let has = |status: &FieldRef<'_>, kind: &str| {
        let all = status.child("conditions").items();
        all.iter()
            .any(|one| one.child("type").text() == kind && one.child("status").text() == "True")
    };
    let mut wrong =
        |detail: &str| errors.push(conditions.invalid_struct("[]metav1.Condition", detail));
    if has(&now, "Succeeded") && has(&now, "Failed") {
        wrong("Both success and failed conditions cannot be true at the same time");
    }
    if has(&before, "Succeeded") && !has(&now, "Succeeded") {
        wrong("Success condition cannot be set to false once it is true");
    }
    if has(&before, "Failed") && !has(&now, "Failed") {
        wrong("Failed condition cannot be set to false once it is true");
    }
    errors
}

fn is_version(text: &str) -> bool {
    !text.starts_with('0') && text.bytes().all(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    fn fields(errors: Errors) -> Vec<String> {
        errors.into_iter().map(|error| error.field).collect()
    }

    #[test]
    fn storage_version_status_is_validated() {
        let server = |id: &str, encoding: &str| json!({"apiServerID": id, "encodingVersion": encoding, "decodableVersions": [encoding]});
        for (status, expected) in [
            (
                json!({"storageVersions": [server("a", "v1")], "commonEncodingVersion": "v1"}),
                &[][..],
            ),
            (json!({"storageVersions": [server("a", "v1")]}), &["status.commonEncodingVersion"]),
            (json!({"storageVersions": [server("a", "v1"), server("b", "apps/v2")]}), &[]),
            (
                json!({"storageVersions": [server("a", "a/b/c")], "commonEncodingVersion": "a/b/c"}),
                &[
                    "status.storageVersions[0].encodingVersion",
                    "status.storageVersions[0].decodableVersions[0]",
                ],
            ),
            (
                json!({"conditions": [{"type": "A", "status": "True"}]}),
                &["status[0].reason", "status[0].message"],
            ),
        ] {
            let object = into_object(json!({"status": status}));
            assert_eq!(fields(version_status(&object)), expected, "{status}");
        }
    }

    #[test]
    fn a_migration_that_has_ended_stays_so() {
        let with = |kind: &str, version: &str| {
            let condition = json!({"type": kind, "status": "True", "reason": "R", "lastTransitionTime": "2024-01-01T00:00:00Z"});
            into_object(json!({"status": {"resourceVersion": version, "conditions": [condition]}}))
        };
        assert!(fields(migration_status(&with("Succeeded", "5"), &Object::new())).is_empty());
        assert_eq!(
            fields(migration_status(&with("Running", "x"), &with("Failed", "5"))),
            ["status.resourceVersion", "status.resourceVersion", "status.conditions"]
        );
    }
}
