//! Finds misspelt built-in groups and resources in configuration files. A rule that names one
//! matches nothing, so what it should protect goes unprotected.
//!
//! A built-in group has only the resources that are known here. Any other group may be a custom one,
//! with any resources, unless it has no dot or is close to a built-in one.

use super::Schema;
use crate::names::dns_subdomain;

const ANY: &str = "*";

/// Resources that files may name although the table lacks them.
const OTHER_RESOURCES: [(&str, &str); 15] = [
    // Removed from Kubernetes, and still in widely copied policies.
    ("", "minions"),
    ("auditregistration.k8s.io", "auditsinks"),
    ("admissionregistration.k8s.io", "initializerconfigurations"),
    ("batch", "scheduledjobs"),
    (
        "extensions",
        "daemonsets deployments horizontalpodautoscalers ingresses jobs networkpolicies \
         podsecuritypolicies replicasets replicationcontrollers thirdpartyresources",
    ),
    ("networking.k8s.io", "clustercidrs"),
    ("policy", "podsecuritypolicies"),
    (
        "resource.k8s.io",
        "podschedulingcontexts podschedulings resourceclaimparameters resourceclasses \
         resourceclassparameters",
    ),
    ("settings.k8s.io", "podpresets"),
    // Alpha in kube-apiserver, and not served here.
    ("lifecycle.k8s.io", "evictionrequests evictions"),
    ("scheduling.k8s.io", "compositepodgroups"),
    // Only authorized, never requested.
    ("", "groups users"),
    ("authentication.k8s.io", "groups nodes serviceaccounts uids userextras users"),
    ("certificates.k8s.io", "signers"),
    // kube-apiserver's own records.
    (
        "",
        "apiserveripinfo apiserverpeeripinfo rangeallocations serviceipallocations \
         servicenodeportallocations",
    ),
];

/// Subresources that are removed or only authorized, such as those of the kubelet's API.
const OTHER_SUBRESOURCES: &str =
    "checkpoint configz driver finalizers healthz metrics pods rollback spec stats";

/// The group of the vertical pod autoscaler, which looks like a slip for `autoscaling`.
const SIMILAR_CUSTOM_GROUP: &str = "autoscaling.k8s.io";

/// Checks a resource that a file names in any of `groups`. Each may be `*`.
///
/// # Errors
/// What is wrong, and what was probably meant.
pub fn check(groups: &[&str], resource: &str) -> Result<(), String> {
    groups.iter().try_for_each(|group| check_group(group))?;
    let problems: Option<Vec<String>> =
        groups.iter().map(|group| check_resource(group, resource).err()).collect();
    problems.and_then(|all| all.into_iter().next()).map_or(Ok(()), Err)
}

/// Like [`check`], where `RESOURCE/SUBRESOURCE` is allowed too.
///
/// # Errors
/// Those of `check`.
pub fn check_with_subresource(groups: &[&str], name: &str) -> Result<(), String> {
    let Some((resource, subresource)) = name.split_once('/') else { return check(groups, name) };
    check(groups, resource)?;
    let is_builtin = |group: &&str| match resource {
        ANY => is_builtin_group(group),
        _ => resources().any(|(own, plural)| plural == resource && [own, ANY].contains(group)),
    };
    let rows = Schema::builtin().resources().iter();
    let mut served = rows.flat_map(|row| &row.subresources).map(|one| one.name.as_str());
    let mut known = served.clone().chain(OTHER_SUBRESOURCES.split(' ')).chain([ANY]);
    if known.any(|one| one == subresource) || !groups.iter().all(is_builtin) {
        return Ok(());
    }
    let meant = nearest(subresource, served.clone(), 2)
        .or_else(|| served.find(|one| subresource.starts_with(one)));
    let meant = meant.map(|meant| format!("\"{resource}/{meant}\""));
    Err(advise(format!("there is no subresource {name:?}"), meant))
}

/// The closest of the `known` words, if it is at most `edits` away. Case does not count.
pub fn nearest<'a>(
    word: &str,
    known: impl IntoIterator<Item = &'a str>,
    edits: usize,
) -> Option<&'a str> {
    let word = word.to_lowercase();
    let distances =
        known.into_iter().map(|one| (strsim::osa_distance(&word, &one.to_lowercase()), one));
    distances.min().filter(|(distance, _)| *distance <= edits).map(|(_, one)| one)
}

