//! A TCP proxy in front of every member's peer port. It identifies the dialing member by the
//! socket's owner, independently of the protocol, so each direction between two members can be
//! blocked, delayed, throttled or broken.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep_until};

/// Bytes read at once.
const PIECE_BYTES: usize = 64 << 10;

/// Pieces that a delayed link carries at the same time.
const PIECES_IN_FLIGHT: usize = 1024;

/// The state of all links. A link is one direction between two members, whoever dialed.
#[derive(Debug, Clone, Default)]
pub(crate) struct Links {
    cut: BTreeSet<(usize, usize)>,
    delays: BTreeMap<(usize, usize), Duration>,
    /// The bytes that each connection carries before it stalls.
    limits: BTreeMap<(usize, usize), usize>,
    /// The bytes a second of each connection, and the count of all that they have carried.
    rates: BTreeMap<(usize, usize), (usize, Arc<AtomicUsize>)>,
    /// Members that accept no connection, and can still dial.
    undialable: BTreeSet<usize>,
    /// How often the connections between two members were broken.
    breaks: BTreeMap<(usize, usize), u64>,
}

impl Links {
    pub(crate) fn cut(&mut self, from: usize, to: usize) {
        self.cut.insert((from, to));
    }

    pub(crate) fn delay(&mut self, from: usize, to: usize, delay: Duration) {
        self.delays.insert((from, to), delay);
    }

    pub(crate) fn stall_after(&mut self, from: usize, to: usize, bytes: usize) {
        self.limits.insert((from, to), bytes);
    }

    pub(crate) fn throttle(&mut self, link: (usize, usize), rate: usize, count: Arc<AtomicUsize>) {
        self.rates.insert(link, (rate, count));
    }

    pub(crate) fn refuse_dials(&mut self, to: usize) {
        self.undialable.insert(to);
    }

    pub(crate) fn break_connections(&mut self, one: usize, other: usize) {
        *self.breaks.entry(pair(one, other)).or_default() += 1;
    }

    /// Nothing is cut and nothing slow.
    pub(crate) fn heal(&mut self) {
        self.cut.clear();
        self.delays.clear();
        self.limits.clear();
        self.rates.clear();
        self.undialable.clear();
    }

    /// Whether a connection that has `carried` these bytes over a link may go on.
    fn is_open(&self, link: (usize, usize), carried: usize) -> bool {
        !self.cut.contains(&link) && self.limits.get(&link).is_none_or(|limit| carried < *limit)
    }

    fn breaks(&self, one: usize, other: usize) -> u64 {
        self.breaks.get(&pair(one, other)).copied().unwrap_or_default()
    }
}

fn pair(one: usize, other: usize) -> (usize, usize) {
    (one.min(other), one.max(other))
}

/// The proxies of a cluster, on a thread of their own.
pub struct Proxy {
    addresses: Vec<String>,
    links: watch::Sender<Links>,
    /// Which process each member is.
    processes: Arc<Mutex<BTreeMap<u32, usize>>>,
    _end: oneshot::Sender<()>,
}

impl Proxy {
    /// One in front of each of these addresses (`127.0.0.1:PORT`), which need not listen yet.
    pub(crate) fn start(targets: Vec<String>) -> Proxy {
        let (links, link_updates) = watch::channel(Links::default());
        let processes = Arc::new(Mutex::new(BTreeMap::new()));
        let (end, ended) = oneshot::channel();
        let listeners: Vec<std::net::TcpListener> = targets
            .iter()
            .map(|_| {
                let port = crate::cluster::free_port();
                std::net::TcpListener::bind(("127.0.0.1", port)).expect("a free port")
            })
            .collect();
        let addresses = listeners
            .iter()
            .map(|listener| listener.local_addr().expect("bound").to_string())
            .collect();
        let known = processes.clone();
        let serve = async move {
            for (member, (listener, target)) in listeners.into_iter().zip(targets).enumerate() {
                let end =
                    End { member, target, links: link_updates.clone(), processes: known.clone() };
                tokio::spawn(end.serve(listener));
            }
            // The sender is dropped with the proxy.
            let _dropped = ended.await;
        };
        std::thread::spawn(move || crate::grpc::block_on(serve));
        Proxy { addresses, links, processes, _end: end }
    }

