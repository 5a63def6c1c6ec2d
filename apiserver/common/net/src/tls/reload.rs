//! Reloads certificates, keys and revocation lists when their files change.
//!
//! Each handshake asks for the current configuration, and at most once per second one of them
//! checks the files. Established connections keep their session; `verdict` verifies their clients again.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use mainstay_request::{Lock, LockGuard};
use mainstay_runtime::timer;
use rustls::ServerConfig;

use super::config::{DeferredConfig, Material, Rules, server_config};
use super::named::Named;
use super::policy::Curve;
use super::{TlsError, limits};

/// How often this process has replaced its own certificates.
static REPLACEMENTS: AtomicU64 = AtomicU64::new(0);

/// Makes every listener and client read its files at its next use. Call it when they are complete.
pub fn reload_all() {
    REPLACEMENTS.fetch_add(1, Ordering::Release);
}

/// A number that [`reload_all`] changes.
pub(crate) fn replacements() -> u64 {
    REPLACEMENTS.load(Ordering::Acquire)
}

/// The paths of a listener's [`Material`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Files {
    pub certificate: PathBuf,
    pub key: PathBuf,
    pub named: Vec<NamedFiles>,
    pub client_authorities: Vec<PathBuf>,
    pub revoked: Option<PathBuf>,
}

/// The paths of a [`Named`] certificate, and its names.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NamedFiles {
    pub certificate: PathBuf,
    pub key: PathBuf,
    pub names: Vec<String>,
}

impl NamedFiles {
    fn read(&self) -> Result<Named, TlsError> {
        let certificate = read(&self.certificate)?;
        let key = read(&self.key)?;
        Ok(Named { certificate, key, names: self.names.clone() })
    }
}

impl Files {
    fn all(&self) -> impl Iterator<Item = &Path> {
        let named = self.named.iter().flat_map(|one| [&one.certificate, &one.key]);
        [&self.certificate, &self.key]
            .into_iter()
            .chain(named)
            .chain(&self.client_authorities)
            .chain(&self.revoked)
            .map(PathBuf::as_path)
    }

    fn read(&self) -> Result<Material, TlsError> {
        Ok(Material {
            certificate: read(&self.certificate)?,
            key: read(&self.key)?,
            named: self.named.iter().map(NamedFiles::read).collect::<Result<_, _>>()?,
            client_authorities: self
                .client_authorities
                .iter()
                .map(|path| read(path))
                .collect::<Result<_, _>>()?,
            revoked: self.revoked.as_deref().map(read).transpose()?,
        })
    }
}

fn read(path: &Path) -> Result<Vec<u8>, TlsError> {
    mainstay_text::read_ascii(path)
        .map(String::into_bytes)
        .map_err(|error| TlsError::File { path: path.to_owned(), error })
}

/// File metadata that reveals a change without reading the content.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Stamp {
    /// Device, inode and length; `None` if the file is missing.
    file: Option<(u64, u64, u64)>,
    /// The mtime, which a writer can set.
    written: Option<SystemTime>,
    /// The ctime, which a writer cannot set and which also covers permissions and renames.
    changed: Option<SystemTime>,
}

impl Stamp {
    fn of(path: &Path) -> Stamp {
        // Follow symbolic links, which is how Kubernetes updates a mounted Secret.
        let found = fs::metadata(path).ok();
        Stamp {
            file: found.as_ref().map(|file| (file.dev(), file.ino(), file.len())),
            written: found.as_ref().and_then(|file| file.modified().ok()),
            changed: found.as_ref().and_then(changed),
        }
    }

    /// Whether the file is so new that another write might not change its timestamps.
    fn is_fresh(&self, now: SystemTime) -> bool {
        [self.written, self.changed].into_iter().any(|time| {
            let age = time.and_then(|time| now.duration_since(time).ok());
            age.is_none_or(|age| age < limits::FILE_TIME_GRAIN)
        })
    }
}

