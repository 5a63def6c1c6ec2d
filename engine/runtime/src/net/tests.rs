//! Socket events are edge-triggered, so none may be missed.

use std::assert_matches;
use std::io::Write as _;
use std::net::{TcpListener, TcpStream};

use futures_util::FutureExt as _;
use futures_util::future::{join, join_all};
use futures_util::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::*;
use crate::limits::{BATCHED_BYTES, SENDS_AT_ONCE, SENDS_WITH_WAIT, SOCKETS_AT_ONCE, UNREAD_BYTES};
use crate::polling::{Polling, usable_cpus};
use crate::scheduler::on_each_backend;

const TIMEOUT: Duration = Duration::from_secs(20);
/// Long enough for the core to process pending events.
const SETTLE_TIME: Duration = Duration::from_millis(20);

async fn pair() -> (Stream, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let ours = Stream::connect("127.0.0.1", port, TIMEOUT).await.unwrap();
    (ours, listener.accept().unwrap().0)
}

#[test]
fn an_end_that_came_with_the_last_bytes_is_read() {
    on_each_backend(|| async {
        let (mut ours, mut theirs) = pair().await;
        theirs.write_all(b"last words").unwrap();
        drop(theirs);
        timer::sleep(SETTLE_TIME).await;
        assert_eq!(ours.read(&mut [0; 100]).await.unwrap(), 10);
        assert_eq!(ours.read(&mut [0; 100]).await.unwrap(), 0);
    });
}

#[test]
fn a_full_socket_is_written_to_again() {
    on_each_backend(|| async {
        let (mut ours, theirs) = pair().await;
        let mut theirs = Stream::new(theirs.into(), false).unwrap();
        let sent = b"0123456".repeat(4 << 20);
        let mut received = Vec::new();
        let sending = async { ours.write_all(&sent).await.and(ours.close().await) };
        let (written, read) = join(sending, theirs.read_to_end(&mut received)).await;
        assert!(written.is_ok() && read.is_ok() && received == sent);
    });
}

#[test]
fn blocked_writer_sees_peer_close() {
    on_each_backend(|| async {
        let (mut ours, theirs) = pair().await;
        let leaving = async {
            timer::sleep(SETTLE_TIME).await;
            drop(theirs);
        };
        assert!(join(ours.write_all(&vec![0; 64 << 20]), leaving).await.0.is_err());
    });
}

#[test]
fn more_ready_sockets_than_one_poll_returns_are_all_served() {
    on_each_backend(|| async {
        let pairs = join_all((0..SOCKETS_AT_ONCE + 10).map(|_| pair())).await;
        let (mut ours, theirs): (Vec<_>, Vec<_>) = pairs.into_iter().unzip();
        let read = async |stream: &mut Stream| stream.read_exact(&mut [0]).await.unwrap();
        let writing = async {
            timer::sleep(SETTLE_TIME).await;
            theirs.iter().for_each(|mut stream| stream.write_all(b"!").unwrap());
        };
        join(join_all(ours.iter_mut().map(read)), writing).await;
    });
}

#[test]
fn a_port_that_is_closed_refuses() {
    on_each_backend(|| async {
        let bound = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        bound.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
        let port = bound.local_addr().unwrap().as_socket().unwrap().port();
        let refusal = Stream::connect("127.0.0.1", port, TIMEOUT).await.err().unwrap();
        assert_eq!(refusal.kind(), io::ErrorKind::ConnectionRefused);
    });
}

/// Like [`pair`], with a stream that has never waited.
fn accepted_pair() -> (Stream, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let theirs = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    (Stream::new(listener.accept().unwrap().0.into(), false).unwrap(), theirs)
}

async fn batching_pair() -> (Stream, TcpStream) {
    let (ours, theirs) = pair().await;
    ours.batching().begin();
    (ours, theirs)
}

fn held(stream: &Stream, direction: Direction) -> usize {
    stream.socket.with(direction, |side| side.bytes.len())
}

/// Writes without yielding and returns whether all bytes were accepted.
fn stage(stream: &mut Stream, bytes: &[u8]) -> bool {
    stream.socket.sockets.begin_staging();
    stream.write(bytes).now_or_never().is_some_and(|written| written.unwrap() == bytes.len())
}

fn reset(theirs: TcpStream) {
    Socket::from(theirs).set_linger(Some(Duration::ZERO)).unwrap();
}

