//! Recognizes an unknown setting as a misspelling of one that protects the server or its data.

use clap::Command;

/// Parts of the names of settings that affect security or the location of data.
const CRITICAL: [&str; 14] = [
    "auth",
    "ca-file",
    "cert",
    "cipher",
    "cors",
    "crl",
    "dir",
    "discovery",
    "encryption",
    "key",
    "security",
    "tls",
    "url",
    "whitelist",
];

/// Parts of the names of further settings without which a server admits more, or keeps less.
const PROTECTIVE: [&str; 15] = [
    "address",
    "admission",
    "audit",
    "backup",
    "cluster",
    "durability",
    "egress",
    "join",
    "kubelet",
    "pprof",
    "profiling",
    "proxy-client",
    "socket-mode",
    "strict",
    "token",
];

/// Words that only the names of protective settings have.
const PROTECTIONS: [&str; 6] =
    ["admission", "anonymous", "audit", "backup", "oidc", "service-account"];

/// From this many letters on, a name may have two mistakes and still be close to no other.
const LONG_NAME: usize = 12;

pub(super) fn is_critical(name: &str) -> bool {
    CRITICAL.iter().any(|part| name.contains(part))
}

/// Whether an unknown setting is about one of the command's protections, however far it is from any name.
pub(super) fn names_a_protection(unknown: &str, command: &Command) -> bool {
    let has_flag = |word: &str| {
        command.get_arguments().filter_map(clap::Arg::get_long).any(|name| name.contains(word))
    };
    PROTECTIONS.iter().any(|word| unknown.replace('_', "-").contains(word) && has_flag(word))
}

fn is_protective(name: &str) -> bool {
    is_critical(name)
        || mainstay_join::recorded::must_agree(name)
        || PROTECTIVE.iter().any(|part| name.contains(part))
}

/// The protective setting that `unknown` is closest to, if it is close. `more` are names besides the flags.
pub(super) fn meant<'a>(
    unknown: &str,
    command: &'a Command,
    more: impl Iterator<Item = &'a str>,
) -> Option<&'a str> {
    let letters = |name: &str| -> String {
        name.chars().filter(char::is_ascii_alphanumeric).map(|it| it.to_ascii_lowercase()).collect()
    };
    let unknown = letters(unknown);
    let distance_to = |name: &'a str| {
        let known = letters(name);
        let allowed = if known.len() < LONG_NAME { 1 } else { 2 };
        let distance = (known.len().abs_diff(unknown.len()) <= allowed)
            .then(|| strsim::osa_distance(&known, &unknown))?;
        (distance <= allowed).then_some((distance, name))
    };
    let names = command.get_arguments().filter_map(clap::Arg::get_long).chain(more);
    let (_, closest) = names.filter_map(distance_to).min()?;
    is_protective(closest).then_some(closest)
}
