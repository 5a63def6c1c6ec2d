//! The namespace and the names of one load generator. Generators that run at the same time have
//! different scopes.

use super::objects::NAMESPACE;
use std::fmt::Write;

/// Where a generator's objects live, and how their names begin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scope {
    pub(crate) namespace: String,
    prefix: String,
    /// The kinds of which an earlier run may have left objects from another template.
    pub(crate) outdated_kinds: Vec<String>,
}

impl Default for Scope {
    fn default() -> Self {
        Self::numbered(1)
    }
}

impl Scope {
    /// The scope of generator `number`, from 1.
    pub(crate) fn numbered(number: u32) -> Self {
        let suffix = if number == 1 { String::new() } else { format!("-{number}") };
        Self {
            namespace: format!("{NAMESPACE}{suffix}"),
            prefix: format!("bench{suffix}-"),
            outdated_kinds: Vec::new(),
        }
    }

    /// Appends the name of object `number`. `infix` is empty or ends with a hyphen.
    pub(crate) fn write_name(&self, out: &mut String, infix: &str, number: u64) {
        let _ = write!(out, "{}{infix}{number:07}", self.prefix);
    }

    /// The text before the number in each name.
    pub(crate) fn name_prefix(&self, infix: &str) -> String {
        [&self.prefix, infix].concat()
    }

    pub(crate) fn name(&self, infix: &str, number: u64) -> String {
        let mut name = String::new();
        self.write_name(&mut name, infix, number);
        name
    }

    pub(crate) fn node_name(&self, number: u64) -> String {
        self.name(NODE, number)
    }

    /// The number for which [`Scope::name`] yields `name`.
    pub(crate) fn number_of(&self, infix: &str, name: &str) -> Option<u64> {
        let number = name.rsplit('-').next().and_then(|digits| digits.parse().ok());
        number.filter(|number| self.name(infix, *number) == name)
    }
}

/// The infix of node names.
pub(crate) const NODE: &str = "node-";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_name_belongs_to_two_scopes() {
        let [first, second] = [1, 2].map(Scope::numbered);
        assert_eq!(first.node_name(7), crate::kube::objects::node_name(7));
        for infix in ["", NODE] {
            assert_eq!(first.number_of(infix, &first.name(infix, 2)), Some(2));
            assert_eq!(first.number_of(infix, &second.name(infix, 2)), None);
            assert_eq!(second.number_of(infix, &first.name(infix, 2)), None);
        }
    }
}
