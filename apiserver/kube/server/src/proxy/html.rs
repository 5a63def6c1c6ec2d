//! Rewrites the links of a streamed HTML page.
//!
//! Everything else passes unchanged. The scanner recognizes only the boundaries of tags, comments
//! and raw text elements.

use bytes::Bytes;

/// The attributes of each element that hold links.
const LINKS: [(&str, &[&str]); 25] = [
    ("a", &["href"]),
    ("applet", &["codebase"]),
    ("area", &["href"]),
    ("audio", &["src"]),
    ("base", &["href"]),
    ("blockquote", &["cite"]),
    ("body", &["background"]),
    ("button", &["formaction"]),
    ("command", &["icon"]),
    ("del", &["cite"]),
    ("embed", &["src"]),
    ("form", &["action"]),
    ("frame", &["longdesc", "src"]),
    ("head", &["profile"]),
    ("html", &["manifest"]),
    ("iframe", &["longdesc", "src"]),
    ("img", &["longdesc", "src", "usemap"]),
    ("input", &["src", "usemap", "formaction"]),
    ("ins", &["cite"]),
    ("link", &["href"]),
    ("object", &["classid", "codebase", "data", "usemap"]),
    ("q", &["cite"]),
    ("script", &["src"]),
    ("source", &["src"]),
    ("video", &["poster", "src"]),
];

/// Elements whose content is raw text.
const RAW: [&str; 8] =
    ["script", "style", "textarea", "title", "iframe", "noembed", "noframes", "xmp"];

/// A longer tag is passed through unchanged.
pub const TAG_BYTES: usize = 16 << 10;

/// A streaming link rewriter.
pub struct HtmlLinks<F> {
    change: F,
    /// Buffered input that may start incomplete markup.
    pending: Vec<u8>,
    /// The enclosing raw text element.
    raw: Option<&'static str>,
}

impl<F: Fn(&str) -> String> HtmlLinks<F> {
    pub fn new(change: F) -> HtmlLinks<F> {
        HtmlLinks { change, pending: Vec::new(), raw: None }
    }

    /// Feeds a piece, and returns the output that is ready.
    pub fn push(&mut self, piece: &[u8]) -> Bytes {
        let mut input = std::mem::take(&mut self.pending);
        input.extend_from_slice(piece);
        let mut output = Vec::with_capacity(input.len() + 64);
        let mut rest = &input[..];
        while let Some(start) = rest.iter().position(|byte| *byte == b'<') {
            output.extend_from_slice(&rest[..start]);
            rest = &rest[start..];
            match self.markup(rest) {
                Some(length) => {
                    self.pass(&rest[..length], &mut output);
                    rest = &rest[length..];
                }
                None if rest.len() <= TAG_BYTES => {
                    self.pending = rest.to_vec();
                    return output.into();
                }
                None => {
                    output.push(b'<');
                    rest = &rest[1..];
                }
            }
        }
        output.extend_from_slice(rest);
        output.into()
    }

    /// Returns the remaining buffered input.
    pub fn finish(self) -> Bytes {
        self.pending.into()
    }

    /// The length of the markup that starts at this `<`; `None` if it is incomplete.
    fn markup(&self, text: &[u8]) -> Option<usize> {
        if let Some(element) = self.raw {
            // Only the element's own end tag counts.
            let end = format!("</{element}");
            let head = &text[..text.len().min(end.len())];
            return match end.as_bytes()[..head.len()].eq_ignore_ascii_case(head) {
                true if head.len() < end.len() => None,
                true => position(text, b">").map(|end| end + 1),
                false => Some(1),
            };
        }
        match text.get(1)? {
            b'!' if text.starts_with(b"<!--") => position(&text[4..], b"-->").map(|end| end + 7),
            b'!' if b"<!--".starts_with(text) => None,
            b'!' | b'?' | b'/' => position(text, b">").map(|end| end + 1),
            letter if letter.is_ascii_alphabetic() => end_of_tag(text),
            _ => Some(1),
        }
    }

    fn pass(&mut self, markup: &[u8], output: &mut Vec<u8>) {
        if self.raw.is_some() {
            if markup.len() > 1 {
                self.raw = None;
            }
            return output.extend_from_slice(markup);
        }
        let name_length = markup[1..]
            .iter()
            .position(|byte| byte.is_ascii_whitespace() || matches!(byte, b'/' | b'>'))
            .unwrap_or(markup.len() - 1);
        let name = String::from_utf8_lossy(&markup[1..=name_length]).to_ascii_lowercase();
        self.raw = RAW.into_iter().find(|raw| *raw == name);
        match (LINKS.iter().find(|(element, _)| *element == name), std::str::from_utf8(markup)) {
            (Some((_, links)), Ok(tag)) => {
                output.extend_from_slice(self.change_tag(tag, name_length + 1, links).as_bytes());
            }
            _ => output.extend_from_slice(markup),
        }
    }

