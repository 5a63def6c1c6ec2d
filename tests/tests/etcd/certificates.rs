//! Certificate reloading and client certificate restrictions of the etcd API.

use std::path::PathBuf;
use std::time::Duration;

use mainstay_tests::process::{Directory, Mainstay};
use mainstay_tests::tls::{self, Authority, Identity};
use mainstay_tests::wait::wait_for;

struct Setup {
    directory: Directory,
    authority: Authority,
    server: Identity,
}

impl Setup {
    fn new() -> Setup {
        let authority = Authority::new("test CA");
        let server = authority.sign("server", &["localhost", "127.0.0.1"], 1);
        let setup = Setup { directory: Directory::new(), authority, server };
        setup.write("ca.crt", &setup.authority.pem);
        setup.write("tls.crt", &setup.server.certificate);
        setup.write("tls.key", &setup.server.key);
        setup
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn write(&self, name: &str, content: &str) {
        tls::replace(&self.path(name), content);
    }

    fn start(&self, more: &[&str]) -> Mainstay {
        let file = |flag: &str, name: &str| format!("--{flag}={}", self.path(name).display());
        let data = self.path("data");
        let flags = [file("cert-file", "tls.crt"), file("key-file", "tls.key")];
        let mut flags: Vec<&str> = flags.iter().map(String::as_str).collect();
        flags.extend(["--cores=2", "--listen-client-urls=https://127.0.0.1:0"]);
        flags.extend(more);
        Mainstay::store(&data, &flags)
    }

    fn flag(&self, name: &str, file: &str) -> String {
        format!("--{name}={}", self.path(file).display())
    }

    /// Whether this client is served.
    fn serves(&self, server: &Mainstay, client: Option<&Identity>) -> bool {
        match tls::get(&server.etcd, "/version", &self.authority.pem, client) {
            Ok((response, _)) => {
                assert!(response.contains("etcdserver"), "{response}");
                true
            }
            Err(_) => false,
        }
    }
}

#[test]
fn certificates_are_replaced_without_a_restart() {
    let setup = Setup::new();
    let server = setup.start(&[]);
    let served_certificate = |trusted: &str| {
        tls::get(&server.etcd, "/health", trusted, None).map(|(_, certificate)| certificate)
    };
    let first = served_certificate(&setup.authority.pem).expect("served");

    // With only the certificate replaced, the old pair stays in use and one error is logged.
    let other = Authority::new("another CA");
    let next = other.sign("server", &["localhost"], 2);
    setup.write("tls.crt", &next.certificate);
    wait_for("the mistake is told", || {
        assert_eq!(served_certificate(&setup.authority.pem).expect("still served"), first);
        server.stderr().contains("the certificates that were served so far stay")
    });
    std::thread::sleep(Duration::from_millis(2500));
    assert_eq!(served_certificate(&setup.authority.pem).expect("still served"), first);
    assert_eq!(server.stderr().matches("served so far stay").count(), 1, "{}", server.stderr());

    // With both files replaced, new connections get the new certificate.
    setup.write("tls.key", &next.key);
    wait_for("the new pair is served", || served_certificate(&other.pem).is_ok());
    assert_ne!(served_certificate(&other.pem).expect("served"), first);
    assert!(served_certificate(&setup.authority.pem).is_err());
    server.wait_for_log("new certificates taken");
    assert!(server.stop().success());
}

#[test]
fn revoked_certificates_are_refused_from_then_on() {
    let setup = Setup::new();
    let good = setup.authority.sign("good", &[], 20);
    let bad = setup.authority.sign("bad", &[], 30);
    setup.write("revoked.pem", &setup.authority.revoke(&[10]));
    let flags =
        [setup.flag("trusted-ca-file", "ca.crt"), setup.flag("client-crl-file", "revoked.pem")];
    let server = setup.start(&[&flags[0], &flags[1]]);
    assert!(setup.serves(&server, Some(&good)) && setup.serves(&server, Some(&bad)));
    assert!(!setup.serves(&server, None));
    setup.write("revoked.pem", &setup.authority.revoke(&[10, 30]));
    wait_for("the list is read again", || !setup.serves(&server, Some(&bad)));
    assert!(setup.serves(&server, Some(&good)));
    // An invalid revocation list is ignored, and the previous one stays in effect.
    setup.write("revoked.pem", "nonsense");
    wait_for("it is told", || {
        assert!(!setup.serves(&server, Some(&bad)));
        server.stderr().contains("revocation list can't be used")
    });
    assert!(setup.serves(&server, Some(&good)));
    assert!(server.stop().success());
}

#[test]
fn client_ca_is_reloaded() {
    let setup = Setup::new();
    let other = Authority::new("another CA");
    let ours = setup.authority.sign("ours", &[], 2);
    let theirs = other.sign("theirs", &[], 3);
    let server = setup.start(&[&setup.flag("trusted-ca-file", "ca.crt")]);
    assert!(setup.serves(&server, Some(&ours)) && !setup.serves(&server, Some(&theirs)));
    setup.write("ca.crt", &other.pem);
    wait_for("the authority is read again", || setup.serves(&server, Some(&theirs)));
    assert!(!setup.serves(&server, Some(&ours)));
    assert!(server.stop().success());
}

#[test]
fn only_allowed_names_are_accepted() {
    let setup = Setup::new();
    let authority = setup.flag("trusted-ca-file", "ca.crt");
    let node = setup.authority.sign("node", &["node.example"], 2);
    let guest = setup.authority.sign("guest", &["guest.example"], 3);
    for flag in
        ["--client-cert-allowed-cn=other,node", "--client-cert-allowed-hostname=node.example"]
    {
        let server = setup.start(&[&authority, flag]);
        assert!(setup.serves(&server, Some(&node)), "{flag}");
        assert!(!setup.serves(&server, Some(&guest)) && !setup.serves(&server, None), "{flag}");
        assert!(server.stop().success());
    }
}

#[test]
fn versions_of_tls_are_chosen() {
    let setup = Setup::new();
    let older = &rustls::version::TLS12;
    let newer = &rustls::version::TLS13;
    for (flags, old_works, new_works) in [
        (&["--tls-min-version=TLS1.3"][..], false, true),
        (&["--tls-max-version=TLS1.2"], true, false),
        (&["--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"], true, true),
        (&["--cipher-suites=TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"], false, true),
    ] {
        let server = setup.start(flags);
        for (version, works) in [(older, old_works), (newer, new_works)] {
            let handshake = || {
                let mut stream =
                    tls::connect(&server.etcd, &setup.authority.pem, None, &[version])?;
                stream.conn.complete_io(&mut stream.sock)
            };
            assert_eq!(handshake().is_ok(), works, "{flags:?} {version:?}");
        }
        assert!(server.stop().success());
    }
}

#[test]
fn kubernetes_api_reloads_certificates() {
    let setup = Setup::new();
    let data = setup.path("data");
    let own =
        [setup.flag("tls-cert-file", "tls.crt"), setup.flag("tls-private-key-file", "tls.key")];
    let server = Mainstay::serve(&data, &["--cores=1", &own[0], &own[1]]);
    let line = server.banner.lines().find_map(|line| line.trim().strip_prefix("Kubernetes:"));
    let address =
        line.expect("a Kubernetes address").trim().strip_prefix("https://").expect("a URL");
    let live = |trusted: &str| tls::get(address, "/livez", trusted, None);
    wait_for("it has started", || live(&setup.authority.pem).expect("served").0.contains("200 OK"));
    let other = Authority::new("another CA");
    let next = other.sign("server", &["localhost"], 2);
    setup.write("tls.crt", &next.certificate);
    setup.write("tls.key", &next.key);
    wait_for("the new pair is served", || live(&other.pem).is_ok());
    assert!(live(&setup.authority.pem).is_err());
    assert!(server.stop().success());
}
