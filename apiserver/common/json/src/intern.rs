//! Shares the objects that recur in many documents, such as the field sets of the pods of one
//! ReplicaSet. Each thread has a direct-mapped cache from JSON text to the parsed object. A hit
//! costs a comparison of bytes, and comes with all that was computed from the object before.

use std::cell::RefCell;
use std::rc::Rc;

use xxhash_rust::xxh3::xxh3_64;

use crate::parser::{Parser, parse_exact, parse_value};
use crate::{Map, Value};

/// With [`TEXT_BYTES`], bounds a thread's cache to 2 MiB of text. A cluster has about one shape of
/// object for each workload that is being changed.
const SLOTS: usize = 256;
/// Longer texts are not cached. The field set of a large pod or node has about 4 KiB.
const TEXT_BYTES: usize = 8 << 10;
/// An object is also filed under this many of its first bytes, which finds it before its end is known.
const PREFIX_BYTES: usize = 48;

struct Interned {
    text: Box<[u8]>,
    object: Map,
    /// Whether [`parse_exact`] accepts the text.
    is_exact: bool,
}

thread_local! {
    static CACHE: RefCell<[Option<Rc<Interned>>; SLOTS]> = const { RefCell::new([const { None }; SLOTS]) };
}

fn slot(bytes: &[u8]) -> usize {
    xxh3_64(bytes) as usize % SLOTS
}

fn cached(slot: usize) -> Option<Rc<Interned>> {
    CACHE.with_borrow(|cache| cache[slot].clone())
}

fn store(slot: usize, interned: &Rc<Interned>) {
    CACHE.with_borrow_mut(|cache| cache[slot] = Some(interned.clone()));
}

/// The object of this JSON text, shared with other callers. `None` if the text is not a valid object.
pub fn intern(text: &[u8]) -> Option<Map> {
    if text.len() > TEXT_BYTES {
        parse(text)
    } else {
        find_or_add(text).map(|interned| interned.object.clone())
    }
}

fn parse(text: &[u8]) -> Option<Map> {
    match parse_value(text) {
        Ok(Value::Object(object)) => Some(object),
        _ => None,
    }
}

fn find_or_add(text: &[u8]) -> Option<Rc<Interned>> {
    let slot = slot(text);
    cached(slot).filter(|found| *found.text == *text).or_else(|| {
        let (object, is_exact) = match parse_exact(text, None) {
            Some(Value::Object(object)) => (object, true),
            _ => (parse(text)?, false),
        };
        let interned = Rc::new(Interned { text: text.into(), object, is_exact });
        interned.object.retain_json();
        store(slot, &interned);
        Some(interned)
    })
}

/// Like [`intern`], for the object that `input` begins with. Also returns the length of its text,
/// and whether [`parse_exact`] accepts that. `None` leaves the object to the caller's parser.
pub(crate) fn intern_first(input: &[u8]) -> Option<(Map, usize, bool)> {
    let input = &input[..input.len().min(TEXT_BYTES)];
    let hint = slot(&input[..input.len().min(PREFIX_BYTES)]);
    // The text of one object is never a proper prefix of that of another.
    let is_next =
        |found: &Rc<Interned>| found.text.ends_with(b"}") && input.starts_with(&found.text);
    let interned = cached(hint).filter(is_next).or_else(|| {
        let interned = find_or_add(Parser::of_bytes(input).skip()?.json)?;
        store(hint, &interned);
        Some(interned)
    })?;
    Some((interned.object.clone(), interned.text.len(), interned.is_exact))
}
