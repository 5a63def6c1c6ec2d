//! The URL library. Parsing and error texts follow Go's, because clients see them.

use std::collections::BTreeMap;
use std::rc::Rc;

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
        return match scheme.is_empty() {
            true => Err("invalid URI for request".to_owned()),
            false => Ok(url("", String::new(), "")),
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
    let after = match host.starts_with('[') {
        true => match host.rfind(']') {
            Some(end) => &host[end + 1..],
            None => return Err("missing ']' in host".to_owned()),
        },
        false => host.rfind(':').map_or("", |colon| &host[colon..]),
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
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.as_bytes();
    while let Some((first, after)) = rest.split_first() {
        rest = after;
        match first {
            b'%' => {
                let digits = after.get(..2).and_then(|digits| std::str::from_utf8(digits).ok());
                let byte = digits
                    .filter(|digits| digits.bytes().all(|byte| byte.is_ascii_hexdigit()))
                    .and_then(|digits| u8::from_str_radix(digits, 16).ok());
                let Some(byte) = byte else {
                    let mut formatted = vec![b'%'];
                    formatted.extend(after.iter().take(2));
                    return Err(format!("invalid URL escape {}", quoted(&formatted)));
                };
                bytes.push(byte);
                rest = &after[2..];
            }
            b'+' if is_query => bytes.push(b' '),
            other => bytes.push(*other),
        }
    }
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Percent-encodes the characters that are not allowed in a path.
fn escaped(path: &str) -> String {
    let mut escaped = String::with_capacity(path.len());
    for byte in path.bytes() {
        match byte.is_ascii_alphanumeric() || b"-_.~$&+,/:;=@!'()*[]%".contains(&byte) {
            true => escaped.push(byte.into()),
            false => escaped.push_str(&format!("%{byte:02X}")),
        }
    }
    escaped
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
