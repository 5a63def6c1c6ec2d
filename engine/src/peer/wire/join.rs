//! Encodes the join request and its response.

use rkyv::{Archive, Serialize};

use super::contents::{ContentReader, Contents};
use super::members::{self, MemberRow};
use super::{Decoded, Encoded, WireError, archive, decode_as};
use crate::peer::JoinResponse;
use crate::peer::frame::{Kind, Received};

/// The joiner's peer URLs.
#[derive(Archive, Serialize)]
struct JoinRequestRow {
    peer_urls: Vec<u32>,
}

#[derive(Archive, Serialize)]
struct JoinResponseRow {
    cluster_id: u64,
    member_id: u64,
    members: Vec<MemberRow>,
}

/// Encodes a request for the member list and for the id of the member with one of these peer URLs.
/// `None` if it is too long.
pub fn join_request(peer_urls: &[String], version: u16) -> Option<Encoded> {
    let mut contents = Contents::default();
    let row = JoinRequestRow { peer_urls: members::url_rows(peer_urls, &mut contents) };
    within_limit(Encoded::new(Kind::JoinQuestion, version, archive(&row), contents))
}

pub fn join_response(response: &JoinResponse, version: u16) -> Option<Encoded> {
    let mut contents = Contents::default();
    let row = JoinResponseRow {
        cluster_id: response.cluster_id,
        member_id: response.member_id,
        members: members::rows(&response.members, &mut contents),
    };
    within_limit(Encoded::new(Kind::JoinAnswer, version, archive(&row), contents))
}

fn within_limit(encoded: Encoded) -> Option<Encoded> {
    (encoded.length() <= encoded.kind().limit()).then_some(encoded)
}

/// Decodes the joiner's peer URLs.
pub fn decode_join_request(received: &Received) -> Result<Vec<String>, WireError> {
    let read = |row: &ArchivedJoinRequestRow, reading: &mut ContentReader| {
        members::urls(&row.peer_urls, reading)
    };
    decode_as(&received.payload, read).map_err(|what| error(received, what))
}

pub fn decode_join_response(received: &Received) -> Result<JoinResponse, WireError> {
    let read =
        |row: &ArchivedJoinResponseRow, reading: &mut ContentReader| -> Decoded<JoinResponse> {
            Ok(JoinResponse {
                cluster_id: row.cluster_id.to_native(),
                member_id: row.member_id.to_native(),
                members: members::members(&row.members, reading)?,
            })
        };
    decode_as(&received.payload, read).map_err(|what| error(received, what))
}

fn error(received: &Received, what: &'static str) -> WireError {
    WireError { kind: received.kind, length: received.payload.len(), what }
}
