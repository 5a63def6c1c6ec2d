//! A webhook's TLS options and `Authorization` header, from files that may be renewed.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use mainstay_engine::runtime::timer;
use mainstay_gate::kubeconfig::{self, Credentials, Endpoint, ReadFile};
use mainstay_json::Value;
use mainstay_net::client::TlsOptions;
use mainstay_net::limits::FILE_CHECK_INTERVAL_MS;
use mainstay_request::Lock;

/// What a call uses of a kubeconfig.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct ClientConfig {
    pub(super) url: String,
    pub(super) tls: Arc<TlsOptions>,
    /// Empty for none.
    pub(crate) authorization: String,
}

impl TryFrom<Endpoint> for ClientConfig {
    type Error = String;

    fn try_from(endpoint: Endpoint) -> Result<ClientConfig, String> {
        let Endpoint { url, authorities, server_name, unverified, certificate, key, authorization } =
            endpoint;
        http::HeaderValue::from_bytes(authorization.as_bytes())
            .map_err(|_| "its token can't be sent in a header")?;
        let tls =
            TlsOptions { authorities, certificate, key, server_name, unverified, http2: true };
        Ok(ClientConfig { url, tls: Arc::new(tls), authorization })
    }
}

type Read = dyn Fn(ReadFile<'_>) -> Result<Endpoint, String> + Send + Sync;

/// A [`ClientConfig`] that follows the files that its kubeconfig names.
pub(crate) struct ReloadedConfig {
    /// The kubeconfig's, to which paths are relative.
    directory: PathBuf,
    /// The reader, its latest usable result, and when it is next called.
    state: Lock<(Box<Read>, ClientConfig, u64)>,
}

impl fmt::Debug for ReloadedConfig {
    /// Omits the secrets.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("ReloadedConfig").finish_non_exhaustive()
    }
}

fn read_file(path: &Path) -> Result<Vec<u8>, String> {
    std::fs::read(path).map_err(|error| format!("{}: {error}", path.display()))
}

impl ReloadedConfig {
    pub(super) fn new(kubeconfig: &Path, read: Box<Read>) -> Result<Arc<ReloadedConfig>, String> {
        let directory = kubeconfig.with_file_name("");
        let config = read(&|name| read_file(&directory.join(name)))?.try_into()?;
        Ok(Arc::new(ReloadedConfig { directory, state: Lock::new((read, config, 0)) }))
    }

    /// The credentials in the `user` field of an entry in `users`, for any server.
    pub(crate) fn of_user(kubeconfig: &Path, user: Value) -> Result<Arc<ReloadedConfig>, String> {
        let read = move |files: ReadFile<'_>| {
            let Credentials { certificate, key, authorization } =
                kubeconfig::credentials(&user, files)?;
            Ok(Endpoint { certificate, key, authorization, ..Endpoint::default() })
        };
        ReloadedConfig::new(kubeconfig, Box::new(read))
    }

    /// The settings of at most a second ago. Those before stay in use while the files are being replaced.
    pub(crate) fn current(&self) -> ClientConfig {
        let (read, config, due_ms) = &mut *self.state.lock();
        let now_ms = timer::monotonic_ms();
        if now_ms >= *due_ms {
            let _unmetered = mainstay_request::Unmetered::begin();
            *due_ms = now_ms + FILE_CHECK_INTERVAL_MS;
            // An empty CA file would mean the system's CAs, and an empty token none.
            let files = |name: &str| match read_file(&self.directory.join(name))? {
                content if content.is_empty() => Err(format!("{name} is empty")),
                content => Ok(content),
            };
            let reloaded = read(&files).and_then(ClientConfig::try_from).and_then(|new| {
                if new != *config {
                    new.tls.check()?;
                    *config = new;
                }
                Ok(())
            });
            if let Err(reason) = reloaded {
                tracing::warn!("a webhook's previous credentials stay in use: {reason}");
            }
        }
        config.clone()
    }
}
