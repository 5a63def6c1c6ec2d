//! Client tests against local mock servers, over real sockets and TLS.

use std::future::Future;
use std::io::{Read, Write};
use std::net::TcpListener;
use std::thread;

use futures_rustls::TlsAcceptor;
use futures_util::io::{AsyncReadExt, AsyncWriteExt};
use mainstay_runtime::net::Listener;
use mainstay_runtime::run_standalone;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use socket2::{Domain, Socket, Type};

use super::*;
use crate::rt::{HyperStream, read_buffer};

/// The mock's response to a request, by connection and request number; `None` closes the
/// connection.
type Script = fn(connection: usize, request: usize, head: &str) -> Option<String>;

/// Starts a mock server with one thread per connection.
fn server(tls: Option<Arc<ServerConfig>>, script: Script) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = listener.local_addr().expect("bound");
    thread::spawn(move || {
        for (number, stream) in listener.incoming().flatten().enumerate() {
            let tls = tls.clone();
            thread::spawn(move || match tls {
                None => talk(stream, number, script),
                Some(config) => {
                    let session = ServerConnection::new(config).expect("a session");
                    talk(StreamOwned::new(session, stream), number, script);
                }
            });
        }
    });
    address
}

fn talk<S: Read + Write>(mut stream: S, connection: usize, script: Script) {
    let mut received = Vec::new();
    for request in 0.. {
        let end = loop {
            if let Some(end) = received.windows(4).position(|four| four == b"\r\n\r\n") {
                break end + 4;
            }
            let mut some = [0; 1024];
            match stream.read(&mut some) {
                Ok(0) | Err(_) => return,
                Ok(read) => received.extend_from_slice(&some[..read]),
            }
        };
        let rest = received.split_off(end);
        let head = String::from_utf8(std::mem::replace(&mut received, rest)).expect("a head");
        let Some(response) = script(connection, request, &head) else { return };
        if stream.write_all(response.as_bytes()).and_then(|()| stream.flush()).is_err() {
            return;
        }
    }
}

fn response(body: &str) -> Option<String> {
    Some(format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len()))
}

fn get(url: impl std::fmt::Display) -> Request<Bytes> {
    Request::get(url.to_string()).body(Bytes::new()).expect("a good URL")
}

/// Runs a test on its own executor.
fn run<T: Send + 'static, F: Future<Output = T> + 'static>(
    test: impl FnOnce(Client) -> F + Send + 'static,
) -> T {
    run_standalone(move || test(Client::new())).expect("an executor")
}

#[test]
fn open_connections_are_reused() {
    let script: Script = |connection, request, head| {
        let path = head.split(' ').nth(1).unwrap_or_default();
        match (connection, request, path) {
            // Close a connection that the client considers idle.
            (0, 2, _) => None,
            (_, _, "/long") => response(&"x".repeat(100_000)),
            _ => response(&format!("{connection} {request} {path}")),
        }
    };
    let address = server(None, script);
    run(async move |client: Client| {
        let fetch = async |path: &str, bounds| {
            let url = format!("http://{address}{path}");
            client.fetch(get(url), &Route::default(), bounds).await
        };
        for (path, expected) in [("/a?b=c", "0 0 /a?b=c"), ("", "0 1 /"), ("/c", "1 0 /c")] {
            let body = fetch(path, Bounds::default()).await.expect("a response").into_body();
            assert_eq!(body, expected);
        }
        let small = Bounds { answer_bytes: 99_999, ..Bounds::default() };
        let error = fetch("/long", small).await.expect_err("too long");
        assert_eq!(error.failure, Failure::TooLarge(99_999));
        let whole = Bounds { answer_bytes: 100_000, ..Bounds::default() };
        assert_eq!(fetch("/long", whole).await.expect("a response").body().len(), 100_000);
    });
}

#[test]
fn redirects_are_followed_only_when_enabled() {
    let script: Script = |_, _, head| match head.split(' ').nth(1) {
        Some("/end") => response("end"),
        _ => Some("HTTP/1.1 302 Found\r\nlocation: /end\r\ncontent-length: 0\r\n\r\n".to_owned()),
    };
    let address = server(None, script);
    run(async move |client: Client| {
        for (redirects, status) in [(0, StatusCode::FOUND), (1, StatusCode::OK)] {
            let bounds = Bounds { redirects, ..Bounds::default() };
            let request = get(format_args!("http://{address}/"));
            let response = client.fetch(request, &Route::default(), bounds).await;
            assert_eq!(response.expect("a response").status(), status);
        }
    });
}

