//! The one check of the settings: each takes effect, or the start is refused with the cause and the
//! remedy. It reads the files that flags name, and writes nothing.

mod access;
mod agreement;
mod audit;
mod certificates;
mod external_etcd;
mod features;
mod kubernetes;
mod listeners;
mod member;
mod needs;
#[cfg(test)]
mod tests;
mod tracing;

use crate::config::{Config, Process, Server};
use crate::without_effect::{Table, WithoutEffect};
use crate::{Invocation, StoreFlags};

/// The result of a part of the check. [`Findings`] has the reasons for a `None`.
type Checked<T> = Option<T>;

/// The check goes on after an error, so that one start shows all of them.
#[derive(Default)]
struct Findings {
    errors: Vec<String>,
    warnings: Vec<String>,
    /// A flag names a file that this start is about to generate, so nothing can be tried with it yet.
    awaits_files: bool,
}

impl Findings {
    fn refuse(&mut self, error: impl Into<String>) {
        let error = error.into();
        if !self.errors.contains(&error) {
            self.errors.push(error);
        }
    }

    fn warn(&mut self, warning: impl Into<String>) {
        let warning = warning.into();
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }

    fn take<T>(&mut self, result: Result<T, impl ToString>) -> Checked<T> {
        result.map_err(|error| self.refuse(error.to_string())).ok()
    }

    /// Tries what a later step will do with certificates or keys.
    fn rehearse<T, E: ToString>(&mut self, step: impl FnOnce() -> Result<T, E>) {
        if !self.awaits_files {
            self.take(step());
        }
    }

    fn warn_of<T: Table>(&mut self, ignored: &WithoutEffect<T>) {
        for (name, reason) in ignored.reasons() {
            self.warn(format!("--{name} has no effect: {reason}"));
        }
    }
}

pub(crate) fn all(invocation: &Invocation) -> Result<Config, Vec<String>> {
    let (store, kubernetes) = match invocation {
        Invocation::Store(flags) => (&**flags, None),
        Invocation::Serve(flags) => (&flags.store, Some(&**flags)),
        Invocation::Apiserver(flags) => (&flags.serve.store, Some(&flags.serve)),
    };
    let mut findings = Findings::default();
    store.given.notices.iter().for_each(|notice| findings.warn(notice));
    findings.warn_of(&store.ignored);
    kubernetes.inspect(|flags| findings.warn_of(&flags.ignored));
    certificates::check_files(store, &mut findings);
    // Each user of a missing file would report it again.
    if !findings.errors.is_empty() {
        return Err(findings.errors);
    }
    needs::check(store, kubernetes, &mut findings);
    findings.take(store.tls.policy().versions());
    let server = match invocation {
        Invocation::Apiserver(flags) => {
            external_etcd::apiserver(flags, &mut findings).map(Box::new).map(Server::Apiserver)
        }
        _ => member::member(store, kubernetes, &mut findings).map(Box::new).map(Server::Member),
    };
    let Findings { errors, warnings, .. } = findings;
    let server = server.filter(|_| errors.is_empty()).ok_or(errors)?;
    Ok(Config { process: process(store), server, warnings })
}

fn process(flags: &StoreFlags) -> Process {
    Process {
        log: flags.log.settings(flags.log_level),
        io: flags.io.options(),
        memory_bytes: Some(flags.max_memory_bytes).filter(|bytes| *bytes > 0),
        held_bytes: Some(flags.bounds.max_held_bytes).filter(|bytes| *bytes > 0),
    }
}
