//! What changed between releases of Kubernetes without a feature gate.

use mainstay_machinery::object::{self, Object};
use mainstay_machinery::release::Release;
use mainstay_machinery::status::FieldError;

use crate::Features;
use crate::kind::{Kind, Placeholder};

/// A behaviour, with the first release that has it.
#[derive(Debug, Clone, Copy)]
pub struct Change(pub(crate) Release);

impl Change {
    const fn since(minor: u8) -> Change {
        Change(Release::new(minor))
    }
}

/// Services are warned of `externalIPs` and `PreferClose`.
pub(crate) const SERVICE_DEPRECATIONS: Change = Change::since(35);
/// Admission configurations are warned of names that end with `.static.k8s.io`.
pub(crate) const STATIC_NAMES: Change = Change::since(35);
/// An init container that is not a sidecar cannot have the resize policy `RestartContainer`.
pub(crate) const INIT_RESIZE_POLICY: Change = Change::since(35);
/// Errors are those of declarative validation: an empty name is only missing, not also malformed, and
/// a change of an immutable field is invalid, not forbidden.
pub(crate) const DECLARATIVE_ERRORS: Change = Change::since(35);
/// A device request with both forms, and a list that is too long, are not validated further.
pub(crate) const DEVICE_SHORT_CIRCUITS: Change = Change::since(35);
/// A pod with pod-level resources can be resized, if the gate for that is on.
pub(crate) const POD_LEVEL_RESIZE: Change = Change::since(35);
/// Tolerations know the operators `Lt` and `Gt`, at least to refuse them.
pub(crate) const TOLERATION_COMPARISONS: Change = Change::since(35);
/// A resize cannot add other resources than CPU and memory to a container that had no requests, or no limits.
pub(crate) const RESIZE_OF_ABSENT_AMOUNTS: Change = Change::since(35);
/// An invalid `resourceClaimName` in a pod's status is reported under that field, not under `name`.
pub(crate) const CLAIM_STATUS_PATH: Change = Change::since(35);
/// A write to a ResourceClaim's status does not own the metadata that it sends.
pub(crate) const CLAIM_STATUS_OWNERSHIP: Change = Change::since(35);
/// A write to a ServiceCIDR's status does not own what it cannot change.
pub(crate) const CIDR_STATUS_OWNERSHIP: Change = Change::since(35);
/// A write to a custom object's status does not own the metadata that it sends.
pub(crate) const CUSTOM_STATUS_OWNERSHIP: Change = Change::since(35);
/// The table of nodes shows their architecture.
pub(crate) const TABLE_DETAILS: Change = Change::since(35);
/// An update of a VolumeAttachment is checked for the form of its names, as a create is.
pub(crate) const ATTACHMENT_NAMES_ON_UPDATE: Change = Change::since(35);
/// Device taints and tolerations can have the effect `None`.
pub(crate) const DEVICE_EFFECT_NONE: Change = Change::since(35);
/// A ResourceSlice is warned of capitals in the name of its driver.
pub(crate) const LOWERCASE_DRIVERS: Change = Change::since(35);
/// The rules in the tags of upstream's types are run from their table.
pub(crate) const DECLARED_RULES: Change = Change::since(37);
/// The numbers of a custom object, and the bounds in its schema, must fit their type and format.
pub const NUMBER_RANGES: Change = Change::since(36);
/// A DeviceTaintRule's `timeAdded` restarts when its effect changes.
pub(crate) const RESTARTED_TAINTS: Change = Change::since(36);
/// An empty `type` in a PriorityLevelConfiguration is missing, not unsupported.
pub(crate) const REQUIRED_LEVEL_TYPES: Change = Change::since(36);
/// The status of an image volume is validated.
pub(crate) const IMAGE_VOLUME_STATUS: Change = Change::since(36);
/// A device's attributes can be lists, and their values are counted.
pub(crate) const ATTRIBUTE_LISTS: Change = Change::since(36);
/// A review with both kinds of attributes, or with neither, is reported under `spec`.
pub const REVIEW_UNION: Change = Change::since(37);
/// The metadata of a Scale, which is discarded, is not validated.
pub const UNCHECKED_SCALE_METADATA: Change = Change::since(37);
/// An image volume needs a reference in a pod template, too.
pub(crate) const IMAGE_REFERENCE_IN_TEMPLATES: Change = Change::since(37);
/// A container's status may report any unsigned 32-bit user ID.
pub(crate) const UNSIGNED_STATUS_UID: Change = Change::since(37);
/// Pod-level resources without requests and limits do not decide the quality-of-service class.
pub(crate) const EMPTY_POD_RESOURCES: Change = Change::since(37);
/// A pod's status keeps its resource claims if a write leaves them out.
pub(crate) const RETAINED_CLAIM_STATUSES: Change = Change::since(37);
/// The table of StorageClasses marks only the default that takes effect.
pub(crate) const ONE_DEFAULT_CLASS: Change = Change::since(37);
/// A device capacity's `validRange` with a step has no negative number, and reports a default outside it as such.
pub(crate) const CAPACITY_RANGE_BOUNDS: Change = Change::since(37);
/// A condition without a type or status lacks a required value, and a repeated one is reported as a whole.
pub(crate) const CONDITION_CAUSES: Change = Change::since(37);
/// A change of a StatefulSet's immutable field, of a `roleRef` or of a `providerID` has the cause of declarative validation.
pub(crate) const IMMUTABLE_FIELD_CAUSES: Change = Change::since(37);
/// A Job's generated selector and labels are validated only when it is created.
pub(crate) const JOB_LABELS_ON_CREATE: Change = Change::since(37);
/// The error for a NetworkPolicy's `endPort` below its `port` quotes the former.
pub(crate) const QUOTED_END_PORT: Change = Change::since(37);
/// The error for a long message in a VolumeAttachment's status names the true limit.
pub(crate) const VOLUME_ERROR_LIMIT: Change = Change::since(37);
/// A container's status may report the health of an extended resource's claim.
pub(crate) const EXTENDED_CLAIM_HEALTH: Change = Change::since(37);
/// `shareProcessNamespace` is reported under its own path, not under `securityContext`.
pub(crate) const SHARED_NAMESPACE_PATH: Change = Change::since(37);
/// A pod spec that has `CAP_SYS_ADMIN` without privilege escalation may give it to further containers.
pub(crate) const CAPABILITY_IN_USE: Change = Change::since(37);
/// A negative request or limit counts for the quality-of-service class.
pub(crate) const SIGNED_QOS_AMOUNTS: Change = Change::since(37);
/// A Binding's node name, labels and annotations are validated.
pub const BINDING_METADATA: Change = Change::since(37);
/// A TokenRequest has attestations, which are validated.
pub(crate) const TOKEN_ATTESTATIONS: Change = Change::since(37);
/// The tolerations in an allocation result are validated.
pub(crate) const ALLOCATED_TOLERATIONS: Change = Change::since(37);
/// A CustomResourceDefinition is warned of sets of objects or lists.
pub const NON_SCALAR_SETS: Change = Change::since(37);
/// An eviction that an invalid disruption budget forbids names the budget in a cause.
pub const EVICTION_CAUSES: Change = Change::since(37);
/// The audit annotation of validating policies has all failures, not only the first.
pub const ALL_AUDITED_FAILURES: Change = Change::since(37);
/// A pod that is being resized counts with the largest of its totals, not the sum of the largest.
pub const RESIZE_TOTALS: Change = Change::since(37);
/// A claim gets the condition `Unused` only once it is bound.
pub const UNUSED_ONLY_IF_BOUND: Change = Change::since(37);
/// The deletion of a corrupt object can be a dry run, and gets 404 or 409 for any other object. A list's error quotes its first cause.
pub const CORRUPT_OBJECT_DETAILS: Change = Change::since(37);
/// The qualified name of a device's attribute has only one slash.
pub(crate) const ONE_SLASH: Change = Change::since(38);
/// Sharded lists of custom objects and of metadata have `shardInfo` too.
pub const SHARD_INFO_IN_ALL_LISTS: Change = Change::since(38);
/// The `Status` of a deletion, and the result of an update that removes an object, have the revision of the removal.
pub const DELETION_REVISIONS: Change = Change::since(38);
/// A get with a malformed `resourceVersion` is invalid (422).
pub const INVALID_VERSION_OF_GET: Change = Change::since(38);
/// `services/proxy` finds its pod in EndpointSlices, not in Endpoints.
pub const PROXY_BY_SLICES: Change = Change::since(37);
/// The syntax of a patch is checked before its type matters, with other errors.
pub const PATCH_SYNTAX_FIRST: Change = Change::since(37);
/// A node cannot change a pod's `nodeAllocatableResourceClaimStatuses`, and its refused audience has other words.
pub const NODE_RESTRICTIONS: Change = Change::since(37);
/// The reasons of a request that no authorizer allows begin with the names of the authorizers.
pub const NAMED_AUTHORIZERS: Change = Change::since(37);
/// A value of a custom object that is below its minimum size is "Too few" or "Too short", not invalid.
pub const MINIMUM_SIZE_CAUSES: Change = Change::since(38);
/// A certificate request with an ML-DSA key must be for signing only.
pub(crate) const ML_DSA_USAGES: Change = Change::since(38);

