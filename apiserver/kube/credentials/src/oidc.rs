//! Verifies OpenID Connect tokens and maps their claims to users.

use mainstay_json::{Value, json};

use crate::claims::{Registered, string, strings};
use crate::expression::{Condition, Expression};
use crate::jwt::{LEEWAY_SECONDS, Unverified};
use crate::key::PublicKey;
use crate::{User, names};

/// One trusted issuer.
#[derive(Debug, Clone, PartialEq)]
pub struct Authenticator {
    pub issuer: String,
    /// The discovery URL, if it is not the default one under the issuer URL.
    pub discovery_url: Option<String>,
    /// PEM CA bundle for the issuer's server; `None` for the system's roots.
    pub authorities: Option<String>,
    /// A token must have one of these audiences.
    pub audiences: Vec<String>,
    /// The accepted signing algorithms.
    pub algorithms: Vec<String>,
    pub user_name: Source,
    pub groups: Option<Source>,
    pub uid: Option<Source>,
    pub extra: Vec<Extra>,
    pub required: Vec<Claim>,
    pub claim_rules: Vec<Condition>,
    pub user_rules: Vec<Condition>,
}

/// The source of a user attribute.
#[derive(Debug, Clone, PartialEq)]
pub enum Source {
    Claim { name: String, prefix: String },
    Expression(Expression),
}

/// A mapping to one of the user's extra fields.
#[derive(Debug, Clone, PartialEq)]
pub struct Extra {
    pub key: String,
    pub value: Expression,
}

/// A claim with a required value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claim {
    pub name: String,
    pub value: String,
}

impl Source {
    pub fn claim(name: &str, prefix: &str) -> Source {
        Source::Claim { name: name.to_owned(), prefix: prefix.to_owned() }
    }
}

impl Authenticator {
    /// Whether the token claims to be from this issuer.
    pub fn is_for(&self, token: &Unverified<'_>) -> bool {
        let issuer = token.claimed_issuer();
        issuer == self.issuer
            || (issuer == "accounts.google.com" && self.issuer == "https://accounts.google.com")
    }

    /// The name of the groups claim, which may be distributed.
    pub fn groups_claim(&self) -> Option<&str> {
        match &self.groups {
            Some(Source::Claim { name, .. }) => Some(name),
            _ => None,
        }
    }

    /// A copy for verifying distributed claims from another issuer.
    pub fn of_issuer(&self, issuer: &str) -> Authenticator {
        Authenticator { issuer: issuer.to_owned(), discovery_url: None, ..self.clone() }
    }

    /// The URL of the issuer's discovery document.
    pub fn configuration_url(&self) -> String {
        let below =
            || format!("{}/.well-known/openid-configuration", self.issuer.trim_end_matches('/'));
        self.discovery_url.clone().unwrap_or_else(below)
    }

