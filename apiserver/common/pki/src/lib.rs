//! The certificates and keys that Mainstay generates in `DATA_DIR/pki`.
//!
//! [`prepare`] runs at every start and periodically. It reuses valid files and generates the rest.
//! Only a [`rotation`] or a repair replaces the CA. Leaf certificates are replaced when they near
//! expiry or lack a required name.

pub mod agreement;
pub mod bundle;
mod certificate;
mod files;
pub mod fingerprints;
mod key_rotation;
pub mod kubeconfig;
pub mod members;
pub mod missing;
pub mod node;
pub mod repair;
pub mod rotation;
mod shared;
pub mod signing;
mod subject;
pub mod token_signer;

use std::net::IpAddr;
use std::path::{Path, PathBuf};

pub(crate) use certificate::new_key;
use certificate::{CertificateSpec, Purpose};
use kubeconfig::Credential;
use rcgen::{Issuer, KeyPair};
pub use shared::Shared;
use time::OffsetDateTime;

/// Why the certificates could not be prepared.
#[derive(Debug, thiserror::Error)]
pub enum PkiError {
    #[error("{path}: {error}", path = path.display())]
    File { path: PathBuf, error: std::io::Error },
    #[error("cannot generate a certificate: {0}")]
    Make(#[from] rcgen::Error),
    #[error(
        "{path} is damaged: {reason}. Restore it, or move the directory away \
         to regenerate all certificates (clients then need the new ones)",
        path = path.display()
    )]
    Damaged { path: PathBuf, reason: String },
}

/// The inputs for generating certificates.
#[derive(Debug, Clone)]
pub struct Request {
    pub data_dir: PathBuf,
    /// Additional SANs for the serving certificate.
    pub names: Vec<String>,
    /// The cluster IP of the `kubernetes` Service.
    pub service_address: IpAddr,
    /// The Kubernetes API URL for the kubeconfig. Without it, no kubeconfig is written.
    pub server_url: Option<String>,
    /// A PEM file that the kubeconfig trusts instead of the generated CA.
    pub server_authority: Option<PathBuf>,
}

/// The prepared certificates and keys, in PEM.
#[derive(Debug, Clone)]
pub struct Pki {
    pub authority: Vec<u8>,
    pub authority_key: Vec<u8>,
    pub server_certificate: Vec<u8>,
    pub server_key: Vec<u8>,
    pub service_account_key: Vec<u8>,
    pub service_account_public_key: Vec<u8>,
    pub trust: node::Trust,
    /// The path of the administrator's kubeconfig.
    pub kubeconfig: PathBuf,
    pub files: Files,
}

/// Paths of the files that listeners and clients reload after a renewal.
#[derive(Debug, Clone)]
pub struct Files {
    pub authority: PathBuf,
    pub server_certificate: PathBuf,
    pub server_key: PathBuf,
    /// The client certificate presented to kubelets.
    pub kubelet_client_certificate: PathBuf,
    pub kubelet_client_key: PathBuf,
    /// The front-proxy client certificate presented to aggregated API servers.
    pub proxy_client_certificate: PathBuf,
    pub proxy_client_key: PathBuf,
}

impl Files {
    /// Where [`prepare`] puts them.
    pub fn of(data_dir: &Path) -> Files {
        let directory = data_dir.join("pki");
        Files {
            authority: directory.join("ca.crt"),
            server_certificate: directory.join("apiserver.crt"),
            server_key: directory.join("apiserver.key"),
            kubelet_client_certificate: directory.join("apiserver-kubelet-client.crt"),
            kubelet_client_key: directory.join("apiserver-kubelet-client.key"),
            proxy_client_certificate: directory.join(format!("{PROXY_CLIENT}.crt")),
            proxy_client_key: directory.join(format!("{PROXY_CLIENT}.key")),
        }
    }
}

/// The user of `admin.kubeconfig`.
pub const ADMINISTRATOR: &str = "kubernetes-admin";

/// The common name of the front-proxy client certificate. It is never issued to anyone else.
pub const PROXY_CLIENT: &str = "front-proxy-client";

