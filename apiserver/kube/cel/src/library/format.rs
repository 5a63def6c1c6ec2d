//! `"%s is %d".format([...])`. The forms are those of cel-go's formatter for English, thousands
//! separators and raised exponents included.

use super::{convert, time, wrong};
use crate::error::EvaluationError;
use crate::evaluate::Tools;
use crate::limits;
use crate::types::Type;
use crate::value::{Key, Outcome, Value};

/// A formatting clause.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Clause {
    Text,
    Decimal,
    Fixed(usize),
    Scientific(usize),
    Binary,
    Hex(bool),
    Octal,
}

/// A piece of a format.
#[derive(Debug, PartialEq)]
pub(crate) enum Piece<'t> {
    Plain(&'t str),
    /// An argument's clause, or its parse error.
    Argument(Result<Clause, String>),
}

const PRECISION: usize = 6;
/// Larger precisions are clamped to this.
const LARGEST_PRECISION: usize = 1000;

/// Takes a format apart.
pub(crate) fn pieces(format: &str) -> Vec<Piece<'_>> {
    let mut pieces = Vec::new();
    let mut rest = format;
    while let Some(at) = rest.find('%') {
        if at > 0 {
            pieces.push(Piece::Plain(&rest[..at]));
        }
        rest = &rest[at + 1..];
        if let Some(after) = rest.strip_prefix('%') {
            pieces.push(Piece::Plain("%"));
            rest = after;
            continue;
        }
        if rest.is_empty() {
            pieces.push(Piece::Argument(Err("unexpected end of string".to_owned())));
            return pieces;
        }
        match clause(rest) {
            Ok((clause, length)) => {
                pieces.push(Piece::Argument(Ok(clause)));
                rest = &rest[length..];
            }
            Err(problem) => {
                let problem = format!("could not parse formatting clause: {problem}");
                pieces.push(Piece::Argument(Err(problem)));
                return pieces;
            }
        }
    }
    if !rest.is_empty() {
        pieces.push(Piece::Plain(rest));
    }
    pieces
}

fn clause(text: &str) -> Result<(Clause, usize), String> {
    let precision_problem = |problem: &str| format!("error while parsing precision: {problem}");
    let mut precision = PRECISION;
    let mut length = 0;
    if let Some(digits) = text.strip_prefix('.') {
        let count = digits.bytes().take_while(u8::is_ascii_digit).count();
        length = count + 1;
        if length == text.len() {
            return Err(precision_problem("could not find end of precision specifier"));
        }
        let digits = &digits[..count];
        precision = digits.parse().map_err(|_| {
            let problem = format!(
                "error while converting precision to integer: strconv.Atoi: parsing \"{digits}\": invalid syntax"
            );
            precision_problem(&problem)
        })?;
    }
    let precision = precision.min(LARGEST_PRECISION);
    let letter = text[length..].chars().next().unwrap_or(' ');
    let clause = match letter {
        's' => Clause::Text,
        'd' => Clause::Decimal,
        'f' => Clause::Fixed(precision),
        'e' => Clause::Scientific(precision),
        'b' => Clause::Binary,
        'x' => Clause::Hex(false),
        'X' => Clause::Hex(true),
        'o' => Clause::Octal,
        other => return Err(format!("unrecognized formatting clause \"{other}\"")),
    };
    Ok((clause, length + letter.len_utf8()))
}

impl Clause {
    /// Whether the clause accepts a type. Dynamic types are checked at run time.
    pub(crate) fn takes(self, of: &Type) -> bool {
        if of.is_dyn_or_error() {
            return true;
        }
        match self {
            Clause::Text => !matches!(of, Type::Optional(_) | Type::Named(_) | Type::Structure(_)),
            Clause::Decimal | Clause::Octal => matches!(of, Type::Int | Type::Uint),
            Clause::Fixed(_) | Clause::Scientific(_) => matches!(of, Type::Double | Type::String),
            Clause::Binary => matches!(of, Type::Int | Type::Uint | Type::Bool),
            Clause::Hex(_) => {
                matches!(of, Type::Int | Type::Uint | Type::String | Type::Bytes)
            }
        }
    }

    /// The error for a type that the clause does not accept.
    pub(crate) fn refusal(self, of: &Type) -> String {
        let only = match self {
            Clause::Text => {
                "string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps"
            }
            Clause::Decimal => "decimal clause can only be used on integers",
            Clause::Fixed(_) => "fixed-point clause can only be used on doubles",
            Clause::Scientific(_) => "scientific clause can only be used on doubles",
            Clause::Binary => "only integers and bools can be formatted as binary",
            Clause::Hex(_) => "only integers, byte buffers, and strings can be formatted as hex",
            Clause::Octal => "octal clause can only be used on integers",
        };
        format!("error during formatting: {only}, was given {}", of.runtime_name())
    }

