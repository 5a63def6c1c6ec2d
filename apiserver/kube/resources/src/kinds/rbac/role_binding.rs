//! RoleBindings.

use mainstay_machinery::names;
use mainstay_machinery::object::Object;

use super::{binding, binding_change, binding_role, default_role_binding, subjects};
use crate::kind::{Kind, Update};
use crate::table::{AGE, Cell, Column, NAME, Table};
use crate::validation::field_ref::Errors;

pub(crate) static KIND: Kind = Kind {
    name_rule: names::path_segment,
    defaults: |object, _| default_role_binding(object),
    validate: |object, _| validate(object),
    update: Update { validate: binding_change, creates: true, ..Update::DEFAULT },
    table: Table::of(COLUMNS),
    ..Kind::new("rbac.authorization.k8s.io", "rolebindings")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::string("Role", Cell::Computed(binding_role)).like("io.k8s.api.rbac.v1.RoleBinding", "roleRef").reworded("roleRef", "RoleRef").without("This field is immutable."),
    AGE,
    Column::string("Users", Cell::Computed(|binding| subjects(binding, "User"))).wide().about("Users in the roleBinding"),
    Column::string("Groups", Cell::Computed(|binding| subjects(binding, "Group"))).wide().about("Groups in the roleBinding"),
    Column::string("ServiceAccounts", Cell::Computed(|binding| subjects(binding, "ServiceAccount"))).wide().about("ServiceAccounts in the roleBinding"),
];

pub(crate) fn validate(object: &Object) -> Errors {
    binding(object, &["Role", "ClusterRole"], true)
}