    /// The claims of a token that one of `keys` signed and that is currently valid.
    pub fn verify<'a>(
        &self,
        token: &'a Unverified<'_>,
        keys: &[PublicKey],
        now_unix_seconds: i64,
    ) -> Result<&'a Value, String> {
        self.verify_if_signed(token, keys, now_unix_seconds).ok_or(
            "oidc: verify token: failed to verify signature: failed to verify id token signature",
        )?
    }

    /// Like [`verify`](Self::verify), but `None` if none of `keys` signed the token.
    pub fn verify_if_signed<'a>(
        &self,
        token: &'a Unverified<'_>,
        keys: &[PublicKey],
        now_unix_seconds: i64,
    ) -> Option<Result<&'a Value, String>> {
        let algorithms: Vec<&str> = self.algorithms.iter().map(String::as_str).collect();
        let claims = token.signed_claims(keys, &algorithms)?;
        Some(self.check_registered(claims, now_unix_seconds).map(|()| claims))
    }

    fn check_registered(&self, claims: &Value, now: i64) -> Result<(), String> {
        let Registered { audiences, expiry, not_before } =
            Registered::read(claims).map_err(|name| {
                format!("oidc: verify token: oidc: failed to unmarshal claims: {name:?} is invalid")
            })?;
        if !audiences.iter().any(|audience| self.audiences.contains(audience)) {
            return Err(format!(
                "oidc: verify token: oidc: expected audience in {:?} got {audiences:?}",
                self.audiences
            ));
        }
        // Clock skew is tolerated for `nbf` but not for `exp`, as OIDC libraries do.
        // `now` is rounded down, so a token that ends in this second may have ended.
        if expiry.is_none_or(|end| now >= end) {
            return Err("oidc: verify token: oidc: token is expired".to_owned());
        }
        if not_before.is_some_and(|start| now.saturating_add(LEEWAY_SECONDS) < start) {
            return Err("oidc: verify token: oidc: token is not valid yet".to_owned());
        }
        Ok(())
    }

    /// Maps claims to a user and applies the validation rules.
    pub fn user(&self, claims: &Value) -> Result<User, String> {
        let mut user = User { name: self.name(claims)?, ..User::default() };
        if let Some(source) = &self.groups {
            user.groups = match source {
                Source::Claim { name, prefix } => match claims.get(name) {
                    None => Vec::new(),
                    Some(value) => strings(value)
                        .ok_or_else(|| format!("oidc: parse groups claim {name:?}: must be a string or a list of strings"))?
                        .into_iter()
                        .map(|group| format!("{prefix}{group}"))
                        .collect(),
                },
                Source::Expression(expression) => {
                    evaluate_strings(expression, claims, "group claim")?
                }
            };
        }
        if let Some(source) = &self.uid {
            user.uid = match source {
                Source::Claim { name, .. } => text_claim(claims, name)
                    .ok_or_else(|| format!("oidc: parse uid claim {name:?}: claim not present"))?,
                Source::Expression(expression) => one_text(expression, claims, "uid")?,
            };
        }
        if let Some(id) = text_claim(claims, "jti").filter(|id| !id.is_empty()) {
            user.extra.insert(names::CREDENTIAL_ID.to_owned(), vec![format!("JTI={id}")]);
        }
        for Extra { key, value } in &self.extra {
            let values = evaluate_strings(value, claims, "extra claim")?;
            if !values.is_empty() {
                user.extra.insert(key.clone(), values);
            }
        }
        self.check(claims, &user)?;
        Ok(user)
    }

    fn name(&self, claims: &Value) -> Result<String, String> {
        match &self.user_name {
            Source::Expression(expression) => {
                let name = one_text(expression, claims, "username")?;
                if name.is_empty() {
                    Err("oidc: empty username via CEL expression is not allowed".to_owned())
                } else {
                    Ok(name)
                }
            }
            Source::Claim { name, prefix } => {
                let value = text_claim(claims, name).ok_or_else(|| {
                    format!("oidc: parse username claims {name:?}: claim not present")
                })?;
                let is_unconfirmed =
                    name == "email" && claims.get("email_verified").is_some_and(|one| one != true);
                if is_unconfirmed {
                    return Err("oidc: email not verified".to_owned());
                }
                Ok(format!("{prefix}{value}"))
            }
        }
    }

    fn check(&self, claims: &Value, user: &User) -> Result<(), String> {
        for Claim { name, value } in &self.required {
            let given = text_claim(claims, name)
                .ok_or_else(|| format!("oidc: required claim {name} not present in ID token"))?;
            if given != *value {
                return Err(format!(
                    "oidc: required claim {name} value does not match. Got = {given}, want = {value}"
                ));
            }
        }
        for rule in &self.claim_rules {
            rule.demand(claims).map_err(|reason| {
                format!("oidc: error evaluating claim validation expression: {reason}")
            })?;
        }
        let info = json!({
            "username": user.name, "uid": user.uid, "groups": user.groups, "extra": user.extra,
        });
        for rule in &self.user_rules {
            rule.demand(&info).map_err(|reason| {
                format!("oidc: error evaluating user info validation rule: {reason}")
            })?;
        }
        Ok(())
    }
}

fn text_claim(claims: &Value, name: &str) -> Option<String> {
    string(claims.get(name)?)
}

/// The result of an expression as a list. Unlike in a claim, null is not a string.
fn texts(value: &Value) -> Option<Vec<String>> {
    match value {
        Value::String(one) => Some(vec![one.clone().into()]),
        Value::Array(list) => list.iter().map(|one| one.as_str().map(str::to_owned)).collect(),
        _ => None,
    }
}

fn one_text(expression: &Expression, claims: &Value, what: &str) -> Result<String, String> {
    let refuse =
        |reason: String| format!("oidc: error evaluating {what} claim expression: {reason}");
    let value = expression.evaluate(claims).map_err(refuse)?;
    let text = value.as_str().map(str::to_owned);
    text.ok_or_else(|| refuse(format!("{what} claim expression must return a string")))
}