    /// Where the members are found through it.
    pub(crate) fn addresses(&self) -> &[String] {
        &self.addresses
    }

    /// Registers a member's current process.
    pub(crate) fn runs(&self, member: usize, process: u32) {
        let mut processes = self.processes.lock().expect("no panic while held");
        processes.retain(|_, of| *of != member);
        processes.insert(process, member);
    }

    /// Changes what links do, for connections that are open, too.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Links)) {
        self.links.send_modify(change);
    }
}

/// The proxy in front of one member.
#[derive(Clone)]
struct End {
    member: usize,
    target: String,
    links: watch::Receiver<Links>,
    processes: Arc<Mutex<BTreeMap<u32, usize>>>,
}

impl End {
    async fn serve(self, listener: std::net::TcpListener) {
        listener.set_nonblocking(true).expect("a socket");
        let listener = TcpListener::from_std(listener).expect("a socket");
        while let Ok((stream, dialer)) = listener.accept().await {
            let end = self.clone();
            tokio::spawn(async move { end.connect(stream, dialer).await });
        }
    }

    /// Connects a dialer to the member. Connections from unknown processes are dropped.
    async fn connect(self, stream: TcpStream, dialer: SocketAddr) -> Option<()> {
        if self.links.borrow().undialable.contains(&self.member) {
            return None;
        }
        let processes = self.processes.lock().expect("no panic while held").clone();
        let socket = socket_of(dialer)?;
        let from = processes.iter().find(|(process, _)| owns(**process, socket));
        let from = *from?.1;
        let target = TcpStream::connect(&self.target).await.ok()?;
        stream.set_nodelay(true).ok()?;
        target.set_nodelay(true).ok()?;
        let (from_dialer, to_dialer) = stream.into_split();
        let (from_member, to_member) = target.into_split();
        let mut links = self.links.clone();
        let breaks = links.borrow_and_update().breaks(from, self.member);
        let there = pump((from, self.member), from_dialer, to_member, self.links.clone());
        let back = pump((self.member, from), from_member, to_dialer, self.links.clone());
        let broken = async move {
            let broken = links.wait_for(|links| links.breaks(from, self.member) != breaks).await;
            broken.is_ok()
        };
        tokio::select! {
            _both_ended = async { tokio::join!(there, back) } => {}
            _broken = broken => {}
        }
        Some(())
    }
}

/// Carries bytes one way until there are no more.
async fn pump(
    link: (usize, usize),
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut links: watch::Receiver<Links>,
) -> Option<()> {
    let (sender, mut in_flight) = mpsc::channel(PIECES_IN_FLIGHT);
    let reading = async {
        let mut piece = vec![0; PIECE_BYTES];
        let mut carried = 0;
        loop {
            // Treat a reset like an end of stream, which a cut holds back too.
            let most = links.borrow().rates.get(&link).map_or(PIECE_BYTES, |(rate, _)| rate / 50);
            let length = from.read(&mut piece[..most.min(PIECE_BYTES)]).await.unwrap_or(0);
            let throttle = links.borrow().rates.get(&link).cloned();
            if let Some((rate, count)) = throttle {
                count.fetch_add(length, Ordering::Relaxed);
                tokio::time::sleep(Duration::from_secs_f64(length as f64 / rate as f64)).await;
            }
            let delay = {
                let links = links.wait_for(|links| links.is_open(link, carried)).await.ok()?;
                links.delays.get(&link).copied().unwrap_or_default()
            };
            carried += length;
            let (written, is_written) = oneshot::channel::<()>();
            sender.send((Instant::now() + delay, piece[..length].to_vec(), written)).await.ok()?;
            // Without a delay nothing is in flight, so a receiver that stalls holds up the sender.
            if delay.is_zero() || length == 0 {
                let _dropped = is_written.await;
            }
        }
    };
    let writing = async {
        loop {
            let (due, piece, _written) = in_flight.recv().await?;
            if due > Instant::now() {
                sleep_until(due).await;
            }
            if piece.is_empty() {
                return to.shutdown().await.ok();
            }
            to.write_all(&piece).await.ok()?;
        }
    };
    tokio::select! {
        ended = reading => ended,
        ended = writing => ended,
    }
}

