//! MutatingWebhookConfigurations.

use mainstay_machinery::object;
use mainstay_machinery::object::Object;

use super::{base, default_webhooks, webhook_warnings, webhooks};
use crate::Features;
use crate::defaulting::each;
use crate::kind::Kind;
use crate::table::{AGE, Cell, Column, NAME, Table};

pub(crate) static KIND: Kind = Kind {
    defaults,
    validate: webhooks::validate,
    warnings: webhook_warnings,
    table: Table::of(COLUMNS),
    ..base("mutatingwebhookconfigurations")
};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    NAME,
    Column::integer("Webhooks", Cell::Count(&["webhooks"])).about("Webhooks indicates the number of webhooks registered in this configuration"),
    AGE,
];

fn defaults(configuration: &mut Object, _: &Features) {
    default_webhooks(configuration);
    each(configuration, "webhooks", |webhook| {
        object::default(webhook, "reinvocationPolicy", "Never");
    });
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use mainstay_machinery::object::into_object;

    use super::*;

    #[test]
    fn webhooks_get_their_defaults() {
        let mut configuration =
            into_object(json!({"webhooks": [{"clientConfig": {"service": {}}, "rules": [{}]}]}));
        defaults(&mut configuration, &Features::default());
        let webhook = &configuration["webhooks"][0];
        assert_eq!(webhook["clientConfig"]["service"]["port"], 443);
        assert_eq!(webhook["rules"][0]["scope"], "*");
        assert_eq!(webhook["reinvocationPolicy"], "Never");
    }
}
