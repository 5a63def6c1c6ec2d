//! What a kind adds to the generic verbs. The modules in [`kinds`](crate::kinds) each define a [`Kind`].

use mainstay_json::Value;
use mainstay_machinery::clock::Now;
use mainstay_machinery::gates::{Feature, Gates};
use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::names::NameRule;
use mainstay_machinery::object::Object;
use mainstay_machinery::patch::apply::FieldFilter;
use mainstay_machinery::release::Release;
use mainstay_machinery::request::options::DeleteOptions;
use mainstay_machinery::status::FieldError;
use mainstay_machinery::{names, object};

use crate::immutable::Immutable;
use crate::table::Table;
use crate::validation::field_ref::Errors;
use crate::validation::ratchet;
use crate::{Features, convert, fields};

pub(crate) type Change = fn(&mut Object, &Features);

/// Takes the new object and the stored one.
pub(crate) type ChangeFrom = fn(&mut Object, &Object, &Features);

/// Also takes the time of the request.
pub(crate) type ChangeAt = fn(&mut Object, &Object, Now, &Features);

pub(crate) type Check = fn(&Object, &Features) -> Errors;

/// Takes the new object and the stored one.
pub(crate) type CheckChange = fn(&Object, &Object, &Features) -> Errors;

type Derive = fn(&Object) -> String;

/// Everything in which one kind differs from the others.
#[derive(Clone, Copy)]
pub struct Kind {
    pub group: &'static str,
    pub plural: &'static str,
    /// The one version that this describes, or empty for all others.
    pub version: &'static str,
    pub name_rule: NameRule,
    /// The rule that takes its place with a feature.
    pub gated_name_rule: Option<(Feature, NameRule)>,
    pub metadata_rules: MetadataRules,
    pub generation: Generation,
    /// Runs on every object that a client sends.
    pub defaults: Change,
    /// Runs on create and on update.
    pub validate: Check,
    /// The warnings about a valid object, given the stored one on update.
    pub warnings: fn(&Object, Option<&Object>, &Features) -> Vec<String>,
    pub create: Create,
    pub update: Update,
    pub status: Status,
    /// The subresources besides `status` that update the object.
    pub subresources: &'static [Subresource],
    /// The fields that a write to a subresource can own in `managedFields`, if not the usual ones.
    pub field_filter: fn(&str, &Features) -> Option<&'static FieldFilter>,
    pub delete: Delete,
    pub heartbeat: Heartbeat,
    pub storage: Storage,
    /// The field selectors whose value is not simply the text at their path.
    pub derived_fields: &'static [(&'static str, Derive)],
    /// The error for a field that is not one of its own field selectors, given the API version.
    pub unknown_field: fn(&str, &str) -> String,
    pub table: Table,
    /// Annotations that kube-apiserver converts to internal fields, so that partial metadata omits them.
    pub internal_annotations: &'static [&'static str],
    /// The warning in every response.
    pub deprecation: Option<&'static str>,
    /// The group that errors name, if it is not the kind's own.
    pub group_in_errors: Option<&'static str>,
    /// Validation may compile a schema or CEL expressions, which can take long.
    pub compiles: bool,
}

/// How `metadata.generation` is kept.
#[derive(Clone, Copy)]
pub struct Generation {
    /// A new object has generation 1. Otherwise it has none.
    pub starts_at_one: bool,
    pub increment: Increment,
    /// Metadata fields whose changes count like those of the spec.
    pub metadata: &'static [&'static str],
    /// Without this feature, the kind has no generation.
    pub feature: Option<Feature>,
}

/// When an update is compared with the stored object, to increment the generation if the spec changed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Increment {
    Never,
    /// Fields that [`Update::prepare`] drops count all the same.
    BeforePrepare,
    AfterPrepare,
}

#[derive(Clone, Copy)]
pub struct Create {
    /// Sets the server-owned fields, after mutating admission.
    pub prepare: Change,
    /// Runs after `prepare`, with the time of the request. Returns warnings.
    pub finish: fn(&mut Object, Now) -> Vec<String>,
    /// Runs after [`Kind::validate`].
    pub validate: Check,
    pub namespace_label: fn(&Object) -> Option<RequiredLabel>,
    /// The `status` that the client sent is kept.
    pub keeps_status: bool,
}