#[test]
fn reads_are_batched_and_staged_writes_need_no_flush() {
    on_each_backend(|| async {
        let pairs = join_all((0..SENDS_AT_ONCE + 10).map(|_| batching_pair())).await;
        let (mut ours, theirs): (Vec<_>, Vec<_>) = pairs.into_iter().unzip();
        let echo = async |stream: &mut Stream| {
            let mut two = [0; 2];
            stream.read_exact(&mut two[..1]).await.unwrap();
            assert_eq!(held(stream, Direction::Read), 1);
            stream.read_exact(&mut two[1..]).await.unwrap();
            stream.write_all(&two).await.unwrap();
            held(stream, Direction::Write)
        };
        let writing = async {
            timer::sleep(SETTLE_TIME).await;
            theirs.iter().zip(0..).for_each(|(mut to, name)| to.write_all(&[name, 7]).unwrap());
        };
        let (staged, ()) = join(join_all(ours.iter_mut().map(echo)), writing).await;
        assert!(staged.iter().filter(|bytes| **bytes == 2).count() > staged.len() / 2);
        for (theirs, name) in theirs.into_iter().zip(0..) {
            let mut two = [0; 2];
            Stream::new(theirs.into(), false).unwrap().read_exact(&mut two).await.unwrap();
            assert_eq!(two, [name, 7]);
        }
    });
}

#[test]
fn writes_of_all_sizes_arrive_in_order() {
    const SIZES: [usize; 7] = [1, 900, BATCHED_BYTES, 30, BATCHED_BYTES + 1, 5000, 5000];
    on_each_backend(|| async {
        let sent: Vec<u8> = (0..8 << 20).map(|number| (number % 251) as u8).collect();
        let copy = async |first: usize| {
            let (mut ours, theirs) = batching_pair().await;
            ours.socket.socket().set_send_buffer_size(100_000).unwrap();
            let mut theirs = Stream::new(theirs.into(), false).unwrap();
            let mut received = Vec::new();
            let sending = async {
                let mut rest = &sent[..];
                let mut sizes = SIZES.iter().cycle().skip(first);
                while let Some(size) = sizes.next().filter(|_| !rest.is_empty()) {
                    rest = &rest[ours.write(&rest[..rest.len().min(*size)]).await.unwrap()..];
                }
                ours.close().await.unwrap();
            };
            join(sending, theirs.read_to_end(&mut received)).await.1.unwrap();
            assert!(received == sent);
        };
        join_all((0..4).map(copy)).await;
    });
}

#[test]
fn what_a_full_socket_left_is_sent_when_it_has_room_and_before_its_end() {
    on_each_backend(|| async {
        for closes in [false, true] {
            let (mut ours, theirs) = batching_pair().await;
            let mut count = 0;
            while stage(&mut ours, &[9; BATCHED_BYTES]) {
                ours.socket.sockets.end_staging();
                count += BATCHED_BYTES;
            }
            ours.socket.sockets.end_staging();
            assert!((1..=BATCHED_BYTES).contains(&held(&ours, Direction::Write)));
            let mut theirs = Stream::new(theirs.into(), false).unwrap();
            let mut received = vec![0; count];
            let closing = async {
                if closes {
                    ours.close().await.unwrap();
                }
            };
            join(closing, theirs.read_exact(&mut received)).await.1.unwrap();
        }
    });
}

#[test]
fn what_is_staged_leaves_with_a_stream_that_is_dropped_and_never_on_the_next_one() {
    on_each_backend(|| async {
        let (mut ours, mut theirs) = accepted_pair();
        let (spare, mut others) = pair().await;
        ours.batching().begin();
        assert!(stage(&mut ours, b"last words") && held(&ours, Direction::Write) > 0);
        let number = ours.socket.number;
        drop(ours);
        let mut next = Stream::new(spare.socket.socket().try_clone().unwrap(), false).unwrap();
        assert_eq!(next.socket.number, number);
        next.socket.sockets.end_staging();
        next.close().await.unwrap();
        assert_eq!(io::read_to_string(&mut theirs).unwrap(), "last words");
        assert_eq!(io::read_to_string(&mut others).unwrap(), "");
    });
}

