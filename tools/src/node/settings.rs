//! The settings that all nodes of a cluster share, which `init` records in a ConfigMap.

use std::net::IpAddr;

use serde_json::{Value, json};

use super::report::CONFIG_MAPS;
use crate::api::Api;
use crate::failure::Failure;

pub(crate) const NAME: &str = "mainstay-components";
pub(crate) const POD_CIDR: &str = "pod-cidr";
pub(crate) const CLUSTER_DNS: &str = "cluster-dns";

/// `None` if they have never been recorded.
pub(crate) fn read(api: &Api) -> Result<Option<Value>, Failure> {
    Ok(api.find(&format!("{CONFIG_MAPS}/{NAME}"))?.map(|map| map["data"].clone()))
}

/// Records these, unless the cluster has settings.
pub(crate) fn propose(api: &Api, data: &Value) -> Result<(), Failure> {
    api.ensure(CONFIG_MAPS, &json!({"metadata": {"name": NAME}, "data": data}))
}

pub(crate) fn set(api: &Api, key: &str, value: &str) -> Result<(), Failure> {
    api.merge(&format!("{CONFIG_MAPS}/{NAME}"), &json!({"data": {key: value}}))
}

pub(super) fn dns(api: &Api) -> Result<Vec<IpAddr>, Failure> {
    let data = read(api)?.unwrap_or_default();
    let addresses =
        data[CLUSTER_DNS].as_str().unwrap_or_default().split(',').filter(|text| !text.is_empty());
    addresses.map(|text| text.trim().parse()).collect::<Result<_, _>>().map_err(|_| {
        Failure::other(format!(
            "{CLUSTER_DNS} in the ConfigMap kube-system/{NAME} must be a list of IP addresses"
        ))
    })
}