/// Loads the certificates and keys, generating any that are missing or out of date.
pub fn prepare(request: &Request, now: OffsetDateTime) -> Result<Pki, PkiError> {
    let directory = request.data_dir.join("pki");
    files::create_directory(&directory)?;
    let _lock = shared::lock(&directory)?;

    let (authority, authority_key) = authority(&directory, now)?;
    let issuer = issuer(&directory, &authority, &authority_key)?;
    let shared = with_service_account_key(&directory)?;
    let public_keys = shared.token_public_keys();
    let public_keys = public_keys.map_err(|error| damaged(&directory.join("sa.key"), &error))?;
    write_public_keys(&directory, &public_keys)?;

    let server = CertificateSpec {
        common_name: "kube-apiserver",
        organization: None,
        purpose: Purpose::Server,
        names: server_names(request),
    };
    let (server_certificate, server_key) = signed_with_chain(
        &directory,
        "apiserver",
        &server,
        &issuer,
        &shared.rotation.cross_signed.concat(),
        now,
    )?;
    let admin = CertificateSpec {
        common_name: ADMINISTRATOR,
        organization: Some("system:masters"),
        purpose: Purpose::Client,
        names: Vec::new(),
    };
    let (admin_certificate, admin_key) = signed(&directory, "admin", &admin, &issuer, now)?;
    let kubelet_client = CertificateSpec { common_name: "kube-apiserver-kubelet-client", ..admin };
    signed(&directory, "apiserver-kubelet-client", &kubelet_client, &issuer, now)?;
    let proxy_client = CertificateSpec {
        common_name: PROXY_CLIENT,
        organization: None,
        purpose: Purpose::Client,
        names: Vec::new(),
    };
    signed(&directory, PROXY_CLIENT, &proxy_client, &issuer, now)?;

    let kubeconfig = request.data_dir.join("admin.kubeconfig");
    if let Some(server_url) = &request.server_url {
        let other = request.server_authority.as_deref().map(files::read_bytes).transpose()?;
        let content = kubeconfig::render(
            &kubeconfig::cluster_name(&request.data_dir, &shared, server_url),
            server_url,
            other.as_deref().unwrap_or(authority.as_bytes()),
            admin.common_name,
            Credential::Certificate(admin_certificate.as_bytes(), admin_key.as_bytes()),
        );
        update_private_file(&kubeconfig, &content)?;
    }
    Ok(Pki {
        authority: authority.into_bytes(),
        authority_key: authority_key.into_bytes(),
        server_certificate: server_certificate.into_bytes(),
        server_key: server_key.into_bytes(),
        // The text is passed on as it is, because kubeadm's keys are not in PKCS #8.
        service_account_key: shared.service_account_key.clone().into_bytes(),
        service_account_public_key: public_keys.into_bytes(),
        trust: shared.node_trust(),
        kubeconfig,
        files: Files::of(&request.data_dir),
    })
}

/// Gives a file for the server's user this content, unless it has it. Every start does so, so it is not synced.
pub fn update_private_file(path: &Path, content: &str) -> Result<(), PkiError> {
    if files::read_derived(path)?.as_deref() == Some(content) {
        return Ok(());
    }
    files::write_derived(path, content, files::SECRET)
}

/// Keeps a CA for the etcd API alone in `directory`, with a `client` certificate and a `server`
/// certificate for loopback and `names`.
pub fn prepare_for_etcd(
    directory: &Path,
    names: &[String],
    now: OffsetDateTime,
) -> Result<(), PkiError> {
    files::create_subdirectory(directory)?;
    let (authority, key) = authority(directory, now)?;
    check_authority(&authority, &key).map_err(|reason| damaged(directory, &reason))?;
    let issuer = issuer(directory, &authority, &key)?;
    let names = [&["localhost", "127.0.0.1", "::1"].map(str::to_owned), names].concat();
    let server = CertificateSpec {
        common_name: "etcd-server",
        organization: None,
        purpose: Purpose::Server,
        names,
    };
    signed(directory, "server", &server, &issuer, now)?;
    issue_to_etcd_clients(directory, &issuer, now)
}

/// With etcd's authentication enabled, the common name is the user. So `client` is root, and
/// `application`, which has none, needs a password too.
fn issue_to_etcd_clients(
    directory: &Path,
    issuer: &Issuer<'_, KeyPair>,
    now: OffsetDateTime,
) -> Result<(), PkiError> {
    for (name, common_name, organization) in
        [("client", "root", None), ("application", "", Some("etcd applications"))]
    {
        let spec = CertificateSpec {
            common_name,
            organization,
            purpose: Purpose::Client,
            names: Vec::new(),
        };
        signed(directory, name, &spec, issuer, now)?;
    }
    Ok(())
}

