//! The comparison as one self-contained HTML page, for light and dark themes, print and phones.

use time::OffsetDateTime;
use time::macros::format_description;

use super::comparison::{self, Comparison, Metric, Run};
use super::statistics::{Ratio, Spread};
use crate::report::bars::{BarGroup, bars};
use crate::report::html::{self, Card, Cell};
use crate::report::latency::{self, Subject};
use crate::report::page::{breakdown_table, warnings};
use crate::report::{differences, rates};
use mainstay_generator::conditions::{Record, floor};
use mainstay_generator::limits::OTHER_CORES_MAX;
use mainstay_generator::result::saved::{Details, SavedRun};
use mainstay_generator::result::summary::grouped;
use mainstay_generator::result::unit::Unit;
use mainstay_generator::result::warnings;
use mainstay_generator::servers::peer::PeerInfo;

const SERVER_AND_LOAD: &str = "Server and load";

/// The page with histograms and timelines. `saved` has the details of each of the runs.
pub(crate) fn page(comparison: &Comparison, saved: &[SavedRun], record: Option<&Record>) -> String {
    let names: Vec<&str> = comparison.peers.iter().map(|peer| peer.name.as_str()).collect();
    let title = match comparison.members {
        1 => format!("{}, side by side", names.join(" and ")),
        members => format!("{}, clusters of {members}, side by side", names.join(" and ")),
    };
    let mut out = html::head(&title, &comparison.facts, &comparison.peers);
    html::alarms(&mut out, &validity_warnings(comparison));
    short(&mut out, comparison);
    if let Some(load @ (workload, clients)) = loads(comparison).next() {
        let subject = |(colour, name): (usize, &&str)| {
            Subject::of_rounds(name, colour, &rounds(comparison, saved, name, load))
        };
        let subjects = Vec::from_iter(names.iter().enumerate().map(subject));
        latency::opening(&mut out, &load_label(workload, clients), &subjects);
    }
    html::conditions(&mut out, record);
    if record.is_some() {
        against_the_floor(&mut out, comparison, saved);
    }
    if saved.iter().any(|run| run.details.by_role.is_some()) {
        by_role(&mut out, comparison, saved);
    }
    if saved.iter().any(|run| run.details.peer_bytes_per_operation.is_some()) {
        bytes(&mut out, comparison, saved);
    }
    rates::sections(&mut out, saved);
    idle(&mut out, comparison, &names);
    for workload in comparison.workloads() {
        workload_section(&mut out, comparison, saved, workload, &names);
    }
    numbers(&mut out, comparison);
    method(&mut out, comparison);
    html::foot(&mut out, &comparison.facts, &comparison.peers);
    out
}

fn validity_warnings(comparison: &Comparison) -> Vec<String> {
    let mut texts = Vec::new();
    let others = Spread::of(comparison.runs.iter().map(|run| run.other_cores));
    if let Some(others) = others.filter(|others| others.max > OTHER_CORES_MAX) {
        texts.push(format!(
            "Other processes kept {:.1} cores busy during these runs (median; up to {:.1}). \
             Throughput and latency suffer from that, and not evenly; processor time per operation \
             suffers least.",
            others.median, others.max
        ));
    }
    if let errors @ 1.. = comparison.error_count() {
        let unsent: u64 = comparison.runs.iter().map(|run| run.figures.unsent).sum();
        texts.push(format!(
            "{} requests failed, {} of them unsent: the numbers of these runs are not comparable. \
             The sections below say which.",
            grouped(errors as f64, 0),
            grouped(unsent as f64, 0)
        ));
    }
    let limited =
        comparison.runs.iter().filter(|run| warnings::generator_limit(&run.figures).is_some());
    if let limited @ 1.. = limited.count() {
        texts.push(format!(
            "The load generator was the limit in {limited} runs, which understate their server."
        ));
    }
    texts
}

fn date(unix_seconds: u64) -> String {
    let format = format_description!("[year]-[month]-[day] [hour]:[minute] UTC");
    i64::try_from(unix_seconds)
        .ok()
        .and_then(|seconds| OffsetDateTime::from_unix_timestamp(seconds).ok())
        .and_then(|at| at.format(&format).ok())
        .unwrap_or_default()
}

/// Each workload with each of its client counts.
fn loads(comparison: &Comparison) -> impl Iterator<Item = (&str, usize)> {
    comparison.workloads().into_iter().flat_map(|workload| {
        comparison.clients(workload).into_iter().map(move |clients| (workload, clients))
    })
}

