//! Environment variables, mostly etcdctl's. They only fill in what a command line leaves open.

use std::ffi::OsString;

use clap::Parser;
use clap::error::ErrorKind;

use super::Access;

/// An empty variable counts as unset, as in etcdctl.
pub(crate) fn variable(name: &str) -> Option<OsString> {
    std::env::var_os(name).filter(|value| !value.is_empty())
}

pub(crate) fn text(name: &str) -> Option<String> {
    variable(name).map(|value| value.to_string_lossy().into_owned())
}

pub(crate) fn endpoints() -> Option<String> {
    text("ETCDCTL_ENDPOINTS")
}

/// Parses the command line. `ETCDCTL_ENDPOINTS` completes one that names no source, and so never
/// redirects a command that was given a directory or a file.
pub(crate) fn parse_arguments<T: Parser>() -> T {
    // Parsing overwrites the secrets among the process's own arguments.
    let given: Vec<_> = std::env::args_os().collect();
    let completed = |error: clap::Error| {
        let is_incomplete = error.kind() == ErrorKind::MissingRequiredArgument;
        let Some(list) = endpoints().filter(|_| is_incomplete) else { return Err(error) };
        let mut arguments = given.clone();
        let end = arguments.iter().position(|one| one == "--").unwrap_or(arguments.len());
        arguments.insert(end, format!("--endpoints={list}").into());
        T::try_parse_from(arguments)
            .map_err(|second| if second.kind() == error.kind() { second } else { error })
    };
    T::try_parse_from(&given).or_else(completed).unwrap_or_else(|error| error.exit())
}

impl Access {
    /// These flags, with the variable for each one that is not set.
    pub(super) fn or_variables(&self) -> Access {
        let Access { cacert, cert, key, user, password } = self.clone();
        let path = |name| variable(name).map(Into::into);
        let has_password = user.as_ref().is_some_and(|user| user.contains(':'));
        Access {
            cacert: cacert.or_else(|| path("ETCDCTL_CACERT")),
            cert: cert.or_else(|| path("ETCDCTL_CERT")),
            key: key.or_else(|| path("ETCDCTL_KEY")),
            user: user.or_else(|| text("ETCDCTL_USER")),
            password: password.or_else(|| text("ETCDCTL_PASSWORD").filter(|_| !has_password)),
        }
    }
}
