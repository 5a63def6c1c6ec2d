//! What cannot come back as it was, beyond the uid and the creation time of every object.

use mainstay_json::Value;

use super::api::{Api, Error};
use super::plan::{Item, list, text};

/// Sentences that follow the object's name. They are found before it is created. A lookup that
/// fails is one more sentence, and does not keep the object away.
pub(super) fn differences(api: &Api, item: &Item) -> Result<Vec<String>, Error> {
    let spec = &item.old["spec"];
    let status = &item.old["status"];
    let mut found = Vec::new();
    let get = |kind, name| match api.path(kind, "", name) {
        Err(Error::NotServed(_)) => Ok(None),
        path => api.get(&path?),
    };
    match item.kind() {
        ("batch/v1", "Job") if !item.is_finished_job() => {
            let [succeeded, failed] =
                ["succeeded", "failed"].map(|name| status[name].as_i64().unwrap_or(0));
            found.push(format!("loses its progress ({succeeded} succeeded, {failed} failed), and runs again from the start"));
        }
        ("batch/v1", "CronJob") if !status["lastScheduleTime"].is_null() => {
            found.push(
                "loses the time of its last run, and does not make up for missed ones".to_owned(),
            );
        }
        ("v1", "PersistentVolumeClaim") if !text(&spec["volumeName"]).is_empty() => {
            let name = text(&spec["volumeName"]);
            found.push(match get(("v1", "PersistentVolume"), name).map(|found| found.filter(|it| it["metadata"]["deletionTimestamp"].is_null())) {
                Err(error) => format!("may have lost its volume {name:?}, which cannot be checked: {error}"),
                Ok(None) => format!("has lost its volume {name:?}, which was deleted. The claim stays pending until you restore that, or replace the claim"),
                Ok(Some(volume)) if volume["spec"]["persistentVolumeReclaimPolicy"] != "Retain" => {
                    format!("may lose its volume {name:?}, whose reclaim policy is not Retain. Change that, and remove the volume's spec.claimRef.uid")
                }
                Ok(Some(_)) => format!("is bound again once you remove spec.claimRef.uid from the volume {name:?}"),
            });
        }
        ("apps/v1", "DaemonSet")
            if status["updatedNumberScheduled"].as_i64().unwrap_or(0)
                < status["currentNumberScheduled"].as_i64().unwrap_or(0) =>
        {
            found.push(
                "had pods of an earlier template, and gets the newest on every node".to_owned(),
            );
        }
        _ if item.is_rolling_out() => {
            found.push("was in a rollout. A pod that does not come back may get the newest template, also below a partition".to_owned());
        }
        ("v1", "Pod") => {
            if spec["nodeName"] != item.new["spec"]["nodeName"] {
                found.push(format!("was on the node {}, and is scheduled again", spec["nodeName"]));
            }
            if list(&spec["volumes"])
                .any(|it| !it["emptyDir"].is_null() || !it["ephemeral"].is_null())
            {
                found.push("has lost the data of its emptyDir and ephemeral volumes".to_owned());
            }
            if list(&spec["ephemeralContainers"]).next().is_some() {
                found.push("loses its ephemeral containers".to_owned());
            }
        }
        ("v1", "Secret") if item.old["type"] == "kubernetes.io/service-account-token" => {
            found.push("gets a new token, and the old one stays invalid".to_owned());
        }
        ("v1", "Service") => {
            for address in list(&spec["clusterIPs"]).map(text).filter(|address| *address != "None")
            {
                match get(("networking.k8s.io/v1", "IPAddress"), address) {
                    Ok(None) => {}
                    Ok(Some(_)) => {
                        found.push(format!("loses its address {address}, which is taken"))
                    }
                    Err(error) => found.push(format!(
                        "may lose its address {address}, which cannot be checked: {error}"
                    )),
                }
            }
            if node_ports(&item.old).next().is_some() {
                match api.get("/api/v1/services").map(Option::unwrap_or_default) {
                    Ok(all) => {
                        let taken = Vec::from_iter(list(&all["items"]).flat_map(node_ports));
                        let lost = node_ports(&item.old).filter(|port| taken.contains(port));
                        found.extend(
                            lost.map(|port| format!("loses its node port {port}, which is taken")),
                        );
                    }
                    Err(error) => found
                        .push(format!("may lose its node ports, which cannot be checked: {error}")),
                }
            }
            if list(&status["loadBalancer"]["ingress"]).next().is_some() {
                found.push("gets a new load balancer, whose address may differ".to_owned());
            }
        }
        (_, "ResourceClaim") if item.new["status"].is_null() && !status["allocation"].is_null() => {
            found.push("loses its devices, and is allocated again".to_owned());
        }
        _ => {}
    }
    Ok(found)
}

fn node_ports(service: &Value) -> impl Iterator<Item = i64> {
    let ports = list(&service["spec"]["ports"]).map(|port| &port["nodePort"]);
    ports.chain([&service["spec"]["healthCheckNodePort"]]).filter_map(Value::as_i64)
}
