//! Validation of a Job's status: the consistency of its counts, times and conditions.

use std::collections::HashSet;

use mainstay_machinery::clock::parse_time;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::{FieldError, quoted};

use crate::Features;
use crate::changes;
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

/// Whether the condition of this type is true.
pub(crate) fn is_true(status: &FieldRef<'_>, kind: &str) -> bool {
    let conditions = status.child("conditions").items();
    conditions
        .iter()
        .any(|one| one.child("type").text() == kind && one.child("status").text() == "True")
}

/// An old or new status, with its terminal conditions.
struct State<'a> {
    status: FieldRef<'a>,
    complete: bool,
    failed: bool,
    to_fail: bool,
    succeeded: bool,
}

impl<'a> State<'a> {
    fn of(job: &'a Object) -> State<'a> {
        let status = FieldRef::of(job, "status");
        let has = |kind| is_true(&status, kind);
        let complete = has("Complete");
        let failed = has("Failed");
        let to_fail = has("FailureTarget");
        let succeeded = has("SuccessCriteriaMet");
        State { status, complete, failed, to_fail, succeeded }
    }

    fn is_finished(&self) -> bool {
        self.complete || self.failed
    }

    fn number(&self, field: &str) -> i64 {
        self.status.child(field).number_or_zero()
    }
}

/// Validates a status update. Most rules apply only to fields that change, so an older status that
/// breaks them can stay.
pub(crate) fn change(new: &Object, old: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let now = State::of(new);
    let before = State::of(old);
    let spec = FieldRef::of(new, "spec");
    for field in ["active", "succeeded", "failed", "ready", "terminating"] {
        common::non_negative(&now.status.child(field), &mut errors);
    }
    uncounted(&now.status, &mut errors);
    let changed = |field: &str| {
        let now = now.status.child(field);
        let before = before.status.child(field);
        !object::same(Some(now.value()), Some(before.value()))
    };
    terminal_conditions(&now, &before, &changed, &mut errors);
    finished(&now, &before, &spec, &changed, &mut errors);
    indexes(&now, &spec, &changed, &mut errors);
    remaining(&now, &before, &changed, &mut errors);
    conditions(&now, &spec, &mut errors);
    monotonic(&now, &before, &spec, &changed, &mut errors, features);
    errors
}

fn refuse(status: &FieldRef<'_>, field: &str, detail: &str, errors: &mut Errors) {
    errors.push(FieldError::invalid_without_value(status.child(field).path(), detail));
}

fn uncounted(status: &FieldRef<'_>, errors: &mut Errors) {
    let mut seen: HashSet<&str> = HashSet::new();
    for list in ["succeeded", "failed"] {
        for uid in status.descend(&["uncountedTerminatedPods", list]).items() {
            if uid.is_empty() {
                errors.push(uid.invalid("must not be empty"));
            } else if seen.contains(&uid.text()) {
                errors.push(uid.duplicate());
            }
            seen.insert(uid.text());
        }
    }
}

/// Validates the terminal conditions and the completion time.
fn terminal_conditions(
    now: &State<'_>,
    before: &State<'_>,
    changed: &dyn Fn(&str) -> bool,
    errors: &mut Errors,
) {
    let status = &now.status;
    let complete_changed = now.complete != before.complete;
    if (complete_changed || now.failed != before.failed) && now.complete && now.failed {
        refuse(status, "conditions", "cannot set Complete=True and Failed=true conditions", errors);
    }
    if (complete_changed || now.to_fail != before.to_fail) && now.complete && now.to_fail {
        let detail = "cannot set Complete=True and FailureTarget=true conditions";
        refuse(status, "conditions", detail, errors);
    }
    let start = status.child("startTime");
    let end = status.child("completionTime");
    let end_changed = changed("completionTime");
    if (complete_changed || end_changed) && end.is_set() && !now.complete {
        errors.push(
            end.invalid("cannot set completionTime when there is no Complete=True condition"),
        );
    }
    if (complete_changed || end_changed) && !end.is_set() && now.complete {
        errors.push(end.required("completionTime is required for Complete jobs"));
    }
    if (changed("startTime") || end_changed)
        && let (Some(started), Some(ended)) = (parse_time(start.text()), parse_time(end.text()))
        && ended < started
    {
        errors.push(end.invalid("must be equal to or after `startTime`"));
    }
    if (now.failed != before.failed || changed("failedIndexes")) && now.failed && !now.to_fail {
        let detail = "cannot set Failed=True condition without the FailureTarget=true condition";
        refuse(status, "conditions", detail, errors);
    }
    if (complete_changed || now.succeeded != before.succeeded) && now.complete && !now.succeeded {
        let detail =
            "cannot set Complete=True condition without the SuccessCriteriaMet=true condition";
        refuse(status, "conditions", detail, errors);
    }
}

/// Validates the status of a finished Job.
fn finished(
    now: &State<'_>,
    before: &State<'_>,
    spec: &FieldRef<'_>,
    changed: &dyn Fn(&str) -> bool,
    errors: &mut Errors,
) {
    if !now.is_finished() {
        return;
    }
    let status = &now.status;
    let finishes = !before.is_finished();
    if (finishes || changed("active")) && now.number("active") > 0 {
        errors.push(status.child("active").invalid("active>0 is invalid for finished job"));
    }
    let never_started =
        spec.child("suspend").is_true() && spec.child("completions").number() == Some(0);
    if (finishes || changed("startTime")) && !never_started && !status.child("startTime").is_set() {
        errors.push(status.child("startTime").required("startTime is required for finished job"));
    }
    let uncounted = status.child("uncountedTerminatedPods");
    let is_empty = uncounted.child("failed").is_empty() && uncounted.child("succeeded").is_empty();
    if (finishes || changed("uncountedTerminatedPods")) && !is_empty {
        let detail = "must be empty for finished job";
        errors.push(uncounted.invalid_struct("batch.UncountedTerminatedPods", detail));
    }
}

fn indexes(
    now: &State<'_>,
    spec: &FieldRef<'_>,
    changed: &dyn Fn(&str) -> bool,
    errors: &mut Errors,
) {
    let completed = now.status.child("completedIndexes");
    let failed = now.status.child("failedIndexes");
    let completions = spec.child("completions");
    let per_index = spec.child("backoffLimitPerIndex").is_set();
    let count = completions.number_or_zero();
    for (field, counts) in [(&completed, true), (&failed, per_index && failed.is_set())] {
        let name = field.path().rsplit('.').next().unwrap_or("");
        if changed(name)
            && completions.is_set()
            && counts
            && let Err(detail) = count_indexes(field.text(), count)
        {
            errors.push(field.invalid_text(format!("error parsing {name}: {detail}")));
        }
    }
    let is_indexed = spec.child("completionMode").text() == "Indexed";
    if changed("completedIndexes") && !completed.is_empty() && !is_indexed {
        let detail = "cannot set non-empty completedIndexes when non-indexed completion mode";
        errors.push(completed.invalid(detail));
    }
    if changed("failedIndexes") && !per_index && failed.is_set() {
        let detail = "cannot set non-null failedIndexes when backoffLimitPerIndex is null";
        errors.push(failed.invalid(detail));
    }
    if (changed("failedIndexes") || changed("completedIndexes"))
        && completions.is_set()
        && failed.is_set()
        && let Some(index) = overlap(completed.text(), failed.text(), count)
    {
        let detail = format!("failedIndexes and completedIndexes overlap at index: {index}");
        errors.push(failed.invalid(detail));
    }
}

fn remaining(
    now: &State<'_>,
    before: &State<'_>,
    changed: &dyn Fn(&str) -> bool,
    errors: &mut Errors,
) {
    let finishes = now.is_finished() != before.is_finished();
    if (finishes || changed("terminating")) && now.is_finished() && now.number("terminating") > 0 {
        let detail = "terminating>0 is invalid for finished job";
        errors.push(now.status.child("terminating").invalid(detail));
    }
    let has_more_ready =
        now.status.child("ready").is_set() && now.number("ready") > now.number("active");
    if (changed("ready") || changed("active")) && has_more_ready {
        let detail = "cannot set more ready pods than active";
        errors.push(now.status.child("ready").invalid(detail));
    }
}

fn conditions(now: &State<'_>, spec: &FieldRef<'_>, errors: &mut Errors) {
    let mut refuse = |detail: &str| refuse(&now.status, "conditions", detail, errors);
    if now.succeeded && now.failed {
        refuse("cannot set SuccessCriteriaMet=True and Failed=true conditions");
    }
    if now.succeeded && now.to_fail {
        refuse("cannot set SuccessCriteriaMet=True and FailureTarget=true conditions");
    }
    if spec.child("successPolicy").is_set() && !now.succeeded && now.complete {
        refuse(
            "cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True",
        );
    }
}

/// Validates the fields that can only advance.
fn monotonic(
    now: &State<'_>,
    before: &State<'_>,
    spec: &FieldRef<'_>,
    changed: &dyn Fn(&str) -> bool,
    errors: &mut Errors,
    features: &Features,
) {
    let status = &now.status;
    for (name, was, is) in [
        ("Failed", before.failed, now.failed),
        ("Complete", before.complete, now.complete),
        ("FailureTarget", before.to_fail, now.to_fail),
    ] {
        if was && !is {
            let detail = format!("cannot disable the terminal {name}=True condition");
            refuse(status, "conditions", &detail, errors);
        }
    }
    let same_size = spec.child("completions").number() == spec.child("parallelism").number();
    let elastic = spec.child("completionMode").text() == "Indexed" && same_size;
    for (field, counts) in [("failed", true), ("succeeded", !elastic)] {
        if counts && now.number(field) < before.number(field) {
            let detail = format!("cannot decrease the {field} counter");
            errors.push(status.child(field).invalid_number(detail));
        }
    }
    let end = status.child("completionTime");
    let old_end = before.status.child("completionTime");
    if end.is_set() && old_end.is_set() && end.value() != old_end.value() {
        errors.push(end.invalid(common::IMMUTABLE));
    }
    let suspended = status.child("conditions").items().into_iter();
    let suspensions = suspended.filter(|one| one.child("type").text() == "Suspended");
    let resumes = is_true(&before.status, "Suspended")
        && suspensions.into_iter().any(|one| one.child("status").text() == "False");
    let started = before.status.child("startTime").is_set();
    if changed("startTime") && started && !resumes && !spec.child("suspend").is_true() {
        let detail = "field is immutable for unsuspended job once set";
        errors.push(if features.includes(changes::DECLARATIVE_ERRORS) {
            status.child("startTime").invalid(detail)
        } else {
            status.child("startTime").required("startTime cannot be removed for unsuspended job")
        });
    }
    if before.succeeded && !now.succeeded {
        let detail = "cannot disable the SuccessCriteriaMet=True condition";
        refuse(status, "conditions", detail, errors);
    }
    if before.complete && !before.succeeded && now.succeeded {
        let detail =
            "cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions";
        refuse(status, "conditions", detail, errors);
    }
}

/// Counts the indexes in a list such as `1,3-5`. Each must be below `completions`.
pub(crate) fn count_indexes(text: &str, completions: i64) -> Result<i64, String> {
    let mut total = 0;
    let mut last: Option<i64> = None;
    for part in text.split(',').filter(|_| !text.is_empty()) {
        let (first, end) = interval(part, completions)?;
        if let Some(last) = last.filter(|last| *last >= first) {
            return Err(format!("non-increasing order, previous: {last}, current: {first}"));
        }
        total += end - first + 1;
        last = Some(end);
    }
    Ok(total)
}

fn interval(text: &str, completions: i64) -> Result<(i64, i64), String> {
    let limits: Vec<&str> = text.split('-').collect();
    if limits.len() > 2 {
        return Err(format!(
            "the fragment {} violates the requirement that an index interval can have at most two parts separated by '-'",
            quoted(text)
        ));
    }
    let index = |text: &str| match text.parse::<i64>() {
        Err(_) => Err(format!("cannot convert string to integer for index: {}", quoted(text))),
        Ok(index) if index >= completions => Err(format!("too large index: {}", quoted(text))),
        Ok(index) => Ok(index),
    };
    let first = index(limits[0])?;
    let Some(end) = limits.get(1) else { return Ok((first, first)) };
    match index(end)? {
        end if first >= end => {
            Err(format!("non-increasing order, previous: {first}, current: {end}"))
        }
        end => Ok((first, end)),
    }
}

/// The first index in both lists. Invalid intervals are ignored.
fn overlap(completed: &str, failed: &str, completions: i64) -> Option<i64> {
    let parts = |text: &str| -> Vec<(i64, i64)> {
        text.split(',').filter_map(|part| interval(part, completions).ok()).collect()
    };
    let failed = parts(failed);
    let shared = |(start, end): (i64, i64)| {
        let common = failed.iter().filter(move |own| start <= own.1 && own.0 <= end);
        common.map(move |own| own.0.max(start)).collect::<Vec<_>>()
    };
    parts(completed).into_iter().flat_map(shared).min()
}

#[cfg(test)]
mod tests {
    use mainstay_json::{Value, json};
    use mainstay_machinery::object::into_object;

