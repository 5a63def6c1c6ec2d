//! Authenticates client certificates: the common name is the user, and the organizations are its
//! groups. The listener verifies against all CAs together; this module determines whether the
//! client CA or the front proxy CA signed it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use http::HeaderMap;
use mainstay_credentials::names::CREDENTIAL_ID;
use mainstay_machinery::status::ApiError;
use mainstay_net::ConnectionInfo;
use mainstay_net::metrics::{Histogram, REGISTRY};
use mainstay_net::tls::{
    ClientVerifier, Material, PresentedChain, Rules, Subject, TlsError, Verdict, common_name,
};
use rustls::pki_types::CertificateDer;
use x509_parser::prelude::{FromDer, X509Certificate};

use super::User;
use super::settings::FrontProxy;

static EXPIRATION: Histogram<0> = Histogram::new(
    &REGISTRY,
    "apiserver_client_certificate_expiration_seconds",
    "The remaining lifetime of the client certificate of each request.",
    &[],
    // kube-apiserver's bounds, from half an hour to a year.
    &[
        0.0,
        1800.0,
        3600.0,
        7200.0,
        21_600.0,
        43_200.0,
        86_400.0,
        172_800.0,
        345_600.0,
        604_800.0,
        2_592_000.0,
        7_776_000.0,
        15_552_000.0,
        31_104_000.0,
    ],
);

/// A set of certificate authorities.
#[derive(Debug)]
pub struct Authorities(Option<Arc<ClientVerifier>>);

impl Authorities {
    /// Uses only the client CAs of `material`.
    pub fn make(material: &Material, rules: &Rules) -> Result<Arc<Authorities>, TlsError> {
        if material.client_authorities.is_empty() {
            return Ok(Arc::new(Authorities(None)));
        }
        Ok(Arc::new(Authorities(Some(Arc::new(ClientVerifier::new(material, rules)?)))))
    }

    fn verify(&self, verdict: &mut Verdict, chain: &[CertificateDer<'static>], now: i64) -> bool {
        self.0.as_ref().is_some_and(|verifier| verdict.is_valid(verifier, chain, now))
    }
}

/// The identity in a certificate, read once per connection, and whether it is trusted.
#[derive(Default)]
struct Peer {
    user: Option<Rc<User>>,
    /// The expiry, in Unix seconds.
    ends_at: i64,
    has_proxy_name: bool,
    /// The Unix second for which the following fields hold.
    checked_at: Option<i64>,
    /// Whether the front proxy CA signed it, and whether the client CA did.
    is_proxy: bool,
    is_user: bool,
    as_proxy: Verdict,
    as_user: Verdict,
}

/// The user of the connection's certificate, or the one that a front proxy asserts. `None` without
/// a certificate.
pub(super) fn user(
    connection: &ConnectionInfo,
    headers: &HeaderMap,
    proxy: Option<&FrontProxy>,
    now_unix_seconds: i64,
) -> Result<Option<Rc<User>>, ApiError> {
    let peer = connection.remembered(|| Peer::read(connection, proxy).map(RefCell::new));
    let Some(mut peer) = (*peer).as_ref().map(RefCell::borrow_mut) else { return Ok(None) };
    if peer.checked_at != Some(now_unix_seconds) {
        peer.check(connection, proxy, now_unix_seconds);
    }
    // Anybody can present an invalid certificate, and must not raise an alert with it.
    if peer.is_user || peer.is_proxy {
        EXPIRATION.observe([], (peer.ends_at - now_unix_seconds) as f64);
    }
    if let Some(proxy) = proxy.filter(|_| peer.is_proxy) {
        let asserted = proxy.headers.user(headers).map_err(|_| ApiError::unauthorized())?;
        if let Some(asserted) = asserted {
            return Ok(Some(Rc::new(asserted.known())));
        }
    }
    match (&peer.user, peer.is_user) {
        (Some(user), true) => Ok(Some(user.clone())),
        _ => Err(ApiError::unauthorized()),
    }
}

impl Peer {
    /// `None` without a certificate.
    fn read(connection: &ConnectionInfo, proxy: Option<&FrontProxy>) -> Option<Peer> {
        let presented = PresentedChain::of(connection);
        let leaf = presented.unverified(connection).first()?;
        let parsed = X509Certificate::from_der(leaf);
        Some(Peer {
            user: user_in(leaf).map(|user| Rc::new(user.known())),
            ends_at: parsed.map_or(0, |(_, leaf)| leaf.validity().not_after.timestamp()),
            has_proxy_name: proxy.is_some_and(|FrontProxy { allowed_names, .. }| {
                allowed_names.is_empty()
                    || allowed_names.contains(&common_name(leaf).unwrap_or_default())
            }),
            ..Peer::default()
        })
    }

