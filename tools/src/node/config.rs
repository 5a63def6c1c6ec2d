//! `node.yaml`, checked.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::PathBuf;

use clap::ValueEnum as _;
use mainstay_machinery::codec::yaml;
use mainstay_machinery::names;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::program::Program;
use crate::config_file::Config;
use crate::credentials::parse_server;
use crate::failure::Failure;

pub(super) const FILE: &str = "node.yaml";
pub(super) const TEMPLATE: &str = include_str!("node.yaml");

/// The keys, besides that of each program's flags.
const KEYS: [&str; 9] = [
    "address",
    "cluster-dns",
    "data-dir",
    "labels",
    "name",
    "pod-cidr",
    "programs",
    "server",
    "taints",
];

/// The keys that make a node what it is. They keep their values when a new file lacks them.
pub(super) const LASTING_KEYS: [&str; 3] = ["data-dir", "name", "pod-cidr"];

/// The flags that other files depend on, each with the key that sets it.
pub(super) const OWN_FLAGS: [(&str, &str); 3] =
    [("--hostname-override", "name"), ("--node-ip", "address"), ("--cluster-cidr", "pod-cidr")];

const EFFECTS: [&str; 3] = ["NoSchedule", "PreferNoSchedule", "NoExecute"];

#[derive(Debug, Clone, PartialEq)]
pub(super) struct NodeConfig {
    pub(super) name: String,
    /// `None` on a worker.
    pub(super) data_dir: Option<PathBuf>,
    /// The URL by which the programs reach the API, if not the usual one.
    pub(super) server: Option<String>,
    pub(super) addresses: Vec<IpAddr>,
    pub(super) labels: BTreeMap<String, String>,
    pub(super) taints: BTreeSet<Taint>,
    pub(super) pod_cidr: Option<String>,
    /// `None` for the cluster's.
    pub(super) cluster_dns: Option<Vec<IpAddr>>,
    /// Those that run, each with its further flags.
    pub(super) programs: BTreeMap<Program, Vec<String>>,
}

/// As in a Node.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Taint {
    pub(super) key: String,
    #[serde(default)]
    pub(super) value: String,
    pub(super) effect: String,
}

impl NodeConfig {
    pub(super) fn parse(file: &Config) -> Result<NodeConfig, String> {
        check_keys(file)?;
        let data_dir = one(file, "data-dir", |text| Ok(PathBuf::from(text)))?;
        let mut programs = BTreeSet::from_iter(list(file, "programs", parse_program)?);
        if !file.has("programs") {
            programs.extend(
                Program::ALL
                    .into_iter()
                    .filter(|it| data_dir.is_some() || !it.is_of_control_plane()),
            );
        }
        if data_dir.is_none()
            && (!programs.contains(&Program::Kubelet)
                || programs.iter().any(|it| it.is_of_control_plane()))
        {
            return Err("programs: a worker runs kubelet, and may run kube-proxy".to_owned());
        }
        let with_flags =
            |program: Program| Ok((program, list(file, &program.flags_key(), parse_flag)?));
        let addresses = list(file, "address", parse_addresses)?.concat();
        if addresses.len() > 2
            || matches!(addresses[..], [one, other] if one.is_ipv4() == other.is_ipv4())
        {
            return Err("address: a node has at most one of IPv4 and one of IPv6".to_owned());
        }
        let dns = list(file, "cluster-dns", parse_addresses)?.concat();
        Ok(NodeConfig {
            name: node_name(one(file, "name", parse_node_name)?, "`name`")
                .map_err(|error| error.to_string())?,
            data_dir,
            server: one(file, "server", parse_server)?,
            addresses,
            labels: list(file, "labels", parse_label)?.into_iter().collect(),
            taints: list(file, "taints", parse_taint)?.into_iter().collect(),
            pod_cidr: one(file, "pod-cidr", parse_ranges)?,
            cluster_dns: file.has("cluster-dns").then_some(dns),
            programs: programs.into_iter().map(with_flags).collect::<Result<_, String>>()?,
        })
    }

    pub(super) fn runs(&self, program: Program) -> bool {
        self.programs.contains_key(&program)
    }

    /// The value of one of a program's further flags.
    pub(super) fn flag(&self, program: Program, name: &str) -> Option<&str> {
        self.programs
            .get(&program)?
            .iter()
            .rev()
            .find_map(|flag| flag.strip_prefix(name)?.strip_prefix('='))
    }
}

fn check_keys(file: &Config) -> Result<(), String> {
    let text = file.text().as_bytes();
    if let Ok((_, Some(repeated))) = yaml::parse_patch(text) {
        return Err(repeated);
    }
    if yaml::has_later_content(text) {
        return Err(
            "something follows the first document; merge it into that, or delete it".to_owned()
        );
    }
    let known = Vec::from_iter(
        KEYS.map(str::to_owned).into_iter().chain(Program::ALL.map(Program::flags_key)),
    );
    match file.values().keys().find(|key| !known.contains(key)) {
        Some(key) => Err(format!("{key:?} is not a setting. They are: {}", known.join(", "))),
        None => Ok(()),
    }
}

