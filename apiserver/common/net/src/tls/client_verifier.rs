//! Verification of client certificates.

use std::ops::Range;
use std::sync::Arc;

use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};
use x509_parser::prelude::{FromDer, X509Certificate};

use super::chain::{ChainError, TrustStore, Usage, validity};
use super::config::{Material, Rules, authorities, revocation_lists, trust_store};
use super::{AllowedNames, TlsError, signature};

/// Checks client certificates against CAs, revocation lists and an allowlist of names.
#[derive(Debug)]
pub struct ClientVerifier {
    webpki: Arc<dyn ClientCertVerifier>,
    trust: TrustStore,
    allowed: AllowedNames,
}

/// Why a certificate is refused: the error that selects the TLS alert, and the cause for the log.
struct Refusal(Error, String);

impl ClientVerifier {
    /// Uses the client CAs and revocation lists of `material`.
    ///
    /// # Errors
    /// There is no CA, or a CA or list is unusable.
    pub fn new(material: &Material, rules: &Rules) -> Result<ClientVerifier, TlsError> {
        let provider = Arc::new(rules.policy.provider());
        let roots = Arc::new(authorities(material)?);
        // As in etcd, accept a certificate that no list covers, and an outdated list: refusing every
        // client would be worse.
        let webpki = WebPkiClientVerifier::builder_with_provider(roots, provider.clone())
            .with_crls(revocation_lists(material)?)
            .allow_unknown_revocation_status()
            .build()?;
        let trust = trust_store(material, &provider)?;
        Ok(ClientVerifier { webpki, trust, allowed: rules.allowed.clone() })
    }

    /// Whether `chain`, leaf first, is valid at `now`.
    pub(crate) fn accepts(&self, chain: &[CertificateDer<'_>], now: UnixTime) -> bool {
        chain.split_first().is_some_and(|(leaf, others)| self.check(leaf, others, now).is_ok())
    }

    /// The Unix seconds around `now` in which no CA and no part of `chain` expires or becomes valid.
    pub(super) fn period_around(&self, chain: &[CertificateDer<'_>], now: i64) -> Range<i64> {
        let roots = self.trust.root_validities.iter().cloned();
        let changes =
            chain.iter().filter_map(validity).chain(roots).flat_map(|one| [one.start, one.end]);
        changes.fold(i64::MIN..i64::MAX, |period, change| {
            if change <= now {
                period.start.max(change)..period.end
            } else {
                period.start..period.end.min(change)
            }
        })
    }

    fn check(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Refusal> {
        // webpki does not look at the leaf's key, and a deferred handshake has not checked that the
        // client holds a weak one.
        if let Some(bits) = weak_key_bits(leaf) {
            let error = CertificateError::BadSignature.into();
            return Err(Refusal(error, ChainError::WeakKey(bits).to_string()));
        }
        match self.webpki.verify_client_cert(leaf, intermediates, now) {
            Ok(_) => {
                // Unlike Go, webpki trusts a root at any time.
                let is_current = |root: &Range<i64>| root.contains(&now.as_secs().cast_signed());
                if !self.trust.root_validities.iter().all(is_current)
                    && let Err(cause @ ChainError::Validity(_)) =
                        self.trust.verify(leaf, intermediates, Usage::Client, now)
                {
                    return Err(Refusal(CertificateError::Expired.into(), cause.to_string()));
                }
            }
            Err(error @ Error::InvalidCertificate(CertificateError::Revoked)) => {
                return Err(Refusal(error, ChainError::Revoked.to_string()));
            }
            Err(error) => {
                let verified = self.trust.verify(leaf, intermediates, Usage::Client, now);
                verified.map_err(|cause| Refusal(error, cause.to_string()))?;
            }
        }
        if self.allowed.is_empty() || self.allowed.allow(leaf) {
            return Ok(());
        }
        // Sends the client an "access denied" alert.
        let error = CertificateError::ApplicationVerificationFailure.into();
        Err(Refusal(error, "its name is not among the allowed ones".to_owned()))
    }

    /// Like [`accepts`](ClientVerifier::accepts), and logs a refusal.
    pub(super) fn verify(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        self.check(leaf, intermediates, now).map_err(|Refusal(error, reason)| {
            log_refusal(leaf, &reason);
            error
        })
    }
}

fn weak_key_bits(leaf: &CertificateDer<'_>) -> Option<usize> {
    signature::weak_key_bits(&X509Certificate::from_der(leaf).ok()?.1)
}

fn log_refusal(leaf: &CertificateDer<'_>, reason: &str) {
    let names = X509Certificate::from_der(leaf).ok();
    let names = names.map(|(_, leaf)| (leaf.subject().to_string(), leaf.issuer().to_string()));
    let (subject, issuer) = names.unwrap_or_default();
    tracing::warn!(subject, issuer, reason, "refused a client certificate");
}

/// What a handshake demands of a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ClientAuth {
    /// A valid certificate.
    Required,
    /// A valid certificate or none.
    Optional,
    /// Only the key of whatever certificate it sends. The chain is verified after the handshake.
    Deferred,
}

/// Applies a [`ClientVerifier`] to handshakes.
#[derive(Debug)]
pub(super) struct HandshakeVerifier {
    pub(super) verifier: Arc<ClientVerifier>,
    pub(super) mode: ClientAuth,
}

impl HandshakeVerifier {
    /// Judges the check of a handshake's signature, which always fails for a weak key. A deferred
    /// handshake then goes on, because [`ClientVerifier`] refuses that certificate afterwards.
    fn judge_signature(
        &self,
        leaf: &CertificateDer<'_>,
        checked: Result<HandshakeSignatureValid, Error>,
    ) -> Result<HandshakeSignatureValid, Error> {
        checked.or_else(|error| {
            if self.mode == ClientAuth::Deferred && weak_key_bits(leaf).is_some() {
                return Ok(HandshakeSignatureValid::assertion());
            }
            log_refusal(leaf, &error.to_string());
            Err(error)
        })
    }
}

impl ClientCertVerifier for HandshakeVerifier {
    fn client_auth_mandatory(&self) -> bool {
        self.mode == ClientAuth::Required
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.verifier.webpki.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        if self.mode != ClientAuth::Deferred {
            self.verifier.verify(leaf, intermediates, now)?;
        }
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.verifier.trust.algorithms;
        self.judge_signature(leaf, signature::verify_tls12(message, leaf, signed, algorithms))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.verifier.trust.algorithms;
        self.judge_signature(leaf, signature::verify_tls13(message, leaf, signed, algorithms))
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.verifier.trust.algorithms.supported_schemes()
    }
}
