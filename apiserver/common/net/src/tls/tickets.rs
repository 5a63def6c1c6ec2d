//! Session resumption with tickets (RFC 8446, section 4.6.1; RFC 5077), which needs no signatures
//! and no per-client state.
//!
//! A resumed session keeps its previously verified certificate and gets a new ticket. To bound
//! that, the ticket key is replaced every hour, and whenever the CAs or revocation lists change.

use std::io;
use std::sync::Arc;

use mainstay_request::Lock;
use rustls::crypto::aws_lc_rs::Ticketer;
use rustls::server::ProducesTickets;
use rustls::{CommonState, HandshakeKind};
use x509_parser::prelude::{FromDer, X509Certificate};

const KEY_SECONDS: u32 = 3600;

/// Encrypts and decrypts the tickets of one configuration, on all cores.
#[derive(Debug)]
pub(super) struct Tickets {
    monotonic_ms: fn() -> u64,
    /// The key and the hour that it belongs to.
    key: Lock<Option<(u64, Arc<dyn ProducesTickets>)>>,
}

impl Tickets {
    pub(super) fn new(monotonic_ms: fn() -> u64) -> Tickets {
        Tickets { monotonic_ms, key: Lock::default() }
    }

    fn key(&self) -> Option<Arc<dyn ProducesTickets>> {
        let mut key = self.key.lock();
        let hour = (self.monotonic_ms)() / 1000 / u64::from(KEY_SECONDS);
        if key.as_ref().is_none_or(|(own, _)| *own != hour) {
            *key = Ticketer::new().ok().map(|key| (hour, key));
        }
        key.as_ref().map(|(_, key)| key.clone())
    }
}

impl ProducesTickets for Tickets {
    fn enabled(&self) -> bool {
        true
    }

    fn lifetime(&self) -> u32 {
        KEY_SECONDS
    }

    fn encrypt(&self, session: &[u8]) -> Option<Vec<u8>> {
        self.key()?.encrypt(session)
    }

    fn decrypt(&self, ticket: &[u8]) -> Option<Vec<u8>> {
        self.key()?.decrypt(ticket)
    }
}

/// Refuses a resumed session whose client certificate has expired since it was verified.
pub(super) fn check_resumed(session: &CommonState, now_unix_seconds: i64) -> io::Result<()> {
    let (Some(HandshakeKind::Resumed), Some([own, ..])) =
        (session.handshake_kind(), session.peer_certificates())
    else {
        return Ok(());
    };
    match X509Certificate::from_der(own) {
        Ok((_, own)) if now_unix_seconds <= own.validity().not_after.timestamp() => Ok(()),
        _ => Err(io::Error::other("the client certificate of a resumed session has expired")),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use rustls::{ClientConfig, ClientConnection, Connection, ServerConfig, ServerConnection};

    use super::super::{Material, Rules, client_config, server_config};
    use super::*;

    fn pass(from: &mut Connection, to: &mut Connection) {
        let mut bytes = Vec::new();
        while from.write_tls(&mut bytes).unwrap() > 0 {}
        let mut rest = &bytes[..];
        while !rest.is_empty() {
            to.read_tls(&mut rest).unwrap();
            to.process_new_packets().unwrap();
        }
    }

    /// Completes a handshake and returns the server side.
    fn session(client: &Arc<ClientConfig>, server: &Arc<ServerConfig>) -> Connection {
        let name = "localhost".try_into().unwrap();
        let mut client = ClientConnection::new(client.clone(), name).unwrap().into();
        let mut server = ServerConnection::new(server.clone()).unwrap().into();
        for _ in 0..3 {
            pass(&mut client, &mut server);
            pass(&mut server, &mut client);
        }
        assert_eq!(server.peer_certificates().map(<[_]>::len), Some(1));
        server
    }

    fn is_resumed(client: &Arc<ClientConfig>, server: &Arc<ServerConfig>) -> bool {
        session(client, server).handshake_kind() == Some(HandshakeKind::Resumed)
    }

    fn material() -> Material {
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        Material {
            certificate: made.cert.pem().into_bytes(),
            key: made.signing_key.serialize_pem().into_bytes(),
            client_authorities: vec![made.cert.pem().into_bytes()],
            ..Material::default()
        }
    }

    #[test]
    fn many_clients_resume_until_the_configuration_is_another_one() {
        let material = material();
        let rules = Rules::default();
        let server = server_config(&material, &rules).unwrap();
        // More clients than rustls's session cache holds.
        let clients: Vec<_> = (0..300).map(|_| client_config(&material, &rules).unwrap()).collect();
        assert!(clients.iter().all(|client| !is_resumed(client, &server)));
        assert!(clients.iter().all(|client| is_resumed(client, &server)));
        assert!(!is_resumed(&clients[0], &server_config(&material, &rules).unwrap()));
    }

    #[test]
    fn no_ticket_outlives_its_hour() {
        static NOW_MS: AtomicU64 = AtomicU64::new(3_599_999);
        let tickets = Tickets::new(|| NOW_MS.load(Ordering::Relaxed));
        let ticket = tickets.encrypt(b"session").unwrap();
        assert_eq!(tickets.decrypt(&ticket).unwrap(), b"session");
        NOW_MS.fetch_add(1, Ordering::Relaxed);
        assert_eq!(tickets.decrypt(&ticket), None);
    }

    #[test]
    fn no_session_is_resumed_beyond_the_end_of_its_certificate() {
        let material = material();
        let rules = Rules::default();
        let server = server_config(&material, &rules).unwrap();
        let client = client_config(&material, &rules).unwrap();
        assert!(!is_resumed(&client, &server));
        let resumed = session(&client, &server);
        let end = rcgen::CertificateParams::default().not_after.unix_timestamp();
        assert_eq!([end, end + 1].map(|now| check_resumed(&resumed, now).is_ok()), [true, false]);
    }
}