/// Fails unless the key can sign for the CA.
fn check_authority(certificate: &str, key: &str) -> Result<(), String> {
    let key =
        KeyPair::from_pem(key).map_err(|error| format!("ca.key is not a private key: {error}"))?;
    match bundle::first_public_key(certificate.as_bytes()) {
        None => Err("ca.crt holds no certificate".to_owned()),
        Some(public) if public == rcgen::PublicKeyData::subject_public_key_info(&key) => Ok(()),
        Some(_) => Err("ca.key is not the key of the first certificate in ca.crt".to_owned()),
    }
}

fn issuer(directory: &Path, pem: &str, key: &str) -> Result<Issuer<'static, KeyPair>, PkiError> {
    let key = KeyPair::from_pem(key).map_err(|error| damaged(&directory.join("ca.key"), &error))?;
    Issuer::from_ca_cert_pem(pem, key).map_err(|error| damaged(&directory.join("ca.crt"), &error))
}

/// Writes `apiserver.crt` and `apiserver.key` into `directory`, as kube-apiserver does for
/// `--cert-dir`. The certificate is followed by its CA, whose key is discarded.
pub fn write_self_signed(
    directory: &Path,
    request: &Request,
    now: OffsetDateTime,
) -> Result<(), PkiError> {
    let authority_key = new_key()?;
    let name = format!("localhost-ca@{}", now.unix_timestamp());
    let authority = certificate::named_authority(&name, &authority_key, now)?.pem();
    let issuer = Issuer::from_ca_cert_pem(&authority, authority_key)?;
    let spec = CertificateSpec {
        common_name: "kube-apiserver",
        organization: None,
        purpose: Purpose::Server,
        names: server_names(request),
    };
    let key = new_key()?;
    let chain = certificate::signed(&spec, &key, &issuer, now)?.pem() + &authority;
    files::create_directory(directory)?;
    files::write(&directory.join("apiserver.key"), &key.serialize_pem(), files::SECRET)?;
    files::write(&directory.join("apiserver.crt"), &chain, files::PUBLIC)
}

fn server_names(request: &Request) -> Vec<String> {
    let usual = [
        "localhost",
        "kubernetes",
        "kubernetes.default",
        "kubernetes.default.svc",
        "kubernetes.default.svc.cluster.local",
        "127.0.0.1",
        "::1",
    ];
    let mut names: Vec<String> = usual.map(str::to_owned).into();
    names.push(request.service_address.to_string());
    names.extend(request.names.iter().cloned());
    names.sort_unstable();
    names.dedup();
    names
}

/// Loads or generates the CA certificate and key.
fn authority(directory: &Path, now: OffsetDateTime) -> Result<(String, String), PkiError> {
    let certificate_path = directory.join("ca.crt");
    let key_path = directory.join("ca.key");
    match (files::read(&certificate_path)?, files::read(&key_path)?) {
        (Some(certificate), Some(key)) => return Ok((certificate, key)),
        (Some(_), None) => return Err(damaged(&key_path, &"it is missing")),
        // The key is written first, so a key without a certificate means an interrupted first
        // start.
        (None, _) => {}
    }
    let key = new_key()?;
    let certificate = certificate::authority(&key, now)?;
    let certificate = certificate.pem();
    let key = key.serialize_pem();
    files::write(&key_path, &key, files::SECRET)?;
    files::write(&certificate_path, &certificate, files::PUBLIC)?;
    Ok((certificate, key))
}

/// A CA-signed certificate and its key, reused from disk while they are current.
fn signed(
    directory: &Path,
    name: &str,
    spec: &CertificateSpec<'_>,
    issuer: &Issuer<'_, KeyPair>,
    now: OffsetDateTime,
) -> Result<(String, String), PkiError> {
    signed_with_chain(directory, name, spec, issuer, "", now)
}

