//! Which certificates a peer port accepts.

use std::io::{ErrorKind, Read as _};
use std::process::Command;
use std::time::Duration;

use mainstay_tests::cluster::free_port;
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::tls::{self, Authority, Identity};

use crate::support::wait_for;

/// A single member with a TLS peer port.
struct Member {
    process: Mainstay,
    peer: String,
    trusted: String,
    _directory: Directory,
}

impl Member {
    fn start(authority: &Authority, flags: &str) -> Member {
        let directory = Directory::new();
        let own = authority.sign("one", &["localhost", "127.0.0.1"], 1);
        for (name, content) in
            [("ca.crt", &authority.pem), ("crt", &own.certificate), ("key", &own.key)]
        {
            std::fs::write(directory.path().join(name), content).unwrap();
        }
        let peer = format!("127.0.0.1:{}", free_port());
        let line = format!(
            "store --listen-client-urls=http://127.0.0.1:0 --listen-peer-urls=https://{peer} \
             --initial-advertise-peer-urls=https://{peer} --peer-cert-file=crt --peer-key-file=key {flags}"
        );
        let mut command = Command::new(binary());
        command.args(line.split_whitespace()).current_dir(directory.path());
        let trusted = authority.pem.clone();
        Member { process: Mainstay::spawn(command), peer, trusted, _directory: directory }
    }

    /// An accepted connection stays open for the peer's greeting. The log tells of a refusal.
    fn assert_refuses(&self, client: Option<&Identity>, reason: &str) {
        assert!(!self.keeps_open(client, Duration::from_secs(20)), "{reason}");
        wait_for(reason, || self.process.stderr().contains(reason));
    }

    fn assert_accepts(&self, client: Option<&Identity>) {
        assert!(self.keeps_open(client, Duration::from_millis(500)), "{}", self.process.stderr());
    }

    fn keeps_open(&self, client: Option<&Identity>, wait: Duration) -> bool {
        let mut stream =
            tls::connect(&self.peer, &self.trusted, client, rustls::ALL_VERSIONS).unwrap();
        while stream.conn.is_handshaking() {
            stream.conn.complete_io(&mut stream.sock).unwrap();
        }
        stream.sock.set_read_timeout(Some(wait)).unwrap();
        stream
            .read(&mut [0])
            .map_or_else(|error| error.kind() == ErrorKind::WouldBlock, |length| length > 0)
    }
}

#[test]
fn a_peer_must_connect_from_an_address_that_its_certificate_names() {
    let authority = Authority::new("peers");
    let elsewhere = authority.sign("two", &["127.0.0.2"], 2);
    let member = Member::start(&authority, "--peer-trusted-ca-file=ca.crt");
    member.assert_refuses(Some(&elsewhere), "valid for 127.0.0.2, not 127.0.0.1");
    member.assert_accepts(Some(&authority.sign("two", &["localhost"], 3)));
    let flags = "--peer-trusted-ca-file=ca.crt --experimental-peer-skip-client-san-verification";
    Member::start(&authority, flags).assert_accepts(Some(&elsewhere));
}

#[test]
fn without_a_ca_file_a_loopback_listener_relies_on_the_local_user() {
    Member::start(&Authority::new("peers"), "").assert_accepts(None);
}