#[test]
fn reset_in_a_batch_is_an_error() {
    on_each_backend(|| async {
        let (mut ours, theirs): (Vec<_>, Vec<_>) = [pair().await, pair().await].into_iter().unzip();
        let read = async |stream: &mut Stream| stream.read(&mut [0]).await.unwrap_err().kind();
        let resetting = async {
            timer::sleep(SETTLE_TIME).await;
            theirs.into_iter().for_each(reset);
        };
        let (errors, ()) = join(join_all(ours.iter_mut().map(read)), resetting).await;
        assert_eq!(errors, [io::ErrorKind::ConnectionReset; 2]);

        let (mut ours, theirs) = batching_pair().await;
        reset(theirs);
        assert!(stage(&mut ours, b"to nobody"));
        ours.socket.sockets.end_staging();
        assert_eq!(ours.write(b"more").await.unwrap_err().kind(), io::ErrorKind::ConnectionReset);
    });
}

/// Has the stream's task wait for bytes once, and then turn to something else.
fn begin_read(stream: &mut Stream) {
    assert!(stream.read(&mut [0]).now_or_never().is_none());
}

/// Sends a pattern until the socket is full. `sent` is the position in it.
fn fill(mut socket: &TcpStream, sent: &mut usize) {
    socket.set_nonblocking(true).unwrap();
    let pattern: Vec<u8> = (0..20_000).map(|number| (number % 251) as u8).collect();
    while let Ok(bytes) = socket.write(&pattern[*sent % 251..]) {
        *sent += bytes;
    }
}

async fn expect_pattern(stream: &mut Stream, length: usize) {
    let mut received = Vec::new();
    stream.read_to_end(&mut received).await.unwrap();
    assert_eq!(received.len(), length);
    assert!(received.iter().enumerate().all(|(number, byte)| usize::from(*byte) == number % 251));
}

#[test]
fn readers_that_stall_hold_bounded_memory_and_delay_nobody() {
    on_each_backend(|| async {
        let mut stalled = Vec::new();
        for _ in 0..48 {
            let (mut ours, theirs) = pair().await;
            socket2::SockRef::from(&theirs).set_send_buffer_size(UNREAD_BYTES).unwrap();
            begin_read(&mut ours);
            let mut sent = 0;
            for _ in 0..3 {
                fill(&theirs, &mut sent);
                timer::sleep(Duration::from_micros(600)).await;
            }
            stalled.push((ours, theirs, sent));
        }
        let ring = crate::poller::sockets().ring.clone();
        if let Some(ring) = &ring {
            let (unread, bound) = ring.buffers.unread_and_bound();
            let held: usize = stalled.iter().map(|(ours, ..)| held(ours, Direction::Read)).sum();
            assert!(held == unread && unread <= bound, "{held} {unread} {bound}");
        }
        let (mut ours, mut theirs) = pair().await;
        for byte in 0..20 {
            begin_read(&mut ours);
            theirs.write_all(&[byte]).unwrap();
            let mut received = [0];
            ours.read_exact(&mut received).await.unwrap();
            assert_eq!(received, [byte]);
        }
        // Some are dropped unread.
        for (mut ours, theirs, sent) in stalled.into_iter().step_by(4) {
            drop(theirs);
            expect_pattern(&mut ours, sent).await;
        }
        assert!(ring.is_none_or(|ring| ring.buffers.unread_and_bound().0 == 0));
    });
}

#[test]
fn idle_connections_hold_no_buffer_and_end_when_they_are_dropped() {
    on_each_backend(|| async {
        let sockets = crate::poller::sockets();
        let mut peers = Vec::new();
        for round in 0..200 {
            let (mut ours, mut theirs) = pair().await;
            begin_read(&mut ours);
            match round % 3 {
                // The receive is not yet submitted, waits, or completes while it is cancelled.
                0 => {}
                1 => sockets.submit(),
                _ => {
                    sockets.submit();
                    theirs.write_all(b"unread").unwrap();
                }
            }
            assert_eq!(ours.socket.with(Direction::Read, |side| side.bytes.capacity()), 0);
            peers.push(theirs);
        }
        while !sockets.all.borrow().is_empty() {
            timer::sleep(Duration::from_millis(1)).await;
        }
        for mut theirs in peers {
            assert_matches!(io::Read::read(&mut theirs, &mut [0]), Ok(0) | Err(_));
        }
        assert!(sockets.ring.iter().all(|ring| ring.buffers.unread_and_bound().0 == 0));
    });
}

