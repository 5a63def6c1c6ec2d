//! The `mainstay-bench compare` command: alternates between the servers in each round and writes
//! the report.

use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use clap::{Parser, ValueEnum};

use super::comparison::{Comparison, PeerFacts};
use super::facts::{self, Facts};
use super::measure::{self, Request};
use super::page;
use super::peer::{MemberConfig, Peer, PeerKind};
use crate::cli::{self, Cli, Command, CompareOptions, PeerOptions};
use crate::load::run::Plan;
use crate::result::summary::{grouped, microseconds};
use crate::{interrupt, limits};

/// Rough time for starting, preparing and stopping a server, for the estimate only.
const OVERHEAD: Duration = Duration::from_secs(2);

/// Runs the command.
///
/// # Errors
/// When a binary is missing, a server does not work, or the report cannot be written.
pub fn run(options: &CompareOptions) -> Result<ExitCode, String> {
    let peers = peers_of(&options.peers)?;
    let plans = plans(options)?;
    cli::check_members(options.members, 1)?;
    let turns = turns(peers.len(), plans.len(), options.rounds);
    if turns.is_empty() || turns.len() > limits::RUNS_MAX {
        return Err(format!("{} runs, expected 1 to {}", turns.len(), limits::RUNS_MAX));
    }
    let each = options.idle + options.warmup + options.duration + OVERHEAD;
    eprintln!(
        "{} runs of about {} s: {} minutes",
        turns.len(),
        each.as_secs(),
        (each * turns.len() as u32).as_secs().div_ceil(60)
    );
    let facts_of = |peer| match options.kube.is_empty() {
        true => peer_facts(peer, options.members),
        false => api_server_facts(peer),
    };
    let mut comparison = Comparison {
        facts: Facts::collect(&options.dir),
        peers: peers.iter().map(facts_of).collect(),
        members: options.members,
        began_unix_seconds: SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .unwrap_or_default()
            .as_secs(),
        rounds: options.rounds,
        runs: Vec::new(),
    };
    for (number, turn) in turns.iter().enumerate() {
        if interrupt::requested() {
            return Err("stopped; no report was written".to_owned());
        }
        let request = Request {
            peer: &peers[turn.peer],
            plan: plans[turn.plan].clone(),
            round: turn.round,
            idle: options.idle,
            members: options.members,
            parent: &options.dir,
        };
        let run = measure::measure(&request)?;
        if run.figures.interrupted {
            return Err("stopped; no report was written".to_owned());
        }
        eprintln!(
            "{:>4}/{} round {} {:<12} {:>5} clients  {:<10} {:>10}/s  p99 {:>8}  {:>6.1} us CPU each{}",
            number + 1,
            turns.len(),
            turn.round + 1,
            run.workload,
            run.clients,
            run.peer,
            grouped(run.figures.operations_per_second, 0),
            microseconds(run.figures.latency.p99_us),
            run.cpu_us_per_operation,
            match run.figures.error_count() {
                0 => String::new(),
                count => format!("  {} ERRORS", grouped(count as f64, 0)),
            }
        );
        comparison.runs.push(run);
    }
    write(&options.output, page::page(&comparison).as_bytes())?;
    println!("{}", options.output.display());
    if let Some(path) = &options.json {
        let json = serde_json::to_vec_pretty(&comparison).map_err(|error| error.to_string())?;
        write(path, &json)?;
    }
    let failed = comparison.error_count() > 0 && !options.allow_errors;
    Ok(if failed { ExitCode::FAILURE } else { ExitCode::SUCCESS })
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), String> {
    std::fs::write(path, bytes).map_err(|error| format!("cannot write {}: {error}", path.display()))
}

/// One run in the sequence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Turn {
    round: usize,
    plan: usize,
    peer: usize,
}

/// Orders the runs. Peers alternate for each load, in reverse order every other round, so that
/// drift of the machine or the disk affects them equally.
fn turns(peers: usize, plans: usize, rounds: usize) -> Vec<Turn> {
    let mut turns = Vec::new();
    for round in 0..rounds {
        for plan in 0..plans {
            for position in 0..peers {
                let peer = if round % 2 == 0 { position } else { peers - 1 - position };
                turns.push(Turn { round, plan, peer });
            }
        }
    }
    turns
}

/// Parses the peers and locates their binaries.
///
/// # Errors
/// An option is invalid, or a binary is missing (with installation advice).
pub fn peers_of(options: &PeerOptions) -> Result<Vec<Peer>, String> {
    let mut peers = Vec::new();
    for text in &options.peer {
        let mut peer = Peer::parse(text)?;
        if peer.kind == PeerKind::KubeApiserver {
            let etcd = Peer::parse(&format!("etcd=etcd:{}", options.etcd_bin.display()))?;
            peer.store = Some(Box::new(etcd.locate()?));
        }
        peers.push(peer);
    }
    if peers.is_empty() {
        let plain = |name: &str, kind, path: &Path| Peer {
            name: name.to_owned(),
            kind,
            path: path.to_owned(),
            arguments: Vec::new(),
            store: None,
        };
        peers.push(plain("etcd", PeerKind::Etcd, &options.etcd_bin));
        let sibling = std::env::current_exe().ok().map(|path| path.with_file_name("mainstay"));
        let mainstay = match (&options.mainstay_bin, sibling) {
            (Some(path), _) => path.clone(),
            (None, Some(path)) if path.exists() => path,
            _ => "mainstay".into(),
        };
        peers.push(plain("mainstay", PeerKind::Mainstay, &mainstay));
    }
    if peers.len() > limits::PEERS_MAX {
        return Err(format!("{} peers, expected at most {}", peers.len(), limits::PEERS_MAX));
    }
    for (number, peer) in peers.iter().enumerate() {
        if peers[..number].iter().any(|other| other.name == peer.name) {
            return Err(format!("two peers are named {}", peer.name));
        }
    }
    peers.into_iter().map(Peer::locate).collect()
}