    fn show(self, value: &Value<'_>, writer: &mut ValueWriter) -> Result<(), EvaluationError> {
        let text = match (self, value) {
            (Clause::Text, value) => return writer.value(value, false),
            (Clause::Decimal, Value::Int(number)) => number.to_string(),
            (Clause::Decimal, Value::Uint(number)) => number.to_string(),
            (Clause::Binary, Value::Bool(value)) => u8::from(*value).to_string(),
            (Clause::Binary | Clause::Octal | Clause::Hex(_), Value::Int(number)) => {
                let sign = if *number < 0 { "-" } else { "" };
                format!("{sign}{}", self.digits(number.unsigned_abs()))
            }
            (Clause::Binary | Clause::Octal | Clause::Hex(_), Value::Uint(number)) => {
                self.digits(*number)
            }
            (Clause::Hex(is_upper), Value::String(text)) => hex(text.as_bytes(), is_upper),
            (Clause::Hex(is_upper), Value::Bytes(bytes)) => hex(bytes, is_upper),
            (Clause::Fixed(_) | Clause::Scientific(_), value) => match number(value) {
                Some(number) => self.number(number),
                None => return Err(EvaluationError::new(self.refusal(&value.type_of()))),
            },
            (_, value) => return Err(EvaluationError::new(self.refusal(&value.type_of()))),
        };
        writer.push(&text)
    }

    fn digits(self, number: u64) -> String {
        match self {
            Clause::Binary => format!("{number:b}"),
            Clause::Octal => format!("{number:o}"),
            Clause::Hex(true) => format!("{number:X}"),
            _ => format!("{number:x}"),
        }
    }

    fn number(self, number: f64) -> String {
        let infinite = if number < 0.0 { "-\u{221e}" } else { "\u{221e}" };
        match self {
            _ if number.is_nan() => "NaN".to_owned(),
            // cel-go takes the precision for a width here.
            Clause::Scientific(width) if number.is_infinite() => format!("{infinite:>width$}"),
            _ if number.is_infinite() => infinite.to_owned(),
            Clause::Scientific(width) => format!("{:>width$}", scientific(number)),
            Clause::Fixed(precision) => thousands(&format!("{number:.precision$}")),
            _ => convert::double(number),
        }
    }
}

/// A double, or one of the words for those that are not numbers.
fn number(value: &Value<'_>) -> Option<f64> {
    match value {
        Value::Double(number) => Some(*number),
        Value::String(text) => match &**text {
            "NaN" => Some(f64::NAN),
            "Infinity" => Some(f64::INFINITY),
            "-Infinity" => Some(f64::NEG_INFINITY),
            _ => None,
        },
        _ => None,
    }
}

fn hex(bytes: &[u8], is_upper: bool) -> String {
    let digits: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    if is_upper { digits.to_uppercase() } else { digits }
}

/// `1.500000×10⁰³`
fn scientific(number: f64) -> String {
    const RAISED: [char; 10] = [
        '\u{2070}', '\u{b9}', '\u{b2}', '\u{b3}', '\u{2074}', '\u{2075}', '\u{2076}', '\u{2077}',
        '\u{2078}', '\u{2079}',
    ];
    let text = format!("{number:.PRECISION$e}");
    let (digits, exponent) = text.split_once('e').unwrap_or((&text, "0"));
    let exponent: i32 = exponent.parse().unwrap_or(0);
    let sign = if exponent < 0 { "\u{207b}" } else { "" };
    let raised: String = format!("{:02}", exponent.abs())
        .bytes()
        .map(|digit| RAISED[usize::from(digit - b'0')])
        .collect();
    format!("{digits}\u{d7}10{sign}{raised}")
}

/// `1,234,567.89`
fn thousands(number: &str) -> String {
    let (sign, number) = number.strip_prefix('-').map_or(("", number), |rest| ("-", rest));
    let (whole, fraction) = number.split_at(number.find('.').unwrap_or(number.len()));
    let mut grouped = String::new();
    for (index, digit) in whole.chars().enumerate() {
        if index > 0 && (whole.len() - index) % 3 == 0 {
            grouped.push(',');
        }
        grouped.push(digit);
    }
    format!("{sign}{grouped}{fraction}")
}

