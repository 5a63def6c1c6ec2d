//! Type conversions.

use std::rc::Rc;

use super::{Function, failed, time, wrong};
use crate::evaluate::Tools;
use crate::value::{Outcome, Value};

pub(super) fn function(name: &str) -> Option<Function> {
    Some(match name {
        "dyn" => |_, arguments| arguments.first().cloned().map_or_else(wrong, Ok),
        "type" => |_, arguments| match arguments {
            [value] => Ok(Value::Type(Rc::new(value.type_of()))),
            _ => wrong(),
        },
        "bool" => to_bool,
        "bytes" => |_, arguments| match arguments {
            [Value::Bytes(bytes)] => Ok(Value::Bytes(bytes.clone())),
            [Value::String(text)] => Ok(Value::Bytes(text.as_bytes().into())),
            _ => wrong(),
        },
        "double" => to_double,
        "duration" => |_, arguments| match arguments {
            [Value::Duration(length)] => Ok(Value::Duration(*length)),
            [Value::Int(_)] => cannot("int", "google.protobuf.Duration"),
            [Value::String(text)] => match time::parse_duration(text) {
                Some(length) => Ok(Value::Duration(length)),
                None => cannot("string", "google.protobuf.Duration"),
            },
            _ => wrong(),
        },
        "int" => to_int,
        "string" => |tools, arguments| match arguments {
            [value] => to_string(tools, value),
            _ => wrong(),
        },
        "timestamp" => |_, arguments| match arguments {
            [Value::Timestamp(at)] => Ok(Value::Timestamp(*at)),
            [Value::Int(seconds)] => time::from_seconds(*seconds),
            [Value::String(text)] => match time::parse_timestamp(text) {
                Some(at) => Ok(Value::Timestamp(at)),
                None => cannot("string", "google.protobuf.Timestamp"),
            },
            _ => wrong(),
        },
        "uint" => to_uint,
        _ => return None,
    })
}

fn cannot<'a>(from: &str, to: &str) -> Outcome<'a> {
    failed(format!("type conversion error from '{from}' to '{to}'"))
}

fn to_bool<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [Value::Bool(value)] => Ok(Value::Bool(*value)),
        [Value::String(text)] => match &**text {
            "1" | "t" | "T" | "true" | "TRUE" | "True" => Ok(Value::Bool(true)),
            "0" | "f" | "F" | "false" | "FALSE" | "False" => Ok(Value::Bool(false)),
            _ => cannot("string", "bool"),
        },
        _ => wrong(),
    }
}

fn to_double<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [Value::Double(value)] => Ok(Value::Double(*value)),
        [Value::Int(value)] => Ok(Value::Double(*value as f64)),
        [Value::Uint(value)] => Ok(Value::Double(*value as f64)),
        [Value::String(text)] => match text.parse::<f64>() {
            Ok(value) => Ok(Value::Double(value)),
            Err(_) => cannot("string", "double"),
        },
        _ => wrong(),
    }
}

fn to_int<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    // 2^63, the first double outside the range of i64.
    const LIMIT: f64 = 9_223_372_036_854_775_808.0;
    match arguments {
        [Value::Int(value)] | [Value::Duration(value)] => Ok(Value::Int(*value)),
        [Value::Uint(value)] => match i64::try_from(*value) {
            Ok(value) => Ok(Value::Int(value)),
            Err(_) => failed("integer overflow"),
        },
        [Value::Double(value)] if *value > -LIMIT && *value < LIMIT => {
            Ok(Value::Int(*value as i64))
        }
        [Value::Double(_)] => failed("integer overflow"),
        [Value::Timestamp(at)] => Ok(Value::Int(at.unix_timestamp())),
        [Value::String(text)] => match text.parse::<i64>() {
            Ok(value) => Ok(Value::Int(value)),
            Err(_) => cannot("string", "int"),
        },
        _ => wrong(),
    }
}

fn to_uint<'a>(_: &mut Tools, arguments: &[Value<'a>]) -> Outcome<'a> {
    match arguments {
        [Value::Uint(value)] => Ok(Value::Uint(*value)),
        [Value::Int(value)] => match u64::try_from(*value) {
            Ok(value) => Ok(Value::Uint(value)),
            Err(_) => failed("unsigned integer overflow"),
        },
        [Value::Double(value)] if *value >= 0.0 && *value < 18_446_744_073_709_551_616.0 => {
            Ok(Value::Uint(*value as u64))
        }
        [Value::Double(_)] => failed("unsigned integer overflow"),
        [Value::String(text)] => match text.parse::<u64>() {
            Ok(value) if !text.starts_with('+') => Ok(Value::Uint(value)),
            _ => cannot("string", "uint"),
        },
        _ => wrong(),
    }
}

fn to_string<'a>(tools: &mut Tools, value: &Value<'a>) -> Outcome<'a> {
    let text = match value {
        Value::String(text) => return Ok(Value::String(text.clone())),
        Value::Bytes(bytes) => {
            tools.meter.bytes(bytes.len())?;
            match std::str::from_utf8(bytes) {
                Ok(text) => text.to_owned(),
                Err(_) => return failed("invalid UTF-8 in bytes, cannot convert to string"),
            }
        }
        Value::Bool(_)
        | Value::Int(_)
        | Value::Uint(_)
        | Value::Double(_)
        | Value::Timestamp(_)
        | Value::Duration(_)
        | Value::Ip(_)
        | Value::Cidr(_) => display(value),
        _ => return wrong(),
    };
    Ok(Value::text(text))
}

/// A simple value as text; of others, only the type.
pub(crate) fn display(value: &Value<'_>) -> String {
    match value {
        Value::Null => "null".to_owned(),
        Value::Bool(value) => value.to_string(),
        Value::Int(value) => value.to_string(),
        Value::Uint(value) => value.to_string(),
        Value::Double(value) => double(*value),
        Value::String(text) => text.to_string(),
        Value::Timestamp(at) => time::show_timestamp(*at),
        Value::Duration(length) => time::show_duration(*length),
        Value::Ip(address) => address.to_string(),
        Value::Cidr(cidr) => cidr.to_string(),
        Value::Type(of) => of.runtime_name(),
        other => other.type_of().runtime_name(),
    }
}

/// A number in Go's shortest form, which has an exponent below 1e-4 and from 1e6 on.
pub(crate) fn double(value: f64) -> String {
    if value.is_nan() {
        return "NaN".to_owned();
    }
    if value.is_infinite() {
        return if value > 0.0 { "+Inf" } else { "-Inf" }.to_owned();
    }
    let scientific = format!("{value:e}");
    let (digits, exponent) = scientific.split_once('e').unwrap_or((&scientific, "0"));
    match exponent.parse::<i32>().unwrap_or(0) {
        exponent if value == 0.0 || (-4..6).contains(&exponent) => format!("{value}"),
        exponent => {
            let sign = if exponent < 0 { '-' } else { '+' };
            format!("{digits}e{sign}{:02}", exponent.abs())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn doubles_are_formatted_as_in_go() {
        for (value, expected) in [
            (1.0, "1"),
            (1.5, "1.5"),
            (100_000.0, "100000"),
            (1_000_000.0, "1e+06"),
            (100_000_000.0, "1e+08"),
            (123_456_789.0, "1.23456789e+08"),
            (12_345.678, "12345.678"),
            (0.0001, "0.0001"),
            (0.00001, "1e-05"),
            (-1.5e-10, "-1.5e-10"),
            (1e100, "1e+100"),
            (0.0, "0"),
        ] {
            assert_eq!(double(value), expected, "{value}");
        }
    }
}
