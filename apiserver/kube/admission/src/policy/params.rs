//! Reads the parameter objects of a policy. They are read for each request, so they are never
//! stale.

use std::rc::Rc;

use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::lister::{Lister, Read};
use mainstay_machinery::object::{self, Object};
use mainstay_resources::selector_matches;

use super::definition::{Binding, ParamKind, ParamRef, Policy};
use crate::Admission;
use crate::extension::attributes::{AdmissionRequest, Objects};

/// The most parameter objects that one binding may select. Each costs one evaluation.
const MAX_PARAMS: usize = 1000;
/// Objects read per page.
const CHUNK: usize = 500;

/// Whether a policy applies to a request.
pub(super) enum PolicyMatch {
    Unmatched,
    /// It applies. Holds the resource of its parameters, if it takes any.
    Matched(Option<Rc<Entry>>),
}

/// Checks the selectors of a policy whose rules match the request.
///
/// # Errors
/// The policy is misconfigured.
pub(super) async fn match_policy(
    policy: &Policy,
    request: &AdmissionRequest<'_>,
    objects: Objects<'_>,
) -> Result<PolicyMatch, String> {
    let configured = |reason: String| format!("failed to configure policy: {reason}");
    let selected = policy.matching.selects(request, objects).await;
    if !selected.map_err(|error| configured(error.to_string()))? {
        return Ok(PolicyMatch::Unmatched);
    }
    let source = policy.params.as_ref().map(|kind| resource(request.admission(), kind));
    Ok(PolicyMatch::Matched(source.transpose().map_err(configured)?))
}

/// The resource that serves a `paramKind`.
pub(super) fn resource(admission: &Admission, kind: &ParamKind) -> Result<Rc<Entry>, String> {
    let all = admission.lister.catalog().all();
    let is_it = |entry: &&Rc<Entry>| {
        entry.api_version == kind.api_version
            && entry.resource.kind == kind.kind
            && entry.resource.stored
    };
    all.iter().find(is_it).cloned().ok_or_else(|| {
        let (group, version) =
            kind.api_version.rsplit_once('/').unwrap_or(("", kind.api_version.as_str()));
        let kind = &kind.kind;
        format!("failed to find resource referenced by paramKind: '{group}/{version}, Kind={kind}'")
    })
}

/// The parameters that a binding selects for a request; empty if the binding does not match.
///
/// # Errors
/// The binding is misconfigured.
pub(super) async fn of_binding(
    binding: &Binding,
    request: &AdmissionRequest<'_>,
    objects: Objects<'_>,
    source: Option<&Rc<Entry>>,
) -> Result<Vec<Option<Object>>, String> {
    let configured = |reason: String| format!("failed to configure binding: {reason}");
    if let Some(matching) = &binding.matching {
        if matching.entry(request).is_none() {
            return Ok(Vec::new());
        }
        let selected = matching.selects(request, objects).await;
        if !selected.map_err(|error| configured(error.to_string()))? {
            return Ok(Vec::new());
        }
    }
    collect(request, source, binding.params.as_ref()).await.map_err(configured)
}

/// The parameter objects; the policy is evaluated once for each. A policy without parameters gets
/// one `None`.
async fn collect(
    request: &AdmissionRequest<'_>,
    entry: Option<&Rc<Entry>>,
    reference: Option<&ParamRef>,
) -> Result<Vec<Option<Object>>, String> {
    let (Some(entry), Some(reference)) = (entry, reference) else { return Ok(vec![None]) };
    let mut target = Target {
        entry: entry.clone(),
        namespace: reference.namespace.as_str().into(),
        name: reference.name.as_str().into(),
        subresource: "".into(),
    };
    if !entry.resource.namespaced && !target.namespace.is_empty() {
        let reason = "paramRef.namespace must not be provided for a cluster-scoped `paramKind`";
        return Err(reason.to_owned());
    }
    if entry.resource.namespaced && target.namespace.is_empty() {
        target.namespace = request.namespace().into();
        if target.namespace.is_empty() {
            let reason = "cannot use namespaced paramRef in policy binding that matches cluster-scoped resources";
            return Err(reason.to_owned());
        }
    }
    let lister = &*request.admission().lister;
    let found = match &reference.selector {
        None => {
            let Target { entry, namespace, name, .. } = &target;
            let found = if reference.denies_without {
                lister.find_if(entry, namespace, name, |_| true).await
            } else {
                lister.read(entry, namespace, name, Read::Local).await
            };
            let found = found.map_err(|error| error.to_string())?;
            found.into_iter().map(|object| Some(Rc::unwrap_or_clone(object))).collect()
        }
        Some(selector) => select(lister, &target, selector).await?,
    };
    if found.is_empty() && reference.denies_without {
        let reason = "no params found for policy binding with `Deny` parameterNotFoundAction";
        return Err(reason.to_owned());
    }
    Ok(found)
}

async fn select(
    lister: &dyn Lister,
    target: &Target,
    selector: &Object,
) -> Result<Vec<Option<Object>>, String> {
    let empty = Object::new();
    let mut start = Vec::new();
    let mut found = Vec::new();
    loop {
        let page = lister.page(&target.entry, &target.namespace, &start, CHUNK).await;
        let page = page.map_err(|error| error.to_string())?;
        for item in &page.items {
            let object = lister.object(&target.entry, &item.load());
            let object = object.map_err(|error| error.to_string())?;
            if selector_matches(selector, object::labels(&object).unwrap_or(&empty)) {
                found.push(Some(Rc::unwrap_or_clone(object)));
            }
        }
        if found.len() > MAX_PARAMS {
            return Err(format!("the paramRef selects more than {MAX_PARAMS} objects"));
        }
        let Some(next) = page.next_key() else { break };
        start = next;
    }
    Ok(found)
}
