//! Turns the command line, the `ETCD_*` variables and the configuration file into one list of
//! canonical `--name=value` arguments, which clap then parses.
//!
//! Go's flag syntax, the precedence of the sources and the defaults that depend on the program's
//! name are applied here, so that the flag definitions stay plain clap.

mod adapt;
mod config_file;
mod defaults;
mod environment;
mod flagz;
mod given;
mod go_flags;
mod join;
mod near_miss;
mod settings;
#[cfg(test)]
mod tests;
pub(crate) mod translate;
mod unsupported;

use std::ffi::OsString;
use std::path::Path;
use std::sync::LazyLock;

use clap::error::ErrorKind;
use clap::{Args, FromArgMatches};

use super::{ApiserverFlags, Invocation, ServeFlags, StoreFlags, full_command, help, remote};
pub(crate) use given::Given;
use go_flags::Information;
use settings::{Settings, Source};

/// The name that the program was started under.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Program {
    Mainstay,
    Etcd,
    KubeApiserver,
}

/// Which APIs are served.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    Serve,
    Store,
    Apiserver,
}

/// The flags that have an `ETCD_*` variable and follow etcd's rules.
static STORE_FLAGS: LazyLock<clap::Command> = LazyLock::new(|| definitions(Role::Store));

impl Program {
    fn of(path: &Path) -> Program {
        match path.file_name().and_then(|name| name.to_str()) {
            Some("etcd") => Program::Etcd,
            Some("kube-apiserver") => Program::KubeApiserver,
            _ => Program::Mainstay,
        }
    }
}

/// Parses a whole command line, including the program's name. `--help` and `--version` are
/// returned as errors of the corresponding kind.
pub(crate) fn parse(
    arguments: &[OsString],
    environment: &[(OsString, OsString)],
) -> Result<Invocation, clap::Error> {
    let program = arguments.first().map_or(Program::Mainstay, |path| Program::of(path.as_ref()));
    let (role, skipped) = match (program, arguments.get(1).and_then(|word| word.to_str())) {
        (Program::Etcd, _) => (Role::Store, 1),
        (Program::KubeApiserver, _) => (Role::Apiserver, 1),
        (_, Some("serve")) => (Role::Serve, 2),
        (_, Some("store")) => (Role::Store, 2),
        (_, Some("apiserver")) => (Role::Apiserver, 2),
        _ => (Role::Serve, 1),
    };
    // False for `mainstay FLAGS`, which means `mainstay serve FLAGS`.
    let is_explicit = program != Program::Mainstay || skipped == 2;
    // Only one role's flags are defined, because defining all takes milliseconds.
    let mut command = help::named(definitions(role), program, role);
    let scanned = go_flags::scan(&command, arguments.get(skipped..).unwrap_or_default());
    let scanned = scanned.map_err(|message| command.error(ErrorKind::InvalidValue, message))?;
    if let Some(information) = scanned.information {
        let (command, flag) = match information {
            Information::ShortHelp => (help::short(command, role), "-h"),
            Information::LongHelp if is_explicit => (help::long(command, program, role), "--help"),
            Information::LongHelp => (full_command(), "--help"),
            Information::Version { raw } => {
                let release = environment::release(environment).ok().flatten().unwrap_or_default();
                (help::version(command, program, raw, release.git_version()), "--version")
            }
        };
        return Err(explain(command, &[flag.into()]));
    }
    if let Some(unknown) = scanned.unknown {
        // Only the full command can suggest a subcommand, and it implements `mainstay help`.
        return Err(if is_explicit || unknown.as_encoded_bytes().starts_with(b"-") {
            explain(command, &[unknown])
        } else {
            explain(full_command(), &arguments[1..])
        });
    }
    let mut settings = scanned.settings;
    let given = resolve(&mut settings, &command, environment, program, role)
        .map_err(|message| command.error(ErrorKind::ValueValidation, message))?;
    let mut command = command.no_binary_name(true);
    let matches = command.try_get_matches_from_mut(settings.to_arguments())?;
    Ok(match role {
        Role::Store => Invocation::Store(Box::new(StoreFlags {
            given,
            ..StoreFlags::from_arg_matches(&matches)?
        })),
        Role::Serve => {
            let mut flags = Box::new(ServeFlags::from_arg_matches(&matches)?);
            flags.store.given = given;
            flags.values = flagz::values(&command, &matches, role).into();
            Invocation::Serve(flags)
        }
        Role::Apiserver => {
            let mut flags = Box::new(ApiserverFlags::from_arg_matches(&matches)?);
            flags.serve.store.given = given;
            flags.serve.values = flagz::values(&command, &matches, role).into();
            Invocation::Apiserver(flags)
        }
    })
}

/// All flags of a role.
pub(super) fn definitions(role: Role) -> clap::Command {
    let command = clap::Command::new("mainstay");
    let command = match role {
        Role::Serve => ServeFlags::augment_args(command),
        Role::Store => StoreFlags::augment_args(command),
        Role::Apiserver => ApiserverFlags::augment_args(command),
    };
    command.args(adapt::flags(role)).args(unsupported::flags(role))
}

/// Whether `name` is a flag of the store that means nothing to `mainstay apiserver`.
pub(super) fn is_store_only(name: &str) -> bool {
    !remote::SHARED_FLAGS.contains(&name) && is_store_flag(name)
}

pub(super) fn is_store_flag(name: &str) -> bool {
    settings::find(&STORE_FLAGS, name).is_some()
}

/// Lets clap produce the help, version or error for `arguments`.
fn explain(command: clap::Command, arguments: &[OsString]) -> clap::Error {
    let mut command = command.no_binary_name(true);
    match command.try_get_matches_from_mut(arguments) {
        Err(error) => error,
        Ok(_) => {
            command.error(ErrorKind::UnknownArgument, "the command must come before its flags")
        }
    }
}

/// Merges the other sources into the settings from the command line.
fn resolve(
    settings: &mut Settings,
    command: &clap::Command,
    environment: &[(OsString, OsString)],
    program: Program,
    role: Role,
) -> Result<Given, String> {
    environment::check_own(environment, command, role)?;
    if role == Role::Apiserver {
        if let Some(name) = settings.names().find(|name| is_store_only(name)) {
            return Err(format!(
                "--{name} is for a store, and `mainstay apiserver` has none of its own"
            ));
        }
    } else {
        environment::merge(settings, environment, command, role)?;
    }
    settings.settle(command, program);
    if let Some(path) = settings.last("config-file").map(OsString::from) {
        let mut file = config_file::read(path.as_ref(), command, role)?;
        file.settle(command, program);
        config_file::merge(settings, file)?;
        settings.settle(command, program);
    }
    if role != Role::Store
        && let Some(release) = environment::release(environment)?
    {
        settings.set_default("emulated-version", release.to_string());
    }
    adapt::apply(settings, role)?;
    let mut given = Given::of(settings, command);
    defaults::data_dir(settings, environment, program, role)?;
    defaults::apply(settings, program, role)?;
    settings.drop_default_switches(command);
    given.notices = std::mem::take(&mut settings.notices);
    given.lost_address = settings.lost_address;
    Ok(given)
}

impl Settings {
    /// Sets a flag unless the user has.
    fn set_default(&mut self, name: &str, value: impl Into<OsString>) {
        if !self.has(name) {
            self.push(name, value, Source::Default);
        }
    }
}
