//! The results of cluster simulations in words, for the terminal and for the page.

use super::result::{Class, ClusterReport, Fault, Measurement, Outcome, RowResult, ServerResult};
use super::shape::{Shape, ShapeName};
use super::verdict::{Objectives, loader_lag, p99_us};
use crate::cli::simulation::{Api, Scenario};
use crate::compare::comparison::Unit;
use crate::result::summary::{grouped, microseconds, printable};
use std::fmt::Write;
use std::time::Duration;

/// The columns of [`cells`].
pub(super) const COLUMNS: [&str; 6] = ["completed", "failed", "p50", "p99", "max", "p99 limit"];

pub(super) fn count(value: u64) -> String {
    grouped(value as f64, 0)
}

/// Follows every statement about the SLOs that rests on a short window.
fn window_mark(measurement: &Measurement) -> String {
    match measurement.has_short_window() {
        true => format!(" in a short window of {:.0} s", measurement.window_seconds),
        false => String::new(),
    }
}

pub(super) fn shape_name(shape: &Shape) -> &'static str {
    match shape.name {
        ShapeName::LoadTest => "load-test",
        ShapeName::Light => "light",
    }
}

/// One line about a measurement.
pub(super) fn headline(measurement: &Measurement) -> String {
    let (nodes, mark) = (count(measurement.nodes), window_mark(measurement));
    match (&measurement.aborted, measurement.verdict.violations.first()) {
        (Some(aborted), _) => {
            format!("{nodes} nodes were not measured in full: {}", aborted.reason)
        }
        (None, None) => format!("{nodes} nodes hold the SLOs{mark}"),
        (None, Some(reason)) if measurement.outcome() == Outcome::NotMeasured => {
            format!("{nodes} nodes were not measured: {reason}")
        }
        (None, Some(worst)) if measurement.verdict.loader_was_the_limit => {
            format!(
                "{nodes} nodes miss the SLOs{mark}, but the load generator was the limit: {worst}"
            )
        }
        (None, Some(worst)) => format!("{nodes} nodes miss the SLOs{mark}: {worst}"),
    }
}

/// The conclusion for one server.
pub(super) fn conclusion(server: &ServerResult) -> String {
    let Some(search) = &server.search else {
        return server.measurements.iter().map(headline).collect::<Vec<_>>().join("; ");
    };
    let mark = decisive(server).next().map(window_mark).unwrap_or_default();
    match (search.max_nodes, &search.lower_bound_because) {
        (0, None) => format!("no size held the SLOs{mark}"),
        (0, Some(reason)) => format!("no size was found to hold the SLOs{mark} ({reason})"),
        (nodes, None) => format!("carries {} nodes within the SLOs{mark}", count(nodes)),
        (nodes, Some(reason)) => {
            format!("carries at least {} nodes within the SLOs{mark} ({reason})", count(nodes))
        }
    }
}

/// What fails at the smallest size that a search found too large.
pub(super) fn first_to_give_way(server: &ServerResult) -> Option<String> {
    let failing = server.smallest_failing().filter(|_| server.search.is_some())?;
    let is_missed = failing.outcome() == Outcome::Missed;
    let Some(cost) = failing.costs.server.as_ref().filter(|_| is_missed) else {
        return Some(headline(failing));
    };
    Some(format!(
        "{}. The server used {:.2} cores and {}, the load generator {:.2} cores",
        headline(failing),
        cost.cpu_cores,
        Unit::Bytes.format(cost.resident_bytes),
        failing.costs.loader_cores
    ))
}

