//! Finds resources whose stored objects are encrypted although the configuration does not name them.
//! Their new objects would be written in the clear.

use std::any::Any;
use std::ops::ControlFlow;

use mainstay_encryption::config::Plan;
use mainstay_encryption::providers::ENCRYPTED;
use mainstay_machinery::schema::Schema;
use mainstay_runtime::timer;

use super::Folders;
use super::reload::Configured;
use crate::limits::{
    COVERAGE_OBJECTS, COVERAGE_PAGE_RECORDS, COVERAGE_RETRY, COVERAGE_SECRETS, LIST_CHUNK_RECORDS,
};
use crate::storage::embedded::Embedded;
use crate::storage::{Storage, StorageError, keys};

/// The key of a definition ends with the plural and the group of its resource.
const DEFINITIONS: &str = "apiextensions.k8s.io/customresourcedefinitions";

/// Checks that the configuration names every resource that has encrypted objects. Whether it can decrypt
/// them does not matter. `storage` must return values as they are stored.
///
/// It reads all objects of the embedded store, without a quorum. Of an external etcd it reads the first
/// objects of each resource, and waits for as long as that does not respond.
///
/// # Errors
/// The resource, its provider and the remedy.
pub async fn check_coverage(
    storage: &dyn Storage,
    configured: Option<&Configured>,
) -> Result<(), String> {
    let plan = configured.map(|one| one.encryption.plan()).unwrap_or_default();
    let is_plain = |group: &str, resource: &str| plan.providers(group, resource).is_none();
    let mut has_failed = false;
    loop {
        match find(storage, is_plain).await {
            Ok(None) => return Ok(()),
            Ok(Some(found)) => return Err(found.describe(configured.is_some())),
            Err(_) if std::mem::replace(&mut has_failed, true) => {}
            Err(error) => tracing::warn!(%error, "cannot look for encrypted objects, retrying"),
        }
        timer::sleep(COVERAGE_RETRY).await;
    }
}

/// Like [`check_coverage`], for the resources that a reload takes out of the configuration. It fails if the
/// storage does.
pub(super) async fn check_change(
    storage: &dyn Storage,
    old: &Plan,
    new: &Plan,
) -> Result<(), String> {
    if new.covers(old) {
        return Ok(());
    }
    let is_dropped = |group: &str, resource: &str| {
        old.providers(group, resource).is_some() && new.providers(group, resource).is_none()
    };
    let found = find(storage, is_dropped).await;
    let found = found.map_err(|error| format!("cannot look for encrypted objects: {error}"))?;
    found.map_or(Ok(()), |found| Err(found.describe(true)))
}

/// An encrypted object.
struct Found {
    /// As the configuration names it.
    resource: String,
    key: String,
    provider: String,
}

impl Found {
    fn describe(&self, has_file: bool) -> String {
        let Found { resource, key, provider } = self;
        let (cause, remedy) = if has_file {
            ("does not name that resource", "Add it to the file, with that provider")
        } else {
            ("is not set", "Set it to the file that has the key")
        };
        format!(
            "stored {resource} are encrypted by the provider {provider}, for example {key}, but \
             --encryption-provider-config {cause}, so new ones would be stored in the clear. {remedy}. \
             To stop encrypting them, see \"Turn it off\" in docs/how-to/encryption.md"
        )
    }
}

/// An encrypted object of any built-in or custom resource that is `wanted`.
async fn find(
    storage: &dyn Storage,
    wanted: impl Fn(&str, &str) -> bool,
) -> Result<Option<Found>, StorageError> {
    let mut folders = Folders::new(Schema::builtin()).0;
    let definitions = keys::directory(DEFINITIONS, "");
    scan(storage, &definitions, usize::MAX, |key, _| {
        let name = String::from_utf8_lossy(&key[definitions.len()..]);
        if let Some((plural, group)) = name.split_once('.') {
            folders.insert(format!("{group}/{plural}"), (group.to_owned(), plural.to_owned()));
        }
        ControlFlow::<()>::Continue(())
    })
    .await?;
    for (folder, (group, plural)) in folders {
        if !wanted(&group, &plural) {
            continue;
        }
        let resource = if group.is_empty() { plural } else { format!("{plural}.{group}") };
        let most = if resource == "secrets" { COVERAGE_SECRETS } else { COVERAGE_OBJECTS };
        let directory = keys::directory(&folder, "");
        let found = scan(storage, &directory, most, |key, value| match provider_of(value) {
            Some(provider) => ControlFlow::Break((String::from_utf8_lossy(key).into(), provider)),
            None => ControlFlow::Continue(()),
        });
        if let Some((key, provider)) = found.await? {
            return Ok(Some(Found { resource, key, provider }));
        }
    }
    Ok(None)
}

/// The provider, its version and the name of its key, such as `aescbc:v1:key1`, if a value is encrypted.
fn provider_of(value: &[u8]) -> Option<String> {
    const LONGEST_BYTES: usize = 200;
    let rest = value.strip_prefix(ENCRYPTED)?;
    let parts = rest[..rest.len().min(LONGEST_BYTES)].split(|byte| *byte == b':').take(3);
    Some(parts.map(|part| part.escape_ascii().to_string()).collect::<Vec<_>>().join(":"))
}