pub(super) fn format<'a>(tools: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    let [Value::String(format), Value::List(values)] = arguments else { return wrong() };
    let mut writer = ValueWriter { text: String::new(), depth: 0 };
    let mut index = 0;
    for piece in pieces(format) {
        match piece {
            Piece::Plain(text) => writer.push(text)?,
            Piece::Argument(clause) => {
                let Some(value) = values.get(index) else {
                    let message = format!("index {index} out of range");
                    return Err(EvaluationError::new(message));
                };
                index += 1;
                let before = writer.text.len();
                let shown = clause.map_err(EvaluationError::new)?.show(&value?, &mut writer);
                tools.meter.bytes(writer.text.len().saturating_sub(before))?;
                shown?;
            }
        }
    }
    Ok(Value::text(writer.text))
}

/// Writes values, those in lists and maps as they would stand in an expression.
struct ValueWriter {
    text: String,
    depth: u32,
}

impl ValueWriter {
    fn push(&mut self, text: &str) -> Result<(), EvaluationError> {
        if self.text.len() + text.len() > limits::TEXT_BYTES {
            return Err(EvaluationError::text_too_long());
        }
        self.text.push_str(text);
        Ok(())
    }

    fn value(&mut self, value: &Value<'_>, is_inside: bool) -> Result<(), EvaluationError> {
        let text = match value {
            Value::List(list) => {
                self.enter()?;
                self.push("[")?;
                for (index, element) in list.iter().enumerate() {
                    if index > 0 {
                        self.push(", ")?;
                    }
                    self.value(&element?, true)?;
                }
                self.depth -= 1;
                return self.push("]");
            }
            Value::Map(map) => {
                self.enter()?;
                let mut entries = Vec::new();
                for key in map.keys() {
                    let Some(value) = map.get(&key)? else { continue };
                    let formatted = match &key {
                        Key::String(text) => quoted(text.as_bytes()),
                        other => convert::display(&other.value()),
                    };
                    let mut entry = ValueWriter { text: String::new(), depth: self.depth };
                    entry.value(&value, true)?;
                    entries.push(format!("{formatted}:{}", entry.text));
                }
                entries.sort();
                self.depth -= 1;
                return self.push(&format!("{{{}}}", entries.join(", ")));
            }
            Value::String(text) if is_inside => quoted(text.as_bytes()),
            Value::Bytes(bytes) if is_inside => format!("b{}", quoted(bytes)),
            Value::Bytes(bytes) => match std::str::from_utf8(bytes) {
                Ok(text) => text.to_owned(),
                Err(_) => return Err(EvaluationError::new("could not convert argument to string")),
            },
            Value::Double(number) if is_inside => format!("{number:.PRECISION$}"),
            Value::Timestamp(at) if is_inside => {
                format!("timestamp(\"{}\")", time::show_timestamp(*at))
            }
            Value::Duration(length) if is_inside => {
                format!("duration(\"{}\")", time::show_duration(*length))
            }
            Value::Null
            | Value::Bool(_)
            | Value::Int(_)
            | Value::Uint(_)
            | Value::Double(_)
            | Value::String(_)
            | Value::Timestamp(_)
            | Value::Duration(_)
            | Value::Type(_) => convert::display(value),
            other if is_inside => {
                let name = other.type_of().runtime_name();
                let message = format!("error during formatting: no formatting function for {name}");
                return Err(EvaluationError::new(message));
            }
            other => return Err(EvaluationError::new(Clause::Text.refusal(&other.type_of()))),
        };
        self.push(&text)
    }

    fn enter(&mut self) -> Result<(), EvaluationError> {
        self.depth += 1;
        if self.depth > limits::VALUE_NESTING { Err(EvaluationError::too_deep()) } else { Ok(()) }
    }
}

/// A text as Go quotes it.
pub(crate) fn quoted(bytes: &[u8]) -> String {
    let mut quoted = String::from("\"");
    for chunk in bytes.utf8_chunks() {
        for character in chunk.valid().chars() {
            match character {
                '"' => quoted.push_str("\\\""),
                '\\' => quoted.push_str("\\\\"),
                '\n' => quoted.push_str("\\n"),
                '\r' => quoted.push_str("\\r"),
                '\t' => quoted.push_str("\\t"),
                other if (other as u32) < 0x20 || other == '\u{7f}' => {
                    quoted.push_str(&format!("\\x{:02x}", other as u32));
                }
                other => quoted.push(other),
            }
        }
        for byte in chunk.invalid() {
            quoted.push_str(&format!("\\x{byte:02x}"));
        }
    }
    quoted.push('"');
    quoted
}
