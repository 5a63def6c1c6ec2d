//! Whether a connection's client certificate is valid, for as long as that result holds.
//!
//! kube-apiserver verifies the chain for every request. Here the result is kept until the CAs are
//! reloaded, or a certificate that it rests on expires or becomes valid.

use std::cell::RefCell;
use std::ops::Range;
use std::sync::{Arc, Weak};
use std::time::Duration;

use rustls::pki_types::{CertificateDer, UnixTime};

use super::{ClientVerifier, DeferredConfig, Reloading};
use crate::http::ConnectionInfo;

/// The cached result for one chain.
#[derive(Debug, Default)]
pub struct Verdict {
    verifier: Weak<ClientVerifier>,
    /// In Unix seconds.
    period: Range<i64>,
    is_valid: bool,
}

impl Verdict {
    /// Whether `verifier` accepts `chain`, which is the same in every call, at `now` in Unix seconds.
    pub fn is_valid(
        &mut self,
        verifier: &Arc<ClientVerifier>,
        chain: &[CertificateDer<'_>],
        now: i64,
    ) -> bool {
        self.refresh(verifier, chain, now, |now| verifier.accepts(chain, now))
    }

    fn refresh(
        &mut self,
        verifier: &Arc<ClientVerifier>,
        chain: &[CertificateDer<'_>],
        now: i64,
        verify: impl FnOnce(UnixTime) -> bool,
    ) -> bool {
        if self.verifier.as_ptr() != Arc::as_ptr(verifier) || !self.period.contains(&now) {
            *self = Verdict {
                verifier: Arc::downgrade(verifier),
                period: verifier.period_around(chain, now),
                is_valid: verify(UnixTime::since_unix_epoch(Duration::from_secs(
                    now.unsigned_abs(),
                ))),
            };
        }
        self.is_valid
    }
}

/// What a [deferring](super::Acceptor::deferring) listener keeps of a client's certificate.
#[derive(Default)]
pub struct PresentedChain {
    /// `None` on any other listener, where the handshake's result stands.
    source: Option<Arc<Reloading<DeferredConfig>>>,
    /// The chain, if it was invalid at the handshake and is therefore not in `peer_certificates`.
    pub(super) rejected: Vec<CertificateDer<'static>>,
    verdict: RefCell<Verdict>,
}

impl PresentedChain {
    /// Verifies the `peer_certificates` of a new connection, and removes them if they are invalid.
    pub(super) fn record(
        source: Arc<Reloading<DeferredConfig>>,
        connection: &mut ConnectionInfo,
        now: i64,
    ) {
        let mut presented = PresentedChain { source: Some(source), ..PresentedChain::default() };
        if !presented.is_valid(connection, now) {
            presented.rejected = std::mem::take(&mut connection.peer_certificates);
        }
        connection.remembered(|| presented);
    }

    pub fn of(connection: &ConnectionInfo) -> std::rc::Rc<PresentedChain> {
        connection.remembered(PresentedChain::default)
    }

    /// The chain, leaf first, whether it is valid or not.
    pub fn unverified<'a>(
        &'a self,
        connection: &'a ConnectionInfo,
    ) -> &'a [CertificateDer<'static>] {
        if self.rejected.is_empty() { &connection.peer_certificates } else { &self.rejected }
    }

    /// Whether the listener's current CAs accept it. Takes a lock that all cores share.
    pub fn is_valid(&self, connection: &ConnectionInfo, now: i64) -> bool {
        let chain @ [leaf, others @ ..] = self.unverified(connection) else { return false };
        let Some(source) = &self.source else { return true };
        source.current().verifier.as_ref().is_some_and(|verifier| {
            let verify = |now| verifier.verify(leaf, others, now).is_ok();
            self.verdict.borrow_mut().refresh(verifier, chain, now, verify)
        })
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
    use time::OffsetDateTime;

    use super::*;
    use crate::tls::{Material, Rules};

    /// A verifier of a root, and a leaf with its intermediate. All are valid from second 100.
    fn hierarchy(ends: [i64; 3]) -> (Arc<ClientVerifier>, [CertificateDer<'static>; 2]) {
        let [root, intermediate, mut leaf] = [0, 1, 2].map(|level| {
            let mut parameters = CertificateParams::default();
            parameters.distinguished_name.push(DnType::CommonName, level.to_string());
            parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            [parameters.not_before, parameters.not_after] =
                [100, ends[level]].map(|time| OffsetDateTime::from_unix_timestamp(time).unwrap());
            parameters
        });
        leaf.is_ca = IsCa::ExplicitNoCa;
        let key = || KeyPair::generate().unwrap();
        let root = CertifiedIssuer::self_signed(root, key()).unwrap();
        let intermediate = CertifiedIssuer::signed_by(intermediate, key(), &root).unwrap();
        let leaf = leaf.signed_by(&key(), &intermediate).unwrap();
        let material =
            Material { client_authorities: vec![root.pem().into()], ..Material::default() };
        let verifier = ClientVerifier::new(&material, &Rules::default()).unwrap();
        (Arc::new(verifier), [leaf.der().clone(), intermediate.der().clone()])
    }

    #[test]
    fn a_verdict_ends_with_any_certificate_and_with_its_authority() {
        for ends in [[200, 900, 900], [900, 200, 900], [900, 900, 200]] {
            let (verifier, chain) = hierarchy(ends);
            let mut verdict = Verdict::default();
            let results =
                [99, 100, 200, 201, 150].map(|now| verdict.is_valid(&verifier, &chain, now));
            assert_eq!(results, [false, true, true, false, true], "{ends:?}");
            assert!(verdict.refresh(&verifier, &chain, 200, |_| unreachable!("it is cached")));
            assert!(!verdict.is_valid(&hierarchy(ends).0, &chain, 150));
        }
    }
}
