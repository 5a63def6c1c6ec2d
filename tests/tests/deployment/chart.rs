//! The Helm chart, as far as it can be checked without a node. `tests/deployment/helm.sh` runs it.

use std::path::Path;
use std::process::Command;

use mainstay_machinery::codec::yaml;
use mainstay_tests::api::ApiServer;
use mainstay_tests::process::{Directory, Mainstay};
use serde_json::{Value, json};

use super::text;

const CHART: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tools/packaging/helm/mainstay");

fn has(program: &str) -> bool {
    let is_present = Command::new(program).arg("--help").output().is_ok();
    if !is_present {
        mainstay_tests::skip("the Helm chart", format_args!("{program} is not on PATH"));
    }
    is_present
}

/// Runs helm on the release `etcd`, with the server of `directory` if it has one.
fn helm(directory: &Path, verb: &str, values: &str) -> Result<String, String> {
    let mut command = Command::new("helm");
    command.env("HOME", directory).env("KUBECONFIG", directory.join("admin.kubeconfig"));
    let output = command.args([verb, "etcd", CHART, "--set", values]).output().unwrap();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}

#[test]
fn values_that_cannot_work_are_named() {
    if !has("helm") {
        return;
    }
    let directory = Directory::new();
    for (values, expected) in [
        ("members=2", "members"),
        ("image.digest=latest", "digest"),
        ("serviceAccount.annotations.a=b", "needs serviceAccount.create"),
        (r"podLabels.app\.kubernetes\.io/name=a", "podLabels cannot set"),
        ("replicas=1", "replicas"),
        ("resources.limits.memory=null", "memory"),
        ("backup.url=/backups", "url"),
        ("backup.url=s3://a,backup.existingClaim=b", "only one of"),
        ("restore.enabled=true", "need backup.url"),
        ("kubernetes.enabled=true,backup.url=s3://a", "needs backup.encryptTo"),
        ("kubernetes.release=1.35", "need kubernetes.enabled"),
    ] {
        let error = helm(directory.path(), "template", values).unwrap_err();
        assert!(error.contains(expected), "{values}: {error}");
    }
}

#[test]
fn names_are_added_only_to_a_generated_serving_certificate() {
    if !has("helm") {
        return;
    }
    let directory = Directory::new();
    for (more, expected) in [("", true), (",extraArgs={--tls-cert-file=a}", false)] {
        let output = helm(directory.path(), "template", &format!("kubernetes.enabled=true{more}"));
        assert_eq!(output.unwrap().contains("--tls-san="), expected, "{more}");
    }
}

