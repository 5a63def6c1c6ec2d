//! Serves access reviews, rules reviews and `SelfSubjectReview`. None of them is stored.

use mainstay_credentials::User;
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::metadata::managed;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::request::field_selector::FieldSelector;
use mainstay_machinery::request::label_selector::LabelSelector;
use mainstay_machinery::status::ApiError;

use super::authorizers::{Verdict, all_of};
use super::rule::Rule;
use super::{Attributes, Authorization, review_rules};

pub use super::user_info::user_info;

impl Authorization {
    /// Evaluates a review of the target's kind.
    pub async fn review(
        &self,
        target: &Target,
        user: &User,
        mut review: Object,
        context: &WriteContext,
    ) -> Result<Object, ApiError> {
        let kind = target.entry.resource.kind.as_str();
        mainstay_kube_base::metadata::new_object::wipe_new(&mut review);
        review.remove("status");
        mainstay_kube_base::metadata::new_object::check_namespace(target, &mut review)?;
        match kind {
            "SelfSubjectReview" => {
                let time = context.now.seconds();
                review.insert("metadata", json!({"creationTimestamp": time}));
                review.insert("status", json!({"userInfo": user_info(user)}));
                return Ok(review);
            }
            "SelfSubjectRulesReview" => {
                let status = rules_status(self, user, &review)?;
                review.insert("metadata", json!({}));
                review.insert("spec", json!({}));
                review.insert("status", status);
                return Ok(review);
            }
            _ => {}
        }
        let AccessReview { mut review, subject, fields, labels } =
            AccessReview::read(target, context, review)?;
        let spec = object::map(&review, "spec").cloned().unwrap_or_default();
        let request =
            Attributes { fields: &fields.text, labels: &labels.text, ..attributes(&spec) };
        let decision = self.decide(subject.as_ref().unwrap_or(user), &request).await;
        let mut status = json!({"allowed": decision.is_allowed()});
        if decision.verdict == Verdict::Deny {
            status["denied"] = true.into();
        }
        let mut problems: Vec<String> = Some(decision.error).into_iter().collect();
        problems.extend(
            [fields.error("fieldSelector"), labels.error("labelSelector")].into_iter().flatten(),
        );
        problems.retain(|problem| !problem.is_empty());
        for (field, text) in [("reason", decision.reason), ("evaluationError", problems.join("; "))]
        {
            if !text.is_empty() {
                status[field] = text.into();
            }
        }
        review.insert("status", status);
        Ok(review)
    }
}

/// A valid access review.
struct AccessReview {
    review: Object,
    /// `None` if it is about the caller.
    subject: Option<User>,
    fields: Selector,
    labels: Selector,
}

impl AccessReview {
    fn read(
        target: &Target,
        context: &WriteContext,
        mut review: Object,
    ) -> Result<AccessReview, ApiError> {
        let kind = target.entry.resource.kind.as_str();
        managed::track_update(&target.entry.schema(), target, None, &mut review, context);
        review_rules::check(kind, target, &review)?;
        let subject = (kind != "SelfSubjectAccessReview").then(|| user_of(&review));
        let spec = object::map(&review, "spec").cloned().unwrap_or_default();
        let fields = Selector::read(&spec, "fieldSelector", field_requirement);
        let labels = Selector::read(&spec, "labelSelector", label_requirement);
        Ok(AccessReview { review, subject, fields, labels })
    }
}

fn user_of(review: &Object) -> User {
    let texts = |list: &[Value]| -> Vec<String> {
        list.iter().filter_map(Value::as_str).map(str::to_owned).collect()
    };
    let extra = object::at(review, &["spec", "extra"]).and_then(Value::as_object);
    let extra = extra.into_iter().flatten().map(|(key, values)| {
        // Extra keys are always lower case.
        (key.to_lowercase(), texts(values.as_array().map_or(&[], Vec::as_slice)))
    });
    User {
        name: object::text_at(review, &["spec", "user"]).to_owned(),
        uid: object::text_at(review, &["spec", "uid"]).to_owned(),
        groups: texts(object::list_at(review, &["spec", "groups"])),
        extra: extra.collect(),
    }
}

