//! The open-ended part of the flags, where new ones are added.
//!
//! Programs can construct and destructure [`StoreFlags`], [`ServeFlags`] and their groups, so those
//! cannot gain fields. Each has one opaque field, named `without_effect`, which holds these structs.

use std::path::PathBuf;

use clap::Args;

use super::etcd::OfEtcd;
use super::kubernetes::OfKubernetes;
use super::without_effect::WithoutEffect;
use super::{
    BackupFlags, CertificateFlags, ClientAccessFlags, IoFlags, LogFlags, ServeFlags, StoreFlags,
};

/// Further flags of the store and the etcd API.
#[derive(Debug, Clone, Args)]
pub struct StoreExtensions {
    #[command(flatten)]
    pub access: ClientAccessFlags,
    /// Directory for the write-ahead log, such as one on a faster disk [default: member/wal in the
    /// data directory]
    #[arg(long, value_name = "DIR")]
    pub wal_dir: Option<PathBuf>,
    /// YAML file in etcd's format, with flag names as keys. It takes precedence over flags and
    /// variables; see docs/configuration.md
    #[arg(long, value_name = "FILE")]
    pub config_file: Option<PathBuf>,
    #[command(flatten)]
    pub io: IoFlags,
    #[command(flatten)]
    pub log: LogFlags,
    #[command(flatten)]
    pub backup: BackupFlags,
    #[command(flatten)]
    ignored: WithoutEffect<OfEtcd>,
    /// Warnings about the configuration, which are logged at startup.
    #[arg(skip)]
    pub notices: Vec<String>,
}

/// Further flags of the Kubernetes API.
#[derive(Debug, Clone, Args)]
pub struct KubernetesExtensions {
    #[command(flatten)]
    pub certificates: CertificateFlags,
    #[command(flatten)]
    ignored: WithoutEffect<OfKubernetes>,
}

impl StoreExtensions {
    /// The flags without effect that were set, each with the reason.
    pub fn reasons(&self) -> impl Iterator<Item = (&'static str, &'static str)> + '_ {
        self.ignored.reasons()
    }
}

impl KubernetesExtensions {
    /// The flags without effect that were set, each with the reason.
    pub fn reasons(&self) -> impl Iterator<Item = (&'static str, &'static str)> + '_ {
        self.ignored.reasons()
    }
}

impl StoreFlags {
    pub fn extensions(&self) -> &StoreExtensions {
        &self.etcd.without_effect
    }

    pub fn extensions_mut(&mut self) -> &mut StoreExtensions {
        &mut self.etcd.without_effect
    }
}

impl ServeFlags {
    pub fn certificates(&self) -> &CertificateFlags {
        &self.kubernetes.without_effect.certificates
    }
}
