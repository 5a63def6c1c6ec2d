//! The `token` subresource of service accounts.

use mainstay_credentials::names::SERVICE_ACCOUNT_PREFIX;
use mainstay_json::json;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::lister::{Lister, Read};
use mainstay_kube_base::metadata::managed;
use mainstay_kube_base::projection::{Projection, WHOLE};
use mainstay_kube_base::random::Random;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::feature;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::Schema;
use mainstay_machinery::status::{ApiError, FieldError, Named};

use super::accounts::{self, KINDS};
use super::{ExternalSigner, Settings};

const REQUEST: Named<'_> = Named { group: "authentication.k8s.io", kind: "TokenRequest" };
const REQUEST_TYPE: &str = "io.k8s.api.authentication.v1.TokenRequest";
const EXPIRATION_SECONDS: i64 = 3600;
const EXPIRATION_MIN_SECONDS: i64 = 600;
const EXPIRATION_MAX_SECONDS: i64 = 1 << 32;
/// The lifetime that identifies tokens injected by the ServiceAccount admission plugin.
const INJECTED_SECONDS: i64 = 3607;
/// The actual lifetime of an extended token.
const EXTENDED_SECONDS: i64 = 365 * 24 * 3600;

/// All that is read of the objects that a token is bound to.
const NAME_AND_UID: Projection = Projection(&[("name", WHOLE), ("uid", WHOLE)]);
const IDENTITY: Projection = Projection(&[("metadata", NAME_AND_UID)]);
const POD: Projection = Projection(&[
    ("metadata", NAME_AND_UID),
    ("spec", Projection(&[("nodeName", WHOLE), ("serviceAccountName", WHOLE)])),
]);

/// Issues a token for the target's service account.
pub async fn issue(
    lister: &dyn Lister,
    random: &Random,
    (settings, signer): (&Settings, Option<&ExternalSigner>),
    account: &Target,
    mut request: Object,
    context: &WriteContext,
) -> Result<Object, ApiError> {
    let issuer = &settings.issuer;
    let (owner, _) = lister.load(account).await?;
    check_names(account, &request)?;
    check_uid(lister, &request, &owner, context)?;
    complete(&mut request)?;
    let bound = bound_object(lister, account, &request).await?;
    let metadata = object::metadata_mut(&mut request);
    metadata.insert("name", account.name.as_str().into());
    metadata.insert("namespace", account.namespace.as_str().into());
    let schema = Schema::builtin();
    if let Some(type_id) = schema.type_named(REQUEST_TYPE) {
        managed::track_request(schema, type_id, "token", &mut request, context);
    }
    let spec = object::map_mut(&mut request, "spec");
    if object::list(spec, "audiences").is_empty() {
        spec.insert("audiences", json!(issuer.audiences()));
    }
    shorten(spec, settings.token_seconds_max, context);
    let seconds = object::integer_at(&request, &["spec", "expirationSeconds"]);
    let now = context.now.unix_seconds();
    let mut private = json!({
        "namespace": account.namespace,
        "serviceaccount": {"name": account.name, "uid": object::uid(&owner)},
    });
    let is_for_us = object::list_at(&request, &["spec", "audiences"])
        .iter()
        .all(|audience| issuer.audiences().iter().any(|own| audience == own.as_str()));
    let is_extended = settings.extends_tokens
        && seconds == INJECTED_SECONDS
        && is_for_us
        && bound.first().is_some_and(|(claim, _)| *claim == "pod");
    if is_extended {
        private["warnafter"] = (now + seconds).into();
    }
    for (field, object) in bound {
        private[field] = json!({"name": object::name(&object), "uid": object::uid(&object)});
        if object::uid(&object).is_empty() {
            private[field] = json!({"name": object::name(&object)});
        }
    }
    let extended = signer.map_or(EXTENDED_SECONDS, |it| it.token_seconds_max.min(EXTENDED_SECONDS));
    let end = now + if is_extended { extended } else { seconds };
    let id = random.object_uid();
    let claims = json!({
        "aud": request["spec"]["audiences"], "exp": end, "iat": now, "nbf": now,
        "iss": issuer.name(), "jti": id, "kubernetes.io": private,
        "sub": format!("{SERVICE_ACCOUNT_PREFIX}{}:{}", account.namespace, account.name),
    });
    let token = match signer {
        Some(signer) => {
            let signed = Box::pin(signer.sign(&claims)).await;
            signed.map_err(|reason| {
                ApiError::internal(format!("failed to generate token: {reason}"))
            })?
        }
        None => issuer.sign(&claims).ok_or_else(|| ApiError::internal("no random bytes"))?,
    };
    // Links the audit events of the token's use to that of its issue.
    context
        .warnings
        .annotate("authentication.kubernetes.io/issued-credential-id", format!("JTI={id}"));
    let metadata = object::metadata_mut(&mut request);
    metadata.insert("uid", object::uid(&owner).into());
    metadata.insert("creationTimestamp", context.now.seconds().into());
    let end = context.now.seconds_after(seconds);
    request.insert("status", json!({"token": token, "expirationTimestamp": end}));
    Ok(request)
}

