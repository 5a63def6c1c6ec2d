//! Results of earlier releases. Where those saved no `settings`, their command lines stand in.

use mainstay_generator::cluster::shape::{Shape, ShapeName};
use mainstay_generator::load::job::Variation;
use mainstay_generator::result::identity::{Settings, differing, fields, of_run};
use mainstay_generator::result::saved::SavedRun;
use serde_json::{Value, json};

/// The only setting of such a run, until a newer run of the same load supplies the real ones.
pub(crate) const UNRECORDED: &str = "unrecorded_flags";

/// The flags of a run that those releases had, but did not record in `asked`.
fn flags(run: &SavedRun) -> Value {
    let command = run.details.machine.as_ref().map_or("", |machine| &machine.command);
    let mut words = command.split([' ', '=', '\'']).filter(|word| !word.is_empty());
    let mut flags = std::collections::BTreeSet::from_iter(connection_settings(command).into_keys());
    while let Some(word) = words.next() {
        flags.insert(match word {
            "--serializable" | "--no-prepare" => word.to_owned(),
            "--seed"
            | "--compact-every"
            | "--request-timeout"
            | "--watchers-per-stream"
            | "--speed"
            | "--identity" => {
                format!("{word} {}", words.next().unwrap_or_default())
            }
            _ => continue,
        });
    }
    json!(flags)
}

/// TLS and a login, which were not among the settings up to 0.3.0, as far as a command line shows them.
pub(crate) fn connection_settings(command: &str) -> Settings {
    let words: Vec<_> = command.split([' ', '=', '\'']).filter(|word| !word.is_empty()).collect();
    let is_for_etcd =
        words.get(1) == Some(&"etcd") || words.windows(2).any(|pair| pair == ["--api", "etcd"]);
    let setting = |pair: &[&str]| match pair {
        ["--endpoints", urls] if urls.contains("https://") => Some("tls"),
        ["--cacert" | "--cert", _] => Some("tls"),
        ["--user", _] => Some("login"),
        _ => None,
    };
    let unverified = words.contains(&"--insecure-skip-tls-verify").then_some("tls");
    let found = words.windows(2).filter_map(setting).chain(unverified).filter(|_| is_for_etcd);
    found.map(|name| (name.to_owned(), true.into())).collect()
}

/// Up to 0.3.0, the storm of rollouts had the load test's name. It batches no EndpointSlice updates.
pub(crate) fn correct_shape_name(shape: &mut Shape) {
    if shape.name == ShapeName::LoadTest && shape.slice_batch.is_zero() {
        shape.name = ShapeName::Rollouts;
    }
}

pub(crate) fn mark_unrecorded(run: &mut SavedRun) {
    run.details.settings = [(UNRECORDED.to_owned(), flags(run))].into();
}

/// Gives each marked run the settings of a newer run with the same parameters and flags.
pub(crate) fn infer_settings(runs: &mut [SavedRun]) {
    let (old, new): (Vec<_>, Vec<_>) =
        runs.iter_mut().partition(|run| run.details.settings.contains_key(UNRECORDED));
    let later_options = fields(&Variation::default());
    for old in old {
        let is_alike = |new: &SavedRun| {
            let settings = &new.details.settings;
            let is_unknown = |name: &&str| {
                *name == UNRECORDED
                    || (settings.contains_key(*name) && !later_options.contains_key(*name))
            };
            let are_defaults = settings.is_empty() && flags(old) == json!([]);
            new.details.phase.is_none()
                && (are_defaults || flags(old) == flags(new))
                && differing(&of_run(old), &of_run(new)).iter().all(is_unknown)
        };
        if let Some(new) = new.iter().find(|new| is_alike(new)) {
            old.details.settings.clone_from(&new.details.settings);
        }
    }
}
