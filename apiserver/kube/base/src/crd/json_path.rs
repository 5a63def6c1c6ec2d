//! The JSONPath dialect of client-go, which CRDs use for printer columns and scale paths.

use std::cmp::Ordering;

use mainstay_json::Value;

/// The number of values that one step may select. Chained recursive descents would otherwise
/// multiply the size of an object with each step.
const MAX_SELECTED: usize = 100_000;

/// A path such as `.spec.replicas`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JsonPath {
    text: String,
    steps: Vec<Step>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Step {
    Field(String),
    /// `.*`: all values of an object or a list.
    Wildcard,
    /// `..`: the value and all its descendants that have children.
    Descendants,
    /// `[start:end:step]`, of which `[*]` and `[index]` are special cases. Negative bounds count
    /// from the end.
    Slice {
        start: i64,
        end: Option<i64>,
        step: usize,
    },
    /// `[0,1]` or `['a','b']`
    Union(Vec<Vec<Step>>),
    /// `[?(@.a)]`: the items that have a value at a path.
    Exists(Vec<Step>),
    /// `[?(@.type=="Ready")]`: the items for which the operands compare in one of these ways.
    Compare(Operand, &'static [Ordering], Operand),
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Operand {
    Path(Vec<Step>),
    Literal(Value),
}

/// Longer operators come first.
const OPERATORS: [(&str, &[Ordering]); 6] = [
    ("==", &[Ordering::Equal]),
    ("!=", &[Ordering::Less, Ordering::Greater]),
    ("<=", &[Ordering::Less, Ordering::Equal]),
    (">=", &[Ordering::Greater, Ordering::Equal]),
    ("<", &[Ordering::Less]),
    (">", &[Ordering::Greater]),
];

impl JsonPath {
    /// Parses a path; `None` if it is invalid or unsupported.
    pub fn parse(text: &str) -> Option<JsonPath> {
        let steps = parse_steps(text).filter(|steps| !steps.is_empty())?;
        Some(JsonPath { text: text.to_owned(), steps })
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    /// The field names, if the path consists of fields only.
    pub fn fields(&self) -> Option<Vec<&str>> {
        let names = self.steps.iter().map(|step| match step {
            Step::Field(name) => Some(name.as_str()),
            _ => None,
        });
        names.collect()
    }

    /// The first value at the path.
    pub fn find<'a>(&self, value: &'a Value) -> Option<&'a Value> {
        self.find_all(value).into_iter().next()
    }

    /// All values at the path. There are none if a step does not apply to one of its inputs.
    pub(crate) fn find_all<'a>(&self, value: &'a Value) -> Vec<&'a Value> {
        select(&self.steps, vec![value]).unwrap_or_default()
    }
}

/// `None` if a step fails, such as an index out of bounds. A missing field is not a failure.
fn select<'a>(steps: &[Step], mut values: Vec<&'a Value>) -> Option<Vec<&'a Value>> {
    for step in steps {
        mainstay_request::step();
        let mut selected = Vec::new();
        if let Step::Union(branches) = step {
            for branch in branches {
                selected.extend(select(branch, values.clone())?);
                selected.truncate(MAX_SELECTED);
            }
        } else {
            for value in values {
                if selected.len() < MAX_SELECTED {
                    step.select(value, &mut selected)?;
                }
            }
        }
        values = selected;
    }
    Some(values)
}

fn children(value: &Value) -> impl Iterator<Item = &Value> {
    let members = value.as_object().into_iter().flat_map(|members| members.values());
    members.chain(value.as_array().into_iter().flatten())
}

