//! Authenticates service account tokens, and checks their claims against the stored objects.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};

use crate::limits::TOKEN_QUORUM_WAIT;
use aws_lc_rs::constant_time::verify_slices_are_equal;
use mainstay_credentials::issuer::Claims;
use mainstay_credentials::jwt::{LEEWAY_SECONDS, Untimely, check_times};
use mainstay_credentials::{account_of, names};
use mainstay_json::Value;
use mainstay_kube_base::catalog::{Entry, Target};
use mainstay_kube_base::client::Client;
use mainstay_kube_base::lister::{Lister, Read};
use mainstay_kube_base::storage::Stored;
use mainstay_kube_base::write_context::Warnings;
use mainstay_machinery::clock::{Now, parse_time};
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::value;
use mainstay_net::request::call_timeout;

use super::bearer::{Authenticated, TokenResult, secret_text};
use super::{Authentication, User, token_use};

/// The label that marks a Secret-based token as invalid.
const INVALID_SINCE: &str = "kubernetes.io/legacy-token-invalid-since";

/// The label with the day on which a Secret-based token was last used.
const LAST_USED: &str = "kubernetes.io/legacy-token-last-used";

/// The kinds that a token can be bound to: claim and resource.
pub(super) const KINDS: [(&str, &str); 3] =
    [("pod", "pods"), ("secret", "secrets"), ("node", "nodes")];

/// A token of this issuer with a valid signature.
pub struct Verified {
    claims: Claims,
    /// The user that the token authenticates.
    user: User,
    /// The objects that the token depends on, as last read, by storage key.
    objects: RefCell<HashMap<String, BoundObject>>,
}

#[derive(Clone)]
struct BoundObject {
    revision: i64,
    uid: String,
    deleted_at: Option<i64>,
    /// It is an account that lists the token's Secret.
    lists_secret: bool,
}

/// Authenticates a token that is valid for one of `audiences`.
pub(super) async fn user_of_token(
    authentication: &Authentication,
    cluster: &dyn Client,
    token: &str,
    audiences: &[String],
    now: Now,
    notes: &Warnings,
) -> TokenResult {
    authentication.follow_signer();
    let known = authentication.verified.borrow_mut().get(token);
    let verified = match known {
        Some(known) => known,
        None => {
            let claims = match &authentication.signer {
                Some(signer) => Box::pin(signer.read(token)).await?,
                None => authentication.settings.issuer.read(token)?,
            };
            let Some(claims) = claims else { return Ok(None) };
            authentication.remember(token, Verified::new(claims))
        }
    };
    let own = &verified.claims.audiences;
    let fitting: Vec<String> = own.iter().filter(|own| audiences.contains(own)).cloned().collect();
    if fitting.is_empty() {
        let list = |texts: &[String]| {
            texts.iter().map(|text| format!("{text:?}")).collect::<Vec<_>>().join(" ")
        };
        return Err(format!(
            "token audiences [{}] is invalid for the target audiences [{}]",
            list(own),
            list(audiences)
        ));
    }
    if verified.claims.is_legacy {
        verified.check_secret(cluster, token, now, notes).await?
    } else {
        verified.check_bound(cluster.lister(), now).await?;
        token_use::note_bound(&verified.claims.content, now.unix_seconds(), notes);
    }
    Ok(Some(Authenticated { user: verified.user.clone(), audiences: fitting }))
}

impl Verified {
    pub fn new(claims: Claims) -> Verified {
        let user =
            if claims.is_legacy { legacy_user(&claims) } else { bound_user(&claims.content) };
        Verified { claims, user, objects: RefCell::default() }
    }

    fn text(&self, path: &str) -> &str {
        self.claims.content.pointer(path).and_then(Value::as_str).unwrap_or("")
    }

    /// Checks a bound token: its validity period, its account and its bound object.
    pub async fn check_bound(&self, lister: &dyn Lister, now: Now) -> Result<(), String> {
        let now = now.unix_seconds();
        check_times(&self.claims.content, now).map_err(|reason| {
            match reason {
                Untimely::Expired => "service account token has expired",
                Untimely::NotYet => "service account token is not valid yet",
                Untimely::FromTheFuture => "service account token is issued in the future",
            }
            .to_owned()
        })?;
        let namespace = self.text("/kubernetes.io/namespace");
        let name = self.text("/kubernetes.io/serviceaccount/name");
        let uid = self.text("/kubernetes.io/serviceaccount/uid");
        let account = self.lookup(lister, "serviceaccounts", [namespace, name, uid]).await;
        let account = account.ok_or_else(|| format!("serviceaccounts {name:?} not found"))?;
        if account.uid != uid {
            return Err(format!(
                "service account UID ({}) does not match claim ({uid})",
                account.uid
            ));
        }
        // Allows for clock skew.
        let is_gone =
            |objects: &BoundObject| objects.deleted_at.is_some_and(|at| at < now - LEEWAY_SECONDS);
        if is_gone(&account) {
            return Err(format!("service account {namespace}/{name} has been deleted"));
        }
        for (claim, plural) in KINDS {
            let name = self.text(&format!("/kubernetes.io/{claim}/name"));
            // In a pod's token the node claim is informational; the node may be deleted first.
            let is_informational =
                claim == "node" && !self.text("/kubernetes.io/pod/name").is_empty();
            if name.is_empty() || is_informational {
                continue;
            }
            let scope = if claim == "node" { "" } else { namespace };
            let uid = self.text(&format!("/kubernetes.io/{claim}/uid"));
            let bound = self.lookup(lister, plural, [scope, name, uid]).await;
            let bound = bound.filter(|bound| !is_gone(bound));
            let bound = bound.ok_or("service account token has been invalidated")?;
            if bound.uid != uid {
                return Err(format!(
                    "{claim} UID ({}) does not match service account {claim} ref claim ({uid})",
                    bound.uid
                ));
            }
        }
        Ok(())
    }

