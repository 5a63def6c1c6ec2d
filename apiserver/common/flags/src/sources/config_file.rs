//! `--config-file`: etcd's YAML format, in which every flag of the command is a key.

use std::ffi::OsStr;
use std::path::Path;

use clap::{Arg, Command};
use mainstay_machinery::codec::yaml;
use serde_json::Value;

use super::settings::{self, Settings, Source};
use super::{Role, is_store_flag, is_store_only, near_miss};
use crate::limits::CONFIG_FILE_BYTES;

/// Keys whose flag has another name, with `SECTION.` before the keys of nested sections.
const RENAMED: [(&str, &str); 23] = [
    ("client-transport-security.cert-file", "cert-file"),
    ("client-transport-security.key-file", "key-file"),
    ("client-transport-security.client-cert-file", "client-cert-file"),
    ("client-transport-security.client-key-file", "client-key-file"),
    ("client-transport-security.client-cert-auth", "client-cert-auth"),
    ("client-transport-security.trusted-ca-file", "trusted-ca-file"),
    ("client-transport-security.auto-tls", "auto-tls"),
    ("client-transport-security.allowed-cn", "client-cert-allowed-cn"),
    ("client-transport-security.allowed-hostname", "client-cert-allowed-hostname"),
    ("peer-transport-security.cert-file", "peer-cert-file"),
    ("peer-transport-security.key-file", "peer-key-file"),
    ("peer-transport-security.client-cert-file", "peer-client-cert-file"),
    ("peer-transport-security.client-key-file", "peer-client-key-file"),
    ("peer-transport-security.client-cert-auth", "peer-client-cert-auth"),
    ("peer-transport-security.trusted-ca-file", "peer-trusted-ca-file"),
    ("peer-transport-security.auto-tls", "peer-auto-tls"),
    ("peer-transport-security.allowed-cn", "peer-cert-allowed-cn"),
    ("peer-transport-security.allowed-hostname", "peer-cert-allowed-hostname"),
    ("peer-transport-security.skip-client-san-verification", "peer-skip-client-san-verification"),
    ("socket-options.reuse-port", "socket-reuse-port"),
    ("socket-options.reuse-address", "socket-reuse-address"),
    ("discovery-config.endpoints", "discovery-endpoints"),
    ("experimental-snapshot-catch-up-entries", "snapshot-catchup-entries"),
];

pub(super) fn read(path: &Path, command: &Command, role: Role) -> Result<Settings, String> {
    let text =
        mainstay_text::read_at_most(path, CONFIG_FILE_BYTES).map_err(|error| error.to_string());
    let parsed = text.and_then(|text| parse(text.as_bytes(), command, role));
    parsed.map_err(|reason| format!("--config-file {}: {reason}", path.display()))
}

fn parse(content: &[u8], command: &Command, role: Role) -> Result<Settings, String> {
    let (document, repeated) = yaml::parse_patch(content).map_err(|error| error.to_string())?;
    if let Some(keys) = repeated {
        return Err(format!("only one value could count, so merge them: {keys}"));
    }
    if yaml::has_later_content(content) {
        return Err("the settings after `---` would be ignored; remove that line".to_owned());
    }
    let document = serde_json::to_value(document).map_err(|error| error.to_string())?;
    let mut entries = Vec::new();
    match document {
        Value::Null => {}
        Value::Object(map) => {
            for (key, value) in map {
                let key = key.to_ascii_lowercase();
                match value {
                    Value::Object(section) if settings::find(command, &key).is_none() => {
                        let nested = |(name, value): (String, Value)| {
                            (format!("{key}.{}", name.to_ascii_lowercase()), value)
                        };
                        entries.extend(section.into_iter().map(nested));
                    }
                    value => entries.push((key, value)),
                }
            }
        }
        _ => return Err("the file must be a mapping of flag names to values".to_owned()),
    }
    let mut settings = Settings::default();
    for (key, value) in entries.into_iter().filter(|(_, value)| !is_unset(value)) {
        let name = RENAMED.iter().find(|(own, _)| *own == key).map_or(&*key, |(_, name)| name);
        match settings::find(command, name).filter(|_| name != "config-file") {
            Some(_) if role == Role::Apiserver && is_store_only(name) => {
                return Err(format!("{key} is for a store, and this command has none of its own"));
            }
            Some(flag) => {
                check_unit(flag, &value)?;
                let name = settings::canonical_name(flag);
                let texts = texts(flag, &value).map_err(|reason| format!("{key}: {reason}"))?;
                // Under another of its names, or in another case.
                if settings.has(name) && !settings.values(name).eq(texts.iter().map(OsStr::new)) {
                    return Err(format!(
                        "{key}: another key sets --{name} too; remove one of the two"
                    ));
                }
                settings.remove(name);
                texts.into_iter().for_each(|text| settings.push(name, text, Source::File));
            }
            None => return Err(unknown(&key, command)),
        }
    }
    Ok(settings)
}