impl Step {
    fn select<'a>(&self, value: &'a Value, selected: &mut Vec<&'a Value>) -> Option<()> {
        mainstay_request::step();
        match self {
            _ if value.is_null() => {}
            Step::Field(name) => selected.extend(value.get(name.as_str())),
            Step::Wildcard => selected.extend(children(value)),
            Step::Descendants => {
                selected.extend(children(value).next().map(|_| value));
                children(value).try_for_each(|child| self.select(child, selected))?;
            }
            Step::Slice { start, end, step } => {
                let items = value.as_array()?;
                let index = |bound: i64| {
                    usize::try_from(if bound < 0 { bound + items.len() as i64 } else { bound }).ok()
                };
                let range = index(*start)?..end.map_or(Some(items.len()), index)?;
                selected.extend(items.get(range)?.iter().step_by(*step));
            }
            Step::Exists(_) | Step::Compare(..) => {
                for item in value.as_array()? {
                    if self.accepts(item)? {
                        selected.push(item);
                    }
                }
            }
            Step::Union(_) => unreachable!("a union applies to all inputs at once"),
        }
        Some(())
    }

    /// Whether an item passes a filter; `None` if the operands cannot be compared.
    fn accepts(&self, item: &Value) -> Option<bool> {
        mainstay_request::step();
        let (left, accepted, right) = match self {
            Step::Compare(left, accepted, right) => {
                (left.values(item)?, accepted, right.values(item)?)
            }
            Step::Exists(path) => {
                return Some(select(path, vec![item]).is_some_and(|found| !found.is_empty()));
            }
            _ => return None,
        };
        let order = match (left.as_slice(), right.as_slice()) {
            ([], _) | (_, []) => return Some(false),
            ([Value::String(left)], [Value::String(right)]) => left.cmp(right),
            ([Value::Bool(left)], [Value::Bool(right)]) => left.cmp(right),
            ([Value::Number(left)], [Value::Number(right)]) => {
                match (left.as_i64(), right.as_i64()) {
                    (Some(left), Some(right)) => left.cmp(&right),
                    _ => left.as_f64()?.partial_cmp(&right.as_f64()?)?,
                }
            }
            _ => return None,
        };
        Some(accepted.contains(&order))
    }
}

impl Operand {
    fn parse(text: &str) -> Option<Operand> {
        let text = text.trim();
        let quoted = |quote| text.strip_prefix(quote)?.strip_suffix(quote);
        if let Some(literal) = quoted('\'') {
            return Some(Operand::Literal(literal.replace("\\'", "'").into()));
        }
        let literal =
            text.strip_prefix('+').unwrap_or(text).parse::<Value>().ok().map(Operand::Literal);
        literal.or_else(|| parse_steps(text).map(Operand::Path))
    }

    fn values<'a>(&'a self, item: &'a Value) -> Option<Vec<&'a Value>> {
        match self {
            Operand::Path(steps) => select(steps, vec![item]),
            Operand::Literal(value) => Some(vec![value]),
        }
    }
}

fn parse_steps(text: &str) -> Option<Vec<Step>> {
    let mut steps = Vec::new();
    let mut rest = text;
    loop {
        mainstay_request::step();
        rest = rest.trim_start_matches([' ', '@', '$']);
        // A column's path stands in braces, and only the first expression is displayed.
        if rest.is_empty() || rest.starts_with('}') {
            return Some(steps);
        }
        rest = if let Some(after) = rest.strip_prefix("..") {
            steps.push(Step::Descendants);
            if after.starts_with(|first: char| first.is_alphanumeric() || first == '_') {
                field(after, &mut steps)?
            } else {
                after
            }
        } else if let Some(after) = rest.strip_prefix('.') {
            field(after, &mut steps)?
        } else if let Some(after) = rest.strip_prefix("[?(") {
            filter(after, &mut steps)?
        } else {
            let (inside, after) = rest.strip_prefix('[')?.split_once(']')?;
            let mut branches = inside.split(',').map(subscript).collect::<Option<Vec<_>>>()?;
            match branches.len() {
                1 => steps.append(&mut branches[0]),
                _ => steps.push(Step::Union(branches)),
            }
            after
        };
    }
}

/// Parses a field name, in which a backslash escapes the next character. Returns what follows it.
fn field<'a>(text: &'a str, steps: &mut Vec<Step>) -> Option<&'a str> {
    let mut name = String::new();
    let mut characters = text.chars();
    while characters.as_str().starts_with(|next: char| !" \t\r\n.,[]$@{}".contains(next)) {
        name.extend(
            characters
                .next()
                .and_then(|next| if next == '\\' { characters.next() } else { Some(next) }),
        );
    }
    steps.push(match name.as_str() {
        "" => return None,
        "*" if !text.starts_with('\\') => Step::Wildcard,
        _ => Step::Field(name),
    });
    Some(characters.as_str())
}

