//! Parsers for flags with a secret, which every user could read in the list of processes.

use std::convert::Infallible;

use mainstay_runtime::shell::hide_argument;

use crate::report::note;

/// Never fails, because clap's error would print the secret.
pub(crate) fn parse(text: &str) -> Result<String, Infallible> {
    if let Err(error) = hide_argument(text) {
        note(format!(
            "other users can read a token or password among this command's arguments: \
             {error}. Pass it in the variable that --help names"
        ));
    }
    Ok(text.to_owned())
}

/// `NAME`, or `NAME:PASSWORD`.
pub(crate) fn parse_user(text: &str) -> Result<String, Infallible> {
    if text.contains(':') { parse(text) } else { Ok(text.to_owned()) }
}
