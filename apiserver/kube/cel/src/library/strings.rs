//! String functions. Indexes count characters.

use super::{Function, failed, int, text, wrong};
use crate::evaluate::Tools;
use crate::pattern::{self, Search};
use crate::value::{Outcome, Text, Value};

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "size" => |_, arguments| match arguments {
            [Value::String(_) | Value::Bytes(_) | Value::List(_) | Value::Map(_)] => {
                Ok(Value::Int(arguments[0].size() as i64))
            }
            _ => wrong(),
        },
        "contains" => {
            |_, arguments| Ok(Value::Bool(text(arguments, 0)?.contains(&**text(arguments, 1)?)))
        }
        "startsWith" => {
            |_, arguments| Ok(Value::Bool(text(arguments, 0)?.starts_with(&**text(arguments, 1)?)))
        }
        "endsWith" => {
            |_, arguments| Ok(Value::Bool(text(arguments, 0)?.ends_with(&**text(arguments, 1)?)))
        }
        "matches" => |tools, arguments| {
            let pattern = pattern::cached(text(arguments, 1)?, &mut tools.meter)?;
            Search::new(&pattern, text(arguments, 0)?).is_match(&mut tools.meter).map(Value::Bool)
        },
        "find" => |tools, arguments| {
            let pattern = pattern::cached(text(arguments, 1)?, &mut tools.meter)?;
            let found = Search::new(&pattern, text(arguments, 0)?).next(&mut tools.meter)?;
            new_text(tools, found.unwrap_or("").to_owned())
        },
        "findAll" => find_all,
        "charAt" => |_, arguments| char_at(text(arguments, 0)?, int(arguments, 1)?),
        "lowerAscii" => {
            |tools, arguments| new_text(tools, text(arguments, 0)?.to_ascii_lowercase())
        }
        "upperAscii" => {
            |tools, arguments| new_text(tools, text(arguments, 0)?.to_ascii_uppercase())
        }
        "trim" => |tools, arguments| new_text(tools, text(arguments, 0)?.trim().to_owned()),
        "replace" => replace,
        "split" => split,
        "substring" => substring,
        "strings.quote" => |tools, arguments| new_text(tools, quote(text(arguments, 0)?)),
        "join" => join,
        "format" => super::format::format,
        "jsonpatch.escapeKey" => |tools, arguments| {
            new_text(tools, text(arguments, 0)?.replace('~', "~0").replace('/', "~1"))
        },
        _ => return None,
    })
}

fn new_text<'a>(tools: &mut Tools, text: String) -> Outcome<'a> {
    tools.meter.bytes(text.len())?;
    Ok(Value::text(text))
}

fn out_of_range<'a>(index: i64) -> Outcome<'a> {
    failed(format!("index out of range: {index}"))
}

/// The byte offset of a character index, which may be the end of the string.
fn byte_offset(text: &str, index: i64) -> Option<usize> {
    let index = usize::try_from(index).ok()?;
    if text.is_ascii() {
        return (index <= text.len()).then_some(index);
    }
    text.char_indices().map(|(at, _)| at).chain([text.len()]).nth(index)
}

fn char_at<'a>(text: &Text<'a>, index: i64) -> Outcome<'a> {
    let Some(at) = byte_offset(text, index) else { return out_of_range(index) };
    Ok(Value::text(text[at..].chars().next().map(String::from).unwrap_or_default()))
}

fn substring<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let whole = text(arguments, 0)?;
    let start = int(arguments, 1)?;
    let end = match arguments.len() {
        3 => Some(int(arguments, 2)?),
        _ => None,
    };
    if let Some(end) = end.filter(|end| start > *end) {
        return failed(format!("invalid substring range. start: {start}, end: {end}"));
    }
    let Some(from) = byte_offset(whole, start) else { return out_of_range(start) };
    let to = match end {
        Some(end) => match byte_offset(whole, end) {
            Some(to) => to,
            None => return out_of_range(end),
        },
        None => whole.len(),
    };
    new_text(tools, whole[from..to].to_owned())
}

/// `indexOf` of a text.
pub(super) fn index_of<'a>(arguments: &[Value<'a>]) -> Outcome<'a> {
    let whole = text(arguments, 0)?;
    let part = text(arguments, 1)?;
    let start = if arguments.len() == 3 { int(arguments, 2)? } else { 0 };
    if part.is_empty() {
        return Ok(Value::Int(start));
    }
    if start < 0 {
        return out_of_range(start);
    }
    let found = byte_offset(whole, start)
        .and_then(|from| whole[from..].find(&**part))
        .map(|found| (found, byte_offset(whole, start).unwrap_or(0)));
    Ok(Value::Int(
        found.map_or(-1, |(found, from)| start + whole[from..from + found].chars().count() as i64),
    ))
}