fn changed(file: &fs::Metadata) -> Option<SystemTime> {
    let seconds = Duration::from_secs(u64::try_from(file.ctime()).ok()?);
    let rest = Duration::from_nanos(u64::try_from(file.ctime_nsec()).ok()?);
    SystemTime::UNIX_EPOCH.checked_add(seconds + rest)
}

/// Builds a configuration from the files' content.
pub(crate) type Make<C> = fn(&Material, &Rules) -> Result<Arc<C>, TlsError>;

type MakeWithCurves<C> = fn(&Material, &Rules, &[Curve]) -> Result<Arc<C>, TlsError>;

#[derive(Debug)]
enum Builder<C> {
    AllCurves(Make<C>),
    Curves(MakeWithCurves<C>, Vec<Curve>),
}

impl<C> Builder<C> {
    fn build(&self, material: &Material, rules: &Rules) -> Result<Arc<C>, TlsError> {
        match self {
            Builder::AllCurves(make) => make(material, rules),
            Builder::Curves(make, curves) => make(material, rules, curves),
        }
    }
}

/// A TLS configuration that follows its files.
#[derive(Debug)]
pub struct Reloading<C = ServerConfig> {
    /// The listener's name, for log messages.
    listener: &'static str,
    files: Files,
    rules: Rules,
    builder: Builder<C>,
    state: Lock<State<C>>,
}

#[derive(Debug)]
struct State<C> {
    config: Arc<C>,
    /// The content last read, usable or not; `None` after a read error.
    material: Option<Material>,
    /// Content read while a writer may still have been active: half of a CA bundle or revocation
    /// list is itself valid.
    candidate: Option<Material>,
    stamps: Vec<Stamp>,
    /// A file was very new or unreadable, so the next check rereads all of them.
    unsettled: bool,
    checked_at_ms: u64,
    replacements: u64,
    /// The last logged error, which is not logged again.
    logged_error: Option<String>,
}

impl Reloading {
    /// Loads a server configuration.
    pub fn new(
        listener: &'static str,
        files: Files,
        rules: Rules,
    ) -> Result<Arc<Reloading>, TlsError> {
        Reloading::made_by(server_config, listener, files, rules)
    }
}

impl Reloading<DeferredConfig> {
    /// Loads a [`DeferredConfig`] whose key exchange uses only `curves`, unless that is empty.
    pub fn with_curves(
        listener: &'static str,
        files: Files,
        rules: Rules,
        curves: Vec<Curve>,
    ) -> Result<Arc<Reloading<DeferredConfig>>, TlsError> {
        Reloading::load(
            Builder::Curves(DeferredConfig::with_curves, curves),
            listener,
            files,
            rules,
        )
    }
}

impl<C> Reloading<C> {
    /// Loads a configuration with `make`.
    pub fn made_by(
        make: Make<C>,
        listener: &'static str,
        files: Files,
        rules: Rules,
    ) -> Result<Arc<Reloading<C>>, TlsError> {
        Reloading::load(Builder::AllCurves(make), listener, files, rules)
    }

    fn load(
        builder: Builder<C>,
        listener: &'static str,
        files: Files,
        rules: Rules,
    ) -> Result<Arc<Reloading<C>>, TlsError> {
        let replacements = replacements();
        let stamps: Vec<Stamp> = files.all().map(Stamp::of).collect();
        let material = files.read()?;
        let state = State {
            config: builder.build(&material, &rules)?,
            material: Some(material),
            candidate: None,
            stamps,
            unsettled: true,
            checked_at_ms: timer::monotonic_ms(),
            replacements,
            logged_error: None,
        };
        Ok(Arc::new(Reloading { listener, files, rules, builder, state: Lock::new(state) }))
    }

    /// The configuration for a new handshake.
    pub fn current(&self) -> Arc<C> {
        self.at(timer::monotonic_ms(), timer::wall_clock())
    }

