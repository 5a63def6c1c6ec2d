//! The command-line syntax of Go's `flag` package (etcd) and of `pflag` (kube-apiserver).

use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;

use clap::Command;

use super::settings::{self, Settings, Source};

/// A request to print something instead of serving.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Information {
    ShortHelp,
    LongHelp,
    Version { raw: bool },
}

#[derive(Debug, Default)]
pub(super) struct Scanned {
    pub(super) settings: Settings,
    pub(super) information: Option<Information>,
    /// The first argument that is not a known flag. Scanning stops there.
    pub(super) unknown: Option<OsString>,
}

/// Splits `arguments` into flags and values. A flag may have one dash or two, and underscores for
/// dashes. A value follows `=` or, except for booleans, is the next argument.
pub(super) fn scan(command: &Command, arguments: &[OsString]) -> Result<Scanned, String> {
    let mut scanned = Scanned::default();
    let mut arguments = arguments.iter();
    while let Some(argument) = arguments.next() {
        if argument == "--" {
            scanned.unknown = arguments.next().cloned();
            break;
        }
        let Some((name, value)) = split(argument) else {
            scanned.unknown = Some(argument.clone());
            break;
        };
        let is_off = value.and_then(OsStr::to_str).and_then(settings::parse_bool) == Some(false);
        scanned.information = match name.as_str() {
            "help" | "version" if is_off => continue,
            "h" => Some(Information::ShortHelp),
            "help" => Some(Information::LongHelp),
            "version" | "V" => {
                Some(Information::Version { raw: value.is_some_and(|v| v == "raw") })
            }
            _ => None,
        };
        if scanned.information.is_some() {
            break;
        }
        let Some(flag) = settings::find(command, &name) else {
            scanned.unknown = Some(format!("--{name}").into());
            break;
        };
        let value = match value {
            Some(value) => value,
            None if settings::is_switch(flag) => OsStr::new("true"),
            None => arguments.next().ok_or(format!("flag needs an argument: --{name}"))?,
        };
        scanned.settings.push(settings::canonical_name(flag), value, Source::CommandLine);
    }
    Ok(scanned)
}

/// The name and attached value of a flag, or `None` if `argument` is not one.
fn split(argument: &OsStr) -> Option<(String, Option<&OsStr>)> {
    let bytes = argument.as_bytes();
    // pflag's shorthand with an attached value: `-v4`.
    if let [b'-', b'v', level @ ..] = bytes
        && level.first().is_some_and(u8::is_ascii_digit)
    {
        return Some(("v".to_owned(), Some(OsStr::from_bytes(level))));
    }
    let rest = bytes.strip_prefix(b"--").or_else(|| bytes.strip_prefix(b"-"))?;
    let (name, value) = match rest.iter().position(|&byte| byte == b'=') {
        Some(at) => (&rest[..at], Some(OsStr::from_bytes(&rest[at + 1..]))),
        None => (rest, None),
    };
    (!name.is_empty()).then(|| (String::from_utf8_lossy(name).replace('_', "-"), value))
}
