//! `mainstayctl preflight` on manifests and stored objects.

use std::path::Path;

use mainstay_machinery::codec::protobuf::{enclose, wire};
use mainstay_machinery::codec::{TypeMeta, yaml};
use mainstay_proto::kv::{PutRequest, PutResponse};
use mainstay_test_support::compression::{compressed, frame};
use mainstay_tests::cluster::free_port;
use mainstay_tests::grpc::{Client, block_on};
use mainstay_tests::migration::look_at;
use mainstay_tests::process::{Directory, Mainstay, binary, mainstayctl};
use serde_json::{Value, json};

use super::{drop_in, has_kubectl, run, start, text};

/// Writes a static pod that has the test's directory at `/pki`.
fn manifest(path: &Path, program: &str, flags: &str) {
    let command: Vec<&str> = [program].into_iter().chain(flags.split_whitespace()).collect();
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "spec": {
        "containers": [{
            "name": program, "image": format!("registry.example/{program}:v1.34.0"),
            "command": command, "env": [{"name": "RANGE", "value": "10.96.0.0/12"}],
            "volumeMounts": [{"name": "pki", "mountPath": "/pki"}],
        }],
        "volumes": [{"name": "pki", "hostPath": {"path": path}}],
    }});
    std::fs::create_dir_all(path.join("manifests")).unwrap();
    std::fs::write(path.join(format!("manifests/{program}.yaml")), pod.to_string()).unwrap();
}

const KEYS: &str = "--tls-cert-file=/pki/server.crt --tls-private-key-file /pki/server.key \
    --client-ca-file=/pki/ca.crt --service-account-signing-key-file=/pki/admin.key \
    --service-account-key-file=/pki/admin.crt --service-account-key-file=/pki/server.crt \
    --service-account-issuer=https://kubernetes.default.svc";

/// Whether it succeeded, and a line for each finding or the error.
fn preflight(path: &Path, flags: &str) -> (bool, String) {
    let line = format!(
        "preflight --manifests manifests --data-dir data -o json --mainstay {} {flags}",
        binary().display()
    );
    let output = run(mainstayctl(), path, &line);
    let findings: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap_or_default();
    let line = |one: &Value| {
        let [severity, subject, detail] =
            ["severity", "subject", "detail"].map(|name| one[name].as_str().unwrap());
        format!("{severity} {subject}: {detail} {}\n", one["keys"])
    };
    (output.status.success(), findings.iter().map(line).collect::<String>() + &text(&output.stderr))
}

#[track_caller]
fn assert_lists(report: &str, expected: &[&str]) {
    for expected in expected {
        assert!(report.contains(expected), "no {expected:?} in:\n{report}");
    }
}

#[test]
fn the_configuration_serves_as_the_manifests_did() {
    if !has_kubectl("preflight's configuration") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let etcd = free_port();
    let peer = free_port();
    let port = free_port();
    drop_in::prepare(path);
    let peer = format!("http://127.0.0.1:{peer}");
    let flags = format!(
        "--name=one --data-dir=/var/lib/etcd --listen-client-urls=http://127.0.0.1:{etcd} \
         --listen-peer-urls={peer} --initial-advertise-peer-urls={peer} --snapshot-count=10000 \
         --initial-cluster=one={peer},two=http://127.0.0.1:1 --initial-cluster-state=existing \
         --feature-gates=InitialCorruptCheck=true"
    );
    manifest(path, "etcd", &flags);
    let flags = format!(
        "{KEYS} --bind-address=127.0.0.1 --secure-port={port} --authorization-mode=RBAC \
         --etcd-servers=http://127.0.0.1:{etcd} --profiling=false --tls-min-version=VersionTLS13 \
         --contention-profiling=false --service-cluster-ip-range=$(RANGE)"
    );
    manifest(path, "kube-apiserver", &flags);
    std::fs::write(path.join("manifests/.kube-apiserver.yaml.swp"), "\0").unwrap();
    for _ in 0..2 {
        let (is_ok, report) = preflight(path, "--skip-objects --write-config mainstay.yaml");
        assert!(is_ok, "{report}");
        let expected = [
            "warning --snapshot-count: no effect",
            "warning --contention-profiling: no effect",
            "warning --tls-min-version: kube-apiserver's value also applies to the etcd API",
            "note --emulated-version: 1.34, which kube-apiserver serves",
            "note --initial-cluster: left out",
            "note --etcd-servers: left out",
        ];
        assert_lists(&report, &expected);
    }

    let _server = start(binary(), path, "serve --config-file=mainstay.yaml");
    let kubectl = drop_in::admin(path, port, "ca.crt");
    assert_eq!(kubectl.json(&["get", "service", "kubernetes"])["spec"]["clusterIP"], "10.96.0.1");
    assert_eq!(kubectl.ok(&["get", "serviceaccounts", "-o", "name"]), "", "no controller runs");
    assert!(kubectl.ok(&["get", "--raw", "/version"]).contains("\"v1.34."));
    assert!(path.join("data/member").exists() && !path.join("data/pki/ca.key").exists());
    // Its own objects are no finding.
    let (is_ok, report) = preflight(path, "");
    assert!(
        is_ok && !report.contains("/registry/") && report.contains("keys were checked"),
        "{report}"
    );

    std::fs::write(path.join("mainstay.yaml"), "cores: 1").unwrap();
    let (is_ok, report) = preflight(path, "--skip-objects --write-config mainstay.yaml");
    assert!(!is_ok && report.contains("already exists"), "{report}");
}

