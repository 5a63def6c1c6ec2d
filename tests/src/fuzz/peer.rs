//! Fuzz targets for the peer protocol.

use mainstay_engine::peer::frame::{Kind, Received};
use mainstay_engine::peer::{Hello, Identity, NEWEST_VERSION, Roster, Session, wire};

/// The first byte selects the message kind or, beyond the last kind, the raw input of an accepted
/// connection.
pub fn peer_message(data: &[u8]) {
    let Some((&which, data)) = data.split_first() else { return };
    let kinds = Kind::ALL.len();
    match Kind::ALL.get(usize::from(which) % (kinds + 1)) {
        Some(kind) => message(*kind, data),
        None => connection(data),
    }
}

/// A decoded message must round-trip.
fn message(kind: Kind, data: &[u8]) {
    let received = Received::new(kind, NEWEST_VERSION, data);
    if let Ok(hello) = wire::decode_hello(&received) {
        let frame = wire::hello(&hello);
        assert!(frame.len() <= data.len() + 16, "nothing is added to {hello:?}");
    }
    let _refusal = wire::decode_refusal(&received);
    let _number = wire::decode_ping(&received);
    if let Ok(urls) = wire::decode_join_request(&received) {
        assert!(wire::join_request(&urls, NEWEST_VERSION).is_some());
    }
    if let Ok(response) = wire::decode_join_response(&received) {
        assert!(wire::join_response(&response, NEWEST_VERSION).is_some());
    }
    let Ok(message) = wire::decode(&received) else { return };
    let mut encoded = wire::encode(&message, NEWEST_VERSION).expect("it came from somewhere");
    let mut frame = Vec::new();
    assert!(encoded.write_frame(&mut frame), "as short as it came");
    let again = Received::new(encoded.kind(), NEWEST_VERSION, &frame[16..]);
    let again = wire::decode(&again).expect("its own encoding");
    assert_eq!(format!("{again:?}"), format!("{message:?}"));
}

/// The result must not depend on how the input is chunked.
fn connection(data: &[u8]) {
    let whole = run(data, data.len().max(1));
    for step in [data.len() / 2 + 1, 7, 1] {
        assert_eq!(run(data, step), whole, "cut each {step} bytes");
    }
}

/// Returns the session's events and output.
fn run(data: &[u8], step: usize) -> (Vec<String>, Vec<u8>) {
    let identity = |member_id| Identity { cluster_id: 9, member_id, ..Identity::default() };
    let mut roster = Roster::default();
    roster.update([1, 2]);
    let mut session = Session::accept(identity(2));
    // The version of the corpus, whose frames have checksums.
    let least_version = 5;
    let newest_version = 5;
    let identity = identity(1);
    let peer_urls = Vec::new();
    let hello = Hello { identity, to: 2, least_version, newest_version, peer_urls };
    let hello = wire::hello(&hello);
    let mut events = Vec::new();
    for part in std::iter::once(&hello[..]).chain(data.chunks(step)) {
        session.space()[..part.len()].copy_from_slice(part);
        session.filled(part.len());
        loop {
            match session.next_event(&roster) {
                Ok(Some(event)) => events.push(format!("{event:?}")),
                Ok(None) => break,
                Err(error) => {
                    events.push(error.to_string());
                    return (events, session.take_output());
                }
            }
        }
    }
    (events, session.take_output())
}
