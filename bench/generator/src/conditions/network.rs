//! A TCP proxy on loopback that delays both directions. It stands before a member's peer port.
//!
//! Bytes are stamped when they arrive and passed on when they are due, so many are in flight at once
//! and the delay does not limit bandwidth. Each direction has a thread, whose timer is precise to
//! microseconds; that of an event loop has a grain of a millisecond.

use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};

use super::delay::{self, CpuMeter, Delay};
use crate::limits;

/// A listening proxy. Dropping it closes its port; open connections last until one side closes.
#[derive(Debug)]
pub(crate) struct Proxy {
    port: u16,
    /// The listening socket, as a type that has `shutdown`.
    listener: TcpStream,
    acceptor: Option<JoinHandle<()>>,
    /// Each direction of each connection holds a clone.
    forwarded_bytes: Arc<AtomicU64>,
}

impl Proxy {
    /// Listens on `port`, or on any if it is 0, and forwards to the port `target`.
    pub(crate) fn start(port: u16, target: u16, round_trip: Delay) -> Result<Self, String> {
        let start = || -> io::Result<Self> {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
            let forwarded = Arc::<AtomicU64>::default();
            Ok(Self {
                forwarded_bytes: forwarded.clone(),
                port: listener.local_addr()?.port(),
                listener: OwnedFd::from(listener.try_clone()?).into(),
                acceptor: Some(delay::spawn("proxy", move |meter| {
                    accept(&listener, target, &round_trip, &forwarded, meter);
                })?),
            })
        };
        start().map_err(|error| format!("cannot start the delaying proxy on port {port}: {error}"))
    }

    /// The bytes that it has received in both directions.
    pub(crate) fn forwarded_bytes(&self) -> u64 {
        self.forwarded_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        // This makes `accept` fail with EINVAL.
        if self.listener.shutdown(Shutdown::Both).is_ok() {
            drop(self.acceptor.take().map(JoinHandle::join));
        }
    }
}

fn accept(
    listener: &TcpListener,
    target: u16,
    round_trip: &Delay,
    forwarded: &Arc<AtomicU64>,
    meter: &mut CpuMeter,
) {
    loop {
        match listener.accept() {
            Ok((client, _))
                if Arc::strong_count(forwarded) <= 2 * limits::PROXY_CONNECTIONS_MAX =>
            {
                // If the member does not listen yet, the client sees its connection closed.
                drop(connect(client, target, round_trip, forwarded));
            }
            Ok(_) => {}
            Err(error) if error.kind() == io::ErrorKind::InvalidInput => return,
            Err(_) => std::thread::sleep(limits::RECONNECT_PAUSE),
        }
        meter.update();
    }
}

fn connect(
    client: TcpStream,
    target: u16,
    round_trip: &Delay,
    forwarded: &Arc<AtomicU64>,
) -> io::Result<()> {
    // On a real network, the handshake takes a round trip before the first byte can leave.
    let established = Instant::now() + round_trip.current();
    let server = TcpStream::connect((Ipv4Addr::LOCALHOST, target))?;
    client.set_nodelay(true).and(server.set_nodelay(true))?;
    for (from, to) in [(client.try_clone()?, server.try_clone()?), (server, client)] {
        let round_trip = round_trip.clone();
        let forwarded = forwarded.clone();
        delay::spawn("proxy", move |meter| {
            // If `to` is gone, the other direction reads that, and passes it on with its delay.
            drop(forward(&from, &to, &round_trip, established, &forwarded, meter));
            drop(to.shutdown(Shutdown::Write));
        })?;
    }
    Ok(())
}

/// The bytes that are on their way, in the order of their arrival.
#[derive(Default)]
struct InFlight {
    /// Each with the time at which it is due. An empty chunk is the end of the stream.
    chunks: VecDeque<(Instant, Vec<u8>)>,
    bytes: usize,
}

impl InFlight {
    fn push(&mut self, due: Instant, chunk: &[u8]) {
        self.bytes += chunk.len();
        self.chunks.push_back((due, chunk.to_vec()));
    }

    fn pop_due(&mut self, now: Instant) -> Option<Vec<u8>> {
        self.chunks.front().filter(|(due, _)| *due <= now)?;
        let (_, chunk) = self.chunks.pop_front()?;
        self.bytes -= chunk.len();
        Some(chunk)
    }

    fn wait(&self, now: Instant) -> Option<Duration> {
        self.chunks.front().map(|(due, _)| due.saturating_duration_since(now))
    }

    fn takes_more(&self) -> bool {
        let has_ended = self.chunks.back().is_some_and(|(_, chunk)| chunk.is_empty());
        !has_ended && self.bytes < limits::PROXY_WINDOW_BYTES
    }
}

