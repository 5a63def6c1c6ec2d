//! Settings that reach beyond the parser: files, directories, addresses and systemd.

use std::net::TcpListener;
use std::os::unix::net::UnixDatagram;
use std::time::Duration;

use mainstay_tests::cluster::free_port;
use mainstay_tests::http;
use mainstay_tests::process::{Directory, Mainstay, binary, mainstayctl, refusal};
use serde_json::Value;

use super::{command, has_kubectl, run, start, text};

const STORE: &str = "store --listen-client-urls=http://127.0.0.1:0";

#[test]
fn the_file_named_by_the_variable_configures_the_store_and_systemd_is_notified() {
    let directory = Directory::new();
    let path = directory.path();
    let port = free_port();
    let yaml =
        format!("\u{feff}data-dir: chosen\r\nlisten-client-urls: http://127.0.0.1:{port}\r\n");
    std::fs::write(path.join("etcd.yaml"), yaml).unwrap();
    let systemd = UnixDatagram::bind(path.join("notify")).unwrap();
    let mut store = command(binary(), path, "store");
    store.env("ETCD_CONFIG_FILE", "etcd.yaml").env("NOTIFY_SOCKET", path.join("notify"));
    // Keeps a server that ignores the file away from the default port.
    store.env("ETCD_LISTEN_CLIENT_URLS", format!("http://127.0.0.1:{port}"));
    let server = Mainstay::spawn(store);
    assert_eq!(server.etcd, format!("127.0.0.1:{port}"));
    assert!(path.join("chosen/member").is_dir() && !path.join("mainstay-data").exists());
    systemd.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
    let mut message = [0; 64];
    let length = systemd.recv(&mut message).unwrap();
    assert_eq!(text(&message[..length]), "READY=1");
}