#[test]
fn every_refused_flag_is_listed_and_nothing_is_written() {
    let directory = Directory::new();
    let path = directory.path();
    drop_in::prepare(path);
    let (is_ok, report) = preflight(path, "");
    assert!(!is_ok && report.contains("reading manifests"), "{report}");
    manifest(path, "etcd", "--discovery-srv=example.com --no-such-flag value --name=one");
    assert_lists(&preflight(path, "").1, &["no pod in manifests runs kube-apiserver"]);
    let flags = format!(
        "{KEYS} --etcd-prefix=/other --etcd-servers-overrides=/events#http://127.0.0.1:1 \
         --secure-port=high --audit-policy-file=/pki/missing.yaml --enable-admission-plugins=Nothing"
    );
    manifest(path, "kube-apiserver", &flags);
    let (is_ok, report) = preflight(path, "--write-config mainstay.yaml");
    assert!(!is_ok && !path.join("mainstay.yaml").exists());
    let expected = [
        "error --discovery-srv: ",
        "error --no-such-flag: Mainstay does not know this argument of etcd",
        "error --etcd-prefix: ",
        "error --etcd-servers-overrides: ",
        "error --secure-port: invalid value 'high'",
        "missing.yaml: No such file",
        "Nothing",
        "error objects: not checked: --etcd-servers is not set",
        "8 of the findings are errors, so mainstay.yaml was not written",
    ];
    assert_lists(&report, &expected);

    let flags = format!("{KEYS} --runtime-config=aps/v1=false --feature-gates=SomeGate=true");
    manifest(path, "kube-apiserver", &flags);
    let expected = [
        "error --runtime-config: \"aps/v1\" is no known API version or resource",
        "error --feature-gates: SomeGate has no effect",
        "warning --authorization-mode: it is not set",
    ];
    assert_lists(&preflight(path, "").1, &expected);

    std::fs::copy(path.join("manifests/etcd.yaml"), path.join("manifests/etcd.yaml.bak")).unwrap();
    assert_lists(&preflight(path, "").1, &["and manifests/etcd.yaml.bak run etcd"]);
    std::fs::write(
        path.join("manifests/etcd.yaml"),
        "kind: Pod\nspec: {containers: [{command: [1]}]}",
    )
    .unwrap();
    assert_lists(
        &preflight(path, "").1,
        &["etcd.yaml: spec.containers[0].command[0]: invalid type"],
    );
}

