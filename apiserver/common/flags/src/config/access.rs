//! Whom the Kubernetes API trusts, what it signs with, and what it records.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use mainstay_access::authn::settings::Anonymous;
use mainstay_access::authn::webhook::TokenWebhook;
use mainstay_credentials::front_proxy::Headers;
use mainstay_credentials::issuer::Issuer;
use mainstay_credentials::oidc::Authenticator;
use mainstay_credentials::token_file::TokenFile;
use mainstay_kube::audit::policy::Policy;
use mainstay_kube::audit::webhook::Webhook;
use mainstay_kube::audit::{log, waiting};
use mainstay_kube_base::egress::IssuerSelections;
use mainstay_pki::signing::Signer;
use mainstay_pki::{self as pki, Pki, bundle};

use super::read_text;

/// The CAs of the Kubernetes API.
pub struct Trust {
    /// The cluster's CA is the one in `DATA_DIR/pki`.
    pub generates_ca: bool,
    /// A serving certificate that the start writes into this directory, as kube-apiserver does.
    pub self_signed: Option<(PathBuf, pki::Request)>,
    /// The CA files that authenticate users.
    pub client_authorities: Vec<PathBuf>,
    /// Aggregated servers get the generated client certificate of the front proxy.
    pub generates_proxy_client: bool,
    /// Those that the operator has given.
    pub(crate) serving_certificate: Option<PathBuf>,
    pub(crate) client_authority: Option<PathBuf>,
    /// A file that holds exactly the CAs by which clients verify `serving_certificate`.
    pub(crate) root_file: Option<PathBuf>,
    /// The certificate and key that sign CertificateSigningRequests.
    pub(crate) signing: Option<(PathBuf, PathBuf)>,
}

impl Trust {
    /// The bundle for `kube-root-ca.crt`, or `None` if the serving certificate's CA is unknown.
    pub fn root(&self, pki: Option<&Pki>) -> Result<Option<String>, String> {
        if let Some(file) = &self.root_file {
            let text = read_text("root-ca-file", file)?;
            if bundle::count(text.as_bytes()) == 0 || text.contains("PRIVATE KEY") {
                return Err(format!(
                    "{}: a root CA file must hold certificates only",
                    file.display()
                ));
            }
            return Ok(Some(text));
        }
        let generated = pki.map(|pki| String::from_utf8_lossy(&pki.authority).into_owned());
        let Some(file) = &self.serving_certificate else { return Ok(generated) };
        let chain = read_text("tls-cert-file", file)?;
        let generated =
            generated.filter(|own| bundle::is_issued_by(chain.as_bytes(), own.as_bytes()));
        Ok(generated.or_else(|| bundle::own_root(chain.as_bytes())))
    }

    /// The signer for CertificateSigningRequests, or `None` if the cluster's CA key is not here.
    pub fn signer(&self, pki: Option<&Pki>) -> Result<Option<Signer>, String> {
        if let Some((certificate, key)) = &self.signing {
            let certificate = read_text("cluster-signing-cert-file", certificate)?;
            let signer = Signer::new(&certificate, &read_text("cluster-signing-key-file", key)?);
            return signer.map(Some).map_err(|error| {
                format!(
                    "--cluster-signing-cert-file and --cluster-signing-key-file are not a CA and its \
                     key: {error}"
                )
            });
        }
        let Some(pki) = pki else { return Ok(None) };
        if let (Some(_), Some(file)) = (&self.serving_certificate, &self.client_authority)
            && !bundle::overlap(read_text("client-ca-file", file)?.as_bytes(), &pki.authority)
        {
            return Ok(None);
        }
        let text = String::from_utf8_lossy;
        let signer = Signer::new(&text(&pki.authority), &text(&pki.authority_key));
        signer.map(Some).map_err(|error| pki::PkiError::from(error).to_string())
    }
}

pub struct Authentication {
    pub tokens: Tokens,
    pub token_file: TokenFile,
    pub bootstrap_tokens: bool,
    pub front_proxy: Option<FrontProxy>,
    pub providers: Vec<Arc<Authenticator>>,
    pub issuer_selections: IssuerSelections,
    /// The file of `providers`, which is reloaded.
    pub configuration: Option<PathBuf>,
    pub webhook: Option<TokenWebhook>,
    pub anonymous: Anonymous,
}

pub struct FrontProxy {
    pub authority: PathBuf,
    pub allowed_names: Vec<String>,
    pub headers: Headers,
}

/// The tokens of service accounts.
#[derive(Clone)]
pub struct Tokens {
    pub(crate) issuers: Vec<String>,
    pub(crate) audiences: Vec<String>,
    pub signing: TokenSigning,
    pub(crate) key_files: Vec<PathBuf>,
    /// 0 for no limit.
    pub seconds_max: i64,
    pub extends: bool,
    /// `None` for this server's own.
    pub keys_url: Option<String>,
}

#[derive(Clone, PartialEq, Eq)]
pub enum TokenSigning {
    Generated,
    File(PathBuf),
    /// The socket of an external signer.
    External(PathBuf),
}

impl Tokens {
    /// `generated` has the data directory's signing key and its trusted public keys.
    pub fn issuer(&self, generated: Option<(&[u8], &[u8])>) -> Result<Issuer, String> {
        let mut verification_keys = Vec::new();
        let signing_key = match &self.signing {
            TokenSigning::External(_) => {
                return Issuer::verifying(&self.issuers, &self.audiences, Vec::new());
            }
            TokenSigning::File(path) => read_text("service-account-signing-key-file", path)?.into(),
            TokenSigning::Generated => {
                let (key, public_keys) = generated.expect("the check requires a CA or a key file");
                verification_keys.push(public_keys.to_vec());
                key.to_vec()
            }
        };
        verification_keys.extend(self.given_keys()?);
        Issuer::new(&self.issuers, &self.audiences, &signing_key, &verification_keys)
            .map_err(|reason| format!("the key for the tokens of service accounts: {reason}"))
    }

    pub(crate) fn given_keys(&self) -> Result<Vec<Vec<u8>>, String> {
        const FLAG: &str = "service-account-key-file";
        let read = |path: &PathBuf| {
            let pem = read_text(FLAG, path)?.into_bytes();
            let keys = mainstay_credentials::key::from_pem(&pem);
            keys.map(|_| pem.clone())
                .map_err(|reason| format!("--{FLAG}: {}: {reason}", path.display()))
        };
        self.key_files.iter().map(read).collect()
    }
}

/// It has at least one backend.
pub struct Audit {
    pub policy: Policy,
    pub log: Option<log::Settings>,
    pub webhook: Option<AuditWebhook>,
    /// The largest event for each backend; 0 for no limit.
    pub logged_bytes: usize,
    pub sent_bytes: usize,
}

pub struct AuditWebhook {
    pub(crate) kubeconfig: PathBuf,
    pub(crate) first_pause: Duration,
    pub(crate) batches: waiting::Settings,
}

impl AuditWebhook {
    /// Its buffer follows the memory budget, which must be set by now.
    pub fn client(&self) -> Result<Webhook, String> {
        let bytes = mainstay_runtime::memory::scaled_bytes(self.batches.bytes);
        let batches = waiting::Settings { bytes, ..self.batches.clone() };
        Webhook::read(&self.kubeconfig, self.first_pause, batches)
    }
}