/// `lastIndexOf` of a string: the last match that starts at or before the given index.
pub(super) fn last_index_of<'a>(arguments: &[Value<'a>]) -> Outcome<'a> {
    let whole = text(arguments, 0)?;
    let part = text(arguments, 1)?;
    let length = whole.chars().count() as i64;
    let start = match arguments.len() {
        3 => int(arguments, 2)?,
        _ if part.is_empty() => return Ok(Value::Int(length)),
        _ => length - 1,
    };
    if part.is_empty() {
        return Ok(Value::Int(start));
    }
    if start < 0 && arguments.len() == 3 {
        return out_of_range(start);
    }
    if start >= length || start < 0 {
        return Ok(Value::Int(-1));
    }
    let last_start = start.min(length - part.chars().count() as i64);
    let end = byte_offset(whole, last_start).map(|at| at + part.len());
    let found = end.and_then(|end| whole.get(..end)).and_then(|head| head.rfind(&**part));
    let found = match (found, end) {
        // The end fell inside a character, so only earlier matches are possible.
        (None, Some(_)) => {
            let at = byte_offset(whole, last_start).unwrap_or(0);
            whole[..at].rfind(&**part)
        }
        (found, _) => found,
    };
    Ok(Value::Int(found.map_or(-1, |at| whole[..at].chars().count() as i64)))
}

fn replace<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let whole = text(arguments, 0)?;
    let old = text(arguments, 1)?;
    let new = text(arguments, 2)?;
    let count = match arguments.len() {
        4 => usize::try_from(int(arguments, 3)?).unwrap_or(usize::MAX),
        _ => usize::MAX,
    };
    // A short text can become a very long one.
    let found = whole.matches(&**old).take(count).count();
    tools.meter.bytes(whole.len().saturating_add(found.saturating_mul(new.len())))?;
    Ok(Value::text(whole.replacen(&**old, new, count)))
}

fn split<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let whole = text(arguments, 0)?;
    let separator = text(arguments, 1)?;
    let count = match arguments.len() {
        3 => usize::try_from(int(arguments, 2)?).unwrap_or(usize::MAX),
        _ => usize::MAX,
    };
    let parts: Vec<&str> = match separator.is_empty() {
        _ if count == 0 => Vec::new(),
        false => whole.splitn(count, &**separator).collect(),
        true => {
            let mut parts = Vec::new();
            let mut rest: &str = whole;
            while let Some(first) = rest.chars().next() {
                if parts.len() + 1 == count {
                    parts.push(rest);
                    break;
                }
                let (character, after) = rest.split_at(first.len_utf8());
                parts.push(character);
                rest = after;
            }
            parts
        }
    };
    tools.meter.elements(parts.len())?;
    tools.meter.bytes(whole.len())?;
    Ok(Value::list(parts.into_iter().map(|part| Value::text(part.to_owned())).collect()))
}

fn join<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let Some(Value::List(list)) = arguments.first() else { return wrong() };
    let separator = match arguments.len() {
        2 => &**text(arguments, 1)?,
        _ => "",
    };
    let mut joined = String::new();
    for (index, element) in list.iter().enumerate() {
        if index > 0 {
            joined.push_str(separator);
        }
        match element? {
            Value::String(text) => joined.push_str(&text),
            other => {
                let formatted = super::convert::display(&other);
                return failed(format!("join: invalid input: {formatted}"));
            }
        }
        if joined.len() > crate::limits::TEXT_BYTES {
            // `new_text` reports the limit.
            break;
        }
    }
    new_text(tools, joined)
}

fn find_all<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let pattern = pattern::cached(text(arguments, 1)?, &mut tools.meter)?;
    let count = match arguments.len() {
        3 => usize::try_from(int(arguments, 2)?).unwrap_or(usize::MAX),
        _ => usize::MAX,
    };
    let whole = text(arguments, 0)?;
    let mut search = Search::new(&pattern, whole);
    let mut found = Vec::new();
    while found.len() < count.min(crate::limits::LIST_ELEMENTS + 1)
        && let Some(next) = search.next(&mut tools.meter)?
    {
        found.push(Value::text(next.to_owned()));
    }
    tools.meter.elements(found.len())?;
    tools.meter.bytes(whole.len())?;
    Ok(Value::list(found))
}

/// The text as it would be written in an expression.
fn quote(text: &str) -> String {
    let mut quoted = String::with_capacity(text.len() + 2);
    quoted.push('"');
    for character in text.chars() {
        match character {
            '\u{7}' => quoted.push_str("\\a"),
            '\u{8}' => quoted.push_str("\\b"),
            '\u{c}' => quoted.push_str("\\f"),
            '\n' => quoted.push_str("\\n"),
            '\r' => quoted.push_str("\\r"),
            '\t' => quoted.push_str("\\t"),
            '\u{b}' => quoted.push_str("\\v"),
            '\\' => quoted.push_str("\\\\"),
            '"' => quoted.push_str("\\\""),
            other => quoted.push(other),
        }
    }
    quoted.push('"');
    quoted
}
