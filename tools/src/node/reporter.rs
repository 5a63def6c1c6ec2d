//! Keeps the agent's report, and the labels and taints of its Node, as they should be.

use std::collections::BTreeSet;
use std::time::Instant;

use serde_json::{Map, Value, json};
use time::OffsetDateTime;

use super::config::{NodeConfig, Taint};
use super::limits::{HEARTBEAT_SECONDS, REFRESH_INTERVAL};
use super::program::Program;
use super::report::{CONFIG_MAP_PREFIX, CONFIG_MAPS, KEY, NODES, Report};
use crate::api::Api;
use crate::failure::Failure;

#[derive(Default)]
pub(super) struct Reporter {
    /// What was last written, and when.
    sent: Option<(NodeConfig, Report, Instant)>,
    /// The kubelet has yet to create its Node, which is then to get the report at once.
    awaits_node: bool,
    /// What the server has refused to change in the Node.
    pub(super) refusals: Vec<String>,
}

impl Reporter {
    /// Makes requests only if something has changed, or the Node may have been replaced.
    pub(super) fn send(
        &mut self,
        api: &Api,
        config: &NodeConfig,
        report: Report,
    ) -> Result<(), Failure> {
        let sent = self.sent.as_ref().filter(|(sent, ..)| sent == config);
        let is_sent =
            sent.is_some_and(|(_, sent, at)| *sent == report && at.elapsed() < REFRESH_INTERVAL);
        if is_sent && !self.awaits_node {
            return Ok(());
        }
        let name = format!("{CONFIG_MAP_PREFIX}{}", config.name);
        let config_map = format!("{CONFIG_MAPS}/{name}");
        let path = format!("{NODES}/{}", config.name);
        let has_kubelet = config.runs(Program::Kubelet);
        let node = if has_kubelet { api.find(&path)? } else { None };
        if let Some(node) = &node {
            if (sent.is_none() || self.awaits_node) && config.data_dir.is_some() {
                api.delete(&config_map)?;
            }
            self.update_node(api, &path, node, config, report.clone())?;
        } else if config.data_dir.is_some() && !is_sent {
            let mut report = report.clone();
            report
                .problems
                .extend(has_kubelet.then(|| "its kubelet has not registered a Node".to_owned()));
            let member = api.members()?.into_iter().find(|member| member.is_local);
            let labels = json!({KEY: member.map(|member| member.id).unwrap_or_default()});
            api.ensure(CONFIG_MAPS, &json!({"metadata": {"name": name}}))?;
            api.merge(&config_map, &json!({"metadata": {"labels": labels}}))?;
            annotate(api, &config_map, report)?;
        }
        self.awaits_node = has_kubelet && node.is_none();
        if !is_sent {
            self.sent = Some((config.clone(), report, Instant::now()));
        }
        Ok(())
    }

    fn update_node(
        &mut self,
        api: &Api,
        path: &str,
        node: &Value,
        config: &NodeConfig,
        mut report: Report,
    ) -> Result<(), Failure> {
        let stored = Report::of(node);
        // A kubelet registers with its taints, and others may have removed one since.
        let applied =
            stored.clone().unwrap_or(Report { taints: config.taints.clone(), ..Report::default() });
        let mut refusals = Vec::new();
        let mut apply = |what: &str, patch: Option<Value>| match patch
            .map_or(Ok(()), |patch| api.merge(path, &patch))
        {
            Err(Failure::Refused { code: 403, text }) => {
                refusals.push(format!(
                    "a worker may not change these {what}, so set them with kubectl: {text}"
                ));
                Ok(false)
            }
            result => result.map(|()| true),
        };
        let is_tainted = apply("taints", taints_patch(node, &applied.taints, &config.taints))?;
        let is_labelled = apply("labels", labels_patch(node, &applied, config))?;
        report.taints = if is_tainted { config.taints.clone() } else { applied.taints };
        report.labels = if is_labelled { config.labels.clone() } else { applied.labels };
        report.problems.extend(refusals.iter().cloned());
        self.refusals = refusals;
        report.written = applied.written;
        let is_recent = (0..HEARTBEAT_SECONDS).contains(&(now() - report.written));
        if is_recent && stored.as_ref() == Some(&report) {
            Ok(())
        } else {
            annotate(api, path, report)
        }
    }
}

fn now() -> i64 {
    OffsetDateTime::now_utc().unix_timestamp()
}

fn annotate(api: &Api, path: &str, report: Report) -> Result<(), Failure> {
    let report = Report { written: now(), ..report };
    api.merge(path, &json!({"metadata": {"annotations": {KEY: json!(report).to_string()}}}))
}

fn labels_patch(node: &Value, applied: &Report, config: &NodeConfig) -> Option<Value> {
    let removed = applied.labels.keys().map(|key| (key.clone(), Value::Null));
    let mut changes = Map::from_iter(
        removed.chain(config.labels.iter().map(|(key, value)| (key.clone(), json!(value)))),
    );
    changes.retain(|key, value| node["metadata"]["labels"][key] != *value);
    (!changes.is_empty()).then(|| json!({"metadata": {"labels": changes}}))
}

/// Makes only the changes from `applied` to `wanted`.
fn taints_patch(
    node: &Value,
    applied: &BTreeSet<Taint>,
    wanted: &BTreeSet<Taint>,
) -> Option<Value> {
    let present = node["spec"]["taints"].as_array().cloned().unwrap_or_default();
    let parse = |taint: &Value| serde_json::from_value::<Taint>(taint.clone()).ok();
    let added = wanted
        .difference(applied)
        .filter(|new| !present.iter().any(|one| parse(one).as_ref() == Some(new)));
    let added = Vec::from_iter(added);
    let is_replaced = |old: Taint| {
        (applied.contains(&old) && !wanted.contains(&old))
            || added.iter().any(|new| new.key == old.key && new.effect == old.effect)
    };
    let kept = present.iter().filter(|one| !parse(one).is_some_and(is_replaced)).cloned();
    let taints = Vec::from_iter(kept.chain(added.iter().map(|new| json!(new))));
    let version = &node["metadata"]["resourceVersion"];
    (taints != present)
        .then(|| json!({"metadata": {"resourceVersion": version}, "spec": {"taints": taints}}))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_taints_that_have_changed_in_the_file_change_in_the_node() {
        let taint = |key: &str| Taint {
            key: key.to_owned(),
            value: String::new(),
            effect: "NoSchedule".to_owned(),
        };
        let node = json!({"spec": {"taints": [taint("of-others"), taint("dropped")]}});
        let applied = [taint("dropped"), taint("lifted")].into();
        assert_eq!(taints_patch(&node, &applied, &applied), None);
        let patch = taints_patch(&node, &applied, &[taint("lifted"), taint("new")].into()).unwrap();
        assert_eq!(patch["spec"]["taints"], json!([taint("of-others"), taint("new")]));
    }
}
