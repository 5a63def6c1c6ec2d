//! Environment variables. As in etcd, `ETCD_DATA_DIR` sets `--data-dir`.

use std::ffi::OsString;

use mainstay_machinery::release::Release;

use super::settings::{self, Settings, Source};
use super::{STORE_FLAGS, near_miss};
use crate::emulated_version::EmulatedVersion;

/// The default of `--emulated-version`. kubeadm chooses a release only by its image, which sets this.
pub(super) fn release(environment: &[(OsString, OsString)]) -> Result<Option<Release>, String> {
    const VARIABLE: &str = "MAINSTAY_EMULATED_VERSION";
    let found = environment.iter().find(|(name, _)| name == VARIABLE);
    let text = found.map(|(_, value)| value.to_string_lossy()).unwrap_or_default();
    let parsed = EmulatedVersion::parse(&text).map_err(|reason| format!("{VARIABLE}: {reason}"))?;
    match parsed.is_approximate {
        true => Err(format!("{VARIABLE}: the oldest release is {}", Release::OLDEST)),
        false => Ok(parsed.given()),
    }
}

/// Adds the variables whose flag is not on the command line. As in etcd, an empty variable is unset.
pub(super) fn merge(settings: &mut Settings, environment: &[(OsString, OsString)]) {
    for (variable, value) in environment.iter().filter(|(_, value)| !value.is_empty()) {
        let Some(variable) = variable.to_str() else { continue };
        let Some(name) = variable.strip_prefix("ETCD_") else { continue };
        let name = name.to_ascii_lowercase().replace('_', "-");
        let Some(name) = settings::find(&STORE_FLAGS, &name).map(settings::canonical_name) else {
            let meant = near_miss::meant(&name, &STORE_FLAGS, std::iter::empty());
            let meant = meant.map(|flag| flag.to_ascii_uppercase().replace('-', "_"));
            let hint = meant.map(|name| format!("; did you mean ETCD_{name}?")).unwrap_or_default();
            // Clients have similar variables, so a near miss here is not refused.
            settings.notices.push(format!("unrecognized environment variable {variable}{hint}"));
            continue;
        };
        match settings.last(name) {
            None => settings.push(name, value, Source::Environment),
            Some(given) if given == value => {}
            Some(_) => settings.notices.push(format!("{variable} is overridden by --{name}")),
        }
    }
}
