//! etcd's environment variables: `ETCD_DATA_DIR` sets `--data-dir`.

use std::ffi::OsString;

use super::STORE_FLAGS;
use super::settings::{self, Settings, Source};

/// Adds the variables whose flag is not on the command line. As in etcd, an empty variable is unset.
pub(super) fn merge(settings: &mut Settings, environment: &[(OsString, OsString)]) {
    for (variable, value) in environment.iter().filter(|(_, value)| !value.is_empty()) {
        let Some(variable) = variable.to_str() else { continue };
        let Some(name) = variable.strip_prefix("ETCD_") else { continue };
        let name = name.to_ascii_lowercase().replace('_', "-");
        let Some(name) = settings::find(&STORE_FLAGS, &name).map(settings::canonical_name) else {
            settings.notices.push(format!("unrecognized environment variable {variable}"));
            continue;
        };
        match settings.last(name) {
            None => settings.push(name, value, Source::Environment),
            Some(given) if given == value => {}
            Some(_) => settings.notices.push(format!("{variable} is overridden by --{name}")),
        }
    }
}
