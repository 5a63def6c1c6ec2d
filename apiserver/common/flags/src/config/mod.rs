//! The checked settings of a server.
//!
//! Every default is filled in, and the files that flags name are parsed. What has to wait for
//! generated keys, or for the release in the store, is a method here, which the check has tried too.

mod access;
mod kubernetes;
mod member;

use std::path::PathBuf;
use std::time::Duration;

pub use access::{Audit, AuditWebhook, Authentication, FrontProxy, TokenSigning, Tokens, Trust};
pub use kubernetes::{Api, Kubernetes, KubernetesListener};
use mainstay_net::client::{TlsOptions, TlsPaths};
use mainstay_net::log::{LogFormat, LogLevel};
use mainstay_pki as pki;
use mainstay_runtime::io_backend::IoOptions;
pub use member::{
    ClientFiles, Cluster, CorruptionChecks, EtcdApi, EtcdAuth, EtcdListener, EtcdTls, Join,
    JoinToken, Member, Serves, SharedSettings,
};

pub use crate::certificates::parse_name;

pub struct Config {
    pub process: Process,
    pub server: Server,
    /// To be logged at startup. docs/reference/configuration.md lists their kinds.
    pub warnings: Vec<String>,
}

pub enum Server {
    /// `mainstay serve` and `mainstay store`.
    Member(Box<Member>),
    Apiserver(Box<Apiserver>),
}

pub struct Process {
    pub log: Log,
    pub io: IoOptions,
    /// `None` for what the system allows.
    pub memory_bytes: Option<u64>,
    /// For all clients' buffers; `None` for a share of the memory.
    pub held_bytes: Option<usize>,
}

pub struct Log {
    pub level: LogLevel,
    pub format: LogFormat,
    pub outputs: Vec<String>,
    /// From when on the stages of a request are logged: its whole time, and its wait for the store.
    pub slow_request: Duration,
    pub slow_apply: Duration,
}

/// The certificates that a server generates, and those that it only watches.
#[derive(Clone)]
pub struct Certificates {
    /// What `DATA_DIR/pki` must hold, if anything needs it.
    pub generated: Option<pki::Request>,
    /// The files whose expiry the operator has to handle.
    pub monitored: Vec<PathBuf>,
}

/// `mainstay apiserver`: the Kubernetes API on an external etcd.
pub struct Apiserver {
    pub data_dir: PathBuf,
    pub cores: usize,
    pub certificates: Certificates,
    pub kubernetes: Kubernetes,
    pub etcd: ExternalEtcd,
}

pub struct ExternalEtcd {
    pub servers: Vec<http::Uri>,
    /// Key prefixes that are stored in separate clusters, with those clusters' members.
    pub parts: Vec<(String, Vec<http::Uri>)>,
    pub tls: TlsPaths,
    /// `--etcd-prefix`, unless it is the default.
    pub root: Option<String>,
}

impl ExternalEtcd {
    /// Without a CA file, the system's roots are used.
    pub fn tls_options(&self) -> Result<TlsOptions, String> {
        let read = self.tls.read().map_err(|error| format!("etcd's files: {error}"))?;
        Ok(TlsOptions { unverified: false, http2: true, ..read })
    }
}

fn read_text(flag: &str, file: &std::path::Path) -> Result<String, String> {
    mainstay_text::read_ascii(file)
        .map_err(|error| format!("--{flag}: {}: {error}", file.display()))
}
