//! The page of cluster simulations.

use super::rounds::{self, worst_p99_us};
use super::text::{self, count};
use crate::compare::statistics::Spread;
use crate::report::bars::ratio_text;
use crate::report::html::{self, Cell, escape};
use crate::report::latency;
use crate::report::plot::{Axis, Plot, Series};
use mainstay_generator::cluster::options::Scenario;
use mainstay_generator::cluster::result::{
    Class, ClusterReport, Measurement, Outcome, ServerResult,
};
use mainstay_generator::cluster::verdict::Objectives;
use mainstay_generator::result::histogram::SavedHistogram;
use mainstay_generator::result::unit::Unit;
use std::fmt::Write;

const WINDOW_METHOD: &str = "Requests are sent on a fixed schedule, and latency counts from the time \
    at which each was due. Watch delivery counts from the time at which the write was due until its \
    event arrived. Each row must keep its 99th percentile within its limit, with failures counted \
    as slower than any limit, and no event may be lost. Kubernetes sets no limit for watch \
    delivery; that of pod startup is used. CPU time per request includes the watch events.";
const PHASES_METHOD: &str = "A phase lasts from the user's first request until its watch shows that \
    each Deployment has its pods, all running, and no others. Pods/s are starts and stops \
    together. Startup counts from the first event of a pod until the one in which it runs, so it \
    includes the wait for the scheduler. CPU time, peak memory and disk are those of the API servers \
    and their store. The rows of requests are those of the nodes and the user.";

/// Renders a report. `violations` are the thresholds that it missed.
pub(crate) fn page(report: &ClusterReport, violations: &[String]) -> String {
    let searched = report.servers.iter().any(|server| server.search.is_some());
    let whose = if report.objectives == Objectives::KUBERNETES { "Kubernetes'" } else { "custom" };
    let title = match report.scenario {
        _ if report.shape.has_real_controllers() => "Deployments under real controllers".to_owned(),
        _ if searched => format!("The largest cluster within {whose} SLOs"),
        Scenario::Steady => format!("A simulated cluster against {whose} SLOs"),
        scenario => format!("A simulated cluster: {}", text::fault_name(scenario)),
    };
    let peers: Vec<_> = report.servers.iter().map(|server| server.peer.clone()).collect();
    let mut out = html::head(&title, &report.machine, &peers);
    html::alarms(&mut out, violations);
    conclusions(&mut out, report);
    let shown =
        Vec::from_iter(report.servers.iter().map(|server| (server, text::decisive(server).next())));
    first_histogram(&mut out, report, &shown);
    table(&mut out, rounds::totals(report));
    doubts(&mut out, report);
    html::conditions(&mut out, report.conditions.as_ref());
    html::paragraph(&mut out, &text::description(report));
    table(&mut out, rounds::phases(report));
    if searched && report.servers.iter().any(|server| server.measurements.len() > 1) {
        sizes(&mut out, report);
    }
    latencies(&mut out, report, &shown);
    for server in &report.servers {
        text::decisive(server).for_each(|one| details(&mut out, report, server, one));
    }
    html::heading(&mut out, "Method");
    let method = if report.shape.has_real_controllers() { PHASES_METHOD } else { WINDOW_METHOD };
    html::paragraph(&mut out, method);
    html::foot(&mut out, &report.machine, &peers);
    out
}