/// Reworded messages: the first release with the new text, a part of that text, and what it was before.
const WORDING: [(Change, &str, &str); 6] = [
    (Change::since(35), "must be no more than 63 bytes", "must be no more than 63 characters"),
    (Change::since(35), "must be no more than 253 bytes", "must be no more than 253 characters"),
    (Change::since(35), "a valid label key must consist", "a qualified name must consist"),
    (Change::since(35), "when pod `restartPolicy`", "when `restartPolicy`"),
    (
        Change::since(35),
        "a fully qualified name must be a domain and a name separated by a slash",
        "must include a domain",
    ),
    (
        Change::since(37),
        "claims as 'claim:<claimName>/<requestName>' when container.resources.claims[*].request is set or 'claim:<claimName>' when it is empty",
        "claims in a format 'claim:<claimName>/<request>' or 'claim:<claimName>' if request is empty",
    ),
];

/// Reworded warnings, like [`WORDING`].
const WARNING_WORDING: [(Change, &str, &str); 1] = [(
    Change::since(35),
    "\" is invalid: use \"",
    "\" will be considered invalid in a future Kubernetes release: use \"",
)];

/// Go's errors for a value of the wrong type name the embedded structures in its path.
const EMBEDDED_NAMES: Change = Change::since(35);

impl Features {
    fn lacks(&self, change: Change) -> bool {
        self.gates.release() < change.0
    }

