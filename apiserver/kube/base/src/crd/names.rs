//! Name conflict detection among the CRDs of a group.

use super::approval::{self, State};
use std::collections::BTreeSet;

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::{Object, into_object};
use mainstay_resources::validation::field_ref::FieldRef;

use super::conditions::{condition, set_condition};
use super::rules::bad_ca_bundle;
use super::str_field;

/// Computes a CRD's accepted names and conditions, given the other CRDs of its group.
pub fn status(definition: &Object, others: &[&Object], now: &str) -> Object {
    let mut status = object::map(definition, "status").cloned().unwrap_or_default();
    let (accepted, conflict) = accepted_names(definition, others);
    let before = object::list(&status, "conditions").to_vec();
    let names = match &conflict {
        None => condition("NamesAccepted", true, "NoConflicts", "no conflicts found"),
        Some((reason, message)) => condition("NamesAccepted", false, reason, message),
    };
    let was_established =
        before.iter().any(|one| one["type"] == "Established" && one["status"] == "True");
    let established = match conflict {
        _ if was_established => None,
        None if bad_ca_bundle(&FieldRef::of(definition, "spec")).is_some() => {
            let message = "The conversion webhook CABundle is invalid";
            Some(condition("Established", false, "InvalidCABundle", message))
        }
        None => Some(condition(
            "Established",
            true,
            "InitialNamesAccepted",
            "the initial names have been accepted",
        )),
        Some(_) => {
            Some(condition("Established", false, "NotAccepted", "not all names are accepted"))
        }
    };
    let mut conditions = before;
    let approval = approval::state(definition).map(|(state, message)| {
        condition(approval::CONDITION, state == State::Approved, state.reason(), &message)
    });
    for new in [approval, Some(names), established].into_iter().flatten() {
        set_condition(&mut conditions, new, now);
    }
    status.insert("acceptedNames", Value::Object(accepted));
    status.insert("conditions", conditions.into());
    status
}

type Conflict = (&'static str, String);

/// The requested names that are free or already accepted, and the last conflict.
fn accepted_names(definition: &Object, others: &[&Object]) -> (Object, Option<Conflict>) {
    let mut resources = BTreeSet::new();
    let mut kinds = BTreeSet::new();
    for other in others {
        let names = object::at(other, &["status", "acceptedNames"]).unwrap_or(&Value::Null);
        resources.extend([str_field(names, "plural"), str_field(names, "singular")]);
        resources.extend(texts(names, "shortNames"));
        kinds.extend([str_field(names, "kind"), str_field(names, "listKind")]);
    }
    let empty = json!({});
    let requested = object::at(definition, &["spec", "names"]).unwrap_or(&empty);
    let own = object::at(definition, &["status", "acceptedNames"]).unwrap_or(&empty);
    let mut accepted = into_object(own.clone());
    let mut conflict = None;
    let mut accept = |field: &str, used: &BTreeSet<&str>, reason: &'static str| {
        let name = str_field(requested, field);
        if name != str_field(own, field) && used.contains(name) {
            conflict = Some((reason, format!("\"{name}\" is already in use")));
        } else if !name.is_empty() {
            accepted.insert(field, name.into());
        }
    };
    accept("plural", &resources, "PluralConflict");
    accept("singular", &resources, "SingularConflict");
    accept("kind", &kinds, "KindConflict");
    accept("listKind", &kinds, "ListKindConflict");
    let taken: Vec<String> = texts(requested, "shortNames")
        .filter(|name| resources.contains(name) && !texts(own, "shortNames").any(|o| o == *name))
        .map(|name| format!("\"{name}\" is already in use"))
        .collect();
    if taken.is_empty() {
        copy_list(requested, &mut accepted, "shortNames");
    } else if !conflict.as_ref().is_some_and(|(reason, _)| reason.ends_with("KindConflict")) {
        let message =
            if taken.len() == 1 { taken.concat() } else { format!("[{}]", taken.join(", ")) };
        conflict = Some(("ShortNamesConflict", message));
    }
    copy_list(requested, &mut accepted, "categories");
    (accepted, conflict)
}

fn texts<'a>(names: &'a Value, field: &str) -> impl Iterator<Item = &'a str> {
    names.get(field).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}

fn copy_list(from: &Value, to: &mut Object, field: &str) {
    match from.get(field).filter(|list| list.as_array().is_some_and(|list| !list.is_empty())) {
        Some(list) => to.insert(field, list.clone()),
        None => to.remove(field),
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    fn definition(plural: &str, singular: &str, kind: &str) -> Object {
        into_object(json!({"spec": {"group": "example.com", "names": {
            "plural": plural, "singular": singular, "kind": kind, "listKind": format!("{kind}List"),
        }}}))
    }

    #[test]
    fn names_are_given_once() {
        let mut first = definition("things", "thing", "Thing");
        let settled = status(&first, &[], "t1");
        assert_eq!(settled["acceptedNames"]["kind"], "Thing");
        assert_eq!(settled["conditions"][1]["reason"], "InitialNamesAccepted");
        first.insert("status", Value::Object(settled.clone()));
        assert_eq!(status(&first, &[], "t2"), settled, "nothing is new");

        let second = status(&definition("thingz", "thing", "Thing"), &[&first], "t2");
        assert_eq!(second["acceptedNames"], json!({"plural": "thingz"}));
        assert_eq!(second["conditions"][0]["reason"], "ListKindConflict");
        assert_eq!(second["conditions"][0]["message"], "\"ThingList\" is already in use");
        assert_eq!(second["conditions"][1]["reason"], "NotAccepted");
    }
}
