//! Reads the claims of an ID token by the rules of Go's JSON decoder, as kube-apiserver does: null
//! is an empty value, and the names of registered claims match in any case.

use mainstay_json::Value;

/// The registered claims that decide whether a token is valid.
#[derive(Debug, Default)]
pub(crate) struct Registered {
    pub(crate) audiences: Vec<String>,
    /// In Unix seconds.
    pub(crate) expiry: Option<i64>,
    pub(crate) not_before: Option<i64>,
}

impl Registered {
    /// The error is the name of a claim with an invalid value.
    pub(crate) fn read(claims: &Value) -> Result<Registered, &str> {
        let mut read = Registered::default();
        let mut seen = Vec::new();
        for (name, value) in claims.as_object().into_iter().flat_map(|claims| claims.iter()) {
            let folded = name.as_str().to_ascii_lowercase();
            let name = name.as_str();
            match folded.as_str() {
                "iss" | "sub" | "nonce" | "at_hash" => drop(string(value).ok_or(name)?),
                "aud" => read.audiences = strings(value).ok_or(name)?,
                "exp" => read.expiry = Some(time(value).ok_or(name)?),
                "iat" => _ = time(value).ok_or(name)?,
                "nbf" | "_claim_names" | "_claim_sources" if value.is_null() => {}
                "nbf" => read.not_before = Some(time(value).ok_or(name)?),
                "_claim_sources" => {
                    let is_valid = |source: &Value| {
                        (source.is_object() || source.is_null())
                            && ["endpoint", "access_token"]
                                .iter()
                                .all(|field| string(&source[*field]).is_some())
                    };
                    value
                        .as_object()
                        .filter(|sources| sources.values().all(is_valid))
                        .ok_or(name)?;
                }
                "_claim_names" => {
                    for source in value.as_object().ok_or(name)?.values() {
                        let source = source.as_str().filter(|source| !source.is_empty());
                        source
                            .and_then(|source| claims["_claim_sources"].get(source))
                            .ok_or(name)?;
                    }
                }
                _ => continue,
            }
            // Of two spellings Go takes the later one, and the order is not known here.
            if seen.iter().any(|(other, earlier)| *other == folded && *earlier != value) {
                return Err(name);
            }
            seen.push((folded, value));
        }
        Ok(read)
    }
}

pub(crate) fn string(value: &Value) -> Option<String> {
    value.as_str().or(value.is_null().then_some("")).map(str::to_owned)
}

/// A string or a list of strings.
pub(crate) fn strings(value: &Value) -> Option<Vec<String>> {
    match value {
        Value::Null => Some(Vec::new()),
        Value::Array(list) => list.iter().map(string).collect(),
        one => Some(vec![string(one)?]),
    }
}

/// A number, which may be quoted.
fn time(value: &Value) -> Option<i64> {
    let quoted = value.as_str().filter(|text| text.trim() == *text);
    let seconds = value.as_f64().or_else(|| serde_json::from_str(quoted?).ok())?;
    (seconds.abs() < 2_f64.powi(62)).then_some(seconds as i64)
}

/// The value as the expression `source` sees it: every number is a double, and a member such as
/// `a.b` is also found under its escaped name, `a__dot__b`.
pub(crate) fn for_expression(value: &Value, source: &str) -> Value {
    match value {
        Value::Number(number) => number
            .as_f64()
            .and_then(mainstay_json::Number::from_f64)
            .map_or(Value::Null, Value::Number),
        Value::Array(list) => {
            Value::Array(list.iter().map(|one| for_expression(one, source)).collect())
        }
        Value::Object(members) => {
            let mut converted = Vec::new();
            let mut escaped = Vec::new();
            for (name, value) in members.iter() {
                let value = for_expression(value, source);
                let alias = mainstay_cel::escape(name)
                    .filter(|alias| name != alias && source.contains(alias));
                escaped.extend(alias.map(|alias| (alias, value.clone())));
                converted.push((name.to_string(), value));
            }
            Value::Object(converted.into_iter().chain(escaped).collect())
        }
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;

    use super::*;
    use crate::expression::{Expression, Subject};

    #[test]
    fn registered_claims_have_the_types_that_go_accepts() {
        for (claims, expected) in [
            (json!({"exp": "7", "nbf": null, "sub": null, "aud": [null, "a"]}), Ok(Some(7))),
            (json!({"EXP": 7.9}), Ok(Some(7))),
            (json!({"EXP": 7, "exp": 8}), Err("exp")),
            (json!({"exp": 1e30}), Err("exp")),
            (json!({"iat": null}), Err("iat")),
            (json!({"nonce": 1}), Err("nonce")),
            (json!({"_claim_names": {"a": "b"}, "_claim_sources": {}}), Err("_claim_names")),
        ] {
            assert_eq!(Registered::read(&claims).map(|read| read.expiry), expected, "{claims}");
        }
    }

    #[test]
    fn expressions_see_doubles_and_escaped_names() {
        let claims = json!({"a.b": {"is-set": true}, "n": 1});
        for source in
            ["claims.a__dot__b.is__dash__set", "claims['a.b']['is-set']", "claims.n + 0.5 > 1.0"]
        {
            let expression = Expression::new(source, Subject::Claims).unwrap();
            assert_eq!(expression.evaluate(&claims), Ok(json!(true)), "{source}");
        }
    }
}
