//! `--egress-selector-config-file`: each destination is reached through the tunnel of its selection.
//! The server gets only flags that kube-apiserver has, so that the same test can be run against it.

use std::collections::BTreeSet;
use std::path::Path;

use mainstay_tests::cluster::free_port;
use mainstay_tests::collector::Collector;
use mainstay_tests::extension::{self, GROUP};
use mainstay_tests::kubectl::Kubectl;
use mainstay_tests::kubelet::Kubelet;
use mainstay_tests::process::{Directory, Mainstay, binary};
use mainstay_tests::tls::Authority;
use mainstay_tests::tunnel::Protocol::{ConnectTls, ConnectUnix, Konnectivity};
use mainstay_tests::tunnel::{Protocol, Tunnel};
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::{Act, Webhook, base64, verdict};
use serde_json::{Value, json};

use super::drop_in::{ACCOUNTS, admin, prepare};
use super::{has_kubectl, kubectl_with, start};

#[test]
fn konnectivity_leads_to_the_cluster() {
    each_selection_has_its_tunnel([Konnectivity, ConnectTls, ConnectUnix]);
}

#[test]
fn http_connect_over_tls_leads_to_the_cluster() {
    each_selection_has_its_tunnel([ConnectTls, ConnectUnix, Konnectivity]);
}

#[test]
fn http_connect_over_a_unix_socket_leads_to_the_cluster() {
    each_selection_has_its_tunnel([ConnectUnix, Konnectivity, ConnectTls]);
}

/// A webhook that agrees to every kind of review.
fn webhook() -> Webhook {
    Webhook::start(&["127.0.0.1", "local.default.svc"], |_, review| {
        let kind = &review["kind"];
        let version = &review["apiVersion"];
        let status = match kind.as_str() {
            Some("ConversionReview") => {
                let request = &review["request"];
                let success = json!({"status": "Success"});
                let mut objects = request["objects"].as_array().unwrap().clone();
                for object in &mut objects {
                    object["apiVersion"] = request["desiredAPIVersion"].clone();
                }
                let response =
                    json!({"uid": request["uid"], "result": success, "convertedObjects": objects});
                return Act::Answer(
                    json!({"kind": kind, "apiVersion": version, "response": response}),
                );
            }
            Some("AdmissionReview") => return verdict(review, true, &Value::Null),
            Some("TokenReview") => json!({"authenticated": true, "user": {"username": "bob"}}),
            _ => json!({"allowed": true}),
        };
        Act::Answer(json!({"kind": kind, "apiVersion": version, "status": status}))
    })
}

fn url(webhook: &Webhook) -> String {
    format!("https://127.0.0.1:{}", webhook.port)
}

fn kubeconfig(url: &str, authority: &str, user: &Value) -> Value {
    let cluster = json!({"server": url, "certificate-authority-data": base64(authority)});
    json!({
        "kind": "Config", "apiVersion": "v1", "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": cluster}], "users": [{"name": "u", "user": user}],
    })
}

fn write(path: &Path, name: &str, kind: &str, mut document: Value) {
    document["kind"] = kind.into();
    document["apiVersion"] = "apiserver.k8s.io/v1beta1".into();
    if kind != "EgressSelectorConfiguration" {
        document["apiVersion"] = "apiserver.config.k8s.io/v1".into();
    }
    std::fs::write(path.join(name), document.to_string()).unwrap();
}

fn create(kubectl: &Kubectl, items: &[Value]) {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    kubectl.ok_with(&["create", "--validate=false", "-f", "-"], &list.to_string());
}

