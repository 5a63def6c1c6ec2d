//! Lets another task hand the next bytes of an idle response directly to its HTTP/2 connection.
//!
//! Waking a response and polling its body touches dozens of cache lines, which are cold when
//! thousands of watches get the same event. An outlet is only a shortcut: while it is closed, the
//! sender wakes the body instead. It never opens on HTTP/1.1, or if the body is wrapped in another.

use std::cell::{Cell, OnceCell, RefCell};
use std::rc::Rc;
use std::task::Waker;

use bytes::Bytes;

use crate::http2::StreamKey;

/// The bytes that were handed to one connection, in order.
#[derive(Debug)]
pub(crate) struct Handed {
    chunks: RefCell<Vec<(StreamKey, Bytes)>>,
    /// The connection takes the chunks before it polls any body again.
    waker: Waker,
}

impl Handed {
    pub(crate) fn new(waker: Waker) -> Rc<Handed> {
        Rc::new(Handed { chunks: RefCell::default(), waker })
    }

    /// Exchanges the chunks with `other`.
    pub(crate) fn swap(&self, other: &mut Vec<(StreamKey, Bytes)>) {
        std::mem::swap(&mut *self.chunks.borrow_mut(), other);
    }
}

/// A handle on one response: see [`BoxedBody::with_outlet`](crate::BoxedBody::with_outlet).
#[derive(Debug, Clone, Default)]
pub struct Outlet(Rc<State>);

#[derive(Debug, Default)]
struct State {
    /// The bytes after which it closes. Zero unless the body's last poll was pending.
    room_bytes: Cell<usize>,
    is_paused: Cell<bool>,
    stream: OnceCell<(Rc<Handed>, StreamKey)>,
}

impl Outlet {
    /// Whether bytes may be [sent](Outlet::send) now.
    #[inline]
    pub fn is_open(&self) -> bool {
        self.0.room_bytes.get() > 0 && !self.0.is_paused.get()
    }

    /// Keeps it closed while the body waits for something that later bytes must not overtake.
    #[inline]
    pub fn set_paused(&self, is_paused: bool) {
        self.0.is_paused.set(is_paused);
    }

    /// Sends `bytes` after everything that the body has yielded, and before what it yields next.
    /// The caller is not the connection's task, and has not yielded since it found the outlet open.
    /// It counts the bytes as sent.
    #[inline]
    pub fn send(&self, bytes: Bytes) {
        let (handed, key) = self.0.stream.get().expect("an outlet that was open has a stream");
        self.set_room(self.0.room_bytes.get().saturating_sub(bytes.len()));
        let mut chunks = handed.chunks.borrow_mut();
        if chunks.is_empty() {
            handed.waker.wake_by_ref();
        }
        chunks.push((*key, bytes));
    }

    pub(crate) fn connect(&self, handed: &Rc<Handed>, key: StreamKey) {
        self.0.stream.set((handed.clone(), key)).expect("an outlet belongs to one response");
    }

    #[inline]
    pub(crate) fn set_room(&self, bytes: usize) {
        self.0.room_bytes.set(bytes);
    }
}
