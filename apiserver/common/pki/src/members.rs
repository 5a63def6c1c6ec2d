//! The CA that the members of a cluster share for their peers and etcd clients. Kubernetes' signers
//! never have its key, so no certificate that they issue reaches the store.

use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::certificate::{CertificateSpec, Purpose};
use super::{
    PkiError, authority, check_authority, damaged, files, issue_to_etcd_clients, issuer, signed,
};

/// The common name of every member's certificate. No client's has it.
pub const PEER: &str = "mainstay-peer";

/// Tells this CA from one that a server has generated for its own listener. It is written last.
const MARKER: &str = "shared";

/// It is not in `pki`, which operators exchange as a whole.
pub fn directory(data_dir: &Path) -> PathBuf {
    data_dir.join("etcd-pki")
}

/// The CA's certificate and key, in PEM.
#[derive(Clone, Serialize, Deserialize)]
pub struct MemberAuthority {
    pub certificate: String,
    pub key: String,
}

impl MemberAuthority {
    /// `None` unless the data directory has started or joined such a cluster.
    pub fn read(data_dir: &Path) -> Result<Option<MemberAuthority>, PkiError> {
        let marker = files::read(&directory(data_dir).join(MARKER))?;
        marker.map(|_| MemberAuthority::read_files(data_dir)).transpose()
    }

    /// Like [`read`](Self::read), but also the CA that a server has for its own listener.
    pub fn read_any(data_dir: &Path) -> Result<Option<MemberAuthority>, PkiError> {
        let certificate = files::read(&directory(data_dir).join("ca.crt"))?;
        certificate.map(|_| MemberAuthority::read_files(data_dir)).transpose()
    }

    fn read_files(data_dir: &Path) -> Result<MemberAuthority, PkiError> {
        let directory = directory(data_dir);
        let read = |name| {
            let path = directory.join(name);
            files::read(&path)?.ok_or_else(|| damaged(&path, &"it is missing"))
        };
        let certificate = read("ca.crt")?;
        let key = read("ca.key")?;
        check_authority(&certificate, &key).map_err(|reason| damaged(&directory, &reason))?;
        Ok(MemberAuthority { certificate, key })
    }

    /// Generates the CA of a new cluster. A server that had one for its etcd clients keeps that.
    pub fn create(data_dir: &Path, now: OffsetDateTime) -> Result<MemberAuthority, PkiError> {
        let directory = directory(data_dir);
        files::create_subdirectory(&directory)?;
        let (certificate, key) = authority(&directory, now)?;
        mark(&directory).map(|()| MemberAuthority { certificate, key })
    }

    /// Makes this the CA of a data directory, durably.
    pub fn write(&self, data_dir: &Path) -> Result<(), PkiError> {
        self.write_unshared(data_dir)?;
        mark(&directory(data_dir))
    }

    /// Like [`write`](Self::write), for a server without a token.
    pub fn write_unshared(&self, data_dir: &Path) -> Result<(), PkiError> {
        let directory = directory(data_dir);
        files::create_subdirectory(&directory)?;
        files::remove(&directory.join(MARKER))?;
        files::remove(&directory.join("ca.crt"))?;
        files::write(&directory.join("ca.key"), &self.key, files::SECRET)?;
        files::write(&directory.join("ca.crt"), &self.certificate, files::PUBLIC)
    }

    /// Issues the certificates of this peer and of etcd clients, unless they are current. The first is valid for
    /// loopback and `names`, and also serves etcd clients.
    pub fn issue(
        &self,
        data_dir: &Path,
        names: &[String],
        now: OffsetDateTime,
    ) -> Result<(), PkiError> {
        let directory = directory(data_dir);
        let issuer = issuer(&directory, &self.certificate, &self.key)?;
        let names = [&["localhost", "127.0.0.1", "::1"].map(str::to_owned), names].concat();
        let peer = CertificateSpec {
            common_name: PEER,
            organization: None,
            purpose: Purpose::Peer,
            names,
        };
        signed(&directory, "peer", &peer, &issuer, now)?;
        issue_to_etcd_clients(&directory, &issuer, now)
    }
}

fn mark(directory: &Path) -> Result<(), PkiError> {
    files::write(
        &directory.join(MARKER),
        "All members of the cluster have this CA.\n",
        files::PUBLIC,
    )
}