#[test]
fn stored_objects_that_would_differ_are_listed() {
    let directory = Directory::new();
    let path = directory.path();
    drop_in::prepare(path);
    let store = Mainstay::store(&path.join("store"), &["--cores=1"]);
    manifest(path, "kube-apiserver", &format!("{KEYS} --etcd-servers={}", store.etcd));
    let object = |api_version: &str, kind: &str, field: u32| {
        let mut metadata = Vec::new();
        let mut message = Vec::new();
        wire::put_bytes(&mut metadata, field, b"x");
        wire::put_bytes(&mut message, 1, &metadata);
        enclose(&TypeMeta { api_version: api_version.into(), kind: kind.into() }, &message)
    };
    let mut objects = vec![
        ("pods/n/newer".to_owned(), object("v1", "Pod", 99)),
        ("cronjobs/n/old".to_owned(), object("batch/v1beta1", "CronJob", 1)),
        ("podsecuritypolicy/p".to_owned(), object("policy/v1beta1", "PodSecurityPolicy", 1)),
        (
            "leasecandidates/n/c".to_owned(),
            object("coordination.k8s.io/v1beta1", "LeaseCandidate", 1),
        ),
        ("secrets/n/s".to_owned(), b"k8s:enc:aescbc:v1:key:x".to_vec()),
        ("example.com/things/good".to_owned(), br#"{"kind":"Thing"}"#.to_vec()),
        ("configmaps/n/good-compressed".to_owned(), compressed(&object("v1", "ConfigMap", 1))),
        ("configmaps/n/unknown".to_owned(), frame(2, b"x")),
        ("example.com/things/bad".to_owned(), b"{".to_vec()),
    ];
    // More than one page.
    objects
        .extend((0..100).map(|n| (format!("configmaps/n/good-{n}"), object("v1", "ConfigMap", 1))));
    block_on(async {
        let client = Client::connect(&store.etcd).await;
        for (key, value) in objects {
            let key = format!("/registry/{key}").into();
            let value = value.into();
            let request = PutRequest { key, value, ..PutRequest::default() };
            let _: PutResponse = client.unary("/etcdserverpb.KV/Put", &request).await.unwrap();
        }
    });
    let before = look_at(&store.etcd);
    let (is_ok, report) = preflight(path, "");
    assert!(!is_ok && !report.contains("good"), "{report}");
    let expected = [
        "warning /registry/pods/: field 99 of ObjectMeta is unknown",
        "error /registry/cronjobs/: unreadable, which fails lists: it is stored as CronJob in batch/v1beta1",
        "warning /registry/podsecuritypolicy/: not served",
        "warning /registry/leasecandidates/: not served without --runtime-config=coordination.k8s.io/",
        "--encryption-provider-config is not set [\"/registry/secrets/n/s\"]",
        "it is not an object [\"/registry/example.com/things/bad\"]",
        "unsupported storage compression algorithm 0x2 [\"/registry/configmaps/n/unknown\"]",
        "note objects: 109 keys were checked",
    ];
    assert_lists(&report, &expected);
    assert!(look_at(&store.etcd) == before, "the source has changed");
}

#[test]
fn the_release_is_pinned_or_nothing_is_written() {
    let directory = Directory::new();
    let path = directory.path();
    drop_in::prepare(path);
    for (tag, own_flag, flag, expected) in [
        (":v1.36.1", "", "", Some("1.36")),
        (":1.35.2-vendor.1@sha256:00", "", "", Some("1.35")),
        (":v1.36.1", "--emulated-version=kube=1.35", "", Some("1.35")),
        (":v1.33.4", "", "--emulated-version=1.34", Some("1.34")),
        (":v1.33.4", "", "", None),
        (":v1.34.0", "--emulated-version=1.32", "", None),
        (":v1.99.0", "", "", None),
        (":latest", "", "", None),
        ("@sha256:00", "", "", None),
    ] {
        manifest(path, "kube-apiserver", &format!("{KEYS} {own_flag}"));
        let file = path.join("manifests/kube-apiserver.yaml");
        let config = path.join("config");
        let pod = std::fs::read_to_string(&file).unwrap().replace(".example/", ".example:5000/");
        std::fs::write(file, pod.replace(":v1.34.0", tag)).unwrap();
        let (is_ok, report) =
            preflight(path, &format!("--skip-objects --write-config config {flag}"));
        assert_eq!([is_ok, config.exists()], [expected.is_some(); 2], "{tag}: {report}");
        let Some(release) = expected else {
            assert_lists(
                &report,
                &["error --emulated-version: ", "Give preflight --emulated-version"],
            );
            continue;
        };
        let written = std::fs::read_to_string(&config).unwrap();
        assert_lists(&written, &[&format!("\nemulated-version: \"{release}\"\n")]);
        std::fs::remove_file(config).unwrap();
    }
}

#[test]
fn static_pods_differ_only_in_the_image_the_members_and_the_release() {
    let directory = Directory::new();
    let path = directory.path();
    drop_in::prepare(path);
    let kept = "--name=a --data-dir=/var/lib/etcd --initial-advertise-peer-urls=http://a:1";
    let members = "--initial-cluster=a=http://a:1";
    manifest(
        path,
        "etcd",
        &format!("{members},b=http://b:1 --initial-cluster-state=existing {kept}"),
    );
    manifest(path, "kube-apiserver", KEYS);
    let write = |to: &str| preflight(path, &format!("--skip-objects --write-static-pods {to}"));
    for _ in 0..2 {
        let (is_ok, report) = write("pods");
        assert!(is_ok && report.contains("name localhost/mainstay/etcd:v1.34.0"), "{report}");
    }
    for (program, flags) in [
        ("etcd", format!("{kept} {members} --initial-cluster-state=new")),
        ("kube-apiserver", format!("{KEYS} --emulated-version=1.34")),
    ] {
        let [mut expected, written] = ["manifests", "pods"].map(|folder| {
            let text = std::fs::read(path.join(format!("{folder}/{program}.yaml"))).unwrap();
            serde_json::to_value(yaml::parse_untyped(&text).unwrap()).unwrap()
        });
        let container = &mut expected["spec"]["containers"][0];
        container["command"] = [program].into_iter().chain(flags.split_whitespace()).collect();
        container["image"] = json!(format!("localhost/mainstay/{program}:v1.34.0"));
        container["imagePullPolicy"] = json!("IfNotPresent");
        assert_eq!(written, expected);
    }
    assert_lists(&write("manifests/").1, &["has the running pods"]);
    assert_lists(&write("pods --image-repository=other").1, &["already exists"]);
    manifest(path, "etcd", "--wal-dir=/wal");
    assert_lists(&write("more").1, &["error --wal-dir: ", "more was not written"]);
    assert!(!path.join("more").exists());
}
