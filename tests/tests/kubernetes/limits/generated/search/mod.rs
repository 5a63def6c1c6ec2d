//! Searches for expensive inputs, with the server's own measurements as feedback.
//!
//! An input is a request together with the objects that act on it. A mutated input is kept if it is the
//! best of its family by one of the [`MEASURES`]. The search fails if the server passes its budget,
//! stalls, lacks a check, or cannot delete what it has stored. Its second half runs on a nearly full store.
//!
//! `MAINSTAY_TEST_SURVIVAL_SECONDS` makes it longer, and `MAINSTAY_TEST_SEED` chooses other mutations.

mod mutation;
mod requests;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use mainstay_tests::simulation::random::Random;
use serde_json::{Value, json};

use self::requests::Search;
use super::super::{BUDGET_BYTES, any_fields, define, definition_of_things, metric, peak_bytes};
use super::LONGEST_STALL;
use super::resources::{Resource, discover, has};

/// The counters that guide the search.
const MEASURES: [&str; 3] = [
    "mainstay_request_peak_bytes_total",
    "mainstay_request_unchecked_bytes_total",
    "mainstay_request_unchecked_seconds_total",
];
const QUICK_INPUTS: usize = 60;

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

/// Names the input if the test fails.
struct Explanation<'a>(&'a str);

impl Drop for Explanation<'_> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("the input was {}", self.0);
        }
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
    let mut search = Search::start();
    let mut random = Random::new(seed);
    let bound = LONGEST_STALL.mul_f64(super::slowdown_of(&search.server));
    let written: BTreeMap<String, Value> =
        serde_json::from_str(include_str!("inputs.json")).unwrap();
    let combined = written.len();
    let served = discover(&mut search.tenant);
    define(&mut search.tenant, &definition_of_things(&any_fields(), &json!({})));
    let mut families =
        Vec::from_iter(written.into_iter().map(|(name, documents)| family(name, None, documents)));
    families.extend(served.into_iter().filter(|one| has(&one.row, "create")).map(family_of));

    let started = Instant::now();
    let time = Duration::from_secs(super::number("SURVIVAL_SECONDS").unwrap_or(0));
    let mut stalls = 0.0;
    let mut is_full = false;
    for count in (0..).take_while(|count| *count < QUICK_INPUTS || started.elapsed() < time) {
        if !is_full && count >= QUICK_INPUTS / 2 && started.elapsed() >= time / 2 {
            search.fill();
            is_full = true;
        }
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
        let name = format!("{} after {:?}", family.name, input.mutations);
        let _on_failure = Explanation(&name);
        input.cost = search.measure(family, &input.documents);
        if search.refused() == refused {
            // The walk starts again from time to time, before its input has no room to grow.
            family.valid =
                if input.mutations.len() < 8 { &input } else { &family.inputs[3] }.clone();
        }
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