/// A label that the object's namespace must have with the value `true`.
pub struct RequiredLabel {
    pub name: &'static str,
    /// The error if it does not.
    pub error: FieldError,
}

/// An update of the main resource.
#[derive(Clone, Copy)]
pub struct Update {
    /// Restores the fields that an update cannot change, and updates derived fields.
    pub prepare: ChangeFrom,
    pub validate: CheckChange,
    /// Checked after `validate`.
    pub immutable: &'static [Immutable],
    /// The errors of `validate` and `immutable` are listed before those of [`Kind::validate`].
    pub errors_first: bool,
    /// A PUT to a name that does not exist creates the object.
    pub creates: bool,
    /// A PUT without `resourceVersion` is refused.
    pub needs_version: bool,
    /// The first update writes even if it changes nothing, because kube-apiserver stores a new
    /// object without some of the defaults that it applies on read.
    pub first_writes: bool,
}

/// An update through `status`.
#[derive(Clone, Copy)]
pub struct Status {
    pub prepare: ChangeFrom,
    /// Sets timestamps, after `prepare`.
    pub stamp: fn(&mut Object, &Object, Now),
    pub validate: CheckChange,
    pub namespace_label: fn(&Object, &Object) -> Option<RequiredLabel>,
    pub warnings: fn(&Object) -> Vec<String>,
    pub protected: Protected,
    /// No default outside the spec depends on it, so a status write can skip the spec's defaults.
    pub skips_spec: bool,
    /// Only the generic rules apply to the metadata, not [`Kind::metadata_rules`].
    pub skips_metadata_rules: bool,
    /// Without this feature, a write to the main resource also writes the status.
    pub separated_by: Option<Feature>,
}

/// The metadata that a status write leaves as it is.
#[derive(Clone, Copy)]
pub enum Protected {
    Nothing,
    Labels,
    Owners,
    /// Labels, annotations, finalizers and owner references.
    UserMetadata,
    /// Also `generateName` and the fields of a deletion.
    Everything,
}

#[derive(Clone, Copy)]
pub struct Subresource {
    pub name: &'static str,
    /// It changes only the status and the metadata. Otherwise it cannot change the status.
    pub writes_status: bool,
    /// Restores the fields that it cannot change.
    pub prepare: ChangeAt,
    pub validate: CheckChange,
}

#[derive(Clone, Copy)]
pub struct Delete {
    /// The reason of a conflict, if the kind words a failed precondition in its own way.
    pub failed_precondition: fn(&Object, &DeleteOptions) -> Option<String>,
    /// What the first deletion stores, if it never removes the object.
    pub mark: Option<fn(&Object, &DeleteOptions, Now) -> Object>,
    /// Whether something besides `metadata.finalizers` keeps a marked object.
    pub blocks_removal: fn(&Object) -> bool,
    /// The grace period, given the requested one. `None` if the kind has no graceful deletion.
    pub grace_seconds: fn(&Object, Option<i64>) -> Option<i64>,
    /// The default propagation policy is `Orphan`.
    pub orphans: bool,
    /// The warning for a deletion that names no propagation policy.
    pub policy_warning: Option<&'static str>,
    /// The response is the object instead of a `Status`.
    pub returns_object: bool,
}

/// Fields that validation ignores. A write of only these takes the heartbeat fast path.
#[derive(Clone, Copy)]
pub struct Heartbeat {
    /// Strings and timestamps of an update, as field and member (`*` for any member).
    pub renewed: &'static [[&'static str; 2]],
    /// Timestamps in the `status.conditions` of a status patch. It cannot be combined with the others,
    /// because a validated status implies nothing about the rest of the object.
    pub conditions: &'static [&'static str],
    /// Top-level counts and timestamps of a patch.
    pub repeated: &'static [&'static str],
}

