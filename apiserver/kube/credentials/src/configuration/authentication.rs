//! `AuthenticationConfiguration`: trusted JWT issuers, their claim mappings, and anonymous access.

use mainstay_json::Value;
use serde::Deserialize;

use super::problem::Problems;
use crate::expression::{Condition, Expression, Subject};
use crate::oidc::{Authenticator, Claim, Extra, Source};

const AUTHENTICATORS_MAX: usize = 64;

/// A validated configuration.
#[derive(Debug, Default, PartialEq)]
pub struct Configuration {
    pub authenticators: Vec<Authenticator>,
    /// Whether anonymous requests are allowed, and on which paths. No paths means all.
    pub anonymous: Option<(bool, Vec<String>)>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Document {
    #[serde(default)]
    jwt: Vec<Entry>,
    anonymous: Option<AnonymousFields>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct AnonymousFields {
    enabled: bool,
    conditions: Vec<PathCondition>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct PathCondition {
    path: String,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct Entry {
    issuer: Issuer,
    claim_validation_rules: Vec<ClaimRule>,
    claim_mappings: Mappings,
    user_validation_rules: Vec<UserRule>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct Issuer {
    url: String,
    #[serde(rename = "discoveryURL")]
    discovery_url: Option<String>,
    certificate_authority: String,
    audiences: Vec<String>,
    audience_match_policy: String,
    egress_selector_type: String,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct ClaimRule {
    claim: String,
    required_value: String,
    expression: String,
    message: String,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct Mappings {
    username: Mapping,
    groups: Mapping,
    uid: Mapping,
    extra: Vec<ExtraMapping>,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct Mapping {
    claim: String,
    prefix: Option<String>,
    expression: String,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct ExtraMapping {
    key: String,
    value_expression: String,
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
struct UserRule {
    expression: String,
    message: String,
}

/// Parses and validates a document. `own_issuers` are the service account issuers, which no JWT
/// authenticator may use.
pub fn read(document: &Value, own_issuers: &[String]) -> Result<Configuration, String> {
    let document: Document = super::decode(document, "AuthenticationConfiguration")?;
    let mut problems = Problems::default();
    if document.jwt.len() > AUTHENTICATORS_MAX {
        problems.too_many("jwt", document.jwt.len(), AUTHENTICATORS_MAX);
        problems.into_result()?;
        return Ok(Configuration::default());
    }
    let mut authenticators: Vec<Authenticator> = Vec::new();
    for (at, entry) in document.jwt.into_iter().enumerate() {
        let mut reader = Reader { problems: &mut problems, prefix_path: format!("jwt[{at}]") };
        let authenticator = reader.authenticator(entry, own_issuers);
        let same = |known: &Authenticator| known.issuer == authenticator.issuer;
        if authenticators.iter().any(same) {
            problems.duplicate(&format!("jwt[{at}].issuer.url"), &authenticator.issuer);
        }
        if let Some(url) = &authenticator.discovery_url
            && authenticators.iter().any(|known| known.discovery_url.as_ref() == Some(url))
        {
            problems.duplicate(&format!("jwt[{at}].issuer.discoveryURL"), url);
        }
        authenticators.push(authenticator);
    }
    let anonymous = document.anonymous.map(|anonymous| {
        if !anonymous.enabled && !anonymous.conditions.is_empty() {
            let reason = "enabled should be set to true when conditions are defined";
            problems.invalid("anonymous.conditions", "", reason);
        }
        (anonymous.enabled, anonymous.conditions.into_iter().map(|one| one.path).collect())
    });
    problems.into_result()?;
    Ok(Configuration { authenticators, anonymous })
}

/// Converts one authenticator and collects its validation errors.
struct Reader<'a> {
    problems: &'a mut Problems,
    prefix_path: String,
}

impl Reader<'_> {
    fn field(&self, name: &str) -> String {
        format!("{}.{name}", self.prefix_path)
    }

    fn authenticator(&mut self, entry: Entry, own_issuers: &[String]) -> Authenticator {
        self.issuer(&entry.issuer, own_issuers);
        let (required, rules) = self.claim_rules(entry.claim_validation_rules);
        let mappings = entry.claim_mappings;
        let user_name = self.source("claimMappings.username", &mappings.username, true);
        let groups = self.source("claimMappings.groups", &mappings.groups, true);
        let uid = self.source("claimMappings.uid", &mappings.uid, false);
        let extra = self.extra(mappings.extra);
        if user_name.is_none()
            && mappings.username.claim.is_empty()
            && mappings.username.expression.is_empty()
        {
            let field = self.field("claimMappings.username");
            self.problems.required(&field, "claim or expression is required");
        }
        self.email(&user_name, &rules, &extra);
        let users = self.user_rules(entry.user_validation_rules);
        let issuer = entry.issuer;
        Authenticator {
            issuer: issuer.url,
            discovery_url: issuer.discovery_url.filter(|url| !url.is_empty()),
            authorities: Some(issuer.certificate_authority).filter(|pem| !pem.is_empty()),
            audiences: issuer.audiences,
            algorithms: crate::key::ALGORITHMS.map(str::to_owned).to_vec(),
            user_name: user_name.unwrap_or_else(|| Source::claim("", "")),
            groups,
            uid,
            extra,
            required,
            claim_rules: rules,
            user_rules: users,
        }
    }

    fn issuer(&mut self, issuer: &Issuer, own_issuers: &[String]) {
        let url = self.field("issuer.url");
        let discovery = self.field("issuer.discoveryURL");
        if issuer.url.is_empty() {
            self.problems.required(&url, "");
        } else {
            if own_issuers.contains(&issuer.url) {
                let own = own_issuers.join(" ");
                let reason = format!("URL must not overlap with disallowed issuers: [{own}]");
                self.problems.invalid(&url, &issuer.url, &reason);
            }
            self.url(&url, &issuer.url);
        }
        if let Some(other) = issuer.discovery_url.as_ref().filter(|other| !other.is_empty()) {
            if other.trim_end_matches('/') == issuer.url.trim_end_matches('/') {
                self.problems.invalid(&discovery, other, "discoveryURL must be different from URL");
            }
            self.url(&discovery, other);
        }
        self.audiences(issuer);
        if !issuer.egress_selector_type.is_empty() {
            let field = self.field("issuer.egressSelectorType");
            let reason = "this server has no egress selectors";
            self.problems.invalid(&field, &issuer.egress_selector_type, reason);
        }
    }

    fn url(&mut self, field: &str, text: &str) {
        let rest = text.strip_prefix("https://");
        if rest.is_none() {
            self.problems.invalid(field, text, "URL scheme must be https");
        }
        let rest = rest.unwrap_or(text);
        let host = rest.split(['/', '?', '#']).next().unwrap_or("");
        for (is_wrong, reason) in [
            (host.contains('@'), "URL must not contain a username or password"),
            (rest.contains('?'), "URL must not contain a query"),
            (rest.contains('#'), "URL must not contain a fragment"),
        ] {
            if is_wrong {
                self.problems.invalid(field, text, reason);
            }
        }
    }

    fn audiences(&mut self, issuer: &Issuer) {
        let field = self.field("issuer.audiences");
        if issuer.audiences.is_empty() {
            self.problems.required(&field, &format!("at least one {field} is required"));
            return;
        }
        for (at, audience) in issuer.audiences.iter().enumerate() {
            let field = format!("{field}[{at}]");
            if audience.is_empty() {
                self.problems.required(&field, "");
            }
            if issuer.audiences[..at].contains(audience) {
                self.problems.duplicate(&field, audience);
            }
        }
        let policy = issuer.audience_match_policy.as_str();
        let reason = match (issuer.audiences.len(), policy) {
            (1, "" | "MatchAny") | (2.., "MatchAny") => return,
            (1, _) => "audienceMatchPolicy must be empty or MatchAny for single audience",
            _ => "audienceMatchPolicy must be MatchAny for multiple audiences",
        };
        let field = self.field("issuer.audienceMatchPolicy");
        self.problems.invalid(&field, policy, reason);
    }

    /// Returns the required claims and the CEL rules.
    fn claim_rules(&mut self, rules: Vec<ClaimRule>) -> (Vec<Claim>, Vec<Condition>) {
        let (mut required, mut conditions): (Vec<Claim>, Vec<Condition>) = Default::default();
        for (at, rule) in rules.into_iter().enumerate() {
            let prefix_path = self.field(&format!("claimValidationRules[{at}]"));
            match (rule.claim.is_empty(), rule.expression.is_empty()) {
                (false, false) => {
                    let reason = "claim and expression can't both be set";
                    self.problems.invalid(&prefix_path, &rule.claim, reason);
                }
                (true, true) => {
                    self.problems.required(&prefix_path, "claim or expression is required");
                }
                (false, true) => {
                    if !rule.message.is_empty() {
                        let reason = "may not be specified when claim is set";
                        self.problems.invalid(
                            &format!("{prefix_path}.message"),
                            &rule.message,
                            reason,
                        );
                    }
                    if required.iter().any(|known| known.name == rule.claim) {
                        self.problems.duplicate(&format!("{prefix_path}.claim"), &rule.claim);
                    }
                    required.push(Claim { name: rule.claim, value: rule.required_value });
                }
                (true, false) => {
                    if !rule.required_value.is_empty() {
                        let field = "requiredValue";
                        let reason = "may not be specified when expression is set";
                        let value = &rule.required_value;
                        self.problems.invalid(&format!("{prefix_path}.{field}"), value, reason);
                    }
                    let known = &mut conditions;
                    self.condition(
                        &prefix_path,
                        &rule.expression,
                        &rule.message,
                        Subject::Claims,
                        known,
                    );
                }
            }
        }
        (required, conditions)
    }

    fn user_rules(&mut self, rules: Vec<UserRule>) -> Vec<Condition> {
        let mut conditions = Vec::new();
        for (at, rule) in rules.into_iter().enumerate() {
            let prefix_path = self.field(&format!("userValidationRules[{at}]"));
            if rule.expression.is_empty() {
                self.problems.required(&format!("{prefix_path}.expression"), "");
                continue;
            }
            let known = &mut conditions;
            self.condition(&prefix_path, &rule.expression, &rule.message, Subject::User, known);
        }
        conditions
    }

    fn condition(
        &mut self,
        prefix_path: &str,
        source: &str,
        message: &str,
        subject: Subject,
        known: &mut Vec<Condition>,
    ) {
        let field = format!("{prefix_path}.expression");
        if known.iter().any(|known| known.source() == source) {
            self.problems.duplicate(&field, source);
            return;
        }
        match Condition::new(source, message, subject) {
            Ok(condition) => known.push(condition),
            Err(reason) => self.problems.invalid(&field, source, &reason),
        }
    }

    /// The source of a user attribute, or `None` if the mapping is absent or invalid.
    fn source(&mut self, name: &str, mapping: &Mapping, has_prefix: bool) -> Option<Source> {
        let prefix_path = self.field(name);
        match (mapping.claim.is_empty(), mapping.expression.is_empty()) {
            (true, true) => None,
            (false, false) => {
                self.problems.invalid(&prefix_path, "", "claim and expression can't both be set");
                None
            }
            (false, true) => {
                if has_prefix && mapping.prefix.is_none() {
                    let reason = "prefix is required when claim is set. It can be set to an empty string to disable prefixing";
                    self.problems.required(&format!("{prefix_path}.prefix"), reason);
                }
                let prefix = mapping.prefix.as_deref().unwrap_or("");
                Some(Source::claim(&mapping.claim, prefix))
            }
            (true, false) => {
                if let Some(prefix) = &mapping.prefix {
                    let reason = "may not be specified when expression is set";
                    self.problems.invalid(&format!("{prefix_path}.prefix"), prefix, reason);
                }
                self.expression(&format!("{prefix_path}.expression"), &mapping.expression)
                    .map(Source::Expression)
            }
        }
    }

    fn expression(&mut self, field: &str, source: &str) -> Option<Expression> {
        match Expression::new(source, Subject::Claims) {
            Ok(expression) => Some(expression),
            Err(reason) => {
                self.problems.invalid(field, source, &reason);
                None
            }
        }
    }

    fn extra(&mut self, mappings: Vec<ExtraMapping>) -> Vec<Extra> {
        let mut extra: Vec<Extra> = Vec::new();
        for (at, mapping) in mappings.into_iter().enumerate() {
            let prefix_path = self.field(&format!("claimMappings.extra[{at}]"));
            let key = mapping.key;
            let field = format!("{prefix_path}.key");
            let domain = key.split_once('/').map_or("", |(domain, _)| domain);
            let is_below = |own: &str| domain == own || domain.ends_with(&format!(".{own}"));
            if !is_domain_path(&key) {
                let reason = "must be a domain-prefixed path (such as \"acme.io/foo\")";
                self.problems.invalid(&field, &key, reason);
            }
            if key.to_lowercase() != key {
                self.problems.invalid(&field, &key, "must be lowercase");
            }
            if is_below("kubernetes.io") || is_below("k8s.io") {
                let reason =
                    "k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use";
                self.problems.invalid(&field, &key, reason);
            }
            if extra.iter().any(|known| known.key == key) {
                self.problems.duplicate(&field, &key);
                continue;
            }
            let field = format!("{prefix_path}.valueExpression");
            if mapping.value_expression.is_empty() {
                self.problems.required(&field, "");
                continue;
            }
            if let Some(value) = self.expression(&field, &mapping.value_expression) {
                extra.push(Extra { key, value });
            }
        }
        extra
    }

    /// A user name derived from `claims.email` requires a check of `claims.email_verified`.
    fn email(&mut self, user_name: &Option<Source>, rules: &[Condition], extra: &[Extra]) {
        let Some(Source::Expression(user_name)) = user_name else { return };
        let confirmed = |expression: &Expression| expression.uses_claim("email_verified");
        let is_confirmed = confirmed(user_name)
            || rules.iter().any(|rule| confirmed(rule.expression()))
            || extra.iter().any(|extra| confirmed(&extra.value));
        if user_name.uses_claim("email") && !is_confirmed {
            let field = self.field("claimMappings.username.expression");
            let reason = "claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when claims.email is used in claimMappings.username.expression";
            self.problems.invalid(&field, user_name.source(), reason);
        }
    }
}

/// `example.org/some/path`
fn is_domain_path(key: &str) -> bool {
    key.split_once('/').is_some_and(|(domain, path)| {
        crate::user::is_subdomain(domain) && domain.contains('.') && !path.is_empty()
    })
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    fn good() -> Value {
        json!({
            "issuer": {"url": "https://a.example", "audiences": ["x"]},
            "claimMappings": {"username": {"claim": "sub", "prefix": "a:"}},
        })
    }

    fn read_one(entry: Value) -> Result<Configuration, String> {
        let document = json!({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "AuthenticationConfiguration",
            "jwt": [entry], "anonymous": {"enabled": true, "conditions": [{"path": "/livez"}]},
        });
        read(&document, &["https://own".to_owned()])
    }

    #[test]
    fn issuers_and_paths() {
        let read = read_one(good()).expect("good");
        assert_eq!(read.authenticators[0].issuer, "https://a.example");
        assert_eq!(read.anonymous, Some((true, vec!["/livez".to_owned()])));
    }

    #[test]
    fn errors_name_the_field() {
        for (path, value, expected) in [
            ("/issuer/url", json!(""), "jwt[0].issuer.url: Required value"),
            ("/issuer/url", json!("http://a"), "URL scheme must be https"),
            ("/issuer/url", json!("https://own"), "must not overlap with disallowed issuers"),
            ("/issuer/url", json!("https://a:b@c"), "username or password"),
            ("/issuer/audiences", json!([]), "jwt[0].issuer.audiences: Required value"),
            ("/issuer/audiences", json!(["a", "b"]), "must be MatchAny for multiple audiences"),
            ("/claimMappings/username", json!({}), "claim or expression is required"),
            ("/claimMappings/username", json!({"claim": "sub"}), "prefix is required"),
            (
                "/claimMappings/username",
                json!({"expression": "claims.email"}),
                "claims.email_verified must be used",
            ),
            (
                "/claimMappings/username",
                json!({"expression": "claims."}),
                "jwt[0].claimMappings.username.expression: Invalid value",
            ),
            (
                "/claimMappings",
                json!({"username": {"expression": "claims.sub"},
                    "extra": [{"key": "k8s.io/a", "valueExpression": "'b'"}]}),
                "reserved for Kubernetes use",
            ),
            ("/claimMappings", json!({"user": {}}), "strict decoding error"),
        ] {
            let mut entry = good();
            *entry.pointer_mut(path).expect(path) = value.clone();
            let error = read_one(entry).expect_err("a mistake");
            assert!(error.contains(expected), "{path} {value}: {error}, not {expected}");
        }
    }
}
