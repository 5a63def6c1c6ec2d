//! The values of all flags, as `/flagz` shows them.

use std::collections::BTreeMap;

use clap::{ArgAction, ArgMatches, Command};

use super::settings::is_switch;
use super::{Role, is_store_only};

/// Flags whose value is or may contain a secret, instead of the path of a file with one.
const SECRET: [&str; 6] = [
    "auth-token",
    "discovery-password",
    "discovery-token",
    "discovery-user",
    "initial-cluster-token",
    "join-token",
];
const REDACTED: &str = "CLASSIFIED";

/// Each flag under all its current names. One that has neither a value nor a default is empty.
pub(super) fn values(
    command: &Command,
    matches: &ArgMatches,
    role: Role,
) -> BTreeMap<String, String> {
    let mut values = BTreeMap::new();
    for flag in command.get_arguments() {
        let Some(name) = flag.get_long() else { continue };
        let Ok(raw) = matches.try_get_raw(flag.get_id().as_str()) else { continue };
        if name == "help" || role == Role::Apiserver && is_store_only(name) {
            continue;
        }
        let texts = raw.into_iter().flatten().map(|value| {
            if SECRET.contains(&name) {
                REDACTED.to_owned()
            } else {
                without_credentials(&value.to_string_lossy())
            }
        });
        let mut value = texts.collect::<Vec<_>>().join(",");
        // The flags without effect may all be repeated, and are hidden.
        if matches!(flag.get_action(), ArgAction::Append) && !is_switch(flag) && !flag.is_hide_set()
        {
            value = format!("[{value}]");
        }
        let aliases = flag.get_all_aliases().into_iter().flatten();
        for name in aliases.filter(|alias| !alias.starts_with("experimental-")).chain([name]) {
            values.insert(name.to_owned(), value.clone());
        }
    }
    values
}

/// Hides everything from the start of the first URL's user name to the end of the last password.
fn without_credentials(value: &str) -> String {
    let parts =
        value.split_once("://").and_then(|(start, rest)| Some((start, rest.rsplit_once('@')?.1)));
    parts.map_or_else(|| value.to_owned(), |(start, end)| format!("{start}://{REDACTED}@{end}"))
}
