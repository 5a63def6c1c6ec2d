//! What a write needs to know besides the object: who, when, how, and chance.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use std::time::SystemTime;

use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::kube::authn::User;
use crate::kube::request::options::WriteOptions;
use crate::kube::schema::timestamp::{Precision, Timestamp};

/// Facts about one request that writes.
#[derive(Debug)]
pub struct WriteContext {
    pub options: WriteOptions,
    /// Who is written into `managedFields`.
    pub field_manager: String,
    pub now: Now,
    /// Texts for `Warning` headers.
    pub warnings: Warnings,
    /// Who asked for it.
    pub user: Rc<User>,
}

/// What is told besides the answer, gathered while a request is worked on: warnings for the client,
/// and annotations for the audit log.
#[derive(Debug, Default)]
pub struct Warnings {
    texts: RefCell<Vec<String>>,
    annotations: RefCell<BTreeMap<String, Annotation>>,
}

/// An annotation of an audit event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Annotation {
    pub value: String,
    /// Only for policies that log whole requests: it may hold what is secret.
    pub of_request: bool,
}

impl Warnings {
    pub fn add(&self, text: impl Into<String>) {
        let text = text.into();
        let mut texts = self.texts.borrow_mut();
        if !texts.contains(&text) {
            texts.push(text);
        }
    }

    pub fn take(&self) -> Vec<String> {
        self.texts.take()
    }

    /// Adds an annotation to the audit event. The first one of a key counts.
    pub fn annotate(&self, key: impl Into<String>, value: impl Into<String>) {
        self.insert(key.into(), Annotation { value: value.into(), of_request: false });
    }

    /// Like [`annotate`](Self::annotate), for what only logs of whole requests may show.
    pub fn annotate_request(&self, key: impl Into<String>, value: impl Into<String>) {
        self.insert(key.into(), Annotation { value: value.into(), of_request: true });
    }

    fn insert(&self, key: String, annotation: Annotation) {
        self.annotations.borrow_mut().entry(key).or_insert(annotation);
    }

    pub fn take_annotations(&self) -> BTreeMap<String, Annotation> {
        self.annotations.take()
    }

    /// Takes over everything that another one has gathered.
    pub fn absorb(&self, other: &Warnings) {
        other.take().into_iter().for_each(|text| self.add(text));
        let annotations = other.take_annotations();
        annotations.into_iter().for_each(|(key, annotation)| self.insert(key, annotation));
    }
}

/// A moment as objects have it.
#[derive(Debug, Clone, Copy)]
pub struct Now {
    unix_seconds: i64,
}

impl Now {
    pub fn new(time: SystemTime) -> Now {
        let since_1970 = time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        Now { unix_seconds: since_1970.as_secs() as i64 }
    }

    /// RFC 3339 in whole seconds: `metav1.Time`.
    pub fn seconds(self) -> String {
        self.seconds_after(0)
    }

    /// The same, so many seconds later.
    pub fn seconds_after(self, seconds: i64) -> String {
        let seconds = self.unix_seconds.saturating_add(seconds);
        Timestamp { seconds, nanos: 0 }.format(Precision::Seconds)
    }

    pub fn unix_seconds(self) -> i64 {
        self.unix_seconds
    }
}

/// Seconds since 1970 of an RFC 3339 time.
pub fn parse_time(text: &str) -> Option<i64> {
    OffsetDateTime::parse(text, &Rfc3339).ok().map(OffsetDateTime::unix_timestamp)
}

/// Chance, from the operating system's generator.
#[derive(Debug, Clone)]
pub struct Random(Arc<rustls::crypto::CryptoProvider>);

/// Letters and digits that make no words: those of names made by the server.
const NAME_ALPHABET: &[u8; 27] = b"bcdfghjklmnpqrstvwxz2456789";

impl Default for Random {
    fn default() -> Random {
        Random(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
    }
}

impl Random {
    pub fn fill(&self, bytes: &mut [u8]) {
        self.0.secure_random.fill(bytes).expect("the system has random bytes");
    }

    /// Evenly in `0..bound`, near enough for choosing names and delays.
    pub fn below(&self, bound: u64) -> u64 {
        assert!(bound > 0, "a choice needs something to choose from");
        let mut bytes = [0; 8];
        self.fill(&mut bytes);
        u64::from_le_bytes(bytes) % bound
    }

    /// Sixteen bytes that nobody had before. Each request needs some: the system is asked for many at a
    /// time.
    fn sixteen(&self) -> [u8; 16] {
        thread_local! {
            static POOL: RefCell<Vec<[u8; 16]>> = const { RefCell::new(Vec::new()) };
        }
        POOL.with_borrow_mut(|pool| {
            if pool.is_empty() {
                pool.resize(64, [0; 16]);
                self.fill(pool.as_flattened_mut());
            }
            pool.pop().expect("it was filled above")
        })
    }

    /// A random UUID (version 4).
    pub fn uuid(&self) -> String {
        str::from_utf8(&self.uuid_letters()).expect("digits are ASCII").to_owned()
    }

    /// The same as ASCII.
    pub fn uuid_letters(&self) -> [u8; 36] {
        const PLACES: [usize; 16] = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];
        let mut bytes = self.sixteen();
        bytes[6] = (bytes[6] & 0x0f) | 0x40;
        bytes[8] = (bytes[8] & 0x3f) | 0x80;
        let mut text = [b'-'; 36];
        let digit = |half: u8| b"0123456789abcdef"[usize::from(half)];
        for (place, byte) in PLACES.into_iter().zip(bytes) {
            (text[place], text[place + 1]) = (digit(byte >> 4), digit(byte & 0x0f));
        }
        text
    }

    /// The random end of a generated name.
    pub fn name_suffix(&self) -> String {
        const LENGTH: usize = 5;
        (0..LENGTH)
            .map(|_| char::from(NAME_ALPHABET[self.below(NAME_ALPHABET.len() as u64) as usize]))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn times_have_whole_seconds() {
        let now = Now::new(SystemTime::UNIX_EPOCH + Duration::from_millis(1_700_000_000_999));
        assert_eq!(now.seconds(), "2023-11-14T22:13:20Z");
        assert_eq!(now.seconds_after(41), "2023-11-14T22:14:01Z");
        assert_eq!(parse_time(&now.seconds()), Some(1_700_000_000));
        assert_eq!(parse_time("yesterday"), None);
    }

    #[test]
    fn identities_look_as_they_should() {
        let random = Random::default();
        let uuid = random.uuid();
        assert_eq!(uuid.len(), 36);
        assert_eq!(uuid.as_bytes()[14], b'4');
        assert_ne!(uuid, random.uuid());
        let suffix = random.name_suffix();
        assert!(suffix.len() == 5 && suffix.bytes().all(|byte| NAME_ALPHABET.contains(&byte)));
    }
}
