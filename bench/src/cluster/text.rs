//! The results of cluster simulations in words and tables, which the terminal and the page both show.

use super::rounds;
use crate::report::html::{self, Cell};
use mainstay_generator::cluster::options::{Api, Scenario};
use mainstay_generator::cluster::result::{
    Class, ClusterReport, Fault, Measurement, Outcome, RowResult, ServerResult,
};
use mainstay_generator::cluster::shape::{Shape, ShapeName};
use mainstay_generator::cluster::verdict::{Objectives, loader_lag, p99_us};
use mainstay_generator::result::summary::{grouped, microseconds, printable};
use mainstay_generator::result::unit::Unit;
use std::fmt::Write;
use std::time::Duration;

pub(super) struct Table<'a> {
    pub(super) columns: Vec<&'a str>,
    pub(super) rows: Vec<Vec<Cell>>,
}

impl Table<'_> {
    fn lines(self) -> Vec<String> {
        html::text_table(&self.columns, self.rows.into_iter())
    }
}

pub(super) fn count(value: u64) -> String {
    grouped(value as f64, 0)
}

/// Follows every statement about the SLOs that rests on a short window.
fn window_mark(measurement: &Measurement) -> String {
    if measurement.has_short_window() {
        format!(" in a short window of {:.0} s", measurement.window_seconds)
    } else {
        String::new()
    }
}

pub(super) fn shape_name(shape: &Shape) -> &'static str {
    match shape.name {
        ShapeName::LoadTest => "load-test",
        ShapeName::Rollouts => "rollouts",
        ShapeName::Light => "light",
    }
}