/// Parses one comma-separated part of a subscript.
fn subscript(text: &str) -> Option<Vec<Step>> {
    let text = text.trim();
    // A quoted name is parsed like a name after a dot, so dots in it need escaping too.
    if let Some(name) = text.strip_prefix('\'').and_then(|name| name.strip_suffix('\'')) {
        return parse_steps(&format!(".{name}"));
    }
    let number =
        |text: &str| if text.is_empty() { Some(None) } else { text.parse::<i64>().ok().map(Some) };
    let numbers =
        if text == "*" { ":" } else { text }.split(':').map(number).collect::<Option<Vec<_>>>()?;
    let (start, end, step) = match numbers[..] {
        [Some(index)] => (Some(index), index.checked_add(1).filter(|end| *end != 0), None),
        [start, end] => (start, end, None),
        [start, end, step] => (start, end, step),
        _ => return None,
    };
    let step = usize::try_from(step.unwrap_or(1)).ok().filter(|step| *step > 0)?;
    Some(vec![Step::Slice { start: start.unwrap_or(0), end, step }])
}

/// Parses a filter after its `[?(`. Returns what follows its `)]`.
fn filter<'a>(text: &'a str, steps: &mut Vec<Step>) -> Option<&'a str> {
    // The filter ends at the first parenthesis outside quotes, so filters do not nest.
    let mut quote = None;
    let is_end = |(_, character): &(usize, char)| {
        match quote {
            Some(open) if open == *character => quote = None,
            None if matches!(character, '"' | '\'') => quote = Some(*character),
            _ => {}
        }
        quote.is_none() && *character == ')'
    };
    let (end, _) = text.char_indices().find(is_end)?;
    let condition = &text[..end];
    let rest = text[end..].strip_prefix(")]")?;
    steps.push(match condition.find(['!', '<', '>', '=']) {
        None => Step::Exists(parse_steps(condition)?),
        Some(at) => {
            let (left, right) = condition.split_at(at);
            let (operator, accepted) =
                OPERATORS.into_iter().find(|(sign, _)| right.starts_with(sign))?;
            Step::Compare(
                Operand::parse(left)?,
                accepted,
                Operand::parse(&right[operator.len()..])?,
            )
        }
    });
    Some(rest)
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn paths_select_values() {
        let value = json!({
            "spec": {"a.b": 1, "tags": {"k": "v"},
                "list": [{"n": "x", "v": 1}, {"n": "y)", "v": 2, "on": true}, {"n": "z", "v": 3}]},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]},
        });
        for (path, expected) in [
            (".spec.a\\.b", json!([1])),
            (".spec['a\\.b']", json!([1])),
            (".spec.tags.*", json!(["v"])),
            (".spec.list[0].n", json!(["x"])),
            (".spec.list[-1].n", json!(["z"])),
            (".spec.list[*].v", json!([1, 2, 3])),
            (".spec.list[1:].v", json!([2, 3])),
            (".spec.list[:-1].v", json!([1, 2])),
            (".spec.list[::2].v", json!([1, 3])),
            (".spec.list[2,0].v", json!([3, 1])),
            (".spec.list[0]['v','n']", json!([1, "x"])),
            ("..v", json!([1, 2, 3])),
            (".spec.list[?(@.on)].v", json!([2])),
            (".spec.list[?(@.on==true)].v", json!([2])),
            (".spec.list[?(@.v >= 2)].v", json!([2, 3])),
            (".spec.list[?(@.n!='x')].v", json!([2, 3])),
            (".spec.list[?(@.n==\"y)\")].v", json!([2])),
            (".status.conditions[?(@.type == \"Ready\")].status", json!(["True"])),
            (".spec.list[?(@.v==\"1\")]", json!([])),
            (".spec.list[3]", json!([])),
            (".spec.tags[*]", json!([])),
            (".nope.x", json!([])),
        ] {
            let parsed = JsonPath::parse(path).expect(path);
            assert_eq!(
                parsed.find_all(&value).into_iter().cloned().collect::<Value>(),
                expected,
                "{path}"
            );
        }
        for invalid in ["", "spec", ".spec[", ".spec[x]", ".", ".a[::0]", ".a[?(@.b=1)]"] {
            assert_eq!(JsonPath::parse(invalid), None, "{invalid:?}");
        }
    }

    proptest::proptest! {
        #[test]
        fn never_panics(text in r#"(\.\.?|a|\*|\[\??|[\]()'",:@=<é\\]|-?[019]|9223372036854775807){0,12}"#) {
            if let Some(path) = JsonPath::parse(&text) {
                path.find_all(&json!({"a": [{"a": 1}, [2], null]}));
            }
        }
    }
}
