//! Finds the members of the metadata in a value that Mainstay encoded, without decoding them.
//!
//! One core looks at every write for the controllers, so this bounds what more cores can gain.

use std::sync::LazyLock;

use mainstay_json::parser::value_length;
use memchr::memmem::Finder;

use crate::storage::is_own_encoding;

/// Visits the name and the JSON of each member, sorted by name, until `visit` returns false. `None` if
/// the value has another encoding or is malformed.
pub(super) fn visit<'a>(
    value: &'a [u8],
    mut visit: impl FnMut(&'a [u8], &'a [u8]) -> bool,
) -> Option<()> {
    // `managedFields` is most of the metadata. It contains no list, and the name follows it.
    static END_OF_MANAGERS: LazyLock<Finder<'static>> =
        LazyLock::new(|| Finder::new("],\"name\":\""));
    let body = value.get(1..).filter(|_| is_own_encoding(value))?;
    // At the opening brace, then at a comma.
    let mut rest = &body[memchr::memchr(b'{', body)?..];
    while !rest.starts_with(b"}") {
        let member = rest.get(1..)?.strip_prefix(b"\"")?;
        let (name, after_name) = member.split_at(memchr::memchr(b'"', member)?);
        let json = after_name.strip_prefix(b"\":")?;
        let length = match name {
            b"managedFields" if json.starts_with(b"[") => END_OF_MANAGERS.find(json)? + 1,
            _ => value_length(json)?,
        };
        if !visit(name, &json[..length]) {
            break;
        }
        rest = &json[length..];
    }
    Some(())
}
