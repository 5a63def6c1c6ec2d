//! Reads YAML into a [`Node`] as sigs.k8s.io/yaml does: the first document, YAML 1.1's booleans
//! and octal numbers, scalar keys as text, merge keys, and a bound on what aliases may add.

use crate::patch::limits::MAX_DUPLICATE_FIELDS;
use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};

use granit_parser::{ErrorKind, Event, Parser, ScalarStyle, ScanError, Span};
use mainstay_json::node::Node;
use mainstay_json::{DecodeError, Value, parser};
use mainstay_text::NotText;
use memchr::memmem;

use super::limits::{DEPTH, YAML_COPIED_BYTES, YAML_NODES};
use super::yaml_scalar::scalar;

/// A document and its strict-decoding errors.
#[derive(Debug, Clone, PartialEq)]
pub struct Document {
    pub node: Node<'static>,
    /// Keys that come twice, such as `line 7: key "a" already set in map`.
    pub duplicates: Vec<String>,
}

impl Document {
    /// The duplicate keys as one message, worded as by go-yaml.
    pub fn strict_error(&self) -> Option<String> {
        if self.duplicates.is_empty() {
            None
        } else {
            Some(format!("{STRICT_PREFIX}{}", self.duplicates.join("\n  ")))
        }
    }
}

/// Before go-yaml's list of problems.
pub(super) const STRICT_PREFIX: &str = "yaml: unmarshal errors:\n  ";

/// Reads the first document; no document at all is null.
pub fn parse(bytes: &[u8]) -> Result<Document, DecodeError> {
    let text = decode_text(bytes)?;
    let options = granit_parser::options! { block_scalar_eof_without_line_feed: true };
    let mut reader = Reader {
        text: &text,
        parser: Parser::new_from_str_with_options(&text, options),
        anchors: HashMap::new(),
        duplicates: Vec::new(),
        nodes: 0,
        bytes: 0,
        copied_bytes: 0,
        depth: 0,
    };
    let node = reader.document()?;
    Ok(Document { node, duplicates: reader.duplicates })
}

/// Like [`parse`], for the value alone.
pub fn parse_untyped(bytes: &[u8]) -> Result<Value, DecodeError> {
    Ok(parse_patch(bytes)?.0)
}

/// Parses an apply patch. Returns its value and its [strict error](Document::strict_error).
pub fn parse_patch(bytes: &[u8]) -> Result<(Value, Option<String>), DecodeError> {
    if let Some(value) = as_json(bytes) {
        return Ok((value, None));
    }
    let document = parse(bytes)?;
    let strict_error = document.strict_error();
    Ok((document.node.into_value(), strict_error))
}

/// Whether anything but comments and empty documents follows the first document. [`parse`] ignores it.
pub fn has_later_content(bytes: &[u8]) -> bool {
    let Ok(text) = decode_text(bytes) else { return false };
    let events = Parser::new_from_str(&text).map(|next| next.map(|(event, _)| event));
    let mut later =
        events.skip_while(|event| !matches!(event, Ok(Event::DocumentEnd { .. }) | Err(_)));
    later.any(|event| match event {
        Ok(Event::Scalar { value, style, tag, .. }) => {
            !matches!(scalar(value, style, tag.as_deref()), Ok(Node::Null))
        }
        Ok(Event::MappingStart { .. } | Event::SequenceStart { .. }) | Err(_) => true,
        Ok(_) => false,
    })
}

/// Whether any node has an explicit tag, such as `!!binary`.
pub fn has_tag(bytes: &[u8]) -> bool {
    let Ok(text) = decode_text(bytes) else { return false };
    let events = Parser::new_from_str(&text).map_while(Result::ok);
    events.take(2 * YAML_NODES).any(|(event, _)| {
        matches!(
            event,
            Event::Scalar { tag: Some(_), .. }
                | Event::SequenceStart { tag: Some(_), .. }
                | Event::MappingStart { tag: Some(_), .. }
        )
    })
}

/// Fast path for JSON that means the same as YAML, which is what client-go sends for apply. The two
/// differ in non-ASCII characters, surrogates and out-of-range numbers.
fn as_json(bytes: &[u8]) -> Option<Value> {
    // Without an early exit, the scan is vectorized.
    let mut is_plain = true;
    let mut has_escapes = false;
    for byte in bytes.trim_ascii_end() {
        is_plain &= matches!(byte, b' '..=b'~');
        has_escapes |= *byte == b'\\';
    }
    let has_surrogates =
        has_escapes && [b"\\ud", b"\\uD"].iter().any(|half| memmem::find(bytes, *half).is_some());
    (is_plain && !has_surrogates).then(|| parser::parse_exact(bytes, None))?
}

