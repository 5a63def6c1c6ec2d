//! The settings of a server with a store.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use mainstay_engine::cluster::{ClusterOptions, Initial};
use mainstay_engine::driver::Options;
use mainstay_etcd::AuthOptions;
use mainstay_etcd::access::{AccessPolicy, Admits};
use mainstay_etcd::auto_compaction::Retention;
use mainstay_etcd::backup::Backups;
use mainstay_etcd::corruption::Schedule;
use mainstay_join::protocol::Settings;
use mainstay_join::recorded::{Flags, Record};
use mainstay_join::token::Token;
use mainstay_net::Bounds;
use mainstay_net::listen_url::{ListenAddress, ListenUrl};
use mainstay_net::local_user::LocalUsers;
use mainstay_net::peers::PeerTlsOptions;
use mainstay_net::tls::{Files, Rules};
use mainstay_net::trace::Tracer;

use super::{Certificates, Kubernetes};

pub struct Member {
    pub engine: Options,
    pub wal_dir: Option<PathBuf>,
    /// As the flag has it: 0 follows the memory budget, and a negative number means no limit.
    pub quota_backend_bytes: i64,
    /// `None` retains all history.
    pub retention: Option<Retention>,
    pub backups: Option<Backups>,
    /// The histories beside whose backups the store may start empty.
    pub abandoned_histories: Vec<u64>,
    /// Whether the WAL is archived beside the backups.
    pub archives: bool,
    pub corruption: CorruptionChecks,
    pub etcd: EtcdApi,
    pub cluster: Cluster,
    /// `None` unless members join with a token.
    pub join: Option<Join>,
    pub certificates: Certificates,
    pub kubernetes: Option<Kubernetes>,
}

impl Member {
    pub fn data_dir(&self) -> &Path {
        &self.engine.data_dir
    }
}

/// When the members compare the hashes of their keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CorruptionChecks {
    pub at_start: bool,
    pub schedules: Vec<Schedule>,
}

pub struct EtcdApi {
    pub listeners: Vec<EtcdListener>,
    /// Empty for the URLs of the listeners.
    pub advertised_urls: Vec<String>,
    /// `None` if no listener has TLS.
    pub tls: Option<EtcdTls>,
    /// The rules that all listeners share.
    pub access: AccessPolicy,
    pub unix_socket_mode: u32,
    pub max_connections: usize,
    pub progress_interval: Duration,
    pub transaction_operations: usize,
    pub request_bytes: usize,
    pub auth: EtcdAuth,
    pub tracer: Option<Arc<Tracer>>,
}

impl EtcdApi {
    /// The URLs that serve gRPC.
    pub fn urls(&self) -> impl Iterator<Item = &ListenUrl> {
        let has_grpc = |it: &&EtcdListener| matches!(it.serves, Serves::Everything | Serves::Grpc);
        self.listeners.iter().filter(has_grpc).map(|listener| &listener.url)
    }

    /// The client URLs that this member advertises.
    pub fn client_urls(&self) -> Vec<String> {
        if self.advertised_urls.is_empty() {
            return self.urls().map(ListenUrl::to_string).collect();
        }
        self.advertised_urls.clone()
    }
}

#[derive(Clone)]
pub struct EtcdListener {
    pub url: ListenUrl,
    pub serves: Serves,
    pub admits: Admits,
    pub bounds: Bounds,
}

/// The services that a listener offers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Serves {
    Everything,
    /// HTTP is served on separate listeners.
    Grpc,
    Http,
    /// Only metrics and health.
    Monitoring,
}

pub struct EtcdTls {
    pub files: Files,
    pub rules: Rules,
    /// A file is in `DATA_DIR/pki`, which a member may first have to fetch from its cluster.
    pub needs_cluster_keys: bool,
    /// The names for the serving certificate, if the server keeps a CA for its etcd clients alone.
    pub own_names: Option<Vec<String>>,
    pub client_files: ClientFiles,
}

/// What an administrator's client needs for TLS. `None` stands for what only the operator has.
pub struct ClientFiles {
    pub authority: Option<PathBuf>,
    /// The certificate; its key has the extension `key`.
    pub certificate: Option<PathBuf>,
}

/// The tokens and passwords of etcd's users.
pub struct EtcdAuth {
    pub(crate) token: String,
    pub(crate) token_ttl: Duration,
    pub(crate) bcrypt_cost: u32,
    pub(crate) has_certificates: bool,
}

impl EtcdAuth {
    pub fn options(&self, is_clustered: bool) -> Result<AuthOptions, String> {
        let EtcdAuth { token, token_ttl, bcrypt_cost, has_certificates } = self;
        AuthOptions::new(token, *token_ttl, *bcrypt_cost, *has_certificates, is_clustered)
            .map_err(|reason| format!("--auth-token: {reason}"))
    }
}

pub struct Cluster {
    /// Otherwise the member has peers only if its data directory says so.
    pub is_enabled: bool,
    /// Its `client_urls` and `initial` are left to the start.
    pub options: ClusterOptions,
    /// How a member without data starts. As in etcd, an error does not concern one with data.
    pub initial: Result<Initial, String>,
    /// `--initial-cluster-state=existing`.
    pub is_added: bool,
    pub detects_initial: bool,
    pub listeners: Vec<ListenUrl>,
    pub tls: PeerTlsOptions,
    pub local_users: LocalUsers,
}

/// `--cluster-init` and `--join`.
pub struct Join {
    /// The member to ask; `None` for the first one.
    pub through: Option<String>,
    pub token: JoinToken,
    pub as_replica: bool,
    /// Where this member admits others, if it does.
    pub port: Option<ListenAddress>,
    /// The address with which this member was admitted, if the default route's has replaced it.
    pub lost_address: Option<IpAddr>,
    pub settings: SharedSettings,
}

/// Only the first start needs it.
pub enum JoinToken {
    None,
    Text(String),
    File(PathBuf),
}

impl JoinToken {
    pub fn read(&self) -> Result<Token, String> {
        match self {
            JoinToken::Text(text) => text.parse(),
            JoinToken::File(file) => Token::read(file),
            JoinToken::None => {
                Err("this member has no data, so --join needs --join-token-file or \
                 ETCD_JOIN_TOKEN. Get a token with `mainstayctl member-token` on a member"
                    .to_owned())
            }
        }
    }
}

/// The settings on which members must agree, because a request would otherwise have different results
/// at different members, and those that a new member or a rebuilt cluster takes over.
#[derive(Clone)]
pub struct SharedSettings {
    pub compared: Settings,
    /// What `mainstayctl init` may have set for the whole cluster.
    pub defaults: Settings,
    /// The flags that must agree, and that another machine can take as they are.
    pub access: Flags,
    /// All that the user has set.
    pub given: Record,
    /// The same without default values, for the store. `None` without the Kubernetes API.
    pub chosen: Option<Record>,
}

impl SharedSettings {
    /// The entry of `compared` for a release of Kubernetes.
    pub fn of_release(release: mainstay_machinery::release::Release) -> (String, String) {
        ("--emulated-version".to_owned(), release.to_string())
    }
}
