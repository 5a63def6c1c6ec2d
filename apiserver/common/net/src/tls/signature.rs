//! Signature checks with the key of any certificate. rustls's own take only what webpki parses.

use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::{
    CryptoProvider, WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key,
};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, SignatureVerificationAlgorithm};
use rustls::sign::CertifiedKey;
use rustls::{CertificateError, DigitallySignedStruct, Error, InconsistentKeys, PeerMisbehaved};
use x509_parser::prelude::{FromDer, X509Certificate};
use x509_parser::public_key::PublicKey;

const RSA_BITS_MIN: usize = 2048;

/// Splits the DER element at the start of `bytes` into its content and what follows it.
fn element(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let [_tag, first, rest @ ..] = bytes else { return None };
    let (length, rest) = match *first {
        0..=0x7f => (usize::from(*first), rest),
        0x81..=0x83 => {
            let (digits, rest) = rest.split_at_checked(usize::from(first & 0x7f))?;
            (digits.iter().fold(0, |length, digit| length << 8 | usize::from(*digit)), rest)
        }
        _ => return None,
    };
    rest.split_at_checked(length)
}

/// Whether `algorithm` is for the key of `signer` and accepts the signature.
fn verifies(
    algorithm: &dyn SignatureVerificationAlgorithm,
    signer: &X509Certificate<'_>,
    message: &[u8],
    signature: &[u8],
) -> bool {
    let key = signer.public_key();
    let key_type = element(key.raw).and_then(|(content, _)| element(content));
    key_type.is_some_and(|(id, _)| id == &algorithm.public_key_alg_id()[..])
        && algorithm.verify_signature(&key.subject_public_key.data, message, signature).is_ok()
}

/// Whether the key of `issuer` has signed the certificate `der`, which parses as `child`.
pub(super) fn is_issued_by(
    der: &[u8],
    child: &X509Certificate<'_>,
    issuer: &X509Certificate<'_>,
    algorithms: &[&dyn SignatureVerificationAlgorithm],
) -> bool {
    let after_body = element(der).and_then(|(content, _)| element(content));
    let Some((id, _)) = after_body.and_then(|(_, rest)| element(rest)) else { return false };
    let message = child.tbs_certificate.as_ref();
    let signature = &child.signature_value.data;
    let mut named = algorithms.iter().filter(|one| id == &one.signature_alg_id()[..]);
    named.any(|algorithm| verifies(*algorithm, issuer, message, signature))
}

/// The size of an RSA key that is too short.
pub(super) fn weak_key_bits(certificate: &X509Certificate<'_>) -> Option<usize> {
    let Ok(PublicKey::RSA(key)) = certificate.public_key().parsed() else { return None };
    let start = key.modulus.iter().position(|byte| *byte != 0)?;
    let bits = (key.modulus.len() - start) * 8;
    (bits < RSA_BITS_MIN).then_some(bits)
}

fn parse<'a>(certificate: &'a CertificateDer<'_>) -> Result<X509Certificate<'a>, Error> {
    let parsed = X509Certificate::from_der(certificate);
    Ok(parsed.map_err(|_| CertificateError::BadEncoding)?.1)
}

/// Checks the signature of a TLS 1.2 handshake.
pub(crate) fn verify_tls12(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
    algorithms: &WebPkiSupportedAlgorithms,
) -> Result<HandshakeSignatureValid, Error> {
    let signer = parse(certificate)?;
    let found = algorithms.mapping.iter().find(|(scheme, _)| *scheme == signed.scheme);
    let (_, candidates) = found.ok_or(PeerMisbehaved::SignedHandshakeWithUnadvertisedSigScheme)?;
    if candidates.iter().any(|one| verifies(*one, &signer, message, signed.signature())) {
        Ok(HandshakeSignatureValid::assertion())
    } else {
        Err(CertificateError::BadSignature.into())
    }
}

/// Checks the signature of a TLS 1.3 handshake.
pub(crate) fn verify_tls13(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
    algorithms: &WebPkiSupportedAlgorithms,
) -> Result<HandshakeSignatureValid, Error> {
    let signer = parse(certificate)?;
    verify_tls13_signature_with_raw_key(
        message,
        &signer.public_key().raw.into(),
        signed,
        algorithms,
    )
}

/// Pairs a chain with its private key, and checks that they belong together.
pub(crate) fn certified_key(
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
    provider: &CryptoProvider,
) -> Result<CertifiedKey, Error> {
    let key = provider.key_provider.load_private_key(key)?;
    let leaf = parse(chain.first().ok_or(Error::NoCertificatesPresented)?)?;
    if key.public_key().is_some_and(|public| &public[..] != leaf.public_key().raw) {
        return Err(InconsistentKeys::KeyMismatch.into());
    }
    drop(leaf);
    Ok(CertifiedKey::new(chain, key))
}
