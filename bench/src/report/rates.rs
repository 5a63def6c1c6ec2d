//! Latency against the offered rate, and the knee of that curve.

use super::html;
use super::page::{distinct_labels, grouped_by};
use super::plot::{Axis, Plot, Series};
use crate::compare::statistics::Spread;
use mainstay_generator::result::identity;
use mainstay_generator::result::identity::distinct;
use mainstay_generator::result::saved::SavedRun;
use mainstay_generator::result::summary::{grouped, printable};

/// Beyond the knee, the p99 is more than this many times the best one at a lower rate.
const KNEE_FACTOR: f64 = 5.0;

/// The median results at one offered rate.
struct Step {
    rate: f64,
    p50_us: f64,
    p99_us: f64,
    has_failures: bool,
}

/// The steps of one server under one load, by rising rate.
fn steps(runs: &[&SavedRun], label: &str) -> Vec<Step> {
    let own = || runs.iter().copied().filter(|run| run.details.label == label);
    let mut rates = distinct(own().filter_map(|run| run.parameters.rate));
    rates.sort_by(f64::total_cmp);
    let step = |rate| {
        let rounds = || own().filter(move |run| run.parameters.rate == Some(rate));
        let median =
            |read: fn(&SavedRun) -> f64| Spread::of(rounds().map(read)).unwrap_or_default().median;
        let p50_us = median(|run| run.latency.p50_us);
        let p99_us = median(|run| run.latency.p99_us);
        Step { rate, p50_us, p99_us, has_failures: rounds().any(|run| run.failed() > 0) }
    };
    rates.into_iter().map(step).collect()
}

/// A run's workload, and all its parameters but the rate and the length that goes with it.
fn load_of(run: &SavedRun) -> (String, identity::Settings) {
    let mut settings = identity::of_run(run);
    settings.retain(|name, _| !["rate", "total"].contains(&name.as_str()));
    (run.parameters.workload.clone(), settings)
}

/// The number of steps before requests fail or the p99 turns up.
fn sustained(steps: &[Step]) -> usize {
    let mut best = f64::INFINITY;
    let is_sustained = |step: &&Step| {
        best = best.min(step.p99_us);
        !step.has_failures && step.p99_us <= best * KNEE_FACTOR
    };
    steps.iter().take_while(is_sustained).count()
}

fn finding(label: &str, steps: &[Step]) -> String {
    let rate = |step: usize| grouped(steps[step].rate, 0);
    match sustained(steps) {
        0 => format!("{label}: requests fail already at {}/s", rate(0)),
        all if all == steps.len() => format!("{label}: no knee up to {}/s", rate(all - 1)),
        some => format!("{label}: the knee is between {}/s and {}/s", rate(some - 1), rate(some)),
    }
}

/// Each load that ran at several rates, with each server's colour, name and steps.
type Sweep<'a> = ((String, usize), Vec<(usize, &'a str, Vec<Step>)>);

fn sweeps(runs: &[SavedRun]) -> Vec<Sweep<'_>> {
    let sweep = |(load, own): (String, Vec<&SavedRun>)| {
        let labels = distinct_labels(runs).into_iter().enumerate();
        let servers = labels.map(|(colour, label)| (colour, label, steps(&own, label)));
        (
            (load, own[0].parameters.clients),
            servers.filter(|(.., steps)| steps.len() > 1).collect::<Vec<_>>(),
        )
    };
    let sweeps = grouped_by(runs.iter(), load_of).into_iter().map(sweep);
    sweeps.filter(|(_, servers)| !servers.is_empty()).collect()
}

/// One line per knee.
pub(crate) fn text(runs: &[SavedRun]) -> String {
    let mut out = String::new();
    for ((workload, _), servers) in sweeps(runs) {
        for (_, label, steps) in servers {
            out += &(printable(&format!("{workload}, {}", finding(label, &steps))) + "\n");
        }
    }
    out
}

/// One section per load that ran at several rates.
pub(crate) fn sections(out: &mut String, runs: &[SavedRun]) {
    for ((workload, clients), servers) in sweeps(runs) {
        html::heading(out, &format!("{workload}, {clients} clients: latency against offered rate"));
        let mut series = [Vec::new(), Vec::new()];
        let mut marks = Vec::new();
        for (colour, label, steps) in &servers {
            html::paragraph(out, &finding(label, steps));
            let line = |read: fn(&Step) -> f64| {
                let points = steps.iter().map(|step| (step.rate, read(step))).collect();
                Series::new(label, *colour, points).with_dots()
            };
            series[0].push(line(|step| step.p99_us));
            series[1].push(line(|step| step.p50_us));
            if (1..steps.len()).contains(&sustained(steps)) {
                marks.push((steps[sustained(steps) - 1].rate, format!("knee of {label}")));
            }
        }
        let hint = "the knee is the last rate without failures and within 5 times the best p99";
        let cards = series.into_iter().zip(["p99", "p50"]).map(|(series, title)| {
            let x = Axis::count("requests offered per second").logarithmic();
            let mut plot = Plot::new(x, Axis::latency(), series);
            plot.marks = marks.clone();
            plot.card(title, hint)
        });
        html::cards(out, &cards.collect::<Vec<_>>());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_knee_is_before_the_first_failure_or_steep_rise() {
        for (p99s, failing_from, expected) in [
            ([3.0, 1.0, 4.0, 60.0], 9, "a: the knee is between 300/s and 400/s"),
            ([1.0, 1.0, 1.0, 1.0], 2, "a: the knee is between 200/s and 300/s"),
            ([1.0, 2.0, 3.0, 4.0], 9, "a: no knee up to 400/s"),
            ([1.0, 1.0, 1.0, 1.0], 0, "a: requests fail already at 100/s"),
        ] {
            let step = |(index, p99_us): (usize, f64)| {
                let rate = 100.0 * (index + 1) as f64;
                Step { rate, p50_us: 1.0, p99_us, has_failures: index >= failing_from }
            };
            let steps: Vec<_> = p99s.into_iter().enumerate().map(step).collect();
            assert_eq!(finding("a", &steps), expected);
        }
    }
}
