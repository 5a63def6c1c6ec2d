//! What has been computed from an object. All clones share it, and a change discards it, so work on
//! a part of a document that did not change is not repeated.

use std::any::Any;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

use super::Map;
use super::members::Members;
use crate::Value;

#[derive(Default)]
pub(super) struct Memo {
    /// See [`Map::mark`].
    mark: AtomicU32,
    /// A packed [`Extent`], or 0.
    extent: AtomicU32,
    /// Boxed, because few objects have it.
    rare: OnceLock<Box<Rare>>,
}

#[derive(Default)]
struct Rare {
    json: OnceLock<Box<[u8]>>,
    derived: OnceLock<Box<dyn Derived>>,
}

/// A value that [`Map::derived`] can hold.
pub trait Derived: Any + Send + Sync + UnwindSafe + RefUnwindSafe {}

impl<T: Any + Send + Sync + UnwindSafe + RefUnwindSafe> Derived for T {}

impl Memo {
    #[inline]
    pub(super) fn clear(&mut self) {
        *self.mark.get_mut() = 0;
        *self.extent.get_mut() = 0;
        if self.rare.get_mut().is_some() {
            self.rare = OnceLock::new();
        }
    }
}

/// The size of a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Extent {
    /// The number of values, itself included. Every [`Extent::TEXT_BYTES`] of a string count as one more.
    pub values: usize,
    /// The levels of objects and lists.
    pub depth: usize,
}

impl Extent {
    pub(crate) const TEXT_BYTES: usize = 256;

    fn pack(self) -> u32 {
        match (u16::try_from(self.values), u16::try_from(self.depth)) {
            (Ok(values), Ok(depth)) => u32::from(values) << 16 | u32::from(depth),
            _ => 0,
        }
    }

    fn unpack(packed: u32) -> Option<Extent> {
        (packed != 0)
            .then_some(Extent { values: packed as usize >> 16, depth: packed as usize & 0xffff })
    }

    /// The extent of an object or list with these values.
    #[inline(never)]
    fn around<'a>(values: impl Iterator<Item = &'a Value>, limit: usize) -> Option<Extent> {
        let mut whole = Extent { values: 1, depth: 1 };
        for value in values {
            let part = value.extent(limit.checked_sub(whole.values)?)?;
            whole = Extent {
                values: whole.values + part.values,
                depth: whole.depth.max(part.depth + 1),
            };
        }
        Some(whole)
    }
}

impl Value {
    /// The size, or `None` if there are more than `limit` values. Looks at no more than that many.
    #[inline(always)]
    pub fn extent(&self, limit: usize) -> Option<Extent> {
        let extent = match self {
            Value::Object(map) => map.extent(limit)?,
            Value::Array(list) => Extent::around(list.iter(), limit)?,
            Value::String(text) => Extent { values: 1 + text.len() / Extent::TEXT_BYTES, depth: 0 },
            _ => Extent { values: 1, depth: 0 },
        };
        (extent.values <= limit).then_some(extent)
    }
}

impl Map {
    #[inline]
    fn memo(&self) -> Option<&Memo> {
        self.0.as_deref().map(|shared| &shared.memo)
    }

    /// See [`Value::extent`].
    #[inline]
    pub fn extent(&self, limit: usize) -> Option<Extent> {
        let slot = self.memo().map(|memo| &memo.extent);
        let extent = match slot.and_then(|slot| Extent::unpack(slot.load(Relaxed))) {
            Some(known) => known,
            None => {
                let extent = match self.members() {
                    Some(Members::Few(few)) => {
                        Extent::around(few.list.iter().map(|(_, value)| value), limit)?
                    }
                    _ => Extent::around(self.values(), limit)?,
                };
                slot.inspect(|slot| slot.store(extent.pack(), Relaxed));
                extent
            }
        };
        (extent.values <= limit).then_some(extent)
    }

    /// The last value of [`set_mark`](Map::set_mark), or 0 if the object may have changed since.
    #[inline]
    pub fn mark(&self) -> u32 {
        self.memo().map_or(0, |memo| memo.mark.load(Relaxed))
    }

    /// Records the result of a check, which must depend on the content alone. An empty object may
    /// not retain it.
    #[inline]
    pub fn set_mark(&self, mark: u32) {
        self.memo().inspect(|memo| memo.mark.store(mark, Relaxed));
    }

    /// A value that `derive` computes from the content alone, on the first call. An object retains
    /// only one; a value of a second type is computed on every call.
    pub fn derived<T: Derived + Clone>(&self, derive: impl Fn() -> T) -> T {
        let Some(memo) = self.memo() else { return derive() };
        let slot = &memo.rare.get_or_init(Box::default).derived;
        let value: &dyn Any = &**slot.get_or_init(|| Box::new(derive()));
        value.downcast_ref().cloned().unwrap_or_else(derive)
    }

    /// Retains the object's JSON, so that [`write`](Map::write) copies it.
    pub(crate) fn retain_json(&self) {
        let mut json = Vec::new();
        self.write(&mut json);
        self.memo().inspect(|memo| drop(memo.rare.get_or_init(Box::default).json.set(json.into())));
    }

    #[inline]
    pub(crate) fn retained_json(&self) -> Option<&[u8]> {
        self.memo()?.rare.get()?.json.get().map(|json| &**json)
    }
}
