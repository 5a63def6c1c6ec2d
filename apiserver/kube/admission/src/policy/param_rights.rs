//! A policy can show its parameters in a message. So whoever writes a policy or a binding must be able to
//! read the parameters that it names.

use mainstay_access::authn::{MASTERS_GROUP, User};
use mainstay_access::authz::Attributes;
use mainstay_json::Value;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::Read;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::{ApiError, FieldError};

use super::definition::ParamKind;
use super::params;
use crate::Admission;

const GROUP: &str = "admissionregistration.k8s.io";
const ALL: &str = "*";

impl Admission {
    /// The refusal of a valid policy or binding whose parameters the user may not read.
    pub async fn authorize_params(
        &self,
        target: &Target,
        new: &Object,
        old: Option<&Object>,
        user: &User,
    ) -> Result<Option<FieldError>, ApiError> {
        let row = &target.entry.resource;
        if row.group != GROUP || !target.subresource.is_empty() || user.is_in(MASTERS_GROUP) {
            return Ok(None);
        }
        match row.plural.strip_suffix("policybindings") {
            Some(family) => Box::pin(check_binding(self, family, new, user)).await,
            None => Ok(Box::pin(check_policy(self, new, old, user)).await),
        }
    }
}

async fn check_policy(
    admission: &Admission,
    policy: &Object,
    old: Option<&Object>,
    user: &User,
) -> Option<FieldError> {
    const PATH: &[&str] = &["spec", "paramKind"];
    let kind = ParamKind::of(policy)?;
    if old.is_some_and(|old| object::at(old, PATH) == object::at(policy, PATH)) {
        return None;
    }
    let all = Attributes { verb: "get", namespace: ALL, name: ALL, ..Attributes::default() };
    let reason = refusal(admission, Some(&kind), all, user).await?;
    Some(FieldError::forbidden("spec.paramKind", reason))
}

/// `family` is how the plurals of the binding and of its policy begin.
async fn check_binding(
    admission: &Admission,
    family: &str,
    binding: &Object,
    user: &User,
) -> Result<Option<FieldError>, ApiError> {
    let Some(reference) = object::at(binding, &["spec", "paramRef"]).and_then(Value::as_object)
    else {
        return Ok(None);
    };
    let lister = &*admission.lister;
    let policy_name = object::text_at(binding, &["spec", "policyName"]);
    let policy = match lister.catalog().preferred(GROUP, &format!("{family}policies")) {
        Some(policies) => lister.read(policies, "", policy_name, Read::Quorum).await?,
        None => None,
    };
    let kind = policy.and_then(|policy| ParamKind::of(&policy));
    let name = object::text(reference, "name");
    let objects = Attributes {
        verb: if name.is_empty() { "list" } else { "get" },
        namespace: object::text(reference, "namespace"),
        name,
        ..Attributes::default()
    };
    let reason = refusal(admission, kind.as_ref(), objects, user).await;
    Ok(reason.map(|reason| FieldError::forbidden("spec.paramRef", reason)))
}

/// Why the user may not read these `objects` of a kind. What is not known yet could become anything, so it
/// takes the right to everything.
async fn refusal(
    admission: &Admission,
    kind: Option<&ParamKind>,
    objects: Attributes<'_>,
    user: &User,
) -> Option<String> {
    let (group, version) = kind.map_or((ALL, ALL), |kind| {
        kind.api_version.rsplit_once('/').unwrap_or(("", &kind.api_version))
    });
    let entry = kind.and_then(|kind| params::resource(admission, kind).ok());
    let resource = entry.as_ref().map_or(ALL, |entry| entry.resource.plural.as_str());
    let attributes = Attributes { group, version, resource, ..objects };
    if admission.authorization.decide(user, &attributes).await.is_allowed() {
        return None;
    }
    let unknown = match (kind, &entry) {
        (None, _) => ", because the policy does not exist or has no paramKind",
        (_, None) => ", because the paramKind is not served",
        _ => "",
    };
    Some(format!(
        "user {:?} must have {:?} permission on the parameters, which count as resource {resource:?} in API group {group:?}{unknown}",
        user.name, attributes.verb
    ))
}
