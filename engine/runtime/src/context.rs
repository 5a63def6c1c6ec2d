//! The state of one server: its memory budget, caches, metrics and pools.
//!
//! Every thread runs in one [`Context`], and hands it to the threads that it [starts](crate::thread::spawn).
//! A module names its part of the context with a [`ServerLocal`], which holds no value itself. The parts
//! are dropped when the last thread of their server has ended.
//!
//! A thread that was given no context is in the process's, as is the only server of a program.

use std::any::Any;
use std::cell::OnceCell;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, OnceLock};

use mainstay_request::Lock;

use crate::limits::CONTEXT_PARTS;

type Part = Arc<dyn Any + Send + Sync>;

/// A handle of one server's state. The default is a new, empty context.
#[derive(Clone)]
pub struct Context(Arc<[OnceLock<Part>; CONTEXT_PARTS]>);

static PROCESS: LazyLock<Context> = LazyLock::new(Context::default);

thread_local! {
    static CURRENT: OnceCell<Context> = const { OnceCell::new() };
}

impl Default for Context {
    fn default() -> Context {
        Context(Arc::new([const { OnceLock::new() }; CONTEXT_PARTS]))
    }
}

impl Context {
    /// That of the calling thread.
    pub(crate) fn current() -> Context {
        with_current(Context::clone)
    }

    /// Makes this the context of the calling thread, for the rest of its life.
    ///
    /// # Panics
    /// The thread has already used a context.
    pub fn enter(self) {
        assert!(CURRENT.with(|own| own.set(self).is_ok()), "a thread belongs to one server");
    }
}

/// Whether the calling thread's server lives as long as the process.
pub(crate) fn is_of_process() -> bool {
    with_current(|own| Arc::ptr_eq(&own.0, &PROCESS.0))
}

/// The destructor of an older thread-local gets the process's context.
#[inline]
fn with_current<R>(read: impl FnOnce(&Context) -> R) -> R {
    match CURRENT.try_with(|_| ()) {
        Ok(()) => CURRENT.with(|own| read(own.get_or_init(|| PROCESS.clone()))),
        Err(_) => read(&PROCESS),
    }
}

/// Names a value of which each server has its own, as `thread_local!` does for threads.
pub struct ServerLocal<T> {
    index: LazyLock<usize>,
    create: fn() -> T,
}

fn next_index() -> usize {
    static NEXT: AtomicUsize = AtomicUsize::new(0);
    NEXT.fetch_add(1, Ordering::Relaxed)
}

impl<T: Send + Sync + 'static> ServerLocal<T> {
    /// `create` is called when a server first uses the value.
    pub const fn new(create: fn() -> T) -> ServerLocal<T> {
        ServerLocal { index: LazyLock::new(next_index), create }
    }

    #[inline]
    fn part<'a>(&self, context: &'a Context) -> &'a Part {
        context.0[*self.index].get_or_init(|| Arc::new((self.create)()))
    }

    #[inline]
    fn value<'a>(&self, context: &'a Context) -> &'a T {
        self.part(context).downcast_ref().expect("an index belongs to one type")
    }

    /// Calls `read` with the value of the calling thread's server.
    #[inline]
    pub fn with<R>(&'static self, read: impl FnOnce(&T) -> R) -> R {
        with_current(|context| read(self.value(context)))
    }

    /// A handle of that value. All cores share its reference count, so frequent calls use
    /// [`with`](Self::with).
    pub fn get(&'static self) -> Arc<T> {
        let part = with_current(|context| self.part(context).clone());
        part.downcast().expect("an index belongs to one type")
    }
}

impl<T: Send + 'static> ServerLocal<Lock<T>> {
    /// Calls `change` under the lock.
    pub fn locked<R>(&'static self, change: impl FnOnce(&mut T) -> R) -> R {
        self.with(|lock| change(&mut lock.lock()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_shared_by_the_threads_of_one_server_and_ends_with_them() {
        static COUNT: ServerLocal<Lock<usize>> = ServerLocal::new(Lock::default);
        let add = || COUNT.locked(|count| *count += 1);
        for _ in 0..2 {
            let server = std::thread::spawn(move || {
                Context::default().enter();
                add();
                crate::thread::spawn("child", add).unwrap().join().unwrap();
                (COUNT.locked(|count| *count), Arc::downgrade(&COUNT.get()))
            });
            let (count, value) = server.join().unwrap();
            assert_eq!((count, value.strong_count()), (2, 0));
        }
        assert_eq!(COUNT.locked(|count| *count), 0);
    }
}
