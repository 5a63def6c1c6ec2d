//! The rules of single kinds at 1.37. The requests and kube-apiserver's responses are in `upstream_rules.txt`.

use serde_json::Value;

use crate::support::{MERGE, Server};

const GATES: [&str; 13] = [
    "AtomicWriteVolumeUserFields",
    "CSIVolumeHealth",
    "DRAListTypeAttributes",
    "DRANodeAllocatableResources",
    "DRAOptionalNodeOperations",
    "EmptyDirVolumeMode",
    "EvictionRequestAPI",
    "GenericWorkload",
    "H2CContainerProbe",
    "ImageVolumeWithDigest",
    "StatefulSetRecreateStrategy",
    "VolumeBindMountOptions",
    "WorkloadWithJob",
];

#[test]
fn requests_get_the_responses_of_kube_apiserver() {
    let gates = format!("--feature-gates={}", GATES.map(|gate| format!("{gate}=true")).join(","));
    let server = Server::start(&["--cores=1", "--emulated-version=1.37", &gates]);
    server.api.until(|reply| reply.status == 200, |api| api.get("/api/v1/namespaces/default"));
    let mut failures = Vec::new();
    let mut text = String::new();
    let lines = include_str!("upstream_rules.txt").lines();
    for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let holds = if let Some(part) = line.strip_prefix("  !") {
            !text.contains(part)
        } else if let Some(part) = line.strip_prefix("  ") {
            text.contains(part)
        } else {
            let words: Vec<&str> = line.splitn(4, ' ').collect();
            let [code, method, path, body] = words[..] else { panic!("malformed: {line}") };
            let body: Value = serde_json::from_str(body).unwrap();
            let content_type = if method == "PATCH" { MERGE } else { "application/json" };
            let response = server.api.call(method, path, content_type, &body);
            text = [response.message(), response.warnings().join("\n"), response.text()].join("\n");
            code.parse::<u16>().unwrap() == response.status
        };
        if !holds {
            failures.push(format!("{line}\n{text}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}
