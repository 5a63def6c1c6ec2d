//! The function signatures, read from `functions.txt`.

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};

use crate::types::{Named, Type};

/// One overload of a function.
#[derive(Debug)]
pub(crate) struct Overload {
    /// cel-go's overload ID, on which costs depend.
    pub(crate) id: String,
    /// The first argument is the receiver.
    pub(crate) is_member: bool,
    pub(crate) arguments: Vec<Type>,
    pub(crate) result: Type,
}

/// All overloads of a function.
pub(crate) fn overloads(name: &str) -> Option<&'static [Overload]> {
    static TABLE: OnceLock<HashMap<&'static str, Vec<Overload>>> = OnceLock::new();
    TABLE.get_or_init(read).get(name).map(Vec::as_slice)
}

const ORDERED: [&str; 8] =
    ["int", "uint", "double", "bool", "duration", "timestamp", "string", "bytes"];
const SUMMABLE: [&str; 4] = ["int", "uint", "double", "duration"];

fn read() -> HashMap<&'static str, Vec<Overload>> {
    let mut table: HashMap<&'static str, Vec<Overload>> = HashMap::new();
    for line in include_str!("functions.txt").lines() {
        if line.is_empty() || line.starts_with("# ") {
            continue;
        }
        let (name, rest) = line.split_once(' ').expect("functions.txt: a name, then more");
        let overloads = table.entry(name).or_default();
        for (mark, types) in [("$", &ORDERED[..]), ("#", &SUMMABLE[..])] {
            if rest.contains(mark) {
                overloads.extend(types.iter().map(|of| overload(&rest.replace(mark, of))));
            }
        }
        if !rest.contains(['$', '#']) {
            overloads.push(overload(rest));
        }
    }
    table
}

fn overload(text: &str) -> Overload {
    let (id, signature) = text.split_once(' ').expect("functions.txt: a variant, then more");
    let mut reader = Reader(signature);
    let mut arguments = Vec::new();
    let is_member = !signature.starts_with('(');
    if is_member {
        arguments.push(reader.of());
        reader.take(".");
    }
    arguments.extend(reader.arguments());
    reader.take(" -> ");
    Overload { id: id.to_owned(), is_member, arguments, result: reader.of() }
}

/// Parses signatures. The table is built in, so an error in it is a bug.
struct Reader<'a>(&'a str);

impl Reader<'_> {
    fn take(&mut self, text: &str) {
        self.0 = self.0.strip_prefix(text).expect("functions.txt: a signature");
    }

    fn arguments(&mut self) -> Vec<Type> {
        let mut arguments = Vec::new();
        self.take("(");
        while !self.0.starts_with(')') {
            arguments.push(self.of());
            if self.0.starts_with(", ") {
                self.take(", ");
            }
        }
        self.take(")");
        arguments
    }

    fn of(&mut self) -> Type {
        let end = self.0.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(self.0.len());
        let (name, rest) = self.0.split_at(end);
        self.0 = rest;
        let mut parts = match name {
            "list" | "map" | "optional" | "type" => self.arguments(),
            _ => Vec::new(),
        };
        let first = |parts: &mut Vec<Type>| Arc::new(parts.remove(0));
        match name {
            "list" => Type::List(first(&mut parts)),
            "optional" => Type::Optional(first(&mut parts)),
            "type" => Type::Type(first(&mut parts)),
            "map" => {
                let values = parts.remove(1);
                Type::map(parts.remove(0), values)
            }
            "dyn" => Type::Dyn,
            "bool" => Type::Bool,
            "int" => Type::Int,
            "uint" => Type::Uint,
            "double" => Type::Double,
            "string" => Type::String,
            "bytes" => Type::Bytes,
            "timestamp" => Type::Timestamp,
            "duration" => Type::Duration,
            "ip" => Type::Named(Named::Ip),
            "cidr" => Type::Named(Named::Cidr),
            "url" => Type::Named(Named::Url),
            "quantity" => Type::Named(Named::Quantity),
            "semver" => Type::Named(Named::Semver),
            "format" => Type::Named(Named::Format),
            "authorizer" => Type::Named(Named::Authorizer),
            "path_check" => Type::Named(Named::PathCheck),
            "group_check" => Type::Named(Named::GroupCheck),
            "resource_check" => Type::Named(Named::ResourceCheck),
            "decision" => Type::Named(Named::Decision),
            letter if letter.len() == 1 => Type::Parameter(letter.as_bytes()[0].into()),
            other => unreachable!("functions.txt: no type {other}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_can_be_read() {
        let plus = overloads("_+_").expect("there is addition");
        assert_eq!(plus.len(), 9);
        let sum = overloads("sum").expect("there is a sum");
        assert_eq!(sum[0].id, "list_int_sum_int");
        assert_eq!(sum[0].arguments, [Type::list(Type::Int)]);
        assert!(sum[0].is_member);
        assert!(overloads("nope").is_none());
        let query = overloads("getQuery").expect("there are URLs");
        assert_eq!(query[0].result.to_string(), "map(string, list(string))");
    }
}
