//! Validation of LeaseCandidates (KEP-4355).

use std::cmp::Ordering;

use mainstay_machinery::names;
use mainstay_machinery::object::Object;
use semver::Version;

use crate::rules::common;
use crate::rules::place::{Errors, Place};

const OLDEST: &str = "OldestEmulationVersion";

pub(super) fn candidate(object: &Object) -> Errors {
    let mut errors = Errors::new();
    let spec = Place::of(object, "spec");
    common::required(&spec.child("leaseName"), &mut errors);
    let (binary, emulated) = (spec.child("binaryVersion"), spec.child("emulationVersion"));
    let emulation = version(&emulated, &mut errors);
    common::required(&binary, &mut errors);
    let own = version(&binary, &mut errors);
    let is_older = own.cmp_precedence(&emulation) == Ordering::Less;
    if !binary.is_empty() && !emulated.is_empty() && is_older {
        errors.push(binary.invalid("must be greater than or equal to `emulationVersion`"));
    }
    let strategy = spec.child("strategy");
    common::required(&strategy, &mut errors);
    if strategy.text() == OLDEST && emulation == Version::new(0, 0, 0) {
        let why = "must be specified when `strategy` is 'OldestEmulationVersion'";
        errors.push(emulated.required(why));
    }
    if !strategy.is_empty() {
        // kube-apiserver repeats the field name in this path.
        let shown = strategy.called("spec.strategy.strategy");
        match strategy.text().contains('/') {
            true => common::named(&shown, names::qualified_name, &mut errors),
            false => common::listed(&shown, &[OLDEST], &mut errors),
        }
    }
    errors
}

pub(super) fn change(new: &Object, old: &Object) -> Errors {
    let mut errors = Errors::new();
    let [now, before] = [new, old].map(|object| Place::of(object, "spec").child("leaseName"));
    common::immutable(&now, &before, &mut errors);
    errors
}

/// Parses a semantic version. An empty or invalid one counts as 0.0.0.
fn version(place: &Place<'_>, errors: &mut Errors) -> Version {
    let nothing = Version::new(0, 0, 0);
    if place.is_empty() {
        return nothing;
    }
    Version::parse(place.text()).unwrap_or_else(|_| {
        errors.push(place.invalid("must be a valid semantic version"));
        nothing
    })
}