/// The non-empty strings that an expression evaluates to.
fn evaluate_strings(
    expression: &Expression,
    claims: &Value,
    what: &str,
) -> Result<Vec<String>, String> {
    let refuse = |reason: String| format!("oidc: error evaluating {what} expression: {reason}");
    let value = expression.evaluate(claims).map_err(refuse)?;
    if value.is_null() {
        return Ok(Vec::new());
    }
    let texts = texts(&value)
        .ok_or_else(|| refuse("expression must return a string or a list of strings".to_owned()))?;
    Ok(texts.into_iter().filter(|text| !text.is_empty()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::expression::Subject;
    use crate::jwt;
    use crate::signer::Signer;

    fn authenticator() -> Authenticator {
        Authenticator {
            issuer: "https://a".to_owned(),
            discovery_url: None,
            authorities: None,
            audiences: vec!["x".to_owned(), "y".to_owned()],
            algorithms: vec!["ES256".to_owned()],
            user_name: Source::claim("sub", "a:"),
            groups: Some(Source::claim("groups", "g:")),
            uid: None,
            extra: Vec::new(),
            required: Vec::new(),
            claim_rules: Vec::new(),
            user_rules: Vec::new(),
        }
    }

    #[test]
    fn claims_map_to_users() {
        let claims = json!({
            "sub": "alice", "groups": ["dev", "ops"], "jti": "7", "email": "a@b",
            "email_verified": false, "team": {"name": "red"},
        });
        let plain = authenticator();
        let user = plain.user(&claims).expect("a user");
        assert_eq!(user.name, "a:alice");
        assert_eq!(user.groups, ["g:dev", "g:ops"]);
        assert_eq!(user.extra[names::CREDENTIAL_ID], ["JTI=7"]);
        let one = json!({"sub": "alice", "groups": "dev"});
        assert_eq!(plain.user(&one).expect("a user").groups, ["g:dev"]);
        let none = json!({"sub": "alice", "groups": null});
        assert!(plain.user(&none).expect("a user").groups.is_empty());
        let by_email = Authenticator { user_name: Source::claim("email", ""), ..plain.clone() };
        assert_eq!(by_email.user(&claims), Err("oidc: email not verified".to_owned()));
        let expression = |source: &str| Expression::new(source, Subject::Claims).expect(source);
        let made = Authenticator {
            user_name: Source::Expression(expression("claims.sub + '@' + claims.team.name")),
            groups: Some(Source::Expression(expression("claims.groups.filter(g, g != 'ops')"))),
            extra: vec![Extra {
                key: "a.b/team".to_owned(),
                value: expression("claims.team.name"),
            }],
            ..plain.clone()
        };
        let user = made.user(&claims).expect("a user");
        assert_eq!(
            (user.name.as_str(), user.groups.as_slice()),
            ("alice@red", &["dev".to_owned()][..])
        );
        assert_eq!(user.extra["a.b/team"], ["red"]);
        assert!(made.user(&json!({"sub": "alice"})).is_err(), "a claim is missing");
    }

    #[test]
    fn rules_refuse() {
        let claims = json!({"sub": "system:admin", "hd": "example.org"});
        let mut strict = authenticator();
        strict.user_name = Source::claim("sub", "");
        strict.required = vec![Claim { name: "hd".to_owned(), value: "example.com".to_owned() }];
        assert!(strict.user(&claims).expect_err("refused").contains("does not match"));
        strict.required.clear();
        let rule = "!user.username.startsWith('system:')";
        strict.user_rules =
            vec![Condition::new(rule, "reserved", Subject::User).expect("a condition")];
        assert!(strict.user(&claims).expect_err("refused").contains("failed: reserved"));
    }

    #[test]
    fn invalid_tokens_are_refused() {
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
            .expect("a key")
            .serialize_pem();
        let signer = Signer::from_pem(key.as_bytes()).expect("a key");
        let keys = [signer.public_key().clone()];
        let own = authenticator();
        for (claims, expected) in [
            (json!({"iss": "https://a", "aud": "y", "exp": 100}), ""),
            (json!({"iss": "https://a", "aud": ["z"], "exp": 100}), "expected audience"),
            (json!({"iss": "https://a", "aud": "x", "exp": 40}), "expired"),
            (json!({"iss": "https://a", "aud": "x", "exp": 50}), "expired"),
            (json!({"iss": "https://a", "aud": "x", "exp": 50.5}), "expired"),
            (json!({"iss": "https://a", "aud": "x", "exp": 51}), ""),
            (json!({"iss": "https://a", "aud": "x"}), "expired"),
            (json!({"iss": "https://a", "aud": "x", "exp": 999, "nbf": 500}), "not valid yet"),
        ] {
            let text = jwt::sign(&signer, &claims).expect("random bytes");
            let token = Unverified::read(&text).expect("a token");
            assert!(own.is_for(&token));
            let error = own.verify(&token, &keys, 50).err().unwrap_or_default();
            assert_eq!(error.is_empty(), expected.is_empty(), "{claims}: {error}");
            assert!(error.contains(expected), "{claims}: {error}");
            assert!(own.verify(&token, &[], 50).is_err(), "no keys");
        }
        let foreign = jwt::sign(&signer, &json!({"iss": "https://b"})).expect("random bytes");
        assert!(!own.is_for(&Unverified::read(&foreign).expect("a token")));
    }
}
