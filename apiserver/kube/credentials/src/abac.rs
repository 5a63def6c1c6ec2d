//! Attribute-based access control: the `--authorization-policy-file`, with one JSON policy per
//! line.

use mainstay_json::node::Node;
use mainstay_json::{Value, parser};
use mainstay_machinery::schema::spelling;

use crate::{User, names};

const ALL: &str = "*";

const KEYS: &[&str] = &["apiVersion", "kind", "spec"];
const SPEC_KEYS: &[&str] =
    &["user", "group", "readonly", "apiGroup", "resource", "namespace", "nonResourcePath"];
const UNVERSIONED_KEYS: &[&str] =
    &["apiVersion", "kind", "user", "group", "readonly", "resource", "namespace"];

/// All policies of a file.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct Policies(Vec<Policy>);

/// One policy: a subject and what it may do.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub struct Policy {
    user: String,
    group: String,
    pub is_read_only: bool,
    pub api_group: String,
    pub resource: String,
    pub namespace: String,
    pub path: String,
}

/// The request attributes that policies match.
#[derive(Debug, Clone, Copy, Default)]
pub struct Attributes<'a> {
    pub verb: &'a str,
    pub api_group: &'a str,
    pub resource: &'a str,
    pub namespace: &'a str,
    /// Empty for a resource request.
    pub path: &'a str,
}

impl Policies {
    /// Parses a policy file. An error names the line and the cause.
    pub fn read(text: &str) -> Result<Policies, String> {
        let mut policies = Vec::new();
        for (number, line) in text.lines().enumerate() {
            let content = line.trim();
            if content.is_empty() || content.starts_with('#') {
                continue;
            }
            let policy = parser::parse(content.as_bytes()).map_err(|error| error.to_string());
            let policy = policy.and_then(|line| Policy::read(&line));
            policies.push(
                policy.map_err(|reason| format!("line {}: {content}: {reason}", number + 1))?,
            );
        }
        Ok(Policies(policies))
    }

    pub fn allow(&self, user: &User, request: &Attributes<'_>) -> bool {
        self.0.iter().any(|policy| policy.applies_to(user) && policy.allows(request))
    }

    /// The policies that apply to a user in a namespace.
    pub fn of<'a>(
        &'a self,
        user: &'a User,
        namespace: &'a str,
    ) -> impl Iterator<Item = &'a Policy> {
        self.0.iter().filter(move |policy| {
            policy.applies_to(user) && (policy.namespace == ALL || policy.namespace == namespace)
        })
    }
}

impl Policy {
    fn read(line: &Node<'_>) -> Result<Policy, String> {
        let value = line.to_value();
        let kind = value["kind"].as_str().unwrap_or("");
        let policy = match value["apiVersion"].as_str().unwrap_or("") {
            "abac.authorization.kubernetes.io/v1beta1" if kind == "Policy" => {
                check_keys("the line", line, KEYS)?;
                check_keys("spec", line.member("spec").unwrap_or(&Node::Null), SPEC_KEYS)?;
                Policy::read_fields(&value["spec"])?
            }
            "" if kind.is_empty() => {
                check_keys("a line without apiVersion and kind", line, UNVERSIONED_KEYS)?;
                Policy::read_fields(&value)?.with_unversioned_defaults()
            }
            version => return Err(format!("there is no {kind} in {version:?}")),
        };
        let resource = if policy.resource.is_empty() { ALL } else { &policy.resource };
        spelling::check(&[&policy.api_group], resource)?;
        Ok(policy)
    }

    fn read_fields(fields: &Value) -> Result<Policy, String> {
        let text = |name: &str| match fields.get(name) {
            None | Some(Value::Null) => Ok(String::new()),
            Some(Value::String(text)) => Ok(text.to_string()),
            Some(_) => Err(format!("{name} must be a string")),
        };
        Ok(Policy {
            user: text("user")?,
            group: text("group")?,
            is_read_only: match fields.get("readonly") {
                None | Some(Value::Null) => false,
                Some(value) => value.as_bool().ok_or("readonly must be true or false")?,
            },
            api_group: text("apiGroup")?,
            resource: text("resource")?,
            namespace: text("namespace")?,
            path: text("nonResourcePath")?,
        })
    }

    /// In the unversioned format, an omitted field matches everything.
    fn with_unversioned_defaults(mut self) -> Policy {
        let is_anybody = self.user == ALL || self.group == ALL;
        if is_anybody || (self.user.is_empty() && self.group.is_empty()) {
            self.user = String::new();
            self.group = names::AUTHENTICATED_GROUP.to_owned();
        }
        self.api_group = ALL.to_owned();
        self.path = if self.namespace.is_empty() && self.resource.is_empty() {
            ALL.to_owned()
        } else {
            String::new()
        };
        for field in [&mut self.namespace, &mut self.resource] {
            if field.is_empty() {
                *field = ALL.to_owned();
            }
        }
        self
    }

    fn applies_to(&self, user: &User) -> bool {
        // Anonymous clients get only what names them.
        let is_among_all = user.is_in(names::AUTHENTICATED_GROUP);
        let named = if self.user == ALL { is_among_all } else { self.user == user.name };
        let grouped = if self.group == ALL { is_among_all } else { user.is_in(&self.group) };
        match (self.user.is_empty(), self.group.is_empty()) {
            (true, true) => false,
            (false, true) => named,
            (true, false) => grouped,
            (false, false) => named && grouped,
        }
    }