/// One line about a measurement.
pub(super) fn headline(measurement: &Measurement) -> String {
    let nodes = count(measurement.nodes);
    let mark = window_mark(measurement);
    match (&measurement.aborted, measurement.verdict.violations.first()) {
        (Some(aborted), _) => {
            format!("{nodes} nodes were not measured in full: {}", aborted.reason)
        }
        (None, None) if !measurement.is_judged_by_slos() => {
            format!("{nodes} nodes went through all phases in {:.1} s", measurement.window_seconds)
        }
        (None, Some(reason)) if !measurement.is_judged_by_slos() => {
            format!("{nodes} nodes went through all phases, but {reason}")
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
        let rounds = server.planned_rounds;
        let failed = server.count(Outcome::Missed);
        if server.lacks_rounds() {
            let cause = server
                .smallest_failing()
                .map(|one| format!(": {}", headline(one)))
                .unwrap_or_default();
            return format!(
                "only {} of {rounds} rounds were measured{cause}",
                server.count(Outcome::Held)
            );
        }
        return match decisive(server).last() {
            Some(one) if !server.has_rounds() => headline(one),
            Some(one) if failed > 0 => format!("in {failed} of {rounds} rounds, {}", headline(one)),
            Some(one) if one.is_judged_by_slos() => {
                format!("in all {rounds} rounds, {}", headline(one))
            }
            Some(one) => format!(
                "in all {rounds} rounds, {} nodes went through all phases",
                count(one.nodes)
            ),
            None => String::new(),
        };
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
    let every = |what: &str, period: Duration| {
        if period.is_zero() {
            None
        } else {
            Some(format!("{what} every {} s", period.as_secs_f64()))
        }
    };
    let pods = shape.pods().map(|pods| format!(" ({pods})")).unwrap_or_default();
    let parts = [
        Some(format!("Shape {}. Per node: {} pods{pods}", shape_name(shape), shape.pods_per_node)),
        (report.api == Api::Kubernetes).then(|| {
            let follow = shape.watches_follow_pods && !shape.has_real_controllers();
            let more = if follow { " and those of its pods' volumes" } else { "" };
            format!("{} watches{more}", shape.watches_per_node)
        }),
        every("a Lease renewal", shape.lease_interval),
        every("a status update", shape.status_interval),
        every("a token for each pod", shape.token_interval),
    ];
    let whole = [
        (shape.pods_per_node > 0).then(|| pod_changes(shape)),
        shape.deployment_services.then(|| {
            let mut text = "a service for every other Deployment".to_owned();
            if shape.slices_follow_pods {
                text += ", whose EndpointSlices follow the pods";
            }
            if shape.slices_follow_pods && !shape.slice_batch.is_zero() {
                let _ = write!(text, " in batches of {} s", shape.slice_batch.as_secs_f64());
            }
            text
        }),
        (shape.services > 0).then(|| format!("{} services without pods", shape.services)),
        every("an EndpointSlice update", shape.endpoint_interval).filter(|_| shape.services > 0),
        every("lists of all pods and nodes", shape.list_interval),
    ];
    let join =
        |parts: [Option<String>; 5]| parts.into_iter().flatten().collect::<Vec<_>>().join(", ");
    let mut text = format!("{}. Cluster-wide: {}.", join(parts), join(whole));
    if shape.has_real_controllers() {
        let started = report.settings.get("controllers").and_then(|versions| versions.as_str());
        return format!("{text} Real controllers: {}.", started.unwrap_or("those of the cluster"));
    }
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

fn pod_changes(shape: &Shape) -> String {
    let changed = "Deployments that start or stop";
    if !shape.is_load_test() {
        format!("{} pods replaced per second per 1,000 nodes", shape.pod_churn)
    } else if shape.pods_per_second > 0.0 {
        format!("{changed} {} pods per second (fewer below 3,000 pods)", shape.pods_per_second)
    } else if shape.has_real_controllers() && shape.pod_churn == 0.0 {
        format!("{changed} their pods as fast as they can")
    } else {
        format!("{changed} {} pods per second per 1,000 nodes", shape.pod_churn)
    }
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

/// The requests and events of a measurement. The p99 includes the failures.
pub(super) fn rows(measurement: &Measurement, objectives: &Objectives) -> Table<'static> {
    const COLUMNS: &[&str] = &["", "completed", "failed", "p50", "p99", "max", "p99 limit", ""];
    let shown = if measurement.is_judged_by_slos() { COLUMNS } else { &COLUMNS[..6] };
    let cells = |row: &RowResult| {
        let p99 = p99_us(row);
        let limit = objectives.limit_us(row.class);
        let time = |value| if row.completed == 0 { "-".to_owned() } else { microseconds(value) };
        let is_over = p99 > limit && measurement.is_judged_by_slos();
        let is_missed = is_over && measurement.outcome() == Outcome::Missed;
        let cells = [
            Cell::plain(&row.name),
            Cell::plain(count(row.completed)),
            Cell::bad_if(row.failed > 0, count(row.failed)),
            Cell::plain(time(row.latency.p50_us)),
            Cell::bad_if(is_over, if p99.is_finite() { time(p99) } else { "failed".to_owned() }),
            Cell::plain(time(row.latency.max_us)),
            Cell::plain(microseconds(limit)),
            Cell::bad_if(is_missed, if is_missed { "MISSED" } else { "" }),
        ];
        cells.into_iter().take(shown.len()).collect()
    };
    Table { columns: shown.to_vec(), rows: measurement.rows.iter().map(cells).collect() }
}

/// The details of a measurement beside its rows.
pub(super) fn details(
    report: &ClusterReport,
    measurement: &Measurement,
) -> Vec<(&'static str, String)> {
    let scenario = report.scenario;
    let counts = measurement.counts;
    let costs = &measurement.costs;
    let identities = measurement.identities.iter();
    let identities: Vec<_> =
        identities.map(|(how, nodes)| format!("{} {how}", count(*nodes))).collect();
    let pods = count(measurement.pods);
    let watches = count(measurement.watches);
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
    let requests = measurement.requests();
    let events = measurement.histogram(Class::Watch).0.len();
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
        // The requests of real controllers are not counted.
        if report.shape.has_real_controllers() {
            return format!("{cores:.2} cores, {}", Unit::Bytes.format(bytes));
        }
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
    if let Some(bytes) =
        costs.written_bytes_per_operation.filter(|_| !report.shape.has_real_controllers())
    {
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
    details.extend(against_the_floor(report, measurement));
    details
}

/// The latency of writes as a multiple of the floor, if that is known.
fn against_the_floor(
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
    let held = server.measurements.iter().rfind(|one| one.verdict.holds && server.lacks_rounds());
    server.largest_holding().or(held).into_iter().chain(server.smallest_failing())
}

/// The warnings of all rounds of a measurement's size.
pub(super) fn warnings(server: &ServerResult, of: &Measurement) -> Vec<String> {
    let all = (1..).zip(server.rounds(of.nodes)).flat_map(|(round, one)| {
        let prefix = if server.has_rounds() { format!("round {round}: ") } else { String::new() };
        one.verdict.warnings.iter().map(move |text| format!("{prefix}{text}"))
    });
    all.collect()
}

/// The report for a terminal.
pub(crate) fn report(report: &ClusterReport) -> String {
    let mut lines = vec![description(report)];
    lines.extend(report.conditions.iter().flat_map(|record| record.lines()));
    for server in &report.servers {
        for measurement in decisive(server) {
            lines.extend([
                String::new(),
                format!("{}: {}", server.peer.name, headline(measurement)),
            ]);
            lines.extend(rows(measurement, &report.objectives).lines());
            let warnings = warnings(server, measurement).into_iter().map(|text| ("warning", text));
            let details = details(report, measurement).into_iter().chain(warnings);
            lines.extend(details.map(|(name, text)| format!("  {name:<8} {text}")));
        }
        lines.extend(server.notes.iter().map(|note| format!("  note     {note}")));
    }
    lines.push(String::new());
    for table in [rounds::phases(report), rounds::totals(report)] {
        let table = table.lines();
        lines.extend(table.iter().cloned().chain(table.first().map(|_| String::new())));
    }
    for server in &report.servers {
        lines.push(format!("{}: {}", server.peer.name, conclusion(server)));
        lines.extend(first_to_give_way(server).map(|text| format!("  {text}")));
    }
    lines.iter().map(|line| printable(line.trim_end()) + "\n").collect()
}
