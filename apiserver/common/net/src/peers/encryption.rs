//! The TLS configurations of peer connections.

use std::sync::Arc;

use rustls::{ClientConfig, ServerConfig};

use super::{PeerNetworkError, PeerTlsOptions};
use crate::client::tls::system_bundle;
use crate::tls::{
    AnyCertificate, Files, Material, Reloading, Rules, TlsError, client_config, server_config,
};

/// The server and client configurations. Files are reloaded when they change.
pub(super) enum Encryption {
    Files {
        server: Arc<Reloading>,
        client: Arc<Reloading<ClientConfig>>,
    },
    /// With a certificate generated for this process.
    SelfSigned {
        server: Arc<ServerConfig>,
        client: Arc<ClientConfig>,
    },
}

impl Encryption {
    /// `None` if no flag enables peer TLS.
    pub(super) fn of(options: &PeerTlsOptions) -> Result<Option<Encryption>, PeerNetworkError> {
        let (Some(certificate), Some(key)) = (&options.certificate, &options.key) else {
            return match (options.auto_tls, options.requires_certificate()) {
                (true, true) => Err(PeerNetworkError::NotVerified),
                (true, false) => made(options).map(Some),
                (false, _) => Ok(None),
            };
        };
        // The system's roots may verify the members that are dialed, as in etcd, but admit nobody.
        let client_required = options.requires_certificate();
        if client_required && options.trusted_ca.is_none() {
            return Err(PeerNetworkError::NoAuthority);
        }
        let authority = options
            .trusted_ca
            .clone()
            .or_else(system_bundle)
            .ok_or(PeerNetworkError::NoAuthority)?;
        let mut files = Files {
            certificate: certificate.clone(),
            key: key.clone(),
            client_authorities: vec![authority],
            revoked: options.revoked.clone(),
            named: Vec::new(),
        };
        let client_files = Files {
            certificate: options.client_certificate.clone().unwrap_or(certificate.clone()),
            key: options.client_key.clone().unwrap_or(key.clone()),
            ..files.clone()
        };
        if !client_required {
            files.client_authorities.clear();
        }
        let rules = Rules {
            policy: options.policy.clone(),
            client_required,
            allowed: options.allowed.clone(),
            without_http2: false,
        };
        let server = Reloading::new("peers", files, rules.clone())?;
        let client = Reloading::made_by(client_config, "dialed peers", client_files, rules)?;
        Ok(Some(Encryption::Files { server, client }))
    }

    /// The current configuration for incoming connections.
    pub(super) fn server(&self) -> Arc<ServerConfig> {
        match self {
            Encryption::Files { server, .. } => server.current(),
            Encryption::SelfSigned { server, .. } => Arc::clone(server),
        }
    }

    /// The current configuration for outgoing connections.
    pub(super) fn client(&self) -> Arc<ClientConfig> {
        match self {
            Encryption::Files { client, .. } => client.current(),
            Encryption::SelfSigned { client, .. } => Arc::clone(client),
        }
    }
}

fn made(options: &PeerTlsOptions) -> Result<Encryption, PeerNetworkError> {
    let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
    let certificate =
        rcgen::CertificateParams::new(["mainstay-peer".to_owned()])?.self_signed(&key)?;
    let material = Material {
        certificate: certificate.pem().into_bytes(),
        key: key.serialize_pem().into_bytes(),
        ..Material::default()
    };
    let rules = Rules { policy: options.policy.clone(), ..Rules::default() };
    let server = server_config(&material, &rules)?;
    let provider = Arc::new(options.policy.provider());
    let client = ClientConfig::builder_with_provider(provider.clone())
        .with_protocol_versions(&options.policy.versions()?)
        .map_err(TlsError::from)?
        .dangerous()
        // With `--peer-auto-tls` there is no CA to verify against.
        .with_custom_certificate_verifier(Arc::new(AnyCertificate(provider)))
        .with_no_client_auth();
    Ok(Encryption::SelfSigned { server, client: Arc::new(client) })
}