    fn allows(&self, request: &Attributes<'_>) -> bool {
        if self.is_read_only && !["get", "list", "watch"].contains(&request.verb) {
            return false;
        }
        if !request.path.is_empty() {
            let start = self.path.strip_suffix(ALL);
            return self.path == request.path
                || start
                    .is_some_and(|start| request.path.starts_with(start.trim_end_matches(ALL)));
        }
        let fits = |own: &str, request: &str| own == ALL || own == request;
        fits(&self.namespace, request.namespace)
            && fits(&self.resource, request.resource)
            && fits(&self.api_group, request.api_group)
    }

    /// The verbs that the policy allows.
    pub fn verbs(&self) -> &'static [&'static str] {
        if self.is_read_only { &["get", "list", "watch"] } else { &["*"] }
    }
}

/// A key that is passed over could be the one that limits a policy, such as `readonly`.
fn check_keys(name: &str, object: &Node<'_>, known: &[&str]) -> Result<(), String> {
    let Node::Object(members) = object else { return Err(format!("{name} must be a JSON object")) };
    for (index, (key, _)) in members.iter().enumerate() {
        if !known.contains(&key.as_ref()) {
            return Err(format!("unknown field {key:?}; {name} may have {}", known.join(", ")));
        }
        if members[..index].iter().any(|(earlier, _)| earlier == key) {
            return Err(format!("the field {key:?} appears twice; keep one"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(spec: &str) -> String {
        format!(
            r#"{{"apiVersion":"abac.authorization.kubernetes.io/v1beta1","kind":"Policy","spec":{spec}}}"#
        )
    }

    #[test]
    fn lines_allow() {
        let alice = User {
            name: "alice".to_owned(),
            groups: vec![names::AUTHENTICATED_GROUP.to_owned()],
            ..User::default()
        };
        let pods =
            Attributes { verb: "get", resource: "pods", namespace: "n", ..Attributes::default() };
        let deletion = Attributes { verb: "delete", ..pods };
        let path = Attributes { verb: "get", path: "/logs/a", ..Attributes::default() };
        let everything = r#"{"user":"alice","namespace":"*","resource":"*","apiGroup":"*","nonResourcePath":"*"}"#;
        for (text, request, expected) in [
            (line(everything), pods, true),
            (line(everything), path, true),
            (line(r#"{"user":"bob","namespace":"*","resource":"*","apiGroup":"*"}"#), pods, false),
            (
                line(r#"{"user":"alice","namespace":"n","resource":"pods","readonly":true}"#),
                pods,
                true,
            ),
            (
                line(r#"{"user":"alice","namespace":"n","resource":"pods","readonly":true}"#),
                deletion,
                false,
            ),
            (line(r#"{"user":"alice","namespace":"m","resource":"pods"}"#), pods, false),
            (
                line(r#"{"user":"alice","group":"x","namespace":"n","resource":"pods"}"#),
                pods,
                false,
            ),
            (line(r#"{"namespace":"n","resource":"pods"}"#), pods, false),
            (line(r#"{"group":"*","nonResourcePath":"/logs/*"}"#), path, true),
            (line(r#"{"group":"*","nonResourcePath":"/log"}"#), path, false),
            (line(r#"{"group":"*","nonResourcePath":"/logs/*"}"#), pods, false),
            (r#"{"user":"alice"}"#.to_owned(), path, true),
            (r#"{"user":"alice","namespace":"n"}"#.to_owned(), pods, true),
            (r#"{"user":"alice","namespace":"n"}"#.to_owned(), path, false),
            ("{}".to_owned(), pods, true),
            ("# nothing\n\n".to_owned(), pods, false),
        ] {
            let policies = Policies::read(&text).expect(&text);
            assert_eq!(policies.allow(&alice, &request), expected, "{text} {request:?}");
        }
    }

    #[test]
    fn bad_lines_are_reported() {
        for (text, expected) in [
            ("\nx", "line 2"),
            ("[]", "must be a JSON object"),
            (r#"{"apiVersion":"v7","kind":"Policy"}"#, "v7"),
            (r#"{"user":7}"#, "user must be a string"),
            (r#"{"readonly":"yes"}"#, "readonly"),
            (r#"{"spec":{"user":"a"}}"#, "unknown field \"spec\""),
            (r#"{"user":"a","apiGroup":"apps"}"#, "unknown field \"apiGroup\""),
            (r#"{"user":"a","resource":"secret"}"#, "mean \"secrets\""),
            (line(r#"{"user":"a","readOnly":true}"#).as_str(), "unknown field \"readOnly\""),
            (line(r#"{"user":"a"},"readonly":true"#).as_str(), "unknown field \"readonly\""),
            (line(r#"{"user":"a","user":"*"}"#).as_str(), "appears twice"),
            (line(r#"{"user":"a","resource":"jobs"}"#).as_str(), "the group \"batch\""),
        ] {
            let error = Policies::read(text).expect_err(text);
            assert!(error.contains(expected), "{error}");
        }
    }
}
