//! Finds duplicate fields in a document.

use std::collections::HashMap;
use std::fmt::Write as _;

use mainstay_json::node::Node;

use super::limits::MAX_DUPLICATE_FIELDS;

/// Up to this many members, comparing all pairs is faster than hashing.
const FEW_MEMBERS: usize = 16;

/// Appends a message for every duplicate field, up to a limit.
pub fn repeated_keys(node: &Node<'_>, path: &str, problems: &mut Vec<String>) {
    visit(node, &mut path.to_owned(), problems);
}

fn visit(node: &Node<'_>, path: &mut String, problems: &mut Vec<String>) {
    let length = path.len();
    match node {
        Node::Object(members) => {
            let mut counts: HashMap<&str, usize> = HashMap::new();
            for (index, (key, value)) in members.iter().enumerate() {
                let earlier = if members.len() <= FEW_MEMBERS {
                    members[..index].iter().filter(|(other, _)| other == key).count()
                } else {
                    *counts.entry(key).and_modify(|count| *count += 1).or_insert(0)
                };
                path.push_str(if length == 0 { "" } else { "." });
                path.push_str(key);
                if earlier == 1 && problems.len() < MAX_DUPLICATE_FIELDS {
                    problems.push(format!("duplicate field \"{path}\""));
                }
                visit(value, path, problems);
                path.truncate(length);
            }
        }
        Node::List(list) => {
            for (index, value) in list.iter().enumerate() {
                if matches!(value, Node::Object(_) | Node::List(_)) {
                    let _ = write!(path, "[{index}]");
                    visit(value, path, problems);
                    path.truncate(length);
                }
            }
        }
        _ => {}
    }
}
