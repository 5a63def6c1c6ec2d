//! Searches for expensive inputs, with the server's own measurements as feedback.
//!
//! An input is a request together with the objects that act on it. A mutated input is kept if it is the
//! best of its family by one of the [`MEASURES`]. The search fails if the server passes its budget,
//! stalls, or cannot delete what it has stored.
//!
//! `MAINSTAY_TEST_SURVIVAL_SECONDS` makes it longer, and `MAINSTAY_TEST_SEED` chooses other mutations.

mod mutation;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use mainstay_tests::api::Connection;
use mainstay_tests::http;
use mainstay_tests::simulation::random::Random;
use mainstay_tests::wait::wait_for;
use mainstay_tests::webhook::base64;
use serde_json::{Value, json};

use super::super::{
    BUDGET_BYTES, DEFINITIONS, TABLE, THINGS, any_fields, define, definition_of_things, metric,
    peak_bytes, start_with_tenants, thing,
};
use super::LONGEST_STALL;
use super::resources::{Resource, STRATEGIC, discover, has, root_of};
use crate::support::{APPLY, MERGE, Server};

/// The counters that guide the search.
const MEASURES: [&str; 3] = [
    "mainstay_request_peak_bytes_total",
    "mainstay_request_unchecked_bytes_total",
    "mainstay_request_unchecked_seconds_total",
];
const QUICK_INPUTS: usize = 60;
/// The collections of policies, by the name of their document in an input.
const POLICIES: [(&str, &str); 2] = [
    ("policy", "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies"),
    ("mutation", "/apis/admissionregistration.k8s.io/v1/mutatingadmissionpolicies"),
];
const NAMESPACE: &str = "namespaces/search";

/// The most that one request has added to each of the [`MEASURES`].
type Cost = [f64; 3];

#[derive(Clone)]
struct Input {
    documents: Value,
    mutations: Vec<String>,
    cost: Cost,
}

struct Family {
    name: String,
    resource: Option<Resource>,
    /// The best input for each measure, and the first one.
    inputs: [Input; 4],
    /// The latest input whose objects were valid. Only such objects act on each other.
    valid: Input,
}

struct Search {
    server: Server,
    tenant: Connection,
    totals: Cost,
    cost: Cost,
    statuses: BTreeMap<u16, usize>,
}

impl Search {
    fn start() -> Search {
        let server = start_with_tenants();
        let mut tenant = server.api.connect_as("tenant", &[]).patiently();
        tenant.create("/api/v1/namespaces", &json!({"metadata": {"name": "search"}}));
        let binding = json!({"metadata": {"name": "a"}, "spec": {"policyName": "a", "validationActions": ["Deny"]}});
        for (_, policies) in POLICIES {
            tenant.create(&policies.replace("ies", "ybindings"), &binding);
        }
        for batch in 0..80 {
            let put = |key| json!({"request_put": {"key": base64(&format!("kkk{batch}-{key}")), "value": "dg=="}});
            let body = json!({"success": Vec::from_iter((0..125).map(put))}).to_string();
            assert_eq!(http::post(&server.process.etcd, "/v3/kv/txn", &body).status, 200);
        }
        Search { server, tenant, totals: [0.0; 3], cost: [0.0; 3], statuses: BTreeMap::new() }
    }

    fn record(&mut self, status: u16) -> u16 {
        *self.statuses.entry(status).or_default() += 1;
        for (index, total) in super::super::metrics(&self.server, MEASURES).into_iter().enumerate()
        {
            self.cost[index] = self.cost[index].max(total - self.totals[index]);
            self.totals[index] = total;
        }
        status
    }

    fn refused(&self) -> usize {
        [400, 413, 422, 500, 504].iter().filter_map(|status| self.statuses.get(status)).sum()
    }

    /// Sends a request that may be refused or time out. A streamed response may break off.
    fn send(&mut self, method: &str, path: &str, lines: &str, body: &Value) -> u16 {
        let path = format!("{path}{}timeout=2s", if path.contains('?') { '&' } else { '?' });
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let tenant = &mut self.tenant;
        let sent = tenant.begin(method, &path, lines, body.len()).and_then(|()| tenant.send(body));
        let status = sent.and_then(|()| tenant.answer()).map_or(0, |response| response.status);
        if matches!(status, 0 | 413 | 429) {
            self.tenant = self.server.api.connect_as("tenant", &[]).patiently();
        }
        self.record(status)
    }