    /// The state of an object that the token depends on, and that should have this UID.
    async fn lookup(
        &self,
        lister: &dyn Lister,
        plural: &str,
        [namespace, name, uid]: [&str; 3],
    ) -> Option<BoundObject> {
        let entry = lister.catalog().entry("", "v1", plural)?;
        let key = entry.key(namespace, name);
        let state_of = |stored: &Stored| {
            let known = self.objects.borrow().get(&key).cloned();
            if let Some(known) = known.filter(|known| known.revision == stored.revision) {
                return Some(known);
            }
            let object = lister.object(entry, stored).ok()?;
            let secret = &self.claims.content["kubernetes.io/serviceaccount/secret.name"];
            let state = BoundObject {
                lists_secret: object::list(&object, "secrets")
                    .iter()
                    .any(|one| one["name"] == *secret),
                revision: stored.revision,
                uid: object::uid(&object).to_owned(),
                deleted_at: parse_time(object::meta_text(&object, "deletionTimestamp")),
            };
            self.objects.borrow_mut().insert(key.clone(), state.clone());
            Some(state)
        };
        read(lister, entry, &key, state_of, |state| state.uid == uid).await
    }

    /// Checks a legacy token, which is valid as long as its Secret exists.
    async fn check_secret(
        &self,
        cluster: &dyn Client,
        token: &str,
        now: Now,
        notes: &Warnings,
    ) -> Result<(), String> {
        let claim = |name: &str| {
            let value = self.claims.content.get(format!("kubernetes.io/serviceaccount/{name}"));
            value.and_then(Value::as_str).unwrap_or("")
        };
        let namespace = claim("namespace");
        let secret_name = claim("secret.name");
        let name = claim("service-account.name");
        let uid = claim("service-account.uid");
        for (value, what) in [
            (self.text("/sub"), "sub"),
            (namespace, "namespace"),
            (secret_name, "secretName"),
            (name, "serviceAccountName"),
            (uid, "serviceAccountUID"),
        ] {
            if value.is_empty() {
                return Err(format!("{what} claim is missing"));
            }
        }
        if account_of(self.text("/sub")) != Some((namespace, name)) {
            return Err("sub claim is invalid".to_owned());
        }
        let target = target(cluster.lister(), "secrets", namespace, secret_name);
        let holds_token = |secret: &Object| {
            verify_slices_are_equal(secret_text(secret, "token").as_bytes(), token.as_bytes())
                .is_ok()
        };
        let lister = cluster.lister();
        let found = match &target {
            Some(target) => {
                let decode = |stored: &Stored| {
                    Some((lister.object(&target.entry, stored).ok()?, stored.clone()))
                };
                read(lister, &target.entry, &target.key(), decode, |(secret, _)| {
                    holds_token(secret)
                })
                .await
            }
            None => None,
        };
        let found = found.filter(|(secret, _)| !object::is_being_deleted(secret));
        let (target, (secret, stored)) = target.zip(found).ok_or("Token has been invalidated")?;
        if !holds_token(&secret) {
            return Err("Token does not match server's copy".to_owned());
        }
        let account = self.lookup(lister, "serviceaccounts", [namespace, name, uid]).await;
        let account = account.ok_or_else(|| format!("serviceaccounts {name:?} not found"))?;
        if account.deleted_at.is_some() {
            return Err(format!("ServiceAccount {namespace}/{name} has been deleted"));
        }
        if account.uid != uid {
            return Err(format!(
                "ServiceAccount UID ({}) does not match claim ({uid})",
                account.uid
            ));
        }
        Box::pin(record_use(cluster, &target, &secret, &stored, now)).await;
        let labels = object::labels(&secret);
        if labels.is_some_and(|labels| !object::text(labels, INVALID_SINCE).is_empty()) {
            token_use::note_invalidated(&secret, notes);
            return Err(format!(
                "the token in secret {namespace}/{secret_name} for service account {namespace}/{name} has been marked invalid. Use tokens from the TokenRequest API or manually created secret-based tokens, or remove the '{INVALID_SINCE}' label from the secret to temporarily allow use of this token"
            ));
        }
        token_use::note_secret(self.text("/sub"), secret_name, account.lists_secret, notes);
        Ok(())
    }
}

