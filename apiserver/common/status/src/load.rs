//! The load of the Kubernetes API, which the etcd listeners do not have among their metrics.

use std::collections::BTreeMap;

use mainstay_net::metrics::{Encoder, REGISTRY};

/// The families that the page shows, each with the one label that it needs.
const FAMILIES: [(&str, Option<&str>); 5] = [
    ("apiserver_longrunning_requests", None),
    ("apiserver_request_duration_seconds", Some("le")),
    ("apiserver_request_total", None),
    ("apiserver_watch_events_total", None),
    ("mainstay_controllers_state", Some("state")),
];

/// Their sums over all other labels, as Prometheus' text.
pub(crate) fn of_kubernetes() -> String {
    let summed = |(family, label)| {
        let mut page = Encoder::default();
        REGISTRY.encode_prefix(family, &mut page);
        sum(&page.finish(), label)
    };
    FAMILIES.map(summed).concat()
}

fn sum(page: &str, label: Option<&str>) -> String {
    let mut sums = BTreeMap::<_, f64>::new();
    let samples = page.lines().filter(|line| !line.starts_with('#'));
    for (series, value) in samples.filter_map(|line| line.rsplit_once(' ')) {
        let mut parts = series.split(['{', ',', '}']);
        let name = parts.next().unwrap_or_default();
        let kept =
            parts.find(|pair| pair.split_once('=').is_some_and(|(name, _)| Some(name) == label));
        *sums.entry((name, kept.unwrap_or_default())).or_default() += value.parse().unwrap_or(0.0);
    }
    sums.iter().map(|((name, kept), sum)| format!("{name}{{{kept}}} {sum}\n")).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn samples_are_summed_by_one_label() {
        let page = "# HELP a b\na_bucket{verb=\"GET\",le=\"1\"} 2\na_bucket{verb=\"PUT\",le=\"1\"} 3\na_count 7\n";
        assert_eq!(super::sum(page, Some("le")), "a_bucket{le=\"1\"} 5\na_count{} 7\n");
    }
}