#[test]
fn the_alerts_are_valid_and_apply_to_one_release() {
    if !has("helm") || !has("promtool") {
        return;
    }
    let directory = Directory::new();
    let rendered = helm(directory.path(), "template", "monitoring.enabled=true").unwrap();
    let object =
        rendered.split("\n---\n").find(|one| one.contains("kind: PrometheusRule")).unwrap();
    let object = serde_json::to_value(yaml::parse_untyped(object.as_bytes()).unwrap()).unwrap();
    let rules = object["spec"]["groups"][0]["rules"].as_array().unwrap();
    let source = std::fs::read_to_string(format!("{CHART}/alerts.yaml")).unwrap();
    assert_eq!(rules.len(), source.matches("- alert:").count());
    for expression in rules.iter().map(|rule| rule["expr"].as_str().unwrap()) {
        assert!(
            expression.contains(r#"namespace="default", service="etcd-members""#),
            "{expression}"
        );
    }
    std::fs::write(directory.path().join("rules"), object["spec"].to_string()).unwrap();
    let checked = super::run(Path::new("promtool"), directory.path(), "check rules rules");
    assert!(checked.status.success(), "{}", text(&checked.stderr));
}

#[test]
fn an_upgrade_keeps_the_certificates_the_members_and_the_data() {
    if !has("helm") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let _server = Mainstay::serve(path, &["--cores=1"]);
    let api = ApiServer::new(path);
    let secrets = || -> [Value; 3] {
        let path = |name| format!("/api/v1/namespaces/default/secrets/etcd-{name}");
        ["peer", "client", "server"].map(|name| api.get(&path(name)).json()["data"].clone())
    };
    helm(path, "install", "members=3").unwrap();
    let [peer, client, server] = secrets();
    assert_ne!(peer["ca.crt"], client["ca.crt"]);

    helm(path, "upgrade", "tls.extraNames={etcd.example},extraArgs={--a=b: \"c\" #d}").unwrap();
    let after = secrets();
    assert_eq!([&after[0], &after[1], &after[2]["ca.crt"]], [&peer, &client, &server["ca.crt"]]);
    assert_ne!(after[2]["tls.crt"], server["tls.crt"]);
    let set = api.get("/apis/apps/v1/namespaces/default/statefulsets/etcd").json();
    let container = &set["spec"]["template"]["spec"]["containers"][0];
    assert_eq!(container["args"].as_array().unwrap().last(), Some(&json!("--a=b: \"c\" #d")));
    assert_eq!(container["image"], concat!("localhost/mainstay:", env!("CARGO_PKG_VERSION")));

    assert!(helm(path, "upgrade", "members=1").unwrap_err().contains("cannot change from 3"));
    let moved = helm(path, "upgrade", "persistence.directory=other");
    assert!(moved.unwrap_err().contains("run on persistence.directory=data"));
}

#[test]
fn a_restore_replaces_lost_claims_and_can_be_repeated() {
    if !has("helm") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let _server = Mainstay::serve(path, &["--cores=1"]);
    let api = ApiServer::new(path);
    let list = |group: &str, plural: &str| {
        api.get(&format!("/{group}/namespaces/default/{plural}")).json()["items"]
            .as_array()
            .unwrap()
            .clone()
    };
    let digest = format!("sha256:{}", "a".repeat(64));
    let values = format!(
        "members=5,stopped=true,backup.url=s3://a/b,backup.archive=true,serviceAccount.create=true,podLabels.a=b,image.digest={digest},antiAffinity=required,\
         topologySpreadConstraints[0].maxSkew=1,topologySpreadConstraints[0].topologyKey=zone,topologySpreadConstraints[0].whenUnsatisfiable=DoNotSchedule"
    );
    helm(path, "install", &values).unwrap();
    let mut previous = Value::Null;
    for (more, last_flag) in [
        ("", "--to-revision=latest"),
        ("", "--to-revision=latest"),
        (",restore.extraArgs={--to-revision=7}", "--to-revision=7"),
        (",restore.from=s3://a/b/one.db", "--initial-cluster-token=data"),
    ] {
        helm(path, "upgrade", &format!("{values},restore.enabled=true{more}")).unwrap();
        let jobs = list("apis/batch/v1", "jobs");
        assert_eq!(jobs.len(), 5);
        assert_ne!(std::mem::replace(&mut previous, jobs[0]["metadata"]["uid"].clone()), previous);
        let command = &jobs[0]["spec"]["template"]["spec"]["containers"][0]["command"];
        assert_eq!(command.as_array().unwrap().last().unwrap(), last_flag);
        assert!(command.to_string().matches("--to-").count() <= 1, "{command}");
        for rule in [
            "affinity/podAntiAffinity/requiredDuringSchedulingIgnoredDuringExecution",
            "topologySpreadConstraints",
        ] {
            let selected =
                jobs[0].pointer(&format!("/spec/template/spec/{rule}/0/labelSelector/matchLabels"));
            assert_eq!(selected, Some(&json!({"mainstay/restore": "etcd"})));
        }
        for owner in [&jobs[0], &list("apis/apps/v1", "statefulsets")[0]] {
            let pod = &owner["spec"]["template"];
            let mounts = pod["spec"]["containers"][0]["volumeMounts"].as_array().unwrap();
            assert!(mounts.contains(&json!({"name": "temporary", "mountPath": "/var/tmp"})));
            assert_eq!(
                [&pod["metadata"]["labels"]["a"], &pod["spec"]["serviceAccountName"]],
                ["b", "etcd"]
            );
            assert_eq!(
                pod["spec"]["containers"][0]["image"],
                format!("localhost/mainstay@{digest}")
            );
        }
    }
    helm(path, "upgrade", &values).unwrap();
    let claims = list("api/v1", "persistentvolumeclaims");
    assert_eq!(claims.iter().filter(|it| it["metadata"]["deletionTimestamp"].is_null()).count(), 5);

    let upgrade = |more: &str| {
        helm(path, "upgrade", &format!("{values},restore.extraArgs={{--history=a}},{more}"))
    };
    upgrade("stopped=false").unwrap();
    upgrade("stopped=true").unwrap();
    assert!(upgrade("restore.enabled=true").unwrap_err().contains("left from an earlier restore"));
    upgrade("restore.enabled=true,restore.extraArgs={--history=b}").unwrap();
}
