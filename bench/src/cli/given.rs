//! Tells typed flags from defaults, so that a flag without effect can be refused.

use clap::ArgMatches;
use clap::parser::ValueSource;
use std::collections::BTreeSet;

/// The flags that the user typed, by field name, as opposed to defaults and environment variables.
#[derive(Clone, Debug, Default)]
pub(crate) struct Given(BTreeSet<String>);

impl Given {
    pub(super) fn of(matches: &ArgMatches) -> Self {
        let ids = matches.ids().map(clap::Id::as_str);
        let typed = ids.filter(|id| matches.value_source(id) == Some(ValueSource::CommandLine));
        Self(typed.map(str::to_owned).collect())
    }

    pub(crate) fn has(&self, flag: &str) -> bool {
        self.0.contains(flag)
    }

    /// If `applies`, fails when one of `flags` was typed.
    pub(crate) fn refuse(&self, applies: bool, flags: &[&str], when: &str) -> Result<(), String> {
        match flags.iter().find(|flag| applies && self.has(flag)) {
            Some(&"page") => Err(format!("--output has no effect {when}")),
            Some(flag) => Err(format!("--{} has no effect {when}", flag.replace('_', "-"))),
            None => Ok(()),
        }
    }
}