/// Labels a token's Secret with today's date. kube-controller-manager invalidates generated tokens
/// whose label is a year old.
async fn record_use(
    cluster: &dyn Client,
    target: &Target,
    secret: &Object,
    stored: &Stored,
    now: Now,
) {
    const DAY_SECONDS: i64 = 24 * 60 * 60;
    let date =
        |seconds| now.seconds_after(seconds).split('T').next().unwrap_or_default().to_owned();
    let last = object::labels(secret).map_or("", |labels| object::text(labels, LAST_USED));
    // Another server's clock may be ahead.
    if last == date(0) || last == date(DAY_SECONDS) {
        return;
    }
    let mut secret = secret.clone();
    object::map_mut(object::metadata_mut(&mut secret), "labels").insert(LAST_USED, date(0).into());
    let bytes = value::encode(&target.entry.to_stored(secret));
    // After a conflict or a failure, the next request tries again.
    if let Err(error) = cluster.overwrite(stored, Some(bytes)).await {
        tracing::warn!(key = target.key(), %error, "cannot record the use of a token");
    }
}

/// Reads an object that a token depends on. If the local one would fail the token, which another server
/// may have just issued, the quorum is asked for a limited time.
async fn read<T>(
    lister: &dyn Lister,
    entry: &Entry,
    key: &str,
    decode: impl Fn(&Stored) -> Option<T>,
    fits: impl Fn(&T) -> bool,
) -> Option<T> {
    let local = lister.record(entry, key.as_bytes(), Read::Local).await;
    let local = local.ok().flatten().as_ref().and_then(&decode);
    if local.as_ref().is_some_and(fits) {
        return local;
    }
    match call_timeout(TOKEN_QUORUM_WAIT, lister.record(entry, key.as_bytes(), Read::Quorum)).await
    {
        Some(Ok(stored)) => decode(&stored?),
        _ => local,
    }
}

fn account_user(namespace: &str, name: &str, uid: &str) -> User {
    User {
        name: format!("{}{namespace}:{name}", names::SERVICE_ACCOUNT_PREFIX),
        uid: uid.to_owned(),
        groups: User::account_groups(namespace),
        ..User::default()
    }
    .known()
}

fn legacy_user(claims: &Claims) -> User {
    let claim = |name: &str| {
        let value = claims.content.get(format!("kubernetes.io/serviceaccount/{name}"));
        value.and_then(Value::as_str).unwrap_or("")
    };
    account_user(claim("namespace"), claim("service-account.name"), claim("service-account.uid"))
}

fn bound_user(claims: &Value) -> User {
    let text = |path: &str| claims.pointer(path).and_then(Value::as_str).unwrap_or("");
    let key = |name: &str| format!("authentication.kubernetes.io/{name}");
    let mut extra = BTreeMap::new();
    if !text("/jti").is_empty() {
        extra.insert(names::CREDENTIAL_ID.to_owned(), vec![format!("JTI={}", text("/jti"))]);
    }
    for kind in ["pod", "node"] {
        for field in ["name", "uid"] {
            let value = text(&format!("/kubernetes.io/{kind}/{field}"));
            if !value.is_empty() {
                extra.insert(key(&format!("{kind}-{field}")), vec![value.to_owned()]);
            }
        }
    }
    let account = account_user(
        text("/kubernetes.io/namespace"),
        text("/kubernetes.io/serviceaccount/name"),
        text("/kubernetes.io/serviceaccount/uid"),
    );
    User { extra, ..account }
}

/// The target of an object in the core group.
pub fn target(lister: &dyn Lister, plural: &str, namespace: &str, name: &str) -> Option<Target> {
    Some(Target {
        entry: lister.catalog().entry("", "v1", plural)?.clone(),
        namespace: namespace.into(),
        name: name.into(),
        subresource: "".into(),
    })
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn tokens_name_users() {
        let user = bound_user(&json!({"jti": "j", "kubernetes.io": {
            "namespace": "n", "serviceaccount": {"name": "s", "uid": "u"},
            "pod": {"name": "p", "uid": "q"}, "node": {"name": "m"},
        }}));
        assert_eq!((user.name.as_str(), user.uid.as_str()), ("system:serviceaccount:n:s", "u"));
        let groups = ["system:serviceaccounts", "system:serviceaccounts:n", "system:authenticated"];
        assert_eq!(user.groups, groups);
        let extra: Vec<&str> = user.extra.values().flatten().map(String::as_str).collect();
        assert_eq!(extra, ["JTI=j", "m", "p", "q"]);
    }
}
