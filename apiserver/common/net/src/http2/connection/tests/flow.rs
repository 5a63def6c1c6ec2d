//! Flow control in both directions.

use std::assert_matches;

use super::*;

#[test]
fn a_response_waits_for_its_windows() {
    let mut connection = connected();
    receive(&mut connection, &setting(4, 3));
    receive(&mut connection, &get(1));
    let key = respond_ok(&mut connection, 1, false);
    sent(&mut connection);
    connection.send_data(key, bytes(10), true);
    assert_eq!(sent(&mut connection), ["DATA 1 flags 0, 3 bytes"]);
    assert!(!connection.can_go_on());
    // RFC 9113, section 6.9.2: a change of the initial window may make a window negative.
    receive(&mut connection, &setting(4, 1));
    receive(&mut connection, &window_update(1, 2));
    connection.send_pending();
    assert_eq!(sent(&mut connection), ["SETTINGS 0 flags 1, 0 bytes"]);
    receive(&mut connection, &window_update(1, 3));
    connection.send_pending();
    assert_eq!(sent(&mut connection), ["DATA 1 flags 0, 3 bytes"]);
    receive(&mut connection, &setting(4, 100));
    connection.send_pending();
    assert_eq!(sent(&mut connection), ["SETTINGS 0 flags 1, 0 bytes", "DATA 1 flags 1, 4 bytes"]);
    assert_eq!(connection.streams(), 0);
}

#[test]
fn streams_take_turns_in_the_connections_window() {
    let mut connection = connected();
    for id in [1, 3] {
        receive(&mut connection, &get(id));
        let key = respond_ok(&mut connection, id, false);
        sent(&mut connection);
        connection.send_data(key, bytes(50_000), true);
    }
    // The first stream used most of the window before the second opened.
    assert_eq!(sent(&mut connection), ["DATA 3 flags 0, 15535 bytes",]);
    receive(&mut connection, &window_update(0, 100_000));
    connection.send_pending();
    let frames = sent(&mut connection);
    assert_eq!(frames.last().map(String::as_str), Some("DATA 3 flags 1, 1697 bytes"));
}

#[test]
fn a_client_that_does_not_read_cannot_open_streams() {
    const RESPONSE: usize = 1 << 20;
    let mut connection = connected();
    receive(&mut connection, &setting(4, 0));
    let mut next = 1;
    while connection.pending <= limits::PENDING_BYTES {
        assert_eq!(receive(&mut connection, &get(next)).len(), 1, "{next} is taken");
        let key = respond_ok(&mut connection, next, false);
        connection.send_data(key, bytes(RESPONSE), true);
        next += 2;
    }
    assert_eq!(connection.streams(), limits::PENDING_BYTES / RESPONSE + 1);
    assert!(!connection.keeps(RESPONSE) && connection.keeps(limits::CLIENT_MEMORY_BYTES_ALWAYS));
    sent(&mut connection);
    assert!(receive(&mut connection, &get(next)).is_empty());
    assert_eq!(sent(&mut connection), [format!("HEADERS {next} flags 5, 9 bytes")], "a 429");
    // A late window update still releases data, and a reset frees capacity for a new stream.
    receive(&mut connection, &window_update(1, 10));
    connection.send_pending();
    assert_eq!(sent(&mut connection), ["DATA 1 flags 0, 10 bytes"]);
    receive(&mut connection, &frame(kind::RST_STREAM, 0, 3, &[0; 4]));
    assert_eq!(connection.pending, limits::PENDING_BYTES - 10);
    assert_eq!(receive(&mut connection, &get(next + 2)).len(), 1);
    assert!(connection.keeps(RESPONSE));
    connection.account();
    let total = ReservedBytes::connection();
    assert_eq!(connection.pending_charged, connection.pending, "large chunks are charged apart");
    assert!((limits::CONNECTION_BYTES..RESPONSE).contains(&total.total()));
    drop(connection);
    assert_eq!(total.total(), 0);
}

#[test]
fn trailers_need_no_window() {
    let mut connection = connected();
    receive(&mut connection, &setting(4, 0));
    receive(&mut connection, &get(1));
    let key = respond_ok(&mut connection, 1, false);
    sent(&mut connection);
    connection.send_trailers(key, HeaderMap::new());
    assert_eq!(sent(&mut connection), ["HEADERS 1 flags 5, 0 bytes"]);
    // Trailers wait behind queued data.
    receive(&mut connection, &get(3));
    let key = respond_ok(&mut connection, 3, false);
    sent(&mut connection);
    connection.send_data(key, bytes(2), false);
    connection.send_trailers(key, HeaderMap::new());
    assert!(sent(&mut connection).is_empty());
    receive(&mut connection, &window_update(3, 2));
    connection.send_pending();
    assert_eq!(sent(&mut connection), ["DATA 3 flags 0, 2 bytes", "HEADERS 3 flags 5, 0 bytes"]);
}