#[test]
fn an_end_or_a_reset_right_behind_the_bytes_ends_a_waiting_receive() {
    on_each_backend(|| async {
        let ends = [(false, false), (false, true), (true, false)];
        for ((is_unix, resets), is_submitted) in
            ends.iter().flat_map(|&end| [(end, true), (end, false)])
        {
            let (mut ours, theirs) = if is_unix {
                let (ours, theirs) = Socket::pair(Domain::UNIX, Type::STREAM, None).unwrap();
                (Stream::new(ours, true).unwrap(), theirs)
            } else {
                let (ours, theirs) = pair().await;
                (ours, Socket::from(theirs))
            };
            begin_read(&mut ours);
            if is_submitted {
                ours.socket.sockets.submit();
            }
            theirs.send(b"last words").unwrap();
            theirs.set_linger(resets.then_some(Duration::ZERO)).unwrap();
            drop(theirs);
            let ended = timer::timeout(TIMEOUT, ours.read_to_end(&mut Vec::new())).await;
            let ended = ended.unwrap_or_else(|| panic!("no end: Unix {is_unix}, reset {resets}"));
            assert_eq!(ended.ok(), (!resets).then_some(10));
        }
    });
}

#[test]
fn a_send_that_falls_short_as_the_core_goes_to_sleep_is_continued() {
    const BYTES: usize = 2 << 20;
    on_each_backend(|| async {
        let (mut ours, mut theirs) = batching_pair().await;
        ours.socket.socket().set_send_buffer_size(4096).unwrap();
        let sent: Vec<u8> = (0..BYTES).map(|number| (number % 251) as u8).collect();
        // Each piece is acknowledged through the inbox, so nothing else is sent meanwhile.
        let (pieces, mut acknowledged) = futures_channel::mpsc::unbounded();
        let reader = std::thread::spawn(move || {
            let mut received = vec![0; BYTES];
            for piece in received.chunks_mut(16 * BATCHED_BYTES) {
                std::thread::sleep(Duration::from_millis(2));
                io::Read::read_exact(&mut theirs, piece).unwrap();
                pieces.unbounded_send(()).unwrap();
            }
            received
        });
        for piece in sent.chunks(16 * BATCHED_BYTES) {
            for part in piece.chunks(BATCHED_BYTES - 1) {
                ours.write_all(part).await.unwrap();
                timer::sleep(Duration::from_micros(50)).await;
            }
            futures_util::StreamExt::next(&mut acknowledged).await.unwrap();
        }
        assert!(reader.join().unwrap() == sent);
    });
}

#[test]
fn a_core_does_not_sleep_after_its_sends_have_handled_an_earlier_event() {
    on_each_backend(|| async {
        let sockets = crate::poller::sockets();
        let mut writers = join_all((0..=SENDS_WITH_WAIT).map(|_| batching_pair())).await;
        let (mut ours, mut theirs) = pair().await;
        begin_read(&mut ours);
        theirs.write_all(b"request").unwrap();
        if let Some(ring) = &sockets.ring {
            while !ring.has_some_for_sockets() {
                ring.wait(1, Some(SETTLE_TIME));
            }
        }
        assert!(writers.iter_mut().all(|(writer, _)| stage(writer, b"response")));
        let begun = std::time::Instant::now();
        sockets.wait(Some(TIMEOUT));
        assert!(begun.elapsed() < TIMEOUT);
    });
}

#[test]
fn a_writer_whose_peer_has_closed_its_half_sleeps_until_there_is_room() {
    on_each_backend(|| async {
        let (mut ours, theirs) = pair().await;
        theirs.shutdown(Shutdown::Write).unwrap();
        let bytes = vec![0; 64 << 20];
        let before = crate::tasks::wake_ups();
        assert!(timer::timeout(5 * SETTLE_TIME, ours.write_all(&bytes)).await.is_none());
        assert!(crate::tasks::wake_ups() - before < 50);
    });
}