/// Like [`signed`]. A new certificate is followed by those of `chain`.
fn signed_with_chain(
    directory: &Path,
    name: &str,
    spec: &CertificateSpec<'_>,
    issuer: &Issuer<'_, KeyPair>,
    chain: &str,
    now: OffsetDateTime,
) -> Result<(String, String), PkiError> {
    let certificate_path = directory.join(format!("{name}.crt"));
    let key_path = directory.join(format!("{name}.key"));
    let authority = files::read(&directory.join("ca.crt"))?.unwrap_or_default();
    if let (Some(certificate), Some(key)) =
        (files::read_derived(&certificate_path)?, files::read_derived(&key_path)?)
        && certificate::is_current(&certificate, &key, spec, issuer, now)
        && !bundle::Expiry::of(certificate.as_bytes())
            .first()
            .is_some_and(|it| it.is_postdated(authority.as_bytes(), now))
    {
        return Ok((certificate, key));
    }
    let key = new_key()?;
    let certificate = certificate::signed(spec, &key, issuer, now)?.pem() + chain;
    let key = key.serialize_pem();
    files::write_derived(&key_path, &key, files::SECRET)?;
    files::write_derived(&certificate_path, &certificate, files::PUBLIC)?;
    Ok((certificate, key))
}

/// All shared keys. The one that signs service account tokens is generated if it is missing.
fn with_service_account_key(directory: &Path) -> Result<Shared, PkiError> {
    let key_path = directory.join("sa.key");
    if files::read(&key_path)?.is_none() {
        files::write(&key_path, &new_key()?.serialize_pem(), files::SECRET)?;
    }
    Shared::read_files(directory)?.ok_or_else(|| damaged(&key_path, &"it is missing"))
}

fn write_public_keys(directory: &Path, pem: &str) -> Result<(), PkiError> {
    let path = directory.join("sa.pub");
    if files::read_derived(&path)?.as_deref() == Some(pem) {
        Ok(())
    } else {
        files::write_derived(&path, pem, files::PUBLIC)
    }
}

