//! Node certificates. Unlike an administrator's, a node's requests pass through the Node
//! authorizer, NodeRestriction and the queues of its priority level.

use std::error::Error;
use std::fs::File;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_rustls::rustls::client::Resumption;
use futures_rustls::rustls::pki_types::PrivateKeyDer;
use futures_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use rcgen::{Certificate, CertificateParams, DnType, ExtendedKeyUsagePurpose, Issuer, KeyPair};

use super::config::Target;
use crate::load::grpc::Endpoint;

/// The server's client CA.
pub struct Authority(Issuer<'static, KeyPair>);

impl Authority {
    /// Reads `ca.crt` and `ca.key`.
    ///
    /// # Errors
    /// Says where they were looked for.
    pub fn read(directory: &Path) -> Result<Self, String> {
        let read = || -> Result<_, Box<dyn Error>> {
            let text = |name| std::fs::read_to_string(directory.join(name));
            Ok(Issuer::from_ca_cert_pem(&text("ca.crt")?, KeyPair::from_pem(&text("ca.key")?)?)?)
        };
        read().map(Self).map_err(|error| {
            let directory = directory.display();
            format!(
                "no ca.crt and ca.key to sign for nodes in {directory}: {error}; see --cert-dir"
            )
        })
    }

    /// The same server with a certificate for the node user `name`, and no other credential.
    pub(crate) fn sign_node(&self, target: &Target, name: &str) -> Result<Target, Box<dyn Error>> {
        self.sign(target, name, Some("system:nodes"))
    }

    /// The same for any user.
    pub(crate) fn sign(
        &self,
        target: &Target,
        name: &str,
        group: Option<&str>,
    ) -> Result<Target, Box<dyn Error>> {
        let (certificate, key) = self.issue(name, group)?;
        let chain = vec![certificate.into()];
        let mut target = target.clone();
        target.endpoint = target.endpoint.with_headers(http::HeaderMap::new(), None);
        let config = Arc::make_mut(&mut target.tls.config);
        let key = PrivateKeyDer::Pkcs8(key.serialize_der().into());
        let identity = CertifiedKey::from_der(chain, key, config.crypto_provider())?;
        config.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(identity));
        // The cached TLS sessions belong to the administrator.
        config.resumption = Resumption::disabled();
        Ok(target)
    }

    /// Writes a kubeconfig for `user` into `directory`, which must have the server's `ca.crt`.
    pub(crate) fn write_kubeconfig(
        &self,
        directory: &Path,
        server: &Endpoint,
        user: &str,
    ) -> Result<PathBuf, String> {
        let write = || -> Result<_, Box<dyn Error>> {
            let (certificate, key) = self.issue(user, None)?;
            let path = directory.join("kubeconfig");
            std::fs::write(directory.join("client.crt"), certificate.pem())?;
            let mut private = File::options();
            private.write(true).create_new(true).mode(0o600);
            private
                .open(directory.join("client.key"))?
                .write_all(key.serialize_pem().as_bytes())?;
            std::fs::write(
                &path,
                super::config::kubeconfig(server.authority(), "ca.crt", "client"),
            )?;
            Ok(path)
        };
        write().map_err(|error| format!("cannot write a kubeconfig for {user}: {error}"))
    }

    fn issue(
        &self,
        name: &str,
        group: Option<&str>,
    ) -> Result<(Certificate, KeyPair), rcgen::Error> {
        let mut parameters = CertificateParams::default();
        parameters.distinguished_name.push(DnType::CommonName, name);
        if let Some(group) = group {
            parameters.distinguished_name.push(DnType::OrganizationName, group);
        }
        parameters.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        let key = crate::load::tls::new_key()?;
        Ok((parameters.signed_by(&key, &self.0)?, key))
    }
}