/// The elements of a list, or a single one.
fn list<T>(
    file: &Config,
    key: &str,
    parse: impl Fn(&str) -> Result<T, String>,
) -> Result<Vec<T>, String> {
    let values = match file.values().get(key) {
        None | Some(Value::Null) => &[],
        Some(Value::Array(values)) => &values[..],
        Some(value) => std::slice::from_ref(value),
    };
    let parse = |value: &Value| match value {
        Value::String(text) => parse(text).map_err(|reason| format!("{key}: {text:?} {reason}")),
        _ => Err(format!(
            "{key}: {value} must be text in quotes. A list is written as [\"a=b\", \"c=d\"]"
        )),
    };
    values.iter().map(parse).collect()
}

fn one<T>(
    file: &Config,
    key: &str,
    parse: impl Fn(&str) -> Result<T, String>,
) -> Result<Option<T>, String> {
    let mut values = list(file, key, parse)?;
    if values.len() > 1 { Err(format!("{key} takes one value")) } else { Ok(values.pop()) }
}

fn parse_program(text: &str) -> Result<Program, String> {
    Program::from_str(text, false)
        .map_err(|_| format!("is not one of {}", Program::ALL.map(Program::name).join(", ")))
}

fn parse_flag(text: &str) -> Result<String, String> {
    let name = text.split('=').next().unwrap_or_default();
    if let Some((_, key)) = OWN_FLAGS.iter().find(|(own, _)| *own == name) {
        return Err(format!("is set by the key `{key}`"));
    }
    if name.starts_with('-') && !name.contains(' ') && !text.contains(char::is_control) {
        Ok(text.to_owned())
    } else {
        Err("must be --NAME or --NAME=VALUE, in quotes if it has a comma".to_owned())
    }
}

fn parse_addresses(text: &str) -> Result<Vec<IpAddr>, String> {
    text.split(',')
        .map(|one| one.trim().parse().map_err(|_| "is not an IP address".to_owned()))
        .collect()
}

fn parse_label(text: &str) -> Result<(String, String), String> {
    let (key, value) = text.split_once('=').unwrap_or((text, ""));
    match [names::qualified_name(key), names::label_value(value)].concat().first() {
        Some(problem) => Err(format!("is not KEY=VALUE: {problem}")),
        None => Ok((key.to_owned(), value.to_owned())),
    }
}

fn parse_taint(text: &str) -> Result<Taint, String> {
    let parts = text.rsplit_once(':').filter(|(_, effect)| EFFECTS.contains(effect));
    let (label, effect) = parts
        .ok_or_else(|| format!("must be KEY=VALUE:EFFECT, with one of {}", EFFECTS.join(", ")))?;
    let (key, value) = parse_label(label)?;
    Ok(Taint { key, value, effect: effect.to_owned() })
}

pub(crate) fn parse_node_name(text: &str) -> Result<String, String> {
    if names::dns_subdomain(text).is_empty() {
        Ok(text.to_owned())
    } else {
        Err("must be a lower-case DNS name".to_owned())
    }
}

/// The given name, or else the host name. `setting` is the one that gives a name.
pub(crate) fn node_name(given: Option<String>, setting: &str) -> Result<String, Failure> {
    let host = || {
        std::fs::read_to_string("/proc/sys/kernel/hostname")
            .unwrap_or_default()
            .trim()
            .to_lowercase()
    };
    let name = given.unwrap_or_else(host);
    parse_node_name(&name).map_err(|reason| {
        Failure::other(format!("the node's name {name:?} {reason}; use {setting}"))
    })
}

pub(crate) fn parse_ranges(text: &str) -> Result<String, String> {
    if text.split(',').all(|range| parse_range(range).is_some()) {
        Ok(text.to_owned())
    } else {
        Err("must be a range such as 10.244.0.0/16".to_owned())
    }
}

/// The address and the length of one range.
pub(crate) fn parse_range(text: &str) -> Option<(IpAddr, u32)> {
    let (address, length) = text.split_once('/').filter(|(_, length)| !length.starts_with('+'))?;
    let address: IpAddr = address.parse().ok()?;
    let length: u32 = length.parse().ok()?;
    (length <= if address.is_ipv4() { 32 } else { 128 }).then_some((address, length))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<NodeConfig, String> {
        NodeConfig::parse(&Config::parse(&format!("name: a\n{text}"))?)
    }

    #[test]
    fn the_examples_of_the_template_are_valid() {
        let (_, examples) = TEMPLATE.split_once("#\n").unwrap();
        let config = parse(&examples.replace("# ", "")).unwrap();
        assert_eq!(config.programs, [(Program::Kubelet, vec!["--v=2".to_owned()])].into());
        assert_eq!((config.labels.len(), config.taints.len(), config.addresses.len()), (1, 1, 1));
    }

    #[test]
    fn a_setting_that_would_not_work_is_named() {
        for (text, reason) in [
            ("label: [a=b]", "\"label\" is not a setting"),
            ("labels: {rack: 7}", "A list is written as"),
            ("labels: [a b=c]", "is not KEY=VALUE"),
            ("labels: [a=b]\nlabels: [c=d]", "already set"),
            ("labels: [a=b]\n---\ntaints: []", "follows the first document"),
            ("taints: [a=b]", "NoSchedule"),
            ("address: [192.0.2.1, 192.0.2.2]", "at most one"),
            ("programs: [kube-scheduler]", "a worker runs kubelet"),
            ("programs: [kublet]", "is not one of"),
            ("kubelet-flags: [--v 2]", "--NAME=VALUE"),
            ("kubelet-flags: [--feature-gates=A=true,B=true]", "in quotes if it has a comma"),
            ("kubelet-flags: [--node-ip=192.0.2.1]", "the key `address`"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.contains(reason), "{text}: {error}");
        }
    }
}