/// A review's selector, in the text form of a request.
#[derive(Default)]
struct Selector {
    text: String,
    /// Invalid requirements are dropped, which widens the review.
    problem: Option<&'static str>,
}

impl Selector {
    fn read(spec: &Object, name: &str, convert: fn(&Object) -> Option<String>) -> Selector {
        let Some(selector) = object::at(spec, &["resourceAttributes", name]) else {
            return Selector::default();
        };
        let selector = selector.as_object().cloned().unwrap_or_default();
        let raw = object::text(&selector, "rawSelector");
        if !raw.is_empty() {
            let is_good = match name {
                "fieldSelector" => FieldSelector::parse(raw).is_ok(),
                _ => LabelSelector::parse(raw).is_ok(),
            };
            return if is_good {
                Selector { text: raw.to_owned(), problem: None }
            } else {
                Selector { text: String::new(), problem: Some("ignored") }
            };
        }
        let all = object::list(&selector, "requirements");
        let converted: Vec<String> =
            all.iter().filter_map(Value::as_object).filter_map(convert).collect();
        let problem = match converted.len() {
            count if count == all.len() => None,
            0 => Some("ignored"),
            _ => Some("partially ignored"),
        };
        Selector { text: converted.join(","), problem }
    }

    fn error(&self, name: &str) -> Option<String> {
        let problem = self.problem?;
        Some(format!("spec.resourceAttributes.{name} {problem} due to parse error"))
    }
}

fn values(requirement: &Object) -> Vec<&str> {
    object::list(requirement, "values").iter().filter_map(Value::as_str).collect()
}

fn field_requirement(one: &Object) -> Option<String> {
    let key = object::text(one, "key");
    match (object::text(one, "operator"), values(one).as_slice()) {
        ("In", [value]) => Some(format!("{key}={value}")),
        ("NotIn", [value]) => Some(format!("{key}!={value}")),
        _ => None,
    }
}

fn label_requirement(one: &Object) -> Option<String> {
    let key = object::text(one, "key");
    let values = values(one).join(",");
    match object::text(one, "operator") {
        "In" => Some(format!("{key} in ({values})")),
        "NotIn" => Some(format!("{key} notin ({values})")),
        "Exists" => Some(key.to_owned()),
        "DoesNotExist" => Some(format!("!{key}")),
        _ => None,
    }
}

fn attributes(spec: &Object) -> Attributes<'_> {
    if let Some(request) = object::map(spec, "nonResourceAttributes") {
        let verb = object::text(request, "verb");
        let path = object::text(request, "path");
        return Attributes { verb, path, ..Attributes::default() };
    }
    let text = |name: &str| object::text_at(spec, &["resourceAttributes", name]);
    Attributes {
        verb: text("verb"),
        group: text("group"),
        version: text("version"),
        resource: text("resource"),
        subresource: text("subresource"),
        name: text("name"),
        namespace: text("namespace"),
        ..Attributes::default()
    }
}

fn rules_status(
    authorization: &Authorization,
    user: &User,
    review: &Object,
) -> Result<Value, ApiError> {
    let namespace = object::text_at(review, &["spec", "namespace"]);
    if namespace.is_empty() {
        return Err(ApiError::bad_request("no namespace on request"));
    }
    let listing = authorization.list_rules(user, namespace);
    let (paths, resources): (Vec<Rule>, Vec<Rule>) =
        listing.rules.into_iter().partition(|rule| !rule.urls.is_empty());
    let values = |rules: Vec<Rule>| rules.iter().map(Rule::to_value).collect::<Vec<Value>>();
    let mut status = json!({
        "resourceRules": values(resources), "nonResourceRules": values(paths),
        "incomplete": listing.incomplete,
    });
    if !listing.errors.is_empty() {
        status["evaluationError"] = all_of(&listing.errors).into();
    }
    Ok(status)
}
