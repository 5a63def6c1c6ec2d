//! The numbers of [requests](super::PeerMessage::Request). A response repeats the number, whose
//! highest bits say which part of the sender waits for it.
//!
//! | bits | request |
//! |---|---|
//! | `0` | a forwarded request |
//! | `100` | a report about a disk or a departure |
//! | `101` | a forwarded request, with its [`AuthVersion`] in the next 28 bits |
//! | `11` | a request for a member's hash |

use crate::auth_version::AuthVersion;

const TAG_SHIFT: u32 = 61;
const REPORT: u64 = 0b100;
const VERSIONED: u64 = 0b101;
const SEQUENCE_BITS: u32 = TAG_SHIFT - AuthVersion::FORWARDED_BITS;

pub(crate) fn of_forwarded(sequence: u64, auth: Option<AuthVersion>) -> u64 {
    match auth {
        None => sequence % (1 << 63),
        Some(auth) => {
            VERSIONED << TAG_SHIFT
                | auth.forwarded() << SEQUENCE_BITS
                | (sequence % (1 << SEQUENCE_BITS))
        }
    }
}

/// Only the [forwarded](AuthVersion::forwarded) bits of the result count.
pub(crate) fn auth_version(number: u64) -> Option<AuthVersion> {
    (number >> TAG_SHIFT == VERSIONED).then_some(AuthVersion(number >> SEQUENCE_BITS))
}

pub(crate) fn of_report(count: u64) -> u64 {
    REPORT << TAG_SHIFT | count
}

pub(crate) fn is_of_report(number: u64) -> bool {
    number >> TAG_SHIFT == REPORT
}