/// Copies one direction up to its end. Nothing is read while a write blocks, so a receiver that
/// stops reading stops its sender.
fn forward(
    mut from: &TcpStream,
    mut to: &TcpStream,
    round_trip: &Delay,
    established: Instant,
    forwarded: &AtomicU64,
    meter: &mut CpuMeter,
) -> io::Result<()> {
    let mut in_flight = InFlight::default();
    let mut buffer = vec![0; limits::PROXY_READ_BYTES];
    loop {
        while let Some(chunk) = in_flight.pop_due(Instant::now()) {
            if chunk.is_empty() {
                return Ok(());
            }
            to.write_all(&chunk)?;
        }
        meter.update();
        let timeout = in_flight.wait(Instant::now()).and_then(|wait| Timespec::try_from(wait).ok());
        let mut source = [PollFd::new(from, PollFlags::IN)];
        let watched = &mut source[..usize::from(in_flight.takes_more())];
        match poll(watched, timeout.as_ref()) {
            Ok(0) | Err(rustix::io::Errno::INTR) => continue,
            result => result?,
        };
        let due = Instant::now().max(established) + round_trip.current() / 2;
        // A reset ends the stream, too.
        let length = from.read(&mut buffer).unwrap_or(0);
        forwarded.fetch_add(length as u64, Ordering::Relaxed);
        in_flight.push(due, &buffer[..length]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conditions::delay::Switch;

    /// A proxy, and both ends of a connection through it.
    fn connected(round_trip: Delay) -> (Proxy, TcpStream, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let proxy = Proxy::start(0, listener.local_addr().unwrap().port(), round_trip).unwrap();
        let client = TcpStream::connect((Ipv4Addr::LOCALHOST, proxy.port())).unwrap();
        (proxy, client, listener.accept().unwrap().0)
    }

    fn one_way(mut from: &TcpStream, mut to: &TcpStream) -> Duration {
        let sent = Instant::now();
        from.write_all(b"x").unwrap();
        to.read_exact(&mut [0]).unwrap();
        sent.elapsed()
    }

    #[test]
    fn both_directions_take_half_a_round_trip_and_not_a_timer_tick_more() {
        let half = Duration::from_micros(500);
        let (_proxy, client, server) = connected(Delay::of(half * 2));
        for (from, to) in [(&client, &server), (&server, &client)] {
            // A loaded machine makes most of them late, but none early.
            let fastest = (0..300).map(|_| one_way(from, to)).min().unwrap();
            assert!((half..half * 2).contains(&fastest), "{fastest:?}");
        }
    }

    #[test]
    fn the_delay_waits_for_its_switch_and_the_end_of_a_stream_is_delayed_too() {
        let switch = Switch::default();
        let (_proxy, client, mut server) = connected(switch.delay(Duration::from_millis(400)));
        let fastest = (0..20).map(|_| one_way(&client, &server)).min().unwrap();
        assert!(fastest < Duration::from_millis(200), "{fastest:?}");
        switch.turn_on();
        let closed = Instant::now();
        drop(client);
        assert_eq!(server.read(&mut [0]).unwrap(), 0);
        assert!(closed.elapsed() >= Duration::from_millis(200));
    }

    #[test]
    fn a_long_stream_arrives_whole_without_a_round_trip_for_each_read() {
        let round_trip = Duration::from_secs(1);
        let (proxy, mut client, mut server) = connected(Delay::of(round_trip));
        let block: Vec<u8> = (0..=250).collect();
        let sent = block.repeat(3 * limits::PROXY_WINDOW_BYTES / 2 / block.len());
        let mut received = Vec::new();
        let began = Instant::now();
        let cpu = delay::cpu_time();
        std::thread::scope(|scope| {
            scope.spawn(|| client.write_all(&sent).and(client.shutdown(Shutdown::Write)).unwrap());
            server.read_to_end(&mut received).unwrap();
        });
        assert!(received == sent);
        // It needs two round trips; with one read at a time it would need fifty.
        assert!(began.elapsed() < round_trip * 30, "{:?}", began.elapsed());
        assert!(delay::cpu_time() > cpu);
        // The other direction outlives this one.
        assert!(one_way(&server, &client) >= round_trip / 2);
        assert_eq!(proxy.forwarded_bytes(), sent.len() as u64 + 1);
    }

    #[test]
    fn a_dropped_proxy_frees_its_port_and_keeps_its_connections() {
        let (proxy, client, server) = connected(Delay::of(Duration::ZERO));
        let port = proxy.port();
        drop(proxy);
        let _again = Proxy::start(port, 0, Delay::of(Duration::ZERO)).unwrap();
        let error = Proxy::start(port, 0, Delay::of(Duration::ZERO)).unwrap_err();
        assert!(error.contains(&format!("on port {port}")), "{error}");
        one_way(&client, &server);
    }
}
