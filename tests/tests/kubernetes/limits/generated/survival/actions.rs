//! What the tenant does.

use std::io::Write as _;
use std::net::TcpStream;

use serde_json::json;

use super::super::Choose as _;
use super::super::resources::{
    CONNECTING, JSON, JSON_PATCH, LARGEST_LABELS_BYTES, PROTOBUF, STRATEGIC,
};
use super::super::shapes::{inflated, list, members, nested, numbered};
use super::servers::DESCRIPTORS;
use super::tenant::{Tenant, collection_of};
use crate::support::{APPLY, MERGE};

type Action = fn(&Tenant<'_>);

pub(super) const ACTIONS: [(&str, Action); 11] = [
    ("routes", routes),
    ("wide-bodies", wide_bodies),
    ("wide-objects", wide_objects),
    ("wide-limits", wide_limits),
    ("aliases", aliases),
    ("depth", depth),
    ("patches", patches),
    ("webhooks", webhooks),
    ("slow-readers", slow_readers),
    ("selectors", selectors),
    ("idle-connections", idle_connections),
];

const YAML: &str = "application/yaml";
const MAPS: &str = "/api/v1/namespaces/tenant/configmaps";
const THINGS: &str = "/apis/example.com/v1/namespaces/tenant/things";

fn thing(name: &str, labels: &str, spec: &str) -> String {
    format!(
        r#"{{"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {{"name": "{name}", "labels": {{{labels}}}}}, "spec": {spec}}}"#
    )
}

/// Each step doubles the size of what is at `path`.
pub(super) fn doubling_patch(path: &str, steps: usize) -> String {
    let step = |number| json!({"op": "copy", "from": path, "path": format!("{path}/k{number}")});
    json!((0..steps).map(step).collect::<Vec<_>>()).to_string()
}

/// Each step doubles the depth of what is at `path`.
pub(super) fn deepening_patch(path: &str, steps: usize) -> String {
    let first = json!({"op": "add", "path": path, "value": {"a": {}}});
    let step = |number| json!({"op": "copy", "from": path, "path": path.to_owned() + &"/a".repeat(1_usize << number)});
    json!([first].into_iter().chain((0..steps).map(step)).collect::<Vec<_>>()).to_string()
}

/// Any verb of any resource, in any encoding. Outside the namespace these are dry runs.
fn routes(tenant: &Tenant<'_>) {
    for _ in 0..10 {
        let resource = &tenant.round.resources[tenant.below(tenant.round.resources.len())];
        let object = resource.valid_object();
        let collection = collection_of(resource);
        let path = format!("{collection}/{}", object["metadata"]["name"].as_str().unwrap());
        // These two would refuse the other actions' objects.
        let is_stored = resource.row["namespaced"] == true
            && !["resourcequotas", "limitranges"].contains(&resource.plural());
        let query = if is_stored { "?fieldManager=m" } else { "?fieldManager=m&dryRun=All" };
        let body = || inflated(tenant, &object, tenant.bytes()).0;
        // The server is the encoder of the binary formats.
        let format = tenant.pick(&[JSON, YAML, PROTOBUF, "application/cbor"]);
        let first = body();
        let encoded = tenant.send_at_once(
            1,
            "POST",
            &format!("{collection}?dryRun=All"),
            &format!("Accept: {format}\r\n"),
            first.as_bytes(),
        );
        let (format, first) = match encoded.filter(|response| response.status == 201) {
            Some(response) => (format, response.body),
            None => (JSON, object.to_string().into()),
        };
        tenant.write(1, "POST", &format!("{collection}{query}"), format, first);
        let names = resource
            .subresources
            .iter()
            .map(|row| row["name"].as_str().unwrap().split_once('/').unwrap().1);
        let paths =
            names.filter(|name| !CONNECTING.contains(name)).map(|name| format!("{path}/{name}"));
        for path in paths.chain([path.clone()]) {
            let (method, format) = tenant.pick(&[
                ("POST", JSON),
                ("PUT", JSON),
                ("PUT", YAML),
                ("PATCH", MERGE),
                ("PATCH", STRATEGIC),
                ("PATCH", APPLY),
            ]);
            tenant.write(
                tenant.pick(&[1, 1, 4]),
                method,
                &format!("{path}{query}"),
                format,
                body(),
            );
            tenant.write(1, "GET", &path, JSON, "");
        }
    }
}

/// Each element of a few bytes brings defaults and errors.
fn wide_bodies(tenant: &Tenant<'_>) {
    for bytes in [15_000, tenant.bytes(), 2_900_000] {
        let pod = format!(
            r#"{{"metadata":{{"name":"wide"}},"spec":{{"containers":{}}}}}"#,
            list(bytes, "{}")
        );
        tenant.write(8, "POST", "/api/v1/namespaces/tenant/pods", tenant.pick(&[JSON, YAML]), pod);
        let spec = format!(r#"{{"defaulted":{}}}"#, list(bytes / 20, "{}"));
        tenant.write(8, "POST", THINGS, JSON, thing("defaulted", "", &spec));
    }
}

/// Many small requests for one object with many values.
fn wide_objects(tenant: &Tenant<'_>) {
    let labels = members(LARGEST_LABELS_BYTES, "\"\"");
    let _watches = tenant.stall((0..6).map(|_| format!("{MAPS}?watch=1&labelSelector=k1")));
    tenant.write(
        1,
        "POST",
        MAPS,
        JSON,
        format!(r#"{{"metadata":{{"name":"wide","labels":{labels}}}}}"#),
    );
    let spec = format!(r#"{{"free":{{"a":{}}}}}"#, list(150_000, "[]"));
    tenant.write(1, "POST", THINGS, JSON, thing("wide", "", &spec));
    for path in [MAPS, THINGS].map(|collection| format!("{collection}/wide")) {
        tenant.write(12, "GET", &path, JSON, "");
        tenant.write(24, "PATCH", &path, MERGE, r#"{"metadata":{"annotations":{"a":"b"}}}"#);
        tenant.write(24, "DELETE", &format!("{path}?dryRun=All"), JSON, "");
    }
}

/// Admission reads all of these for each pod.
fn wide_limits(tenant: &Tenant<'_>) {
    const LIMITS: &str = "/api/v1/namespaces/limited/limitranges";
    let limit =
        format!(r#"{{"metadata":{{"generateName":"a","labels":{}}}}}"#, members(300_000, "\"\""));
    (0..8).for_each(|_| tenant.write(1, "POST", LIMITS, JSON, &limit));
    let pod =
        json!({"metadata": {"name": "a"}, "spec": {"containers": [{"name": "a", "image": "a"}]}});
    tenant.write(24, "POST", "/api/v1/namespaces/limited/pods?dryRun=All", JSON, pod.to_string());
    tenant.write(1, "DELETE", LIMITS, JSON, "");
}

/// YAML whose anchors each contain the one before, deeply or many times.
fn aliases(tenant: &Tenant<'_>) {
    let random = [(24 + tenant.below(16), 240, 1), (2 + tenant.below(6), 1, 4 + tenant.below(6))];
    let shapes = [(30, 200, 1), (2, 100, 1), (2, 150, 1), (30, 1, 9)].into_iter().chain(random);
    for (number, (anchors, depth, copies)) in shapes.enumerate() {
        let anchor = |level| {
            let inner = format!("[{}]", format!("*l{level} ,").repeat(copies));
            let outer = match number % 2 {
                0 => format!("{}{inner}{}", "[".repeat(depth), "]".repeat(depth)),
                _ => nested(depth, &inner).replace(':', ": "),
            };
            format!(r#", "l{0}": &l{0} {outer}"#, level + 1)
        };
        let name = format!("aliases-{number}");
        let tree = format!(r#"{{"l0": &l0 1{}}}"#, (0..anchors).map(anchor).collect::<String>());
        for (collection, object) in objects_with_tree(&name, &tree) {
            let body = format!("# YAML\n{object}");
            tenant.write(2, "POST", collection, YAML, &body);
            tenant.write(2, "PATCH", &format!("{collection}/{name}?fieldManager=m"), APPLY, &body);
        }
    }
}

/// Objects around the limit on depth, to which managed fields and lists add levels.
fn depth(tenant: &Tenant<'_>) {
    for levels in (244..258).chain([120 + tenant.below(20), 9000]) {
        let name = format!("deep-{levels}");
        let tree = nested(levels, "1");
        for (collection, object) in objects_with_tree(&name, &tree) {
            tenant.write(1, "POST", collection, JSON, object);
        }
    }
}

/// A collection and an object for each kind of field that takes any tree: in a custom object,
/// a `RawExtension`, and a template's managed fields.
fn objects_with_tree(name: &str, tree: &str) -> [(&'static str, String); 3] {
    let object = |kind: &str, fields: String| {
        format!(
            r#"{{"apiVersion":"apps/v1","kind":"{kind}","metadata":{{"name":"{name}"}},{fields}}}"#
        )
    };
    let metadata = format!(r#"{{"labels":{{"a":"b"}},"managedFields":[{{"fieldsV1":{tree}}}]}}"#);
    let template = format!(
        r#"{{"metadata":{metadata},"spec":{{"containers":[{{"name":"c","image":"i"}}]}}}}"#
    );
    let spec =
        format!(r#""spec":{{"selector":{{"matchLabels":{{"a":"b"}}}},"template":{template}}}"#);
    [
        (THINGS, thing(name, "", &format!(r#"{{"free":{tree}}}"#))),
        (
            "/apis/apps/v1/namespaces/tenant/controllerrevisions",
            object("ControllerRevision", format!(r#""revision":1,"data":{tree}"#)),
        ),
        ("/apis/apps/v1/namespaces/tenant/deployments", object("Deployment", spec)),
    ]
}

fn patches(tenant: &Tenant<'_>) {
    for (number, steps) in [7, 8 + tenant.below(10), 40].into_iter().enumerate() {
        let name = format!("patched-{number}");
        tenant.write(1, "POST", THINGS, JSON, thing(&name, "", r#"{"free":{}}"#));
        for patch in
            [doubling_patch("/spec/free", steps), deepening_patch("/spec/free", steps.min(16))]
        {
            tenant.write(6, "PATCH", &format!("{THINGS}/{name}"), JSON_PATCH, patch);
        }
    }
}

fn webhooks(tenant: &Tenant<'_>) {
    for behaviour in ["hang", "flood", "deepen", "double", "widen"] {
        let body = thing(behaviour, &format!(r#""webhook":"{behaviour}""#), r#"{"free":{}}"#);
        tenant.write(16, "POST", THINGS, JSON, body);
    }
    tenant.round.servers.webhook.iter().for_each(|webhook| webhook.forget());
}

/// Writes 80 objects of a megabyte, which is less than half of the quota.
fn fill(tenant: &Tenant<'_>) {
    let data = json!({"a": format!("{:04}", tenant.below(10_000)).repeat(250_000)}).to_string();
    for number in 0..80 {
        let map = format!(
            r#"{{"apiVersion":"v1","kind":"ConfigMap","metadata":{{"name":"filler-{number}"}},"data":{data}}}"#
        );
        let path = format!("{MAPS}/filler-{number}?fieldManager=m");
        tenant.send_at_once(
            1,
            "PATCH",
            &path,
            &format!("Content-Type: {APPLY}\r\n"),
            map.as_bytes(),
        );
    }
}

/// Lists, watches and a backup stall, while what they have yet to send is overwritten.
fn slow_readers(tenant: &Tenant<'_>) {
    fill(tenant);
    let mut stalled = Vec::new();
    for _ in 0..2 {
        let query =
            || tenant.pick(&["", "limit=500", "resourceVersion=0", "watch=1", "labelSelector=!a"]);
        let readers = tenant.stall((0..6).map(|_| format!("{MAPS}?{}", query())));
        let backup = open(
            tenant,
            "POST /v3/maintenance/snapshot HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{}",
        );
        stalled.push((readers, backup));
        fill(tenant);
    }
}

fn selectors(tenant: &Tenant<'_>) {
    let values = numbered(50_000, "#");
    let _watches = tenant.stall(
        (0..300).map(|number| format!("{THINGS}?watch=1&labelSelector=a+in+(w{number},{values})")),
    );
    tenant.write(1, "POST", THINGS, JSON, thing("selected", r#""a":"1""#, "{}"));
    std::thread::sleep(std::time::Duration::from_secs(1));
}

fn open(tenant: &Tenant<'_>, request: &str) -> Option<TcpStream> {
    let mut stream = TcpStream::connect(&tenant.round.servers.etcd).ok()?;
    stream.write_all(request.as_bytes()).ok().map(|()| stream)
}

/// Takes all descriptors, and then writes more than a WAL segment.
fn idle_connections(tenant: &Tenant<'_>) {
    let mut writer = tenant.round.servers.apis[0].connect_as("tenant", &[]).patiently();
    let mut write = |number: usize| {
        let body = format!(
            r#"{{"apiVersion":"v1","kind":"ConfigMap","metadata":{{"name":"filler"}},"data":{{"a":"{number}{}"}}}}"#,
            "x".repeat(1_000_000)
        );
        writer.begin(
            "PATCH",
            &format!("{MAPS}/filler?fieldManager=m"),
            &format!("Content-Type: {APPLY}\r\n"),
            body.len(),
        )?;
        writer.send(body).and_then(|()| writer.answer())
    };
    let mut write = |number| tenant.count(write(number).map_or(0, |response| response.status));
    write(0);
    let _idle: Vec<_> = (0..DESCRIPTORS)
        .filter_map(|_| open(tenant, "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n"))
        .collect();
    (1..70).for_each(write);
}