#[derive(Clone, Copy)]
pub struct Storage {
    /// Converts the fields that differ, from the first API version to the second.
    pub convert: fn(&mut Object, &str, &str),
    /// Reads kube-apiserver's storage version. A kind that has this is stored as it is served.
    pub upgrade: Option<fn(&mut Object)>,
    /// kube-apiserver stores the kind as JSON, not as protobuf, after this conversion.
    pub upstream_json: Option<fn(&mut Object)>,
    /// Fills in what an older kube-apiserver did not store, given the cluster's first IP family.
    pub complete: fn(&mut Object, &'static str),
    /// Objects have a TTL, and cannot own others.
    pub expires: bool,
    pub placeholder: Option<Placeholder>,
    /// The gates that add defaults. While one is on, stored objects get the defaults whenever they are read.
    /// A test fails if a kind has such a default and names no gate that is on with it.
    pub gated_defaults: &'static [Feature],
}

/// A field that only some releases write when it is absent. The schema table has one way for all.
#[derive(Clone, Copy)]
pub struct Placeholder {
    pub is_written: fn(Release) -> bool,
    /// The top-level struct that has the field, if any.
    pub owner: Option<&'static str>,
    pub field: &'static str,
    pub value: fn() -> Value,
}

impl Kind {
    /// A kind with no rules of its own.
    pub const fn new(group: &'static str, plural: &'static str) -> Kind {
        Kind {
            group,
            plural,
            version: "",
            name_rule: names::dns_subdomain,
            gated_name_rule: None,
            metadata_rules: MetadataRules::Strict,
            generation: Generation::NONE,
            defaults: |_, _| {},
            validate: |_, _| Vec::new(),
            warnings: |_, _, _| Vec::new(),
            create: Create::DEFAULT,
            update: Update::DEFAULT,
            status: Status::DEFAULT,
            subresources: &[],
            field_filter: |_, _| None,
            delete: Delete::DEFAULT,
            heartbeat: Heartbeat::DEFAULT,
            storage: Storage::DEFAULT,
            derived_fields: &[],
            unknown_field: |field, _| format!("field label not supported: {field}"),
            table: Table::DEFAULT,
            internal_annotations: &[],
            deprecation: None,
            group_in_errors: None,
            compiles: false,
        }
    }

    pub fn name_rule_with(&self, features: &Features) -> NameRule {
        let gated = self.gated_name_rule.filter(|(feature, _)| features.has(*feature));
        gated.map_or(self.name_rule, |(_, rule)| rule)
    }

    pub(crate) fn subresource(&self, name: &str) -> Option<&Subresource> {
        self.subresources.iter().find(|subresource| subresource.name == name)
    }

    /// Whether a write to this subresource changes only the status and the metadata.
    #[inline]
    pub fn writes_status(&self, subresource: &str) -> bool {
        subresource == "status"
            || self.subresource(subresource).is_some_and(|own| own.writes_status)
    }

    /// Whether writes to this subresource can take the heartbeat fast path.
    #[inline]
    pub fn has_heartbeats(&self, subresource: &str) -> bool {
        match subresource {
            "" => !self.heartbeat.renewed.is_empty() || !self.heartbeat.repeated.is_empty(),
            "status" => !self.heartbeat.conditions.is_empty(),
            _ => false,
        }
    }

    /// Prepares an update through a subresource. One without rules of its own counts as the main resource.
    pub fn prepare_update(
        &self,
        subresource: &str,
        new: &mut Object,
        old: &Object,
        now: Now,
        features: &Features,
    ) {
        if subresource == "status" {
            (self.status.prepare)(new, old, features);
            (self.status.stamp)(new, old, now);
        } else if let Some(own) = self.subresource(subresource) {
            (own.prepare)(new, old, now, features);
        } else {
            (self.update.prepare)(new, old, features);
        }
    }

