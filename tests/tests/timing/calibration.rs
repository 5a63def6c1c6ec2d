//! The simulated controllers of `mainstay-bench cluster` beside the real ones: one namespace of the
//! load test runs both ways, and this test counts what each costs for each pod.
//!
//! How much real controllers batch depends on how soon they get a CPU, so the machine must be idle.
//! On two slow CPUs, the ratios do not hold.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::UNIX_EPOCH;

use mainstay_tests::api::{ApiServer, Connection};
use mainstay_tests::cluster::scenario::{is_extended, one_at_a_time};
use mainstay_tests::process::{Directory, binary, is_optimized, mainstay_bench};
use mainstay_tests::wait::Wait;
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

const NAMESPACE: &str = "mainstay-bench-cluster-1";
const POLICY: &str = "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [
    {level: Metadata, namespaces: [mainstay-bench-cluster-1], omitStages: [RequestReceived, ResponseStarted]}]}";
const WATCHED: [(&str, &str); 4] = [
    ("api/v1", "pods"),
    ("apis/discovery.k8s.io/v1", "endpointslices"),
    ("apis/apps/v1", "replicasets"),
    ("apis/apps/v1", "deployments"),
];

/// Each figure for one created pod.
type Figures = BTreeMap<String, f64>;

/// A watch event: when it arrived, in Unix seconds, and its length in protobuf.
struct Event {
    at: f64,
    bytes: usize,
}

fn read_line(connection: &mut Connection) -> io::Result<String> {
    let mut line = Vec::new();
    while !line.ends_with(b"\r\n") {
        line.extend(connection.receive(1)?);
    }
    Ok(String::from_utf8_lossy(&line).trim().to_owned())
}

fn read_chunk(connection: &mut Connection) -> Option<Vec<u8>> {
    let length = usize::from_str_radix(&read_line(connection).ok()?, 16).ok()?;
    let chunk = connection.receive(length).ok()?;
    read_line(connection).ok().filter(|_| length > 0).map(|_| chunk)
}

/// The events of a resource in the namespace, until the server ends.
fn watch(api: &ApiServer, (root, resource): (&str, &str)) -> Vec<Event> {
    let mut connection = api.connect().patiently();
    let path = format!("/{root}/namespaces/{NAMESPACE}/{resource}?watch=1");
    connection.begin("GET", &path, "Accept: application/vnd.kubernetes.protobuf\r\n", 0).unwrap();
    assert!(read_line(&mut connection).unwrap().contains("200"));
    while !read_line(&mut connection).unwrap().is_empty() {}
    let mut events = Vec::new();
    let mut unread = Vec::new();
    while let Some(chunk) = read_chunk(&mut connection) {
        unread.extend(chunk);
        while let Some(length) = unread.first_chunk().map(|first| u32::from_be_bytes(*first))
            && unread.len() >= 4 + length as usize
        {
            let bytes = unread.drain(..4 + length as usize).len();
            events.push(Event { at: UNIX_EPOCH.elapsed().unwrap().as_secs_f64(), bytes });
        }
    }
    events
}

/// The server that the benchmark starts in `directory`, once it is ready.
fn started_server(directory: &Path) -> ApiServer {
    Wait::SLOW.until("the benchmark's server is ready", || {
        let data =
            std::fs::read_dir(directory).unwrap().map(|one| one.unwrap().path().join("data"));
        let data = data.into_iter().find(|data| data.join("admin.kubeconfig").exists());
        let api = ApiServer::new(&data.ok_or("no kubeconfig")?);
        let mut connection = api.try_connect().map_err(|error| error.to_string())?;
        (connection.get("/readyz").status == 200)
            .then_some(api)
            .ok_or_else(|| "not ready".to_owned())
    })
}

