//! `mainstay-bench cluster` in its shapes with Deployments, judged by the counts in its results.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay, mainstay_bench};
use serde_json::Value;

/// Limits that a busy machine holds. Replacements that begin in the warm-up reach their
/// EndpointSlices in the window even there.
const WINDOW: &str = "--duration=3s --warmup=3s --request-slo=60s";

/// Runs the benchmark in `directory`, against the server whose data is there.
fn bench(directory: &Path, arguments: &str) -> String {
    let output = Command::new(mainstay_bench())
        .args(arguments.split_whitespace())
        .current_dir(directory)
        .env("KUBECONFIG", directory.join("admin.kubeconfig"))
        .output()
        .expect("mainstay-bench runs");
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success() && !printed.contains("may be left"), "{arguments}: {printed}");
    printed
}

fn measurement(directory: &Path) -> Value {
    let json = std::fs::read(directory.join("result.json")).expect("a result was written");
    let mut result: Value = serde_json::from_slice(&json).expect("the result is JSON");
    result["servers"][0]["measurements"][0].take()
}

fn completed(measurement: &Value, name: &str) -> u64 {
    let mut rows = measurement["rows"].as_array().into_iter().flatten();
    rows.find(|row| row["name"] == name).and_then(|row| row["completed"].as_u64()).unwrap_or(0)
}

#[test]
fn a_kept_cluster_has_tokens_slices_and_compaction_in_each_measurement() {
    let directory = Directory::new();
    // Too few addresses for the Services.
    let flags = [
        "--bind-address=127.0.0.1",
        "--service-cluster-ip-range=10.0.0.0/29",
        "--etcd-compaction-interval=1s",
    ];
    let _server = Mainstay::serve(directory.path(), &flags);
    let printed = bench(directory.path(), "cluster --shape=rollouts --nodes=4 --prepare-only");
    assert!(printed.contains("120 pods") && printed.contains("headless"), "{printed}");
    for keep in ["--keep-data", ""] {
        let load =
            "--nodes=4 --pod-churn=750 --watch-slo=60s --token-interval=20s --json=result.json";
        bench(
            directory.path(),
            &format!("cluster --shape=rollouts {WINDOW} {load} --no-prepare {keep}"),
        );
        let run = measurement(directory.path());
        let count = |name| completed(&run, name);
        assert!(run["deployments"] == 19 && run["services"] == 10, "{run}");
        // 18 are renewals, which need the UIDs of the kept pods; a replacement may overtake one.
        assert!(count("create serviceaccounts/token") >= 14, "{run}");
        assert!(count("update deployments/status") > 0, "{run}");
        // Each goes to every node and to the controller manager.
        assert_eq!(count("watch endpointslices"), 5 * count("update endpointslices"), "{run}");
        assert_eq!(count("watch deployments"), count("update deployments/status"), "{run}");
        assert_ne!(run["compacted"], false, "{run}");
    }
}

#[test]
fn the_load_test_has_all_phases_and_batches_slices_also_after_a_run_that_left_pods() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let cluster = "cluster --nodes=4 --pods-per-node=10 --pod-size=8";
    bench(directory.path(), &format!("{cluster} --prepare-only"));
    // One round of the phases is 20 pods in 9 s. The first run ends in its second round.
    let load =
        "--pod-churn=1250 --duration=9s --request-slo=60s --watch-slo=60s --json=result.json";
    for rest in ["--warmup=2s --keep-data", "--warmup=0s --keep-data"] {
        bench(directory.path(), &format!("{cluster} {load} --no-prepare {rest}"));
    }
    let run = measurement(directory.path());
    let count = |name| completed(&run, name);
    assert!(count("create deployments") == 4 && count("patch deployments") > 0, "{run}");
    assert!(count("pod startup") >= 20 && count("delete deployments") > 0, "{run}");
    // Half of the pods are behind Services. Unbatched, each would make three updates.
    assert!((2..count("pod startup")).contains(&count("update endpointslices")), "{run}");
    assert_eq!(count("watch endpointslices"), 5 * count("update endpointslices"), "{run}");

    bench(
        directory.path(),
        &format!("{cluster} --pod-churn=0 --duration=1s --no-prepare --keep-data"),
    );
    let pods = ApiServer::new(directory.path()).get("/api/v1/pods").json();
    assert_eq!(pods["items"].as_array().map(Vec::len), Some(40), "leftovers are removed");
}

#[test]
fn pods_have_the_size_or_the_template_that_is_asked_for_and_a_replica_sets_names() {
    let template = "\u{feff}kind: Pod\r\nmetadata: {labels: {own: label}}\r\nspec: {nodeName: elsewhere, priorityClassName: high, restartPolicy: Never, \
        volumes: [{name: bench-config}, {name: v, persistentVolumeClaim: {claimName: c}}], \
        initContainers: [{name: beside, image: b, restartPolicy: Always}], containers: [{name: a, image: b}]}\r\n";
    for (flag, kilobytes) in [("", 30.0), ("--pod-size=10", 10.0), ("--pod-template=pod.yaml", 0.0)]
    {
        let directory = Directory::new();
        let _server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
        std::fs::write(directory.path().join("pod.yaml"), template).unwrap();
        bench(
            directory.path(),
            &format!("cluster --nodes=1 --pods-per-node=1 --prepare-only {flag}"),
        );
        let mut connection = ApiServer::new(directory.path()).connect();
        let pod = connection.get("/api/v1/pods").json()["items"][0].take();
        let name = pod["metadata"]["name"].as_str().unwrap();
        assert_eq!(name.strip_prefix("bench-app-0-").map(str::len), Some(5), "{name}");
        assert_eq!(pod["status"]["phase"], "Running");
        if flag.contains("template") {
            assert_eq!(pod["metadata"]["labels"]["own"], "label");
            assert_eq!(pod["status"]["containerStatuses"][0]["name"], "a");
            assert!(pod["status"]["initContainerStatuses"][0]["state"]["running"].is_object());
            assert!(pod["spec"]["volumes"][0]["emptyDir"].is_object());
            continue;
        }
        let protobuf = "Accept: application/vnd.kubernetes.protobuf\r\n";
        let bytes = connection.ask("GET", "/api/v1/pods", protobuf, None).body.len() as f64;
        assert!((0.93..1.07).contains(&(bytes / 1000.0 / kilobytes)), "{flag}: {bytes}");
        assert_eq!(pod["spec"]["initContainers"].as_array().map(Vec::len), Some(2));
    }
}

