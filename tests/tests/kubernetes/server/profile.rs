//! `/debug/pprof/profile`.

use std::io::Read as _;

use mainstay_tests::http;
use mainstay_tests::kube::{Caller, TestServer};
use mainstay_tests::wait::wait_for;
use prost::Message;
use serde_json::json;

use crate::support::Server;

const PROFILE: &str = "/debug/pprof/profile";

/// The parts of pprof's format that name the frames of a sample.
#[derive(Message)]
struct Profile {
    #[prost(message, repeated, tag = "2")]
    samples: Vec<Sample>,
    #[prost(message, repeated, tag = "4")]
    locations: Vec<Location>,
    #[prost(message, repeated, tag = "5")]
    functions: Vec<Function>,
    #[prost(string, repeated, tag = "6")]
    strings: Vec<String>,
}

#[derive(Message)]
struct Sample(#[prost(uint64, repeated, tag = "1")] Vec<u64>);

#[derive(Message)]
struct Location(#[prost(uint64, tag = "1")] u64, #[prost(message, repeated, tag = "4")] Vec<Line>);

#[derive(Message)]
struct Line(#[prost(uint64, tag = "1")] u64);

#[derive(Message)]
struct Function(#[prost(uint64, tag = "1")] u64, #[prost(uint64, tag = "2")] u64);

/// The function names of each sample.
fn stacks(compressed: &[u8]) -> Vec<Vec<String>> {
    let mut bytes = Vec::new();
    flate2::read::GzDecoder::new(compressed).read_to_end(&mut bytes).unwrap();
    let profile = Profile::decode(&bytes[..]).unwrap();
    assert_eq!(profile.strings[0], "");
    let name = |id: &u64| {
        let line = profile.locations.iter().find(|one| one.0 == *id).unwrap().1.first()?;
        let function = profile.functions.iter().find(|one| one.0 == line.0).unwrap();
        Some(profile.strings[function.1 as usize].clone())
    };
    profile.samples.iter().map(|sample| sample.0.iter().filter_map(name).collect()).collect()
}

#[test]
fn a_profile_names_the_callers_of_busy_code_and_disturbs_no_request() {
    let server = Server::start(&["--cores=2"]);
    let mut admin = server.api.connect();
    let mut load = server.api.connect();
    let map = json!({"metadata": {"generateName": "a"}, "data": {"a": "b"}});
    // A busy machine may give the server too little CPU time for one to have a sample.
    wait_for("a profile shows a request", || {
        let response = std::thread::scope(|scope| {
            let profile = scope.spawn(|| admin.get(&format!("{PROFILE}?seconds=1")));
            while !profile.is_finished() {
                load.create("/api/v1/namespaces/default/configmaps", &map);
            }
            profile.join().unwrap()
        });
        assert_eq!(response.status, 200, "{}", response.text());
        let has = |stack: &[String], name: &str| stack.iter().any(|one| one.contains(name));
        stacks(&response.body).iter().any(|stack| {
            stack.len() > 5 && has(stack, "mainstay_kube::") && has(stack, "mainstay_runtime::")
        })
    });
}

#[test]
fn one_profile_runs_at_a_time_and_ends_with_its_client_or_the_server() {
    let server = Server::start(&[]);
    let descriptors = || std::fs::read_dir(format!("/proc/{}/fd", server.process.pid())).unwrap();
    let pipes = || {
        let targets = descriptors().filter_map(|entry| std::fs::read_link(entry.ok()?.path()).ok());
        targets.filter(|target| target.to_string_lossy().starts_with("pipe:")).count()
    };
    let idle = pipes();
    let begin = || {
        let mut client = server.api.connect();
        client.begin("GET", &format!("{PROFILE}?seconds=300"), "", 0).unwrap();
        wait_for("it samples", || pipes() > idle);
        client
    };
    let first = begin();
    let mut admin = server.api.connect();
    let second = admin.get(&format!("{PROFILE}?seconds=1"));
    assert!(second.status == 409 && second.text().contains("another CPU profile"), "{second:?}");
    assert_eq!(admin.get(&format!("{PROFILE}?seconds=301")).status, 400);
    assert_eq!(admin.get("/debug/pprof/heap").status, 404);
    drop(first);
    wait_for("the next may begin", || admin.get(&format!("{PROFILE}?seconds=1")).status == 200);
    wait_for("its pipes are closed", || pipes() <= idle);

    let mut last = begin();
    server.process.signal("TERM");
    let cut_short = last.answer().unwrap();
    assert_eq!(cut_short.status, 200);
    stacks(&cut_short.body);
}

#[test]
fn profiles_need_permission_and_their_flag() {
    // The refusal of a bad duration shows that the path is served.
    let path = format!("{PROFILE}?seconds=x");
    let codes = |api: &TestServer| {
        [api.get(api.admin(), &path).code, http::get(&api.server.etcd, &path).status]
    };
    let api = TestServer::open(&[]);
    assert_eq!(codes(&api), [400, 404]);
    let callers = [Caller::nobody(), api.user("a", &[]), api.user("b", &["system:monitoring"])];
    assert_eq!(callers.map(|caller| api.get(&caller, &path).code), [403; 3]);
    assert_eq!(codes(&TestServer::open(&["--profiling=false", "--enable-pprof"])), [404, 400]);
}