#[test]
fn upgrade_returns_the_stream() {
    let script: Script = |_, request, head| match (request, head.split(' ').nth(1)) {
        (0, Some("/no")) => response("no"),
        (0, _) => Some(
            "HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\nfirst"
                .to_owned(),
        ),
        _ => Some(format!("you said {head}")),
    };
    let address = server(None, script);
    run(async move |client: Client| {
        let request_with = async |path: &str| {
            let request = Request::post(format!("http://{address}{path}"))
                .header("connection", "upgrade")
                .header("upgrade", "echo")
                .body(BoxedBody::empty())
                .expect("a good request");
            client.upgrade(request, &Route::default(), Duration::from_secs(5)).await
        };
        let Ok(Upgrade::Answered(refused)) = request_with("/no").await else {
            panic!("it said no")
        };
        assert_eq!(refused.into_body().collect(9).await.expect("a body"), "no");
        let Ok(Upgrade::Switched(head, mut stream)) = request_with("/yes").await else {
            panic!("switched")
        };
        assert_eq!(head.headers()["upgrade"], "echo");
        let mut first = [0; 5];
        stream.read_exact(&mut first).await.expect("bytes right behind the head");
        assert_eq!(&first, b"first");
        stream.write_all(b"hello\r\n\r\n").await.expect("written");
        let mut second = [0; 18];
        stream.read_exact(&mut second).await.expect("a response");
        assert_eq!(&second, b"you said hello\r\n\r\n");
    });
}

#[test]
fn errors_match_the_go_client() {
    let silent: Script = |_, _, _| {
        thread::sleep(Duration::from_secs(30));
        None
    };
    let closing = server(None, |_, _, _| None);
    let slow = server(None, silent);
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let plain = listener.local_addr().expect("bound");
    thread::spawn(move || {
        let (mut stream, _) = listener.accept()?;
        stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n")?;
        stream.read_to_end(&mut Vec::new())
    });
    let free = TcpListener::bind("127.0.0.1:0").expect("a port").local_addr().expect("bound");
    let cases = [
        (format!("http://{free}/a"), format!("dial tcp {free}: connect: connection refused")),
        (format!("http://{closing}/a"), "EOF".to_owned()),
        (format!("http://{slow}/a"), "context deadline exceeded".to_owned()),
        (
            format!("https://{plain}/a"),
            "http: server gave HTTP response to HTTPS client".to_owned(),
        ),
        ("ftp://a.test/a".to_owned(), "unsupported protocol scheme \"ftp\"".to_owned()),
        (
            "http://no-such-host.invalid/a".to_owned(),
            "dial tcp: lookup no-such-host.invalid: no such host".to_owned(),
        ),
    ];
    run(async move |client: Client| {
        for (url, expected) in cases {
            let timeout_ms = if expected.contains("deadline") { 300 } else { 60_000 };
            let bounds = Bounds { timeout: Duration::from_millis(timeout_ms), ..Bounds::default() };
            let route = Route {
                address: None,
                tls: Arc::new(TlsOptions { unverified: true, ..TlsOptions::default() }),
            };
            let error = client.fetch(get(&url), &route, bounds).await.expect_err("no answer");
            assert_eq!(error.to_string(), format!("Get \"{url}\": {expected}"));
        }
    });
}

struct TestCertificate {
    pem: Vec<u8>,
    config: Arc<ServerConfig>,
}

fn server_config(chain: &rcgen::Certificate, key: &KeyPair) -> TestCertificate {
    let key = PrivateKeyDer::from_pem_slice(key.serialize_pem().as_bytes()).expect("a key");
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_no_client_auth()
        .with_single_cert(vec![chain.der().clone()], key)
        .expect("a certificate");
    TestCertificate { pem: chain.pem().into_bytes(), config: Arc::new(config) }
}

/// A certificate for `names`, signed by `authority` or self-signed.
fn made(
    names: &[&str],
    authority: Option<&CertifiedIssuer<'static, KeyPair>>,
    years: i32,
) -> TestCertificate {
    let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
    let mut parameters = CertificateParams::new(names).expect("good names");
    parameters.distinguished_name.push(DnType::CommonName, "webhook");
    parameters.not_before = rcgen::date_time_ymd(2020, 1, 1);
    parameters.not_after = rcgen::date_time_ymd(2020 + years, 1, 1);
    let key = KeyPair::generate().expect("a key");
    let certificate = match authority {
        Some(authority) => parameters.signed_by(&key, authority),
        None => {
            // Many webhooks use a self-signed CA certificate as their leaf.
            parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            parameters.self_signed(&key)
        }
    };
    server_config(&certificate.expect("a certificate"), &key)
}

