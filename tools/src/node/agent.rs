//! `mainstayctl agent`: keeps a node's files up to date, and its programs running with them.

use std::collections::BTreeSet;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use clap::Args;
use mainstay_pki::fingerprints::of_certificates;
use rustix::process::{Signal, set_parent_process_death_signal};
use tokio::signal::unix::{SignalKind, signal};

use super::config::NodeConfig;
use super::directory::{Directory, KUBELET_SERVER};
use super::limits::{PASS_INTERVAL, REFRESH_INTERVAL, SUPERVISION_INTERVAL};
use super::program::Program;
use super::reconcile::{Node, Reconciled};
use super::report::{self, NODES, Report};
use super::reporter::Reporter;
use super::runner::{Change, Runner, locked};
use super::state::Digests;
use super::supervisor::Supervisor;
use super::{member, pod_tokens, roles, versions};
use crate::api::Api;
use crate::credentials::DataDir;
use crate::failure::Failure;
use crate::remote;
use crate::report::note;

#[derive(Args)]
pub(crate) struct Agent {
    /// The node's directory, from `mainstayctl components` or `mainstayctl join-token`
    directory: PathBuf,
    /// Only become this program, with its flags, as a service manager needs
    #[arg(conflicts_with_all = ["renew", "systemd"])]
    program: Option<Program>,
    /// Only bring the files up to date, and print the programs that need a restart
    #[arg(long, conflicts_with = "systemd")]
    renew: bool,
    /// Leave the programs to the units mainstay-node@NAME, and restart those
    #[arg(long)]
    systemd: bool,
    /// The program is the agent's child, and ends with it
    #[arg(long, hide = true, requires = "program")]
    supervised: bool,
}

impl Agent {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let mut node = Node::open(&self.directory)?;
        match self.program {
            Some(program) => Err(exec(&node.directory, program, self.supervised)),
            None if self.renew => renew(&mut node),
            None => run(node, self.systemd),
        }
    }
}

fn exec(directory: &Directory, program: Program, is_supervised: bool) -> Failure {
    let flags = match directory.read(&program.flags_file()) {
        Ok(Some(flags)) => flags,
        Ok(None) => {
            return Failure::other(format!(
                "this node does not run {program}, or has not joined yet"
            ));
        }
        Err(failure) => return failure,
    };
    if is_supervised && let Err(error) = set_parent_process_death_signal(Some(Signal::TERM)) {
        return Failure::other(error);
    }
    let error =
        Command::new(program.name()).args(flags.lines()).current_dir(directory.path("")).exec();
    Failure::file("running", program.name().as_ref())(error)
}

/// One pass, for an operator who starts the programs in another way.
pub(super) fn renew(node: &mut Node) -> Result<(), Failure> {
    let Reconciled { digests, mistake, .. } = node.reconcile()?;
    let started = node.started()?;
    for (program, _) in
        digests.iter().filter(|(program, digest)| started.get(program) != Some(digest))
    {
        println!("{program}");
    }
    hand_over(node, digests)?;
    mistake.or(node.worker.problems().next()).map_or(Ok(()), |problem| Err(Failure::Other(problem)))
}

/// Notes that the operator starts the programs with the present files, unless an agent does.
pub(super) fn hand_over(node: &Node, digests: Digests) -> Result<(), Failure> {
    node.directory.lock_as_agent()?.map_or(Ok(()), |_lock| node.set_started(digests))
}