/// Visits the keys and values of a directory, a page at a time: in an external etcd, about the first `most`.
async fn scan<T>(
    storage: &dyn Storage,
    directory: &str,
    most: usize,
    mut visit: impl FnMut(&[u8], &[u8]) -> ControlFlow<T>,
) -> Result<Option<T>, StorageError> {
    let directory = directory.as_bytes();
    let embedded = storage.backend().and_then(|it| (it as &dyn Any).downcast_ref::<Embedded>());
    let mut start = directory.to_vec();
    let mut revision = 0;
    let mut seen = 0;
    while seen < most {
        let (flow, last) = if let Some(embedded) = embedded {
            let page = embedded.local_records(directory, &start, COVERAGE_PAGE_RECORDS).await?;
            let flow = page.records.iter().try_for_each(|one| visit(one.key(), &one.value()));
            (flow, page.records.last().filter(|_| page.more).map(|last| last.key().to_vec()))
        } else {
            // Neither a range of one key nor one at a given revision makes the cache load the resource.
            let limit = if revision == 0 { 1 } else { LIST_CHUNK_RECORDS };
            let (page, _) = storage.range_part([directory, &start], limit, revision, false).await?;
            revision = if revision == 0 { page.revision } else { revision };
            seen += page.items.len();
            let flow = page.items.iter().try_for_each(|one| visit(one.key(), &one.load().value));
            (flow, page.items.last().filter(|_| page.remaining > 0).map(|last| last.key().to_vec()))
        };
        match (flow, last) {
            (ControlFlow::Break(found), _) => return Ok(Some(found)),
            (_, Some(last)) => start = [&last[..], b"\0"].concat(),
            (_, None) => break,
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;
    use crate::storage::Write;
    use crate::storage::memory::Memory;

    const SEALED: &str = "k8s:enc:aescbc:v1:one:cipher:text";

    fn put(storage: &dyn Storage, key: &str, value: &'static str) {
        let key = format!("/registry/{key}").into();
        let value = Some(value.into());
        let write = Write { key, expected_revision: 0, value, ttl_seconds: 0 };
        storage.write(write).now_or_never().unwrap().unwrap();
    }

    /// A file that names these resources, and can decrypt nothing.
    fn naming(resources: &str) -> Configured {
        let file = tempfile::NamedTempFile::new().unwrap();
        let text = format!(
            "{{apiVersion: apiserver.config.k8s.io/v1, kind: EncryptionConfiguration, \
             resources: [{{resources: [{resources}], providers: [{{identity: {{}}}}]}}]}}"
        );
        std::fs::write(&file, text).unwrap();
        Configured::read(file.path(), false).unwrap()
    }

    fn check(storage: &dyn Storage, resources: Option<&str>) -> Result<(), String> {
        check_coverage(storage, resources.map(naming).as_ref()).now_or_never().unwrap()
    }

    #[test]
    fn one_encrypted_secret_among_plain_ones_needs_the_configuration() {
        let storage = Memory::default();
        (0..2 * COVERAGE_OBJECTS).for_each(|n| put(&storage, &format!("secrets/a/{n}"), "{}"));
        put(&storage, "secrets/c/s", "{}");
        // Nothing writes these here.
        put(&storage, "masterleases/a", SEALED);
        assert_eq!(check(&storage, None), Ok(()));
        put(&storage, "secrets/b/s", SEALED);
        let error = check(&storage, None).unwrap_err();
        for part in ["stored secrets", "aescbc:v1:one,", "/registry/secrets/b/s", "is not set"] {
            assert!(error.contains(part), "{error}");
        }
        assert!(check(&storage, Some("configmaps")).unwrap_err().contains("does not name"));
        for covering in ["secrets", "'*.'", "'*.*'"] {
            assert_eq!(check(&storage, Some(covering)), Ok(()));
        }
    }

    #[test]
    fn resources_have_the_names_of_the_configuration() {
        for (key, resource) in [
            ("minions/n", "nodes"),
            ("services/specs/n/s", "services"),
            ("deployments/n/d", "deployments.apps"),
            ("example.com/things/n/t", "things.example.com"),
        ] {
            let storage = Memory::default();
            put(&storage, &format!("{DEFINITIONS}/things.example.com"), "{}");
            put(&storage, key, SEALED);
            let error = check(&storage, Some("secrets")).unwrap_err();
            assert!(error.starts_with(&format!("stored {resource} are")), "{error}");
            assert_eq!(check(&storage, Some(resource)), Ok(()));
        }
    }

    #[test]
    fn a_reload_may_drop_only_resources_without_encrypted_objects() {
        let storage = Memory::default();
        put(&storage, "secrets/n/s", SEALED);
        put(&storage, "configmaps/n/c", "{}");
        for (old, new, is_allowed) in [
            ("secrets, configmaps", "secrets", true),
            ("secrets", "'*.*'", true),
            ("pods", "configmaps", true),
            ("secrets, configmaps", "configmaps", false),
            ("'*.'", "configmaps", false),
            ("'*.*'", "'*.apps'", false),
        ] {
            let plans = [old, new].map(|resources| naming(resources).encryption.plan());
            let checked = check_change(&storage, &plans[0], &plans[1]).now_or_never().unwrap();
            assert_eq!(checked.is_ok(), is_allowed, "{old} to {new}");
        }
    }
}
