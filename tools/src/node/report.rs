//! What each agent tells the cluster, for rotations and `mainstayctl status`.
//!
//! A report is an annotation of the agent's Node, which a worker may write. A member without a Node has a
//! ConfigMap for it.

use std::collections::{BTreeMap, BTreeSet};

use mainstay_pki::fingerprints::{Fingerprint, of_certificates};
use mainstay_pki::node::Trust;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::config::Taint;
use super::limits::{EXPIRY_WARNING_SECONDS, STALE_REPORT_SECONDS, TURN_SECONDS, TURNS};
use super::versions::minor_of;
use crate::api::Api;
use crate::failure::Failure;

pub(super) const NODES: &str = "/api/v1/nodes";
pub(super) const CONFIG_MAPS: &str = "/api/v1/namespaces/kube-system/configmaps";

/// The annotation, and the label of the ConfigMaps. That has the member's ID, so a removed member's is passed over.
pub(super) const KEY: &str = "mainstay/agent";

/// What precedes a node's name in that of its ConfigMap.
pub(super) const CONFIG_MAP_PREFIX: &str = "mainstay-agent-";

/// The annotation with the seconds that a kubelet waits before it restarts for a rotation.
const TURN_KEY: &str = "mainstay/restart-delay";

/// From this release on, the pods of a kubelet stay ready while it restarts.
const FIRST_SEAMLESS_MINOR: u8 = 35;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Report {
    /// The CAs that the running programs trust. The first has signed their certificates.
    pub(crate) authorities: Vec<Fingerprint>,
    /// The service account key that the controller manager and the pods have.
    pub(crate) token_key: Fingerprint,
    /// The key before that, while the kubelet may have accepted its tokens.
    pub(super) retiring_token_key: Option<Fingerprint>,
    /// Why the CAs or the key are empty.
    pub(crate) pending: Option<String>,
    pub(crate) problems: Vec<String>,
    /// When the first client certificate expires, in Unix seconds.
    pub(crate) expires: Option<i64>,
    /// When it was written, in Unix seconds.
    pub(super) written: i64,
    /// What the agent has given the Node, so that it can take that away again.
    pub(super) labels: BTreeMap<String, String>,
    pub(super) taints: BTreeSet<Taint>,
}

impl Report {
    pub(super) fn of(object: &Value) -> Option<Report> {
        serde_json::from_str(object["metadata"]["annotations"][KEY].as_str()?).ok()
    }

    pub(crate) fn has_authorities(&self, trust: &Trust) -> bool {
        self.authorities == of_certificates(trust.authorities.as_bytes())
    }

    pub(crate) fn has_token_keys(&self, trust: &Trust) -> bool {
        self.token_key == trust.token_key
            && self.retiring_token_key.as_ref() == trust.retiring_token_key()
    }
}

/// A Node, or a member that runs only the control plane's programs.
pub(crate) struct Listed {
    pub(crate) name: String,
    /// `None` if it has never run the agent.
    pub(crate) report: Option<Report>,
    /// If its kubelet has to take a turn: the delay that it has.
    turn_seconds: Option<u64>,
    /// Why its Node is not ready, if it is not.
    unready: Option<String>,
}

impl Listed {
    /// What its agent reports, and what an agent that is stopped or locked out cannot. `now` is in Unix seconds.
    pub(crate) fn problems(&self, trust: Option<&Trust>, now: i64) -> Vec<String> {
        let mut problems =
            Vec::from_iter(self.unready.iter().map(|why| format!("it is not ready: {why}")));
        let Some(report) = &self.report else { return problems };
        let has_other_keys = |trust: &Trust| {
            report.pending.is_none()
                && !(report.has_authorities(trust) && report.has_token_keys(trust))
        };
        let age = now - report.written;
        let days_left = report
            .expires
            .map(|at| at - now)
            .filter(|left| *left < EXPIRY_WARNING_SECONDS)
            .map(|left| left.max(0) / 86_400);
        problems.extend(report.problems.iter().cloned());
        if age > STALE_REPORT_SECONDS {
            problems.push(format!("its agent has not reported for {} minutes", age / 60));
        }
        if trust.is_some_and(|trust| !trust.is_rotating() && has_other_keys(trust)) {
            problems.push("it has missed a rotation of the cluster's keys".to_owned());
        }
        problems.extend(days_left.map(|days| format!("its certificate has {days} days left")));
        problems
    }
}

pub(crate) fn list(api: &Api) -> Result<Vec<Listed>, Failure> {
    let name = |object: &Value| object["metadata"]["name"].as_str().unwrap_or_default().to_owned();
    let mut all = Vec::new();
    api.list(NODES, "", |node| {
        all.push(Listed {
            name: name(node),
            report: Report::of(node),
            turn_seconds: turn_of(node),
            unready: unready(node),
        });
    })?;
    let mut maps = Vec::new();
    api.list(CONFIG_MAPS, KEY, |map| maps.push(map.clone()))?;
    if !maps.is_empty() {
        let members = api.members()?;
        let is_member = |id: &Value| *id == "" || members.iter().any(|member| *id == member.id);
        maps.retain(|map| is_member(&map["metadata"]["labels"][KEY]));
    }
    all.extend(maps.iter().map(|map| Listed {
        name: name(map).trim_start_matches(CONFIG_MAP_PREFIX).to_owned(),
        report: Report::of(map),
        turn_seconds: None,
        unready: None,
    }));
    Ok(all)
}

fn unready(node: &Value) -> Option<String> {
    let mut conditions = node["status"]["conditions"].as_array()?.iter();
    let ready = conditions.find(|one| one["type"] == "Ready" && one["status"] != "True")?;
    Some(ready["message"].as_str().unwrap_or("no reason is given").to_owned())
}

/// The seconds that this Node's kubelet waits before it restarts for a rotation, unless it needs no turn.
pub(super) fn turn_of(node: &Value) -> Option<u64> {
    let minor = node["status"]["nodeInfo"]["kubeletVersion"].as_str().and_then(minor_of)?;
    let seconds =
        node["metadata"]["annotations"][TURN_KEY].as_str().and_then(|text| text.parse().ok());
    (minor < FIRST_SEAMLESS_MINOR).then(|| seconds.unwrap_or(0).min(TURNS * TURN_SECONDS))
}

/// Gives each older kubelet its turn. It shows its pods as not ready until it has probed them again, so
/// restarts at one time would leave Services without endpoints.
pub(crate) fn assign_turns(api: &Api, nodes: &[Listed]) -> Result<(), Failure> {
    let mut turns = (0..TURNS).cycle().map(|turn| turn * TURN_SECONDS);
    for node in nodes.iter().filter(|node| node.report.is_some()) {
        let Some(present) = node.turn_seconds else { continue };
        let seconds = turns.next().unwrap_or_default();
        if seconds != present {
            let patch = json!({"metadata": {"annotations": {TURN_KEY: seconds.to_string()}}});
            api.merge(&format!("{NODES}/{}", node.name), &patch)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_report_is_no_evidence_of_health() {
        let trust = Trust { token_key: "new".to_owned(), ..Trust::default() };
        let problems = |token_key: &str, now| {
            let report = Report { token_key: token_key.to_owned(), ..Report::default() };
            let node = Listed {
                name: "a".to_owned(),
                report: Some(report),
                turn_seconds: None,
                unready: None,
            };
            node.problems(Some(&trust), now).join("; ")
        };
        assert_eq!(problems("new", 600), "");
        assert_eq!(problems("new", 720), "its agent has not reported for 12 minutes");
        assert_eq!(problems("old", 0), "it has missed a rotation of the cluster's keys");
    }
}
