//! Waits until the members and nodes have the keys of one step, and names those that lack them.

use std::time::{Duration, Instant};

use mainstay_pki::Shared;
use mainstay_pki::repair::Report;

use super::{Rotate, SkippedNodes, Subject};
use crate::api::Api;
use crate::failure::Failure;
use crate::node::report::{self, Listed};
use crate::node::roles;
use crate::report::{note, printable};

/// The shortest pause between two looks. It is at least so many times as long as listing the Nodes took.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const POLL_FACTOR: u32 = 5;

/// How long a wait lasts before it is worth a note, and the time between two notes.
const QUIET_TIME: Duration = Duration::from_secs(3);

/// The members and nodes that a message names.
const NAMED: usize = 20;

/// The nodes that are waited for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Nodes {
    None,
    WithAgent,
    All,
}

pub(super) struct Waiting<'a> {
    pub(super) options: &'a Rotate,
    pub(super) subject: Subject,
    pub(super) keys: &'a Shared,
    pub(super) nodes: Nodes,
}

impl Waiting<'_> {
    pub(super) fn wait(&self) -> Result<(), Failure> {
        let started = Instant::now();
        let mut noted = (started, String::new());
        loop {
            let looked = Instant::now();
            let mut awaited = self.members()?;
            awaited.extend(
                self.nodes()
                    .unwrap_or_else(|failure| vec![format!("the Kubernetes API ({failure})")]),
            );
            if awaited.is_empty() {
                return Ok(());
            }
            let more = awaited.len().saturating_sub(NAMED);
            awaited.truncate(NAMED);
            awaited.extend((more > 0).then(|| format!("{more} more")));
            let names = printable(&awaited.join(", "));
            if started.elapsed() >= self.options.timeout {
                return Err(Failure::other(format!(
                    "still waiting for {names}. Pass over one that is gone with --skip=NAME"
                )));
            }
            if names != noted.1 && noted.0.elapsed() >= QUIET_TIME {
                note(format!("waiting for {names}"));
                noted = (Instant::now(), names);
            }
            std::thread::sleep(
                POLL_INTERVAL.max(POLL_FACTOR * looked.elapsed()).min(self.options.timeout),
            );
        }
    }

    /// Gives the nodes what they need to follow the next step.
    pub(super) fn prepare_nodes(&self) -> Result<(), Failure> {
        let Some(api) = self.api()? else { return Ok(()) };
        let nodes = report::list(&api)?;
        if !nodes.is_empty() {
            roles::allow_following(&api)?;
        }
        report::assign_turns(&api, &nodes)
    }

    /// `None` if there are no nodes to ask about.
    fn api(&self) -> Result<Option<Api>, Failure> {
        let directory = &self.options.directory;
        let is_needed = self.options.skip_nodes != Some(SkippedNodes::All)
            && directory.data_dir.join("admin.kubeconfig").exists();
        is_needed.then(|| directory.admin().and_then(Api::local)).transpose()
    }

    fn members(&self) -> Result<Vec<String>, Failure> {
        let directory = &self.options.directory;
        let wanted = self.keys.fingerprints();
        if directory.secrets()?.fingerprints() != wanted {
            return Err(Failure::other(
                "another step was taken at the same time. `mainstayctl ca status` shows the keys and the next step",
            ));
        }
        let report = Report::read(&directory.data_dir).map_err(Failure::other)?;
        if report.cluster.as_ref().is_some_and(|cluster| *cluster != wanted) {
            return Ok(vec![
                "the cluster to have this member's keys, which needs a quorum".to_owned(),
            ]);
        }
        if report.in_use != Some(wanted) {
            return Ok(vec!["this server to use its keys".to_owned()]);
        }
        let behind = report.behind.into_iter().filter(|name| !self.options.skip.contains(name));
        Ok(behind.map(|name| format!("member {name}")).collect())
    }

    fn nodes(&self) -> Result<Vec<String>, Failure> {
        if self.nodes == Nodes::None {
            return Ok(Vec::new());
        }
        let Some(api) = self.api()? else { return Ok(Vec::new()) };
        let trust = self.keys.node_trust();
        let describe = |Listed { name, report, .. }| {
            let Some(report) = report else {
                let is_awaited = self.nodes == Nodes::All && self.options.skip_nodes.is_none();
                return is_awaited.then(|| {
                    format!(
                        "node {name} (it has no agent: update it, and give --skip-nodes=unmanaged)"
                    )
                });
            };
            let has_followed = match self.subject {
                Subject::Authority => report.has_authorities(&trust),
                Subject::TokenKey => report.has_token_keys(&trust),
            };
            let reason = report
                .pending
                .iter()
                .chain(&report.problems)
                .next()
                .map(|reason| format!(" ({reason:.300})"));
            (!has_followed).then(|| format!("node {name}{}", reason.unwrap_or_default()))
        };
        let nodes =
            report::list(&api)?.into_iter().filter(|node| !self.options.skip.contains(&node.name));
        Ok(nodes.filter_map(describe).collect())
    }
}
