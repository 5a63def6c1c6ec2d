//! Several `mainstay-bench kube` processes on one server.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::SystemTime;

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay, mainstay_bench};
use serde_json::Value;

fn start(directory: &Path, name: &str, flags: &[&str]) -> Child {
    Command::new(mainstay_bench())
        .args(["kube", "--quiet", "--clients=2", "--objects=2", "--warmup=0s", "--json"])
        .arg(directory.join(name))
        .args(flags)
        .env("KUBECONFIG", directory.join("admin.kubeconfig"))
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("mainstay-bench runs")
}

/// Waits for its end, and returns its exit code and figures.
fn finish(directory: &Path, name: &str, generator: Child) -> (Option<i32>, Value) {
    let output = generator.wait_with_output().expect("our own child");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    let json = std::fs::read(directory.join(name)).unwrap_or_else(|_| panic!("{printed}"));
    let figures: Value = serde_json::from_slice(&json).expect("figures are JSON");
    assert!(figures["errors"].as_object().is_some_and(|errors| errors.is_empty()), "{printed}");
    assert!(figures["conflicts"] == 0 && !printed.contains("may be left"), "{printed}");
    (output.status.code(), figures)
}

#[test]
fn a_generator_leaves_the_objects_of_another_alone() {
    let directory = Directory::new();
    let path = directory.path();
    let _server = Mainstay::serve(path, &["--bind-address=127.0.0.1"]);
    let api = ApiServer::new(path);
    let leases = "/apis/coordination.k8s.io/v1/namespaces";
    let widgets = "/apis/bench.mainstay.example/v1/namespaces/mainstay-bench/widgets";
    for (mix, object) in [
        ("lease", format!("{leases}/mainstay-bench/leases/bench-node-0000001")),
        ("kubelets", format!("{leases}/kube-node-lease/leases/bench-node-0000001")),
        ("node-status", "/api/v1/nodes/bench-node-0000001".to_owned()),
        ("apply-custom", format!("{widgets}/bench-0000001")),
    ] {
        let first = start(path, "first.json", &["--mix", mix, "--duration=100s"]);
        let before = api.until(|reply| reply.status == 200, |api| api.get(&object));
        let second = start(path, "second.json", &["--mix", mix, "--duration=1s"]);
        assert_eq!(finish(path, "second.json", second).0, Some(0), "{mix}");
        assert_eq!(
            api.get(&object).json()["metadata"]["uid"],
            before.json()["metadata"]["uid"],
            "{mix}"
        );
        let version = |object: &Value| object["metadata"]["resourceVersion"].clone();
        api.until(
            |reply| version(&reply.json()) != version(&before.json()),
            |api| api.get(&object),
        );
        assert!(Command::new("kill").arg(first.id().to_string()).status().unwrap().success());
        finish(path, "first.json", first);
        assert_eq!(api.get(&object).status, 404, "{mix}");
    }
    for list in ["/api/v1/namespaces", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"] {
        assert!(!api.get(list).text().contains("bench"), "{list}");
    }
}

#[test]
fn a_load_begins_at_the_given_time_and_never_after_it() {
    let directory = Directory::new();
    let path = directory.path();
    let _server = Mainstay::serve(path, &["--bind-address=127.0.0.1"]);
    let late = start(path, "late.json", &["--start-at=1"]).wait_with_output().unwrap();
    assert!(String::from_utf8_lossy(&late.stderr).contains("--start-at had passed"), "{late:?}");
    let at = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs() + 10;
    let generator = start(path, "run.json", &["--duration=1s", &format!("--start-at={at}")]);
    let (code, figures) = finish(path, "run.json", generator);
    assert!(
        code == Some(0) && figures["began_unix_seconds"].as_f64() >= Some(at as f64),
        "{figures}"
    );
}

#[test]
fn loads_run_over_http1() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--cores=1"]);
    for mix in ["pod-status", "pods-protobuf", "pod-watch"] {
        let generator =
            start(directory.path(), mix, &["--http1", "--mix", mix, "--duration=300ms"]);
        let (code, figures) = finish(directory.path(), mix, generator);
        assert_eq!(code, Some(0), "{figures}");
        assert!(figures.to_string().contains(&format!("{mix}-http1")), "{figures}");
    }
}
