//! A list of flag values with their origin, and the rules for repeated and empty values.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::net::IpAddr;

use clap::{Arg, ArgAction, Command};

use super::{Program, is_store_flag};

/// Flags whose empty value is passed on. For all others, an empty value restores the default.
const EMPTY_IS_A_VALUE: [&str; 8] = [
    "admission-control",
    "authorization-mode",
    "controllers",
    "etcd-prefix",
    "initial-cluster-token",
    "listen-client-urls",
    "name",
    "service-account-issuer",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Source {
    CommandLine,
    Environment,
    File,
    Default,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Setting {
    /// The flag's canonical long name.
    pub(super) name: String,
    pub(super) value: OsString,
    pub(super) source: Source,
}

#[derive(Debug, Default)]
pub(super) struct Settings {
    pub(super) list: Vec<Setting>,
    /// Warnings to log once logging is configured.
    pub(super) notices: Vec<String>,
    /// The address with which this member was admitted, if the default route's has replaced it.
    pub(super) lost_address: Option<IpAddr>,
    /// Switches that clap accepts only without a value.
    bare: BTreeSet<String>,
}

/// The flag with this long name, alias or one-letter name.
pub(super) fn find<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|flag| {
        flag.get_long() == Some(name)
            || flag.get_all_aliases().is_some_and(|aliases| aliases.contains(&name))
            || flag.get_short().is_some_and(|short| name.chars().eq([short]))
    })
}

pub(super) fn canonical_name(flag: &Arg) -> &str {
    flag.get_long().unwrap_or(flag.get_id().as_str())
}

/// Whether the flag is a boolean, which never takes its value from the next argument.
pub(super) fn is_switch(flag: &Arg) -> bool {
    flag.is_require_equals_set() || matches!(flag.get_action(), ArgAction::SetTrue)
}

/// Whether every start reads the file that the flag names.
pub(super) fn names_input(flag: &Arg) -> bool {
    flag.get_value_names().is_some_and(|names| names == ["FILE"])
        && !["audit-log-path", "config-file", "join-token-file"].contains(&canonical_name(flag))
}

/// The spellings of Go's `strconv.ParseBool`.
pub(super) fn parse_bool(text: &str) -> Option<bool> {
    match text {
        "1" | "t" | "T" | "true" | "True" | "TRUE" => Some(true),
        "0" | "f" | "F" | "false" | "False" | "FALSE" => Some(false),
        _ => None,
    }
}

impl Settings {
    pub(super) fn push(&mut self, name: &str, value: impl Into<OsString>, source: Source) {
        self.list.push(Setting { name: name.to_owned(), value: value.into(), source });
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.list.iter().map(|setting| setting.name.as_str())
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.last(name).is_some()
    }

    pub(super) fn values<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a OsStr> {
        let named = self.list.iter().filter(move |setting| setting.name == name);
        named.map(|setting| setting.value.as_os_str())
    }

    pub(super) fn last<'a>(&'a self, name: &'a str) -> Option<&'a OsStr> {
        self.values(name).last()
    }

    pub(super) fn text<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        self.last(name)?.to_str()
    }

    /// The elements of all occurrences of a comma-separated flag.
    pub(super) fn elements(&self, name: &str) -> Vec<String> {
        let values = self.values(name).map(|value| value.to_string_lossy().into_owned());
        let split = |value: String| -> Vec<String> {
            value.split(',').filter(|part| !part.is_empty()).map(str::to_owned).collect()
        };
        values.flat_map(split).collect()
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.list.retain(|setting| setting.name != name);
    }

    pub(super) fn replace(&mut self, name: &str, value: impl Into<OsString>) {
        self.remove(name);
        self.push(name, value, Source::Default);
    }

    /// Normalizes booleans and lists, and applies the rules for repeated and empty values.
    pub(super) fn settle(&mut self, command: &Command, program: Program) {
        for mut setting in std::mem::take(&mut self.list) {
            let Some(flag) = find(command, &setting.name) else { continue };
            let name = setting.name.as_str();
            let is_list = flag.get_value_delimiter().is_some();
            if let Some(text) = setting.value.to_str() {
                if let Some(value) = parse_bool(text).filter(|_| is_switch(flag)) {
                    setting.value = value.to_string().into();
                    if !flag.is_require_equals_set() {
                        self.bare.insert(name.to_owned());
                    }
                } else if is_list && name.ends_with("-urls") {
                    setting.value =
                        text.split(',').map(str::trim).collect::<Vec<_>>().join(",").into();
                }
            }
            let accumulates = matches!(flag.get_action(), ArgAction::Append) && !is_switch(flag);
            // etcd's lists replace earlier occurrences, and kube-apiserver's extend them.
            let is_etcd_list =
                || is_list && self.has(name) && name != "feature-gates" && is_store_flag(name);
            if setting.value.is_empty() && !is_switch(flag) && !EMPTY_IS_A_VALUE.contains(&name) {
                if !accumulates || is_etcd_list() {
                    self.remove(name);
                }
                continue;
            }
            if !accumulates || (program == Program::Etcd && is_etcd_list()) {
                self.remove(name);
            } else if name.ends_with("-urls") && self.values(name).any(|it| it == setting.value) {
                continue;
            }
            self.list.push(setting);
        }
    }

    /// Removes switches that are set to their default, so that `--auto-tls=false` neither requires
    /// nor conflicts with another flag.
    pub(super) fn drop_default_switches(&mut self, command: &Command) {
        self.list.retain(|setting| {
            let Some(flag) = find(command, &setting.name).filter(|flag| is_switch(flag)) else {
                return true;
            };
            flag.get_default_values().first().is_none_or(|default| **default != setting.value)
        });
    }

    pub(super) fn to_arguments(&self) -> Vec<OsString> {
        let argument = |setting: &Setting| {
            let mut argument = OsString::from(format!("--{}", setting.name));
            if self.bare.contains(&setting.name) {
                return (setting.value == "true").then_some(argument);
            }
            argument.push("=");
            argument.push(&setting.value);
            Some(argument)
        };
        self.list.iter().filter_map(argument).collect()
    }
}