fn columns<'a>(first: &'a str, metrics: &[&Metric]) -> Vec<&'a str> {
    [first].into_iter().chain(metrics.iter().map(|metric| metric.title)).collect()
}

/// The summary table: ratios to the first peer.
fn short(out: &mut String, comparison: &Comparison) {
    let Some((base, others)) = comparison.peers.split_first() else { return };
    let rounds = comparison.rounds;
    let base_name = &base.name;

    for peer in others {
        html::heading(out, "In short");
        let text = format!(
            "{} as a multiple of {base_name}, over {rounds} rounds. {}",
            peer.name,
            differences::legend()
        );
        html::paragraph(out, &text);
        let row = |(workload, clients)| {
            // A ratio of runs with failures would compare different parts of the load.
            let read = |metric: &Metric, of: &PeerInfo| -> Option<Vec<f64>> {
                let runs = comparison.cell(&of.name, workload, clients);
                runs.map(|run| (run.figures.error_count() == 0).then(|| (metric.read)(run)))
                    .collect()
            };
            let ratio = |metric| Ratio::of(&read(metric, peer)?, &read(metric, base)?);
            let ratios = comparison::SHORT
                .map(|metric| differences::cell(ratio(metric), metric.more_is_better));
            [Cell::plain(load_label(workload, clients))].into_iter().chain(ratios).collect()
        };
        html::table(out, &columns("Load", &comparison::SHORT), loads(comparison).map(row));
    }
}

fn load_label(workload: &str, clients: usize) -> String {
    format!("{workload}, {}", clients_label(clients))
}

fn clients_label(clients: usize) -> String {
    match clients {
        1 => "1 client".to_owned(),
        _ => format!("{} clients", grouped(clients as f64, 0)),
    }
}

fn against_the_floor(out: &mut String, comparison: &Comparison, saved: &[SavedRun]) {
    html::heading(out, "Against the floor");
    html::paragraph(
        out,
        "Latency as a multiple of the least that the network and the disk allow. A load with any \
         writes has the floor of a write.",
    );
    let columns = [SERVER_AND_LOAD, "Floor", "Latency p50", "Latency p99"];
    server_table(out, comparison, &columns, |peer, (workload, clients)| {
        let mut runs = comparison.runs.iter().zip(saved);
        let own = runs.find(|(run, _)| run.peer == peer && run.workload == workload);
        let floor_us = own.map_or(0.0, |(_, saved)| saved.details.floor_us);
        let multiples = [&comparison::P50, &comparison::P99].map(|metric| {
            let spread = comparison.spread(metric, peer, workload, clients);
            spread_cell(spread, |latency_us| floor::multiple(latency_us, floor_us))
        });
        let floor = Cell::plain(Unit::Microseconds.format(floor_us));
        [floor].into_iter().chain(multiples).collect()
    });
}

/// The saved rounds of one server under one load.
fn rounds<'a>(
    comparison: &Comparison,
    saved: &'a [SavedRun],
    peer: &str,
    (workload, clients): (&str, usize),
) -> Vec<&'a SavedRun> {
    let is_own = |run: &Run| run.peer == peer && run.workload == workload && run.clients == clients;
    comparison.runs.iter().zip(saved).filter(|(run, _)| is_own(run)).map(|(_, own)| own).collect()
}

fn by_role(out: &mut String, comparison: &Comparison, saved: &[SavedRun]) {
    html::heading(out, "At the leader and at the followers");
    html::paragraph(out, "Latency by the member that a client or a watcher is connected to.");
    let columns = [SERVER_AND_LOAD, "Leader p50", "Leader p99", "Followers p50", "Followers p99"];
    server_table(out, comparison, &columns, |peer, load| {
        let rounds = rounds(comparison, saved, peer, load);
        let cell = |read: fn(&Details) -> Option<f64>| {
            let spread = Spread::of(rounds.iter().filter_map(|run| read(&run.details)));
            spread_cell(spread, |latency_us| Unit::Microseconds.format(latency_us))
        };
        vec![
            cell(|run| Some(run.by_role?.leader?.latency.p50_us)),
            cell(|run| Some(run.by_role?.leader?.latency.p99_us)),
            cell(|run| Some(run.by_role?.followers?.latency.p50_us)),
            cell(|run| Some(run.by_role?.followers?.latency.p99_us)),
        ]
    });
}

