//! StorageVersions (KEP-2339).

use std::collections::{HashMap, HashSet};

use mainstay_json::Value;
use mainstay_machinery::object::Object;
use mainstay_machinery::{names, object};

use crate::kind::{Kind, Protected, Status, Update};
use crate::table::cells::truncated_list;
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    name_rule: version_name,
    update: Update { needs_version: true, ..Update::DEFAULT },
    status: Status {
        validate: |new, _, _| validate_status(new),
        protected: Protected::UserMetadata,
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("internal.apiserver.k8s.io", "storageversions")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("CommonEncodingVersion", Cell::Text(&["status", "commonEncodingVersion"], "<unset>")).like("io.k8s.api.apiserverinternal.v1alpha1.StorageVersionStatus", "commonEncodingVersion"),
    Column::string("StorageVersions", Cell::Computed(storage_versions)).like("io.k8s.api.apiserverinternal.v1alpha1.StorageVersionStatus", "storageVersions"),
    AGE,
];

/// `<group>.<resource>`
fn version_name(name: &str) -> Vec<String> {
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

fn validate_status(new: &Object) -> Errors {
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
    let encoding = server.child("encodingVersion");
    let decodable = server.child("decodableVersions");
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

fn storage_versions(object: &Object) -> Value {
    const LISTED: usize = 3;
    let servers = object::list_at(object, &["status", "storageVersions"]);
    let part = |server: &Value, name: &str| server[name].as_str().unwrap_or("").to_owned();
    let texts: Vec<String> = servers
        .iter()
        .map(|server| {
            format!("{}={}", part(server, "apiServerID"), part(server, "encodingVersion"))
        })
        .collect();
    match texts.len() {
        0 => "<unset>".into(),
        count => truncated_list(texts, LISTED, ",", count).into(),
    }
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
            assert_eq!(fields(validate_status(&object)), expected, "{status}");
        }
    }
}