/// The errors are those of Go's YAML.
fn decode_text(bytes: &[u8]) -> Result<Cow<'_, str>, DecodeError> {
    mainstay_text::decode(bytes).map_err(|error| match error {
        NotText::Utf8 => DecodeError::new("yaml: invalid leading UTF-8 octet"),
        NotText::Utf16 => DecodeError::new("yaml: incomplete UTF-16 character"),
    })
}

struct Reader<'t> {
    text: &'t str,
    parser: Parser<'t, granit_parser::StrInput<'t>>,
    anchors: HashMap<usize, Anchored>,
    duplicates: Vec<String>,
    nodes: usize,
    /// The approximate memory of the nodes read so far.
    bytes: usize,
    /// Of these, what was copied for anchors and by aliases.
    copied_bytes: usize,
    depth: usize,
}

/// The node of an anchor, and its size.
struct Anchored {
    node: Node<'static>,
    nodes: usize,
    bytes: usize,
    depth: usize,
}

/// The levels of lists and mappings in a node.
fn depth_of(node: &Node<'_>) -> usize {
    let below = match node {
        Node::List(elements) => elements.iter().map(depth_of).max(),
        Node::Object(members) => members.iter().map(|(_, value)| depth_of(value)).max(),
        _ => return 0,
    };
    1 + below.unwrap_or(0)
}

impl<'t> Reader<'t> {
    fn document(&mut self) -> Result<Node<'static>, DecodeError> {
        loop {
            match self.next()? {
                (Event::StreamStart { .. } | Event::DocumentStart { .. }, _) => {}
                (Event::StreamEnd { .. } | Event::DocumentEnd { .. }, _) => return Ok(Node::Null),
                (event, span) => return self.node(event, span),
            }
        }
    }

    fn next(&mut self) -> Result<(Event<'t>, Span), DecodeError> {
        mainstay_request::step();
        loop {
            match self.parser.next() {
                Some(Ok((Event::Comment { .. } | Event::Anchor { .. }, _))) => {}
                Some(Ok(next)) => return Ok(next),
                Some(Err(error)) => return Err(syntax_error(&error, self.text)),
                None => return Ok((Event::stream_end(), Span::default())),
            }
        }
    }

    fn node(&mut self, event: Event<'t>, span: Span) -> Result<Node<'static>, DecodeError> {
        let nodes_before = self.nodes;
        let bytes_before = self.bytes;
        self.count(1)?;
        self.bytes += size_of::<Node<'_>>();
        let (anchor, node) = match event {
            Event::SequenceStart { anchor_id, .. } => (anchor_id, self.nested(Reader::list)?),
            Event::MappingStart { anchor_id, .. } => (anchor_id, self.nested(Reader::mapping)?),
            Event::Scalar { value, style, anchor_id, tag, .. } => {
                self.bytes += value.len();
                (anchor_id, scalar(value, style, tag.as_deref())?)
            }
            Event::Alias { anchor_id, .. } => return self.alias(anchor_id),
            _ => return Err(problem_at(span.start.line(), "unexpected content")),
        };
        if anchor != 0 {
            let nodes = self.nodes - nodes_before;
            let bytes = self.bytes - bytes_before;
            self.copy(bytes)?;
            let depth = depth_of(&node);
            self.anchors.insert(anchor, Anchored { node: node.clone(), nodes, bytes, depth });
        }
        Ok(node)
    }

    fn alias(&mut self, id: usize) -> Result<Node<'static>, DecodeError> {
        let Some(&Anchored { nodes, bytes, depth, .. }) = self.anchors.get(&id) else {
            return Err(DecodeError::new("yaml: anchor contains itself"));
        };
        self.check_depth(depth)?;
        self.count(nodes)?;
        self.copy(bytes)?;
        self.bytes += bytes;
        Ok(self.anchors[&id].node.clone())
    }

    /// The node of the next event.
    fn next_node(&mut self) -> Result<Node<'static>, DecodeError> {
        let (event, span) = self.next()?;
        self.node(event, span)
    }

    fn count(&mut self, nodes: usize) -> Result<(), DecodeError> {
        self.nodes += nodes;
        if self.nodes > YAML_NODES { Err(excessive_aliasing()) } else { Ok(()) }
    }

    /// Accounts for a copy of this many bytes.
    fn copy(&mut self, bytes: usize) -> Result<(), DecodeError> {
        mainstay_request::step();
        self.copied_bytes += bytes;
        if self.copied_bytes > YAML_COPIED_BYTES { Err(excessive_aliasing()) } else { Ok(()) }
    }

    /// Checks that a node of this depth fits at the current position.
    fn check_depth(&self, depth: usize) -> Result<(), DecodeError> {
        if self.depth + depth > DEPTH {
            Err(DecodeError::new("yaml: exceeded max depth"))
        } else {
            Ok(())
        }
    }

    fn nested(
        &mut self,
        read: fn(&mut Self) -> Result<Node<'static>, DecodeError>,
    ) -> Result<Node<'static>, DecodeError> {
        self.check_depth(1)?;
        self.depth += 1;
        let node = read(self)?;
        self.depth -= 1;
        Ok(node)
    }

    fn list(&mut self) -> Result<Node<'static>, DecodeError> {
        let mut elements = Vec::new();
        loop {
            match self.next()? {
                (Event::SequenceEnd { .. }, _) => return Ok(Node::List(elements)),
                (event, span) => elements.push(self.node(event, span)?),
            }
        }
    }

    fn mapping(&mut self) -> Result<Node<'static>, DecodeError> {
        // Sorted, because kube-apiserver converts to JSON through a Go map.
        let mut members = BTreeMap::new();
        while let Some((key, line)) = self.key()? {
            let value = self.next_node()?;
            let entries = match key {
                Key::Text(key) => vec![(key, value)],
                Key::Merge => merged(value)?,
            };
            for (key, value) in entries {
                if members.contains_key(&key) && self.duplicates.len() < MAX_DUPLICATE_FIELDS {
                    self.duplicates.push(format!("line {line}: key {key:?} already set in map"));
                }
                members.insert(key, value);
            }
        }
        Ok(Node::Object(members.into_iter().collect()))
    }

    /// The next key and its line, or that the mapping ends.
    fn key(&mut self) -> Result<Option<(Key, usize)>, DecodeError> {
        let (event, span) = self.next()?;
        if matches!(event, Event::MappingEnd { .. }) {
            return Ok(None);
        }
        let line = span.start.line();
        if matches!(&event, Event::Scalar { value, style: ScalarStyle::Plain { .. }, .. } if value == "<<")
        {
            return Ok(Some((Key::Merge, line)));
        }
        let key = self.node(event, span)?;
        Ok(Some((Key::Text(key_text(key)?), line)))
    }
}