    /// Validates what [`prepare_update`](Self::prepare_update) prepared, apart from the metadata.
    pub fn validate_update(
        &self,
        subresource: &str,
        new: &Object,
        old: &Object,
        features: &Features,
    ) -> Errors {
        if subresource == "status" {
            return (self.status.validate)(new, old, features);
        }
        if let Some(own) = self.subresource(subresource) {
            return (own.validate)(new, old, features);
        }
        let mut change = (self.update.validate)(new, old, features);
        change.extend(
            self.update.immutable.iter().filter_map(|field| field.check(new, old, features)),
        );
        let mut state = (self.validate)(new, features);
        ratchet::ratchet(&mut state, || (self.validate)(old, features));
        ratchet::ratchet(&mut change, || (self.update.validate)(old, old, features));
        let (mut errors, later) =
            if self.update.errors_first { (change, state) } else { (state, change) };
        errors.extend(later);
        ratchet::waive_fields_in_use(&mut errors, old);
        ratchet::waive_capability_in_use(&mut errors, old, features);
        errors
    }

    /// Converts an object from one API version to another, which may lack some of its fields.
    pub fn convert(&self, object: &mut Object, from: &str, to: &str) {
        (self.storage.convert)(object, from, to);
        convert::prune(object, to);
        convert::relabel(object, from, to);
    }

    /// The value that a field selector compares; empty if the field is not set.
    pub fn field_value(&self, object: &Object, field: &str) -> String {
        match self.derived_fields.iter().find(|(name, _)| *name == field) {
            Some((_, derive)) => derive(object),
            None => fields::text(object::at(object, &field.split('.').collect::<Vec<_>>())),
        }
    }

    /// Whether a field's value is simply the text at its path.
    #[inline]
    pub fn is_plain_field(&self, field: &str) -> bool {
        self.derived_fields.iter().all(|(name, _)| *name != field)
    }
}

impl Generation {
    pub(crate) const NONE: Generation = Generation {
        starts_at_one: false,
        increment: Increment::Never,
        metadata: &[],
        feature: None,
    };
    /// Counts the changes of the spec.
    pub const OF_SPEC: Generation = Generation {
        starts_at_one: true,
        increment: Increment::AfterPrepare,
        metadata: &[],
        feature: None,
    };

    /// The rules on a server with these gates.
    #[inline]
    pub fn with(&self, gates: &Gates) -> &Generation {
        if self.feature.is_none_or(|feature| gates.has(feature)) { self } else { &Generation::NONE }
    }
}

impl Create {
    pub const DEFAULT: Create = Create {
        prepare: |_, _| {},
        finish: |_, _| Vec::new(),
        validate: |_, _| Vec::new(),
        namespace_label: |_| None,
        keeps_status: false,
    };
}

impl Update {
    pub const DEFAULT: Update = Update {
        prepare: |_, _, _| {},
        validate: |_, _, _| Vec::new(),
        immutable: &[],
        errors_first: false,
        creates: false,
        needs_version: false,
        first_writes: false,
    };
}

impl Status {
    pub const DEFAULT: Status = Status {
        prepare: |_, _, _| {},
        stamp: |_, _, _| {},
        validate: |_, _, _| Vec::new(),
        namespace_label: |_, _| None,
        warnings: |_| Vec::new(),
        protected: Protected::Nothing,
        skips_spec: false,
        skips_metadata_rules: false,
        separated_by: None,
    };
}

impl Delete {
    pub const DEFAULT: Delete = Delete {
        failed_precondition: |_, _| None,
        mark: None,
        blocks_removal: |_| false,
        grace_seconds: |_, _| None,
        orphans: false,
        policy_warning: None,
        returns_object: false,
    };
}

impl Heartbeat {
    pub(crate) const DEFAULT: Heartbeat =
        Heartbeat { renewed: &[], conditions: &[], repeated: &[] };
}

impl Storage {
    /// Whether a stored object may lack defaults, because it was written before a gate was on.
    pub fn may_lack_defaults(&self, features: &Features) -> bool {
        self.gated_defaults.iter().any(|gate| features.has(*gate))
    }

    pub const DEFAULT: Storage = Storage {
        convert: |_, _, _| {},
        upgrade: None,
        upstream_json: None,
        complete: |_, _| {},
        expires: false,
        placeholder: None,
        gated_defaults: &[],
    };
}