    use super::*;

    fn fields(old: Value, new: Value) -> Vec<String> {
        let job = |status: Value| {
            into_object(json!({"spec": {"completions": 1, "parallelism": 1}, "status": status}))
        };
        change(&job(new), &job(old), &Features::default())
            .into_iter()
            .map(|error| error.field)
            .collect()
    }

    #[test]
    fn indexes_are_counted() {
        for (text, expected) in [
            ("", Ok(0)),
            ("0,2-4", Ok(4)),
            ("2,1", Err("non-increasing order, previous: 2, current: 1")),
            ("5", Err("too large index: \"5\"")),
            ("a", Err("cannot convert string to integer for index: \"a\"")),
        ] {
            assert_eq!(count_indexes(text, 5), expected.map_err(str::to_owned), "{text}");
        }
        assert_eq!(overlap("0-2", "2,4", 5), Some(2));
        assert_eq!(overlap("0,1", "2,4", 5), None);
    }

    #[test]
    fn status_fields_must_be_consistent() {
        let condition = |kind: &str| json!({"type": kind, "status": "True"});
        let ended = json!({
            "startTime": "2024-01-01T00:00:00Z", "completionTime": "2024-01-01T00:00:01Z",
            "conditions": [condition("SuccessCriteriaMet"), condition("Complete")], "succeeded": 1,
        });
        assert!(fields(json!({"startTime": "2024-01-01T00:00:00Z"}), ended.clone()).is_empty());
        for (old, new, expected) in [
            (
                json!({}),
                json!({"conditions": [condition("Complete")]}),
                &["status.completionTime", "status.conditions", "status.startTime"][..],
            ),
            (json!({}), json!({"ready": 1}), &["status.ready"]),
            (json!({"failed": 2}), json!({"failed": 1}), &["status.failed"]),
        ] {
            assert_eq!(fields(old, new.clone()), expected, "{new}");
        }
        assert!(fields(ended, json!({})).contains(&"status.conditions".to_owned()));
    }
}
