//! Unescapes string and bytes literals.

const CANNOT: &str = "unable to unescape string";

/// The text of a literal with its quotes.
pub(super) fn text(literal: &str) -> Result<String, &'static str> {
    let bytes = unescape(literal, false)?;
    String::from_utf8(bytes).map_err(|_| CANNOT)
}

/// The value of a bytes literal, without its `b` prefix.
pub(super) fn bytes(literal: &str) -> Result<Vec<u8>, &'static str> {
    unescape(literal, true)
}

fn unescape(literal: &str, is_bytes: bool) -> Result<Vec<u8>, &'static str> {
    let unraw = literal.strip_prefix(['r', 'R']);
    let quoted = unraw.unwrap_or(literal);
    let marks = if (quoted.starts_with("\"\"\"") || quoted.starts_with("'''")) && quoted.len() >= 6
    {
        3
    } else {
        1
    };
    let inner = quoted.get(marks..quoted.len() - marks).ok_or(CANNOT)?;
    let inner = inner.replace("\r\n", "\n").replace('\r', "\n");
    if unraw.is_some() {
        return Ok(inner.into_bytes());
    }
    let mut out = Vec::with_capacity(inner.len());
    let mut rest = inner.as_str();
    while let Some(at) = rest.find('\\') {
        out.extend_from_slice(&rest.as_bytes()[..at]);
        let length = escape(&rest[at + 1..], is_bytes, &mut out)?;
        rest = &rest[at + 1 + length..];
    }
    out.extend_from_slice(rest.as_bytes());
    Ok(out)
}

/// One escape, without its backslash; gives its length.
fn escape(text: &str, is_bytes: bool, out: &mut Vec<u8>) -> Result<usize, &'static str> {
    let first = *text.as_bytes().first().ok_or(CANNOT)?;
    let plain = match first {
        b'a' => 7,
        b'b' => 8,
        b't' => b'\t',
        b'n' => b'\n',
        b'v' => 11,
        b'f' => 12,
        b'r' => b'\r',
        b'\\' | b'\'' | b'"' | b'`' | b'?' => first,
        _ => {
            let (start, length, base) = match first {
                b'x' | b'X' => (1, 2, 16),
                b'u' if !is_bytes => (1, 4, 16),
                b'U' if !is_bytes => (1, 8, 16),
                b'0'..=b'3' => (0, 3, 8),
                _ => return Err(CANNOT),
            };
            let digits = text.get(start..start + length).ok_or(CANNOT)?;
            let code = u32::from_str_radix(digits, base).map_err(|_| CANNOT)?;
            if is_bytes {
                out.push(u8::try_from(code).map_err(|_| CANNOT)?)
            } else {
                let character = char::from_u32(code).ok_or("invalid unicode code point")?;
                out.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
            }
            return Ok(start + length);
        }
    };
    out.push(plain);
    Ok(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes() {
        for (literal, expected) in [
            (r#"'a\n\x41\u00e9\U0001F600\101\"'"#, Ok("a\nA\u{e9}\u{1f600}A\"")),
            (r"r'\n'", Ok("\\n")),
            ("\"\"\"a\"b\r\nc\"\"\"", Ok("a\"b\nc")),
            ("''", Ok("")),
            (r"'\ud800'", Err("invalid unicode code point")),
        ] {
            assert_eq!(text(literal), expected.map(str::to_owned), "{literal}");
        }
        assert_eq!(bytes(r"'\xff\377\u0041'"), Err(CANNOT));
        assert_eq!(bytes("'\\xff\\377\u{e9}'"), Ok(vec![255, 255, 0xc3, 0xa9]));
    }
}