/// `protocols` are those of the selections cluster, controlplane and etcd.
fn each_selection_has_its_tunnel(protocols: [Protocol; 3]) {
    if !has_kubectl("egress through tunnels") {
        return;
    }
    let directory = Directory::new();
    let path = directory.path();
    let port = free_port();
    prepare(path);
    let ca = std::fs::read_to_string(path.join("ca.crt")).unwrap();
    let store = Mainstay::store(&path.join("store"), &[]);
    let nodes = Authority::new("nodes");
    let kubelet = Kubelet::start(&nodes.sign("node", &["127.0.0.1"], 1), &ca);
    let things = extension::start(&nodes.sign("things", &["local.default.svc"], 2), &ca);
    let [by_service, by_url, converter, tokens, access, audit, issuer] =
        [(); 7].map(|()| webhook());
    let collector = Collector::start();

    let names = ["cluster", "controlplane", "etcd"];
    let expected: [BTreeSet<u16>; 3] = [
        [kubelet.address.port(), things.port(), by_service.port, converter.port, issuer.port]
            .into(),
        [by_url.port, tokens.port, access.port, audit.port, collector.port].into(),
        [store.etcd.rsplit(':').next().unwrap().parse().unwrap()].into(),
    ];
    let tunnels = [0, 1, 2].map(|at| {
        let tunnel = Tunnel::start(protocols[at], &path.join(names[at]));
        tunnel.ports().allowed = expected[at].clone();
        tunnel
    });
    let selections =
        [0, 1, 2].map(|at| json!({"name": names[at], "connection": tunnels[at].connection}));
    write(path, "egress", "EgressSelectorConfiguration", json!({"egressSelections": selections}));
    let endpoint = format!("127.0.0.1:{}", collector.port);
    let tracing = json!({"endpoint": endpoint, "samplingRatePerMillion": 1_000_000});
    write(path, "tracing", "TracingConfiguration", tracing);
    let jwt = json!({
        "issuer": {
            "url": url(&issuer), "certificateAuthority": issuer.authority, "audiences": ["a"],
            "egressSelectorType": "cluster",
        },
        "claimMappings": {"username": {"claim": "sub", "prefix": ""}},
    });
    write(path, "authentication", "AuthenticationConfiguration", json!({"jwt": [jwt]}));
    for (name, webhook) in [("tokens", &tokens), ("access", &access), ("audit", &audit)] {
        let content = kubeconfig(&url(webhook), &webhook.authority, &json!({}));
        std::fs::write(path.join(name), content.to_string()).unwrap();
    }
    let policy =
        "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata, users: [bob]}]}";
    std::fs::write(path.join("policy"), format!("# YAML\n{policy}")).unwrap();
    let flags = format!(
        "apiserver --etcd-servers=http://{} --bind-address=127.0.0.1 --secure-port={port} {ACCOUNTS} \
         --tls-cert-file=server.crt --tls-private-key-file=server.key --client-ca-file=ca.crt \
         --kubelet-client-certificate=admin.crt --kubelet-client-key=admin.key \
         --proxy-client-cert-file=admin.crt --proxy-client-key-file=admin.key \
         --egress-selector-config-file=egress --tracing-config-file=tracing \
         --authentication-config=authentication --authentication-token-webhook-config-file=tokens \
         --authorization-mode=RBAC,Webhook --authorization-webhook-config-file=access \
         --audit-policy-file=policy --audit-webhook-config-file=audit --audit-webhook-mode=blocking \
         --disable-admission-plugins=ServiceAccount --endpoint-reconciler-type=none",
        store.etcd
    );
    let _server = start(binary(), path, &flags);
    let kubectl = admin(path, port, "ca.crt");

    let service = |port: u16| json!({"namespace": "default", "name": "local", "port": port});
    let hook = |name: &str, config: Value| {
        let rule = json!({
            "apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"],
        });
        json!({
            "name": name, "clientConfig": config, "rules": [rule], "sideEffects": "None",
            "admissionReviewVersions": ["v1"], "timeoutSeconds": 30,
        })
    };
    let hooks = [
        hook("a.test.example", json!({"url": url(&by_url), "caBundle": base64(&by_url.authority)})),
        hook(
            "b.test.example",
            json!({"service": service(by_service.port), "caBundle": base64(&by_service.authority)}),
        ),
    ];
    let version = |name: &str| {
        let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
        json!({"name": name, "served": true, "storage": name == "v1", "schema": {"openAPIV3Schema": schema}})
    };
    let config =
        json!({"service": service(converter.port), "caBundle": base64(&converter.authority)});
    let objects = [
        json!({
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": "boxes.converted.example"},
            "spec": {
                "group": "converted.example", "scope": "Cluster", "names": {"plural": "boxes", "kind": "Box"},
                "versions": [version("v1"), version("v2")],
                "conversion": {
                    "strategy": "Webhook",
                    "webhook": {"clientConfig": config, "conversionReviewVersions": ["v1"]},
                },
            },
        }),
        json!({
            "apiVersion": "v1", "kind": "Node", "metadata": {"name": "one"},
            "status": {
                "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
                "daemonEndpoints": {"kubeletEndpoint": {"Port": kubelet.address.port()}},
            },
        }),
        json!({
            "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"},
            "spec": {"nodeName": "one", "containers": [{"name": "server", "image": "a"}]},
        }),
        json!({
            "apiVersion": "v1", "kind": "Service", "metadata": {"name": "local"},
            "spec": {"type": "ExternalName", "externalName": "localhost"},
        }),
        json!({
            "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
            "metadata": {"name": "hooks"}, "webhooks": hooks,
        }),
        json!({
            "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService",
            "metadata": {"name": format!("v1.{GROUP}")},
            "spec": {
                "group": GROUP, "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 10,
                "service": service(things.port()), "caBundle": base64(&nodes.pem),
            },
        }),
    ];
    create(&kubectl, &objects);
    let thing = format!("/apis/{GROUP}/v1/namespaces/default/things/one");
    kubectl.until(&["get", "--raw", &thing], |output| output.stdout.contains("askedBy"));

    assert_eq!(kubectl.ok(&["logs", "web"]), "asked for /containerLogs/default/web/server\n");
    let exec = ["exec", "-i", "web", "--", "cat"];
    let kubectl = kubectl.with("KUBECTL_REMOTE_COMMAND_WEBSOCKETS", "false");
    assert!(kubectl.ok_with(&exec, "hello\n").ends_with("\nHELLO\n"));
    wait_for("the end of exec", || tunnels[0].ports().closed.contains(&kubelet.address.port()));

    // Larger than the windows and buffers on the way.
    let data = base64(&"large".repeat(60_000));
    let secret = json!({"metadata": {"generateName": "large-"}, "data": {"a": data}}).to_string();
    let post = ["create", "--raw", "/api/v1/namespaces/default/secrets", "-f", "-"];
    wait_for("both admission webhooks", || {
        let created: Value = serde_json::from_str(&kubectl.ok_with(&post, &secret)).unwrap();
        let stored =
            kubectl.json(&["get", "secret", created["metadata"]["name"].as_str().unwrap()]);
        assert!(stored["data"]["a"] == data);
        let has_it =
            |(_, review): &(String, Value)| review["request"]["object"]["data"]["a"] == data;
        [&by_url, &by_service].iter().all(|webhook| webhook.asked().iter().any(has_it))
    });

    // An object of this size is decoded on another thread, but converted through the tunnel.
    let boxes = "/apis/converted.example/v2/boxes";
    let large = json!({
        "apiVersion": "converted.example/v2", "kind": "Box", "metadata": {"name": "large"},
        "items": vec![json!({"a": 1}); 6000],
    });
    kubectl.until(&["get", "--raw", boxes], |output| output.success);
    kubectl.ok_with(&["create", "--raw", boxes, "-f", "-"], &large.to_string());
    let listed: Value = serde_json::from_str(&kubectl.ok(&["get", "--raw", boxes])).unwrap();
    assert!(listed["items"][0]["apiVersion"] == large["apiVersion"]);
    assert!(listed["items"][0]["items"] == large["items"]);

    // The issuer has no keys, so the token goes on to the webhook.
    let part = |value: Value| {
        base64(&value.to_string()).replace('=', "").replace('+', "-").replace('/', "_")
    };
    let token =
        format!("{}.{}.AAAA", part(json!({"alg": "RS256"})), part(json!({"iss": url(&issuer)})));
    let bob = kubeconfig(&format!("https://127.0.0.1:{port}"), &ca, &json!({"token": token}));
    kubectl_with(path, "bob", &bob.to_string()).ok(&["get", "--raw", "/api/v1/nodes"]);
    for webhook in [&issuer, &tokens, &access, &audit] {
        wait_for("a request to each webhook", || !webhook.asked().is_empty());
    }

    let span = collector.find(|span| span.name == "POST /api/v1/namespaces/{:namespace}/secrets");
    assert_eq!(span.attribute("service.name"), "apiserver");
    assert_eq!(span.attribute("http.response.status_code"), "201");
    assert!(span.attribute("mainstay.stage.handler_us").parse::<u64>().unwrap() > 0);
    collector.find(|call| call.trace_id == span.trace_id && call.name == "etcdserverpb.KV/Txn");
    assert_eq!(tunnels.each_ref().map(|tunnel| tunnel.ports().dialed.clone()), expected);

    // Neither a tunnel that refuses nor one that is gone is bypassed.
    let requests = kubelet.asked().len();
    tunnels[0].ports().allowed.remove(&kubelet.address.port());
    let refused = kubectl.fails(&exec, "");
    assert!(refused.contains("no agent"), "{refused}");
    if protocols[0] == ConnectUnix {
        std::fs::remove_file(path.join("cluster.sock")).unwrap();
        let refused = kubectl.fails(&exec, "");
        assert!(refused.contains("cluster.sock"), "{refused}");
    }
    assert_eq!(kubelet.asked().len(), requests);
}