/// Caps the requested lifetime.
fn shorten(spec: &mut Object, longest: i64, context: &WriteContext) {
    let seconds = object::integer_at(spec, &["expirationSeconds"]);
    if longest > 0 && seconds > longest {
        context.warnings.add(format!(
            "requested expiration of {seconds} seconds shortened to {longest} seconds"
        ));
        spec.insert("expirationSeconds", longest.into());
    }
}

fn check_names(account: &Target, request: &Object) -> Result<(), ApiError> {
    let own = [
        ("name", account.name.as_str(), "must match the service account name if specified"),
        (
            "namespace",
            account.namespace.as_str(),
            "must match the service account namespace if specified",
        ),
    ];
    let errors: Vec<FieldError> = own
        .into_iter()
        .filter(|(field, expected, _)| {
            let given = object::meta_text(request, field);
            !given.is_empty() && given != *expected
        })
        .map(|(field, _, reason)| {
            let given = object::meta_text(request, field);
            FieldError::invalid(format!("metadata.{field}"), given, reason)
        })
        .collect();
    if !errors.is_empty() {
        return Err(ApiError::invalid(REQUEST, &account.name, &errors));
    }
    Ok(())
}

fn check_uid(
    lister: &dyn Lister,
    request: &Object,
    owner: &Object,
    context: &WriteContext,
) -> Result<(), ApiError> {
    let expected = object::uid(request);
    let own = object::uid(owner);
    if expected.is_empty() || expected == own {
        return Ok(());
    }
    let reason = format!(
        "the UID in the token request ({expected}) does not match the UID of the service account ({own})"
    );
    if lister.catalog().gates.has(feature!(TokenRequestServiceAccountUIDValidation)) {
        return Err(ApiError::conflict(REQUEST, object::name(owner), &reason));
    }
    context.warnings.add(format!(
        "{reason} but TokenRequestServiceAccountUIDValidation is not enabled. In the future, this will return a conflict error"
    ));
    context.warnings.annotate("authentication.k8s.io/token-request-uid-mismatch", reason);
    Ok(())
}

/// Defaults and validates the lifetime.
fn complete(request: &mut Object) -> Result<(), ApiError> {
    let spec = object::map_mut(request, "spec");
    if object::integer_at(spec, &["expirationSeconds"]) == 0 {
        spec.insert("expirationSeconds", EXPIRATION_SECONDS.into());
    }
    let seconds = object::integer_at(spec, &["expirationSeconds"]);
    let reason = match seconds {
        ..EXPIRATION_MIN_SECONDS => "may not specify a duration less than 10 minutes",
        seconds if seconds > EXPIRATION_MAX_SECONDS => {
            "may not specify a duration larger than 2^32 seconds"
        }
        _ => return Ok(()),
    };
    let errors = [FieldError::invalid("spec.expirationSeconds", seconds, reason)];
    Err(ApiError::invalid(REQUEST, "", &errors))
}

/// The objects that the token is bound to, by claim. A pod's node is included for information.
async fn bound_object(
    lister: &dyn Lister,
    account: &Target,
    request: &Object,
) -> Result<Vec<(&'static str, Object)>, ApiError> {
    let text = |name: &str| object::text_at(request, &["spec", "boundObjectRef", name]);
    let kind = text("kind");
    let version = text("apiVersion");
    if kind.is_empty() {
        return Ok(Vec::new());
    }
    let claim = match (kind, version) {
        ("Pod", "v1") => "pod",
        ("Secret", "v1") => "secret",
        ("Node", "v1") => "node",
        _ => {
            let reason = format!("cannot bind token to object of type {version}, Kind={kind}");
            return Err(ApiError::bad_request(reason));
        }
    };
    let plural = KINDS.iter().find(|(own, _)| *own == claim).map_or("", |(_, plural)| plural);
    let namespace = if claim == "node" { "" } else { account.namespace.as_str() };
    let target = accounts::target(lister, plural, namespace, text("name"));
    let target = target.ok_or_else(ApiError::no_such_path)?;
    let wanted = if claim == "pod" { &POD } else { &IDENTITY };
    let found = lister.part(&target, Read::Quorum, wanted).await?;
    let found = found.ok_or_else(|| target.not_found())?;
    if claim == "pod" && object::text_at(&found, &["spec", "serviceAccountName"]) != account.name {
        return Err(ApiError::bad_request(format!(
            "cannot bind token for serviceaccount {:?} to pod running with different serviceaccount name.",
            account.name
        )));
    }
    let uid = text("uid");
    if !uid.is_empty() && uid != object::uid(&found) {
        let reason = format!(
            "the UID in the bound object reference ({uid}) does not match the UID in record. The object might have been deleted and then recreated"
        );
        return Err(ApiError::conflict(Named { group: "", kind }, &target.name, &reason));
    }
    let node = object::text_at(&found, &["spec", "nodeName"]).to_owned();
    let mut bound = vec![(claim, found)];
    if claim == "pod"
        && !node.is_empty()
        && let Some(target) = accounts::target(lister, "nodes", "", &node)
    {
        // The node may not be registered yet.
        let found = lister.part(&target, Read::Quorum, &IDENTITY).await?;
        let named = || mainstay_machinery::object::into_object(json!({"metadata": {"name": node}}));
        bound.push(("node", found.unwrap_or_else(named)));
    }
    Ok(bound)
}
