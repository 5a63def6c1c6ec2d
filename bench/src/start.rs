//! `mainstay-bench start`: from exec to the first `ok` of `/readyz`, and the memory then, with an empty
//! directory and with the Leases of many nodes.

use std::process::ExitCode;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressIterator};
use serde_json::json;

use crate::cli::{self, kube::KubeArgs, start::StartArgs};
use crate::compare::command::api_server_info;
use crate::compare::statistics::Spread;
use crate::report::{html, output};
use mainstay_generator::kube::cleanup::SetupClient;
use mainstay_generator::kube::objects;
use mainstay_generator::load::job::Job;
use mainstay_generator::load::run::{self, Observer, Plan};
use mainstay_generator::proc;
use mainstay_generator::result::host::{HostMeter, HostRecord};
use mainstay_generator::result::metrics::FirstMetrics;
use mainstay_generator::servers::api_server::ApiServer;
use mainstay_generator::servers::machine::MachineInfo;
use mainstay_generator::servers::peer::{Peer, PeerKind};

/// The pause before memory is sampled: controllers start once the server is ready.
const SETTLING: Duration = Duration::from_secs(1);

/// Runs the command.
///
/// # Errors
/// When the server does not start, refuses the Leases, or lacks any after a start.
pub(crate) fn execute(options: &StartArgs) -> Result<ExitCode, String> {
    let name = "mainstay".to_owned();
    let path = options.mainstay_bin.clone();
    let peer = Peer { name, kind: PeerKind::Mainstay, path, arguments: Vec::new(), store: None }
        .locate()?;
    output::check_writable([&options.json])?;
    let facts = MachineInfo::collect(&options.directory);
    let info = api_server_info(&peer);
    println!("{}", info.version);
    let mut document =
        json!({"facts": facts, "peer": info, "leases": options.leases, "starts": []});
    let mut measure = |kind: &str, host: HostMeter, server: &ApiServer| -> Result<Start, String> {
        let start = Start::of(server, host)?;
        let mut entry = json!(start);
        entry["kind"] = json!(kind);
        entry["logs"] = json!(server.logs());
        let address = server.target().at(&server.target().endpoint);
        entry["metrics"] = json!(FirstMetrics::before_start(vec![address]).changes());
        document["starts"].as_array_mut().expect("it is a list").push(entry);
        output::checkpoint(&options.json, &document).map(|()| start)
    };
    let fresh = || ApiServer::start(&peer, &options.directory, "start");
    println!(
        "until /readyz says ok, and resident a second later: median (range) of {} starts",
        options.rounds
    );
    let starts =
        (0..options.rounds).progress().map(|_| measure("empty", HostMeter::begin(&[]), &fresh()?));
    report("an empty directory", &starts.collect::<Result<Vec<_>, _>>()?);
    if options.leases == 0 {
        return output::write_json(&options.json, &document).map(|()| ExitCode::SUCCESS);
    }
    let mut api_server = fresh()?;
    let plan = fill(&api_server, options.leases)?;
    let leases = objects::leases_in(objects::NAMESPACE);
    // The two kinds take turns, so that drift of the machine affects them equally.
    let mut kinds = [(libc::SIGKILL, "kill", Vec::new()), (libc::SIGTERM, "stop", Vec::new())];
    for _ in (0..options.rounds).progress() {
        for (signal, how, starts) in &mut kinds {
            let host = HostMeter::begin(&[]);
            api_server = api_server.restart(&peer, *signal)?;
            starts.push(measure(how, host, &api_server)?);
            check_count(&plan, &api_server, &leases)?;
        }
    }
    for (_, how, starts) in &kinds {
        report(&format!("{} Leases, after a {how}", options.leases), starts);
    }
    output::write_json(&options.json, &document).map(|()| ExitCode::SUCCESS)
}

#[derive(serde::Serialize)]
struct Start {
    ready_ms: f64,
    resident_mb: f64,
    host: HostRecord,
}

impl Start {
    fn of(api_server: &ApiServer, mut host: HostMeter) -> Result<Self, String> {
        host.sample(&api_server.processes());
        let host = host.end();
        std::thread::sleep(SETTLING);
        let sample = proc::sample_all(&api_server.processes())
            .map_err(|error| format!("the server ended: {error}"))?;
        Ok(Self {
            ready_ms: api_server.ready_after().as_secs_f64() * 1e3,
            resident_mb: sample.resident_bytes as f64 / 1e6,
            host,
        })
    }
}

fn report(what: &str, starts: &[Start]) {
    let column = |figure: fn(&Start) -> f64, unit| {
        let Spread { median, min, max } =
            Spread::of(starts.iter().map(figure)).expect("there is a round");
        format!("{median:>7.1} {unit} ({min:.1}-{max:.1})")
    };
    println!(
        "  {what:<32}{:<28}{}",
        column(|start| start.ready_ms, "ms"),
        column(|start| start.resident_mb, "MB")
    );
    for (number, start) in starts.iter().enumerate() {
        let warnings = start.host.warnings_of(&format!("start {}", number + 1));
        html::text_alarms(&warnings).for_each(|line| println!("  {line}"));
    }
}

/// Fails unless the server has all the Leases of `plan`.
fn check_count(plan: &Plan, server: &ApiServer, leases: &str) -> Result<(), String> {
    let target = server.target().clone();
    let plan =
        Plan { endpoints: vec![target.endpoint.clone()], target: Some(target), ..plan.clone() };
    let page = SetupClient::get_once(&plan, &format!("{leases}?limit=1"))?.unwrap_or_default();
    let remaining = page["metadata"]["remainingItemCount"].as_u64().unwrap_or(0);
    match u64::from(page["items"][0].is_object()) + remaining {
        found if found == plan.key_space => Ok(()),
        found => {
            Err(format!("after a restart, the server has {found} of the {} Leases", plan.key_space))
        }
    }
}

/// Creates the Leases by running the setup of the lease mix.
fn fill(api_server: &ApiServer, leases: u64) -> Result<Plan, String> {
    struct NoObserver;
    impl Observer for NoObserver {}
    let words =
        format!("--warmup=0s --duration=100ms --objects={leases} --clients={}", leases.min(256));
    let mut plan = cli::parse::<KubeArgs>(words.split(' '))?.plan()?;
    plan.endpoints = vec![api_server.target().endpoint.clone()];
    plan.target = Some(api_server.target().clone());
    let spinner = ProgressBar::new_spinner().with_message("making the Leases");
    spinner.enable_steady_tick(Duration::from_millis(200));
    run::run(&Job::of(&plan), &mut NoObserver).map(|_| plan).map_err(|error| error.to_string())
}
