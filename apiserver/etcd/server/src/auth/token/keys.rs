//! The keys of `--auth-token=jwt`, loaded from PEM.

use aws_lc_rs::hmac;
use mainstay_jwt::{Algorithm, SigningKey};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, SubjectPublicKeyInfoDer};

/// The keys of one algorithm.
pub(super) enum Keys {
    Secret(Box<hmac::Key>),
    Pair {
        algorithm: Algorithm,
        /// `None` on a server that only verifies tokens.
        signer: Option<SigningKey>,
        public: Vec<u8>,
    },
}

impl Keys {
    /// From the contents of key files: PEM, except that an HMAC secret is used verbatim.
    pub(super) fn new(
        method: &str,
        public: Option<&[u8]>,
        private: Option<&[u8]>,
    ) -> Result<Keys, String> {
        let algorithm = Algorithm::named(method).ok_or_else(|| {
            format!(
                "sign-method {method:?} is not one of HS256, RS256, PS256, ES256 (and the longer ones \
                 of each) and EdDSA"
            )
        })?;
        if let Algorithm::Hmac(algorithm) = algorithm {
            let secret = private.ok_or("this sign-method needs priv-key=, the shared secret")?;
            if secret.is_empty() {
                return Err("priv-key: the file is empty".to_owned());
            }
            return Ok(Keys::Secret(Box::new(hmac::Key::new(algorithm, secret))));
        }
        let signer = private.map(|pem| signing_key(algorithm, pem)).transpose()?;
        let own = signer.as_ref().map(SigningKey::public_key).transpose()?;
        let given = public.map(public_key).transpose()?;
        if let (Some(own), Some(given)) = (&own, &given)
            && own != given
        {
            return Err("pub-key and priv-key are not a matching pair".to_owned());
        }
        let public =
            own.or(given).ok_or("jwt needs priv-key= or, to check tokens only, pub-key=")?;
        Ok(Keys::Pair { algorithm, signer, public })
    }

    /// `None` without a private key.
    pub(super) fn sign(&self, message: &[u8]) -> Option<Vec<u8>> {
        match self {
            Keys::Secret(key) => Some(hmac::sign(key, message).as_ref().to_vec()),
            Keys::Pair { signer, .. } => signer.as_ref()?.sign(message),
        }
    }

    pub(super) fn verify(&self, message: &[u8], signature: &[u8]) -> bool {
        match self {
            Keys::Secret(key) => hmac::verify(key, message, signature).is_ok(),
            Keys::Pair { algorithm, public, .. } => algorithm.verify(public, message, signature),
        }
    }
}

fn signing_key(algorithm: Algorithm, pem: &[u8]) -> Result<SigningKey, String> {
    let key = PrivateKeyDer::from_pem_slice(pem)
        .map_err(|error| format!("priv-key: no private key in the PEM data: {error}"))?;
    SigningKey::new(algorithm, &key)
        .map_err(|error| format!("priv-key: can't be used with this sign-method: {error}"))
}

/// Extracts the X.509 `SubjectPublicKeyInfo` from a public key or a certificate.
fn public_key(pem: &[u8]) -> Result<Vec<u8>, String> {
    if let Ok(key) = SubjectPublicKeyInfoDer::from_pem_slice(pem) {
        return Ok(key.as_ref().to_vec());
    }
    let refuse = |reason: String| {
        format!("pub-key: no PUBLIC KEY and no CERTIFICATE in the PEM data: {reason}")
    };
    let certificate =
        CertificateDer::from_pem_slice(pem).map_err(|error| refuse(error.to_string()))?;
    let (_, certificate) = x509_parser::parse_x509_certificate(&certificate)
        .map_err(|error| refuse(error.to_string()))?;
    Ok(certificate.public_key().raw.to_vec())
}
