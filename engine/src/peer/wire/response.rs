//! Encodes responses to forwarded requests.

use bytes::Bytes;
use rkyv::{Archive, Serialize};

use super::contents::{ContentReader, Contents};
use super::error::{self, ErrorRow};
use super::members::{self, MemberRow, StatusRow};
use super::range::{self, FoundRow};
use super::transaction::{self, ResponseTable};
use super::{Decoded, PeerMessage};
use crate::message::{Outcome, Response};
use crate::request::{HashKv, LeaseStatus, PrefixUsage};

#[derive(Archive, Serialize)]
pub(super) struct NumberedResponseRow {
    number: u64,
    index: u64,
    outcome: OutcomeRow,
}

#[derive(Archive, Serialize)]
enum OutcomeRow {
    Refused(ErrorRow),
    Range(FoundRow),
    Transact(ResponseTable),
    HashKv { hash: u64, revision: i64, compacted_revision: i64, current_revision: i64 },
    Usage(Vec<UsageRow>),
    Revision(i64),
    LeaseGranted { id: i64, ttl: i64 },
    TimeToLive(i64),
    LeaseStatus { id: i64, granted_ttl: i64, remaining_ttl: i64, keys: Vec<u32> },
    Leases(Vec<i64>),
    Document(Option<u32>),
    Done,
    Members(Vec<MemberRow>),
    ClusterStatus(StatusRow),
}

#[derive(Archive, Serialize)]
struct UsageRow {
    prefix: u32,
    keys: u64,
    bytes: u64,
}

pub(super) fn row(
    number: u64,
    outcome: &Outcome,
    index: u64,
    contents: &mut Contents,
) -> NumberedResponseRow {
    let outcome = match outcome {
        Err(refusal) => OutcomeRow::Refused(error::row(refusal, contents)),
        Ok(response) => response_row(response, contents),
    };
    NumberedResponseRow { number, index, outcome }
}

fn response_row(decode_response: &Response, contents: &mut Contents) -> OutcomeRow {
    match decode_response {
        Response::Range(response) => OutcomeRow::Range(range::found_row(response, contents)),
        Response::Transact(response) => {
            OutcomeRow::Transact(transaction::response_table(response, contents))
        }
        &Response::HashKv(HashKv { hash, revision, compacted_revision, current_revision }) => {
            OutcomeRow::HashKv { hash, revision, compacted_revision, current_revision }
        }
        Response::Usage(usage) => {
            let row = |usage: &PrefixUsage| UsageRow {
                prefix: contents.add(&Bytes::copy_from_slice(&usage.prefix)),
                keys: usage.keys,
                bytes: usage.bytes,
            };
            OutcomeRow::Usage(usage.iter().map(row).collect())
        }
        &Response::Revision(revision) => OutcomeRow::Revision(revision),
        &Response::LeaseGranted { id, ttl } => OutcomeRow::LeaseGranted { id, ttl },
        &Response::TimeToLive(ttl) => OutcomeRow::TimeToLive(ttl),
        Response::LeaseStatus(status) => OutcomeRow::LeaseStatus {
            id: status.id,
            granted_ttl: status.granted_ttl,
            remaining_ttl: status.remaining_ttl,
            keys: status.keys.iter().map(|key| contents.add(key)).collect(),
        },
        Response::Leases(leases) => OutcomeRow::Leases(leases.clone()),
        Response::Document(content) => {
            OutcomeRow::Document(content.as_ref().map(|content| contents.add(content)))
        }
        Response::Done => OutcomeRow::Done,
        Response::Members(members) => OutcomeRow::Members(members::rows(members, contents)),
        Response::ClusterStatus(status) => OutcomeRow::ClusterStatus(members::status_row(status)),
        Response::SnapshotSlice(_) => unreachable!("snapshot slices are not forwarded"),
    }
}

pub(super) fn message(
    row: &ArchivedNumberedResponseRow,
    reading: &mut ContentReader,
) -> Decoded<PeerMessage> {
    let outcome = match &row.outcome {
        ArchivedOutcomeRow::Refused(row) => Err(error::error(row, reading)?),
        outcome => Ok(decode_response(outcome, reading)?),
    };
    let number = row.number.to_native();
    let index = row.index.to_native();
    Ok(PeerMessage::Answer { number, outcome, index })
}

fn decode_response(row: &ArchivedOutcomeRow, reading: &mut ContentReader) -> Decoded<Response> {
    Ok(match row {
        ArchivedOutcomeRow::Refused(_) => return Err("an error where a response is expected"),
        ArchivedOutcomeRow::Range(row) => Response::Range(range::found(row, reading)?),
        ArchivedOutcomeRow::Transact(table) => {
            Response::Transact(transaction::response(table, reading)?)
        }
        ArchivedOutcomeRow::HashKv { hash, revision, compacted_revision, current_revision } => {
            Response::HashKv(HashKv {
                hash: hash.to_native(),
                revision: revision.to_native(),
                compacted_revision: compacted_revision.to_native(),
                current_revision: current_revision.to_native(),
            })
        }
        ArchivedOutcomeRow::Usage(rows) => {
            let usage = |row: &ArchivedUsageRow| {
                Ok(PrefixUsage {
                    prefix: reading.take(row.prefix)?.to_vec(),
                    keys: row.keys.to_native(),
                    bytes: row.bytes.to_native(),
                })
            };
            Response::Usage(rows.iter().map(usage).collect::<Decoded<_>>()?)
        }
        ArchivedOutcomeRow::Revision(revision) => Response::Revision(revision.to_native()),
        ArchivedOutcomeRow::LeaseGranted { id, ttl } => {
            Response::LeaseGranted { id: id.to_native(), ttl: ttl.to_native() }
        }
        ArchivedOutcomeRow::TimeToLive(ttl) => Response::TimeToLive(ttl.to_native()),
        ArchivedOutcomeRow::LeaseStatus { id, granted_ttl, remaining_ttl, keys } => {
            Response::LeaseStatus(LeaseStatus {
                id: id.to_native(),
                granted_ttl: granted_ttl.to_native(),
                remaining_ttl: remaining_ttl.to_native(),
                keys: keys.iter().map(|key| reading.take(*key)).collect::<Decoded<_>>()?,
            })
        }
        ArchivedOutcomeRow::Leases(leases) => {
            Response::Leases(leases.iter().map(|lease| lease.to_native()).collect())
        }
        ArchivedOutcomeRow::Document(content) => {
            let content = content.as_ref().map(|length| reading.take(*length));
            Response::Document(content.transpose()?)
        }
        ArchivedOutcomeRow::Done => Response::Done,
        ArchivedOutcomeRow::Members(rows) => Response::Members(members::members(rows, reading)?),
        ArchivedOutcomeRow::ClusterStatus(row) => {
            Response::ClusterStatus(Box::new(members::status(row)))
        }
    })
}
