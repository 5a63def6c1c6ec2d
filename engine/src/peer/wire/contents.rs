//! The keys, values and entries that follow a message's archive.

use bytes::Bytes;

use super::Decoded;
use crate::record::Record;

/// One byte string.
#[derive(Debug)]
enum Content {
    Bytes(Bytes),
    /// Its key followed by its value. It is not cold.
    Record(Record),
}

/// The contents of an outgoing message, held without copying.
#[derive(Debug, Default)]
pub(super) struct Contents {
    list: Vec<Content>,
    bytes: usize,
}

impl Contents {
    /// Adds a byte string and returns its length for the archive.
    pub(super) fn add(&mut self, bytes: &Bytes) -> u32 {
        let length = u32::try_from(bytes.len()).expect("nothing in the store is so long");
        // Nothing to send.
        if length > 0 {
            self.bytes += bytes.len();
            self.list.push(Content::Bytes(bytes.clone()));
        }
        length
    }

    pub(super) fn add_text(&mut self, text: &str) -> u32 {
        self.add(&Bytes::copy_from_slice(text.as_bytes()))
    }

    pub(super) fn add_record(&mut self, record: &Record) {
        if record.is_cold() {
            self.add(&record.key_and_value().into_owned().into());
        } else if record.length() > 0 {
            self.bytes += record.length();
            self.list.push(Content::Record(record.clone()));
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn get(&self, position: usize) -> &[u8] {
        match &self.list[position] {
            Content::Bytes(bytes) => bytes,
            Content::Record(record) => record.stored_key_and_value(),
        }
    }
}

/// Reads the contents of a received message in the order in which they were added.
pub(super) struct ContentReader(Bytes);

impl ContentReader {
    pub(super) fn new(contents: Bytes) -> ContentReader {
        ContentReader(contents)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The next byte string, as a slice of the message.
    pub(super) fn take(&mut self, length: impl Into<u32>) -> Decoded<Bytes> {
        let length = length.into() as usize;
        if length > self.0.len() {
            return Err("the contents are truncated");
        }
        Ok(self.0.split_to(length))
    }

    pub(super) fn take_text(&mut self, length: impl Into<u32>) -> Decoded<String> {
        let bytes = self.take(length)?;
        std::str::from_utf8(&bytes).map(str::to_owned).map_err(|_| "a string is not UTF-8")
    }
}