/// Runs until a signal stops it.
pub(super) fn run(node: Node, uses_systemd: bool) -> Result<(), Failure> {
    let Some(_lock) = node.directory.lock_as_agent()? else {
        return Err(Failure::other(format!(
            "an agent already runs in {}",
            node.directory.path("").display()
        )));
    };
    let (config, _) = node.usable_config()?;
    node.directory.write_launchers(config.data_dir.is_some())?;
    if uses_systemd {
        Follower::new(node, Runner::Systemd)?.follow();
    }
    versions::require_installed(&config)?;
    let supervisor = Arc::new(Mutex::new(Supervisor::new(node.directory.clone())));
    let follower = Follower::new(node, Runner::Children(supervisor.clone()))?;
    remote::block_on(async {
        let mut terminated = signal(SignalKind::terminate())?;
        let mut interrupted = signal(SignalKind::interrupt())?;
        // Its requests may take long, and must not hold up a restart.
        let following = std::thread::spawn(move || follower.follow());
        while !following.is_finished() {
            tokio::select! {
                _ = terminated.recv() => break,
                _ = interrupted.recv() => break,
                () = tokio::time::sleep(SUPERVISION_INTERVAL) => locked(&supervisor).supervise(),
            }
        }
        let mut supervisor = locked(&supervisor);
        supervisor.stop(&Program::ALL);
        // The other thread must start nothing more.
        std::mem::forget(supervisor);
        if following.is_finished() {
            Err(std::io::Error::other("the agent has failed"))
        } else {
            Ok(())
        }
    })?
    .map_err(Failure::other)
}

/// The agent's loop.
struct Follower {
    node: Node,
    runner: Runner,
    reporter: Reporter,
    /// What the programs were last started with. Children end with the agent, so none has been at first.
    started: Digests,
    /// The last pass that has succeeded.
    last: Option<Reconciled>,
    /// A member's client, and when it last asked for the advertised address.
    admin: Option<Api>,
    refreshed: Option<Instant>,
    /// When the kubelet may restart for the present step of a rotation.
    turn: Option<Instant>,
    /// The problems that the log has named.
    logged: BTreeSet<String>,
}

impl Follower {
    fn new(node: Node, runner: Runner) -> Result<Follower, Failure> {
        let started =
            if matches!(runner, Runner::Systemd) { node.started()? } else { Digests::new() };
        let (reporter, last, admin, refreshed, turn, logged) = Default::default();
        Ok(Follower { node, runner, reporter, started, last, admin, refreshed, turn, logged })
    }

    fn follow(mut self) -> ! {
        loop {
            let mut problems = Vec::from_iter(self.pass().err().map(|failure| failure.to_string()));
            problems.extend(self.last.as_ref().and_then(|last| last.mistake.clone()));
            problems.extend(self.node.worker.problems());
            let failing = self.runner.failing(&self.started);
            problems.extend(
                failing.iter().map(|program| format!("{program} does not run; see its log")),
            );
            problems.dedup();
            let unreported = self.report(problems.clone()).err();
            problems.extend(
                unreported.map(|failure| format!("cannot report to the cluster: {failure}")),
            );
            let problems = BTreeSet::from_iter(
                problems.into_iter().chain(self.reporter.refusals.iter().cloned()),
            );
            problems.difference(&self.logged).for_each(note);
            if problems.is_empty() && !self.logged.is_empty() {
                note("the node's problems have ended");
            }
            self.logged = problems;
            std::thread::sleep(PASS_INTERVAL);
        }
    }

    fn api(&self, config: &NodeConfig) -> Option<&Api> {
        if config.data_dir.is_some() { self.admin.as_ref() } else { self.node.worker.api() }
    }

    fn pass(&mut self) -> Result<(), Failure> {
        let reconciled = match self.node.reconcile() {
            Ok(reconciled) => reconciled,
            Err(failure) => return self.start_with_present_files().and(Err(failure)),
        };
        if self.last.as_ref().is_some_and(|last| last.cluster.trust != reconciled.cluster.trust) {
            self.turn = Some(Instant::now() + self.turn_delay(&reconciled));
        }
        self.turn.take_if(|turn| *turn <= Instant::now());
        let wanted = reconciled.digests.clone();
        self.last = Some(reconciled);
        for program in Program::ALL {
            let change = match (self.started.get(&program), wanted.get(&program)) {
                (started, wanted) if started == wanted => continue,
                (_, None) => Change::Stop,
                (None, _) => Change::Start,
                _ if program == Program::Kubelet && self.turn.is_some() => continue,
                _ => Change::Restart,
            };
            self.runner.apply(program, change)?;
            self.started.remove(&program);
            self.started.extend(wanted.get(&program).map(|digest| (program, *digest)));
            self.node.set_started(self.started.clone())?;
        }
        Ok(())
    }

