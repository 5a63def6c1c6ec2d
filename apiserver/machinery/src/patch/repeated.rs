//! Finds duplicate fields in a document.

use mainstay_json::node::Node;

/// Appends a message for every duplicate field.
pub fn repeated_keys(node: &Node<'_>, path: &str, problems: &mut Vec<String>) {
    match node {
        Node::Object(members) => {
            for (index, (key, value)) in members.iter().enumerate() {
                let dot = if path.is_empty() { "" } else { "." };
                let field_path = format!("{path}{dot}{key}");
                if members[..index].iter().any(|(other, _)| other == key) {
                    problems.push(format!("duplicate field \"{field_path}\""));
                }
                repeated_keys(value, &field_path, problems);
            }
        }
        Node::List(list) => {
            for (index, value) in list.iter().enumerate() {
                repeated_keys(value, &format!("{path}[{index}]"), problems);
            }
        }
        _ => {}
    }
}