#[test]
fn the_log_stays_in_the_wal_dir_and_is_never_started_afresh() {
    let directory = Directory::new();
    let path = directory.path();
    let server = start(binary(), path, &format!("{STORE} --data-dir=data --wal-dir=wal"));
    assert_eq!(
        http::post(&server.etcd, "/v3/kv/put", r#"{"key":"YQ==","value":"Yg=="}"#).status,
        200
    );
    server.kill();
    assert!(std::fs::read_dir(path.join("wal")).unwrap().next().is_some());

    std::fs::rename(path.join("wal"), path.join("unmounted")).unwrap();
    for flag in ["", "--wal-dir=wal", "--wal-dir=other"] {
        let mut refused = command("timeout".as_ref(), path, "20");
        refused.arg(binary()).args(format!("{STORE} --data-dir=data {flag}").split_whitespace());
        let output = refused.output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{flag}: {}", text(&output.stdout));
    }
    std::fs::rename(path.join("unmounted"), path.join("wal")).unwrap();
    let server = start(binary(), path, &format!("{STORE} --data-dir=data"));
    assert!(http::post(&server.etcd, "/v3/kv/range", r#"{"key":"YQ=="}"#).body.contains("Yg=="));
}

#[test]
fn a_wildcard_listens_on_both_families() {
    if TcpListener::bind("[::1]:0").is_err() {
        return mainstay_tests::skip("dual-stack wildcards", "there is no IPv6 loopback");
    }
    let directory = Directory::new();
    let server = start(binary(), directory.path(), "store --listen-client-urls=http://0.0.0.0:0");
    let port = server.etcd.strip_prefix("0.0.0.0:").unwrap();
    for host in ["127.0.0.1", "[::1]"] {
        assert_eq!(http::get(&format!("{host}:{port}"), "/health").status, 200);
    }
}

#[test]
fn less_usual_flags_of_etcd_start_a_store() {
    let directory = Directory::new();
    let flags = "--wal-dir=wal --cors=* --host-whitelist=* --self-signed-cert-validity=10 \
        --max-txn-ops=32768 -snapshot-count=10000 \
        --cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_128_GCM_SHA256";
    let server = start(binary(), directory.path(), &format!("{STORE} {flags}"));
    assert_eq!(http::get(&server.etcd, "/health").status, 200);
    assert!(server.stderr().contains("not served: TLS_RSA_WITH_AES_128_GCM_SHA256"));
}

#[test]
fn no_empty_store_starts_beside_the_default_directory_of_etcd() {
    let directory = Directory::new();
    std::fs::create_dir_all(directory.path().join("one.etcd/member")).unwrap();
    let mut store = command("timeout".as_ref(), directory.path(), "20");
    let output = store.arg(binary()).args(STORE.split(' ')).arg("--name=one").output().unwrap();
    assert!(text(&output.stderr).contains("import --from one.etcd"), "{output:?}");
    assert!(!directory.path().join("mainstay-data").exists());
}

#[test]
fn no_empty_volume_is_served_beside_the_data_of_an_earlier_image() {
    let directory = Directory::new();
    std::fs::create_dir_all(directory.path().join("mainstay-data/member")).unwrap();
    let mut store = command(binary(), directory.path(), STORE);
    store.env("MAINSTAY_DATA_DIR", "volume");
    assert!(refusal(store).contains("./mainstay-data holds data"));
}

/// Runs in a network namespace whose default route leads nowhere.
#[test]
fn the_address_of_the_machine_is_advertised_and_listened_on() {
    const WHAT: &str = "the advertised address";
    if !has_kubectl(WHAT) {
        return;
    }
    if !command("unshare".as_ref(), "/".as_ref(), "--net true")
        .status()
        .is_ok_and(|end| end.success())
    {
        return mainstay_tests::skip(WHAT, "cannot make a network namespace");
    }
    let script = r#"ip link set lo up; ip link add near type veth peer name far
        ip address add 10.200.0.1/24 dev near; ip link set near up; ip link set far up
        ip route add default via 10.200.0.254
        "$0" serve "$1" | { grep -m1 -q 'ready to serve'; touch ready; cat >/dev/null; } &
        until [ -e ready ]; do sleep 0.1; done
        kubectl --kubeconfig mainstay-data/admin.kubeconfig --server https://10.200.0.1:6443 \
            get --raw /apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes"#;
    for flag in ["--bind-address=0.0.0.0", "--advertise-address=10.200.0.1"] {
        let directory = Directory::new();
        let line = "60 unshare --net --pid --kill-child sh -ec";
        let mut shell = command("timeout".as_ref(), directory.path(), line);
        let output =
            shell.arg(script).arg(binary()).arg(flag).env("NO_PROXY", "*").output().unwrap();
        assert!(
            text(&output.stdout).contains(r#""addresses":["10.200.0.1"]"#),
            "{flag}: {output:?}"
        );
    }
}

#[test]
fn doctor_reports_every_check_and_fails_on_an_expired_certificate() {
    let directory = Directory::new();
    let path = directory.path();
    let expired = mainstay_tests::tls::Authority::new("ca").sign_user("old", &[], 2001);
    std::fs::write(path.join("old.crt"), expired.certificate).unwrap();
    assert!(run(mainstayctl(), path, "doctor").status.success());
    let output = run(mainstayctl(), path, "doctor --certificate old.crt -o json");
    assert_eq!(output.status.code(), Some(1));
    let findings: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
    let checks: Vec<_> =
        findings.iter().map(|finding| finding["check"].as_str().unwrap()).collect();
    assert_eq!(
        checks[..7],
        ["kernel", "io_uring", "open files", "disk space", "sync latency", "clock", "certificate"]
    );
    assert_eq!(checks[7..], ["sockets", "SQPOLL", "busy polling", "IOPOLL"]);
    assert_eq!(findings[6]["status"], "error");
    assert_eq!(std::fs::read_dir(path).unwrap().count(), 1, "it leaves nothing behind");
}
