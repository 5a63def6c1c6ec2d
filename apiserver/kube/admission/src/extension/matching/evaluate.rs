//! Matches a request against rules and selectors.

use std::rc::Rc;

use mainstay_kube_base::catalog::Entry;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::schema::Resource;
use mainstay_machinery::status::ApiError;

use super::super::attributes::{AdmissionRequest, Objects};
use super::{Matching, Rule, Scope};

impl Matching {
    /// The version of the resource that the rules match; `None` if no rule matches. Most requests
    /// go no further than this check.
    pub fn entry(&self, request: &AdmissionRequest<'_>) -> Option<Rc<Entry>> {
        if self.find(&self.excluded, request).is_some() {
            return None;
        }
        if self.everything {
            Some(request.target.entry.clone())
        } else {
            self.find(&self.rules, request)
        }
    }

    fn find(&self, rules: &[Rule], request: &AdmissionRequest<'_>) -> Option<Rc<Entry>> {
        if rules.is_empty() {
            return None;
        }
        let own = &request.target.entry;
        if rules.iter().any(|rule| rule.matches(request, &own.resource)) {
            return Some(own.clone());
        }
        if !self.equivalent {
            return None;
        }
        let others = request.equivalents();
        rules.iter().find_map(|rule| {
            others.iter().find(|entry| rule.matches(request, &entry.resource)).cloned()
        })
    }

    /// Whether the namespace and object selectors match the request.
    pub async fn selects(
        &self,
        request: &AdmissionRequest<'_>,
        objects: Objects<'_>,
    ) -> Result<bool, ApiError> {
        let selected = |object: Option<&Object>| {
            object.is_some_and(|object| self.objects.matches(object::labels(object)))
        };
        if !self.objects.is_empty() && !selected(objects.new) && !selected(objects.old) {
            return Ok(false);
        }
        if self.namespaces.is_empty() {
            return Ok(true);
        }
        let labels = request.namespace_labels(objects).await?;
        Ok(labels.is_none_or(|labels| self.namespaces.matches(Some(&labels))))
    }
}

impl Rule {
    fn matches(&self, request: &AdmissionRequest<'_>, row: &Resource) -> bool {
        let has = |list: &[String], own: &str| list.iter().any(|one| one == "*" || one == own);
        let part = request.target.subresource.as_str();
        let in_namespace = !request.is_of_namespace() && !request.target.namespace.is_empty();
        has(&self.groups, &row.group)
            && self.resources.iter().any(|(resource, own_part)| {
                (resource == "*" || *resource == row.plural)
                    && (own_part == "*" || own_part == part)
            })
            && has(&self.versions, &row.version)
            && has(&self.operations, request.operation.name())
            && match self.scope {
                Scope::All => true,
                Scope::Cluster => !in_namespace,
                Scope::Namespaced => in_namespace,
            }
            && (self.names.is_empty() || self.names.contains(&request.name))
    }
}
