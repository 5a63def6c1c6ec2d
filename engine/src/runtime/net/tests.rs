//! The kernel tells of each change of a socket once: none may be missed.

use std::io::Write as _;
use std::net::{TcpListener, TcpStream};

use futures_util::future::{join, join_all};
use futures_util::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::*;
use crate::limits::SOCKETS_AT_ONCE;
use crate::runtime::run_alone;

const PATIENCE: Duration = Duration::from_secs(20);
/// Long enough for the core to hear what the kernel has to tell.
const A_WHILE: Duration = Duration::from_millis(20);

fn on_a_core<F: Future<Output = ()> + 'static>(test: fn() -> F) {
    // The timer's wake-up must not stand in for the one that was lost.
    let begun = std::time::Instant::now();
    run_alone(move || timer::timeout(PATIENCE, test())).unwrap();
    assert!(begun.elapsed() < PATIENCE, "a wake-up was lost");
}

async fn pair() -> (Stream, TcpStream) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let ours = Stream::connect("127.0.0.1", port, PATIENCE).await.unwrap();
    (ours, listener.accept().unwrap().0)
}

#[test]
fn an_end_that_came_with_the_last_bytes_is_read() {
    on_a_core(|| async {
        let (mut ours, mut theirs) = pair().await;
        theirs.write_all(b"last words").unwrap();
        drop(theirs);
        timer::sleep(A_WHILE).await;
        assert_eq!(ours.read(&mut [0; 100]).await.unwrap(), 10);
        assert_eq!(ours.read(&mut [0; 100]).await.unwrap(), 0);
    });
}

#[test]
fn a_full_socket_is_written_to_again() {
    on_a_core(|| async {
        let (mut ours, theirs) = pair().await;
        let mut theirs = Stream::new(theirs.into(), false).unwrap();
        let (sent, mut received) = (b"0123456".repeat(4 << 20), Vec::new());
        let sending = async { ours.write_all(&sent).await.and(ours.close().await) };
        let (written, read) = join(sending, theirs.read_to_end(&mut received)).await;
        assert!(written.is_ok() && read.is_ok() && received == sent);
    });
}

#[test]
fn who_waits_to_write_hears_that_nobody_reads_any_more() {
    on_a_core(|| async {
        let (mut ours, theirs) = pair().await;
        let leaving = async {
            timer::sleep(A_WHILE).await;
            drop(theirs);
        };
        assert!(join(ours.write_all(&vec![0; 64 << 20]), leaving).await.0.is_err());
    });
}

#[test]
fn more_sockets_than_one_look_tells_of_are_all_heard() {
    on_a_core(|| async {
        let pairs = join_all((0..SOCKETS_AT_ONCE + 10).map(|_| pair())).await;
        let (mut ours, theirs): (Vec<_>, Vec<_>) = pairs.into_iter().unzip();
        let read = async |stream: &mut Stream| stream.read_exact(&mut [0]).await.unwrap();
        let writing = async {
            timer::sleep(A_WHILE).await;
            theirs.iter().for_each(|mut stream| stream.write_all(b"!").unwrap());
        };
        join(join_all(ours.iter_mut().map(read)), writing).await;
    });
}

#[test]
fn a_port_that_is_closed_refuses() {
    on_a_core(|| async {
        let bound = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
        bound.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
        let port = bound.local_addr().unwrap().as_socket().unwrap().port();
        let refusal = Stream::connect("127.0.0.1", port, PATIENCE).await.err().unwrap();
        assert_eq!(refusal.kind(), io::ErrorKind::ConnectionRefused);
    });
}
