//! Runs beside their baseline: which are compared, and whether they differ beyond the noise.

use super::bars::ratio_text;
use super::html::{self, Cell, Judgement};
use super::page::by_load;
use super::reading::{Difference, Reading};
use crate::compare::statistics::{ROUNDS_TO_JUDGE, Ratio};
use mainstay_generator::result::identity;
use mainstay_generator::result::identity::distinct;
use mainstay_generator::result::saved::SavedRun;
use mainstay_generator::result::unit::Unit;

/// A value of each run.
pub(crate) struct Figure {
    pub(crate) name: &'static str,
    pub(crate) unit: Unit,
    pub(super) more_is_better: bool,
    pub(crate) read: fn(&SavedRun) -> Option<f64>,
    /// The value with its uncertainty, for the figures that the gate checks.
    reading: Option<fn(&SavedRun) -> Option<Reading>>,
}

pub(super) const fn time(name: &'static str, read: fn(&SavedRun) -> Option<f64>) -> Figure {
    Figure { name, unit: Unit::Microseconds, more_is_better: false, read, reading: None }
}

pub(crate) const P50: Figure =
    time("p50", |run| (run.operations > 0).then_some(run.latency.p50_us));
pub(crate) const P99: Figure = Figure {
    reading: Some(|run| {
        let p99 = Reading::p99(
            &run.latency,
            run.operations,
            run.failed(),
            run.details.histogram.as_ref(),
        )?;
        Some(p99.over(run.details.timeline.iter().map(|point| point.p99_us)))
    }),
    ..time("p99", |run| (run.operations > 0).then_some(run.latency.p99_us))
};
pub(crate) const P999: Figure =
    time("p99.9", |run| (run.operations > 0).then_some(run.latency.p999_us));
pub(crate) const MAX: Figure =
    time("max", |run| (run.operations > 0).then_some(run.latency.max_us));
pub(crate) const CPU: Figure = Figure {
    reading: Some(|run| Reading::cpu(&run.details.costs, run.operations)),
    ..time("CPU per operation", |run| Some(run.details.costs.server.as_ref()?.cpu_us_per_operation))
};
pub(super) const THROUGHPUT: Figure = Figure {
    name: "throughput",
    unit: Unit::PerSecond,
    more_is_better: true,
    read: |run| Some(run.operations_per_second),
    reading: Some(|run| {
        let intervals = run.details.timeline.iter().map(|point| point.operations_per_second);
        Some(Reading::of(run.operations_per_second).over(intervals))
    }),
};

impl Figure {
    pub(super) fn reading(&self, run: &SavedRun) -> Option<Reading> {
        self.reading.map_or_else(|| (self.read)(run).map(Reading::of), |read| read(run))
    }
}

const SHOWN: [Figure; 5] = [P50, P99, P999, THROUGHPUT, CPU];

/// The rounds of one load, on a server and on its baseline. Neither is empty.
pub(super) struct Pair<'a> {
    pub(super) load: String,
    pub(super) runs: Vec<&'a SavedRun>,
    pub(super) base: Vec<&'a SavedRun>,
}

impl Pair<'_> {
    /// A figure in each round of the server, and of the baseline.
    pub(super) fn readings(
        &self,
        read: impl Fn(&SavedRun) -> Option<Reading>,
    ) -> [Vec<Reading>; 2] {
        [&self.runs, &self.base].map(|runs| runs.iter().copied().filter_map(&read).collect())
    }

    fn title(&self) -> String {
        format!("{} as a multiple of {}", self.runs[0].details.label, self.base[0].details.label)
    }

    /// `None` if requests failed: a server would gain from failing its slowest ones.
    fn ratio(&self, figure: &Figure) -> Option<Ratio> {
        let difference = Difference::of(&self.readings(|run| figure.reading(run)))?;
        (!self.has_failures()).then_some(difference.ratio)
    }

    fn has_failures(&self) -> bool {
        self.runs.iter().chain(&self.base).any(|run| run.failed() > 0)
    }

    /// The load's name, with any reason to doubt the ratios.
    fn subject(&self) -> String {
        let machines =
            self.runs.iter().chain(&self.base).filter_map(|run| run.details.machine.as_ref());
        let mut text = self.load.clone();
        if distinct(machines.map(|machine| (&machine.processor, machine.cores))).len() > 1 {
            text += "; measured on different machines";
        }
        if self.has_failures() {
            text += "; no ratios, because requests failed";
        }
        text
    }
}

/// Everything that can be compared. An `Err` names a server or a load without a counterpart.
pub(super) fn pairs(runs: &[SavedRun]) -> Vec<Result<Pair<'_>, String>> {
    let origins = distinct(runs.iter().map(|run| &run.details.origin));
    let loads = by_load(runs);
    let mut pairs = Vec::new();
    for servers in identity::pairs(&origins) {
        let servers = match servers {
            Ok(servers) => servers.map(|index| origins[index]),
            Err(reason) => {
                pairs.push(Err(reason));
                continue;
            }
        };
        for (load, runs) in &loads {
            let [base, runs] = servers.map(|origin| {
                runs.iter()
                    .copied()
                    .filter(|run| run.details.origin == *origin && !run.interrupted)
                    .collect::<Vec<_>>()
            });
            match (base.first(), runs.first()) {
                (None, None) => {}
                (Some(_), Some(_)) => pairs.push(Ok(Pair { load: load.clone(), runs, base })),
                (Some(only), None) | (None, Some(only)) => {
                    pairs.push(Err(format!("{} has no counterpart for {load}", only.details.label)))
                }
            }
        }
    }
    pairs
}

