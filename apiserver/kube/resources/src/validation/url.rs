//! Splits a URL as Go's `net/url` does, with its errors.

use mainstay_machinery::status::quoted;

/// The parts of a URL, still percent-encoded.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Url<'a> {
    pub(crate) scheme: String,
    pub(crate) user: Option<&'a str>,
    /// With the port.
    pub(crate) host: &'a str,
    pub(crate) query: &'a str,
    pub(crate) fragment: &'a str,
}

pub(crate) fn parse(text: &str) -> Result<Url<'_>, String> {
    let (address, fragment) = text.split_once('#').unwrap_or((text, ""));
    let url =
        without_fragment(address).map_err(|error| format!("parse {}: {error}", quoted(address)))?;
    escapes(fragment).map_err(|error| format!("parse {}: {error}", quoted(text)))?;
    Ok(Url { fragment, ..url })
}

fn without_fragment(text: &str) -> Result<Url<'_>, String> {
    if text.bytes().any(|byte| byte.is_ascii_control()) {
        return Err("net/url: invalid control character in URL".to_owned());
    }
    let is_scheme = |word: &str| {
        word.starts_with(|first: char| first.is_ascii_alphabetic())
            && word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte))
    };
    let (scheme, rest) = match text.split_once(':') {
        Some(("", _)) => return Err("missing protocol scheme".to_owned()),
        Some((scheme, rest)) if is_scheme(scheme) => (scheme, rest),
        _ => ("", text),
    };
    let (mut path, query) = rest.split_once('?').unwrap_or((rest, ""));
    let mut url = Url { scheme: scheme.to_ascii_lowercase(), query, ..Url::default() };
    if !scheme.is_empty() && !path.starts_with('/') {
        return Ok(url);
    }
    if path.split('/').next().is_some_and(|segment| segment.contains(':')) {
        return Err("first path segment in URL cannot contain colon".to_owned());
    }
    if let Some(rest) =
        path.strip_prefix("//").filter(|rest| !scheme.is_empty() || !rest.starts_with('/'))
    {
        let authority;
        (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        (url.user, url.host) =
            authority.rsplit_once('@').map_or((None, authority), |(user, host)| (Some(user), host));
        host(url.host)?;
    }
    escapes(path).map(|()| url)
}

fn host(text: &str) -> Result<(), String> {
    let port = if text.starts_with('[') {
        text.rsplit_once(']').ok_or("missing ']' in host")?.1
    } else {
        text.rfind(':').map_or("", |colon| &text[colon..])
    };
    let is_port = |digits: &str| digits.bytes().all(|byte| byte.is_ascii_digit());
    if !port.is_empty() && !port.strip_prefix(':').is_some_and(is_port) {
        return Err(format!("invalid port {} after host", quoted(port)));
    }
    if let Some(character) = text.matches([' ', '\\', '^', '`', '{', '|', '}']).next() {
        return Err(format!("invalid character {} in host name", quoted(character)));
    }
    escapes(text)
}

fn escapes(text: &str) -> Result<(), String> {
    let Some(escape) = mainstay_cel::invalid_escape(text) else { return Ok(()) };
    Err(format!("invalid URL escape {}", quoted(&String::from_utf8_lossy(escape))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_and_errors() {
        let expected = Url {
            scheme: "https".to_owned(),
            user: Some("u"),
            host: "[::1]:1",
            query: "q",
            fragment: "f",
        };
        assert_eq!(parse("HTTPS://u@[::1]:1/a%20?q#f"), Ok(expected));
        for (text, error) in [
            ("%", r#"parse "%": invalid URL escape "%""#),
            ("::1", r#"parse "::1": missing protocol scheme"#),
            ("1:a", r#"parse "1:a": first path segment in URL cannot contain colon"#),
            ("https://a:b", r#"parse "https://a:b": invalid port ":b" after host"#),
            ("https://a b", r#"parse "https://a b": invalid character " " in host name"#),
        ] {
            assert_eq!(parse(text), Err(error.to_owned()));
        }
    }
}
