//! `mainstay-bench cluster --controllers real` with the controllers that it starts.

use crate::kubernetes::mainstay;
use crate::servers::write_script;
use crate::{bench_in, has, read_json, scratch};

const REAL: &str = "cluster --controllers real --nodes 3 --pods-per-node 5";

#[test]
fn each_phase_is_timed_until_its_pods_have_changed() {
    let Some(mainstay) = mainstay() else { return };
    if !has("kube-controller-manager") || !has("kube-scheduler") {
        return;
    }
    let files = scratch("test-real");
    let outputs = "--json run.json --output run.html --perfdash dash.json";
    let printed = bench_in(
        &files,
        0,
        &format!("{REAL} --peer one=mainstay:{} {outputs}", mainstay.display()),
    );
    let server = &read_json(&files.path().join("run.json"))["servers"][0];
    let command = server["command"].as_str().unwrap();
    assert!(command.contains(" --emulated-version=1."), "{command}");
    let run = &server["measurements"][0];
    let [create, scale, roll, delete] = &run["phases"].as_array().unwrap()[..] else {
        panic!("{run}")
    };
    let pods = |phase: &serde_json::Value| {
        ["pods_started", "pods_stopped"].map(|key| phase[key].as_u64().unwrap())
    };
    let scaled = 15 + pods(scale)[0] - pods(scale)[1];
    assert_eq!([create, roll, delete].map(pods), [[15, 0], [scaled, scaled], [0, scaled]], "{run}");
    assert!(pods(scale) != [0, 0] && delete["seconds"].as_f64() > Some(1.0), "{run}");
    for cost in ["cpu_seconds", "resident_peak_bytes", "written_bytes", "controllers_cpu_seconds"] {
        assert!(roll[cost].is_number(), "{cost}: {run}");
    }
    let read = |name| std::fs::read_to_string(files.path().join(name)).unwrap();
    for output in [printed, read("run.html"), bench_in(&files, 0, "report run.json")] {
        assert!(output.contains("Pods/s") && !output.contains("SLOs"), "{output}");
    }
    assert!(read("dash.json").contains("phase_time"));
    assert!(
        bench_in(&files, 1, "report run.json --min-nodes 1").contains("not judged by the SLOs")
    );
}

#[test]
fn a_controller_that_is_missing_or_exits_is_named() {
    let Some(mainstay) = mainstay() else { return };
    let files = scratch("test-no-controller");
    write_script(&files, "echo no such flag; exit 7");
    let command = format!(
        "{REAL} --peer one=mainstay:{} --controller-manager-bin ./server",
        mainstay.display()
    );
    let printed = bench_in(&files, 1, &format!("{command} --scheduler-bin ./missing"));
    assert!(printed.contains("kube-scheduler not found at ./missing"), "{printed}");
    let printed = bench_in(&files, 1, &format!("{command} --scheduler-bin ./server"));
    assert!(
        printed.contains("exited with code 7") && printed.contains("no such flag"),
        "{printed}"
    );
}

#[test]
fn programs_of_a_release_that_mainstay_lacks_are_refused() {
    let files = scratch("test-unknown-release");
    write_script(&files, "echo Kubernetes v1.99.1");
    for command in [
        format!("{REAL} --controller-manager-bin ./server --scheduler-bin ./server"),
        "compare --kube lease --etcd-bin ./server --peer real=kube-apiserver:./server".to_owned(),
    ] {
        let printed = bench_in(&files, 1, &format!("{command} --peer one=mainstay:./server"));
        assert!(printed.contains("./server is of Kubernetes 1.99, and Mainstay has"), "{printed}");
    }
}

#[test]
fn the_time_limit_ends_the_wait_for_idle_controllers_and_their_logs_are_saved() {
    let Some(mainstay) = mainstay() else { return };
    let files = scratch("test-idle-controller");
    write_script(&files, "echo waiting; [ $1 = --version ] || exec sleep 600");
    let programs = "--controller-manager-bin ./server --scheduler-bin ./server";
    let rest =
        format!("--peer one=mainstay:{} --time-limit 10s --json run.json", mainstay.display());
    let printed = bench_in(&files, 1, &format!("{REAL} {programs} {rest}"));
    assert!(printed.contains("--time-limit was reached"), "{printed}");
    let run = &read_json(&files.path().join("run.json"))["servers"][0]["measurements"][0];
    assert_eq!(run["logs"]["kube-scheduler"], "waiting\n");
}
