//! The audit policy of `--audit-policy-file`.

use std::path::Path;

use mainstay_access::authn::User;
use mainstay_json::Value;
use mainstay_kube_base::config_file::{self, Shape};
use mainstay_machinery::request::path::RequestInfo;
use mainstay_machinery::schema::spelling;
use serde::Deserialize;

const SHAPE: Shape = Shape::Struct(&[
    ("apiVersion", Shape::String),
    ("kind", Shape::String),
    ("metadata", Shape::Any),
    ("omitStages", Shape::STRINGS),
    ("omitManagedFields", Shape::Bool),
    ("rules", Shape::List(&RULE)),
]);

const RULE: Shape = Shape::Struct(&[
    ("level", Shape::String),
    ("users", Shape::STRINGS),
    ("userGroups", Shape::STRINGS),
    ("verbs", Shape::STRINGS),
    ("namespaces", Shape::STRINGS),
    ("nonResourceURLs", Shape::STRINGS),
    ("omitStages", Shape::STRINGS),
    ("omitManagedFields", Shape::Bool),
    (
        "resources",
        Shape::List(&Shape::Struct(&[
            ("group", Shape::String),
            ("resources", Shape::STRINGS),
            ("resourceNames", Shape::STRINGS),
        ])),
    ),
]);

const LEVELS: [&str; 4] = ["None", "Metadata", "Request", "RequestResponse"];
const STAGES: [&str; 4] = ["RequestReceived", "ResponseStarted", "ResponseComplete", "Panic"];

/// Those of requests for resources, and of other requests.
const VERBS: &str =
    "get list watch create update patch delete deletecollection proxy head post put options trace";

/// How much of a request is recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Deserialize)]
pub enum Level {
    #[default]
    None,
    /// The user, the request's attributes and the outcome.
    Metadata,
    /// Also the request body.
    Request,
    /// Also the response body.
    RequestResponse,
}

impl Level {
    pub fn text(self) -> &'static str {
        match self {
            Level::None => "None",
            Level::Metadata => "Metadata",
            Level::Request => "Request",
            Level::RequestResponse => "RequestResponse",
        }
    }
}

/// When an event is emitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub enum Stage {
    RequestReceived,
    ResponseStarted,
    ResponseComplete,
    Panic,
}