fn damaged(path: &Path, reason: &dyn std::fmt::Display) -> PkiError {
    PkiError::Damaged { path: path.to_owned(), reason: reason.to_string() }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use time::Duration;

    use super::*;

    fn request(directory: &tempfile::TempDir, names: &[&str]) -> Request {
        Request {
            data_dir: directory.path().to_owned(),
            names: names.iter().map(|name| (*name).to_owned()).collect(),
            service_address: "10.0.0.1".parse().unwrap(),
            server_url: Some("https://127.0.0.1:6443".to_owned()),
            server_authority: None,
        }
    }

    #[test]
    fn a_damaged_ca_of_etcd_is_neither_served_nor_restored() {
        let now = OffsetDateTime::now_utc();
        let other = new_key().unwrap().serialize_pem();
        for (name, content) in [
            ("ca.key", None),
            ("ca.key", Some("")),
            ("ca.key", Some(&*other)),
            ("ca.crt", Some("")),
        ] {
            let data = tempfile::tempdir().unwrap();
            let directory = members::directory(data.path());
            prepare_for_etcd(&directory, &[], now).unwrap();
            std::fs::remove_file(directory.join(name)).unwrap();
            content.inspect(|content| std::fs::write(directory.join(name), content).unwrap());
            let read = members::MemberAuthority::read_any(data.path()).map(drop);
            for result in [read, prepare_for_etcd(&directory, &[], now)] {
                assert!(matches!(result, Err(PkiError::Damaged { .. })), "{name}: {result:?}");
            }
        }
    }

    #[test]
    fn all_generated_keys_are_of_the_curve_p_256() {
        let directory = tempfile::tempdir().unwrap();
        prepare(&request(&directory, &[]), OffsetDateTime::now_utc()).unwrap();
        for name in ["ca.key", "sa.key", "admin.key", "apiserver.key"] {
            let pem = std::fs::read_to_string(directory.path().join("pki").join(name)).unwrap();
            let key = KeyPair::from_pem(&pem).unwrap();
            assert_eq!(key.algorithm(), &rcgen::PKCS_ECDSA_P256_SHA256, "{name}");
        }
    }

    #[test]
    fn valid_certificates_are_reused() {
        let directory = tempfile::tempdir().unwrap();
        let now = OffsetDateTime::now_utc();
        let first = prepare(&request(&directory, &["node-a"]), now).unwrap();
        let read = |name: &str| std::fs::read_to_string(directory.path().join(name)).unwrap();
        let config = read("admin.kubeconfig");

        let same = prepare(&request(&directory, &["node-a"]), now + Duration::days(200)).unwrap();
        assert_eq!(same.server_certificate, first.server_certificate);
        assert_eq!(same.service_account_key, first.service_account_key);
        assert_eq!(read("admin.kubeconfig"), config);

        let renamed = prepare(&request(&directory, &["node-b"]), now).unwrap();
        assert_ne!(renamed.server_certificate, first.server_certificate, "another host name");
        assert_eq!(renamed.authority, first.authority);

        let later = prepare(&request(&directory, &["node-b"]), now + Duration::days(350)).unwrap();
        assert_ne!(later.server_certificate, renamed.server_certificate, "near its end");
        assert_eq!(later.authority, first.authority);
        assert_ne!(read("admin.kubeconfig"), config);
    }

    #[test]
    fn keys_are_private_and_damage_is_reported() {
        let directory = tempfile::tempdir().unwrap();
        let now = OffsetDateTime::now_utc();
        prepare(&request(&directory, &[]), now).unwrap();
        for name in
            ["pki/ca.key", "pki/apiserver.key", "pki/admin.key", "pki/sa.key", "admin.kubeconfig"]
        {
            let mode = std::fs::metadata(directory.path().join(name)).unwrap().permissions().mode();
            assert_eq!(mode & 0o777, 0o600, "{name}");
        }
        for (name, content) in [("pki/ca.crt", "nonsense"), ("pki/sa.key", "")] {
            let path = directory.path().join(name);
            let good = std::fs::read(&path).unwrap();
            std::fs::write(&path, content).unwrap();
            let error = prepare(&request(&directory, &[]), now).unwrap_err().to_string();
            assert!(error.contains(name), "{error}");
            std::fs::write(&path, good).unwrap();
        }
        std::fs::remove_file(directory.path().join("pki/ca.key")).unwrap();
        let error = prepare(&request(&directory, &[]), now).unwrap_err().to_string();
        assert!(error.contains("ca.key") && error.contains("missing"), "{error}");
        // A damaged leaf certificate is regenerated.
        let directory = tempfile::tempdir().unwrap();
        let first = prepare(&request(&directory, &[]), now).unwrap();
        std::fs::write(directory.path().join("pki/apiserver.crt"), "nonsense").unwrap();
        let again = prepare(&request(&directory, &[]), now).unwrap();
        assert_ne!(again.server_certificate, first.server_certificate);
    }

    #[test]
    fn generated_files_load_into_tls() {
        let directory = tempfile::tempdir().unwrap();
        let pki = prepare(&request(&directory, &["node-a"]), OffsetDateTime::now_utc()).unwrap();
        let material = mainstay_net::tls::Material {
            certificate: pki.server_certificate,
            key: pki.server_key,
            client_authorities: vec![pki.authority],
            revoked: None,
            named: Vec::new(),
        };
        mainstay_net::tls::server_config(&material, &Default::default()).unwrap();
        for (path, content) in [
            (&pki.files.authority, &material.client_authorities[0]),
            (&pki.files.server_certificate, &material.certificate),
            (&pki.files.server_key, &material.key),
        ] {
            assert_eq!(&std::fs::read(path).unwrap(), content, "{}", path.display());
        }
    }

    #[test]
    fn unsynced_files_are_regenerated_after_power_loss() {
        let directory = tempfile::tempdir().unwrap();
        let request = request(&directory, &[]);
        let now = OffsetDateTime::now_utc();
        let first = prepare(&request, now).unwrap();
        for name in ["pki/apiserver.key", "pki/admin.crt", "pki/sa.pub", "admin.kubeconfig"] {
            let path = directory.path().join(name);
            let good = std::fs::read(&path).unwrap();
            for left in [&[][..], &[0; 100], &[0xff; 100], &good[..good.len() / 2]] {
                std::fs::write(&path, left).unwrap();
                let again = prepare(&request, now).unwrap();
                assert_ne!(std::fs::read(&path).unwrap(), left, "{name}");
                assert_eq!(again.authority, first.authority);
                assert_eq!(again.service_account_public_key, first.service_account_public_key);
            }
        }
    }
}
