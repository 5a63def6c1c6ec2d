//! Server certificate verification with Go's rules and error texts.

use std::fmt;
use std::net::IpAddr;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, OtherError, SignatureScheme};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use x509_parser::extensions::GeneralName;
use x509_parser::prelude::{FromDer, X509Certificate};

/// Verifies with webpki, and also accepts a leaf marked as a CA, as Go does. Many webhooks use such
/// a certificate.
#[derive(Debug)]
pub(super) struct Verifier {
    pub(super) inner: Arc<WebPkiServerVerifier>,
    /// The certificates of the CA bundle.
    pub(super) given: Vec<CertificateDer<'static>>,
}

/// A verification error with Go's text.
#[derive(Debug)]
struct Refusal(String);

impl fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for Refusal {}

fn refused(text: String) -> Error {
    Error::InvalidCertificate(CertificateError::Other(OtherError(Arc::new(Refusal(text)))))
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let checked = self.inner.verify_server_cert(
            certificate,
            intermediates,
            server_name,
            ocsp_response,
            now,
        );
        let Err(error) = checked else { return Ok(ServerCertVerified::assertion()) };
        let Ok((_, parsed)) = X509Certificate::from_der(certificate) else {
            return Err(refused("x509: malformed certificate".to_owned()));
        };
        if let Some(text) = wrong_time(&parsed, now) {
            return Err(refused(text));
        }
        // Go checks the name before the chain.
        if verify_server_name(&ParsedCertificate::try_from(certificate)?, server_name).is_err() {
            return Err(refused(wrong_name(&parsed, server_name)));
        }
        let Error::InvalidCertificate(reason) = &error else { return Err(error) };
        match reason {
            CertificateError::UnknownIssuer | CertificateError::Other(_) => {}
            _ => return Err(error),
        }
        if !is_for_servers(&parsed) {
            let text = "x509: certificate specifies an incompatible key usage";
            return Err(refused(text.to_owned()));
        }
        if self.is_signed_by_bundle(certificate, &parsed) {
            return Ok(ServerCertVerified::assertion());
        }
        Err(refused("x509: certificate signed by unknown authority".to_owned()))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.inner.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.inner.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.inner.supported_verify_schemes()
    }
}

impl Verifier {
    /// Whether the certificate is in the bundle or signed by a CA in it.
    fn is_signed_by_bundle(
        &self,
        certificate: &CertificateDer<'_>,
        parsed: &X509Certificate<'_>,
    ) -> bool {
        self.given.iter().any(|given| {
            given.as_ref() == certificate.as_ref()
                || X509Certificate::from_der(given).is_ok_and(|(_, given)| {
                    given.is_ca()
                        && given.subject() == parsed.issuer()
                        && parsed.verify_signature(Some(given.public_key())).is_ok()
                })
        })
    }
}

fn is_for_servers(certificate: &X509Certificate<'_>) -> bool {
    let usage = certificate.extended_key_usage().ok().flatten();
    usage.is_none_or(|usage| usage.value.any || usage.value.server_auth)
}

fn wrong_time(certificate: &X509Certificate<'_>, now: UnixTime) -> Option<String> {
    let now = i64::try_from(now.as_secs()).ok()?;
    let validity = certificate.validity();
    let (from, to) = (validity.not_before.timestamp(), validity.not_after.timestamp());
    let (relation, bound) = match () {
        () if now > to => ("after", to),
        () if now < from => ("before", from),
        () => return None,
    };
    let text = |seconds| {
        let time = OffsetDateTime::from_unix_timestamp(seconds).ok();
        time.and_then(|time| time.format(&Rfc3339).ok()).unwrap_or_default()
    };
    Some(format!(
        "x509: certificate has expired or is not yet valid: current time {} is {relation} {}",
        text(now),
        text(bound)
    ))
}

fn wrong_name(certificate: &X509Certificate<'_>, expected: &ServerName<'_>) -> String {
    let (mut names, mut addresses) = (Vec::new(), Vec::new());
    let alternatives = certificate.subject_alternative_name().ok().flatten();
    for name in alternatives.iter().flat_map(|names| &names.value.general_names) {
        match name {
            GeneralName::DNSName(name) => names.push((*name).to_owned()),
            GeneralName::IPAddress(bytes) => addresses.extend(ip_of(bytes)),
            _ => {}
        }
    }
    let (expected, valid) = match expected {
        ServerName::IpAddress(address) => {
            let address = IpAddr::from(*address);
            if addresses.is_empty() {
                return format!(
                    "x509: cannot validate certificate for {address} because it doesn't contain any IP SANs"
                );
            }
            (address.to_string(), addresses)
        }
        name => (name.to_str().into_owned(), names),
    };
    if valid.is_empty() {
        let has_common_name = certificate.subject().iter_common_name().next().is_some();
        return match has_common_name && alternatives.is_none() {
            true => "x509: certificate relies on legacy Common Name field, use SANs instead".into(),
            false => format!(
                "x509: certificate is not valid for any names, but wanted to match {expected}"
            ),
        };
    }
    format!("x509: certificate is valid for {}, not {expected}", valid.join(", "))
}

fn ip_of(bytes: &[u8]) -> Option<String> {
    let address = match bytes.len() {
        4 => IpAddr::from(<[u8; 4]>::try_from(bytes).ok()?),
        _ => IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?),
    };
    Some(address.to_string())
}
