//! ValidatingWebhookConfigurations.

use super::{base, default_webhooks, webhook_warnings, webhooks};
use crate::kind::Kind;
use crate::table::{AGE, Cell, Column, NAME, Table};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Webhooks", Cell::Count(&["webhooks"])).about("Webhooks indicates the number of webhooks registered in this configuration"),
    AGE,
];

pub(crate) static KIND: Kind = Kind {
    defaults: |object, _| default_webhooks(object),
    validate: webhooks::validate,
    warnings: webhook_warnings,
    table: Table::of(COLUMNS),
    ..base("validatingwebhookconfigurations")
};