#[test]
fn a_run_stops_below_the_quota_on_live_data_and_saves_the_reason() {
    let directory = Directory::new();
    let server = Mainstay::serve(
        directory.path(),
        &["--bind-address=127.0.0.1", "--quota-backend-bytes=16000000"],
    );
    let overwriting = "--key-space=10 --value-size=100000 --clients=2 --total=400";
    bench(directory.path(), &format!("etcd --endpoints={} {overwriting}", server.etcd));

    let object =
        format!("{{apiVersion: v1, kind: ConfigMap, data: {{a: {}}}}}", "b".repeat(500_000));
    std::fs::write(
        directory.path().join("large.yaml"),
        format!("object: {object}\nrequests: [{{verb: update}}]"),
    )
    .unwrap();
    let mut run = Command::new(mainstay_bench());
    run.args(["kube", "--mix=large.yaml", "--kubeconfig=admin.kubeconfig"])
        .current_dir(directory.path());
    let said = String::from_utf8(run.output().unwrap().stderr).unwrap();
    assert!(said.contains("cannot claim") && said.contains("at once"), "{said}");

    let mut run = Command::new(mainstay_bench());
    run.args(
        "cluster --nodes=40 --pod-size=8 --json=result.json --quota-backend-bytes=4000000"
            .split(' '),
    );
    let output =
        run.current_dir(directory.path()).env("KUBECONFIG", "admin.kubeconfig").output().unwrap();
    let reason = measurement(directory.path())["aborted"].to_string();
    assert!(!output.status.success() && reason.contains("of its quota"), "{reason}");
    assert_eq!(
        ApiServer::new(directory.path()).get("/api/v1/pods").json()["items"],
        Value::Array(Vec::new())
    );
}

#[test]
fn a_pod_that_someone_else_removes_does_not_hold_up_its_deployment() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    let api = ApiServer::new(directory.path());
    // The Deployments are created in the first 9 s, and again from 20 s on.
    let load = "cluster --nodes=1 --pod-size=8 --pod-churn=10000 --warmup=0s --duration=25s --json=result.json";
    let mut run = Command::new(mainstay_bench());
    run.args(load.split(' ')).current_dir(directory.path());
    let mut run = run.env("KUBECONFIG", directory.path().join("admin.kubeconfig")).spawn().unwrap();
    let pods = "/api/v1/namespaces/mainstay-bench-cluster-1/pods";
    let mut connection = api.connect();
    // The setup is over when a Deployment beyond its own appears.
    let deployments = "/apis/apps/v1/namespaces/mainstay-bench-cluster-1/deployments";
    api.until(|list| list.text().contains("bench-app-1000"), |api| api.get(deployments));
    let began = Instant::now();
    let mut removed = 0;
    while began.elapsed() < Duration::from_secs(6) {
        let starting =
            connection.get(&format!("{pods}?fieldSelector=status.phase%3DPending")).json();
        for pod in starting["items"].as_array().unwrap() {
            let path = format!(
                "{pods}/{}?gracePeriodSeconds=0",
                pod["metadata"]["name"].as_str().unwrap()
            );
            removed += u64::from(connection.ask("DELETE", &path, "", None).status == 200);
        }
    }
    run.wait().unwrap();
    let run = measurement(directory.path());
    assert!(removed > 0 && !run.to_string().contains("previous step had not ended"), "{run}");
}

#[test]
fn merged_shards_check_every_delivery() {
    let directory = Directory::new();
    let _server = Mainstay::serve(directory.path(), &["--bind-address=127.0.0.1"]);
    // Each shard has one Deployment, so every pod is behind a Service.
    let path = directory.path();
    let cluster = "cluster --nodes=4 --pods-per-node=2";
    for shard in 1..=2 {
        bench(path, &format!("{cluster} --shard={shard}/2 --prepare-only"));
    }
    let start = std::time::UNIX_EPOCH.elapsed().expect("the clock is set").as_secs() + 8;
    // A shard waits for `--watch-slo` after its window.
    let rates = "--pod-churn=750 --lease-interval=1s --watch-slo=15s";
    let load = format!("{WINDOW} {rates} --no-prepare --start-at={start}");
    std::thread::scope(|scope| {
        for shard in 1..=2 {
            let arguments = format!("{cluster} {load} --shard={shard}/2 --json={shard}.json");
            scope.spawn(move || bench(path, &arguments));
        }
    });
    bench(path, "report 1.json 2.json --json=result.json");
    let run = measurement(path);
    let count = |name| completed(&run, name);
    assert!(count("update endpointslices") > 0 && run["verdict"]["holds"] == true, "{run}");
    assert_eq!(count("watch endpointslices"), 5 * count("update endpointslices"), "{run}");
    assert_eq!((count("update leases"), count("watch leases")), (12, 12), "{run}");
}
