//! Whom held memory is charged to.
//!
//! Each connection has an [`Account`], which its requests carry. Accounts add up by
//! [`User`] across all cores: at first the client's address, and then whom the server has
//! authenticated.

use std::collections::HashMap;
use std::future::poll_fn;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::task::Poll;

use futures_util::FutureExt as _;
use futures_util::future::LocalBoxFuture;
use mainstay_request::Lock;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;
use mainstay_runtime::watchdog::{self, Activity};

use super::{Pressure, Requester, Standing};
use crate::limits;
use crate::request::{self, RequestScope};

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum Name {
    /// A client that is not authenticated. `None` is a Unix socket.
    Address {
        listener: usize,
        ip: Option<IpAddr>,
    },
    Authenticated(Box<str>),
}

/// The connections of one name.
#[derive(Debug)]
pub(super) struct User {
    name: Name,
    pub(super) bytes: AtomicUsize,
    /// The part of them that its requests have reserved for their work.
    pub(super) working_bytes: AtomicUsize,
    /// The part of them that is in the [rooms](request::Room) of requests.
    pub(super) admitted_bytes: AtomicUsize,
}

#[derive(Default)]
struct Users {
    by_name: HashMap<Name, Arc<User>>,
    /// The size at which users without connections are removed.
    sweep_at: usize,
    /// The most that one user held at the last search, and when that expires.
    largest: (usize, u64),
}

static USERS: ServerLocal<Lock<Users>> = ServerLocal::new(Lock::default);

impl User {
    fn named(name: Name) -> Arc<User> {
        let users = USERS.get();
        let mut users = users.lock();
        if users.by_name.len() >= users.sweep_at {
            users.by_name.retain(|_, user| Arc::strong_count(user) > 1);
            users.sweep_at = 2 * users.by_name.len() + 1;
        }
        let new = |name: &Name| {
            let [bytes, working_bytes, admitted_bytes] = Default::default();
            Arc::new(User { name: name.clone(), bytes, working_bytes, admitted_bytes })
        };
        users.by_name.entry(name).or_insert_with_key(new).clone()
    }

    fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    pub(super) fn standing(&self, has_reserve: bool, budget: usize) -> Standing {
        let is_heavy = self.bytes() >= budget / limits::HEAVY_USER_SHARE;
        if is_heavy && 2 * self.bytes() >= largest_bytes() {
            Standing::Largest
        } else if !is_heavy && has_reserve {
            Standing::Reserved
        } else {
            Standing::Ordinary
        }
    }

    pub(super) fn is_authenticated(&self) -> bool {
        matches!(self.name, Name::Authenticated(_))
    }

    fn describe(&self) -> String {
        match &self.name {
            Name::Address { ip: Some(ip), .. } => ip.to_string(),
            Name::Address { ip: None, .. } => "unix".to_owned(),
            Name::Authenticated(name) => (**name).to_owned(),
        }
    }
}

/// The most that one user holds, as of a moment ago.
fn largest_bytes() -> usize {
    let users = USERS.get();
    let mut users = users.lock();
    let now_ms = timer::monotonic_ms();
    if now_ms >= users.largest.1 {
        let bytes = users.by_name.values().map(|user| user.bytes()).max().unwrap_or(0);
        users.largest = (bytes, now_ms + limits::LARGEST_USER_MS);
    }
    users.largest.0
}

/// What one connection holds.
#[derive(Debug)]
pub(crate) struct Account {
    user: Lock<Arc<User>>,
    bytes: AtomicUsize,
    /// What the user is charged: `bytes` rounded up, so that small requests leave it alone.
    charged: AtomicUsize,
    /// The user may use the reserve, as may a client that is yet to authenticate.
    has_reserve: AtomicBool,
    /// It was opened while clients were being refused.
    is_late: bool,
    /// It is late and its user holds too much, so it is closed soon.
    is_dismissed: AtomicBool,
}

/// Calls `read` with the account of the connection that is being served, if any.
pub(super) fn with_current<T>(read: impl FnOnce(&Arc<Account>) -> T) -> Option<T> {
    request::with_current(|request| request.whole().account.as_ref().map(read)).flatten()
}

impl Account {
    pub(crate) fn new(name: Name) -> Arc<Account> {
        Arc::new(Account {
            user: Lock::new(User::named(name)),
            bytes: AtomicUsize::new(0),
            charged: AtomicUsize::new(0),
            has_reserve: AtomicBool::new(true),
            is_late: super::is_over(|| Standing::Largest),
            is_dismissed: AtomicBool::new(false),
        })
    }

    /// Runs `work` with this account as the current one.
    pub(crate) fn enter<T>(self: &Arc<Account>, work: impl FnOnce() -> T) -> T {
        RequestScope::of_account(Some(self.clone())).enter(work)
    }

