//! The locks of code that takes steps. While one is held for a change, nothing is interrupted, so no
//! interruption leaves its value half changed.
//!
//! The crates that take steps let clippy forbid the standard library's locks. These ignore poisoning: a panic
//! in a handler costs its request, and must not cost all later ones.

use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};
use std::sync::{
    Mutex, MutexGuard, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard, TryLockError,
};

use crate::state::STATE;

/// A mutual exclusion lock.
#[derive(Debug, Default)]
pub struct Lock<T>(Mutex<T>);

/// A lock for many readers or one writer.
#[derive(Debug, Default)]
pub struct SharedLock<T>(RwLock<T>);

pub type LockGuard<'a, T> = Guard<MutexGuard<'a, T>>;
pub type ReadGuard<'a, T> = RwLockReadGuard<'a, T>;
pub type WriteGuard<'a, T> = Guard<RwLockWriteGuard<'a, T>>;

/// Suspends interruption until it is dropped. It must not be held across an `await`.
#[derive(Debug)]
pub struct Guard<G> {
    inner: G,
    _suspension: Suspension,
}

/// A count and not a saved state, because guards may be dropped in any order.
#[derive(Debug)]
struct Suspension(PhantomData<*const ()>);

impl Drop for Suspension {
    #[inline]
    fn drop(&mut self) {
        STATE.with(|state| state.locks.set(state.locks.get() - 1));
    }
}

impl<G> Guard<G> {
    #[inline]
    fn of(inner: G) -> Guard<G> {
        STATE.with(|state| state.locks.set(state.locks.get() + 1));
        Guard { inner, _suspension: Suspension(PhantomData) }
    }
}

impl<G: Deref> Deref for Guard<G> {
    type Target = G::Target;

    #[inline]
    fn deref(&self) -> &G::Target {
        &self.inner
    }
}

impl<G: DerefMut> DerefMut for Guard<G> {
    #[inline]
    fn deref_mut(&mut self) -> &mut G::Target {
        &mut self.inner
    }
}

impl<T> Lock<T> {
    pub const fn new(value: T) -> Lock<T> {
        Lock(Mutex::new(value))
    }

    #[inline]
    pub fn lock(&self) -> LockGuard<'_, T> {
        Guard::of(self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// `None` if another thread holds it.
    pub fn try_lock(&self) -> Option<LockGuard<'_, T>> {
        match self.0.try_lock() {
            Ok(inner) => Some(Guard::of(inner)),
            Err(TryLockError::Poisoned(poisoned)) => Some(Guard::of(poisoned.into_inner())),
            Err(TryLockError::WouldBlock) => None,
        }
    }

    pub fn into_inner(self) -> T {
        self.0.into_inner().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T> From<T> for Lock<T> {
    fn from(value: T) -> Lock<T> {
        Lock::new(value)
    }
}

impl<T> SharedLock<T> {
    /// A reader changes nothing, and so may be interrupted.
    #[inline]
    pub fn read(&self) -> ReadGuard<'_, T> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn write(&self) -> WriteGuard<'_, T> {
        Guard::of(self.0.write().unwrap_or_else(PoisonError::into_inner))
    }
}