/// One card per server with its result.
fn conclusions(out: &mut String, report: &ClusterReport) {
    let max_nodes = |server: &ServerResult| server.search.as_ref().map(|search| search.max_nodes);
    let is_lower_bound = |server: &ServerResult| {
        server.search.as_ref().is_some_and(|one| one.lower_bound_because.is_some())
    };
    // A multiple of a lower bound would overstate the difference.
    let base = report.servers.first().filter(|first| !is_lower_bound(first));
    let base = base.and_then(max_nodes).filter(|nodes| *nodes > 0);
    out.push_str("<div class=\"grid-cards\">");
    for (number, server) in report.servers.iter().enumerate() {
        let is_bound = is_lower_bound(server);
        let (figure, class) = match (max_nodes(server), server.largest_holding()) {
            _ if server.measurements.iter().all(|one| one.outcome() == Outcome::NotMeasured) => {
                ("Not measured".to_owned(), "")
            }
            _ if server.lacks_rounds() => ("Incomplete".to_owned(), ""),
            _ if report.shape.has_real_controllers() => {
                let all = rounds::all_phases(server);
                let cpu = Spread::of(all.iter().filter_map(|one| one.cpu_seconds));
                let time = Spread::of(all.iter().map(|one| one.seconds));
                match (cpu, time.filter(|_| server.largest_holding().is_some())) {
                    (_, None) => ("Failed".to_owned(), " bad"),
                    (Some(cpu), _) => (format!("{:.1} s of CPU time", cpu.median), ""),
                    (None, Some(time)) => (format!("{:.1} s", time.median), ""),
                }
            }
            (Some(nodes), _) => {
                (format!("{}{} nodes", if is_bound { "≥ " } else { "" }, count(nodes)), "")
            }
            (None, Some(_)) => ("SLOs held".to_owned(), " good"),
            (None, None) => ("SLOs missed".to_owned(), " bad"),
        };
        let ratio = max_nodes(server).zip(base).filter(|_| number > 0);
        let ratio =
            ratio.map(|(own, base)| ratio_text(own as f64 / base as f64)).unwrap_or_default();
        let _ = write!(
            out,
            "<div class=\"card\"><h3 class=\"key key{}\"><i></i>{}</h3>\
             <div class=\"figure{class}\">{figure} <small>{ratio}</small></div><p>{}.</p>",
            number % html::COLOURS,
            escape(&server.peer.name),
            escape(&text::conclusion(server)),
        );
        if server.measurements.iter().any(|one| !one.costs.host.warnings().is_empty()) {
            out.push_str("<p class=\"bad\"><b>Disturbed:</b> see the warnings below.</p>");
        }
        for one in &server.measurements {
            if let Some(fault) = &one.fault {
                let parts: Vec<_> =
                    [text::recovery(fault)].into_iter().chain(text::lease_gap(one)).collect();
                let _ = write!(out, "<p><b>Recovery:</b> {}.</p>", escape(&parts.join("; ")));
            }
        }
        if let Some(first) = text::first_to_give_way(server) {
            let is_missed =
                server.smallest_failing().map(Measurement::outcome) == Some(Outcome::Missed);
            let lead = if is_missed { "<b>What gives way first:</b> " } else { "" };
            let _ = write!(out, "<p>{lead}{}.</p>", escape(&first));
        }
        out.push_str("</div>");
    }
    out.push_str("</div>\n");
}

/// Everything that casts doubt on the results.
fn doubts(out: &mut String, report: &ClusterReport) {
    for server in &report.servers {
        let name = &server.peer.name;
        for one in text::decisive(server) {
            let warning = |text: &String| format!("{name}, {} nodes: {text}.", count(one.nodes));
            html::alarms(out, &text::warnings(server, one).iter().map(warning).collect::<Vec<_>>());
        }
        server.notes.iter().for_each(|note| html::paragraph(out, &format!("{name}: {note}")));
    }
}

fn sorted(server: &ServerResult) -> Vec<&Measurement> {
    let mut measurements: Vec<_> = server.measurements.iter().collect();
    measurements.sort_by_key(|measurement| measurement.nodes);
    measurements
}

/// Charts and a table over the cluster size.
fn sizes(out: &mut String, report: &ClusterReport) {
    let plot = |y: Axis, read: &dyn Fn(&Measurement) -> Option<f64>| {
        let series = report.servers.iter().enumerate().map(|(colour, server)| {
            let measured =
                sorted(server).into_iter().filter(|one| one.outcome() != Outcome::NotMeasured);
            let points = measured.filter_map(|one| Some((one.nodes as f64, read(one)?)));
            Series::new(&server.peer.name, colour, points.collect()).with_dots()
        });
        Plot::new(Axis::count("nodes").logarithmic(), y, series.collect())
    };
    html::heading(out, "By cluster size");
    let latency = |class, title| {
        let mut plot = plot(Axis::latency(), &|one| Some(worst_p99_us(one, class).unwrap_or(0.0)));
        plot.limit = Some(report.objectives.limit_us(class));
        plot.card(title, "p99 of the slowest row; a size where over 1 % failed has no point")
    };
    let cards = [
        latency(Class::Write, "Writes"),
        latency(Class::Watch, "Watch delivery"),
        plot(Axis::count("cores"), &|one| Some(one.costs.server.as_ref()?.cpu_cores))
            .card("Server CPU", "cores busy"),
        plot(Axis::bytes(), &|one| Some(one.costs.server.as_ref()?.resident_bytes))
            .card("Server memory", "resident at the end of the window"),
    ];
    html::cards(out, &cards);
    let columns = [
        "Server",
        "Nodes",
        "SLOs",
        "Setup",
        "Write p99",
        "List p99",
        "Watch p99",
        "Server cores",
        "Server memory",
        "Loader cores",
    ];
    let row = |server: &ServerResult, one: &Measurement| {
        let p99 = |class| match worst_p99_us(one, class).unwrap_or(0.0) {
            0.0 => Cell::plain("–"),
            value if value.is_finite() => Cell::bad_if(
                value > report.objectives.limit_us(class),
                Unit::Microseconds.format(value),
            ),
            _ => Cell::bad_if(true, "failed"),
        };
        let cost = one.costs.server.as_ref();
        let known = |text: Option<String>| Cell::plain(text.unwrap_or_else(|| "–".to_owned()));
        vec![
            Cell::plain(&server.peer.name),
            Cell::plain(count(one.nodes)),
            match one.outcome() {
                Outcome::Held => Cell::plain("held"),
                Outcome::Missed => Cell::bad_if(true, "missed"),
                Outcome::NotMeasured => Cell::plain("not measured"),
            },
            Cell::plain(format!("{:.0} s", one.setup_seconds)),
            p99(Class::Write),
            p99(Class::List),
            p99(Class::Watch),
            known(cost.map(|cost| format!("{:.2}", cost.cpu_cores))),
            known(cost.map(|cost| Unit::Bytes.format(cost.resident_bytes))),
            known(cost.map(|_| format!("{:.2}", one.costs.loader_cores))),
        ]
    };
    let rows = report
        .servers
        .iter()
        .flat_map(|server| sorted(server).into_iter().map(move |one| row(server, one)));
    html::table(out, &columns, rows);
}

