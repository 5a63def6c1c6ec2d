//! Client TLS options from files that may change while the server runs.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;
use std::{fs, io};

use mainstay_runtime::timer;

use super::TlsOptions;
use crate::{limits, tls};

/// Paths of PEM files.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TlsPaths {
    /// The CA bundle for verifying servers; without it, any certificate is accepted.
    pub authorities: Option<PathBuf>,
    /// The client certificate; set together with `key`.
    pub certificate: Option<PathBuf>,
    pub key: Option<PathBuf>,
}

impl TlsPaths {
    fn all(&self) -> impl Iterator<Item = &Path> {
        [&self.authorities, &self.certificate, &self.key]
            .into_iter()
            .flatten()
            .map(PathBuf::as_path)
    }

    /// Reads the files.
    ///
    /// # Errors
    /// A file is unreadable; the error names it.
    pub fn read(&self) -> io::Result<TlsOptions> {
        let read = |path: &Option<PathBuf>| match path {
            None => Ok(Vec::new()),
            Some(path) => {
                mainstay_text::read_ascii(path).map(String::into_bytes).map_err(|error| {
                    io::Error::new(error.kind(), format!("can't read {}: {error}", path.display()))
                })
            }
        };
        let authorities =
            self.authorities.is_some().then(|| read(&self.authorities)).transpose()?;
        Ok(TlsOptions {
            unverified: authorities.is_none(),
            authorities,
            certificate: read(&self.certificate)?,
            key: read(&self.key)?,
            server_name: None,
            common_name: None,
            http2: false,
        })
    }

    fn stamps(&self) -> Vec<Option<(SystemTime, u64)>> {
        let stamp = |path| {
            let file = fs::metadata(path).ok()?;
            Some((file.modified().ok()?, file.len()))
        };
        self.all().map(stamp).collect()
    }
}

/// TLS options that are reloaded when their files change. One per core.
#[derive(Debug)]
pub struct TlsFiles {
    paths: TlsPaths,
    state: RefCell<State>,
}

#[derive(Debug)]
struct State {
    options: Arc<TlsOptions>,
    stamps: Vec<Option<(SystemTime, u64)>>,
    checked_at_ms: u64,
    replacements: u64,
}

impl TlsFiles {
    /// Reads the files; if one is unreadable, the options stay empty until a reload succeeds.
    pub fn new(paths: TlsPaths) -> TlsFiles {
        let state = State {
            replacements: tls::replacements(),
            stamps: paths.stamps(),
            options: Arc::new(paths.read().unwrap_or_default()),
            checked_at_ms: timer::monotonic_ms(),
        };
        TlsFiles { paths, state: RefCell::new(state) }
    }

    /// The current options, at most a second old. While the files are unusable, for example during
    /// replacement, the previous options stay in use.
    pub fn options(&self) -> Arc<TlsOptions> {
        let now_ms = timer::monotonic_ms();
        let mut state = self.state.borrow_mut();
        let latest = tls::replacements();
        if std::mem::replace(&mut state.replacements, latest) != latest
            || now_ms >= state.checked_at_ms + limits::FILE_CHECK_INTERVAL_MS
        {
            state.checked_at_ms = now_ms;
            let stamps = self.paths.stamps();
            if stamps != state.stamps
                && let Ok(options) = self.paths.read()
                && options.check().is_ok()
            {
                state.stamps = stamps;
                state.options = Arc::new(options);
            }
        }
        state.options.clone()
    }
}