fn bytes(out: &mut String, comparison: &Comparison, saved: &[SavedRun]) {
    html::heading(out, "Bytes per operation");
    html::paragraph(
        out,
        "What all members wrote to their disks, and what they sent to each other, with forwarded \
         requests and heartbeats but without the headers of TCP.",
    );
    server_table(out, comparison, &[SERVER_AND_LOAD, "To disk", "To peers"], |peer, load| {
        let rounds = rounds(comparison, saved, peer, load);
        let to_peers =
            Spread::of(rounds.iter().filter_map(|run| run.details.peer_bytes_per_operation));
        let to_disk = comparison.spread(&comparison::DISK, peer, load.0, load.1);
        [to_disk, to_peers]
            .map(|spread| spread_cell(spread, |bytes| Unit::Bytes.format(bytes)))
            .into()
    });
}

fn idle(out: &mut String, comparison: &Comparison, names: &[&str]) {
    html::heading(out, "Starting and idling");
    html::paragraph(
        out,
        "On an empty data directory, over all runs: from the start of the process to the first \
         answered linearizable read, then a moment without any request once the server has \
         settled. Delays are imposed only after that read.",
    );
    let card = |metric| {
        let values = names.iter().map(|name| comparison.spread_of_all(metric, name)).collect();
        bar_card(metric, names, &[BarGroup { label: String::new(), values }])
    };
    html::cards(out, &comparison::IDLE.map(card));
}

fn workload_section(
    out: &mut String,
    comparison: &Comparison,
    saved: &[SavedRun],
    workload: &str,
    names: &[&str],
) {
    html::heading(out, workload);
    html::paragraph(out, &describe(comparison, workload));
    let counts = comparison.clients(workload);
    for &clients in &counts {
        let title = format!("Latency, {}", clients_label(clients));
        let series = names.iter().enumerate().flat_map(|(colour, name)| {
            latency::percentile_series(name, colour, &comparison.curve(name, workload, clients))
        });
        let curves = latency::percentile_plot(series).card(&title, "lower is better");
        let mut subjects = Vec::new();
        html::subheading(out, &clients_label(clients));
        for (colour, name) in names.iter().enumerate() {
            let rounds = rounds(comparison, saved, name, (workload, clients));
            html::alarms(
                out,
                &mainstay_generator::result::identity::distinct(
                    rounds.iter().flat_map(|run| warnings(run)),
                ),
            );
            subjects.push(Subject::of_rounds(name, colour, &rounds));
        }
        let [over_time, throughput] = latency::timelines(&subjects, &[]);
        html::cards(out, &[curves, latency::histograms(&subjects), over_time, throughput]);
        let all =
            names.iter().flat_map(|name| rounds(comparison, saved, name, (workload, clients)));
        breakdown_table(out, &all.collect::<Vec<_>>());
    }
    let card = |metric| {
        let groups: Vec<BarGroup> = counts
            .iter()
            .map(|clients| BarGroup {
                label: clients_label(*clients),
                values: names
                    .iter()
                    .map(|name| comparison.spread(metric, name, workload, *clients))
                    .collect(),
            })
            .collect();
        bar_card(metric, names, &groups)
    };
    html::cards(out, &comparison::BARS.map(card));
}

fn bar_card(metric: &Metric, names: &[&str], groups: &[BarGroup]) -> Card {
    let better = if metric.more_is_better { "more is better" } else { "less is better" };
    Card::new(metric.title, better, &bars(metric.title, metric.unit, names, groups))
}

