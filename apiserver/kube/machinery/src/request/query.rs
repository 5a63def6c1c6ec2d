//! The query of a request: parameters by name, in order, with repeats.

use mainstay_json::Text;

use super::path::{has_valid_escapes, percent_decode};
use crate::status::ApiError;

/// Parsed parameters.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Query(Vec<(Text, Text)>);

impl Query {
    /// Drops a parameter with a semicolon or an invalid escape. Go servers do, so a request to one
    /// must not be authorized by such a selector.
    pub fn parse(query: &str) -> Query {
        let is_valid =
            |pair: &&str| !pair.is_empty() && !pair.contains(';') && has_valid_escapes(pair);
        let pairs = query.split('&').filter(is_valid);
        Query(
            pairs
                .map(|pair| {
                    let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
                    (decode(name), decode(value))
                })
                .collect(),
        )
    }

    /// The first value of this name.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Like [`get`](Self::get), but an absent parameter is empty.
    pub fn text(&self, name: &str) -> &str {
        self.get(name).unwrap_or("")
    }

    pub fn all<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// An integer parameter; `None` if absent or empty.
    pub fn integer(&self, name: &str) -> Result<Option<i64>, ApiError> {
        let text = self.text(name);
        if text.is_empty() {
            return Ok(None);
        }
        text.parse::<i64>().map(Some).map_err(|_| {
            ApiError::bad_request(format!("strconv.ParseInt: parsing \"{text}\": invalid syntax"))
        })
    }

    /// A boolean as kube-apiserver reads it: `false` and `0` are false, and anything else, even
    /// empty, is true.
    pub fn boolean(&self, name: &str) -> Option<bool> {
        self.get(name).map(|text| !(text == "0" || text.eq_ignore_ascii_case("false")))
    }
}

fn decode(text: &str) -> Text {
    if text.bytes().any(|byte| matches!(byte, b'+' | b'%')) {
        percent_decode(&text.replace('+', " ")).into()
    } else {
        text.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters() {
        let query = Query::parse("watch&limit=5&labelSelector=a%3D%3Db+&dryRun=All&dryRun=x");
        assert_eq!(query.boolean("watch"), Some(true));
        assert_eq!(query.boolean("absent"), None);
        assert_eq!(query.integer("limit"), Ok(Some(5)));
        assert_eq!(query.text("labelSelector"), "a==b ");
        assert_eq!(query.all("dryRun").collect::<Vec<_>>(), ["All", "x"]);
        assert_eq!(Query::parse("watch=false").boolean("watch"), Some(false));
    }

    #[test]
    fn invalid_integers_are_refused() {
        let error = Query::parse("limit=abc").integer("limit").unwrap_err();
        assert_eq!(error.status().message, "strconv.ParseInt: parsing \"abc\": invalid syntax");
        assert_eq!(error.code().as_u16(), 400);
    }
}