#[test]
fn capacity_is_reported_once() {
    let mut connection = connected();
    receive(&mut connection, &setting(4, 0));
    receive(&mut connection, &get(1));
    let key = respond_ok(&mut connection, 1, false);
    assert!(!connection.has_room(key));
    connection.want_room(key);
    connection.want_room(key);
    assert_eq!(connection.next_with_room(), None);
    receive(&mut connection, &window_update(1, 9));
    assert!(connection.has_room(key) && connection.can_go_on());
    assert_eq!((connection.next_with_room(), connection.next_with_room()), (Some(key), None));
    connection.send_data(key, bytes(10), false);
    assert!(!connection.has_room(key), "a byte is kept");
    connection.want_room(key);
    receive(&mut connection, &window_update(1, 2));
    connection.send_pending();
    assert_eq!(connection.next_with_room(), Some(key));
    connection.want_room(key);
    receive(&mut connection, &frame(kind::RST_STREAM, 0, 1, &[0; 4]));
    assert_eq!(connection.next_with_room(), None, "gone");
}

#[test]
fn a_full_output_stops_everybody() {
    let mut connection = connected();
    receive(&mut connection, &setting(4, 1 << 30));
    receive(&mut connection, &window_update(0, 1 << 30));
    receive(&mut connection, &get(1));
    let key = respond_ok(&mut connection, 1, false);
    connection.send_data(key, bytes(1 << 20), true);
    assert!(connection.is_output_full() && !connection.has_room(key));
    let limit = limits::CONNECTION_OUTPUT_BYTES + (16 << 10) + HEAD_BYTES;
    assert!(connection.output().len() <= limit);
    let mut data = 0;
    for _ in 0..5 {
        data += sent(&mut connection).iter().filter(|frame| frame.starts_with("DATA")).count();
        connection.send_pending();
    }
    assert_eq!((data, connection.streams()), (64, 0));
}

#[test]
fn a_client_gets_its_windows_back_in_large_steps() {
    let mut connection = connected();
    receive(&mut connection, &post(1));
    let mut updates = Vec::new();
    for _ in 0..128 {
        assert_eq!(
            receive(&mut connection, &frame(kind::DATA, 0, 1, &[0; 16_384])),
            ["1 16384 bytes"]
        );
        updates.extend(sent(&mut connection));
    }
    assert_eq!(
        updates,
        ["WINDOW_UPDATE 1 +2064385", "WINDOW_UPDATE 1 +1048576", "WINDOW_UPDATE 0 +2097152"],
        "the first enlarges the stream's window"
    );
}

#[test]
fn padding_counts_and_is_given_back() {
    let mut connection = connected();
    receive(&mut connection, &post(1));
    let mut payload = vec![0; 16_384];
    payload[0] = 255;
    for _ in 0..1000 {
        assert_eq!(
            receive(&mut connection, &frame(kind::DATA, flag::PADDED, 1, &payload)),
            ["1 16128 bytes"]
        );
    }
}

#[test]
fn more_than_the_window_is_an_error() {
    let data = |stream| frame(kind::DATA, 0, stream, &[0; 16_384]);
    // After two frames were read, the window is the large one.
    for (read, window) in [(0, limits::FIRST_STREAM_WINDOW_BYTES), (2, limits::STREAM_WINDOW_BYTES)]
    {
        let mut connection = connected();
        receive(&mut connection, &[post(1), data(1).repeat(read)].concat());
        // Nothing is consumed here.
        for _ in 0..window / 16_384 {
            assert_matches!(connection.receive(&mut &data(1)[..]), Ok(Some(Event::Data { .. })));
        }
        let result = connection.receive(&mut &data(1)[..]);
        assert!(
            matches!(result, Ok(Some(Event::Reset { code: ErrorCode::FLOW_CONTROL_ERROR, .. }))),
            "{result:?}"
        );
    }
    let mut connection = connected();
    for stream in [1, 3, 5] {
        receive(&mut connection, &[post(stream), data(stream).repeat(2)].concat());
    }
    let fault = (0..3 * limits::STREAM_WINDOW_BYTES / 16_384).find_map(|at| {
        Some((at, connection.receive(&mut &data(1 + 2 * (at % 3))[..]).err()?.code))
    });
    let left = limits::CONNECTION_WINDOW_BYTES / 16_384 - 6;
    assert_eq!(fault, Some((left, ErrorCode::FLOW_CONTROL_ERROR)));
}

#[test]
fn requests_that_wait_do_not_use_up_the_connections_window() {
    let mut connection = connected();
    for stream in (1..400).step_by(2) {
        receive(&mut connection, &post(stream));
        let data = frame(kind::DATA, 0, stream, &[0; 16_384]);
        for _ in 0..3 {
            assert_matches!(connection.receive(&mut &data[..]), Ok(Some(Event::Data { .. })));
        }
    }
    assert!(connection.unread > 2 * limits::CONNECTION_WINDOW_BYTES as usize);
}

