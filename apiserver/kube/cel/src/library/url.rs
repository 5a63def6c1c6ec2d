//! The URL library. Parsing and error texts follow Go's, because clients see them.

use std::collections::BTreeMap;
use std::rc::Rc;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::format::quoted;
use super::{Function, failed, text, wrong};
use crate::value::{Key, Map, Outcome, Text, Value};

#[derive(Debug)]
pub struct Url {
    text: String,
    scheme: String,
    host: String,
    path: String,
    query: String,
}

impl Url {
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// An absolute URL or an absolute path.
    pub(crate) fn parse(text: &str) -> Result<Url, String> {
        parse(text).map_err(|problem| format!("parse {}: {problem}", quoted(text.as_bytes())))
    }

    /// Splits host and port.
    fn host_and_port(&self) -> (&str, &str) {
        let end = self.host.rfind(']').map_or(0, |end| end + 1);
        match self.host[end..].rfind(':') {
            Some(colon) => (&self.host[..end + colon], &self.host[end + colon + 1..]),
            None => (&self.host, ""),
        }
    }
}

fn parse(text: &str) -> Result<Url, String> {
    if text.bytes().any(|byte| byte < 0x20 || byte == 0x7f) {
        return Err("net/url: invalid control character in URL".to_owned());
    }
    if text.is_empty() {
        return Err("empty url".to_owned());
    }
    let (scheme, rest) = scheme(text)?;
    let url = |host: &str, path: String, query: &str| Url {
        text: text.to_owned(),
        scheme: scheme.to_ascii_lowercase(),
        host: host.to_owned(),
        path,
        query: query.to_owned(),
    };
    if !rest.starts_with('/') {
        return if scheme.is_empty() {
            Err("invalid URI for request".to_owned())
        } else {
            Ok(url("", String::new(), ""))
        };
    }
    let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
    let query = query.split('#').next().unwrap_or("");
    let (authority, path) = match rest.strip_prefix("//") {
        Some(rest) if !scheme.is_empty() => rest.split_at(rest.find('/').unwrap_or(rest.len())),
        _ => ("", rest),
    };
    let host = authority.rsplit_once('@').map_or(authority, |(_, host)| host);
    check_host(host)?;
    unescape(path, false)?;
    let path = path.split('#').next().unwrap_or("");
    Ok(url(host, escaped(path), query))
}

/// The scheme, and what follows its colon.
fn scheme(text: &str) -> Result<(&str, &str), String> {
    for (index, byte) in text.bytes().enumerate() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' => {}
            b'0'..=b'9' | b'+' | b'-' | b'.' if index > 0 => {}
            b':' if index == 0 => return Err("missing protocol scheme".to_owned()),
            b':' => return Ok((&text[..index], &text[index + 1..])),
            _ => break,
        }
    }
    Ok(("", text))
}

fn check_host(host: &str) -> Result<(), String> {
    let after = if host.starts_with('[') {
        match host.rfind(']') {
            Some(end) => &host[end + 1..],
            None => return Err("missing ']' in host".to_owned()),
        }
    } else {
        host.rfind(':').map_or("", |colon| &host[colon..])
    };
    let port = after.strip_prefix(':').unwrap_or(after);
    let is_port = after.is_empty()
        || (after.starts_with(':') && port.bytes().all(|byte| byte.is_ascii_digit()));
    if !is_port {
        return Err(format!("invalid port {} after host", quoted(after.as_bytes())));
    }
    let is_bad = |byte: &u8| b" \"<>\\^`{|}".contains(byte);
    match host.bytes().find(is_bad) {
        Some(byte) => Err(format!("invalid character {} in host name", quoted(&[byte]))),
        None => Ok(()),
    }
}

/// Percent-decodes a string. `+` is a space in a query.
fn unescape(text: &str, is_query: bool) -> Result<String, String> {
    if let Some(escape) = invalid_escape(text) {
        return Err(format!("invalid URL escape {}", quoted(escape)));
    }
    let text = if is_query { text.replace('+', " ") } else { text.to_owned() };
    Ok(percent_decode_str(&text).decode_utf8_lossy().into_owned())
}

/// The first percent sign that two hexadecimal digits do not follow, with what does. Go refuses such a URL.
pub fn invalid_escape(text: &str) -> Option<&[u8]> {
    let bytes = text.as_bytes();
    let mut escapes = text.match_indices('%').map(|(at, _)| &bytes[at..bytes.len().min(at + 3)]);
    escapes.find(|escape| escape.len() < 3 || !escape[1..].iter().all(u8::is_ascii_hexdigit))
}

/// Percent-encodes the characters that are not allowed in a path.
fn escaped(path: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.')
        .remove(b'~')
        .remove(b'$')
        .remove(b'&')
        .remove(b'+')
        .remove(b',')
        .remove(b'/')
        .remove(b':')
        .remove(b';')
        .remove(b'=')
        .remove(b'@')
        .remove(b'!')
        .remove(b'\'')
        .remove(b'(')
        .remove(b')')
        .remove(b'*')
        .remove(b'[')
        .remove(b']')
        .remove(b'%');
    utf8_percent_encode(path, ESCAPED).to_string()
}

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "url" => |_, arguments| match Url::parse(text(arguments, 0)?) {
            Ok(url) => Ok(Value::Url(Rc::new(url))),
            Err(problem) => {
                failed(format!("URL parse error during conversion from string: {problem}"))
            }
        },
        "isURL" => |_, arguments| Ok(Value::Bool(Url::parse(text(arguments, 0)?).is_ok())),
        "getScheme" => |_, arguments| part(arguments, |url| &url.scheme),
        "getHost" => |_, arguments| part(arguments, |url| &url.host),
        "getHostname" => {
            |_, arguments| part(arguments, |url| url.host_and_port().0.trim_matches(['[', ']']))
        }
        "getPort" => |_, arguments| part(arguments, |url| url.host_and_port().1),
        "getEscapedPath" => |_, arguments| part(arguments, |url| &url.path),
        "getQuery" => |_, arguments| match arguments {
            [Value::Url(url)] => Ok(query(&url.query)),
            _ => wrong(),
        },
        _ => return None,
    })
}

fn part<'a>(arguments: &[Value<'a>], of: fn(&Url) -> &str) -> Outcome<'a> {
    match arguments {
        [Value::Url(url)] => Ok(Value::text(of(url).to_owned())),
        _ => wrong(),
    }
}

fn query<'a>(query: &str) -> Value<'a> {
    let mut found: BTreeMap<String, Vec<Value<'a>>> = BTreeMap::new();
    for pair in query.split('&').filter(|pair| !pair.is_empty() && !pair.contains(';')) {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        if let (Ok(name), Ok(value)) = (unescape(name, true), unescape(value, true)) {
            found.entry(name).or_default().push(Value::text(value));
        }
    }
    let entry = |(name, values)| (Key::String(Text::from(name)), Value::list(values));
    Value::Map(Map::made(found.into_iter().map(entry).collect()))
}