fn measure(arguments: &[String]) -> Figures {
    let directory = Directory::new();
    let file = |name| directory.path().join(name);
    std::fs::write(file("policy"), POLICY).unwrap();
    let flags = "--audit-policy-file=policy --audit-log-path=audit --audit-log-maxsize=0";
    let bench = Command::new(mainstay_bench())
        .args(["cluster", "--nodes=100", "--json=result"])
        .arg(format!("--peer=one=mainstay:{} {flags}", binary().display()))
        .args(arguments)
        .current_dir(directory.path())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let api = &started_server(directory.path());
    let (output, events) = std::thread::scope(|scope| {
        let watches = WATCHED.map(|watched| scope.spawn(move || watch(api, watched)));
        (bench.wait_with_output().unwrap(), watches.map(|watch| watch.join().unwrap()))
    });
    let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.success(), "{printed}");
    let result: Value = serde_json::from_slice(&std::fs::read(file("result")).unwrap()).unwrap();
    let run = &result["servers"][0]["measurements"][0];
    let began = run["began_unix_seconds"].as_f64().unwrap();
    let window = began..began + run["window_seconds"].as_f64().unwrap();

    let largest_pod = events[0].iter().map(|event| event.bytes).max().unwrap();
    let mut figures = Figures::new();
    let mut pods = 0.0;
    let mut add = |name: String, amount| *figures.entry(name).or_default() += amount as f64;
    for line in std::fs::read_to_string(file("audit")).unwrap().lines() {
        // The server was killed, perhaps within its last line.
        let Ok(request) = serde_json::from_str::<Value>(line) else { continue };
        let text = |pointer| request.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
        let at = OffsetDateTime::parse(text("/requestReceivedTimestamp"), &Rfc3339).unwrap();
        if window.contains(&(at.unix_timestamp_nanos() as f64 / 1e9)) {
            let is_node = text("/user/username").starts_with("system:node:");
            add(format!("requests of {}", if is_node { "nodes" } else { "controllers" }), 1);
            pods += f64::from(text("/objectRef/subresource") == "binding");
        }
    }
    for ((_, resource), events) in WATCHED.iter().zip(events) {
        for event in events.iter().filter(|event| window.contains(&event.at)) {
            add(format!("{resource}: events"), 1);
            add(format!("{resource}: bytes"), event.bytes);
        }
    }
    assert!((29_000..33_000).contains(&largest_pod), "a pod has {largest_pod} bytes");
    assert!((3000.0..4000.0).contains(&pods), "{pods} pods: {printed}");
    figures.into_iter().map(|(name, total)| (name, total / pods)).collect()
}

#[test]
fn simulated_controllers_make_the_load_of_real_ones() {
    let what = "the calibration of simulated controllers";
    if !is_extended(what) {
        return;
    }
    let Some(programs) = std::env::var_os("MAINSTAY_TEST_KUBE_BIN").map(PathBuf::from) else {
        return mainstay_tests::skip(what, "MAINSTAY_TEST_KUBE_BIN is not set");
    };
    if !is_optimized() {
        return mainstay_tests::skip(what, "the programs are not release builds");
    }
    let _alone = one_at_a_time();
    let words = |flags: &str| Vec::from_iter(flags.split(' ').map(str::to_owned));
    // One round of the load test's phases at its 50 pods a second.
    let simulated = words("--warmup=0s --duration=135s --list-interval=0s");
    let mut real = words("--controllers=real --phases=create,scale,delete --pod-churn=500");
    for name in ["controller-manager", "scheduler"] {
        real.push(format!("--{name}-bin={}", programs.join(format!("kube-{name}")).display()));
    }
    let [real, simulated] = std::thread::scope(|scope| {
        [&real, &simulated]
            .map(|flags| scope.spawn(|| measure(flags)))
            .map(|run| run.join().unwrap())
    });
    let mut table =
        format!("{:<28}{:>12}{:>12}{:>8}\n", "for each pod", "real", "simulated", "ratio");
    let ratio = |name: &String| simulated.get(name).unwrap_or(&0.0) / real[name];
    for (name, value) in &real {
        table +=
            &format!("{name:<28}{value:>12.2}{:>12.2}{:>8.2}\n", ratio(name) * value, ratio(name));
    }
    println!("{table}");
    assert_eq!(real.len(), 2 + 2 * WATCHED.len(), "{table}");
    assert!(real.keys().all(|name| (0.8..=1.25).contains(&ratio(name))), "{table}");
}
