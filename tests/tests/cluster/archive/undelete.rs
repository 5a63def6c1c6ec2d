//! `mainstayctl undelete`.

use std::process::Command;

use mainstay_tests::api::ApiServer;
use mainstay_tests::kubectl::{self, Kubectl};
use mainstay_tests::migration::{look_at, refused, text, tool};
use mainstay_tests::process::{Mainstay, binary, mainstayctl};
use mainstay_tests::webhook::{Act, Webhook, base64};
use serde_json::{Value, json};

use super::{Site, attempt, date, history_of, printed, wait_until_archived};
use crate::support::{copy_directory, has_programs, wait_for};

fn create_shop(kubectl: &Kubectl) {
    let run = |line: &str| kubectl.ok(&line.split(' ').collect::<Vec<_>>());
    let create = |object: Value| {
        kubectl.ok_with(
            &["create", "-nshop", "-f-", "-ojsonpath={.metadata.uid}"],
            &object.to_string(),
        )
    };
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    create(json!({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
        "metadata": {"name": "widgets.example.com"},
        "spec": {
            "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
            "versions": [{"name": "v1", "served": true, "storage": true, "schema": schema,
                "subresources": {"status": {}}}],
        },
    }));
    run("create namespace shop");
    run("create -nshop serviceaccount ci");
    run("create -nshop service nodeport web --tcp=80");
    run("create -nshop job done --image=a");
    run("wait crd/widgets.example.com --for=condition=Established");
    let uid = create(
        json!({"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "one"}}),
    );
    run(r#"patch -nshop widget/one --subresource=status --type=merge -p {"status":{"id":7}}"#);
    let time = "2020-01-01T00:00:00Z";
    let conditions =
        ["SuccessCriteriaMet", "Complete"].map(|name| json!({"type": name, "status": "True"}));
    let status = json!({"status": {"startTime": time, "completionTime": time, "succeeded": 1, "conditions": conditions}});
    run(&format!("patch -nshop job/done --subresource=status --type=merge -p {status}"));
    let owner =
        json!({"apiVersion": "example.com/v1", "kind": "Widget", "name": "one", "uid": uid});
    create(
        json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "line\r\n".repeat(100_000)},
        "metadata": {"name": "large", "ownerReferences": [owner]}}),
    );
    create(
        json!({"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
        "metadata": {"name": "ci", "annotations": {"kubernetes.io/service-account.name": "ci"}}}),
    );
    run(r#"patch -nshop sa/default -p {"imagePullSecrets":[{"name":"registry"}]}"#);
}

fn assert_token_is_valid(kubectl: &Kubectl) {
    let token = kubectl
        .until(
            &["get", "-nshop", "secret/ci", "-ogo-template={{.data.token | base64decode}}"],
            |output| output.success,
        )
        .stdout;
    let review = json!({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "spec": {"token": token}});
    assert_eq!(
        kubectl
            .ok_with(&["create", "-f-", "-ojsonpath={.status.authenticated}"], &review.to_string()),
        "true"
    );
}

#[test]
fn a_namespace_comes_back_linked_and_nothing_is_overwritten() {
    if !kubectl::is_present() {
        return kubectl::skipped("undelete");
    }
    let site = Site::new();
    let server = site.start_with(Mainstay::serve, &[]);
    let kubectl = Kubectl::new(&site.data);
    let objects = || {
        ["widget/one", "cm/large", "svc/web", "sa/default", "job/done"]
            .map(|name| kubectl.json(&["get", "-nshop", name]))
    };
    let kubeconfig = site.data.join("admin.kubeconfig");
    let undelete = [
        "undelete",
        "shop",
        "--backup-dir",
        text(&site.backups),
        "--kubeconfig",
        text(&kubeconfig),
        "--accept-loss",
    ];
    create_shop(&kubectl);
    assert_token_is_valid(&kubectl);
    let before = objects();
    assert!(refused(&undelete).contains("--to-time"));
    kubectl.ok(&["delete", "namespace", "shop"]);
    wait_until_archived(&server.etcd, look_at(&server.etcd).revision);

    assert!(
        tool(&[&undelete[..], &["--dry-run"]].concat()).contains("widget/one would be created")
    );
    kubectl.fails(&["get", "namespace", "shop"], "");
    tool(&undelete);
    let after = objects();
    for (old, new) in before.iter().zip(&after) {
        let spec = if old["kind"] == "Job" { "/spec/suspend" } else { "/spec" };
        for field in [spec, "/status", "/data", "/imagePullSecrets", "/metadata/annotations"] {
            assert!(old.pointer(field) == new.pointer(field), "{field} of {}", new["metadata"]);
        }
    }
    assert_eq!(after[1]["metadata"]["ownerReferences"][0]["uid"], after[0]["metadata"]["uid"]);
    assert_token_is_valid(&kubectl);

    kubectl.ok(&["patch", "-nshop", "cm/large", "-p", r#"{"data":{"a":"changed"}}"#]);
    kubectl.ok(&["patch", "-nshop", "sa/default", "-p", r#"{"imagePullSecrets":null}"#]);
    let changed = objects();
    assert!(!tool(&undelete).contains("created"));
    assert_eq!(objects(), changed);
}

#[test]
fn an_object_of_every_kind_comes_back() {
    if !has_programs("undelete of every kind", &["python3", "openssl"]) {
        return;
    }
    for release in ["1.34", "1.37"] {
        let mut python = Command::new("python3");
        python.current_dir(env!("CARGO_MANIFEST_DIR")).args([
            "-B",
            "-m",
            "differential.controllers.undelete",
        ]);
        let output = python.args([binary(), mainstayctl()]).arg(release).output().unwrap();
        assert!(output.status.success(), "{release}: {}", String::from_utf8_lossy(&output.stderr));
    }
}

const SHOP: &str = "/api/v1/namespaces/shop";

/// Starts a server that has the namespace.
fn start_shop(site: &Site) -> (Mainstay, ApiServer) {
    let server = site.start_with(Mainstay::serve, &[]);
    let api = ApiServer::new(&site.data);
    api.connect().create("/api/v1/namespaces", &json!({"metadata": {"name": "shop"}}));
    wait_for("an account", || api.get(&format!("{SHOP}/serviceaccounts/default")).status == 200);
    (server, api)
}

/// Returns what the dry run has said.
fn delete_and_undelete(site: &Site, api: &ApiServer) -> String {
    api.delete(SHOP);
    wait_for("the namespace is gone", || api.get(SHOP).status == 404);
    let kubeconfig = site.data.join("admin.kubeconfig");
    let undelete = [
        "undelete",
        "shop",
        "--backup-dir",
        text(&site.backups),
        "--kubeconfig",
        text(&kubeconfig),
    ];
    let planned = tool(&[&undelete[..], &["--dry-run", "--accept-loss"]].concat());
    assert_eq!(attempt(&undelete).is_err(), planned.contains("warning: "), "{planned}");
    planned
}

#[test]
fn pods_come_back_as_their_authors_wrote_them_and_losses_are_named() {
    let site = Site::new();
    let (_server, api) = start_shop(&site);
    let create = |path: &str, object: Value| api.connect().create(path, &object);
    let pods = format!("{SHOP}/pods");
    let classes = "/apis/scheduling.k8s.io/v1/priorityclasses";
    create("/api/v1/nodes", json!({"metadata": {"name": "one"}}));
    create(classes, json!({"metadata": {"name": "high"}, "value": 1}));
    let containers = json!([{"name": "a", "image": "a"}]);
    let mut spec = json!({
        "containers": containers, "terminationGracePeriodSeconds": 0, "priorityClassName": "high",
        "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": {}, "matchLabelKeys": ["a"]}],
        "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
            {"topologyKey": "zone", "labelSelector": {}, "matchLabelKeys": ["a"], "mismatchLabelKeys": ["b"]}]}},
    });
    let scheduled = create(
        &pods,
        json!({"metadata": {"name": "scheduled", "labels": {"a": "1", "b": "2"}}, "spec": spec}),
    );
    create(
        &format!("{pods}/scheduled/binding"),
        json!({"metadata": {"name": "scheduled"}, "target": {"name": "one"}}),
    );
    spec["nodeName"] = "one".into();
    let pinned = create(&pods, json!({"metadata": {"name": "pinned"}, "spec": spec}));
    let owner = json!({"apiVersion": "v1", "kind": "Pod", "name": "pinned", "uid": pinned["metadata"]["uid"], "controller": true});
    create(&pods, json!({"metadata": {"name": "owned", "ownerReferences": [owner]}, "spec": spec}));
    let template = json!({"spec": {"containers": containers, "restartPolicy": "Never"}});
    create(
        "/apis/batch/v1/namespaces/shop/jobs",
        json!({"metadata": {"name": "a"}, "spec": {"template": template}}),
    );
    let claim = json!({"volumeName": "gone", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}});
    create(
        &format!("{SHOP}/persistentvolumeclaims"),
        json!({"metadata": {"name": "a"}, "spec": claim}),
    );
    api.delete(&format!("{classes}/high"));
    create(classes, json!({"metadata": {"name": "high"}, "value": 2}));

    let planned = delete_and_undelete(&site, &api);
    for part in [
        "pod/owned left out",
        "job/a loses its progress",
        "has lost its volume \"gone\"",
        "pod/scheduled was on the node",
    ] {
        assert!(planned.contains(part), "{planned}");
    }
    let expected = [pinned, scheduled].map(|mut pod| {
        pod["spec"]["priority"] = 2.into();
        pod["spec"].take()
    });
    let listed = api.get(&pods).json();
    assert_eq!(
        Vec::from_iter(listed["items"].as_array().unwrap().iter().map(|pod| pod["spec"].clone())),
        expected
    );
}