#[test]
fn unread_responses_wait_while_there_is_memory() {
    let mut connection = connected();
    receive(&mut connection, &setting(4, 0));
    receive(&mut connection, &get(1));
    let key = respond_ok(&mut connection, 1, false);
    connection.send_whole(key, bytes(4 << 20), None);
    for _ in 0..10 * limits::STALLED_CHECKS {
        assert!(connection.check().expect("no fault").is_empty());
    }
}

#[test]
fn half_a_frame_may_wait_while_the_server_does_not_read() {
    let mut connection = connected();
    receive(&mut connection, &[setting(4, 1 << 30), window_update(0, 1 << 30), get(1)].concat());
    receive(&mut connection, &get(3)[..5]);
    let key = respond_ok(&mut connection, 1, false);
    connection.send_whole(key, bytes(4 << 20), None);
    connection.send_pending();
    assert!(connection.is_output_full());
    for _ in 0..10 * limits::FRAME_CHECKS {
        assert!(connection.check().expect("no fault").is_empty());
    }
}

#[test]
fn a_reading_client_gets_a_larger_buffer() {
    let mut connection = connected();
    receive(&mut connection, &get(1));
    let key = respond_ok(&mut connection, 1, false);
    connection.send_data(key, bytes(limits::PENDING_BYTES + 200_000), true);
    assert!(connection.keeps(1 << 20), "it takes what it is sent");
    for _ in 0..2 {
        connection.check().expect("no fault");
    }
    assert!(!connection.keeps(1 << 20), "it did, some time ago");
    receive(&mut connection, &[window_update(1, 50_000), window_update(0, 50_000)].concat());
    connection.output().take();
    connection.send_pending();
    assert!(connection.keeps(1 << 20), "it does again");
}

#[test]
fn send_whole_matches_separate_sends() {
    let frames = |window: u32, send: &dyn Fn(&mut Connection, StreamKey)| {
        let mut connection = connected();
        receive(&mut connection, &setting(4, window));
        // The last streams find the connection window exhausted.
        for id in [1, 3, 5, 7, 9] {
            receive(&mut connection, &get(id));
            let key = respond_ok(&mut connection, id, false);
            send(&mut connection, key);
        }
        (sent(&mut connection), connection.pending, connection.streams())
    };
    for window in [0, 10, 100_000] {
        for length in [0, 10, 11, 16_384, 16_385] {
            for trailers in [None, Some(&HeaderMap::new())] {
                let whole = frames(window, &|to, key| to.send_whole(key, bytes(length), trailers));
                let parts = frames(window, &|to, key| {
                    to.send_data(key, bytes(length), trailers.is_none());
                    trailers
                        .into_iter()
                        .for_each(|trailers| to.send_trailers(key, trailers.clone()));
                });
                assert_eq!(whole, parts, "{length} bytes, a window of {window}");
            }
        }
    }
}

/// Two started responses on a connection whose stream windows have `window` bytes.
fn two_responses(window: u32) -> (Connection, [StreamKey; 2]) {
    let mut connection = connected();
    receive(&mut connection, &setting(4, window));
    let keys = [1, 3].map(|id| {
        receive(&mut connection, &get(id));
        respond_ok(&mut connection, id, false)
    });
    sent(&mut connection);
    (connection, keys)
}

#[test]
fn data_that_would_fit_does_not_overtake_its_own() {
    let (mut connection, [key, _]) = two_responses(10);
    connection.send_data(key, bytes(15), false);
    receive(&mut connection, &window_update(1, 100));
    connection.send_data(key, bytes(2), true);
    connection.send_pending();
    let expected =
        ["DATA 1 flags 0, 10 bytes", "DATA 1 flags 0, 5 bytes", "DATA 1 flags 1, 2 bytes"];
    assert_eq!(sent(&mut connection), expected);
}

#[test]
fn data_that_would_fit_does_not_overtake_a_stream_whose_turn_it_is() {
    let (mut connection, [first, second]) = two_responses(10);
    connection.send_data(first, bytes(15), true);
    receive(&mut connection, &window_update(1, 100));
    connection.send_data(second, bytes(2), true);
    connection.send_pending();
    let expected =
        ["DATA 1 flags 0, 10 bytes", "DATA 1 flags 1, 5 bytes", "DATA 3 flags 1, 2 bytes"];
    assert_eq!(sent(&mut connection), expected);
    assert_eq!(connection.streams(), 0);
}

#[test]
fn immediately_sent_data_spends_its_window() {
    let (mut connection, [key, _]) = two_responses(10);
    connection.send_data(key, bytes(6), false);
    connection.send_data(key, bytes(6), true);
    assert_eq!(sent(&mut connection), ["DATA 1 flags 0, 6 bytes", "DATA 1 flags 0, 4 bytes"]);
}
