//! The thread that accepts the connections of blocked cores.
//!
//! It reads each up to its first request, after the TLS handshake if there is one. It responds to a
//! known probe. Any other connection goes to its core as it is, so its client notices nothing.

use std::collections::VecDeque;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use futures_util::task::AtomicWaker;
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::net::{Listener, SpareListener, Unclaimed};
use mainstay_runtime::standby::{self, Monitor};
use mainstay_runtime::timer::monotonic_ms;
use rustls::ServerConnection;

use super::{First, Probe, only_response};
use crate::limits::{
    LINGER, PROBE_BLOCKED, PROBE_BLOCKED_MAX, PROBE_POLL, PROBE_REQUEST_BYTES, STANDBY_CONNECTIONS,
    STANDBY_RETURNED,
};
use crate::tls::Acceptor;

#[derive(Default)]
struct Standby {
    ports: Vec<Weak<Port>>,
    is_started: bool,
}

static STANDBY: ServerLocal<Lock<Standby>> = ServerLocal::new(Lock::default);

impl Standby {
    /// The thread ends with the last listener of its server.
    fn continues(&mut self) -> bool {
        self.is_started = self.ports.iter().any(|port| port.strong_count() > 0);
        self.is_started
    }
}

/// One core's listener, as the thread sees it.
pub(crate) struct Port {
    listener: SpareListener,
    /// The same for all cores.
    id: usize,
    acceptor: Option<Acceptor>,
    core: Monitor,
    returned: Lock<VecDeque<(Unclaimed, Option<Begun>)>>,
    waker: AtomicWaker,
}

/// A TLS session that the thread has begun, and the plaintext that it has read.
pub(crate) struct Begun {
    pub(crate) session: Box<ServerConnection>,
    pub(crate) input: Vec<u8>,
}

impl Port {
    /// Lets the thread stand in for the calling core until the result is dropped.
    pub(crate) fn new(
        listener: &Listener,
        id: usize,
        acceptor: Option<Acceptor>,
    ) -> Option<Arc<Port>> {
        let listener = listener.spare()?;
        let core = Monitor::current();
        let (returned, waker) = Default::default();
        let port = Arc::new(Port { listener, id, acceptor, core, returned, waker });
        STANDBY.locked(|Standby { ports, .. }| {
            ports.retain(|port| port.strong_count() > 0);
            ports.push(Arc::downgrade(&port));
        });
        Some(port)
    }

    /// The next connection that the thread has left to the core.
    pub(crate) fn poll_returned(&self, context: &Context<'_>) -> Poll<(Unclaimed, Option<Begun>)> {
        self.waker.register(context.waker());
        self.returned.lock().pop_front().map_or(Poll::Pending, Poll::Ready)
    }

    fn is_blocked(&self) -> bool {
        self.core
            .blocked_for()
            .is_some_and(|blocked| (PROBE_BLOCKED..PROBE_BLOCKED_MAX).contains(&blocked))
    }
}

fn blocked_ports() -> Vec<Arc<Port>> {
    STANDBY
        .get()
        .lock()
        .ports
        .iter()
        .filter_map(Weak::upgrade)
        .filter(|port| port.is_blocked())
        .collect()
}

pub(super) fn any_core_is_blocked() -> bool {
    !blocked_ports().is_empty()
}

/// Starts the thread, unless it runs.
pub(super) fn start() {
    if !STANDBY.locked(|own| std::mem::replace(&mut own.is_started, true))
        && let Err(error) = standby::spawn("standby-probes", run)
    {
        tracing::warn!("cannot start the standby thread for /livez: {error}");
    }
}

fn run() {
    let mut open: VecDeque<Connection> = VecDeque::new();
    while STANDBY.locked(Standby::continues) {
        let blocked = blocked_ports();
        let is_idle = blocked.is_empty();
        for port in blocked {
            let room = STANDBY_RETURNED.saturating_sub(port.returned.lock().len());
            let accepted = std::iter::from_fn(|| port.listener.accept());
            let accepted = accepted.take(room.min(STANDBY_CONNECTIONS));
            open.extend(accepted.filter_map(|stream| Connection::new(&port, stream)));
        }
        open = open.into_iter().filter_map(Connection::advance).collect();
        // Clients that send nothing must not keep a probe out.
        open.drain(..open.len().saturating_sub(STANDBY_CONNECTIONS)).for_each(Connection::leave);
        std::thread::sleep(if is_idle && open.is_empty() { PROBE_BLOCKED } else { PROBE_POLL });
    }
}