enum Key {
    Text(Cow<'static, str>),
    /// `<<`
    Merge,
}

/// The members that a merge key contributes, weakest first: an earlier mapping in a list wins.
fn merged(value: Node<'static>) -> Result<Vec<(Cow<'static, str>, Node<'static>)>, DecodeError> {
    let mappings = match value {
        Node::List(list) => list,
        other => vec![other],
    };
    let mut entries = Vec::new();
    for mapping in mappings.into_iter().rev() {
        let Node::Object(members) = mapping else {
            return Err(DecodeError::new(
                "yaml: map merge requires map or sequence of maps as the value",
            ));
        };
        entries.extend(members);
    }
    Ok(entries)
}

fn excessive_aliasing() -> DecodeError {
    DecodeError::new("yaml: document contains excessive aliasing")
}

/// Keys that are not strings become the text that JSON would show.
fn key_text(key: Node<'static>) -> Result<Cow<'static, str>, DecodeError> {
    match key {
        Node::String(text) | Node::Number(text) => Ok(text),
        Node::Boolean(value) => Ok(Cow::Owned(value.to_string())),
        other => Err(DecodeError::new(format!("unsupported map key of type {}", other.word()))),
    }
}

/// Words a syntax error as go-yaml does: without context, and with lines counted from zero by its
/// parser and from one by its scanner.
fn syntax_error(error: &ScanError, text: &str) -> DecodeError {
    if let ErrorKind::UnclosedFlowCollection { open } = error.kind() {
        return unclosed(*open, text);
    }
    let by_parser = matches!(
        error.kind(),
        ErrorKind::ExpectedNodeContent
            | ErrorKind::ExpectedBlockMappingKey
            | ErrorKind::ExpectedFlowMappingSeparator
            | ErrorKind::ExpectedFlowSequenceSeparator
            | ErrorKind::ExpectedBlockSequenceEntry
            | ErrorKind::ExpectedDocumentStart
    );
    let info = error.info();
    let problem = match info.strip_prefix("while ") {
        Some(rest) => rest.split_once(", ").map_or(rest, |(_, problem)| problem),
        None => &info,
    };
    problem_at(error.marker().line().saturating_sub(usize::from(by_parser)), problem)
}

/// A bracket that is still open at the end of the text, which is where go-yaml notices.
fn unclosed(open: char, text: &str) -> DecodeError {
    let awaits_content = text.trim_end().ends_with(['[', '{', ',', ':']);
    let problem = match open {
        '[' if !awaits_content => "did not find expected ',' or ']'",
        '{' if !awaits_content => "did not find expected ',' or '}'",
        _ => "did not find expected node content",
    };
    problem_at(text.lines().count(), problem)
}

fn problem_at(line: usize, problem: &str) -> DecodeError {
    match line {
        0 => DecodeError::new(format!("yaml: {problem}")),
        line => DecodeError::new(format!("yaml: line {line}: {problem}")),
    }
}

#[cfg(test)]
mod tests {
    use mainstay_json::json;
    use proptest::collection::vec;
    use proptest::prelude::{Strategy, prop_oneof};

    use super::*;

    fn value(text: &str) -> Value {
        parse(text.as_bytes()).unwrap().node.into_value()
    }

    #[test]
    fn scalars_are_those_of_yaml_1_1() {
        for (text, expected) in [
            ("yes", json!(true)),
            ("Off", json!(false)),
            ("y", json!(true)),
            ("!!binary aGk=", json!("hi")),
            ("!!int '7'", json!(7)),
            ("!!float 1", json!(1)),
            ("!custom 7", json!("7")),
            ("a: |\n  b", json!({"a": "b"})),
            ("{a: 1, <<: [{a: 2}, {a: 3}]}", json!({"a": 2})),
            ("'yes'", json!("yes")),
            ("!!str yes", json!("yes")),
            ("~", json!(null)),
            ("", json!(null)),
            ("0", json!(0)),
            ("010", json!(8)),
            ("0o10", json!(8)),
            ("0x1F", json!(31)),
            ("0b11", json!(3)),
            ("1_000", json!(1000)),
            ("-5", json!(-5)),
            ("+5", json!(5)),
            ("1.50", json!(1.5)),
            ("1e3", json!(1000)),
            ("1.2.3", json!("1.2.3")),
            ("1Gi", json!("1Gi")),
            ("2026-01-02", json!("2026-01-02")),
            (".5", json!(0.5)),
            (".", json!(".")),
            ("-", json!([null])),
            ("x: |\n  a\n  b\n", json!({"x": "a\nb\n"})),
        ] {
            assert_eq!(value(text), expected, "{text:?}");
        }
    }

    #[test]
    fn documents_anchors_and_keys() {
        for (text, expected) in [
            ("--- \na: 1\n---\na: 2\n", json!({"a": 1})),
            ("1: a\ntrue: b\n", json!({"1": "a", "true": "b"})),
            ("a: &x {b: 1}\nc: *x\n", json!({"a": {"b": 1}, "c": {"b": 1}})),
            (
                "a: &x {b: 1, c: 2}\nd: {<<: *x, c: 3}\n",
                json!({"a": {"b": 1, "c": 2}, "d": {"b": 1, "c": 3}}),
            ),
            ("{\"a\": [1, \"b\"]}", json!({"a": [1, "b"]})),
        ] {
            assert_eq!(value(text), expected, "{text:?}");
        }
    }

    #[test]
    fn duplicate_keys_are_reported() {
        let document = parse(b"a: 1\nb:\n  c: 1\n  c: 2\na: 2\n").unwrap();
        let expected =
            ["line 4: key \"c\" already set in map", "line 5: key \"a\" already set in map"];
        assert_eq!(document.duplicates, expected);
        assert_eq!(document.node.into_value(), json!({"a": 2, "b": {"c": 2}}));
    }

    #[test]
    fn errors() {
        for (text, message) in [
            (
                "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: [\n",
                "yaml: line 4: did not find expected node content",
            ),
            (
                "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: x\ndata: {a: [",
                "yaml: line 5: did not find expected node content",
            ),
            ("!!int a", "yaml: cannot decode !!str `a` as a !!int"),
            ("!!binary '*'", "yaml: !!binary value contains invalid base64 data"),
            ("a: .inf", "json: unsupported value: +Inf"),
            ("? [a]\n: b\n", "unsupported map key of type array"),
        ] {
            assert_eq!(parse(text.as_bytes()).unwrap_err().to_string(), message, "{text:?}");
        }
    }

    #[test]
    fn aliases_are_bounded() {
        let mut text = "a0: &a0 [x,x,x,x,x,x,x,x,x,x]\n".to_owned();
        for level in 1..10 {
            let alias = format!("*a{}", level - 1);
            text += &format!("a{level}: &a{level} [{}]\n", [alias.as_str(); 10].join(","));
        }
        let error = parse(text.as_bytes()).unwrap_err();
        assert_eq!(error.to_string(), "yaml: document contains excessive aliasing");
    }

    #[test]
    fn aliases_count_towards_the_depth() {
        for (open, close) in [("[", "]"), ("{k: ", " }")] {
            let nest = |levels, inner| open.repeat(levels) + inner + &close.repeat(levels);
            let of_depth = |depth: usize| {
                let a = nest(100, "1");
                let b = nest(100, "*a");
                let c = nest(depth - 201, "*b");
                parse(format!("a: &a {a}\nb: &b {b}\nc: {c}\n").as_bytes())
            };
            assert_eq!(depth_of(&of_depth(DEPTH).unwrap().node), DEPTH);
            assert_eq!(of_depth(DEPTH + 1).unwrap_err().to_string(), "yaml: exceeded max depth");
        }
    }

    #[test]
    fn copied_bytes_are_bounded() {
        let long = "x".repeat(1 << 20);
        let nested: String = (0..200).map(|level| format!("&a{level} [")).collect();
        for (text, good) in [
            (format!("a: &a {long}\nb: [{}]\n", ["*a"; 5].join(",")), true),
            (format!("a: &a {long}\nb: [{}]\n", ["*a"; 10].join(",")), false),
            (format!("a: &a {{? {long} : 1}}\nb: [{}]\n", ["*a"; 10].join(",")), false),
            (format!("a: [{}]\n", [long.as_str(); 10].join(",")), true),
            // Every anchor keeps a copy of what is within it.
            (format!("{nested}{}{}", &long[..100_000], "]".repeat(200)), false),
        ] {
            let message = parse(text.as_bytes()).err().map(|error| error.to_string());
            let expected = (!good).then(|| "yaml: document contains excessive aliasing".to_owned());
            assert_eq!(message, expected, "{}", &text[..20]);
        }
    }

    #[test]
    fn json_is_read_as_yaml_where_the_two_differ() {
        for text in [r#""\ud83d\ude00""#, "1e999", "[1.5]", "\"\u{85}\"", "\"\u{7f}\"", "{a: 1}"] {
            assert_eq!(as_json(text.as_bytes()), None, "{text}");
        }
        assert!(as_json(b"{\"a\":[1,null,\"\\u003c\"]}\n").is_some());
        assert_eq!(parse_untyped(b"1e999").unwrap(), json!("1e999"));
    }

    fn json_texts() -> impl Strategy<Value = String> {
        let text = r#""([ #-\[\]-~]|<<|\\["\\/bfnrt]|\\u[0-9a-cef][0-9a-f]{3}){0,4}""#;
        let leaf = prop_oneof![text, "null|true|false|-?(0|[1-9][0-9]{0,17})"];
        leaf.prop_recursive(4, 30, 4, move |inner| {
            let member = (text, ": ?", inner.clone()).prop_map(|(a, b, c)| [a, b, c].concat());
            prop_oneof![
                vec(inner, 0..4).prop_map(|elements| format!("[{}]", elements.join(", "))),
                vec(member, 0..4).prop_map(|members| format!("{{{}}}", members.join(","))),
            ]
        })
    }

    proptest::proptest! {
        #[test]
        fn json_fast_path_agrees_with_yaml(text in json_texts()) {
            let as_yaml = parse(text.as_bytes()).ok().filter(|document| document.duplicates.is_empty());
            proptest::prop_assert_eq!(as_json(text.as_bytes()), as_yaml.map(|document| document.node.into_value()));
        }

        #[test]
        fn never_panics(text in r#"[\[\]{}":,a-z0-9 .&*<|>!~\n-]{0,60}"#) {
            let _ = parse(text.as_bytes());
        }

        #[test]
        fn reads_json(numbers in proptest::collection::btree_map("[a-z]{1,5}!", -1000i64..1000, 0..5)) {
            let json = mainstay_json::to_value(&numbers).unwrap();
            proptest::prop_assert_eq!(value(&json.to_string()), json);
        }
    }

    #[test]
    fn utf_16_needs_a_byte_order_mark() {
        let units = || "\u{feff}a: é".encode_utf16();
        for bytes in [
            units().flat_map(u16::to_le_bytes).collect::<Vec<u8>>(),
            units().flat_map(u16::to_be_bytes).collect(),
        ] {
            assert_eq!(parse_untyped(&bytes).unwrap(), json!({"a": "é"}));
            assert!(parse(&bytes[2..]).is_err());
        }
    }
}