    /// Runs the connection's task, which must not panic, until it ends or is dismissed.
    pub(crate) async fn serve(self: Arc<Account>, mut connection: Pin<&mut impl Future>) {
        let scope = RequestScope::of_account(Some(self.clone()));
        let mut grace: Option<LocalBoxFuture<'static, ()>> = None;
        let describe = || Activity { user: self.user().describe(), ..Activity::default() };
        poll_fn(|context| {
            let poll = || scope.enter(|| connection.as_mut().poll(context));
            if watchdog::attribute(poll, describe).is_ready() {
                return Poll::Ready(());
            }
            if !self.is_dismissed.load(Ordering::Relaxed) {
                return Poll::Pending;
            }
            let begin = || timer::sleep(limits::DISMISSED_GRACE).boxed_local();
            std::task::ready!(grace.get_or_insert_with(begin).poll_unpin(context));
            grace = None;
            self.is_dismissed.store(false, Ordering::Relaxed);
            if scope.enter(super::pressure) == Pressure::Over {
                Poll::Ready(())
            } else {
                Poll::Pending
            }
        })
        .await;
    }

    pub(super) fn user(&self) -> Arc<User> {
        self.user.lock().clone()
    }

    /// Replaces a share of `before` bytes by one of `after`.
    pub(super) fn change(&self, before: usize, after: usize) {
        let piece = limits::ACCOUNT_PIECE_BYTES;
        let bytes =
            self.bytes.fetch_add(after.wrapping_sub(before), Ordering::Relaxed) - before + after;
        let charged = self.charged.load(Ordering::Relaxed);
        if bytes > charged || charged - bytes >= 2 * piece {
            let rounded = bytes.next_multiple_of(piece);
            let user = self.user.lock();
            let charged = self.charged.swap(rounded, Ordering::Relaxed);
            user.bytes.fetch_add(rounded.wrapping_sub(charged), Ordering::Relaxed);
        }
    }

    /// The user of the connection's latest request.
    pub(crate) fn requester(&self) -> Requester {
        Requester { user: Some(self.user()), has_reserve: self.has_reserve.load(Ordering::Relaxed) }
    }

    fn identify(&self, name: &str, has_reserve: bool) -> Requester {
        self.has_reserve.store(has_reserve, Ordering::Relaxed);
        let mut user = self.user.lock();
        if !matches!(&user.name, Name::Authenticated(known) if **known == *name) {
            let charged = self.charged.load(Ordering::Relaxed);
            user.bytes.fetch_sub(charged, Ordering::Relaxed);
            *user = User::named(Name::Authenticated(name.into()));
            user.bytes.fetch_add(charged, Ordering::Relaxed);
        }
        Requester { user: Some(user.clone()), has_reserve }
    }
}

impl Drop for Account {
    fn drop(&mut self) {
        self.user.lock().bytes.fetch_sub(*self.charged.get_mut(), Ordering::Relaxed);
    }
}

/// Charges the current request and its connection to `name` from now on, and returns the pressure on
/// that user.
pub fn identify(name: &str, has_reserve: bool) -> Pressure {
    request::with_current(|request| {
        let requester = request.account.as_ref()?.identify(name, has_reserve);
        request.requester.set(requester).ok()
    });
    let pressure = super::pressure();
    if pressure == Pressure::Over {
        with_current(|account| account.is_dismissed.store(account.is_late, Ordering::Relaxed));
    }
    pressure
}

/// Whether the connection that is being served is about to be closed.
pub(crate) fn is_dismissed() -> bool {
    with_current(|account| account.is_dismissed.load(Ordering::Relaxed)).unwrap_or(false)
}

/// Whether the connection that is being served is charged to a user, and not to its address.
pub(crate) fn is_identified() -> bool {
    with_current(|account| account.user().is_authenticated()).unwrap_or(false)
}

/// The user of the connection that is being served, for log lines.
pub(crate) fn current_user() -> String {
    with_current(|account| account.user().describe()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client_memory::{Charge, ReservedBytes};

    #[test]
    fn connections_add_up_by_user_and_shared_bytes_count_once() {
        let piece = limits::ACCOUNT_PIECE_BYTES;
        let address = Name::Address { listener: 1, ip: None };
        let user = || User::named(Name::Authenticated("adds up".into())).bytes();
        let event = vec![0; 100 * piece];
        let open = || {
            let account = Account::new(address.clone());
            let mut reserved = account.enter(ReservedBytes::connection);
            reserved.set(piece + 1);
            assert_eq!(User::named(address.clone()).bytes(), 2 * piece);
            account.identify("adds up", false);
            (reserved, account.enter(|| Charge::of(&event[piece..], event.len())))
        };
        let first = open();
        let second = open();
        assert_eq!((user(), User::named(address.clone()).bytes()), (104 * piece, 0));
        assert!(first.1.is_first() && !second.1.is_first());
        drop(first);
        assert_eq!(user(), 102 * piece);
        drop(second);
        assert_eq!(user(), 0);
    }
}