/// What was simulated.
pub(super) fn description(report: &ClusterReport) -> String {
    let shape = &report.shape;
    let every = |what: &str, period: Duration| match period.is_zero() {
        true => None,
        false => Some(format!("{what} every {} s", period.as_secs_f64())),
    };
    let parts = [
        Some(format!("Shape {}. Per node: {} pods", shape_name(shape), shape.pods_per_node)),
        (report.api == Api::Kubernetes).then(|| {
            let more =
                if shape.watches_follow_pods { " and those of its pods' volumes" } else { "" };
            format!("{} watches{more}", shape.watches_per_node)
        }),
        every("a Lease renewal", shape.lease_interval),
        every("a status update", shape.status_interval),
        every("a token for each pod", shape.token_interval),
    ];
    let whole = [
        (shape.pods_per_node > 0)
            .then(|| format!("{} pods replaced per second per 1,000 nodes", shape.pod_churn)),
        shape.deployment_services.then(|| {
            let slices = if shape.slices_follow_pods {
                ", whose EndpointSlices follow the pods"
            } else {
                ""
            };
            format!("a service for every other Deployment{slices}")
        }),
        (shape.services > 0).then(|| format!("{} services without pods", shape.services)),
        every("an EndpointSlice update", shape.endpoint_interval).filter(|_| shape.services > 0),
        every("lists of all pods and nodes", shape.list_interval),
    ];
    let join =
        |parts: [Option<String>; 5]| parts.into_iter().flatten().collect::<Vec<_>>().join(", ");
    let mut text = format!("{}. Cluster-wide: {}.", join(parts), join(whole));
    let Objectives { request_seconds, list_seconds, watch_seconds } = report.objectives;
    let _ = write!(
        text,
        " Limits on the p99: {request_seconds} s for one object, {list_seconds} s for lists, \
         {watch_seconds} s for watch delivery and pod startup."
    );
    if shape.plain_lists {
        text += " Informers list and then watch.";
    }
    if report.api == Api::Etcd {
        text += " Sent straight to etcd, as one API server would send it.";
    }
    if report.shard_count > 1 {
        let _ = write!(text, " Shards {:?} of {}.", report.shards, report.shard_count);
    }
    text
}

pub(super) fn fault_name(scenario: Scenario) -> &'static str {
    match scenario {
        Scenario::Steady => "fault",
        Scenario::Restart => "server killed and restarted",
        Scenario::LeaderKill => "leader killed",
        Scenario::Relist => "all informers relist",
    }
}

pub(super) fn recovery(fault: &Fault) -> String {
    let after = |at: Option<f64>| Some(format!("{:.1} s", at? - fault.at_seconds));
    match (after(fault.recovered_seconds), after(fault.in_sync_seconds)) {
        (None, _) => "not all watches came back".to_owned(),
        (Some(open), None) => {
            format!("all watches were open again {open} later, but not all were seen in sync")
        }
        (Some(open), Some(in_sync)) => {
            format!("all watches were open again {open} later, and all in sync after {in_sync}")
        }
    }
}

pub(super) fn lease_gap(measurement: &Measurement) -> Option<String> {
    let seconds = measurement.longest_lease_gap_seconds?;
    Some(match measurement.overdue_leases {
        0 => format!("the longest gap in any node's Lease was {seconds:.1} s"),
        overdue => format!(
            "the longest gap in any node's Lease was at least {seconds:.1} s: {} were not renewed \
             again before the window ended",
            count(overdue)
        ),
    })
}

/// A row's figures, and whether it holds its objective. The p99 includes the failures.
pub(super) fn cells(row: &RowResult, objectives: &Objectives) -> ([String; 6], bool) {
    let (p99, limit) = (p99_us(row), objectives.limit_us(row.class));
    let time = |value| if row.completed == 0 { "-".to_owned() } else { microseconds(value) };
    let cells = [
        count(row.completed),
        count(row.failed),
        time(row.latency.p50_us),
        if p99.is_finite() { time(p99) } else { "failed".to_owned() },
        time(row.latency.max_us),
        microseconds(limit),
    ];
    (cells, p99 <= limit)
}

