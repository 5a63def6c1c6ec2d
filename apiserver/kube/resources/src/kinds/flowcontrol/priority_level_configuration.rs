//! PriorityLevelConfigurations.

use mainstay_json::Value;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::{mandatory, validate_status};
use crate::Features;
use crate::changes::REQUIRED_LEVEL_TYPES;
use crate::kind::{Generation, Kind, Protected, Status};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::common;
use crate::validation::field_ref::{Errors, FieldRef};

pub(crate) static KIND: Kind = Kind {
    generation: Generation::OF_SPEC,
    defaults,
    validate,
    status: Status {
        validate: |new, _, _| validate_status(new),
        protected: Protected::Everything,
        ..Status::DEFAULT
    },
    table: Table::of(COLUMNS),
    ..Kind::new("flowcontrol.apiserver.k8s.io", "prioritylevelconfigurations")
};

const MAX_QUEUES: i64 = 10_000_000;
/// The most hash bits that shuffle sharding may consume.
const MAX_HASH_BITS: u32 = 60;
const AMOUNT: &str = "must be a non-negative integer";
#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Type", Cell::Text(&["spec", "type"], "")).like("io.k8s.api.flowcontrol.v1.PriorityLevelConfigurationSpec", "type"),
    Column::string("NominalConcurrencyShares", Cell::Value(&["spec", "limited", "nominalConcurrencyShares"], "<none>")).like("io.k8s.api.flowcontrol.v1.LimitedPriorityLevelConfiguration", "nominalConcurrencyShares"),
    Column::string("Queues", Cell::Value(&["spec", "limited", "limitResponse", "queuing", "queues"], "<none>")).like("io.k8s.api.flowcontrol.v1.QueuingConfiguration", "queues"),
    Column::string("HandSize", Cell::Value(&["spec", "limited", "limitResponse", "queuing", "handSize"], "<none>")).like("io.k8s.api.flowcontrol.v1.QueuingConfiguration", "handSize"),
    Column::string("QueueLengthLimit", Cell::Value(&["spec", "limited", "limitResponse", "queuing", "queueLengthLimit"], "<none>")).like("io.k8s.api.flowcontrol.v1.QueuingConfiguration", "queueLengthLimit"),
    AGE,
];

fn defaults(level: &mut Object, _: &Features) {
    let spec = object::map_mut(level, "spec");
    if let Some(Value::Object(exempt)) = spec.get_mut("exempt") {
        object::default(exempt, "nominalConcurrencyShares", 0);
        object::default(exempt, "lendablePercent", 0);
    }
    let Some(Value::Object(limited)) = spec.get_mut("limited") else { return };
    object::default(limited, "nominalConcurrencyShares", 30);
    object::default(limited, "lendablePercent", 0);
    let Some(Value::Object(response)) = limited.get_mut("limitResponse") else { return };
    if let Some(Value::Object(queuing)) = response.get_mut("queuing") {
        for (field, value) in [("queues", 64), ("handSize", 8), ("queueLengthLimit", 50)] {
            if object::integer_at(queuing, &[field]) == 0 {
                queuing.insert(field, value.into());
            }
        }
    }
}

pub(crate) fn validate(level: &Object, features: &Features) -> Errors {
    let mut errors = Errors::new();
    let spec = FieldRef::of(level, "spec");
    let kind = spec.child("type");
    let limited = spec.child("limited");
    let exempt = spec.child("exempt");
    if (object::name(level) == "exempt") != (kind.text() == "Exempt") {
        let detail = "must be 'Exempt' if and only if `name` is 'exempt'";
        errors.push(kind.invalid_text(detail));
    }
    match kind.text() {
        "Exempt" => {
            if limited.is_set() {
                errors.push(limited.forbidden("must be nil if the type is not Limited"));
            }
            shares(&exempt, &mut errors);
            lendable(&exempt, &mut errors);
        }
        "Limited" => {
            if exempt.is_set() {
                errors.push(exempt.forbidden("must be nil if the type is Limited"));
            }
            if limited.is_set() {
                limits(&limited, &mut errors, features)
            } else {
                errors.push(limited.required("must not be empty when type is Limited"))
            }
        }
        "" if features.includes(REQUIRED_LEVEL_TYPES) => errors.push(kind.required("")),
        _ => errors.push(kind.unsupported(&["Exempt", "Limited"])),
    }
    mandatory::level(level, &mut errors);
    errors
}

fn shares(field: &FieldRef<'_>, errors: &mut Errors) {
    let shares = field.child("nominalConcurrencyShares");
    if shares.number_or_zero() < 0 {
        errors.push(shares.invalid(AMOUNT));
    }
}

fn lendable(field: &FieldRef<'_>, errors: &mut Errors) {
    common::within(&field.child("lendablePercent"), 0, 100, errors);
}

fn limits(field: &FieldRef<'_>, errors: &mut Errors, features: &Features) {
    shares(field, errors);
    let response = field.child("limitResponse");
    let kind = response.child("type");
    let queuing = response.child("queuing");
    match kind.text() {
        "Reject" if queuing.is_set() => {
            let detail = "must be nil if limited.limitResponse.type is not Limited";
            errors.push(queuing.forbidden(detail));
        }
        "Reject" => {}
        "Queue" if !queuing.is_set() => {
            let detail = "must not be empty if limited.limitResponse.type is Limited";
            errors.push(queuing.required(detail));
        }
        "Queue" => queues(&queuing, errors),
        "" if features.includes(REQUIRED_LEVEL_TYPES) => errors.push(kind.required("")),
        _ => errors.push(kind.unsupported(&["Queue", "Reject"])),
    }
    lendable(field, errors);
    let borrowing = field.child("borrowingLimitPercent");
    if borrowing.number_or_zero() < 0 {
        errors.push(borrowing.invalid("if specified, must be a non-negative integer"));
    }
}

fn queues(field: &FieldRef<'_>, errors: &mut Errors) {
    let [length, queues, hand] =
        ["queueLengthLimit", "queues", "handSize"].map(|name| field.child(name));
    if length.number_or_zero() <= 0 {
        errors.push(length.invalid_number("must be positive"));
    }
    let count = queues.number_or_zero();
    let size = hand.number_or_zero();
    if count <= 0 {
        errors.push(queues.invalid_number("must be positive"));
    } else if count > MAX_QUEUES {
        errors.push(queues.invalid(format!("must not be greater than {MAX_QUEUES}")));
    }
    if size <= 0 {
        errors.push(hand.invalid_number("must be positive"));
    } else if size > count {
        errors.push(hand.invalid(format!("should not be greater than queues ({count})")));
    } else if entropy_bits(count, size) > MAX_HASH_BITS {
        let detail = format!(
            "required entropy bits of deckSize {count} and handSize {size} should not be greater than {MAX_HASH_BITS}"
        );
        errors.push(hand.invalid(detail));
    }
}

/// The entropy, in bits, of an ordered choice of `hand` queues out of `deck`.
fn entropy_bits(deck: i64, hand: i64) -> u32 {
    // More than 64 draws exceed the limit in any case.
    let bits: f64 = (0..hand.min(64)).map(|drawn| ((deck - drawn) as f64).log2()).sum();
    bits.ceil() as u32
}
