//! The `fieldPath` of a CEL rule: a simple JSON path such as `.spec.replicas` or `['a-b']`.

use mainstay_json::Value;

/// Formats the path for field errors. Fails if the schema has no such field.
pub(super) fn normalized(path: &str, schema: &Value) -> Result<String, ()> {
    let mut formatted = String::new();
    let mut rest = path;
    let mut schema = schema;
    while !rest.is_empty() {
        let (name, remainder) = step(rest)?;
        if let Some(properties) = schema["properties"].as_object() {
            schema = properties.get(&name).ok_or(())?;
            if !formatted.is_empty() {
                formatted.push('.');
            }
            formatted.push_str(&name);
        } else {
            schema = schema.get("additionalProperties").ok_or(())?;
            formatted.push_str(&format!("[{name}]"));
        }
        rest = remainder;
    }
    if formatted.is_empty() { Err(()) } else { Ok(formatted) }
}

/// Splits off the first field name.
fn step(path: &str) -> Result<(String, &str), ()> {
    if let Some(rest) = path.strip_prefix('.') {
        let end = rest.find(['.', '[', ']']).unwrap_or(rest.len());
        let (name, remainder) = rest.split_at(end);
        return if name.is_empty() { Err(()) } else { Ok((name.to_owned(), remainder)) };
    }
    let rest = path.strip_prefix("['").ok_or(())?;
    let mut name = String::new();
    let mut characters = rest.char_indices();
    while let Some((at, character)) = characters.next() {
        match character {
            '\'' => {
                let remainder = rest[at + 1..].strip_prefix(']').ok_or(())?;
                return Ok((name, remainder));
            }
            '\\' => match characters.next().map(|(_, escaped)| escaped) {
                Some(escaped @ ('\'' | '\\')) => name.push(escaped),
                Some('a') => name.push('\x07'),
                Some('b') => name.push('\x08'),
                Some('f') => name.push('\x0c'),
                Some('v') => name.push('\x0b'),
                Some('n') => name.push('\n'),
                Some('r') => name.push('\r'),
                Some('t') => name.push('\t'),
                _ => return Err(()),
            },
            other => name.push(other),
        }
    }
    Err(())
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;

    #[test]
    fn paths_lead_to_fields() {
        let schema = json!({"properties": {
            "spec": {"properties": {"a-b": {}, "c": {}}},
            "labels": {"additionalProperties": {"type": "string"}},
        }});
        for (path, expected) in [
            (".spec.c", Ok("spec.c")),
            (".spec['a-b']", Ok("spec.a-b")),
            (".labels['x.y']", Ok("labels[x.y]")),
            (r".labels['\a\b\f\n\r\t\v\'']", Ok("labels[\x07\x08\x0c\n\r\t\x0b']")),
            (r".labels['\x']", Err(())),
            ("['spec'].c", Ok("spec.c")),
            (".spec.nope", Err(())),
            ("spec", Err(())),
            (".spec[0]", Err(())),
            (".", Err(())),
            ("", Err(())),
        ] {
            assert_eq!(normalized(path, &schema), expected.map(str::to_owned), "{path}");
        }
    }
}