/// The latencies of all rounds of each server's size, and the timeline of the round that is shown.
fn subjects<'a>(
    shown: &[(&'a ServerResult, Option<&'a Measurement>)],
    class: Class,
) -> Vec<latency::Subject<'a>> {
    let subject =
        |(colour, (server, one)): (usize, &(&'a ServerResult, Option<&'a Measurement>))| {
            let one = (*one)?;
            let mut histogram = SavedHistogram::default();
            server
                .counted_rounds(one.nodes)
                .for_each(|round| histogram.add(&round.histogram(class)));
            Some(latency::Subject {
                name: format!("{}, {} nodes", server.peer.name, count(one.nodes)),
                colour,
                histogram,
                timeline: if class == Class::Write {
                    &one.write_timeline
                } else {
                    &one.watch_timeline
                },
            })
        };
    shown.iter().enumerate().filter_map(subject).collect()
}

fn first_histogram(
    out: &mut String,
    report: &ClusterReport,
    shown: &[(&ServerResult, Option<&Measurement>)],
) {
    let (class, title) = if report.shape.has_real_controllers() {
        (Class::Startup, "Pod startup")
    } else {
        (Class::Write, "Writes")
    };
    latency::opening(out, title, &subjects(shown, class));
}

/// Distributions and timelines of one measurement per server.
fn latencies(
    out: &mut String,
    report: &ClusterReport,
    shown: &[(&ServerResult, Option<&Measurement>)],
) {
    let present = || {
        shown
            .iter()
            .enumerate()
            .filter_map(|(colour, (server, one))| Some((colour, *server, (*one)?)))
    };
    let mut marks = Vec::new();
    for (_, server, one) in present() {
        let Some(fault) = &one.fault else { continue };
        if marks.is_empty() {
            marks.push((fault.at_seconds, text::fault_name(report.scenario).to_owned()));
        }
        marks.extend(
            fault.recovered_seconds.map(|at| (at, format!("{} watches back", server.peer.name))),
        );
    }
    for (class, title) in [(Class::Write, "Writes"), (Class::Watch, "Watch delivery")] {
        let subjects = subjects(shown, class);
        if subjects.iter().all(|subject| subject.timeline.is_empty()) {
            continue;
        }
        html::heading(out, title);
        let names: Vec<_> = subjects.iter().map(|subject| subject.name.as_str()).collect();
        html::paragraph(out, &names.join("; "));
        let [over_time, throughput] = latency::timelines(&subjects, &marks);
        // The page begins with those of the writes.
        if class != Class::Write {
            html::cards(out, &[latency::histograms(&subjects), latency::percentiles(&subjects)]);
        }
        html::cards(out, &[over_time, throughput]);
    }
}

fn details(out: &mut String, report: &ClusterReport, server: &ServerResult, one: &Measurement) {
    html::heading(out, &format!("{}, {} nodes", server.peer.name, count(one.nodes)));
    html::alarms(out, &one.verdict.violations);
    table(out, text::rows(one, &report.objectives));
    html::definitions(out, text::details(report, one));
}

fn table(out: &mut String, table: text::Table<'_>) {
    if !table.rows.is_empty() {
        html::table(out, &table.columns, table.rows.into_iter());
    }
}