fn describe(comparison: &Comparison, workload: &str) -> String {
    let Some(run) = comparison.runs.iter().find(|run| run.workload == workload) else {
        return String::new();
    };
    let requested = run.figures.parameters();
    let what = match requested.workload {
        "put" => "Puts of random keys",
        "txn-put" => {
            "Optimistic updates of random keys: write if the revision is still the known one, else read and repeat"
        }
        "lease-flood" => {
            "Node heartbeats as Kubernetes writes them: optimistic updates of Lease objects, each client its own nodes"
        }
        "list" => "Lists of all keys of a prefix",
        "range-stream" => {
            "Lists of all keys of a prefix, each in several responses of a RangeStream"
        }
        "range" => "Reads of random keys",
        "watch" => "From the put of a key to the arrival of its event at a watcher",
        "kube-lease" => {
            "Updates of nodes’ Leases over HTTPS, as kubelets send them every ten seconds"
        }
        "kube-lease-watched" => "Updates of Leases, each of which is sent on to a watcher",
        "kube-lease-watched-protobuf" => {
            "Updates of Leases in protobuf, each of which is sent on to a watcher"
        }
        "kube-event-repeats" => "Patches of the count and the time of Events that happen again",
        "kube-lease-protobuf" => "The same in protobuf, which is what kubelets speak",
        "kube-get-protobuf" => "Reads of random pods in protobuf",
        "kube-list-protobuf" => {
            "Lists of all pods of a namespace in protobuf, as controllers ask for them"
        }
        "kube-node-status" => "Strategic merge patches of nodes’ status",
        "kube-events" => "Events about pods, posted as kubelets do",
        "kube-configmap" => "Updates of ConfigMaps, each client its own",
        "kube-get" => "Reads of random pods",
        "kube-list" => "Lists of all pods of a namespace",
        "kube-list-node" => "Lists of the 30 pods of a node, as kubelets begin",
        "kube-list-label" => "Lists of the 30 pods that have a label",
        "kube-list-metadata" => "Lists of the metadata of all pods",
        "kube-list-stream" => "Watches of all pods up to the end of their initial events",
        "kube-page" => "The first 500 pods",
        "kube-table" => "The first 500 pods as a table, as kubectl wants them",
        "kube-kubelets" => "Watched updates of Leases by nodes, each on its own connection",
        "kube-pods" => {
            "Pods created, bound, reported running, deleted: each request is an operation"
        }
        "kube-nodes" => "Heartbeats of nodes that hold 18 watches each",
        "kube-watch" => "From when the update of a ConfigMap is due to its arrival at a watcher",
        "kube-pod-create" => "Creations of pods that all differ",
        "kube-pod-status" => "Strategic merge patches of pods’ status",
        "kube-apply-deployment" => "Server-side applies of Deployments",
        "kube-apply-custom" => "Server-side applies of custom resources with a CEL rule",
        "kube-pods-by-label" => "Lists of the 20 pods that have a label",
        "kube-pods-table" => "Lists of all pods as a table",
        "kube-pods-metadata" => "Lists of the metadata of all pods, in protobuf",
        "kube-pods-protobuf" => "Lists of all pods in protobuf",
        "kube-pods-json" => "Lists of all pods in JSON",
        "kube-pod-watch" => {
            "From when a pod’s status patch is due to its arrival at each of 100 protobuf watchers"
        }
        "kube-pod-events" => {
            "From when a pod’s status patch is due to its arrival at a controller and at its kubelet"
        }
        "kube-lease-rebuilt" => {
            "Updates of Leases by clients that do not send back the stored object"
        }
        other => other,
    };
    let pace = match requested.rate {
        Some(rate) => format!(
            "{} requests a second offered, latency from the intended time of each",
            grouped(rate, 0)
        ),
        None => "each client sends its next request when the last is answered".to_owned(),
    };
    format!(
        "{what}; {}; {pace}; {} s measured after {} s of warm-up.",
        match requested.value_size_bytes {
            0 => format!("{} objects of each kind", grouped(requested.key_space as f64, 0)),
            bytes =>
                format!("{} keys, values of {bytes} bytes", grouped(requested.key_space as f64, 0)),
        },
        run.figures.window_seconds.round(),
        requested.warm_up_seconds
    )
}

fn numbers(out: &mut String, comparison: &Comparison) {
    html::heading(out, "All numbers");
    let text = format!(
        "Median of {} rounds, smallest and largest below it. First what clients saw, then what it \
         took.",
        comparison.rounds
    );
    html::paragraph(out, &text);
    let cells = |metrics: &[&Metric], peer: &str, (workload, clients)| -> Vec<Cell> {
        let cell = |metric: &&Metric| {
            let spread = comparison.spread(metric, peer, workload, clients);
            spread_cell(spread, |value| metric.unit.format(value))
        };
        metrics.iter().map(cell).collect()
    };
    let seen = &comparison::CLIENT_METRICS;
    let spent = &comparison::COST_METRICS;
    let titles = [columns(SERVER_AND_LOAD, seen), vec!["Errors"]].concat();
    server_table(out, comparison, &titles, |peer, load| {
        let errors: u64 =
            comparison.cell(peer, load.0, load.1).map(|run| run.figures.error_count()).sum();
        let errors = Cell::bad_if(errors > 0, grouped(errors as f64, 0));
        cells(seen, peer, load).into_iter().chain([errors]).collect()
    });
    server_table(out, comparison, &columns(SERVER_AND_LOAD, spent), |peer, load| {
        cells(spent, peer, load)
    });
}

