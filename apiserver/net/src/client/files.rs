//! TLS options from files that may change while the server runs.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;
use std::{fs, io};

use mainstay_engine::runtime::timer;

use super::TlsOptions;
use crate::limits;

/// Which files, all PEM.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TlsPaths {
    /// Who vouches for servers; without it any certificate is taken.
    pub authorities: Option<PathBuf>,
    /// What servers are shown; both or none.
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

    /// What the files hold now.
    ///
    /// # Errors
    /// One of them can't be read; says which.
    pub fn read(&self) -> io::Result<TlsOptions> {
        let read = |path: &Option<PathBuf>| match path {
            None => Ok(Vec::new()),
            Some(path) => fs::read(path).map_err(|error| {
                io::Error::new(error.kind(), format!("can't read {}: {error}", path.display()))
            }),
        };
        let authorities =
            self.authorities.is_some().then(|| read(&self.authorities)).transpose()?;
        Ok(TlsOptions {
            unverified: authorities.is_none(),
            authorities,
            certificate: read(&self.certificate)?,
            key: read(&self.key)?,
            server_name: None,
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

/// Options that follow their files, on one core.
#[derive(Debug)]
pub struct TlsFiles {
    paths: TlsPaths,
    state: RefCell<State>,
}

#[derive(Debug)]
struct State {
    options: Arc<TlsOptions>,
    stamps: Vec<Option<(SystemTime, u64)>>,
    looked_at_ms: u64,
}

impl TlsFiles {
    /// Reads them for the first time; what can't be read is absent until it can.
    pub fn new(paths: TlsPaths) -> TlsFiles {
        let state = State {
            stamps: paths.stamps(),
            options: Arc::new(paths.read().unwrap_or_default()),
            looked_at_ms: timer::monotonic_ms(),
        };
        TlsFiles { paths, state: RefCell::new(state) }
    }

    /// What the files hold, as of a second ago at most. Files that are being replaced, and can't be read
    /// at this moment, are as they were.
    pub fn options(&self) -> Arc<TlsOptions> {
        let now_ms = timer::monotonic_ms();
        let mut state = self.state.borrow_mut();
        if now_ms >= state.looked_at_ms + limits::FILE_LOOK_MS {
            state.looked_at_ms = now_ms;
            let stamps = self.paths.stamps();
            if stamps != state.stamps
                && let Ok(options) = self.paths.read()
            {
                state.stamps = stamps;
                state.options = Arc::new(options);
            }
        }
        state.options.clone()
    }
}