impl Stage {
    pub fn text(self) -> &'static str {
        match self {
            Stage::RequestReceived => "RequestReceived",
            Stage::ResponseStarted => "ResponseStarted",
            Stage::ResponseComplete => "ResponseComplete",
            Stage::Panic => "Panic",
        }
    }
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Policy {
    api_version: String,
    kind: String,
    rules: Vec<Rule>,
    omit_stages: Vec<Stage>,
    omit_managed_fields: bool,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Rule {
    level: Level,
    users: Vec<String>,
    user_groups: Vec<String>,
    verbs: Vec<String>,
    resources: Vec<Resources>,
    namespaces: Vec<String>,
    #[serde(rename = "nonResourceURLs")]
    paths: Vec<String>,
    omit_stages: Vec<Stage>,
    omit_managed_fields: Option<bool>,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Resources {
    group: String,
    resources: Vec<String>,
    resource_names: Vec<String>,
}

/// The policy's decision for one request.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct AuditConfig {
    pub level: Level,
    pub omitted: Vec<Stage>,
    pub omit_managed_fields: bool,
}

impl Policy {
    /// # Errors
    /// The file is unreadable or invalid.
    pub fn read(path: &Path) -> Result<Policy, String> {
        let content = std::fs::read(path).map_err(|error| error.to_string());
        content
            .and_then(Policy::parse)
            .map_err(|reason| format!("--audit-policy-file: {}: {reason}", path.display()))
    }

    fn parse(content: impl AsRef<[u8]>) -> Result<Policy, String> {
        let document = config_file::parse(content.as_ref(), SHAPE)?;
        check_stages(&document)?;
        for (index, rule) in document["rules"].as_array().into_iter().flatten().enumerate() {
            check_word("level", &rule["level"], LEVELS)
                .and_then(|()| check_stages(rule))
                .map_err(|reason| format!("rules[{index}].{reason}"))?;
        }
        let policy: Policy =
            mainstay_json::from_value(document).map_err(|error| error.to_string())?;
        if policy.api_version != "audit.k8s.io/v1" || policy.kind != "Policy" {
            let version = &policy.api_version;
            let kind = &policy.kind;
            return Err(format!(
                "it is a {version:?} {kind:?}, not an \"audit.k8s.io/v1\" \"Policy\""
            ));
        }
        if policy.rules.is_empty() {
            return Err("loaded illegal policy with 0 rules".to_owned());
        }
        for (index, rule) in policy.rules.iter().enumerate() {
            rule.check_names().map_err(|reason| format!("rules[{index}].{reason}"))?;
            let of_resources = !rule.resources.is_empty() || !rule.namespaces.is_empty();
            if of_resources && !rule.paths.is_empty() {
                return Err(format!(
                    "rules[{index}].nonResourceURLs: Invalid value: rules cannot apply to both \
                     regular resources and non-resource URLs"
                ));
            }
            let is_valid = |path: &&String| {
                let prefix = path.strip_suffix('*').unwrap_or(path);
                *path == "*" || (path.starts_with('/') && !prefix.contains('*'))
            };
            if let Some(path) = rule.paths.iter().find(|path| !is_valid(path)) {
                return Err(format!(
                    "rules[{index}].nonResourceURLs: Invalid value: {path:?}: must begin with '/', \
                     and may have '*' only at its end"
                ));
            }
            if rule
                .resources
                .iter()
                .any(|one| one.resources.is_empty() && !one.resource_names.is_empty())
            {
                return Err(format!(
                    "rules[{index}].resources.resourceNames: using resourceNames requires at least \
                     one resource"
                ));
            }
        }
        Ok(policy)
    }

    /// The first matching rule decides.
    pub(crate) fn config_for(&self, user: &User, info: &RequestInfo) -> AuditConfig {
        let rule = self.rules.iter().find(|rule| rule.matches(user, info));
        let mut omitted = self.omit_stages.clone();
        omitted.extend(rule.iter().flat_map(|rule| &rule.omit_stages));
        let omits = rule.and_then(|rule| rule.omit_managed_fields);
        AuditConfig {
            level: rule.map_or(Level::None, |rule| rule.level),
            omitted,
            omit_managed_fields: omits.unwrap_or(self.omit_managed_fields),
        }
    }
}

fn check_stages(owner: &Value) -> Result<(), String> {
    let mut stages = owner["omitStages"].as_array().into_iter().flatten();
    stages.try_for_each(|stage| check_word("omitStages", stage, STAGES))
}

fn check_word(field: &str, value: &Value, known: [&str; 4]) -> Result<(), String> {
    let word = value.as_str().ok_or_else(|| format!("{field}: Required value"))?;
    match spelling::nearest(word, known, 1) {
        Some(meant) if meant == word => Ok(()),
        Some(meant) => Err(format!("{field}: there is no {word:?}; did you mean {meant:?}?")),
        None => Err(format!("{field}: {word:?} is not one of {}", known.join(", "))),
    }
}

fn fits(list: &[String], value: &str) -> bool {
    list.is_empty() || list.iter().any(|one| one == value)
}

impl Rule {
    /// Fails on a name that no request can have. The requests that were meant would get a later rule's level.
    fn check_names(&self) -> Result<(), String> {
        let lists = [
            ("users", &self.users),
            ("userGroups", &self.user_groups),
            ("verbs", &self.verbs),
            ("namespaces", &self.namespaces),
        ];
        let of_objects = self.resources.iter().map(|it| ("resourceNames", &it.resource_names));
        for (field, names) in lists.into_iter().chain(of_objects) {
            if let Some(name) = names.iter().find(|name| name.contains('*')) {
                return Err(format!(
                    "{field}: {name:?} matches nothing; list whole names, or to match all, omit {field}"
                ));
            }
        }
        let is_in_label = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit() || it == '-';
        if let Some(name) = self.namespaces.iter().find(|name| !name.chars().all(is_in_label)) {
            return Err(format!("namespaces: {name:?} is no valid name of a namespace"));
        }
        // Policies also list verbs that are only authorized, such as `impersonate`, which does no harm.
        for verb in &self.verbs {
            if ["post", "put"].contains(&verb.as_str()) && self.paths.is_empty() {
                return Err(format!(
                    "verbs: no request for a resource has {verb:?}; use create or update, or add nonResourceURLs"
                ));
            }
            let meant = spelling::nearest(verb, VERBS.split(' '), 1);
            if let Some(meant) = meant.filter(|meant| meant != verb) {
                return Err(format!("verbs: there is no {verb:?}; did you mean {meant:?}?"));
            }
        }
        for (index, Resources { group, resources, .. }) in self.resources.iter().enumerate() {
            if resources.iter().any(|name| name == "*/*") {
                return Err(format!("resources[{index}]: \"*/*\" matches nothing; use \"*\""));
            }
            let mut names = resources.iter().map(String::as_str).chain(["*"]);
            names
                .try_for_each(|name| spelling::check_with_subresource(&[group], name))
                .map_err(|reason| format!("resources[{index}]: {reason}"))?;
        }
        Ok(())
    }

    fn matches(&self, user: &User, info: &RequestInfo) -> bool {
        let groups = &self.user_groups;
        if !fits(&self.users, &user.name)
            || !(groups.is_empty() || groups.iter().any(|group| user.is_in(group)))
            || !fits(&self.verbs, info.verb)
        {
            return false;
        }
        if !self.resources.is_empty() || !self.namespaces.is_empty() {
            return info.is_resource
                && fits(&self.namespaces, &info.namespace)
                && (self.resources.is_empty()
                    || self.resources.iter().any(|one| one.matches(info)));
        }
        let is_it = |pattern: &String| match pattern.strip_suffix('*') {
            Some(start) => info.path.starts_with(start.trim_end_matches('*')),
            None => info.path == *pattern,
        };
        self.paths.is_empty() || (!info.is_resource && self.paths.iter().any(is_it))
    }
}

impl Resources {
    fn matches(&self, info: &RequestInfo) -> bool {
        if self.group != "*" && self.group != info.group {
            return false;
        }
        let resource = info.resource.as_str();
        let sub = info.subresource.as_str();
        let is_it = |pattern: &String| match pattern.split_once('/') {
            _ if pattern == "*" => true,
            None => sub.is_empty() && pattern == resource,
            Some(("*", pattern)) => !sub.is_empty() && pattern == sub,
            Some((pattern, "*")) => pattern == resource,
            Some(pattern) => pattern == (resource, sub),
        };
        self.resources.is_empty()
            || (fits(&self.resource_names, &info.name) && self.resources.iter().any(is_it))
    }
}

#[cfg(test)]
mod tests {
    use http::Method;
    use mainstay_machinery::request::path;

    use super::*;

    const POLICY: &str = "
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
omitManagedFields: true
rules:
- level: None
  nonResourceURLs: ['/healthz*', '/version']
- level: None
  users: ['system:kube-proxy']
  verbs: [watch]
- level: Metadata
  resources:
  - {group: '', resources: [secrets, pods/log, '*/status']}
  - {group: apps, resources: ['deployments/*'], resourceNames: [d]}
- level: RequestResponse
  omitManagedFields: false
  omitStages: [ResponseStarted]
  userGroups: [ops]
- level: Request
  namespaces: ['n']
";

    #[test]
    fn the_first_rule_counts() {
        let policy = Policy::parse(POLICY).unwrap();
        for (user, group, method, path, expected) in [
            ("a", "", Method::GET, "/healthz/ping", Level::None),
            ("a", "", Method::GET, "/version", Level::None),
            ("a", "ops", Method::GET, "/metrics", Level::RequestResponse),
            ("system:kube-proxy", "ops", Method::GET, "/api/v1/watch/services", Level::None),
            ("a", "ops", Method::GET, "/api/v1/namespaces/n/secrets/s", Level::Metadata),
            ("a", "", Method::GET, "/api/v1/namespaces/n/pods/p/log", Level::Metadata),
            ("a", "", Method::GET, "/api/v1/namespaces/n/pods/p", Level::Request),
            ("a", "", Method::PUT, "/api/v1/nodes/n/status", Level::Metadata),
            (
                "a",
                "",
                Method::PUT,
                "/apis/apps/v1/namespaces/m/deployments/d/scale",
                Level::Metadata,
            ),
            ("a", "", Method::PUT, "/apis/apps/v1/namespaces/m/deployments/e/scale", Level::None),
            ("a", "", Method::GET, "/api/v1/nodes", Level::None),
        ] {
            let user =
                User { name: user.to_owned(), groups: vec![group.to_owned()], ..User::default() };
            let info = path::parse(&method, path, false, None);
            let config = policy.config_for(&user, &info);
            assert_eq!(config.level, expected, "{method} {path}");
            let by_rule = expected == Level::RequestResponse;
            assert_eq!(config.omit_managed_fields, !by_rule);
            assert_eq!(config.omitted.len(), 1 + usize::from(by_rule));
        }
    }

    #[test]
    fn invalid_policies_are_rejected() {
        for (text, expected) in [
            ("{kind: Policy}", "not an"),
            ("{apiVersion: audit.k8s.io/v1, kind: Policy}", "0 rules"),
            (
                "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Some}]}",
                "RequestResponse",
            ),
            (
                "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None, namespaces: [a], \
                 nonResourceURLs: [/b]}]}",
                "rules[0].nonResourceURLs",
            ),
        ] {
            let error = Policy::parse(text).expect_err("a mistake");
            assert!(error.contains(expected), "{error}, not {expected}");
        }
    }

    fn with_rule(rule: &str) -> Result<Policy, String> {
        Policy::parse(format!(
            "{{apiVersion: audit.k8s.io/v1, kind: Policy, metadata: {{name: p}}, rules: [{{{rule}}}]}}"
        ))
    }

    #[test]
    fn slips_are_refused() {
        for (rule, expected) in [
            ("level: Request, resource: []", "unknown field \"rules[0].resource\""),
            ("level: Request, level: None", "already set"),
            ("users: [a]", "rules[0].level: Required value"),
            ("level: metadata", "mean \"Metadata\""),
            ("level: None, omitStages: [RequestRecieved]", "mean \"RequestReceived\""),
            ("level: None, verbs: [GET]", "mean \"get\""),
            ("level: None, verbs: ['*']", "omit verbs"),
            ("level: None, namespaces: ['*']", "omit namespaces"),
            ("level: None, resources: [{resources: [secret]}]", "mean \"secrets\""),
            ("level: None, resources: [{resources: [pods/logs]}]", "mean \"pods/log\""),
            ("level: None, resources: [{}, {group: app}]", "rules[0].resources[1]: "),
        ] {
            let error = with_rule(rule).expect_err(rule);
            assert!(error.contains(expected), "{error}, not {expected}");
        }
    }

    #[test]
    fn names_of_older_policies_are_accepted() {
        let rule = "level: None, verbs: [get, impersonate], resources: [{group: extensions}, \
                    {group: settings.k8s.io}, {group: metrics.k8s.io}, {resources: [componentstatuses]}]";
        with_rule(rule).unwrap();
    }
}