/// The groups and plurals of all releases, beginning with the table's.
fn resources() -> impl Iterator<Item = (&'static str, &'static str)> {
    let rows = Schema::builtin().resources().iter();
    let others = OTHER_RESOURCES
        .into_iter()
        .flat_map(|(group, plurals)| plurals.split(' ').map(move |plural| (group, plural)));
    rows.map(|row| (row.group.as_str(), row.plural.as_str())).chain(others)
}

fn is_builtin_group(group: &str) -> bool {
    resources().any(|(own, _)| own == group)
}

fn check_group(group: &str) -> Result<(), String> {
    if [ANY, SIMILAR_CUSTOM_GROUP].contains(&group) || is_builtin_group(group) {
        return Ok(());
    }
    let may_be_custom = group.contains('.') && dns_subdomain(group).is_empty();
    // Two edits can turn `k8s.io` into somebody else's domain, such as `x-k8s.io`.
    let edits = if may_be_custom && !group.ends_with(".k8s.io") { 1 } else { 2 };
    let named = resources().map(|(own, _)| own).filter(|own| !own.is_empty());
    match shortened_group(group).or_else(|| nearest(group, named, edits)) {
        None if may_be_custom => Ok(()),
        meant => Err(advise(format!("there is no API group {group:?}"), meant.map(describe))),
    }
}

/// The built-in group that this one is apart from a version or a missing or added suffix, as in `apps/v1`,
/// `rbac.authorization`, `batch.k8s.io` and `core`.
fn shortened_group(group: &str) -> Option<&'static str> {
    let is_version = |label: &str| {
        label.strip_prefix('v').is_some_and(|rest| rest.starts_with(|it: char| it.is_ascii_digit()))
    };
    let labels: Vec<&str> = group
        .split(['.', '/'])
        .filter(|label| !["core", "k8s", "kubernetes", "io"].contains(label) && !is_version(label))
        .collect();
    // The core group is the first, and so the one without labels.
    let mut groups = resources().map(|(own, _)| own);
    groups.find(|own| own.split('.').take(labels.len()).eq(labels.iter().copied()))
}

fn check_resource(group: &str, resource: &str) -> Result<(), String> {
    if resource == ANY
        || resources().any(|(own, plural)| plural == resource && [own, ANY].contains(&group))
    {
        return Ok(());
    }
    let lower = resource.to_lowercase();
    let is_valid = dns_subdomain(resource).is_empty() && !resource.contains('.');
    let problem = format!("there is no resource {resource:?} in {}", describe(group));
    if group != ANY && !is_builtin_group(group) {
        let meant = (lower != resource).then(|| format!("{lower:?}"));
        return if is_valid { Ok(()) } else { Err(advise(problem, meant)) };
    }
    // In any group, a name that is merely similar may be a custom resource.
    let name = lower.split(['.', '/']).next().unwrap_or_default();
    let mut rows = Schema::builtin().resources().iter();
    let by_name = rows.find(|row| {
        row.plural == name
            || row.singular == name
            || (group != ANY && row.short_names.iter().any(|short| short == name))
    });
    if group == ANY && is_valid && by_name.is_none() {
        return Ok(());
    }
    let plurals = resources().map(|(_, plural)| plural);
    let plural = by_name.map(|row| row.plural.as_str()).or_else(|| nearest(name, plurals, 2));
    let homes = resources().filter(|(_, own)| Some(*own) == plural);
    let meant = homes.min_by_key(|(own, _)| *own != group).map(|(own, plural)| {
        if own == group {
            format!("{plural:?}")
        } else {
            format!("{plural:?} in {}", describe(own))
        }
    });
    Err(advise(problem, meant))
}

fn describe(group: &str) -> String {
    match group {
        "" => "the core group, whose name is empty".to_owned(),
        ANY => "any group".to_owned(),
        group => format!("the group {group:?}"),
    }
}

