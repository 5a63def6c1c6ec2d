//! Random changes that make a value or a key of a document wider, longer, deeper or invalid.

use mainstay_tests::simulation::random::Random;
use serde_json::{Value, json};

/// A mutation adds at most this much, which keeps most bodies below the server's limit.
const ADDED_BYTES: usize = 1 << 20;

/// A random value below the top level. Deep ones are as likely as those of a long list.
fn choose<'a>(value: &'a mut Value, random: &mut Random, depth: usize) -> &'a mut Value {
    let count =
        value.as_array().map(Vec::len).or(value.as_object().map(|map| map.len())).unwrap_or(0);
    if count == 0 || (depth > 1 && random.chance(if value.is_array() { 45 } else { 15 })) {
        return value;
    }
    let child = match value {
        Value::Array(list) => &mut list[0],
        value => value.as_object_mut().unwrap().values_mut().nth(random.below(count)).unwrap(),
    };
    choose(child, random, depth + 1)
}

/// A copy with another name, so that it is no duplicate.
fn numbered(value: &Value, number: usize) -> Value {
    let mut copy = value.clone();
    let name = if copy.get("name").is_some() { &mut copy["name"] } else { &mut copy };
    if let Value::String(text) = name {
        *text += &number.to_string();
    }
    copy
}

/// Changes one value, and returns what was done to it.
pub(super) fn mutate(document: &mut Value, random: &mut Random) -> String {
    let value = choose(document, random, 0);
    let wanted = 2 << random.below(18);
    let before = value.to_string();
    let copies = |of: &Value| 0..wanted.min(ADDED_BYTES / (of.to_string().len() + 8)).max(1);
    let how = random.below(6);
    match value {
        Value::Array(list) if !list.is_empty() => {
            let item = if how == 0 { json!({}) } else { list[0].clone() };
            list.extend(
                copies(&item)
                    .map(|number| if how == 1 { item.clone() } else { numbered(&item, number) }),
            );
        }
        Value::Object(map) if !map.is_empty() => {
            let (name, member) = map.iter().nth(random.below(map.len())).unwrap();
            let name = name.clone();
            let member = member.clone();
            if how == 2 && random.chance(50) {
                map.remove(&name);
                map.insert(name.repeat(copies(&json!(name)).end), member);
            } else if how > 1 {
                map.extend(
                    copies(&json!([name, member]))
                        .map(|number| (format!("{name}{number}"), member.clone())),
                );
            } else if before.len() < 2000 {
                let outer = value.clone();
                for _ in 0..random.below(12) {
                    let inner = std::mem::replace(value, outer.clone());
                    value[&name] = inner;
                }
            }
        }
        Value::String(text) if !text.is_empty() && how > 0 => {
            // Expressions and paths have a term between two spaces.
            let terms = Vec::from_iter(text.split_inclusive(' '));
            let term = terms[random.below(terms.len())].to_owned();
            *text = text.replacen(&term, &term.repeat(copies(&json!(term)).end), 1);
        }
        Value::Number(_) => *value = wanted.into(),
        Value::Bool(is_on) => *is_on = !*is_on,
        _ => *value = json!("!"),
    }
    format!("{before:.50} to {} bytes", value.to_string().len())
}
