//! Templates of JSON list items. A template refers to the stored value instead of repeating it, and
//! leaves out the ages, so it is small and holds as long as the object's version.

use std::ops::Range;

use bytes::{Buf, BufMut, BytesMut};
use mainstay_json::copy;
use mainstay_resources::table::duration_text;

/// The tag of a part that has a length and that many bytes.
const TEXT: u8 = 0;
/// The tag of a part that has the start and the end of a range of the stored value.
const STORED: u8 = 1;
/// The tag of a part that has the Unix time from which an age counts.
const AGE: u8 = 2;

/// Builds a template.
#[derive(Default)]
pub(super) struct Template {
    parts: Vec<u8>,
    /// The text that follows the parts.
    pub(super) text: Vec<u8>,
}

impl Template {
    pub(super) fn put_stored(&mut self, range: Range<usize>) {
        self.end_text();
        self.parts.put_u8(STORED);
        self.put_size(range.start);
        self.put_size(range.end);
    }

    pub(super) fn put_age(&mut self, since_unix_seconds: i64) {
        self.end_text();
        self.parts.put_u8(AGE);
        self.parts.put_i64_ne(since_unix_seconds);
    }

    pub(super) fn finish(mut self) -> Vec<u8> {
        self.end_text();
        self.parts
    }

    fn end_text(&mut self) {
        self.parts.put_u8(TEXT);
        self.put_size(self.text.len());
        self.parts.reserve(self.text.len());
        mainstay_request::step();
        self.parts.append(&mut self.text);
    }

    fn put_size(&mut self, size: usize) {
        self.parts.put_u32_ne(u32::try_from(size).expect("an object is far smaller than 4 GiB"));
    }
}

/// Appends the item that a template describes. `value` is the stored value that it was made of.
pub(crate) fn render(mut template: &[u8], value: &[u8], now_unix_seconds: i64, out: &mut BytesMut) {
    while template.has_remaining() {
        match template.get_u8() {
            TEXT => {
                let length = template.get_u32_ne() as usize;
                mainstay_request::reserve(length);
                mainstay_request::step();
                out.extend_from_slice(&template[..length]);
                template.advance(length);
            }
            STORED => {
                let start = template.get_u32_ne();
                let end = template.get_u32_ne();
                copy::pieces(&value[start as usize..end as usize])
                    .for_each(|piece| out.extend_from_slice(piece));
            }
            AGE => {
                let age = duration_text(now_unix_seconds - template.get_i64_ne());
                out.extend_from_slice(age.as_bytes());
            }
            tag => unreachable!("a template has no part {tag}"),
        }
    }
}