    /// Words warnings as this server's release does.
    pub fn reword_warnings(&self, warnings: &mut [String]) {
        for (_, new, old) in WARNING_WORDING.iter().filter(|(since, ..)| self.lacks(*since)) {
            warnings.iter_mut().for_each(|warning| *warning = warning.replacen(new, old, 1));
        }
    }

    /// Words a decoding error as this server's release does.
    pub fn reword_decoding(&self, message: String) -> String {
        const BEFORE_PATH: &str = " into Go struct field ";
        let parts = message.rsplit_once(BEFORE_PATH).filter(|_| self.lacks(EMBEDDED_NAMES));
        let Some((head, (path, tail))) =
            parts.and_then(|(head, rest)| Some((head, rest.split_once(' ')?)))
        else {
            return message;
        };
        // The path begins with the name of a type.
        let steps = path.split('.').enumerate();
        let steps =
            steps.filter(|(index, step)| *index == 0 || !step.starts_with(char::is_uppercase));
        let path: Vec<&str> = steps.map(|(_, step)| step).collect();
        format!("{head}{BEFORE_PATH}{} {tail}", path.join("."))
    }

    /// The kind's placeholder in this server's release, and the struct of `object` that it goes into.
    fn placeholder<'a>(
        &self,
        kind: &Kind,
        object: &'a mut Object,
    ) -> Option<(Placeholder, &'a mut Object)> {
        let own = kind.storage.placeholder.filter(|own| (own.is_written)(self.gates.release()))?;
        Some((own, own.owner.into_iter().fold(object, object::map_mut)))
    }

    /// Adds to a normalized object what this server's release writes although it is absent.
    pub fn add_placeholder(&self, kind: &Kind, object: &mut Object) {
        if let Some((own, owner)) = self.placeholder(kind, object) {
            owner.entry(own.field).or_insert((own.value)());
        }
    }

    /// Undoes [`add_placeholder`](Self::add_placeholder).
    pub fn remove_placeholder(&self, kind: &Kind, object: &mut Object) {
        if let Some((own, owner)) = self.placeholder(kind, object) {
            owner.retain(|name, value| name != own.field || *value != (own.value)());
        }
    }

    /// Words errors as this server's release does.
    pub fn reword(&self, errors: &mut [FieldError]) {
        for (_, new, old) in WORDING.iter().filter(|(since, ..)| self.lacks(*since)) {
            errors.iter_mut().for_each(|error| error.reword(new, old));
        }
    }
}