/// A listener whose task has begun to wait. Its port is reserved until the process ends.
fn waiting_listener() -> (Listener, SocketAddr) {
    let address = check_free(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
    let listener = Listener::tcp(address).unwrap();
    assert!(listener.accept().now_or_never().is_none());
    listener.socket.sockets.submit();
    (listener, address)
}

#[test]
fn a_core_with_a_ring_accepts_and_serves_without_epoll() {
    on_each_backend(|| async {
        let (listener, address) = waiting_listener();
        for burst in [1, 1, 20, 1] {
            let clients: Vec<_> =
                (0..burst).map(|_| TcpStream::connect(address).unwrap()).collect();
            let mut unserved: Vec<_> = clients.iter().map(|it| it.local_addr().ok()).collect();
            for _ in 0..burst {
                let peer = listener.accept().await.unwrap().peer_address();
                unserved.retain(|client| *client != peer);
            }
            assert_eq!(unserved, []);
        }
        let sockets = crate::poller::sockets();
        let accepts = crate::poller::sockets().epoll_events.get();
        let (mut ours, theirs) = pair().await;
        let mut theirs = Stream::new(theirs.into(), false).unwrap();
        let mut received = Vec::new();
        let sending = async { ours.write_all(&vec![0; 16 << 20]).await.and(ours.close().await) };
        assert_eq!(join(sending, theirs.read_to_end(&mut received)).await.1.unwrap(), 16 << 20);
        if let Some(ring) = &sockets.ring {
            assert_eq!(sockets.epoll_events.get(), accepts);
            assert_eq!(accepts == 0, !ring.has_thread && crate::ring::exit::can_end_with_thread());
        }
    });
}

#[test]
fn a_dropped_listener_refuses_at_once() {
    on_each_backend(|| async {
        let (listener, address) = waiting_listener();
        drop(listener);
        assert!(TcpStream::connect(address).is_err());
        while !crate::poller::sockets().all.borrow().is_empty() {
            timer::sleep(Duration::from_millis(1)).await;
        }
    });
}

#[test]
fn the_connections_of_a_held_core_are_left_to_its_spare_listener() {
    on_each_backend(|| async {
        let (listener, address) = waiting_listener();
        let spare = listener.spare().unwrap();
        let _first = TcpStream::connect(address).unwrap();
        std::thread::sleep(SETTLE_TIME);
        while spare.accept().is_none() {
            std::thread::yield_now();
        }
        assert!(timer::timeout(SETTLE_TIME, listener.accept()).await.is_none());
        let second = TcpStream::connect(address).unwrap();
        assert_eq!(listener.accept().await.unwrap().peer_address(), second.local_addr().ok());
    });
}

/// Load is steady while the core and the ring's thread both have a CPU, so slow requests do not count.
#[test]
fn a_polling_core_makes_no_system_call_under_steady_load() {
    const REQUESTS: u64 = 200;
    let test = || async {
        let sockets = crate::poller::sockets();
        let Some(ring) = sockets.ring.as_ref().filter(|_| usable_cpus() > 1) else {
            return eprintln!("NOT CHECKED: this needs a ring and two CPUs");
        };
        let (mut server, client) = batching_pair().await;
        let mut client = Stream::new(client.into(), false).unwrap();
        client.batching().begin();
        let calls = || ring.system_calls.get() + sockets.epoll_events.get();
        let mut steady = 0;
        let mut steady_calls = 0;
        let mut was_quick = false;
        let started = std::time::Instant::now();
        while steady < REQUESTS {
            if started.elapsed() > TIMEOUT / 2 {
                eprintln!(
                    "NOT CHECKED: the machine is so busy that only {steady} requests were quick"
                );
                break;
            }
            let begun_us = timer::monotonic_us();
            let before = calls();
            let mut message = [7; 100];
            client.write_all(&message).await.unwrap();
            server.read_exact(&mut message).await.unwrap();
            server.write_all(&message).await.unwrap();
            client.read_exact(&mut message).await.unwrap();
            let is_quick = timer::monotonic_us() - begun_us < completions::SEND_SPIN_US;
            if std::mem::replace(&mut was_quick, is_quick) && is_quick {
                steady += 1;
                steady_calls = steady_calls + calls() - before;
            }
        }
        assert!(steady_calls < REQUESTS / 20, "{steady_calls} calls for {REQUESTS} requests");
    };
    crate::scheduler::on_core(crate::io_backend::current(), Polling::WithThread, test);
}

#[test]
fn the_kernel_looks_for_dead_peers() {
    on_each_backend(|| async {
        assert!(pair().await.0.socket.socket().keepalive().unwrap());
    });
}

#[test]
fn a_silent_address_does_not_hold_up_the_next() {
    on_each_backend(|| async {
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let addresses = listeners.each_ref().map(|listener| listener.local_addr().unwrap());
        // The kernel ignores attempts to connect while the accept queue is full.
        socket2::SockRef::from(&listeners[0]).listen(0).unwrap();
        let _queued = TcpStream::connect(addresses[0]).unwrap();
        timer::sleep(SETTLE_TIME).await;
        let connected = timer::timeout(TIMEOUT / 2, Stream::connect_any(&addresses, TIMEOUT)).await;
        assert_eq!(connected.unwrap().unwrap().peer_address(), Some(addresses[1]));
    });
}
