//! The `mainstay-bench replay` command.

use crate::cli::connection::cost_source;
use crate::cli::replay::{Identity, ReplayArgs};
use crate::load::command::{check_outputs, exit_code, run_job, write_views};
use crate::report::output;
use mainstay_generator::kube::config;
use mainstay_generator::kube::mix::Mix;
use mainstay_generator::limits;
use mainstay_generator::load::grpc::Endpoint;
use mainstay_generator::load::job::{Driver, Job};
use mainstay_generator::load::run::{End, Kind, Plan};
use mainstay_generator::replay::log::LogFile;
use mainstay_generator::replay::names::Names;
use mainstay_generator::replay::origins::Origins;
use mainstay_generator::replay::player::Replay;
use mainstay_generator::replay::steps::{catalog, clean_up, prepare};
use mainstay_generator::replay::survey::Survey;
use mainstay_generator::replay::translate::Translator;
use mainstay_generator::result::cost::CostSource;
use mainstay_generator::result::summary::grouped;
use serde_json::json;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Runs the command.
pub(crate) fn execute(args: &ReplayArgs) -> Result<ExitCode, String> {
    if args.request_timeout.is_zero() || args.duration.is_some_and(|duration| duration.is_zero()) {
        return Err("--request-timeout and --duration must be over 0".to_owned());
    }
    check_outputs(&args.run)?;
    let log = LogFile::open(&args.log)?;
    let end = args
        .duration
        .map_or(Duration::MAX, |time| time.min(limits::DURATION_MAX).mul_f64(args.speed));
    let survey = Survey::of(Origins::of(&log, end)?)?;
    if survey.requests == 0 {
        let advice = "the audit policy must log the stage ResponseComplete";
        return Err(format!("{} has no completed request; {advice}", log.name));
    }
    let length = survey.length.div_f64(args.speed);
    if length > limits::DURATION_MAX {
        let advice = "check its timestamps, or give --duration or a higher --speed";
        return Err(format!("{} would take more than 30 days; {advice}", log.name));
    }
    let plan = plan(args, length)?;
    let costs = cost_source(&args.run.server_pids, &args.run.metrics_urls, &plan.endpoints)?;
    let catalog = catalog(&plan, &survey, &args.allow_writes)?;
    let names = Names::random();
    let impersonates = args.identity == Identity::Impersonation;
    let server = Endpoint::urls(&plan.endpoints);
    mainstay_generator::claim::announce(format_args!(
        "namespaces and nodes named {}* at {server}",
        names.prefix
    ));
    if !args.run.quiet || args.run.keep_data {
        eprintln!(
            "replaying {} requests in {:.1} s; namespaces and nodes begin with {}",
            grouped(survey.requests as f64, 0),
            length.as_secs_f64(),
            names.prefix
        );
    }
    let translator = Translator { names, catalog, survey, impersonates, speed: args.speed };
    let tally = Mutex::default();
    let stored = Mutex::default();
    let replay = Arc::new(Replay { log, end, translator, tally, stored });
    let outcome = prepare(&plan, &replay).and_then(|requests| {
        let rate = (requests.max(1) as f64 / length.as_secs_f64()).min(limits::RATE_MAX);
        let plan = Plan { end: End::Total(requests), rate: Some(rate), ..plan.clone() };
        measure(args, &plan, &replay, costs)
    });
    clean_up(&plan, &replay.translator, args.run.keep_data);
    outcome
}

/// Describes the replay as a run, so that it has the results of any other load. Its length and rate
/// are known after the preparation.
fn plan(args: &ReplayArgs, length: Duration) -> Result<Plan, String> {
    let target = config::read(&args.kubeconfig, args.context.as_deref())?;
    Ok(Plan {
        endpoints: vec![target.at(&target.endpoint)],
        target: Some(target),
        kind: Kind::Kube(Box::leak(Box::new(Mix::of("replay", &[])))),
        clients: limits::REPLAY_IN_FLIGHT_MAX,
        connections: limits::REPLAY_CONNECTIONS,
        threads: 1,
        end: End::Total(0),
        warm_up: Duration::ZERO,
        rate: None,
        value_size_bytes: 0,
        key_space: 0,
        prefix: String::new(),
        seed: 0,
        request_timeout: args.request_timeout,
        interval: (length / limits::TIMELINE_POINTS_MAX).max(Duration::from_secs(1)),
        prepare: false,
    })
}

fn measure(
    args: &ReplayArgs,
    plan: &Plan,
    replay: &Arc<Replay>,
    costs: CostSource,
) -> Result<ExitCode, String> {
    let inputs = [
        ("speed", json!(args.speed)),
        ("log_bytes", json!(replay.log.length)),
        ("impersonation", json!(replay.translator.impersonates)),
    ];
    let job = Job {
        inputs: inputs.map(|(name, value)| (name.to_owned(), value)).into(),
        driver: Driver::Custom(replay.clone()),
        start_at: args.run.start_at,
        ..Job::of(plan)
    };
    let survey = &replay.translator.survey;
    let results = [run_job(&job, &args.run, costs, survey.warnings.clone())?];
    let tally = replay.tally();
    print!("{}", tally.text());
    write_views(&results, &args.run)?;
    let mut json = json!(results[0]);
    json["replay"] = json!(*tally);
    json["replay"]["requests"] = json!(survey.requests);
    json["replay"]["speed"] = json!(args.speed);
    json["replay"]["log_seconds"] = json!(survey.length.as_secs_f64());
    json["replay"]["name_prefix"] = json!(replay.translator.names.prefix);
    output::write_json(&args.run.json, &json)?;
    Ok(exit_code(&results, &args.run))
}
