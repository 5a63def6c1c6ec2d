//! A webhook's TLS options and `Authorization` header, from files that may be renewed.

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use mainstay_credentials::kubeconfig::{Endpoint, ReadFile, User, read_file};
use mainstay_net::client::TlsOptions;
use mainstay_net::limits::FILE_CHECK_INTERVAL_MS;
use mainstay_request::Lock;
use mainstay_runtime::timer;

/// What a call uses of a kubeconfig.
#[derive(Clone, PartialEq, Eq)]
pub struct ClientConfig {
    pub(super) url: String,
    pub(super) tls: Arc<TlsOptions>,
    /// Empty for none.
    pub authorization: String,
}

impl TryFrom<Endpoint> for ClientConfig {
    type Error = String;

    fn try_from(endpoint: Endpoint) -> Result<ClientConfig, String> {
        let Endpoint { url, authorities, server_name, unverified, certificate, key, authorization } =
            endpoint;
        http::HeaderValue::from_bytes(authorization.as_bytes())
            .map_err(|_| "its token can't be sent in a header")?;
        let tls = TlsOptions {
            authorities,
            certificate,
            key,
            server_name,
            common_name: None,
            unverified,
            http2: true,
        };
        Ok(ClientConfig { url, tls: Arc::new(tls), authorization })
    }
}

type Read = dyn Fn(ReadFile<'_>) -> Result<Endpoint, String> + Send + Sync;

/// A [`ClientConfig`] that follows the files that its kubeconfig names.
pub struct ReloadedConfig {
    /// The reader, its latest usable result, and when it is next called.
    state: Lock<(Box<Read>, ClientConfig, u64)>,
}

impl fmt::Debug for ReloadedConfig {
    /// Omits the secrets.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("ReloadedConfig").finish_non_exhaustive()
    }
}

impl ReloadedConfig {
    pub(super) fn new(read: Box<Read>) -> Result<Arc<ReloadedConfig>, String> {
        let config = read(&read_file)?.try_into()?;
        Ok(Arc::new(ReloadedConfig { state: Lock::new((read, config, 0)) }))
    }

    /// A user's credentials, for any server.
    pub fn of_user(user: User) -> Result<Arc<ReloadedConfig>, String> {
        ReloadedConfig::new(Box::new(move |files| user.credentials(files)))
    }

    /// The settings of at most a second ago. Those before stay in use while the files are being replaced.
    pub fn current(&self) -> ClientConfig {
        let (read, config, due_ms) = &mut *self.state.lock();
        let now_ms = timer::monotonic_ms();
        if now_ms >= *due_ms {
            let _unmetered = mainstay_request::Unmetered::begin();
            *due_ms = now_ms + FILE_CHECK_INTERVAL_MS;
            // An empty CA file would mean the system's CAs, and an empty token none.
            let files = |path: &Path| match read_file(path)? {
                content if content.is_empty() => Err(format!("{} is empty", path.display())),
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
