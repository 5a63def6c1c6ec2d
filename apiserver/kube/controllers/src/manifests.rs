//! Applies the manifests of `--manifests-dir` at the start, and each one again when its file changes.
//!
//! Every server applies its own directory, as a forced server-side apply. Nothing is ever deleted. An object
//! may need a later one, such as its namespace, so whatever fails is tried again.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

use mainstay_access::authn::User;
use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::{AuditLog, Client};
use mainstay_kube_base::config_file::manifests;
use mainstay_kube_base::webhook::Network;
use mainstay_machinery::request::options::{FieldValidation, WriteOptions};
use mainstay_runtime::{blocking, timer};

use crate::identity::Identified;
use crate::limits::{
    MANIFEST_CHECK_INTERVAL, MANIFEST_FILE_BYTES, MANIFEST_RETRY_MAX_MS, MANIFEST_RETRY_MIN_MS,
    MANIFEST_SETTLE_MS,
};
use crate::write;

const FIELD_MANAGER: &str = "mainstay-manifests";

/// What changes with a file: its inode, its length and its ctime.
type Stamp = (u64, u64, i64, i64);

/// The group, the kind, the namespace and the name of an object.
type Identity = [String; 4];

/// The files that have each object, once for each time that they have it.
type Places = BTreeMap<Identity, Vec<PathBuf>>;

/// A file as it was last read.
struct File {
    stamp: Stamp,
    objects: Vec<Identity>,
    /// The positions of its objects that are applied.
    applied: BTreeSet<usize>,
    /// Why the others are not.
    problems: BTreeSet<String>,
    pause_ms: u64,
    retry_at_ms: u64,
}

/// One object of a file.
struct Manifest {
    /// The line at which its document begins.
    line: usize,
    api_version: String,
    kind: String,
    namespace: String,
    name: String,
    json: String,
}

pub struct Manifests {
    directory: PathBuf,
    client: Identified,
    files: BTreeMap<PathBuf, File>,
    /// Why the directory cannot be listed.
    problem: Option<String>,
    /// The problems that the log has named.
    logged: BTreeSet<String>,
}

impl Manifests {
    pub fn new(
        directory: PathBuf,
        client: Rc<dyn Client>,
        network: Rc<dyn Network>,
        audit_log: Option<Rc<dyn AuditLog>>,
    ) -> Manifests {
        let client = Identified { inner: client, network, audit_log, user: User::server().into() };
        Manifests {
            directory,
            client,
            files: BTreeMap::new(),
            problem: None,
            logged: BTreeSet::new(),
        }
    }

    /// The first application. Returns when all objects are applied, or no further one has been for a while.
    pub async fn seed(&mut self) {
        let mut progressed_ms = timer::monotonic_ms();
        loop {
            if self.round().await {
                progressed_ms = timer::monotonic_ms();
            }
            let is_stuck = timer::monotonic_ms() >= progressed_ms + MANIFEST_SETTLE_MS;
            if is_stuck || self.files.values().all(|file| file.problems.is_empty()) {
                return;
            }
            timer::sleep(Duration::from_millis(MANIFEST_RETRY_MIN_MS)).await;
        }
    }

    /// Follows the directory for ever. `report` gets the paths that are not wholly applied.
    pub async fn follow(&mut self, report: impl Fn(Vec<&Path>)) {
        loop {
            let failing = self.files.iter().filter(|(_, file)| !file.problems.is_empty());
            let unlisted = self.problem.as_ref().map(|_| &self.directory);
            report(failing.map(|(path, _)| path).chain(unlisted).map(PathBuf::as_path).collect());
            self.log_problems();
            timer::sleep(timer::until_tick(MANIFEST_CHECK_INTERVAL)).await;
            self.round().await;
        }
    }

    fn log_problems(&mut self) {
        let problems = self.files.values().flat_map(|file| &file.problems).chain(&self.problem);
        let problems = BTreeSet::from_iter(problems.cloned());
        for problem in problems.difference(&self.logged) {
            tracing::error!("a manifest is not applied, and is tried again: {problem}");
        }
        self.logged = problems;
    }

    /// Applies what has changed or is due again. Returns whether any object was applied.
    async fn round(&mut self) -> bool {
        // Most servers have no manifests, and need no thread for them.
        let listed = if self.directory.exists() {
            let directory = self.directory.clone();
            blocking(move || stamps(&directory)).await
        } else {
            Ok(BTreeMap::new())
        };
        let stamps = match listed {
            Ok(stamps) => stamps,
            Err(error) => {
                self.problem = Some(format!("{}: {error}", self.directory.display()));
                return false;
            }
        };
        self.problem = None;
        self.files.retain(|path, file| stamps.get(path) == Some(&file.stamp));
        for (path, stamp) in stamps {
            if let Entry::Vacant(entry) = self.files.entry(path) {
                let file = File::new(entry.key().clone(), stamp).await;
                entry.insert(file);
            }
        }
        let now_ms = timer::monotonic_ms();
        if self.files.values().all(|file| now_ms < file.retry_at_ms) {
            return false;
        }
        let places = self.places();
        let mut has_progressed = false;
        for (path, file) in self.files.iter_mut().filter(|(_, file)| now_ms >= file.retry_at_ms) {
            has_progressed |= file.apply(path, &places, &self.client).await;
        }
        has_progressed
    }

    fn places(&self) -> Places {
        let mut places = Places::new();
        for (path, file) in &self.files {
            for object in &file.objects {
                places.entry(object.clone()).or_default().push(path.clone());
            }
        }
        places
    }
}

