//! The numbers of [requests](super::PeerMessage::Request). A response repeats the number, whose
//! highest bits say which part of the sender waits for it.
//!
//! | bits | request |
//! |---|---|
//! | `0` | a forwarded request |
//! | `100` | a report about a disk |
//! | `11` | a request for a member's hash |

const TAG_SHIFT: u32 = 61;
const REPORT: u64 = 0b100;

pub(crate) fn of_report(count: u64) -> u64 {
    REPORT << TAG_SHIFT | count
}

pub(crate) fn is_of_report(number: u64) -> bool {
    number >> TAG_SHIFT == REPORT
}