/// Whether a process has this socket open.
fn owns(process: u32, socket: u64) -> bool {
    let expected = format!("socket:[{socket}]");
    let Ok(entries) = std::fs::read_dir(format!("/proc/{process}/fd")) else { return false };
    entries.flatten().any(|entry| {
        std::fs::read_link(entry.path()).is_ok_and(|link| link.as_os_str() == expected.as_str())
    })
}

/// The kernel's number of the socket with this local address.
fn socket_of(address: SocketAddr) -> Option<u64> {
    const LOCAL_ADDRESS: usize = 1;
    const NUMBER: usize = 9;
    let SocketAddr::V4(address) = address else { return None };
    let host = u32::from_ne_bytes(address.ip().octets());
    let expected = format!("{host:08X}:{:04X}", address.port());
    // The table can skip a row while other sockets change. A closed socket has the number 0.
    (0..5).find_map(|_| {
        let table = std::fs::read_to_string("/proc/net/tcp").ok()?;
        let column = |line: &str, at| line.split_whitespace().nth(at).map(str::to_owned);
        table
            .lines()
            .filter(|line| column(line, LOCAL_ADDRESS).as_ref() == Some(&expected))
            .filter_map(|line| column(line, NUMBER)?.parse::<u64>().ok())
            .find(|number| *number != 0)
    })
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};

    use super::*;

    /// Two members that are both this very process: 0 dials 1.
    fn pair_over(proxy: &Proxy, listener: &std::net::TcpListener) -> [std::net::TcpStream; 2] {
        proxy.runs(0, std::process::id());
        let dialed = std::net::TcpStream::connect(&proxy.addresses()[1]).expect("it listens");
        let (accepted, _) = listener.accept().expect("joined");
        for stream in [&dialed, &accepted] {
            stream.set_read_timeout(Some(Duration::from_secs(20))).expect("a socket");
        }
        [dialed, accepted]
    }

    fn arrives(from: &mut std::net::TcpStream, to: &mut std::net::TcpStream) -> bool {
        from.write_all(b"x").expect("open");
        to.read_exact(&mut [0]).is_ok()
    }

    #[test]
    fn directions_are_cut_separately_and_held_data_arrives() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        let target = listener.local_addr().expect("bound").to_string();
        let proxy = Proxy::start(vec!["127.0.0.1:1".to_owned(), target]);
        let [mut zero, mut one] = pair_over(&proxy, &listener);
        assert!(arrives(&mut zero, &mut one) && arrives(&mut one, &mut zero));

        proxy.change(|links| links.cut(0, 1));
        one.set_read_timeout(Some(Duration::from_millis(200))).expect("a socket");
        assert!(!arrives(&mut zero, &mut one), "cut");
        one.set_read_timeout(Some(Duration::from_secs(20))).expect("a socket");
        assert!(arrives(&mut one, &mut zero), "the other way is whole");
        proxy.change(Links::heal);
        one.read_exact(&mut [0]).expect("late, but it arrives");

        proxy.change(|links| links.break_connections(1, 0));
        assert_eq!(one.read(&mut [0]).ok(), Some(0), "broken");
    }

    #[test]
    fn unknown_dialers_are_dropped() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        let proxy = Proxy::start(vec![listener.local_addr().expect("bound").to_string()]);
        let mut dialed = std::net::TcpStream::connect(&proxy.addresses()[0]).expect("it listens");
        assert_eq!(dialed.read(&mut [0]).ok(), Some(0), "dropped");
    }
}
