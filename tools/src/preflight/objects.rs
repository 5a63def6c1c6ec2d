//! Reads every stored object, and finds those that Mainstay would not serve as they are. An import
//! copies them all the same.

use std::collections::BTreeMap;
use std::sync::Arc;

use mainstay_encryption::compression::decompress;
use mainstay_machinery::codec::protobuf;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::schema::{GroupVersionKind, Resource, RuntimeConfig, Schema};
use mainstay_machinery::value;
use mainstay_proto::kv::RangeRequest;

use super::flags::Translation;
use super::{Finding, Severity, unknown_fields};
use crate::failure::Failure;
use crate::remote::{self, Access, Client};

const ROOT: &str = "/registry/";
const ROOT_END: &str = "/registry0";

/// What API servers keep for themselves.
const INTERNAL: [&str; 6] =
    ["health", "mainstay-release", "masterleases", "peerserverleases", "ranges", "writeclaims"];

const ENCRYPTED: &[u8] = b"k8s:enc:";

/// The first page has few keys. Later ones have as many as should fit into `PAGE_BYTES`, because
/// etcd counts all remaining keys for each.
const PAGE_KEYS_MIN: usize = 64;
const PAGE_KEYS_MAX: usize = 4096;
const PAGE_BYTES: usize = 16 << 20;

pub(super) fn check(
    endpoint: &str,
    access: &Access,
    translation: &Translation,
) -> Result<Vec<Finding>, Failure> {
    // An invalid flag is a finding already.
    let served = RuntimeConfig::parse(&translation.elements("runtime-config")).unwrap_or_default();
    let release = translation.given("emulated-version").and_then(|text| text.parse().ok());
    let release = release.unwrap_or_default();
    let gates = Gates::read(release, &translation.elements("feature-gates"));
    let gates = gates.map_or_else(|_| Gates::of(release), |(gates, _)| gates);
    let checker =
        Checker::new(&served, &gates, translation.given("encryption-provider-config").is_some());
    remote::run(endpoint, async {
        let client = Client::connect(endpoint, access).await?;
        let mut findings = read_all(&client, &checker).await?;
        let members = client.members().await?.len();
        if members > 1 {
            let detail = format!(
                "it has {members} members, and the configuration is for one. Stop them all when \
                 the import has finished, and add the other machines to Mainstay's cluster"
            );
            findings.push(Finding::new(Severity::Warning, "etcd", detail));
        }
        Ok(findings)
    })
}

/// Each page is read at the newest revision, so a compaction cannot interrupt it.
async fn read_all(client: &Client, checker: &Checker) -> Result<Vec<Finding>, Failure> {
    let mut found: BTreeMap<Difference, Vec<String>> = BTreeMap::new();
    let key = ROOT.into();
    let range_end = ROOT_END.into();
    let limit = PAGE_KEYS_MIN as i64;
    let mut request = RangeRequest { key, range_end, limit, ..RangeRequest::default() };
    let mut count = 0;
    loop {
        let page = client.range(&request).await?;
        count += page.kvs.len();
        for kv in &page.kvs {
            for difference in checker.differences(&kv.key, &kv.value) {
                found.entry(difference).or_default().push(kv.key.escape_ascii().to_string());
            }
        }
        let Some(last) = page.kvs.last().filter(|_| page.more) else { break };
        let largest = page.kvs.iter().map(|kv| kv.key.len() + kv.value.len()).max().unwrap_or(1);
        request.limit = (PAGE_BYTES / largest).clamp(PAGE_KEYS_MIN, PAGE_KEYS_MAX) as i64;
        request.key = [&last.key[..], b"\0"].concat().into();
    }
    let finding = |((severity, subject, detail), keys)| Finding { severity, subject, detail, keys };
    let total = match count {
        0 => Finding::new(Severity::Warning, "objects", format!("etcd has no key under {ROOT}")),
        _ => Finding::new(Severity::Note, "objects", format!("{count} keys were checked")),
    };
    Ok(found.into_iter().map(finding).chain([total]).collect())
}

/// A finding's severity, directory and detail.
type Difference = (Severity, String, String);

struct Checker {
    schema: &'static Schema,
    /// The versions of each built-in resource, by its directory.
    resources: BTreeMap<String, Vec<Arc<Resource>>>,
    has_encryption: bool,
}

impl Checker {
    fn new(served: &RuntimeConfig, gates: &Gates, has_encryption: bool) -> Checker {
        let schema = Schema::builtin();
        let mut resources: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for resource in
            served.resources_with(schema, gates).into_iter().filter(|resource| resource.stored)
        {
            resources.entry(resource.storage_prefix.clone()).or_default().push(resource);
        }
        Checker { schema, resources, has_encryption }
    }

