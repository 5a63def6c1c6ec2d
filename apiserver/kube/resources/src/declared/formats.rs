//! The formats of strings that declared rules name.

use mainstay_machinery::names::{self, NameRule};

use crate::Features;
use crate::changes::ONE_SLASH;
use crate::validation::common::{self, caseless_name, long_name};
use crate::validation::field_ref::{Errors, FieldRef};

const POOL_NAME_BYTES: usize = 253;
const DOMAIN_BYTES: usize = 63;

pub(super) type Format = fn(&FieldRef<'_>, &Features, &mut Errors);

pub(super) fn named(name: &str) -> Option<Format> {
    Some(match name.strip_prefix("k8s-")? {
        "short-name" => |field, _, errors| common::named(field, short_name, errors),
        "long-name" => |field, _, errors| common::named(field, long_name, errors),
        "long-name-caseless" => |field, _, errors| common::named(field, caseless_name, errors),
        "label-key" => |field, _, errors| common::named(field, names::qualified_name, errors),
        "prefixed-label-key" => |field, _, errors| common::named(field, prefixed_label_key, errors),
        "extended-resource-name" => {
            |field, _, errors| common::named(field, extended_resource, errors)
        }
        "uuid" => |field, _, errors| common::named(field, uuid, errors),
        "resource-pool-name" => pool_name,
        "resource-fully-qualified-name" => fully_qualified_name,
        _ => return None,
    })
}

fn short_name(name: &str) -> Vec<String> {
    let reword = |reason: String| reason.replace("than 63 characters", "than 63 bytes");
    names::dns_label(name).into_iter().map(reword).collect()
}

fn prefixed_label_key(key: &str) -> Vec<String> {
    let mut reasons = names::qualified_name(key);
    if reasons.is_empty() && !key.contains('/') {
        reasons.push("must include a prefix (e.g. 'example.com/key')".to_owned());
    }
    reasons
}

fn extended_resource(name: &str) -> Vec<String> {
    let broken = [
        (
            !name.contains('/'),
            "a name must be a domain-prefixed path, such as 'example.com/my-prop'",
        ),
        (name.contains("kubernetes.io/"), "must not have \"kubernetes.io/\" domain"),
        (name.starts_with("requests."), "must not have \"requests.\" prefix"),
    ];
    let reasons = broken.into_iter().filter(|(is_broken, _)| *is_broken);
    // A quota must be able to name it.
    let in_quota = names::qualified_name(&format!("requests.{name}"));
    reasons.map(|(_, reason)| reason.to_owned()).chain(in_quota).collect()
}

fn uuid(text: &str) -> Vec<String> {
    let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    let length_of = |group: &str| group.bytes().all(is_digit).then_some(group.len());
    if text.split('-').map(length_of).eq([8, 4, 4, 4, 12].map(Some)) {
        return Vec::new();
    }
    vec!["must be a lowercase UUID in 8-4-4-4-12 format".to_owned()]
}

/// Reports what `rule` finds in a part of the field's value.
fn check_part(field: &FieldRef<'_>, part: &str, label: &str, rule: NameRule, errors: &mut Errors) {
    errors.extend(
        rule(part).iter().map(|reason| field.invalid_as(part, format!("{label}: {reason}"))),
    );
}

fn pool_name(field: &FieldRef<'_>, _: &Features, errors: &mut Errors) {
    if field.text().len() > POOL_NAME_BYTES {
        errors.push(field.too_long(POOL_NAME_BYTES));
    }
    for (index, part) in field.text().split('/').enumerate() {
        match part {
            "" => errors.push(field.invalid_text(format!("segment {index}: must not be empty"))),
            _ => check_part(field, part, &format!("segment {index}"), long_name, errors),
        }
    }
}

fn fully_qualified_name(field: &FieldRef<'_>, features: &Features, errors: &mut Errors) {
    match field.text().splitn(3, '/').collect::<Vec<_>>()[..] {
        [id] => {
            common::device_identifier(field, id, errors);
            let detail = "a fully qualified name must be a domain and a name separated by a slash";
            errors.push(field.invalid_text(detail));
        }
        [domain, id] => {
            if domain.len() > DOMAIN_BYTES {
                errors.push(field.too_long(DOMAIN_BYTES));
            }
            match domain {
                "" => errors.push(field.invalid_as("", "prefix must not be empty")),
                _ => check_part(field, domain, "prefix", long_name, errors),
            }
            match id {
                "" => errors.push(field.invalid_as("", "name must not be empty")),
                _ => common::device_identifier(field, id, errors),
            }
        }
        _ if features.includes(ONE_SLASH) => {
            errors.push(field.invalid_text("must not contain more than one slash"))
        }
        _ => {}
    }
}
