//! Environment variables. As in etcd, `ETCD_DATA_DIR` sets `--data-dir`.

use std::ffi::{OsStr, OsString};

use clap::Command;
use mainstay_machinery::release::Release;

use super::settings::{self, Settings, Source};
use super::{Role, STORE_FLAGS, is_store_flag, near_miss};
use crate::emulated_version::EmulatedVersion;

/// Defaults of flags, which an image sets because its user's arguments replace its own.
const DATA_DIR: &str = "MAINSTAY_DATA_DIR";
const RELEASE: &str = "MAINSTAY_EMULATED_VERSION";

/// As in etcd, an empty variable is unset.
fn get<'a>(environment: &'a [(OsString, OsString)], variable: &str) -> Option<&'a OsStr> {
    let found = environment.iter().find(|(name, value)| name == variable && !value.is_empty());
    found.map(|(_, value)| value.as_os_str())
}

/// The default of `--data-dir`.
pub(super) fn data_dir(environment: &[(OsString, OsString)]) -> Option<&OsStr> {
    get(environment, DATA_DIR)
}

/// The default of `--emulated-version`. kubeadm chooses a release only by its image.
pub(super) fn release(environment: &[(OsString, OsString)]) -> Result<Option<Release>, String> {
    let text = get(environment, RELEASE).unwrap_or_default().to_string_lossy();
    let parsed = EmulatedVersion::parse(&text).map_err(|reason| format!("{RELEASE}: {reason}"))?;
    if parsed.is_approximate {
        return Err(format!("{RELEASE}: the oldest release is {}", Release::OLDEST));
    }
    Ok(parsed.given())
}

/// Refuses misspelt variables with our own prefix. Others, such as those of the tests, may have it too.
pub(super) fn check_own(
    environment: &[(OsString, OsString)],
    command: &Command,
    role: Role,
) -> Result<(), String> {
    for (variable, name, _) in with_prefix(environment, "MAINSTAY_") {
        match near_miss::meant(variable, [DATA_DIR, RELEASE].into_iter()) {
            Some(own) if own == variable => {}
            Some(own) => {
                return Err(format!(
                    "unknown environment variable {variable}; did you mean {own}?"
                ));
            }
            None => refuse_if_meant(variable, near_miss::meant(&name, names(command)), role)?,
        }
    }
    Ok(())
}

/// Adds the `ETCD_*` variables. As in etcd, one that contradicts its flag is refused.
pub(super) fn merge(
    settings: &mut Settings,
    environment: &[(OsString, OsString)],
    command: &Command,
    role: Role,
) -> Result<(), String> {
    for (variable, name, value) in with_prefix(environment, "ETCD_") {
        let Some(name) = settings::find(&STORE_FLAGS, &name).map(settings::canonical_name) else {
            let meant = near_miss::meant(&name, names(command));
            let meant = meant.or_else(|| near_miss::reworded(&name, names(command)));
            refuse_if_meant(variable, meant, role)?;
            // Images and scripts have their own, such as ETCD_VERSION.
            settings.notices.push(format!("unrecognized environment variable {variable}"));
            continue;
        };
        match settings.last(name) {
            None => settings.push(name, value, Source::Environment),
            Some(given) if are_equal(given, value) => {}
            Some(_) => {
                return Err(format!("{variable} contradicts --{name}; remove one of the two"));
            }
        }
    }
    Ok(())
}

fn are_equal(one: &OsStr, other: &OsStr) -> bool {
    let as_bool = |text: &OsStr| text.to_str().and_then(settings::parse_bool);
    one == other || (as_bool(one).is_some() && as_bool(one) == as_bool(other))
}

/// The variables with this prefix that are set, each with the flag name that the rest spells.
fn with_prefix<'a>(
    environment: &'a [(OsString, OsString)],
    prefix: &'a str,
) -> impl Iterator<Item = (&'a str, String, &'a OsStr)> {
    environment.iter().filter_map(move |(variable, value)| {
        let variable = variable.to_str()?;
        let name = variable.strip_prefix(prefix)?.to_ascii_lowercase().replace('_', "-");
        let is_setting = !value.is_empty() && !describes_a_service(variable, value);
        is_setting.then_some((variable, name, value.as_os_str()))
    })
}

/// The kubelet gives a pod these for each Service of its namespace, which may be called `etcd`.
fn describes_a_service(variable: &str, value: &OsStr) -> bool {
    let is_link = ["tcp://", "udp://", "sctp://"]
        .iter()
        .any(|scheme| value.as_encoded_bytes().starts_with(scheme.as_bytes()));
    let has_number = |rest: &str| rest.starts_with(|first: char| first.is_ascii_digit());
    variable.ends_with("_SERVICE_HOST")
        || variable.contains("_SERVICE_PORT")
        || (variable.ends_with("_PORT") && is_link)
        || variable.split("_PORT_").skip(1).any(has_number)
}

fn names(command: &Command) -> impl Iterator<Item = &str> {
    command.get_arguments().flat_map(|flag| {
        flag.get_long().into_iter().chain(flag.get_all_aliases().unwrap_or_default())
    })
}

/// Fails if an unknown variable was meant to set a flag.
fn refuse_if_meant(variable: &str, flag: Option<&str>, role: Role) -> Result<(), String> {
    let Some(flag) = flag else { return Ok(()) };
    let remedy = if role != Role::Apiserver && is_store_flag(flag) {
        let meant = flag.to_ascii_uppercase().replace('-', "_");
        format!("did you mean ETCD_{meant}? Correct it, or unset it")
    } else {
        format!("--{flag} has none. Give that flag, and unset the variable")
    };
    Err(format!("unknown environment variable {variable}; {remedy}"))
}