    /// Rewrites the links of a tag whose attributes begin at `start`.
    fn change_tag(&self, tag: &str, start: usize, links: &[&str]) -> String {
        let mut changed = tag[..start].to_owned();
        let mut rest = &tag[start..];
        while !rest.is_empty() {
            let name_start = rest.find(|c: char| !c.is_ascii_whitespace() && c != '/');
            let Some(name_start) = name_start.filter(|start| !rest[*start..].starts_with('>'))
            else {
                break;
            };
            let after = &rest[name_start..];
            let name_end = after
                .char_indices()
                .skip(1)
                .find(|(_, c)| c.is_ascii_whitespace() || matches!(c, '/' | '>' | '='))
                .map_or(after.len(), |(index, _)| index);
            let name = &after[..name_end];
            let value = after[name_end..].trim_start();
            let Some(value) = value.strip_prefix('=').map(str::trim_start) else {
                changed += &rest[..name_start + name_end];
                rest = &after[name_end..];
                continue;
            };
            let (value_start, value_end) = extent(value);
            let from = rest.len() - value.len() + value_start;
            let length = value_end - value_start;
            changed += &rest[..from];
            let link = &rest[from..from + length];
            if links.iter().any(|one| one.eq_ignore_ascii_case(name)) {
                changed += &(self.change)(link)
            } else {
                changed += link
            }
            rest = &rest[from + length..];
            if value_start == 1 && !rest.is_empty() {
                // The closing quote.
                changed += &rest[..1];
                rest = &rest[1..];
            }
        }
        changed + rest
    }
}

/// The range of an attribute value, without its quotes.
fn extent(value: &str) -> (usize, usize) {
    match value.chars().next() {
        Some(quote @ ('"' | '\'')) => {
            (1, value[1..].find(quote).map_or(value.len(), |end| end + 1))
        }
        _ => (0, value.find(|c: char| c.is_ascii_whitespace() || c == '>').unwrap_or(value.len())),
    }
}

fn position(text: &[u8], needle: &[u8]) -> Option<usize> {
    text.windows(needle.len()).position(|window| window == needle)
}

/// The length of a tag, up to the first unquoted `>`.
fn end_of_tag(text: &[u8]) -> Option<usize> {
    let mut quote = None;
    for (index, byte) in text.iter().enumerate() {
        match (quote, byte) {
            (None, b'>') => return Some(index + 1),
            (None, b'"' | b'\'') => quote = Some(*byte),
            (Some(open), byte) if open == *byte => quote = None,
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGES: [(&str, &str); 12] = [
        ("<a href=\"/x\">/y</a>", "<a href=\"P/x\">/y</a>"),
        ("<A class='b' HREF = '/x' id=c>", "<A class='b' HREF = 'P/x' id=c>"),
        ("<img src=/x/y alt=\"a>b\" usemap='/m'/>", "<img src=P/x/y alt=\"a>b\" usemap='P/m'/>"),
        ("<p href=\"/x\">", "<p href=\"/x\">"),
        (
            "<script src=\"/s\">if (a<b) '<a href=\"/x\">'</script><a href=\"/x\">",
            "<script src=\"P/s\">if (a<b) '<a href=\"/x\">'</script><a href=\"P/x\">",
        ),
        ("<!-- <a href=\"/x\"> --><a href=\"/x\">", "<!-- <a href=\"/x\"> --><a href=\"P/x\">"),
        ("<!doctype html><html manifest=/m><body>", "<!doctype html><html manifest=P/m><body>"),
        ("1 < 2 <", "1 < 2 <"),
        ("<a href", "<a href"),
        ("<a href><a href=><a =/x href=\"/é\">", "<a href><a href=P><a =/x href=\"P/é\">"),
        (
            "<title><a href=/x></title >é<form action=/f method=post>",
            "<title><a href=/x></title >é<form action=P/f method=post>",
        ),
        ("<br/><link rel=icon href=/i>", "<br/><link rel=icon href=P/i>"),
    ];

    #[test]
    fn links_are_found_however_a_page_is_cut() {
        for (page, expected) in PAGES {
            for size in 1..=page.len() {
                let mut links = HtmlLinks::new(|link: &str| format!("P{link}"));
                let mut changed = Vec::new();
                for piece in page.as_bytes().chunks(size) {
                    changed.extend_from_slice(&links.push(piece));
                }
                changed.extend_from_slice(&links.finish());
                assert_eq!(String::from_utf8(changed).unwrap(), expected, "in pieces of {size}");
            }
        }
    }

    #[test]
    fn unterminated_markup_is_not_buffered_forever() {
        let mut links = HtmlLinks::new(str::to_owned);
        let mut passed = 0;
        for _ in 0..8 {
            passed += links.push(&[b'<'; 20 << 10]).len();
            passed += links.push(&[b'a'; 20 << 10]).len();
            assert!(links.pending.len() <= TAG_BYTES);
        }
        assert_eq!(passed + links.finish().len(), 8 * (40 << 10));
    }
}
