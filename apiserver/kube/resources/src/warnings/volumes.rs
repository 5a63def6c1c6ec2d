//! Warnings about deprecated volume sources and overlapping file paths.

use super::templates;
use crate::validation::field_ref::FieldRef;
use crate::warnings;

pub(crate) const STORAGE_CLASS: &str = "volume.beta.kubernetes.io/storage-class";
pub(crate) const USE_CLASS_NAME: &str =
    "deprecated since v1.8; use \"storageClassName\" attribute instead";

/// Volume sources that kubelets no longer support.
const OLD_KINDS: [(&str, &str); 9] = [
    ("photonPersistentDisk", "deprecated in v1.11, non-functional in v1.16+"),
    ("gitRepo", "deprecated in v1.11, and disabled by default in v1.33+"),
    ("scaleIO", "deprecated in v1.16, non-functional in v1.22+"),
    ("flocker", "deprecated in v1.22, non-functional in v1.25+"),
    ("storageos", "deprecated in v1.22, non-functional in v1.25+"),
    ("quobyte", "deprecated in v1.22, non-functional in v1.25+"),
    ("glusterfs", "deprecated in v1.25, non-functional in v1.26+"),
    ("cephfs", "deprecated in v1.28, non-functional in v1.31+"),
    ("rbd", "deprecated in v1.28, non-functional in v1.31+"),
];

pub(crate) fn old_kind(volume: &FieldRef<'_>, kind: &str) -> Option<String> {
    volume.value().get(kind).filter(|source| !source.is_null())?;
    let (_, detail) = OLD_KINDS.iter().find(|(name, _)| *name == kind)?;
    // kube-apiserver spells this source differently in warnings.
    let describe = if kind == "storageos" { "storageOS" } else { kind };
    Some(format!("{}.{describe}: {detail}", volume.path()))
}

pub(super) fn of_pod(volumes: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for volume in volumes.items() {
        let (before, after) = OLD_KINDS.split_at(7);
        warnings.extend(before.iter().filter_map(|(kind, _)| old_kind(&volume, kind)));
        let template = volume.descend(&["ephemeral", "volumeClaimTemplate", "spec"]);
        if template.is_set() {
            warnings.extend(claim_spec(&template));
        }
        warnings.extend(after.iter().filter_map(|(kind, _)| old_kind(&volume, kind)));
    }
    warnings.extend(volumes.items().iter().flat_map(overlaps));
    warnings
}

pub(crate) fn claim_spec(spec: &FieldRef<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for amounts in ["requests", "limits"] {
        let amounts = spec.child("resources").child(amounts);
        templates::warn_of_fraction(&amounts, "storage", &mut warnings);
    }
    warnings
}

/// A file in a volume, with its source if the volume is projected.
#[derive(Clone, PartialEq)]
struct File {
    path: String,
    source: String,
}

impl File {
    fn describe(&self) -> String {
        match self.source.as_str() {
            "" => format!("{:?}", self.path),
            source => format!("{:?} ({source})", self.path),
        }
    }

    /// Whether the paths are equal or one contains the other.
    fn overlaps(&self, other: &File) -> bool {
        let is_within = |inner: &str, outer: &str| {
            inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        !self.path.is_empty()
            && !other.path.is_empty()
            && (is_within(&self.path, &other.path) || is_within(&other.path, &self.path))
    }
}

fn files(items: &FieldRef<'_>, source: &str) -> Vec<File> {
    let fields = items.items();
    let paths = fields.iter().map(|item| item.child("path").text());
    paths.map(|path| file(path, source)).collect()
}

fn file(path: &str, source: &str) -> File {
    File { path: path.trim_end_matches('/').to_owned(), source: source.to_owned() }
}

fn overlaps(volume: &FieldRef<'_>) -> Vec<String> {
    let name = volume.child("name").text();
    let warning =
        |kind: &str, what: String| format!("volume {name:?} ({kind}): overlapping paths: {what}");
    let mut warnings = Vec::new();
    for (field, title, name_field) in [
        ("configMap", "ConfigMap", "name"),
        ("secret", "Secret", "secretName"),
        ("downwardAPI", "DownwardAPI", ""),
    ] {
        let source = volume.child(field);
        if !source.is_set() {
            continue;
        }
        let kind = match name_field {
            "" => title.to_owned(),
            _ => format!("{title} {:?}", source.child(name_field).text()),
        };
        let mut seen = Vec::new();
        for what in collisions(files(&source.child("items"), ""), &mut seen) {
            warnings.push(warning(&kind, what));
        }
    }
    let mut seen = Vec::new();
    for source in volume.descend(&["projected", "sources"]).items() {
        if source.is_empty() {
            warnings.push(format!("volume {name:?} (Projected) has no sources provided"));
            continue;
        }
        for what in collisions(projected_files(&source), &mut seen) {
            warnings.push(warning("Projected", what));
        }
    }
    warnings
}

fn projected_files(source: &FieldRef<'_>) -> Vec<File> {
    for (field, title) in [("configMap", "ConfigMap"), ("secret", "Secret")] {
        let items = source.child(field).child("items");
        if items.is_set() {
            let name = source.child(field).child("name").text();
            return files(&items, &format!("{title} {name:?}"));
        }
    }
    if source.child("downwardAPI").child("items").is_set() {
        return files(&source.child("downwardAPI").child("items"), "DownwardAPI");
    }
    let token = source.child("serviceAccountToken");
    if token.is_set() {
        return vec![file(token.child("path").text(), "ServiceAccountToken")];
    }
    let bundle = source.child("clusterTrustBundle");
    if bundle.is_set() {
        let name = bundle.value()["name"].as_str().unwrap_or(bundle.child("signerName").text());
        return vec![file(bundle.child("path").text(), &format!("ClusterTrustBundle {name:?}"))];
    }
    let certificate = source.child("podCertificate");
    [
        ("certificateChainPath", "chain"),
        ("keyPath", "key"),
        ("credentialBundlePath", "credential bundle"),
    ]
    .map(|(field, what)| file(certificate.child(field).text(), &format!("PodCertificate {what}")))
    .into()
}

/// Describes the overlaps of `new` with `seen`, and adds `new` to `seen`.
fn collisions(new: Vec<File>, seen: &mut Vec<File>) -> Vec<String> {
    let mut found = Vec::new();
    for file in new {
        let others =
            seen.iter().take(warnings::COMPARED_ITEMS).filter(|other| other.overlaps(&file));
        found.extend(others.map(|other| format!("{} with {}", file.describe(), other.describe())));
        seen.push(file);
    }
    found
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn volumes_of_pods() {
        let volumes = json!([
            {"name": "a", "gitRepo": {"repository": "r"}},
            {"name": "b", "configMap": {"name": "m", "items": [{"path": "x"}, {"path": "x/y"}]}},
            {"name": "c", "projected": {"sources": [
                {},
                {"secret": {"name": "s", "items": [{"path": "token"}]}},
                {"serviceAccountToken": {"path": "token"}},
            ]}},
        ]);
        assert_eq!(
            of_pod(&FieldRef::at("spec.volumes", &volumes)),
            [
                "spec.volumes[0].gitRepo: deprecated in v1.11, and disabled by default in v1.33+",
                "volume \"b\" (ConfigMap \"m\"): overlapping paths: \"x/y\" with \"x\"",
                "volume \"c\" (Projected) has no sources provided",
                "volume \"c\" (Projected): overlapping paths: \"token\" (ServiceAccountToken) with \"token\" (Secret \"s\")",
            ]
        );
    }
}
