//! Resolves host names with the system resolver, on threads of its own.
//!
//! A lookup cannot be cancelled and hangs for many seconds if the DNS server is silent. So lookups
//! share no thread with other work, and concurrent lookups of one name share a single call.

use std::collections::HashMap;
use std::ffi::CStr;
use std::io;
use std::net::{IpAddr, SocketAddr, ToSocketAddrs};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};

use futures_channel::oneshot;

use crate::limits::{DNS_NAMES, DNS_THREADS};
use crate::thread::Pool;

type Resolved = Result<Vec<SocketAddr>, Arc<io::Error>>;
type Waiters = HashMap<String, Vec<oneshot::Sender<Resolved>>>;

struct Resolver {
    pool: Arc<Pool>,
    resolve: fn(&str) -> io::Result<Vec<SocketAddr>>,
    /// The lookups in progress, by name.
    waiters: Mutex<Waiters>,
}

impl Resolver {
    fn new(resolve: fn(&str) -> io::Result<Vec<SocketAddr>>) -> Arc<Resolver> {
        Arc::new(Resolver {
            pool: Pool::new("dns", DNS_THREADS),
            resolve,
            waiters: Mutex::default(),
        })
    }

    fn lock(&self) -> MutexGuard<'_, Waiters> {
        self.waiters.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn look_up(self: &Arc<Self>, host: &str) -> io::Result<Vec<SocketAddr>> {
        let (sender, receiver) = oneshot::channel();
        if self.add_waiter(host, sender)? {
            let resolver = Arc::clone(self);
            let host = host.to_owned();
            self.pool.submit(Box::new(move || resolver.resolve_for_waiters(&host)));
        }
        let resolved = receiver.await.expect("every waiter gets a result");
        resolved.map_err(|error| io::Error::new(error.kind(), error))
    }

    /// Returns whether a lookup must be started.
    fn add_waiter(&self, host: &str, waiter: oneshot::Sender<Resolved>) -> io::Result<bool> {
        let mut all = self.lock();
        if let Some(waiters) = all.get_mut(host) {
            if waiters.len() == waiters.capacity() {
                waiters.retain(|waiter| !waiter.is_canceled());
            }
            waiters.push(waiter);
            return Ok(false);
        }
        if all.len() >= DNS_NAMES {
            return Err(io::Error::other("too many DNS lookups are in progress"));
        }
        all.insert(host.to_owned(), vec![waiter]);
        Ok(true)
    }

    fn resolve_for_waiters(&self, host: &str) {
        {
            // Skip a lookup whose callers all timed out while it was queued.
            let mut all = self.lock();
            if all[host].iter().all(oneshot::Sender::is_canceled) {
                all.remove(host);
                return;
            }
        }
        let resolved = (self.resolve)(host).map_err(Arc::new);
        let waiters = self.lock().remove(host);
        waiters.into_iter().flatten().for_each(|waiter| drop(waiter.send(resolved.clone())));
    }
}

/// The addresses of a host, which is a name or an IP address.
pub async fn look_up(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    static SYSTEM: LazyLock<Arc<Resolver>> =
        LazyLock::new(|| Resolver::new(|host| (host, 0).to_socket_addrs().map(Iterator::collect)));
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, port)]);
    }
    let mut addresses = SYSTEM.look_up(host).await?;
    addresses.iter_mut().for_each(|address| address.set_port(port));
    Ok(addresses)
}

/// The name in an address's reverse DNS record or in the hosts file, if it has one.
pub async fn look_up_name(address: IpAddr) -> Option<String> {
    static POOL: LazyLock<Arc<Pool>> = LazyLock::new(|| Pool::new("dns-reverse", DNS_THREADS));
    let (sender, receiver) = oneshot::channel();
    POOL.submit(Box::new(move || {
        // Callers time out, which bounds the lookups that are left to do.
        if !sender.is_canceled() {
            let _abandoned = sender.send(name_of(address));
        }
    }));
    receiver.await.ok().flatten()
}

#[allow(unsafe_code)] // getnameinfo has no safe wrapper among the dependencies
fn name_of(address: IpAddr) -> Option<String> {
    let address = socket2::SockAddr::from(SocketAddr::new(address, 0));
    let mut name = [0_u8; libc::NI_MAXHOST as usize];
    // SAFETY: the address and the buffer are valid for the lengths given, and no service is requested.
    let status = unsafe {
        libc::getnameinfo(
            address.as_ptr().cast(),
            address.len(),
            name.as_mut_ptr().cast(),
            libc::NI_MAXHOST,
            std::ptr::null_mut(),
            0,
            libc::NI_NAMEREQD,
        )
    };
    let name = CStr::from_bytes_until_nul(&name).ok().filter(|_| status == 0)?;
    name.to_str().ok().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures_util::future::join_all;

    use super::*;
    use crate::{blocking, run_standalone};

    #[test]
    fn hanging_lookups_share_a_thread_and_delay_nothing_else() {
        static SERVER: Mutex<()> = Mutex::new(());
        static CALLS: AtomicUsize = AtomicUsize::new(0);
        let resolver = Resolver::new(|host| match host {
            "silent" => {
                CALLS.fetch_add(1, Ordering::SeqCst);
                drop(SERVER.lock());
                Err(io::ErrorKind::TimedOut.into())
            }
            _ => Ok(vec![SocketAddr::from(([127, 0, 0, 1], 0))]),
        });
        #[expect(clippy::await_holding_lock, reason = "the lock keeps the DNS server silent")]
        let test = move || async move {
            let silence = SERVER.lock().unwrap();
            let lookup = |_| Box::pin(resolver.look_up("silent"));
            let mut hanging: Vec<_> = (0..2 * DNS_THREADS).map(lookup).collect();
            for lookup in &mut hanging {
                assert!(futures_util::poll!(lookup).is_pending());
            }
            assert_eq!(resolver.look_up("local").await.unwrap().len(), 1);
            assert_eq!(blocking(|| 7).await, 7);
            drop(silence);
            for result in join_all(hanging).await {
                assert_eq!(result.unwrap_err().kind(), io::ErrorKind::TimedOut);
            }
            assert_eq!(CALLS.load(Ordering::SeqCst), 1);
        };
        run_standalone(test).unwrap();
    }
}
