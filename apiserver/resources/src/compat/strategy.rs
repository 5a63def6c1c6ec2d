//! The released description of a kind, which is derived from its `Kind`.

use mainstay_machinery::metadata::MetadataRules;
use mainstay_machinery::names;
use mainstay_machinery::names::NameRule;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::FieldError;

use crate::Features;
use crate::kind::{Change, ChangeFrom, Check, CheckChange, Increment, Kind};
use crate::kinds::core::{namespace, pod};

/// Takes the subresource name, the new object and the stored one.
type ChangePart = fn(&str, &mut Object, &Object);

/// Takes the subresource name, the new object and the stored one.
type CheckPart = fn(&str, &Object, &Object) -> Vec<FieldError>;

/// How one resource differs from the generic create, update and delete logic.
#[derive(Clone)]
pub struct Strategy {
    /// Sets defaults. Runs on every object that a client sends.
    pub defaults: Change,
    /// Sets the server-owned fields of a new object, after mutating admission.
    pub prepare_create: Change,
    /// Restores the fields that an update cannot change, and updates derived fields.
    pub prepare_update: ChangeFrom,
    pub prepare_status_update: ChangeFrom,
    /// Restores the fields that a subresource other than `status` cannot change.
    pub prepare_subresource: ChangePart,
    pub validate: Check,
    /// Additional validation of new objects.
    pub validate_new: Check,
    pub validate_update: CheckChange,
    pub validate_status_update: CheckChange,
    /// Validates an update through a subresource other than `status`.
    pub validate_subresource: CheckPart,
    pub name_rule: NameRule,
    pub metadata_rules: MetadataRules,
    /// A PUT to a name that does not exist creates the object.
    pub create_on_update: bool,
    /// A PUT without `resourceVersion` overwrites the stored object.
    pub unconditional_update: bool,
    /// `metadata.generation` counts changes of the spec.
    pub generation: bool,
    /// A new object has no generation.
    pub generation_begins_unset: bool,
    /// The generation is always 1.
    pub generation_is_fixed: bool,
    /// Metadata fields whose changes also increment the generation.
    pub generation_counts: &'static [&'static str],
    /// Errors of `validate_update` are listed after those of `validate`.
    pub checks_change_last: bool,
    /// A deletion responds with the object instead of a `Status`.
    pub returns_deleted: bool,
    /// The default propagation policy is `Orphan`.
    pub orphans_by_default: bool,
    /// The first update writes even if it changes nothing, because kube-apiserver stores a new
    /// object without some of the defaults that it applies on read.
    pub first_update_writes: bool,
    /// A create keeps the `status` that the client sent.
    pub keeps_status_on_create: bool,
    /// An update of the main resource may change the status.
    pub whole_updates: bool,
    /// The deletion grace period in seconds, given the requested one. `None` if the resource has no
    /// graceful deletion.
    pub grace_seconds: fn(&Object, Option<i64>) -> Option<i64>,
    /// Strings and timestamps that validation ignores, as field and member (`*` for any member). An
    /// update of only these takes the heartbeat fast path.
    pub renewed: &'static [[&'static str; 2]],
    /// Timestamps in `status.conditions` that validation ignores. A status patch of only these
    /// takes the heartbeat fast path. It cannot be combined with `renewed` or `repeated`, because a
    /// validated status implies nothing about the rest of the object.
    pub renewed_conditions: &'static [&'static str],
    /// Top-level counts and timestamps that validation ignores. A patch of only these takes the
    /// heartbeat fast path.
    pub repeated: &'static [&'static str],
    /// Objects are stored with a TTL, like Events.
    pub expires: bool,
}

impl Default for Strategy {
    fn default() -> Strategy {
        Strategy {
            defaults: |_| {},
            prepare_create: |_| {},
            prepare_update: |_, _| {},
            prepare_status_update: |_, _| {},
            prepare_subresource: |_, _, _| {},
            validate: |_| Vec::new(),
            validate_new: |_| Vec::new(),
            validate_update: |_, _| Vec::new(),
            validate_status_update: |_, _| Vec::new(),
            validate_subresource: |_, _, _| Vec::new(),
            name_rule: names::dns_subdomain,
            metadata_rules: MetadataRules::Strict,
            create_on_update: false,
            unconditional_update: true,
            generation: false,
            generation_begins_unset: false,
            generation_is_fixed: false,
            generation_counts: &[],
            checks_change_last: false,
            returns_deleted: false,
            orphans_by_default: false,
            first_update_writes: false,
            keeps_status_on_create: false,
            whole_updates: false,
            grace_seconds: |_, _| None,
            renewed: &[],
            renewed_conditions: &[],
            repeated: &[],
            expires: false,
        }
    }
}

impl Strategy {
    /// Whether writes to this subresource can take the heartbeat fast path.
    pub fn has_heartbeats(&self, subresource: &str) -> bool {
        match subresource {
            "" => !self.renewed.is_empty() || !self.repeated.is_empty(),
            "status" => !self.renewed_conditions.is_empty(),
            _ => false,
        }
    }
}

impl From<&Kind> for Strategy {
    fn from(kind: &Kind) -> Strategy {
        let generation = kind.generation.with(&Features::of_caller().gates);
        let counts = generation.increment != Increment::Never;
        let mut strategy = Strategy {
            defaults: kind.defaults,
            prepare_create: kind.create.prepare,
            prepare_update: kind.update.prepare,
            prepare_status_update: kind.status.prepare,
            create_on_update: kind.update.creates,
            unconditional_update: !kind.update.needs_version,
            generation: counts || generation.starts_at_one,
            generation_begins_unset: counts && !generation.starts_at_one,
            generation_is_fixed: !counts && generation.starts_at_one,
            generation_counts: kind.generation.metadata,
            returns_deleted: kind.delete.returns_object,
            orphans_by_default: kind.delete.orphans,
            first_update_writes: kind.update.first_writes,
            keeps_status_on_create: kind.create.keeps_status,
            grace_seconds: kind.delete.grace_seconds,
            renewed: kind.heartbeat.renewed,
            renewed_conditions: kind.heartbeat.conditions,
            repeated: kind.heartbeat.repeated,
            expires: kind.storage.expires,
            ..Strategy::default()
        };
        if (kind.group, kind.plural) == ("", "pods") {
            strategy.prepare_subresource = pod::prepare_subresource;
        }
        set_validators(kind, &mut strategy);
        strategy
    }
}

pub(super) fn set_validators(kind: &Kind, strategy: &mut Strategy) {
    strategy.name_rule = kind.name_rule;
    strategy.metadata_rules = kind.metadata_rules;
    strategy.validate = kind.validate;
    strategy.validate_new = kind.create.validate;
    strategy.validate_update = kind.update.validate;
    strategy.validate_status_update = kind.status.validate;
    strategy.checks_change_last = !kind.update.errors_first;
    strategy.validate_subresource = match (kind.group, kind.plural) {
        ("", "pods") => |name, new, old| {
            let own = pod::KIND.subresource(name);
            own.map_or_else(Vec::new, |own| (own.validate)(new, old))
        },
        ("", "namespaces") => |_, new, _| namespace::validate_finalize(new),
        _ => strategy.validate_subresource,
    };
}