/// The version and command line of a server, or of the first member of a cluster.
#[must_use]
pub fn peer_facts(peer: &Peer, members: usize) -> PeerFacts {
    let urls = (0..members).map(|member| format!("m{member}=http://127.0.0.1:0"));
    let cluster = urls.collect::<Vec<_>>().join(",");
    let position = MemberConfig { name: "m0", ports: [0, 0], cluster: &cluster, state: "new" };
    let directory = Path::new("DIR");
    let flags = match members {
        1 => peer.flags(directory, position.ports),
        _ => peer.member_flags(directory, &position),
    };
    let flags = flags.join(" ");
    PeerFacts {
        name: peer.name.clone(),
        version: facts::version(&peer.path),
        command: format!("{} {}", program(peer), flags.replace(":0", ":PORT")),
    }
}

/// The program name without its directory, because reports are shared.
fn program(peer: &Peer) -> impl std::fmt::Display {
    peer.path.file_name().unwrap_or_default().display()
}

/// The version and command line of an API server. The ellipsis stands for the flags that
/// `ApiServer::start` adds.
fn api_server_facts(peer: &Peer) -> PeerFacts {
    let mut version = facts::version(&peer.path);
    if let Some(store) = &peer.store {
        version = format!("{version}, with {}", facts::version(&store.path));
    }
    let verb = if peer.kind == PeerKind::Mainstay { " serve" } else { "" };
    let command = format!("{}{verb} … {}", program(peer), peer.arguments.join(" "));
    PeerFacts { name: peer.name.clone(), version, command: command.trim_end().to_owned() }
}

/// One plan per workload and client count, with the options that `mainstay-bench etcd` (or `kube`)
/// takes.
fn plans(options: &CompareOptions) -> Result<Vec<Plan>, String> {
    let mut plans = Vec::new();
    for mix in &options.kube {
        for clients in &options.clients {
            plans.push(plan(options, ["kube", "--mix", mix], *clients)?);
        }
    }
    if !plans.is_empty() {
        return Ok(plans);
    }
    for workload in &options.workloads {
        let name = workload.to_possible_value().map(|value| value.get_name().to_owned());
        for clients in &options.clients {
            let load = ["etcd", "--workload", name.as_deref().unwrap_or_default()];
            plans.push(plan(options, load, *clients)?);
        }
    }
    Ok(plans)
}

/// Builds the plan of one load from a subcommand, its first option and the common load options.
fn plan(options: &CompareOptions, load: [&str; 3], clients: usize) -> Result<Plan, String> {
    let mut words = vec!["mainstay-bench".to_owned()];
    words.extend(load.map(str::to_owned));
    words.extend(["--clients".to_owned(), clients.to_string()]);
    words.extend(options.load_options.iter().cloned());
    let cli = Cli::try_parse_from(words).map_err(|error| format!("load options: {error}"))?;
    let mut plan = match cli.command {
        Command::Etcd(load) => load.plan()?,
        Command::Kube(load) => load.plan()?,
        _ => return Err("load options: expected those of one load".to_owned()),
    };
    plan.end = crate::load::run::End::After(options.duration);
    plan.warm_up = options.warmup;
    Ok(plan)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(arguments: &str) -> CompareOptions {
        let words = ["bench", "compare"].into_iter().chain(arguments.split_whitespace());
        match Cli::try_parse_from(words).unwrap().command {
            Command::Compare(options) => *options,
            _ => panic!("the compare command"),
        }
    }

    #[test]
    fn peers_take_turns() {
        let order: Vec<(usize, usize, usize)> =
            turns(2, 2, 2).iter().map(|turn| (turn.round, turn.plan, turn.peer)).collect();
        assert_eq!(
            order,
            [
                (0, 0, 0),
                (0, 0, 1),
                (0, 1, 0),
                (0, 1, 1),
                (1, 0, 1),
                (1, 0, 0),
                (1, 1, 1),
                (1, 1, 0)
            ]
        );
    }

    #[test]
    fn plans_take_load_options() {
        let options =
            options("--clients 1,64 --workloads put,lease-flood --duration 3s -- --value-size 99");
        let plans = plans(&options).unwrap();
        let actual: Vec<_> = plans.iter().map(|plan| (plan.kind.name(), plan.clients)).collect();
        assert_eq!(actual, [("put", 1), ("put", 64), ("lease-flood", 1), ("lease-flood", 64)]);
        assert_eq!(plans[0].value_size_bytes, 99);
        assert_eq!(plans[0].end, crate::load::run::End::After(Duration::from_secs(3)));
    }

    #[test]
    fn missing_etcd_error_explains_how_to_install_it() {
        let error = peers_of(&options("--etcd-bin /no/etcd").peers).unwrap_err();
        assert!(error.contains("apt-get install etcd-server"), "{error}");
        let error = peers_of(&options("--peer a=etcd:/x --peer a=etcd:/x").peers).unwrap_err();
        assert!(error.contains("two peers"), "{error}");
    }
}
