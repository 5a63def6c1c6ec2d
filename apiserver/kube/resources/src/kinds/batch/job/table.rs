//! The table of Jobs.

use mainstay_json::Value;
use mainstay_machinery::clock::parse_time;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use crate::table::cells::condition;
use crate::table::{AGE, Cell, Column, NAME, RowCell, duration_text};

#[rustfmt::skip]
pub(super) const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Status", Cell::Computed(status)).about("Status of the job."),
    Column::string("Completions", Cell::Computed(completions)).like("io.k8s.api.batch.v1.JobStatus", "succeeded"),
    Column::string("Duration", Cell::Timed(duration)).about("Time required to complete the job."),
    AGE,
    Column::string("Containers", Cell::Each(&["spec", "template", "spec", "containers"], "name", "")).wide().about("Names of each container in the template."),
    Column::string("Images", Cell::Each(&["spec", "template", "spec", "containers"], "image", "")).wide().about("Images referenced by each container in the template."),
    Column::string("Selector", Cell::Selector(&["spec", "selector"], "<none>")).wide().like("io.k8s.api.batch.v1.JobSpec", "selector"),
];

/// The Job's status: the first of these states that applies.
fn status(object: &Object) -> Value {
    let holds = |kind: &str| {
        condition(object, kind).is_some_and(|one| object::text(one, "status") == "True")
    };
    let states = [
        (holds("Complete"), "Complete"),
        (holds("Failed"), "Failed"),
        (object::is_being_deleted(object), "Terminating"),
        (holds("Suspended"), "Suspended"),
        (holds("FailureTarget"), "FailureTarget"),
        (holds("SuccessCriteriaMet"), "SuccessCriteriaMet"),
    ];
    states.iter().find(|(holds, _)| *holds).map_or("Running", |(_, status)| *status).into()
}

fn completions(object: &Object) -> Value {
    let succeeded = object::integer_at(object, &["status", "succeeded"]);
    let completions = object::at(object, &["spec", "completions"]).and_then(Value::as_i64);
    let parallelism = object::integer_at(object, &["spec", "parallelism"]);
    match completions {
        Some(completions) => format!("{succeeded}/{completions}"),
        None if parallelism > 1 => format!("{succeeded}/1 of {parallelism}"),
        None => format!("{succeeded}/1"),
    }
    .into()
}

/// How long the job took, or has taken so far.
fn duration(object: &Object) -> RowCell {
    let time = |name: &str| parse_time(object::text_at(object, &["status", name]));
    match (time("startTime"), time("completionTime")) {
        (Some(start), Some(end)) => RowCell::Fixed(duration_text(end - start).into()),
        (Some(start), None) => RowCell::since(start),
        (None, _) => RowCell::Fixed("".into()),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn job_status() {
        let with = |kind: &str, status: &str| json!({"status": {"conditions": [{"type": kind, "status": status}]}});
        let mut terminating = with("Suspended", "True");
        terminating["metadata"] = json!({"deletionTimestamp": "2024-01-01T00:00:00Z"});
        for (job, expected) in [
            (json!({}), "Running"),
            (with("Complete", "True"), "Complete"),
            (with("Suspended", "False"), "Running"),
            (with("Suspended", "True"), "Suspended"),
            (with("SuccessCriteriaMet", "True"), "SuccessCriteriaMet"),
            (terminating, "Terminating"),
        ] {
            assert_eq!(status(&into_object(job)), expected);
        }
    }

    #[test]
    fn job_completions_and_duration() {
        for (job, expected) in [
            (json!({"spec": {"completions": 3}, "status": {"succeeded": 1}}), "1/3"),
            (json!({"spec": {"parallelism": 5}}), "0/1 of 5"),
            (json!({"spec": {"parallelism": 1}}), "0/1"),
        ] {
            assert_eq!(completions(&into_object(job)), expected);
        }
        let job = into_object(json!({"status": {"startTime": "2023-11-14T22:13:00Z"}}));
        assert_eq!(duration(&job).at(1_700_000_000), "20s");
        assert_eq!(duration(&Object::new()).at(0), "");
    }
}