    fn differences(&self, key: &[u8], value: &[u8]) -> Vec<Difference> {
        let path = String::from_utf8_lossy(key.get(ROOT.len()..).unwrap_or_default());
        let first = path.split('/').next().unwrap_or_default();
        if INTERNAL.contains(&first) {
            return Vec::new();
        }
        // A custom resource's directory is its group, which has a dot, and its plural.
        let is_group = first.contains('.');
        let levels = if is_group || first == "services" { 2 } else { 1 };
        let directory = path.split('/').take(levels).collect::<Vec<_>>().join("/");
        let warning = |detail: String| vec![(Severity::Warning, detail)];
        let found = match self.resources.get(&directory) {
            None if !is_group => warning("not served: Mainstay has no such resource".to_owned()),
            Some(versions) if !versions.iter().any(|version| version.served) => {
                warning(match versions.iter().find(|version| version.on_request) {
                    Some(row) => format!(
                        "not served without --runtime-config={}/{}=true",
                        row.group, row.version
                    ),
                    None => "not served at this --emulated-version with these --feature-gates"
                        .to_owned(),
                })
            }
            versions => match self.content(versions.map(Vec::as_slice), value) {
                Ok(found) => found,
                Err(reason) => {
                    vec![(Severity::Error, format!("unreadable, which fails lists: {reason}"))]
                }
            },
        };
        let subject = format!("{ROOT}{directory}/");
        found.into_iter().map(|(severity, detail)| (severity, subject.clone(), detail)).collect()
    }

    /// `versions` is `None` for a custom resource. Fails for a value that the server cannot read.
    fn content(
        &self,
        versions: Option<&[Arc<Resource>]>,
        value: &[u8],
    ) -> Result<Vec<(Severity, String)>, String> {
        if let Some(provider) = value.strip_prefix(ENCRYPTED) {
            if provider.starts_with(b"kms:v1:") {
                return Err("it is encrypted with KMS v1; rewrite it with v2".to_owned());
            }
            if !self.has_encryption {
                return Err("it is encrypted, and --encryption-provider-config is not set".into());
            }
            return Ok(vec![(Severity::Note, "encrypted, so not checked".to_owned())]);
        }
        let value = decompress(value).map_err(|error| error.to_string())?;
        let value = &value[..];
        if !value.starts_with(protobuf::PREFIX) {
            let object = value::decode(b"", value, 1).map_err(|_| "it is not an object")?;
            let text = |name| object.get(name).and_then(|one| one.as_str()).unwrap_or_default();
            check_kind(versions, text("apiVersion"), text("kind"))?;
            return Ok(Vec::new());
        }
        let envelope = protobuf::open(value).map_err(|error| error.to_string())?;
        let kind = check_kind(versions, &envelope.meta.api_version, &envelope.meta.kind)?;
        let type_id = self.schema.type_of_kind(&kind).ok_or("its kind is not built in")?;
        protobuf::decode_message(self.schema, type_id, envelope.raw)
            .map_err(|error| error.to_string())?;
        let lost = |field| {
            (Severity::Warning, format!("{field} is unknown: not served, and lost at an update"))
        };
        Ok(unknown_fields::find(self.schema, type_id, envelope.raw).into_iter().map(lost).collect())
    }
}

/// Fails unless a built-in resource has the kind that is stored in its directory.
fn check_kind(
    versions: Option<&[Arc<Resource>]>,
    api_version: &str,
    kind: &str,
) -> Result<GroupVersionKind, String> {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let stored =
        GroupVersionKind { group: group.into(), version: version.into(), kind: kind.into() };
    let has_it =
        |resource: &Arc<Resource>| resource.stored_as == stored || resource.gvk() == stored;
    if versions.is_some_and(|versions| !versions.iter().any(has_it)) {
        return Err(format!(
            "it is stored as {kind} in {api_version}; rewrite it through kube-apiserver, with \
             `kubectl get -o json | kubectl replace -f -`"
        ));
    }
    Ok(stored)
}

#[cfg(test)]
mod tests {
    use mainstay_machinery::release::Release;

    use super::*;

    #[test]
    fn the_advice_names_only_a_version_that_the_release_can_serve() {
        let served = RuntimeConfig::parse(&[]).unwrap();
        let checker = Checker::new(&served, &Gates::of(Release::new(34)), false);
        let advice = |key: &str| checker.differences(key.as_bytes(), b"{}").remove(0).2;
        assert!(
            advice("/registry/leasecandidates/a/b").ends_with("coordination.k8s.io/v1beta1=true")
        );
        assert!(advice("/registry/storageversionmigrations/a").contains("--emulated-version"));
    }
}