    fn patch(&mut self, path: &str, content_type: &str, body: &Value) -> u16 {
        self.send(
            "PATCH",
            &format!("{path}?fieldManager=a"),
            &format!("Content-Type: {content_type}\r\n"),
            body,
        )
    }

    /// Whatever was stored can be deleted.
    fn remove(&mut self, path: &str) {
        wait_for(&format!("{path} is deleted"), || {
            self.tenant.ask("DELETE", &format!("{path}?gracePeriodSeconds=0"), "", None).status
                == 404
                || self.patch(path, MERGE, &json!({"metadata": {"finalizers": null}})) == 404
        });
    }

    fn read(&mut self, collection: &str) {
        for accept in [
            TABLE,
            "Accept: application/yaml\r\n",
            "Accept: application/vnd.kubernetes.protobuf\r\n",
        ] {
            self.send("GET", collection, accept, &Value::Null);
        }
    }

    fn admit_pod(&mut self, input: &Value) {
        let named = |spec: &Value| json!({"metadata": {"name": "a"}, "spec": spec});
        let limits = format!("/api/v1/{NAMESPACE}/limitranges");
        let rule = json!({"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]});
        self.send("POST", &limits, "", &named(&input["limits"]));
        for (document, policies) in POLICIES {
            let mut policy = input[document].clone();
            policy["matchConstraints"] = json!({"resourceRules": [rule]});
            self.send("POST", policies, "", &named(&policy));
        }
        self.send(
            "POST",
            &format!("/api/v1/{NAMESPACE}/pods?dryRun=All"),
            "",
            &named(&input["object"]),
        );
        self.remove(&format!("{limits}/a"));
        for (_, policies) in POLICIES {
            self.remove(&format!("{policies}/a"));
        }
    }

    /// The object is stored before its schema applies, and is read in another version.
    fn use_custom_object(&mut self, input: &Value) {
        let (definition, object) =
            (format!("{DEFINITIONS}/things.example.com"), thing(input["object"].clone()));
        self.patch(&definition, MERGE, &definition_of_things(&any_fields(), &json!({})));
        self.send("POST", THINGS, "", &object);
        self.patch(&definition, MERGE, &definition_of_things(&input["schema"], &input["version"]));
        self.read(&THINGS.replace("v1", "v2"));
        self.patch(&format!("{THINGS}/a"), APPLY, &object);
        self.remove(&format!("{THINGS}/a"));
        self.send("POST", &format!("{THINGS}?dryRun=All"), "", &object);
    }

    fn use_object(&mut self, resource: &Resource, input: &Value) {
        let (valid, mut object) = (resource.valid_object(), input["object"].clone());
        (object["apiVersion"], object["kind"]) =
            (valid["apiVersion"].clone(), valid["kind"].clone());
        object["metadata"]["name"] = valid["metadata"]["name"].clone();
        let (root, plural) = (root_of(&resource.api_version), resource.plural());
        // The others would configure the server, or make it connect to something.
        if resource.row["namespaced"] != true || !has(&resource.row, "delete") {
            self.send("POST", &format!("{root}/{plural}?dryRun=All"), "", &object);
            return;
        }
        let collection = format!("{root}/{NAMESPACE}/{plural}");
        let path = format!("{collection}/{}", valid["metadata"]["name"].as_str().unwrap());
        if self.send("POST", &collection, "", &object) == 201 {
            self.read(&collection);
            self.patch(&path, STRATEGIC, &object);
        }
        self.patch(&path, APPLY, &object);
        self.remove(&path);
    }

    fn measure(&mut self, family: &Family, input: &Value) -> Cost {
        match (&family.resource, family.name.as_str()) {
            (Some(resource), _) => self.use_object(resource, input),
            (None, "pod") => self.admit_pod(input),
            (None, "custom") => self.use_custom_object(input),
            (None, _) => {
                _ = self.record(
                    http::post(
                        &self.server.process.etcd,
                        "/v3/kv/txn",
                        &input["object"].to_string(),
                    )
                    .status,
                )
            }
        }
        std::mem::take(&mut self.cost)
    }
}

fn family(name: String, resource: Option<Resource>, documents: Value) -> Family {
    let first = Input { documents, mutations: Vec::new(), cost: [0.0; 3] };
    Family { name, resource, valid: first.clone(), inputs: std::array::repeat(first) }
}

fn family_of(resource: Resource) -> Family {
    let mut object = resource.valid_object();
    object.as_object_mut().unwrap().retain(|name, _| name != "apiVersion" && name != "kind");
    object["metadata"]["labels"]["a"] = json!("a");
    family(resource.plural().to_owned(), Some(resource), json!({"object": object}))
}

#[test]
fn no_input_passes_the_budget_or_holds_an_executor() {
    if !mainstay_tests::cluster::scenario::is_long("the search for expensive inputs") {
        return;
    }
    let seed = super::number("SEED").unwrap_or(1);
    eprintln!("MAINSTAY_TEST_SEED={seed}");
    let (mut search, mut random) = (Search::start(), Random::new(seed));
    let bound = LONGEST_STALL.mul_f64(super::slowdown_of(&search.server));
    let written: BTreeMap<String, Value> =
        serde_json::from_str(include_str!("inputs.json")).unwrap();
    let (combined, served) = (written.len(), discover(&mut search.tenant));
    define(&mut search.tenant, &definition_of_things(&any_fields(), &json!({})));
    let mut families =
        Vec::from_iter(written.into_iter().map(|(name, documents)| family(name, None, documents)));
    families.extend(served.into_iter().filter(|one| has(&one.row, "create")).map(family_of));

    let end = Instant::now() + Duration::from_secs(super::number("SURVIVAL_SECONDS").unwrap_or(0));
    let mut stalls = 0.0;
    for _ in (0..).take_while(|count| *count < QUICK_INPUTS || Instant::now() < end) {
        let choices = if random.chance(40) { combined } else { families.len() };
        let family = &mut families[random.below(choices)];
        let mut input = family.inputs.get(random.below(8)).unwrap_or(&family.valid).clone();
        for _ in 0..=random.below(2) {
            input.mutations.push(mutation::mutate(&mut input.documents, &mut random));
        }
        if input.documents.to_string().len() > 3_000_000 {
            continue;
        }
        let refused = search.refused();
        input.cost = search.measure(family, &input.documents);
        if search.refused() == refused {
            // The walk starts again from time to time, before its input has no room to grow.
            family.valid =
                if input.mutations.len() < 8 { &input } else { &family.inputs[3] }.clone();
        }
        let name = format!("{} after {:?}", family.name, input.mutations);
        assert!(peak_bytes(&search.server) < BUDGET_BYTES, "the budget is passed by {name}");
        if std::mem::replace(&mut stalls, metric(&search.server, "mainstay_executor_stalls_total"))
            < stalls
        {
            let log = search.server.process.stderr();
            eprintln!(
                "{name}: {}",
                log.lines().rfind(|line| line.contains("held an executor")).unwrap_or("")
            );
        }
        for (index, best) in family.inputs.iter_mut().take(MEASURES.len()).enumerate() {
            if input.cost[index] > best.cost[index] {
                best.clone_from(&input);
            }
        }
    }

    for (index, measure) in MEASURES.iter().enumerate() {
        let cost = |family: &Family| family.inputs[index].cost[index];
        families.sort_by(|one, other| cost(other).total_cmp(&cost(one)));
        for family in &families[..5] {
            eprintln!(
                "{measure} +{:.3}: {} after {:?}",
                cost(family),
                family.name,
                family.inputs[index].mutations
            );
        }
        assert!(cost(&families[0]) > 0.0, "{measure} gives no feedback");
    }
    let longest =
        Duration::from_secs_f64(metric(&search.server, "mainstay_executor_longest_stall_seconds"));
    eprintln!(
        "statuses {:?}; at most {} MiB; {stalls} stalls, the longest {longest:?}",
        search.statuses,
        peak_bytes(&search.server) >> 20
    );
    assert!(longest < bound, "a task held the executor for more than {bound:?}");
    assert!(!search.server.process.stderr().contains("panicked"));
}