struct Connection {
    port: Weak<Port>,
    stream: Unclaimed,
    tls: Option<Begun>,
    responded_ms: Option<u64>,
}

impl Connection {
    fn new(port: &Arc<Port>, stream: Unclaimed) -> Option<Connection> {
        let session = port.acceptor.as_ref().map(Acceptor::begin).transpose().ok()?;
        let tls = session.map(|session| Begun { session: Box::new(session), input: Vec::new() });
        Some(Connection { port: Arc::downgrade(port), stream, tls, responded_ms: None })
    }

    /// Does what can be done without waiting. Returns the connection if there is more to do.
    fn advance(mut self) -> Option<Connection> {
        let mut buffer = [0; PROBE_REQUEST_BYTES];
        if let Some(responded_ms) = self.responded_ms {
            // Closing with unread input would reset the connection, and could discard the response.
            let read = unless_blocked(self.stream.socket.read(&mut buffer)).ok()?;
            let is_late = u128::from(monotonic_ms() - responded_ms) > LINGER.as_millis();
            return (read != Some(0) && !is_late).then_some(self);
        }
        let port = self.port.upgrade()?;
        match self.read(&mut buffer).ok()? {
            First::Incomplete if port.is_blocked() => return Some(self),
            First::Get { target, authorization, stream } => {
                let chain = self.tls.as_ref().and_then(|tls| tls.session.peer_certificates());
                let certificate = chain.and_then(<[_]>::first).map_or(&[][..], |leaf| leaf);
                let probe = Probe::new(port.id, &target, &authorization, certificate);
                if let Some(body) = probe.last_response() {
                    self.respond(&only_response(stream, &body)).ok()?;
                    return Some(self);
                }
            }
            First::Incomplete | First::Other => {}
        }
        self.leave();
        None
    }

    /// Plaintext stays in the socket.
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<First> {
        let socket = &mut self.stream.socket;
        let Some(Begun { session, input }) = self.tls.as_mut() else {
            return Ok(match unless_blocked(socket.peek(buffer))? {
                Some(length) if length == 0 || length == buffer.len() => First::Other,
                length => First::of(&buffer[..length.unwrap_or(0)]),
            });
        };
        let read = unless_blocked(session.read_tls(socket))?;
        let processed = session.process_new_packets();
        flush(session, socket)?;
        if let Err(error) = processed {
            let peer = socket.peer_addr()?.to_string();
            tracing::warn!(peer, %error, "TLS handshake failed");
            return Err(io::Error::other(error));
        }
        // This fails when the plaintext is used up.
        let _no_more = session.reader().read_to_end(input);
        Ok(match First::of(input) {
            First::Incomplete if read == Some(0) || input.len() >= buffer.len() => First::Other,
            first => first,
        })
    }

    /// A new connection's socket has room for the response.
    fn respond(&mut self, response: &[u8]) -> io::Result<()> {
        let socket = &mut self.stream.socket;
        match self.tls.as_mut() {
            None => socket.write_all(response)?,
            Some(Begun { session, .. }) => {
                session.writer().write_all(response)?;
                session.send_close_notify();
                flush(session, socket)?;
            }
        }
        self.responded_ms = Some(monotonic_ms());
        socket.shutdown(Shutdown::Write)
    }

    /// Leaves the connection to its core, unless it has had its response.
    fn leave(self) {
        if let (Some(port), None) = (self.port.upgrade(), self.responded_ms) {
            port.returned.lock().push_back((self.stream, self.tls));
            port.waker.wake();
        }
    }
}

fn flush(session: &mut ServerConnection, socket: &mut TcpStream) -> io::Result<()> {
    while session.wants_write() && unless_blocked(session.write_tls(socket))?.is_some() {}
    Ok(())
}

fn unless_blocked(result: io::Result<usize>) -> io::Result<Option<usize>> {
    match result {
        Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {
            Ok(None)
        }
        result => result.map(Some),
    }
}
