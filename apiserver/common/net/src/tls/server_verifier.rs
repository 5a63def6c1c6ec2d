//! Verification of server certificates, with Go's rules and error texts.

use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, OtherError, SignatureScheme};
use x509_parser::prelude::{FromDer, X509Certificate};

use super::chain::{ChainError, TrustStore, Usage, check_validity};
use super::{AllowedNames, host_name, signature};

#[derive(Debug)]
pub(crate) struct ServerVerifier {
    pub(crate) webpki: Arc<WebPkiServerVerifier>,
    pub(crate) trust: TrustStore,
    pub(crate) allowed: AllowedNames,
}

#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Refusal(String);

fn refused(reason: impl ToString) -> Error {
    CertificateError::Other(OtherError(Arc::new(Refusal(reason.to_string())))).into()
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self.webpki.verify_server_cert(leaf, intermediates, name, ocsp_response, now) {
            Ok(_) => {}
            Err(error @ Error::InvalidCertificate(CertificateError::Revoked)) => return Err(error),
            Err(_) => {
                let parsed = X509Certificate::from_der(leaf);
                let (_, parsed) = parsed.map_err(|_| refused(ChainError::Malformed))?;
                // Go's order: validity, name, chain.
                let seconds = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
                check_validity(&parsed, seconds).map_err(refused)?;
                host_name::verify(&parsed, &name.to_str()).map_err(refused)?;
                self.trust.verify(leaf, intermediates, Usage::Server, now).map_err(refused)?;
            }
        }
        if self.allowed.is_empty() || self.allowed.allow(leaf) {
            Ok(ServerCertVerified::assertion())
        } else {
            Err(CertificateError::ApplicationVerificationFailure.into())
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        signature::verify_tls12(message, leaf, signed, &self.trust.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        signature::verify_tls13(message, leaf, signed, &self.trust.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.trust.algorithms.supported_schemes()
    }
}