    /// The connection may have outlived its certificate, an intermediate or its CA.
    fn check(&mut self, connection: &ConnectionInfo, proxy: Option<&FrontProxy>, now: i64) {
        let presented = PresentedChain::of(connection);
        let chain = presented.unverified(connection);
        let is_valid = now <= self.ends_at && presented.is_valid(connection, now);
        self.is_user = is_valid
            && proxy.is_none_or(|proxy| {
                proxy.client_authorities.current().verify(&mut self.as_user, chain, now)
            });
        // Both CA files are reloaded, and may come to share a CA. Only its name then marks a proxy.
        self.is_proxy = is_valid
            && self.has_proxy_name
            && proxy.is_some_and(|proxy| {
                !(self.is_user && proxy.allowed_names.is_empty())
                    && proxy.authorities.current().verify(&mut self.as_proxy, chain, now)
            });
        self.checked_at = Some(now);
    }
}

fn user_in(certificate: &CertificateDer<'static>) -> Option<User> {
    let (_, parsed) = X509Certificate::from_der(certificate).ok()?;
    let mut subject = Subject::decode(parsed.subject())?;
    let name = subject.common_names.pop().filter(|name| !name.is_empty())?;
    let uid = match &subject.uids[..] {
        [] => String::new(),
        [uid] if !uid.is_empty() => uid.clone(),
        _ => return None,
    };
    let id = format!("X509SHA256={}", sha256_hex(certificate));
    let extra = BTreeMap::from([(CREDENTIAL_ID.to_owned(), vec![id])]);
    Some(User { name, uid, groups: subject.organizations, extra })
}

fn sha256_hex(bytes: &[u8]) -> String {
    let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, bytes);
    digest.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, KeyPair};

    use super::*;

    fn connection(certificate: CertificateDer<'static>) -> ConnectionInfo {
        ConnectionInfo { peer_certificates: vec![certificate], ..ConnectionInfo::default() }
    }

    #[test]
    fn the_subject_is_the_user() {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, "alice");
        params.distinguished_name.push(DnType::OrganizationName, "system:masters");
        params.not_after = rcgen::date_time_ymd(2000, 1, 1);
        let key = KeyPair::generate().unwrap();
        let certificate = params.self_signed(&key).unwrap();
        let connection = connection(certificate.der().clone());
        let headers = HeaderMap::new();
        let user = user(&connection, &headers, None, 0).unwrap().unwrap();
        assert_eq!(user.name, "alice");
        assert_eq!(user.groups, ["system:masters", "system:authenticated"]);
        let late = super::user(&connection, &headers, None, 1_000_000_000);
        assert_eq!(late.unwrap_err().code().as_u16(), 401, "the certificate has expired");
    }

    #[test]
    fn malformed_certificate_is_unauthorized() {
        let connection = connection(CertificateDer::from(vec![1, 2, 3]));
        let error = user(&connection, &HeaderMap::new(), None, 0).unwrap_err();
        assert_eq!(error.code().as_u16(), 401);
    }
}
