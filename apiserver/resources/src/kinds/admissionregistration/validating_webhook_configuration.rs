//! ValidatingWebhookConfigurations.

use super::{base, default_webhooks, webhooks};
use crate::kind::Kind;
use crate::table::{AGE, Cell, Column, NAME, Table};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Webhooks", Cell::Count(&["webhooks"])).about("Webhooks indicates the number of webhooks registered in this configuration"),
    AGE,
];

pub(crate) static KIND: Kind = Kind {
    defaults: default_webhooks,
    validate: webhooks::validate,
    table: Table::of(COLUMNS),
    ..base("validatingwebhookconfigurations")
};