fn advise(problem: String, meant: Option<String>) -> String {
    match meant {
        Some(meant) => format!("{problem}; did you mean {meant}?"),
        None => format!("{problem}; `kubectl api-resources` lists the names"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_resources_of_the_table_are_accepted() {
        for row in Schema::builtin().resources() {
            for group in [row.group.as_str(), ANY] {
                assert_eq!(check(&[group], &row.plural), Ok(()));
                for subresource in &row.subresources {
                    let name = format!("{}/{}", row.plural, subresource.name);
                    assert_eq!(check_with_subresource(&[group], &name), Ok(()));
                }
            }
        }
    }

    #[test]
    fn custom_removed_and_wildcard_names_are_accepted() {
        for (group, name) in [
            ("", "*"),
            ("", "*/status"),
            ("", "pods/*"),
            ("", "nodes/metrics"),
            ("", "users"),
            ("*", "*/*"),
            ("*", "routes"),
            ("*", "*/console"),
            ("extensions", "deployments/rollback"),
            ("policy", "podsecuritypolicies"),
            ("settings.k8s.io", "*"),
            ("metrics.k8s.io", "pods"),
            ("example.com", "secret"),
            ("example.com", "pods/logs"),
            ("autoscaling.k8s.io", "verticalpodautoscalers"),
            ("app.k8s.io", "applications"),
            ("migration.k8s.io", "storageversionmigrations"),
            ("scheduling.x-k8s.io", "podgroups"),
            ("gateway.networking.k8s.io", "gateways"),
            ("policy.networking.k8s.io", "adminnetworkpolicies"),
            ("snapshot.storage.k8s.io", "volumesnapshots"),
            ("networking.gke.io", "managedcertificates"),
            ("apps.openshift.io", "deploymentconfigs"),
            ("cert-manager.io", "certificates"),
        ] {
            assert_eq!(check_with_subresource(&[group], name), Ok(()), "{group} {name}");
        }
        assert_eq!(check(&["", "apps"], "deployments"), Ok(()));
    }

    #[test]
    fn slips_get_the_name_that_was_meant() {
        const RBAC: &str = "mean the group \"rbac.authorization.k8s.io\"";
        for (group, name, expected) in [
            ("", "secret", "mean \"secrets\"?"),
            ("", "Secrets", "mean \"secrets\"?"),
            ("", "secerts", "mean \"secrets\"?"),
            ("", "secrets.v1", "mean \"secrets\"?"),
            ("", "cm", "mean \"configmaps\"?"),
            ("", "deployments", "mean \"deployments\" in the group \"apps\""),
            ("", "tokenreviews", "in the group \"authentication.k8s.io\""),
            ("", "widgets", "kubectl api-resources"),
            ("*", "secret", "mean \"secrets\" in the core group"),
            ("apps", "deployment", "mean \"deployments\"?"),
            ("apps", "secrets", "mean \"secrets\" in the core group"),
            ("events.k8s.io", "event", "mean \"events\"?"),
            ("example.com", "Widgets", "mean \"widgets\"?"),
            ("v1", "secrets", "mean the core group"),
            ("core", "secrets", "mean the core group"),
            ("app", "*", "mean the group \"apps\""),
            ("apps/v1", "*", "mean the group \"apps\""),
            ("v1.apps", "*", "mean the group \"apps\""),
            ("batch.k8s.io", "jobs", "mean the group \"batch\""),
            ("rbac", "*", RBAC),
            ("rbac.authorization", "*", RBAC),
            ("rbac.authorisation.k8s.io", "*", RBAC),
            ("rbac.authorization.k8.io", "*", RBAC),
            ("", "pods/logs", "mean \"pods/log\""),
            ("", "*/stauts", "mean \"*/status\""),
            ("", "serviceaccounts/tokenrequest", "mean \"serviceaccounts/token\""),
        ] {
            let error = check_with_subresource(&[group], name).expect_err(name);
            assert!(error.contains(expected), "{group} {name}: {error}");
        }
        assert!(check(&[""], "pods/log").unwrap_err().contains("mean \"pods\"?"));
        assert!(check(&["", "app"], "pods").is_err());
        assert!(check(&["", "apps"], "jobs").is_err());
    }
}
