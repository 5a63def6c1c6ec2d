//! What each agent tells the cluster, for rotations and `mainstayctl status`.
//!
//! A report is an annotation of the agent's Node, which a worker may write. A member without a kubelet has a
//! ConfigMap for it.

use std::collections::{BTreeMap, BTreeSet};

use mainstay_pki::fingerprints::{Fingerprint, of_certificates};
use mainstay_pki::node::Trust;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::config::Taint;
use super::limits::{TURN_SECONDS, TURNS};
use super::versions::minor_of;
use crate::api::Api;
use crate::failure::Failure;

pub(super) const NODES: &str = "/api/v1/nodes";
pub(super) const CONFIG_MAPS: &str = "/api/v1/namespaces/kube-system/configmaps";

/// The annotation, and the label of the ConfigMaps.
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
    /// Why one of those is empty.
    pub(crate) pending: Option<String>,
    pub(crate) problems: Vec<String>,
    /// When the first client certificate expires, in Unix seconds.
    pub(crate) expires: Option<i64>,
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
}

/// A Node, or a member that runs only the control plane's programs.
pub(crate) struct Listed {
    pub(crate) name: String,
    /// `None` if it has never run the agent.
    pub(crate) report: Option<Report>,
    /// If its kubelet has to take a turn: the delay that it has.
    turn_seconds: Option<u64>,
}

pub(crate) fn list(api: &Api) -> Result<Vec<Listed>, Failure> {
    let name = |object: &Value| object["metadata"]["name"].as_str().unwrap_or_default().to_owned();
    let mut all = Vec::new();
    api.list(NODES, "", |node| {
        all.push(Listed {
            name: name(node),
            report: Report::of(node),
            turn_seconds: turn_of(node),
        });
    })?;
    api.list(CONFIG_MAPS, KEY, |map| {
        let name = name(map).trim_start_matches(CONFIG_MAP_PREFIX).to_owned();
        all.push(Listed { name, report: Report::of(map), turn_seconds: None });
    })?;
    Ok(all)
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