#[test]
fn certificates_are_checked_as_go_checks_them() {
    let mut parameters = CertificateParams::default();
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let key = KeyPair::generate().expect("a key");
    let authority = CertifiedIssuer::self_signed(parameters, key).expect("an authority");
    let bundle = authority.pem().into_bytes();
    let by_authority = |names: &[&str], years| made(names, Some(&authority), years);
    let own = made(&["a.test"], None, 100);
    let failed = "tls: failed to verify certificate: x509: ";
    let cases = [
        (by_authority(&["a.test"], 100), bundle.clone(), ""),
        (
            by_authority(&["b.test", "*.c.test"], 100),
            bundle.clone(),
            "certificate is valid for b.test, *.c.test, not a.test",
        ),
        (
            by_authority(&["127.0.0.1"], 100),
            bundle.clone(),
            "certificate is not valid for any names, but wanted to match a.test",
        ),
        (
            by_authority(&["a.test"], 1),
            bundle.clone(),
            "certificate has expired or is not yet valid: current time ",
        ),
        (made(&["a.test"], None, 100), bundle.clone(), "certificate signed by unknown authority"),
        (TestCertificate { pem: Vec::new(), config: own.config.clone() }, own.pem.clone(), ""),
        (made(&["b.test"], None, 100), Vec::new(), "certificate is valid for b.test, not a.test"),
    ];
    let cases = cases.map(|(made, bundle, expected)| {
        let bundle = if bundle.is_empty() { made.pem } else { bundle };
        let address = server(Some(made.config), |_, _, head| {
            response(head.lines().last().unwrap_or_default())
        });
        (address, bundle, expected)
    });
    run(async move |client: Client| {
        for (address, bundle, expected) in cases {
            let request_with = async |tls: TlsOptions| {
                let route = Route { address: Some(address), tls: Arc::new(tls) };
                client.fetch(get("https://a.test:1/b"), &route, Bounds::default()).await
            };
            let response =
                request_with(TlsOptions { authorities: Some(bundle), ..Default::default() }).await;
            match response {
                Ok(_) => assert_eq!(expected, ""),
                Err(error) => {
                    let text = error.to_string();
                    let start = format!("Get \"https://a.test:1/b\": {failed}{expected}");
                    assert!(
                        !expected.is_empty() && text.starts_with(&start),
                        "{text}, not {start}"
                    );
                }
            }
            request_with(TlsOptions { unverified: true, ..Default::default() })
                .await
                .expect("no check");
        }
    });
}

/// Serves only HTTP/2, and responds with the connection's number, the authority and the target.
async fn serve_http2(listener: Listener) {
    let mut config = made(&["a.test"], None, 100).config;
    Arc::make_mut(&mut config).alpn_protocols = vec![b"h2".to_vec()];
    for number in 0..10 {
        let accepting =
            TlsAcceptor::from(config.clone()).accept(listener.accept().await.expect("a client"));
        spawn_local(async move {
            let Ok(stream) = accepting.await else { return };
            let mut server = hyper::server::conn::http2::Builder::new(connect::OnThisCore);
            server.max_concurrent_streams(1000);
            let respond = move |request: Request<hyper::body::Incoming>| async move {
                if number == 0 && request.uri().path() == "/refused" {
                    return Err(h2::Error::from(h2::Reason::REFUSED_STREAM));
                }
                Ok(Response::new(BoxedBody::full(format!("{number} {}", request.uri()))))
            };
            let stream = HyperStream::new(
                stream,
                Bytes::new(),
                read_buffer(),
                Default::default(),
                Default::default(),
            );
            let _closed =
                server.serve_connection(stream, hyper::service::service_fn(respond)).await;
        });
    }
}

#[test]
fn requests_share_an_http2_connection_and_leave_one_that_refuses_them() {
    run(async move |client: Client| {
        // Bound but not listening, which keeps the port for the listener.
        let reservation = Socket::new(Domain::IPV4, Type::STREAM, None).expect("a socket");
        reservation.set_reuse_address(true).expect("an option");
        reservation.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).expect("a free port");
        let address = reservation.local_addr().expect("bound").as_socket();
        spawn_local(serve_http2(Listener::tcp(address.expect("TCP")).expect("a listener")));
        let tls = Arc::new(TlsOptions { unverified: true, http2: true, ..Default::default() });
        let route = Route { address, tls };
        let post = async |url: &str| {
            let request = Request::post(url).body(Bytes::from("review")).expect("a good URL");
            client.fetch(request, &route, Bounds::default()).await.expect("a response").into_body()
        };
        assert_eq!(post("https://a.test:1/b?c").await, "0 https://a.test:1/b?c");
        assert_eq!(post("https://a.test:1/refused").await, "1 https://a.test:1/refused");
        let burst = (0..=limits::SHARED_REQUESTS).map(|_| post("https://a.test:1/"));
        let responses = futures_util::future::join_all(burst).await;
        let shared = responses.iter().filter(|body| body.starts_with(b"1 ")).count();
        assert_eq!(shared, limits::SHARED_REQUESTS);
        let request = get("https://a.test:1/watch").map(BoxedBody::full);
        let streamed =
            client.send(request, &route, limits::FETCH_TIMEOUT).await.expect("a response");
        assert!(streamed.into_body().collect(100).await.expect("a body").ends_with(b"/watch"));
    });
}