#[test]
fn a_version_that_is_no_longer_served_is_converted() {
    let webhook = Webhook::start(&["127.0.0.1"], |_, review| {
        let request = &review["request"];
        let mut objects = review["request"]["objects"].clone();
        for object in objects.as_array_mut().unwrap() {
            object["apiVersion"] = request["desiredAPIVersion"].clone();
            object["spec"]["convertedTo"] = request["desiredAPIVersion"].clone();
        }
        let response = json!({"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": objects});
        Act::Answer(
            json!({"apiVersion": review["apiVersion"], "kind": review["kind"], "response": response}),
        )
    });
    let client = json!({"url": format!("https://127.0.0.1:{}/a", webhook.port), "caBundle": base64(&webhook.authority)});
    let by_webhook = json!({"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": client}});
    let site = Site::new();
    let (_server, api) = start_shop(&site);
    let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    let versions = |current| {
        ["v1", "v2"].map(|name| json!({"name": name, "served": name == current, "storage": name == current, "schema": schema}))
    };
    let before = [("a.example.com", json!({"strategy": "None"})), ("b.example.com", by_webhook)].map(|(group, conversion)| {
        let name = format!("things.{group}");
        let path = |version| format!("/apis/{group}/{version}/namespaces/shop/things");
        api.connect().create(definitions, &json!({"metadata": {"name": name}, "spec": {
            "group": group, "scope": "Namespaced", "names": {"plural": "things", "kind": "Thing"},
            "versions": versions("v1"), "conversion": conversion,
        }}));
        let thing = json!({"apiVersion": format!("{group}/v1"), "kind": "Thing", "metadata": {"name": "a"}, "spec": {"size": 3}});
        wait_for("it is created", || api.post(&path("v1"), &thing).status == 201);
        api.merge(&format!("{definitions}/{name}"), &json!({"spec": {"versions": versions("v2")}}));
        let path = path("v2") + "/a";
        (wait_for("v2 is served", || api.get(&path).json().get("spec").cloned()), path)
    });
    assert_eq!(delete_and_undelete(&site, &api).matches("is no longer served").count(), 2);
    for (spec, path) in before {
        assert_eq!(api.get(&path).json()["spec"], spec);
    }
}