    /// A full disk or a stopped server must not keep children from starting, as it does not keep units.
    fn start_with_present_files(&mut self) -> Result<(), Failure> {
        if matches!(self.runner, Runner::Children(_)) && self.started.is_empty() {
            for program in Program::ALL
                .into_iter()
                .filter(|it| self.node.directory.path(&it.flags_file()).exists())
            {
                self.runner.apply(program, Change::Start)?;
                self.started.insert(program, 0);
            }
        }
        Ok(())
    }

    fn turn_delay(&mut self, reconciled: &Reconciled) -> Duration {
        let config = &reconciled.config;
        let _reported_later = self.connect(config.data_dir.as_deref());
        let node =
            self.api(config).and_then(|api| api.get(&format!("{NODES}/{}", config.name)).ok());
        Duration::from_secs(node.as_ref().and_then(report::turn_of).unwrap_or(0))
    }

    /// Gives a member a client with the administrator's present certificate.
    fn connect(&mut self, data_dir: Option<&Path>) -> Result<(), Failure> {
        let Some(data_dir) = data_dir else { return Ok(()) };
        let endpoint = DataDir { data_dir: self.node.directory.path("").join(data_dir) }.admin()?;
        if self.admin.as_ref().is_none_or(|api| api.endpoint != endpoint) {
            self.admin = Some(Api::local(endpoint)?);
        }
        Ok(())
    }

    fn report(&mut self, problems: Vec<String>) -> Result<(), Failure> {
        let Some(last) = &self.last else { return Ok(()) };
        let config = last.config.clone();
        let report = self.describe(last, problems);
        self.connect(config.data_dir.as_deref())?;
        let api =
            if config.data_dir.is_some() { self.admin.as_ref() } else { self.node.worker.api() };
        let Some(api) = api else { return Ok(()) };
        self.reporter.send(api, &config, report)?;
        if config.data_dir.is_some()
            && self.refreshed.is_none_or(|at| at.elapsed() >= REFRESH_INTERVAL)
        {
            // For the workers of a cluster that was set up before they had agents.
            if self.refreshed.is_none() {
                roles::allow_following(api)?;
            }
            let advertised = member::advertised(api)?;
            self.node.learn(|cluster| cluster.advertised = advertised)?;
            self.refreshed = Some(Instant::now());
        }
        Ok(())
    }

    /// The keys are named only once the running programs, and the pods, have them.
    fn describe(&self, last: &Reconciled, mut problems: Vec<String>) -> Report {
        let Reconciled { config, cluster, .. } = last;
        let trust = &cluster.trust;
        let restarting =
            (self.started != last.digests).then(|| "its programs have yet to restart".to_owned());
        let for_authorities = last.lag.map(str::to_owned);
        let root = self
            .node
            .directory
            .path(config.flag(Program::Kubelet, "--root-dir").unwrap_or("/var/lib/kubelet"));
        let pod = trust
            .retiring_token_key()
            .filter(|_| config.runs(Program::Kubelet))
            .and_then(|key| pod_tokens::pod_with_key(&root, key));
        let for_tokens =
            pod.map(|uid| format!("the pod with the UID {uid} has a token of the old key"));
        if config.data_dir.is_none() && !self.node.directory.path(KUBELET_SERVER).exists() {
            problems.push("its kubelet has no serving certificate yet; the Node's Events say if that is refused".to_owned());
        }
        let mut report = Report {
            problems,
            expires: last.expires.map(|at| at.unix_timestamp()),
            ..Report::default()
        };
        if restarting.is_none() && for_authorities.is_none() {
            report.authorities = of_certificates(trust.authorities.as_bytes());
        }
        if restarting.is_none() && for_tokens.is_none() {
            report.token_key = trust.token_key.clone();
            report.retiring_token_key = trust.retiring_token_key().cloned();
        }
        Report { pending: restarting.or(for_authorities).or(for_tokens), ..report }
    }
}