/// What the rounds show, as a colour and a word.
fn judge(ratio: Ratio, more_is_better: bool) -> (Judgement, &'static str) {
    match ratio.is_beyond_noise() {
        None => (Judgement::Even, "too few rounds"),
        Some(false) => (Judgement::Even, "within the noise"),
        Some(true) if (ratio.estimate > 1.0) == more_is_better => (Judgement::Good, "better"),
        Some(true) => (Judgement::Bad, "worse"),
    }
}

fn interval_text(ratio: Ratio) -> String {
    // One that allows both a large gain and a large loss says nothing.
    let says_something = |[low, high]: &[f64; 2]| *low > 0.1 || *high < 10.0;
    let ends = ratio.interval.filter(says_something).map(|ends| ends.map(ratio_text));
    ends.map(|ends| ends.join(" – ")).unwrap_or_default()
}

/// A ratio with its interval, coloured as better, worse or within the noise.
pub(crate) fn cell(ratio: Option<Ratio>, more_is_better: bool) -> Cell {
    let Some(ratio) = ratio else { return Cell::plain("–") };
    Cell::judged(judge(ratio, more_is_better).0, ratio_text(ratio.estimate))
        .with_note(interval_text(ratio))
}

/// How to read a table of [`cell`]s.
pub(crate) fn legend() -> String {
    format!(
        "Below each ratio is its 99 % confidence interval, if there are {ROUNDS_TO_JUDGE} rounds or \
         more, unless it reaches from a tenth to ten times. Green is better and red is worse. Grey is within the noise, or has too few rounds to \
         tell."
    )
}

/// The ratios for a terminal.
pub(crate) fn lines(runs: &[SavedRun]) -> Vec<String> {
    let mut lines = Vec::new();
    let mut lacks_rounds = false;
    for pair in pairs(runs).into_iter().flatten() {
        if pair.runs.len().min(pair.base.len()) < ROUNDS_TO_JUDGE {
            lacks_rounds = true;
            continue;
        }
        lines.push(format!("{}: {}", pair.title(), pair.subject()));
        let rows = SHOWN.iter().filter_map(|figure| {
            let ratio = pair.ratio(figure)?;
            let verdict = judge(ratio, figure.more_is_better).1.to_owned();
            Some(html::row(
                figure.name,
                [ratio_text(ratio.estimate), interval_text(ratio), verdict],
            ))
        });
        lines.extend(html::text_table(&["", "ratio", "99 % interval", "verdict"], rows));
    }
    lines.extend(
        lacks_rounds
            .then(|| format!("Noise       unknown with fewer than {ROUNDS_TO_JUDGE} rounds")),
    );
    lines
}

/// A table of ratios for each server that has a baseline.
pub(crate) fn sections(out: &mut String, runs: &[SavedRun]) {
    let pairs: Vec<_> = pairs(runs).into_iter().flatten().collect();
    let columns = [&["Load"][..], &SHOWN.map(|figure| figure.name)].concat();
    for pairs in pairs.chunk_by(|one, other| one.title() == other.title()) {
        html::heading(out, &pairs[0].title());
        html::paragraph(out, &legend());
        let row = |pair: &Pair<'_>| {
            let subject = pair.subject();
            let (name, rest) = subject.split_once(", ").unwrap_or((&subject, ""));
            let ratios = SHOWN.map(|figure| cell(pair.ratio(&figure), figure.more_is_better));
            [Cell::plain(name).with_note(rest.to_owned())].into_iter().chain(ratios).collect()
        };
        html::table(out, &columns, pairs.iter().map(row));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn verdicts_follow_the_direction_and_admit_noise() {
        for (values, more_is_better, expected) in [
            (&[19.0, 20.0, 21.0][..], true, Judgement::Good),
            (&[19.0, 20.0, 21.0], false, Judgement::Bad),
            (&[4.8, 5.0, 5.2], true, Judgement::Bad),
            (&[4.8, 5.0, 5.2], false, Judgement::Good),
            // The ranges of three rounds are disjoint by chance in one comparison of ten.
            (&[10.6, 11.0, 12.0], false, Judgement::Even),
            (&[19.0, 21.0], true, Judgement::Even),
        ] {
            let ratio = Ratio::of(values, &[9.5, 10.0, 10.5]).unwrap();
            assert_eq!(judge(ratio, more_is_better).0, expected, "{values:?}");
        }
    }

    #[test]
    fn an_interval_that_allows_anything_is_not_printed() {
        let text = |low, high| interval_text(Ratio { estimate: 1.0, interval: Some([low, high]) });
        assert_eq!(text(0.001, 900.0), "");
        assert!(text(0.001, 0.9).contains(" – ") && text(0.5, 2.0).contains(" – "));
    }
}