#[test]
fn a_limited_role_gets_only_a_history_that_is_verified_or_named() {
    if !kubectl::is_present() {
        return kubectl::skipped("undelete");
    }
    let site = Site::new();
    let (server, api) = start_shop(&site);
    let kubectl = Kubectl::new(&site.data);
    let run = |line: &str| kubectl.ok(&line.split(' ').collect::<Vec<_>>());
    let allow = |name: &str, resources: &str| {
        run(&format!("create clusterrole {name} --verb=* --resource={resources}"));
        run(&format!("create clusterrolebinding {name} --clusterrole={name} --user=ops"));
    };
    allow("objects", "namespaces,services,configmaps,serviceaccounts,endpoints");
    run("create -nshop service clusterip web --tcp=80");
    run("delete namespace shop");
    wait_until_archived(&server.etcd, look_at(&server.etcd).revision);
    let [kubeconfig, outdated] = ["ops", "outdated"].map(|name| site.directory.path().join(name));
    copy_directory(&site.backups, &outdated);
    std::fs::write(
        &kubeconfig,
        printed(&["kubeconfig", "--user=ops", "--data-dir", text(&site.data)]),
    )
    .unwrap();
    let [current, outdated] = [&site.backups, &outdated].map(|it| {
        let kubeconfig = text(&kubeconfig);
        ["undelete", "shop", "--accept-loss", "--kubeconfig", kubeconfig, "--backup-dir", text(it)]
    });
    assert!(refused(&current).contains("name it with --history"));
    let planned =
        tool(&[&current[..], &["--dry-run", "--history", &history_of(&server.etcd)]].concat());
    assert!(planned.contains("service/web may lose its address"), "{planned}");

    allow("leases", "leases");
    let leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";
    api.connect().create(leases, &json!({"metadata": {"name": "scheduler"}}));
    std::thread::scope(|scope| {
        let commands = [scope.spawn(|| refused(&outdated)), scope.spawn(|| tool(&current))];
        while !commands.iter().all(|command| command.is_finished()) {
            let renewal = json!({"spec": {"renewTime": date("now", "+%FT%T.%6NZ")}});
            api.merge(&format!("{leases}/scheduler"), &renewal);
            std::thread::sleep(std::time::Duration::from_millis(500));
        }
        let [refusal, report] = commands.map(|command| command.join().unwrap());
        assert!(refusal.contains("no readable archive has"), "{refusal}");
        assert!(report.contains("service/web created"), "{report}");
    });
}

