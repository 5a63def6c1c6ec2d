//! The `authorizer` library: authorization checks for the requesting user or a service account.

use std::fmt;
use std::rc::Rc;

use super::{Function, text, wrong};
use crate::value::{Outcome, Value};

/// Authorizes requests. The API server implements it for the requesting user.
pub trait Authorizer: fmt::Debug {
    /// Decides on a request. `service_account` (namespace and name) replaces the requesting user.
    fn authorize(
        &self,
        service_account: Option<(&str, &str)>,
        attributes: &Attributes<'_>,
    ) -> Decision;
}

/// The action to authorize.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Attributes<'q> {
    /// A non-resource path.
    Path {
        path: &'q str,
        verb: &'q str,
    },
    Resource(ResourceAttributes<'q>),
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ResourceAttributes<'q> {
    pub verb: &'q str,
    pub group: &'q str,
    pub resource: &'q str,
    pub subresource: &'q str,
    pub namespace: &'q str,
    pub name: &'q str,
    /// The unparsed selectors; empty if absent.
    pub field_selector: &'q str,
    pub label_selector: &'q str,
}

/// An authorization decision.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Decision {
    pub is_allowed: bool,
    pub reason: String,
    pub error: Option<String>,
}

/// The user whose permissions are checked.
#[derive(Debug, Clone)]
pub struct Identity<'a> {
    authorizer: Rc<dyn Authorizer + 'a>,
    service_account: Option<(Rc<str>, Rc<str>)>,
}

impl<'a> Identity<'a> {
    fn authorize(&self, attributes: &Attributes<'_>) -> Outcome<'a> {
        let account = self.service_account.as_ref().map(|(space, name)| (&**space, &**name));
        Ok(Value::Decision(Rc::new(self.authorizer.authorize(account, attributes))))
    }
}

#[derive(Debug)]
pub struct PathCheck<'a> {
    identity: Identity<'a>,
    path: String,
}

#[derive(Debug)]
pub struct GroupCheck<'a> {
    identity: Identity<'a>,
    group: String,
}

#[derive(Debug, Clone)]
pub struct ResourceCheck<'a> {
    identity: Identity<'a>,
    group: String,
    resource: String,
    subresource: String,
    namespace: String,
    name: String,
    field_selector: String,
    label_selector: String,
}

impl<'a> Value<'a> {
    /// The variable `authorizer`.
    pub fn authorizer(authorizer: Rc<dyn Authorizer + 'a>) -> Value<'a> {
        Value::Authorizer(Identity { authorizer, service_account: None })
    }

    /// The variable `authorizer.requestResource`: a check on the resource of the request.
    pub fn request_resource(
        authorizer: Rc<dyn Authorizer + 'a>,
        of: &ResourceAttributes<'_>,
    ) -> Value<'a> {
        Value::ResourceCheck(Rc::new(ResourceCheck {
            identity: Identity { authorizer, service_account: None },
            group: of.group.to_owned(),
            resource: of.resource.to_owned(),
            subresource: of.subresource.to_owned(),
            namespace: of.namespace.to_owned(),
            name: of.name.to_owned(),
            field_selector: String::new(),
            label_selector: String::new(),
        }))
    }
}

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "path" => |_, arguments| match arguments {
            [Value::Authorizer(identity), Value::String(path)] => {
                let identity = identity.clone();
                let path = path.to_string();
                Ok(Value::PathCheck(Rc::new(PathCheck { identity, path })))
            }
            _ => wrong(),
        },
        "group" => |_, arguments| match arguments {
            [Value::Authorizer(identity), Value::String(group)] => {
                let identity = identity.clone();
                let group = group.to_string();
                Ok(Value::GroupCheck(Rc::new(GroupCheck { identity, group })))
            }
            _ => wrong(),
        },
        "serviceAccount" => |_, arguments| match arguments {
            [Value::Authorizer(identity), Value::String(namespace), Value::String(name)] => {
                let service_account = Some(((&**namespace).into(), (&**name).into()));
                Ok(Value::Authorizer(Identity { service_account, ..identity.clone() }))
            }
            _ => wrong(),
        },
        "resource" => |_, arguments| match arguments {
            [Value::GroupCheck(check), Value::String(resource)] => {
                Ok(Value::ResourceCheck(Rc::new(ResourceCheck {
                    identity: check.identity.clone(),
                    group: check.group.clone(),
                    resource: resource.to_string(),
                    subresource: String::new(),
                    namespace: String::new(),
                    name: String::new(),
                    field_selector: String::new(),
                    label_selector: String::new(),
                })))
            }
            _ => wrong(),
        },
        "subresource" => |_, arguments| narrowed(arguments, |check| &mut check.subresource),
        "namespace" => |_, arguments| narrowed(arguments, |check| &mut check.namespace),
        "name" => |_, arguments| narrowed(arguments, |check| &mut check.name),
        "fieldSelector" => |_, arguments| narrowed(arguments, |check| &mut check.field_selector),
        "labelSelector" => |_, arguments| narrowed(arguments, |check| &mut check.label_selector),
        "check" => |_, arguments| check(arguments),
        "allowed" => |_, arguments| of_decision(arguments, |one| Value::Bool(one.is_allowed)),
        "reason" => |_, arguments| of_decision(arguments, |one| Value::text(one.reason.clone())),
        "errored" => |_, arguments| of_decision(arguments, |one| Value::Bool(one.error.is_some())),
        "error" => |_, arguments| {
            of_decision(arguments, |one| Value::text(one.error.clone().unwrap_or_default()))
        },
        _ => return None,
    })
}

/// A copy of a resource check with one attribute set.
fn narrowed<'a>(
    arguments: &[Value<'a>],
    field_of: for<'c> fn(&'c mut ResourceCheck<'a>) -> &'c mut String,
) -> Outcome<'a> {
    let Some(Value::ResourceCheck(check)) = arguments.first() else { return wrong() };
    let mut check = (**check).clone();
    *field_of(&mut check) = text(arguments, 1)?.to_string();
    Ok(Value::ResourceCheck(Rc::new(check)))
}

fn check<'a>(arguments: &[Value<'a>]) -> Outcome<'a> {
    let verb = text(arguments, 1)?;
    match arguments.first() {
        Some(Value::PathCheck(check)) => {
            check.identity.authorize(&Attributes::Path { path: &check.path, verb })
        }
        Some(Value::ResourceCheck(check)) => {
            check.identity.authorize(&Attributes::Resource(ResourceAttributes {
                verb,
                group: &check.group,
                resource: &check.resource,
                subresource: &check.subresource,
                namespace: &check.namespace,
                name: &check.name,
                field_selector: &check.field_selector,
                label_selector: &check.label_selector,
            }))
        }
        _ => wrong(),
    }
}

fn of_decision<'a>(arguments: &[Value<'a>], of: fn(&Decision) -> Value<'a>) -> Outcome<'a> {
    match arguments {
        [Value::Decision(decision)] => Ok(of(decision)),
        _ => wrong(),
    }
}