fn unknown(key: &str, command: &Command) -> String {
    let flags = command.get_arguments().filter_map(Arg::get_long);
    match near_miss::meant(key, flags.chain(RENAMED.iter().map(|(key, _)| *key))) {
        Some(name) => format!("unknown setting {key:?}; did you mean {name:?}?"),
        None => format!("unknown setting {key:?}; remove it, or find its name with --help"),
    }
}

fn is_duration(flag: &Arg) -> bool {
    flag.get_value_names().is_some_and(|names| names == ["DURATION"])
}

/// A number means nanoseconds, as in etcd, so a small one has surely lost its unit. Programs that write
/// etcd's files do give its own settings fractions of a second that way.
fn check_unit(flag: &Arg, value: &Value) -> Result<(), String> {
    let name = settings::canonical_name(flag);
    let is_etcds = is_store_flag(name) && !name.starts_with("backup-");
    let least_ns = if is_etcds { 1e6 } else { 1e9 };
    if is_duration(flag) && value.as_f64().is_some_and(|it| 0.0 < it && it < least_ns) {
        return Err(format!("{name}: {value} means nanoseconds. Add a unit, as in {value}s"));
    }
    Ok(())
}

fn is_unset(value: &Value) -> bool {
    value.is_null() || value == "" || value.as_array().is_some_and(Vec::is_empty)
}

/// The flag values that a YAML value stands for.
fn texts(flag: &Arg, value: &Value) -> Result<Vec<String>, String> {
    // YAML reads 0660 as octal and 660 as decimal, and the spelling is lost.
    if flag.get_long() == Some("unix-socket-mode") && value.is_number() {
        return Err("must be in quotes, as in \"0660\"".to_owned());
    }
    let scalar = |value: &Value| match value {
        Value::String(text) => Ok(text.clone()),
        // etcd's file format gives durations as nanoseconds.
        Value::Number(number) if is_duration(flag) => Ok(format!("{number}ns")),
        Value::Number(number) => Ok(match number.as_f64().filter(|_| number.is_f64()) {
            Some(float) => float.to_string(),
            None => number.to_string(),
        }),
        Value::Bool(value) => Ok(value.to_string()),
        _ => Err("must be a string, a number, a boolean or a list of those".to_owned()),
    };
    let is_list = flag.get_value_delimiter().is_some();
    let texts: Vec<String> = match value {
        Value::Array(_) if !matches!(flag.get_action(), clap::ArgAction::Append) => {
            return Err("must be a single value, not a list".to_owned());
        }
        Value::Array(list) => list.iter().map(scalar).collect::<Result<_, _>>()?,
        Value::Object(map) if is_list => {
            let pair = |(name, value)| scalar(value).map(|value| format!("{name}={value}"));
            map.iter().map(pair).collect::<Result<_, _>>()?
        }
        value => vec![scalar(value)?],
    };
    Ok(if is_list { vec![texts.join(",")] } else { texts })
}

/// Adds the file's settings. etcd ignores its flags and variables beside a file; they are used here,
/// because they may be what secures the server.
pub(super) fn merge(settings: &mut Settings, mut file: Settings) -> Result<(), String> {
    for name in settings.names() {
        if file.has(name) && file.elements(name) != settings.elements(name) {
            return Err(format!(
                "--{name} or its variable contradicts --config-file; remove one of the two"
            ));
        }
    }
    settings.list.retain(|given| !file.has(&given.name));
    settings.list.append(&mut file.list);
    Ok(())
}