    fn at(&self, now_ms: u64, now: SystemTime) -> Arc<C> {
        let mut state = self.lock();
        let latest = replacements();
        let are_complete = std::mem::replace(&mut state.replacements, latest) != latest;
        if are_complete
            || now_ms.saturating_sub(state.checked_at_ms) >= limits::FILE_CHECK_INTERVAL_MS
        {
            state.checked_at_ms = now_ms;
            self.check_files(&mut state, now, are_complete);
        }
        state.config.clone()
    }

    fn lock(&self) -> LockGuard<'_, State<C>> {
        self.state.lock()
    }

    fn check_files(&self, state: &mut State<C>, now: SystemTime, are_complete: bool) {
        let stamps: Vec<Stamp> = self.files.all().map(Stamp::of).collect();
        if stamps == state.stamps && !state.unsettled {
            return;
        }
        state.unsettled = stamps.iter().any(|stamp| stamp.is_fresh(now));
        state.stamps = stamps;
        let candidate = state.candidate.take();
        match self.files.read() {
            Ok(material) if state.material.as_ref() == Some(&material) => {}
            // Use new content once the files have settled or two checks agree.
            Ok(material)
                if !are_complete && state.unsettled && candidate.as_ref() != Some(&material) =>
            {
                state.candidate = Some(material);
            }
            Ok(material) => {
                let made = self.builder.build(&material, &self.rules);
                state.material = Some(material);
                match made {
                    Ok(config) => {
                        // A new configuration has a new ticket key, so old sessions cannot be
                        // resumed.
                        state.config = config;
                        state.logged_error = None;
                        let listener = self.listener;
                        tracing::info!("{listener}: new certificates taken");
                    }
                    Err(error) => self.log_failure(state, &error),
                }
            }
            Err(error) => {
                state.material = None;
                // The cause of the error may disappear without the file changing.
                state.unsettled = true;
                self.log_failure(state, &error);
            }
        }
    }

    /// Logs, once per error, that the previous certificates stay in use.
    fn log_failure(&self, state: &mut State<C>, error: &TlsError) {
        let logged_error = error.to_string();
        if state.logged_error.as_ref() != Some(&logged_error) {
            let paths: Vec<_> = self.files.all().map(|path| path.display().to_string()).collect();
            tracing::error!(
                "{}: the certificates that were served so far stay, as the new ones can't be \
                     used: {logged_error} (of {})",
                self.listener,
                paths.join(", ")
            );
            state.logged_error = Some(logged_error);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Directory(tempfile::TempDir);

    impl Directory {
        fn new() -> Directory {
            Directory(tempfile::tempdir().unwrap())
        }

        fn write(&self, name: &str, content: &str) -> PathBuf {
            let path = self.0.path().join(name);
            fs::write(&path, content).unwrap();
            path
        }
    }

    /// A certificate and its key.
    fn pair() -> (String, String) {
        let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
        (made.cert.pem(), made.signing_key.serialize_pem())
    }

    #[test]
    fn new_files_are_taken_and_broken_ones_are_not() {
        let directory = Directory::new();
        let (certificate, key) = pair();
        let files = Files {
            certificate: directory.write("tls.crt", &certificate),
            key: directory.write("tls.key", &key),
            client_authorities: Vec::new(),
            revoked: None,
            named: Vec::new(),
        };
        let source = Reloading::new("test", files, Rules::default()).unwrap();
        let start = timer::monotonic_ms();
        let mut seconds = 0;
        // Checks one second later, and returns whether the configuration changed.
        let mut last = source.current();
        let mut changes = || {
            seconds += 1;
            let now = SystemTime::now() + Duration::from_secs(seconds);
            let config = source.at(start + seconds * 1000, now);
            !Arc::ptr_eq(&config, &std::mem::replace(&mut last, config.clone()))
        };
        assert!(!changes(), "nothing is new");
        let (certificate, key) = pair();
        directory.write("tls.crt", &certificate);
        assert!(!changes(), "a certificate without its key");
        assert!(
            source
                .lock()
                .logged_error
                .as_ref()
                .is_some_and(|logged_error| logged_error.contains("can't be used"))
        );
        directory.write("tls.key", &key);
        assert!(changes(), "now they belong together");
        assert!(source.lock().logged_error.is_none());
        fs::remove_file(directory.0.path().join("tls.key")).unwrap();
        assert!(!changes(), "a missing file");
        assert!(
            source
                .lock()
                .logged_error
                .as_ref()
                .is_some_and(|logged_error| logged_error.contains("tls.key"))
        );
        directory.write("tls.key", &key);
        assert!(changes() && source.lock().logged_error.is_none(), "there again");
        directory.write("tls.crt", "nonsense");
        assert!(!changes());
        let (certificate, key) = pair();
        directory.write("tls.crt", &certificate);
        directory.write("tls.key", &key);
        let checked = source.lock().checked_at_ms;
        let early = source.at(checked + limits::FILE_CHECK_INTERVAL_MS - 1, SystemTime::now());
        assert_eq!(source.lock().checked_at_ms, checked, "not more than once a second");
        assert!(Arc::ptr_eq(&early, &source.lock().config));
        assert!(changes());
    }

    #[test]
    fn a_fresh_file_is_loaded_when_two_checks_agree() {
        let directory = Directory::new();
        let (certificate, key) = pair();
        let one = pair().0;
        let other = pair().0;
        let authorities = directory.write("ca.crt", &one);
        let files = Files {
            certificate: directory.write("tls.crt", &certificate),
            key: directory.write("tls.key", &key),
            client_authorities: vec![authorities],
            revoked: None,
            named: Vec::new(),
        };
        let source = Reloading::new("test", files, Rules::default()).unwrap();
        let start = timer::monotonic_ms();
        let mut checks = 0;
        let mut last = source.current();
        // Checks immediately after the write.
        let mut changes = || {
            checks += 1;
            let config = source.at(start + checks * 1000, SystemTime::now());
            !Arc::ptr_eq(&config, &std::mem::replace(&mut last, config.clone()))
        };
        assert!(!changes());
        directory.write("ca.crt", "");
        assert!(!changes(), "cut short, to be rewritten");
        directory.write("ca.crt", &other);
        assert!(!changes(), "half of it");
        directory.write("ca.crt", &format!("{other}{one}"));
        assert!(!changes(), "seen once");
        assert!(changes(), "seen twice");
        assert!(!changes() && source.lock().candidate.is_none());
        assert!(source.lock().logged_error.is_none(), "no half was taken for the whole");
    }

    #[test]
    fn what_could_not_be_read_is_read_again() {
        let directory = Directory::new();
        let (certificate, key) = pair();
        let files = Files {
            certificate: directory.write("tls.crt", &certificate),
            key: directory.write("tls.key", &key),
            client_authorities: Vec::new(),
            revoked: None,
            named: Vec::new(),
        };
        let source = Reloading::new("test", files, Rules::default()).unwrap();
        let start = timer::monotonic_ms();
        let much_later = SystemTime::now() + Duration::from_secs(3600);
        source.at(start + 1000, much_later);
        assert!(!source.lock().unsettled, "nothing is new");
        // A path that exists but is unreadable.
        fs::remove_file(directory.0.path().join("tls.key")).unwrap();
        fs::create_dir(directory.0.path().join("tls.key")).unwrap();
        source.at(start + 2000, much_later);
        assert!(source.lock().logged_error.is_some() && source.lock().unsettled);
    }

    #[test]
    fn unusable_files_fail_at_start() {
        let directory = Directory::new();
        let (certificate, _) = pair();
        let files = Files {
            certificate: directory.write("tls.crt", &certificate),
            key: directory.0.path().join("absent"),
            client_authorities: Vec::new(),
            revoked: None,
            named: Vec::new(),
        };
        let error = Reloading::new("test", files, Rules::default()).unwrap_err().to_string();
        assert!(error.starts_with("can't read") && error.contains("absent"), "{error}");
    }
}
