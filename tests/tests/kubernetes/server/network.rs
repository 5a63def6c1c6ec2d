//! Client certificates and outbound calls, as kube-apiserver handles them.

use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::process::Command;
use std::sync::{Arc, Mutex, mpsc};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD as BASE64;
use mainstay_credentials::discovery;
use mainstay_credentials::signer::Signer;
use mainstay_tests::kube::{Caller, GOOD_YEAR, TestServer};
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::tls::{self, Authority};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook};
use serde_json::{Value, json};

fn signer() -> Signer {
    Signer::from_pem(Authority::new("any").sign("any", &[], 1).key.as_bytes()).unwrap()
}

/// A token without a key ID.
fn token(signer: &Signer, issuer: &str) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    let claims = json!({"iss": issuer, "aud": "app", "exp": now + 600, "sub": "alice"});
    let message =
        [json!({"alg": "ES256"}), claims].map(|part| BASE64.encode(part.to_string())).join(".");
    format!("{message}.{}", BASE64.encode(signer.sign(message.as_bytes()).unwrap()))
}

#[test]
fn certificates_from_plain_openssl_commands_are_verified() {
    if ["openssl", "curl"].iter().any(|tool| Command::new(tool).arg("--help").output().is_err()) {
        return mainstay_tests::skip("certificates made by openssl", "needs openssl and curl");
    }
    let directory = Directory::new();
    let tokens = directory.path().join("tokens.csv");
    std::fs::write(&tokens, "secret,bob,1\n").unwrap();
    let api = TestServer::open(&[&format!("--token-auth-file={}", tokens.display())]);
    let run = |script: &str| {
        let mut shell = Command::new("sh");
        let output = shell.args(["-c", script]).current_dir(api.directory.path()).output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    };
    // The other CA has the same name as the server's.
    run("openssl x509 -in data/pki/ca.crt -signkey data/pki/admin.key -out other.crt
         echo basicConstraints=CA:TRUE >marked; echo extendedKeyUsage=serverAuth >server
         echo extendedKeyUsage=clientAuth >client");
    // Otherwise curl itself refuses the weak key.
    let weak = "openssl_conf=a\n[a]\nssl_conf=b\n[b]\nsystem_default=c\n[c]\n\
                CipherString=DEFAULT@SECLEVEL=0\n";
    std::fs::write(api.directory.path().join("weak.cnf"), weak).unwrap();
    let own = "-CA data/pki/ca.crt -CAkey data/pki/ca.key";
    let token = "-H 'Authorization: Bearer secret'";
    for (bits, signing, options, expected) in [
        (2048, own.to_owned(), "", "200"),
        (2048, format!("{own} -extfile marked"), "", "200"),
        (2048, format!("{own} -extfile server"), "", "401"),
        (2048, format!("{own} -days -1"), "", "401"),
        (2048, "-CA other.crt -CAkey data/pki/admin.key".to_owned(), "", "401"),
        (1024, own.to_owned(), "", "401"),
        // webpki itself accepts a version 3 certificate with a weak key.
        (1024, format!("{own} -extfile client"), "", "401"),
        (1024, format!("{own} -extfile client"), "--tls-max 1.2", "401"),
        // The token's user, who unlike the certificate's may not read Secrets.
        (1024, format!("{own} -extfile client"), token, "403"),
    ] {
        let status = run(&format!(
            "rm -f user.crt
             openssl req -newkey rsa:{bits} -nodes -keyout user.key -subj /CN=a/O=system:masters |
                 openssl x509 -req -set_serial 5 {signing} -out user.crt &&
             OPENSSL_CONF=weak.cnf curl -qs --noproxy '*' -m20 -o/dev/null -w'%{{http_code}}' \
                 --cacert data/pki/ca.crt --cert user.crt --key user.key {options} \
                 https://{}/api/v1/secrets",
            api.address()
        ));
        assert_eq!(status, expected, "{bits} bits, {signing} {options}");
    }
    wait_for("the weak key is logged", || api.server.stderr().contains("1024 bits is too weak"));
}

#[test]
fn only_the_preferred_curves_are_negotiated() {
    let api = TestServer::open(&["--tls-curve-preferences=25,24"]);
    let trusted = api.read("pki/ca.crt");
    for version in rustls::ALL_VERSIONS {
        let mut stream = tls::connect(api.address(), &trusted, None, &[*version]).unwrap();
        while stream.conn.is_handshaking() {
            stream.conn.complete_io(&mut stream.sock).unwrap();
        }
        let group = stream.conn.negotiated_key_exchange_group().unwrap();
        assert_eq!(group.name(), rustls::NamedGroup::secp384r1, "{version:?}");
    }
    assert!(api.server.stderr().contains("curves that are not served: 25"));
}

#[test]
fn a_token_counts_beside_an_unusable_certificate() {
    let directory = Directory::new();
    let tokens = directory.path().join("tokens.csv");
    std::fs::write(&tokens, "secret,bob,1\n").unwrap();
    let api = TestServer::open(&[&format!("--token-auth-file={}", tokens.display())]);
    let foreign = Authority::new("other").sign_user("admin", &["system:masters"], GOOD_YEAR);
    let expired = api.authority.sign_user("admin", &["system:masters"], 2020);
    for caller in [foreign, expired].map(Caller::with) {
        assert_eq!(api.get(&caller, "/version").code, 401, "it is not anonymous");
        let denied = api.get(&caller.saying("Authorization", "Bearer secret"), "/api/v1/secrets");
        assert!(denied.code == 403 && denied.text.contains("bob"), "{denied:?}");
    }
}

#[test]
fn oidc_keys_are_fetched_again_when_none_fits() {
    let state = Arc::new(Mutex::new((String::new(), Value::Null)));
    let served = state.clone();
    let provider = Webhook::start(&["localhost"], move |path, _| {
        let (issuer, keys) = served.lock().unwrap().clone();
        let configuration = json!({"issuer": issuer, "jwks_uri": format!("{issuer}/keys")});
        Act::Answer(if path == "/keys" { keys } else { configuration })
    });
    let issuer = format!("https://localhost:{}", provider.port);
    let directory = Directory::new();
    let authority = directory.path().join("provider.crt");
    std::fs::write(&authority, &provider.authority).unwrap();
    let api = TestServer::open(&[
        &format!("--oidc-issuer-url={issuer}"),
        &format!("--oidc-ca-file={}", authority.display()),
        "--oidc-client-id=app",
        "--oidc-signing-algs=ES256",
    ]);
    for signer in [signer(), signer()] {
        let keys = discovery::key_set(&[signer.public_key().clone()]).to_string();
        *state.lock().unwrap() = (issuer.clone(), keys.parse().unwrap());
        let caller = Caller::bearer(&token(&signer, &issuer));
        wait_for("the key is accepted", || (0..8).all(|_| api.get(&caller, "/apis").code == 200));
    }
}

#[test]
fn outbound_calls_use_the_proxy_of_the_environment() {
    let proxy = TcpListener::bind("127.0.0.1:0").unwrap();
    let directory = Directory::new();
    let mut command = Command::new(binary());
    command
        .args(["serve", "--listen-client-urls=http://127.0.0.1:0", "--secure-port=0"])
        .args(["--oidc-issuer-url=https://issuer.test", "--oidc-client-id=app"])
        .args(["--oidc-signing-algs=ES256", "--data-dir"])
        .arg(directory.path())
        .env("HTTPS_PROXY", format!("http://user:word@{}", proxy.local_addr().unwrap()))
        .env("NO_PROXY", "other.test");
    let server = Mainstay::spawn(command);
    let (sender, heads) = mpsc::channel();
    std::thread::spawn(move || {
        let lines = BufReader::new(proxy.accept().unwrap().0).lines().map(Result::unwrap);
        sender.send(lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>())
    });
    let address = server.banner.lines().find_map(|line| line.split_once("https://")).unwrap().1;
    let trusted = std::fs::read_to_string(directory.path().join("pki/ca.crt")).unwrap();
    let mut stream = tls::connect(address, &trusted, None, rustls::ALL_VERSIONS).unwrap();
    let token = token(&signer(), "https://issuer.test");
    let request = format!("GET /apis HTTP/1.1\r\nhost: x\r\nauthorization: Bearer {token}\r\n\r\n");
    std::io::Write::write_all(&mut stream, request.as_bytes()).unwrap();
    let head = heads.recv_timeout(Duration::from_secs(20)).unwrap();
    assert_eq!(head[0], "CONNECT issuer.test:443 HTTP/1.1");
    assert!(head.contains(&"Proxy-Authorization: Basic dXNlcjp3b3Jk".to_owned()), "{head:?}");
}

#[test]
fn webhooks_are_routed_to_endpoints_on_request() {
    let api = TestServer::open(&["--enable-aggregator-routing"]);
    // Headless, so that there is no cluster IP to connect to by mistake.
    let spec = json!({"clusterIP": "None", "ports": [{"port": 443}]});
    api.create(
        "/api/v1/namespaces/default/services",
        json!({"metadata": {"name": "hook"}, "spec": spec}),
    );
    let rule = json!({
        "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"],
    });
    let hook = json!({
        "name": "w.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "rules": [rule], "clientConfig": {"service": {"namespace": "default", "name": "hook"}},
    });
    let path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";
    api.create(path, json!({"metadata": {"name": "w"}, "webhooks": [hook]}));
    wait_for("the endpoints are looked up", || {
        let path = "/api/v1/namespaces/default/secrets?dryRun=All";
        let response = api.ask(api.admin(), "POST", path, r#"{"metadata":{"name":"s"}}"#);
        response.text.contains("no endpoints available for service")
    });
}