/// A table with a row for each load and server.
fn server_table<'a>(
    out: &mut String,
    comparison: &'a Comparison,
    columns: &[&str],
    cells: impl Fn(&str, (&'a str, usize)) -> Vec<Cell>,
) {
    let mut rows = Vec::new();
    for load in loads(comparison) {
        for (colour, peer) in comparison.peers.iter().enumerate() {
            let name = Cell::plain(&peer.name).with_colour(colour);
            let name = name.with_note(load_label(load.0, load.1));
            rows.push([name].into_iter().chain(cells(&peer.name, load)).collect());
        }
    }
    html::table(out, columns, rows.into_iter());
}

pub(crate) fn spread_cell(spread: Option<Spread>, format: impl Fn(f64) -> String) -> Cell {
    let Some(Spread { median, min, max }) = spread else { return Cell::plain("–") };
    Cell::plain(format(median)).with_note(format!("{} – {}", format(min), format(max)))
}

fn method(out: &mut String, comparison: &Comparison) {
    html::heading(out, "How this was measured");
    let text = format!(
        "Begun on {}. Every run starts a fresh server on an empty data directory, one server at a \
         time, and the servers take turns. Loader and server share the machine. Processor time is \
         user and system time of all the server's threads within the measuring window; bytes \
         written are those that the kernel accounts to the server, and include the files that a \
         new directory needs; --scenario tail also measures a steady state. Bands and whiskers \
         span the rounds.",
        date(comparison.began_unix_seconds)
    );
    html::paragraph(out, &text);
    if comparison.members > 1 {
        let text = format!(
            "A server is a cluster of {} members on this machine. What it spends (processor time, \
             memory, bytes written) is the sum over its members. The clients’ connections are \
             spread over the members, and the first one goes to the leader. Each \
             kube-apiserver uses one member of etcd, and counts together with it.",
            comparison.members
        );
        html::paragraph(out, &text);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compare::comparison::tests::example;

    #[test]
    fn page_is_complete_and_self_contained() {
        let page = page(&example(), &[], None);
        for part in ["<!doctype html>", "</html>", "prefers-color-scheme", "viewport", "In short"] {
            assert!(page.contains(part), "{part}");
        }
        for foreign in ["http://", "https://", "<script", "<link", "@import", "url("] {
            assert!(!page.contains(foreign), "{foreign}");
        }
        assert!(
            page.contains("new &lt;&amp;&gt;") && !page.contains("new <&>"),
            "names are escaped"
        );
        assert!(page.contains("A &amp; B, 0 cores"));
        for (open, close) in
            [("<div", "</div>"), ("<svg", "</svg>"), ("<tr", "</tr>"), ("<td", "</td>")]
        {
            assert_eq!(page.matches(open).count(), page.matches(close).count(), "{open}");
        }
        // 3 idle bars; per workload 2 curves and 4 bar charts.
        assert_eq!(page.matches("<svg").count(), 9);
        assert!(!page.contains("NaN"));
    }

    #[test]
    fn page_names_the_cluster_size() {
        let mut example = example();
        assert!(!page(&example, &[], None).contains("cluster"));
        example.members = 3;
        let page = page(&example, &[], None);
        assert!(
            page.contains("clusters of 3, side by side") && page.contains("sum over its members")
        );
    }

    #[test]
    fn errors_cannot_be_overlooked() {
        let mut example = example();
        assert!(!page(&example, &[], None).contains("requests failed"));
        example.runs[0].figures.errors.insert("no answer".to_owned(), 1234);
        let page = page(&example, &[], None);
        assert!(page.contains("1,234 requests failed") && page.contains("<td class=\"bad\">1,234"));
    }

    #[test]
    fn page_warns_of_a_busy_machine() {
        let mut example = example();
        assert!(!page(&example, &[], None).contains("Other processes"));
        example.runs[3].other_cores = 1.26;
        assert!(
            page(&example, &[], None).contains(
                "Other processes kept 0.1 cores busy during these runs (median; up to 1.3)"
            )
        );
    }

    #[test]
    fn one_peer_alone_makes_a_page_without_ratios() {
        let mut example = example();
        example.peers.truncate(1);
        example.runs.retain(|run| run.peer == "old");
        let page = page(&example, &[], None);
        assert!(!page.contains("In short") && page.contains("All numbers"));
    }
}
