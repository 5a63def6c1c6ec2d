//! Encodes a report as a request for a document with a reserved name.

use bytes::Bytes;
use mainstay_raft::ExpectedDisk;

use crate::message::Request;
use crate::peer::{DiskState, Report};

const NAMES: [(Report, &[u8]); 5] = [
    (Report::Disk(DiskState::Free), b"disk/free"),
    (Report::Disk(DiskState::Full), b"disk/full"),
    (Report::Disk(DiskState::Exhausted), b"disk/exhausted"),
    (Report::Disk(DiskState::Stalled), b"disk/stalled"),
    (Report::Departure, b"leader/departs"),
];

/// The incarnation and the acknowledged index follow it.
const EXPECTED_DISK: &[u8] = b"disk/expected/";

pub(super) fn to_request(report: Report) -> Request {
    let name = if let Report::ExpectedDisk(ExpectedDisk { incarnation, acknowledged }) = report {
        [EXPECTED_DISK, &incarnation.to_le_bytes(), &acknowledged.to_le_bytes()].concat().into()
    } else {
        let named = NAMES.iter().find(|(own, _)| *own == report);
        Bytes::from_static(named.expect("each other report has a name").1)
    };
    Request::Document { name }
}

pub(super) fn of_request(request: &Request) -> Option<Report> {
    let Request::Document { name } = request else { return None };
    if let Some((report, _)) = NAMES.iter().find(|(_, own)| own == name) {
        return Some(*report);
    }
    let (&[incarnation, acknowledged], []) = name.strip_prefix(EXPECTED_DISK)?.as_chunks() else {
        return None;
    };
    let [incarnation, acknowledged] = [incarnation, acknowledged].map(u64::from_le_bytes);
    Some(Report::ExpectedDisk(ExpectedDisk { incarnation, acknowledged }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_report_is_told_from_the_others_and_from_a_document() {
        let expected = Report::ExpectedDisk(ExpectedDisk { incarnation: 1, acknowledged: 2 });
        for report in NAMES.map(|(report, _)| report).into_iter().chain([expected]) {
            assert_eq!(of_request(&to_request(report)), Some(report));
        }
        assert_eq!(of_request(&Request::Document { name: "etcd-auth".into() }), None);
    }
}