/// The details of a measurement beside its rows.
pub(super) fn details(
    measurement: &Measurement,
    scenario: Scenario,
) -> Vec<(&'static str, String)> {
    let (counts, costs) = (measurement.counts, &measurement.costs);
    let identities = measurement.identities.iter();
    let identities: Vec<_> =
        identities.map(|(how, nodes)| format!("{} {how}", count(*nodes))).collect();
    let (pods, watches) = (count(measurement.pods), count(measurement.watches));
    let from = count(measurement.setup_from_nodes);
    // Results of older versions do not count them.
    let objects = [
        (measurement.namespaces, "namespace"),
        (measurement.deployments, "Deployment"),
        (measurement.services, "Service"),
    ];
    let objects = objects.into_iter().filter(|(number, _)| *number > 0);
    let objects: String = objects
        .map(|(number, what)| {
            format!("{} {what}{}, ", count(number), if number == 1 { "" } else { "s" })
        })
        .collect();
    let mut details = vec![
        (
            "cluster",
            format!("{objects}{pods} pods, {watches} watches; nodes: {}", identities.join(", ")),
        ),
        ("setup", format!("{:.1} s, from {from} nodes", measurement.setup_seconds)),
    ];
    if measurement.window_seconds <= 0.0 {
        return details;
    }
    let seconds = measurement.window_seconds;
    let (requests, events) = (measurement.requests(), measurement.histogram(Class::Watch).0.len());
    let rate = |total: u64| grouped(total as f64 / seconds, 0);
    let load = format!("{} requests and {} checked events a second", rate(requests), rate(events));
    details.push(("load", format!("{load} for {seconds:.0} s; {} retries", count(counts.retries))));
    details.push((
        "watches",
        format!(
            "{} events lost, {} out of order; {} bookmarks, {} resumed, {} errors, \
             {} not open at the end",
            count(counts.events_lost),
            count(counts.events_out_of_order),
            count(counts.bookmarks),
            count(counts.watches_resumed),
            count(counts.watch_errors),
            count(counts.watches_down)
        ),
    ));
    details.extend(measurement.by_endpoint.lines().map(|line| ("endpoint", line)));
    if measurement.compacted == Some(true) {
        details.push(("history", "compacted during the window".to_owned()));
    }
    if let Some(fault) = &measurement.fault {
        let recovery = recovery(fault);
        details.push((
            "fault",
            format!("{} at {:.1} s; {recovery}", fault_name(scenario), fault.at_seconds),
        ));
    }
    details.extend(lease_gap(measurement).map(|text| ("leases", text)));
    let spent = |cores: f64, bytes: f64| {
        let each = grouped(cores * seconds * 1e6 / requests.max(1) as f64, 0);
        format!("{cores:.2} cores ({each} us per request), {}", Unit::Bytes.format(bytes))
    };
    details.push(match (&costs.server, &costs.server_unknown) {
        (Some(cost), _) => (
            "server",
            format!(
                "{} resident, from {}",
                spent(cost.cpu_cores, cost.resident_bytes),
                cost.source
            ),
        ),
        (None, reason) => ("server", format!("unknown: {}", reason.as_deref().unwrap_or_default())),
    });
    if let Some(bytes) = costs.written_bytes_per_operation {
        details.push(("disk", format!("{} written per request", Unit::Bytes.format(bytes))));
    }
    let lag = loader_lag(measurement);
    let own = spent(costs.loader_cores, costs.loader_resident_peak_bytes);
    details.push(("loader", format!("{own} at its peak; {lag}")));
    for row in &measurement.rows {
        let errors = row.errors.iter();
        details.extend(
            errors.map(|(kind, times)| {
                ("error", format!("{} x {}: {kind}", count(*times), row.name))
            }),
        );
    }
    details
}

/// The latency of writes as a multiple of the floor, if that is known.
pub(super) fn against_the_floor(
    report: &ClusterReport,
    measurement: &Measurement,
) -> Option<(&'static str, String)> {
    let floor = report.conditions.as_ref().filter(|_| measurement.window_seconds > 0.0)?.floor;
    let writes = measurement.histogram(Class::Write).latencies();
    let [p50, p99] = [writes.p50_us, writes.p99_us].map(|latency| floor.multiple(latency, true));
    Some(("floor", format!("completed writes take {p50} the floor at p50, and {p99} at p99")))
}

/// The measurements that are shown in full.
pub(super) fn decisive(server: &ServerResult) -> impl Iterator<Item = &Measurement> {
    server.largest_holding().into_iter().chain(server.smallest_failing())
}

/// The report for a terminal.
pub(crate) fn report(report: &ClusterReport) -> String {
    let mut lines = vec![description(report)];
    lines.extend(report.conditions.iter().flat_map(|record| record.lines()));
    let table_line = |name: &str, cells: &[String]| {
        cells.iter().fold(format!("  {name:<28}"), |line, cell| format!("{line}{cell:>11}"))
    };
    for server in &report.servers {
        for measurement in decisive(server) {
            lines.extend([
                String::new(),
                format!("{}: {}", server.peer.name, headline(measurement)),
            ]);
            if !measurement.rows.is_empty() {
                lines.push(table_line("", &COLUMNS.map(str::to_owned)));
            }
            for row in &measurement.rows {
                let (cells, holds) = cells(row, &report.objectives);
                let is_missed = !holds && measurement.outcome() == Outcome::Missed;
                lines.push(table_line(&row.name, &cells) + if is_missed { "  MISSED" } else { "" });
            }
            let warnings =
                measurement.verdict.warnings.iter().map(|text| ("warning", text.clone()));
            let details = details(measurement, report.scenario).into_iter();
            let details = details.chain(against_the_floor(report, measurement)).chain(warnings);
            lines.extend(details.map(|(name, text)| format!("  {name:<8} {text}")));
        }
        lines.extend(server.notes.iter().map(|note| format!("  note     {note}")));
    }
    lines.push(String::new());
    for server in &report.servers {
        lines.push(format!("{}: {}", server.peer.name, conclusion(server)));
        lines.extend(first_to_give_way(server).map(|text| format!("  {text}")));
    }
    lines.iter().map(|line| printable(line) + "\n").collect()
}