impl File {
    /// A file that cannot be read is reported when it is applied.
    async fn new(path: PathBuf, stamp: Stamp) -> File {
        let manifests = blocking(move || read(&path)).await.unwrap_or_default();
        File {
            stamp,
            objects: manifests.iter().map(Manifest::identity).collect(),
            applied: BTreeSet::new(),
            problems: BTreeSet::new(),
            pause_ms: 0,
            retry_at_ms: 0,
        }
    }

    /// Applies the objects that are not applied yet. Returns whether any was.
    async fn apply(&mut self, path: &Path, places: &Places, client: &dyn Client) -> bool {
        let applied_before = self.applied.len();
        let owned = path.to_owned();
        let mut problems = Vec::new();
        match blocking(move || read(&owned)).await {
            Err(problem) => problems.push(problem),
            Ok(manifests) => {
                for (position, manifest) in manifests.iter().enumerate() {
                    if self.applied.contains(&position) {
                        continue;
                    }
                    let Manifest { line, kind, name, .. } = manifest;
                    // Each application would remove the fields of the other.
                    let result = match places.get(&manifest.identity()).map(Vec::as_slice) {
                        Some([one, other, ..]) => {
                            Err(format!("it is in both {} and {}", one.display(), other.display()))
                        }
                        _ => manifest.apply(client).await,
                    };
                    match result {
                        Ok(()) => _ = self.applied.insert(position),
                        Err(reason) => {
                            problems.push(format!("{kind} {name:?} at line {line}: {reason:.2000}"))
                        }
                    }
                }
            }
        }
        self.problems =
            problems.iter().map(|problem| format!("{}: {problem}", path.display())).collect();
        self.pause_ms = (2 * self.pause_ms).clamp(MANIFEST_RETRY_MIN_MS, MANIFEST_RETRY_MAX_MS);
        if self.problems.is_empty() {
            tracing::info!(objects = self.applied.len(), "applied {}", path.display());
            self.retry_at_ms = u64::MAX;
        } else {
            self.retry_at_ms = timer::monotonic_ms() + self.pause_ms;
        }
        self.applied.len() > applied_before
    }
}

impl Manifest {
    fn of(object: &Value, line: usize) -> Result<Manifest, String> {
        let required = |value: &Value, field: &str| {
            let text = value.as_str().filter(|text| !text.is_empty());
            text.map(str::to_owned).ok_or_else(|| format!("{field} is missing, or is not text"))
        };
        let namespace = object["metadata"]["namespace"].as_str().filter(|text| !text.is_empty());
        Ok(Manifest {
            line,
            api_version: required(&object["apiVersion"], "apiVersion")?,
            kind: required(&object["kind"], "kind")?,
            namespace: namespace.unwrap_or("default").to_owned(),
            name: required(&object["metadata"]["name"], "metadata.name")?,
            json: object.to_string(),
        })
    }

    fn identity(&self) -> Identity {
        let group = self.api_version.rsplit_once('/').map_or("", |(group, _)| group);
        [group, &self.kind, &self.namespace, &self.name].map(str::to_owned)
    }

    async fn apply(&self, client: &dyn Client) -> Result<(), String> {
        let entry = client.catalog().all().into_iter().find(|entry| {
            entry.api_version == self.api_version
                && entry.resource.kind == self.kind
                && entry.resource.verbs.iter().any(|verb| verb == "patch")
        });
        let entry = entry
            .ok_or_else(|| format!("this server stores no such kind in {:?}", self.api_version))?;
        let namespace = if entry.resource.namespaced { &*self.namespace } else { "" };
        let target = Target {
            entry,
            namespace: namespace.into(),
            name: self.name.as_str().into(),
            subresource: "".into(),
        };
        let mut context = write::context(FIELD_MANAGER);
        context.options = WriteOptions {
            force: true,
            field_validation: FieldValidation::Strict,
            ..WriteOptions::default()
        };
        let applied = client.apply(&target, self.json.as_bytes(), &context).await;
        applied.map_err(|error| match error.code().as_u16() {
            // The message may quote a value, and goes to the log.
            400 | 422 | 500 if self.kind == "Secret" => {
                "it is refused; `kubectl apply --dry-run=server` shows why".to_owned()
            }
            _ => error.to_string(),
        })
    }
}

/// Editors and ConfigMap volumes keep hidden files beside the real ones.
fn stamps(directory: &Path) -> io::Result<BTreeMap<PathBuf, Stamp>> {
    let mut paths = manifests::files_in(directory)?;
    paths.retain(|path| {
        path.file_name().is_some_and(|name| !name.as_encoded_bytes().starts_with(b"."))
    });
    let stamp = |path: &Path| {
        path.metadata().map(|file| (file.ino(), file.len(), file.ctime(), file.ctime_nsec()))
    };
    // A file without metadata is reported when it is read.
    Ok(paths.into_iter().map(|path| (path.clone(), stamp(&path).unwrap_or_default())).collect())
}

/// Nothing of a file is applied unless all of it can be parsed.
fn read(path: &Path) -> Result<Vec<Manifest>, String> {
    // Opening a pipe would block.
    if !path.metadata().map_err(|error| error.to_string())?.is_file() {
        return Err("it is not a regular file".to_owned());
    }
    let text = mainstay_text::read_at_most(path, MANIFEST_FILE_BYTES)
        .map_err(|error| error.to_string())?;
    let mut found = Vec::new();
    let mut line = 1;
    for document in manifests::documents(&text) {
        let placed = |reason| format!("the document at line {line}: {reason}");
        for object in manifests::objects(document).map_err(placed)? {
            found.push(Manifest::of(&object, line).map_err(placed)?);
        }
        line += document.matches('\n').count();
    }
    Ok(found)
}
