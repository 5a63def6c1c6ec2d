//! Flags of etcd and kube-apiserver that are accepted without effect, so that their command lines
//! work.

use std::marker::PhantomData;

use clap::builder::BoolishValueParser;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};

/// The values that a flag takes. One that upstream refuses is a slip, and is refused here too.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A boolean, as in `--debug` or `--debug=false`.
    Switch,
    Value,
    Number,
    /// A number above 0.
    Count,
    Time,
    OneOf(&'static [&'static str]),
}

/// A flag's name, its kind, and the reason why it has no effect.
pub(crate) type Flag = (&'static str, Kind, &'static str);

/// The ignored flags of one upstream program.
pub(crate) trait Table {
    /// The program's name.
    const PEER: &'static str;
    const FLAGS: &'static [Flag];
    /// Flags that older versions prefix with `--experimental-`.
    const WERE_EXPERIMENTAL: &'static [&'static str] = &[];
}

/// The flags of a table that were set.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct WithoutEffect<T>(Vec<&'static str>, PhantomData<T>);

impl<T: Table> WithoutEffect<T> {
    /// The flags that were set, each with the reason why it has no effect.
    pub(crate) fn reasons(&self) -> impl Iterator<Item = (&'static str, &'static str)> + '_ {
        let given = |(name, ..): &&Flag| self.0.contains(name);
        T::FLAGS.iter().filter(given).map(|(name, _, reason)| (*name, *reason))
    }

    /// Lists all names, for `--help`.
    fn help() -> String {
        let names: Vec<_> = T::FLAGS.iter().map(|(name, ..)| format!("--{name}")).collect();
        format!("Flags of {} that are accepted without effect:\n  {}", T::PEER, names.join(" "))
    }
}

impl<T: Table> FromArgMatches for WithoutEffect<T> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<WithoutEffect<T>, clap::Error> {
        let given = |(name, ..): &Flag| matches.value_source(name).is_some().then_some(*name);
        Ok(WithoutEffect(T::FLAGS.iter().filter_map(given).collect(), PhantomData))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = WithoutEffect::from_arg_matches(matches)?;
        Ok(())
    }
}

impl<T: Table> Args for WithoutEffect<T> {
    fn augment_args(command: Command) -> Command {
        let argument = |(name, kind, reason): &Flag| {
            let argument = Arg::new(*name)
                .long(*name)
                .action(ArgAction::Append)
                .help(format!("No effect: {reason}"))
                .hide(true);
            let argument = if T::WERE_EXPERIMENTAL.contains(name) {
                argument.alias(format!("experimental-{name}"))
            } else {
                argument
            };
            let valued = |argument: Arg| argument.num_args(1).allow_hyphen_values(true);
            match kind {
                Kind::Switch => argument
                    .num_args(0..=1)
                    .require_equals(true)
                    .value_parser(BoolishValueParser::new()),
                Kind::Value => valued(argument),
                Kind::Number => valued(argument).value_parser(value_parser!(i128)),
                Kind::Count => valued(argument).value_parser(value_parser!(u64).range(1..)),
                Kind::Time => {
                    valued(argument).value_name("DURATION").value_parser(mainstay_duration::parse)
                }
                Kind::OneOf(values) => valued(argument).value_parser(values.to_vec()),
            }
        };
        let before = command.get_after_long_help().map(|text| format!("{text}\n\n"));
        let help = before.unwrap_or_default() + &WithoutEffect::<T>::help();
        command.args(T::FLAGS.iter().map(argument)).after_long_help(help)
    }

    fn augment_args_for_update(command: Command) -> Command {
        WithoutEffect::<T>::augment_args(command)
    }
}
