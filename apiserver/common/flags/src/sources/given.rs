//! What the flags' values do not tell: which of them the user has set.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::path::PathBuf;

use clap::Command;
use mainstay_join::recorded::Record;

use super::settings::{self, Settings};

#[derive(Debug, Clone, Default)]
pub(crate) struct Given {
    /// Without switches that are off, which ask for nothing.
    names: BTreeSet<String>,
    /// The files that a start reads, each with the flag that names it.
    pub(crate) files: Vec<(PathBuf, String)>,
    /// The flags with their values, for a rebuild from a backup and for members that join.
    pub(crate) record: Record,
    /// Warnings about the sources.
    pub(crate) notices: Vec<String>,
    /// The address with which this member was admitted, if the default route's has replaced it.
    pub(crate) lost_address: Option<IpAddr>,
}

impl Given {
    /// `settings` must have no defaults yet.
    pub(super) fn of(settings: &Settings, command: &Command) -> Given {
        let mut given = Given::default();
        for setting in &settings.list {
            given.record.add(&setting.name, &setting.value.to_string_lossy());
            let Some(flag) = settings::find(command, &setting.name) else { continue };
            if !(settings::is_switch(flag) && setting.value == "false") {
                given.names.insert(setting.name.clone());
            }
            if settings::names_input(flag) {
                given.files.push((setting.value.clone().into(), setting.name.clone()));
            }
        }
        given
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.names.contains(name)
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.names.iter().map(String::as_str)
    }

    /// The first of `names` that the user has set.
    pub(crate) fn any_of<'a>(&self, names: &[&'a str]) -> Option<&'a str> {
        names.iter().copied().find(|name| self.has(name))
    }
}