#[test]
fn rollouts_managers_generations_and_free_ports_stay_and_a_dying_owner_does_not() {
    if !kubectl::is_present() {
        return kubectl::skipped("undelete");
    }
    let site = Site::new();
    let _server = site.start_with(Mainstay::serve, &[]);
    let kubectl = Kubectl::new(&site.data);
    create_shop(&kubectl);
    let run = |line: &str| kubectl.ok(&Vec::from_iter(line.split(' ').chain(["-nshop"])));
    let apply = |version: &str, kind: &str, mut object: Value| {
        object["apiVersion"] = version.into();
        object["kind"] = kind.into();
        object["metadata"]["name"] = "a".into();
        let uid = kubectl.ok_with(
            &["apply", "--server-side", "-nshop", "-f-", "-ojsonpath={.metadata.uid}"],
            &object.to_string(),
        );
        json!({"ownerReferences": [{"apiVersion": version, "kind": kind, "name": "a", "uid": uid, "controller": true}]})
    };
    let template = |image| json!({"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "a", "image": image}]}});
    let of_set = apply(
        "apps/v1",
        "StatefulSet",
        json!({"spec": {"selector": {"matchLabels": {"a": "b"}}, "template": template("new")}}),
    );
    apply(
        "apps/v1",
        "ControllerRevision",
        json!({"metadata": of_set, "revision": 1, "data": {"spec": {"template": template("old")}}}),
    );
    apply("v1", "Pod", json!({"metadata": of_set, "spec": template("old")["spec"]}));
    let of_role = apply(
        "rbac.authorization.k8s.io/v1",
        "ClusterRole",
        json!({"metadata": {"finalizers": ["example.com/a"]}}),
    );
    apply("v1", "Secret", json!({"metadata": of_role}));
    apply("v1", "ConfigMap", json!({"metadata": of_set, "data": {"a": "1", "b": "2"}}));
    let ports = [30001, 30002]
        .map(|port| json!({"name": format!("p{port}"), "port": port, "nodePort": port}));
    apply("v1", "Service", json!({"spec": {"type": "NodePort", "ports": ports}}));
    run(
        r#"patch sts/a --subresource=status --type=merge -p {"status":{"currentRevision":"a","updateRevision":"b"}}"#,
    );
    run(r#"patch widget/one --type=merge -p {"spec":{"a":1}}"#);
    run(
        r#"patch widget/one --subresource=status --type=merge -p {"status":{"observedGeneration":2,"conditions":[{"observedGeneration":1}]}}"#,
    );
    let get = |name: &str, fields: &str| run(&format!("get {name} -ojsonpath={fields}"));
    let kept = || get("svc/a", "{.spec.clusterIP},{.spec.ports[1].nodePort}");
    let before = kept();
    run("delete clusterrole/a --wait=false");
    run("delete namespace/shop");
    kubectl.ok(&["create", "service", "nodeport", "other", "--tcp=80", "--node-port=30001"]);

    let planned = delete_and_undelete(&site, &ApiServer::new(&site.data));
    assert!(
        planned.contains("loses its node port 30001")
            && planned.contains("secret/a is no longer owned"),
        "{planned}"
    );
    assert_eq!(kept(), before);
    assert_eq!(get("sts/a", "{.status.currentRevision},{..image}"), "a,new");
    assert_eq!(get("sts/a", "{.metadata.generation}"), "1", "it has had another spec");
    assert_eq!(get("pod/a", "{..image}"), "old");
    assert_eq!(get("secret/a", "{.metadata.ownerReferences}"), "");
    assert_eq!(get("widget/one", "{..observedGeneration}"), "1 0");
    apply("v1", "ConfigMap", json!({"data": {"a": "3"}}));
    assert_eq!(get("cm/a", "{.data}{.metadata.ownerReferences}"), r#"{"a":"3"}"#);

    let original = kubectl.json(&["config", "view", "--raw", "--flatten"]);
    let edited = site.data.join("edited");
    let closed = format!("http://127.0.0.1:{}", mainstay_tests::cluster::free_port());
    for (parent, field, value, expected) in [
        ("/users/0/user", "as", json!("nobody"), "`as` is not supported"),
        ("/users/0", "user", json!({"exec": {}}), "`exec` is not supported"),
        ("/clusters/0/cluster", "proxy-url", json!(closed), "refused"),
    ] {
        let mut config = original.clone();
        config.pointer_mut(parent).unwrap()[field] = value;
        std::fs::write(&edited, config.to_string()).unwrap();
        let error = refused(&[
            "undelete",
            "shop",
            "--backup-dir",
            text(&site.backups),
            "--kubeconfig",
            text(&edited),
        ]);
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn an_owner_that_exists_gets_no_old_pods_or_replica_sets() {
    let site = Site::new();
    let (_server, api) = start_shop(&site);
    let apps = "/apis/apps/v1/namespaces/shop";
    let pod = json!({"containers": [{"name": "a", "image": "a"}]});
    let spec = json!({"selector": {"matchLabels": {"a": "b"}}, "template": {"metadata": {"labels": {"a": "b"}}, "spec": pod}});
    let paths = [("statefulsets", format!("{SHOP}/pods"), &pod), ("deployments", format!("{apps}/replicasets"), &spec)].map(|(owners, path, own)| {
        let owner = api.connect().create(&format!("{apps}/{owners}"), &json!({"metadata": {"name": "a"}, "spec": spec}));
        let owner = json!({"apiVersion": "apps/v1", "kind": owner["kind"], "name": "a", "uid": owner["metadata"]["uid"], "controller": true});
        api.connect().create(&path, &json!({"metadata": {"name": "a", "ownerReferences": [owner]}, "spec": own}));
        path + "/a"
    });
    api.merge(
        &format!("{apps}/statefulsets/a/status"),
        &json!({"status": {"currentRevision": "a", "updateRevision": "b"}}),
    );
    delete_and_undelete(&site, &api);
    assert_eq!(paths.each_ref().map(|path| api.delete(path).status), [200, 200]);
    let kubeconfig = site.data.join("admin.kubeconfig");
    tool(&[
        "undelete",
        "shop",
        "--backup-dir",
        text(&site.backups),
        "--kubeconfig",
        text(&kubeconfig),
    ]);
    assert_eq!(paths.map(|path| api.get(&path).status), [404, 404]);
}

#[test]
fn fields_that_a_schema_has_lost_are_named_and_need_a_conversion_between_versions() {
    let site = Site::new();
    let (_server, api) = start_shop(&site);
    let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    let things = |version: &str| format!("/apis/example.com/{version}/namespaces/shop/things");
    let versions = |current: &str, field: &str| {
        let part = json!({"type": "object", "properties": {field: {"type": "integer"}}});
        let schema = json!({"openAPIV3Schema": {"type": "object", "properties": {"spec": part, "status": part}}});
        ["v1", "v2"].map(|name| json!({"name": name, "served": name == current, "storage": name == current, "schema": schema, "subresources": {"status": {}}}))
    };
    api.connect().create(definitions, &json!({"metadata": {"name": "things.example.com"}, "spec": {
        "group": "example.com", "scope": "Namespaced", "names": {"plural": "things", "kind": "Thing"},
        "versions": versions("v1", "size"),
    }}));
    let thing = json!({"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"name": "a"}, "spec": {"size": 3}});
    wait_for("it is created", || api.post(&things("v1"), &thing).status == 201);
    api.merge(&(things("v1") + "/a/status"), &json!({"status": {"size": 2}}));
    api.delete(SHOP);
    wait_for("the namespace is gone", || api.get(SHOP).status == 404);
    let kubeconfig = site.data.join("admin.kubeconfig");
    let dry = [
        "undelete",
        "shop",
        "--backup-dir",
        text(&site.backups),
        "--kubeconfig",
        text(&kubeconfig),
        "--accept-loss",
        "--dry-run",
    ];
    for (version, status) in [("v2", 404), ("v1", 200)] {
        api.merge(
            &format!("{definitions}/things.example.com"),
            &json!({"spec": {"versions": versions(version, "replicas")}}),
        );
        wait_for("it is served", || api.get(&things(version)).status == 200);
        for line in [&dry[..], &dry[..7]] {
            let report = if status == 200 { tool(line) } else { attempt(line).unwrap_err() };
            assert!(report.contains("spec.size") && report.contains("status.size"), "{report}");
        }
        assert_eq!(api.get(&(things(version) + "/a")).status, status);
    }
}
