//! The path of a field in error messages. Validation builds one for every field that it visits, and
//! reads almost none, so a path of usual length needs no allocation.

/// Makes a [`FieldRef`](super::field_ref::FieldRef) 128 bytes, and holds the paths of a CronJob's containers.
const INLINE_BYTES: usize = 111;

#[derive(Clone)]
pub(super) struct FieldPath {
    /// The length of the text in `inline`.
    length: u8,
    inline: [u8; INLINE_BYTES],
    /// The whole text, if it does not fit. Boxed, to keep the usual path small.
    #[allow(clippy::box_collection)]
    long: Option<Box<String>>,
}

impl FieldPath {
    pub(super) fn new(text: &str) -> FieldPath {
        let mut path = FieldPath { length: 0, inline: [0; INLINE_BYTES], long: None };
        path.push(text);
        path
    }

    pub(super) fn as_str(&self) -> &str {
        match &self.long {
            Some(text) => text,
            None => str::from_utf8(&self.inline[..usize::from(self.length)])
                .expect("only whole strings are added"),
        }
    }

    /// With `[key]`.
    pub(super) fn key(&self, key: &str) -> FieldPath {
        mainstay_request::step();
        let mut path = self.clone();
        path.push("[");
        path.push(key);
        path.push("]");
        path
    }

    /// With `[index]`.
    pub(super) fn index(&self, index: usize) -> FieldPath {
        mainstay_request::step();
        match "0123456789".get(index..=index) {
            Some(digit) => self.key(digit),
            None => self.key(&index.to_string()),
        }
    }

    /// Appends `.name`.
    #[inline]
    pub(super) fn push_field(&mut self, name: &str) {
        let start = usize::from(self.length);
        match self.inline.get_mut(start..start + 1 + name.len()) {
            Some([dot, rest @ ..]) if self.long.is_none() => {
                *dot = b'.';
                rest.copy_from_slice(name.as_bytes());
                self.length += 1 + name.len() as u8;
            }
            _ => self.push_long([".", name]),
        }
    }

    #[inline]
    fn push(&mut self, text: &str) {
        let start = usize::from(self.length);
        match self.inline.get_mut(start..start + text.len()) {
            Some(room) if self.long.is_none() => {
                room.copy_from_slice(text.as_bytes());
                self.length += text.len() as u8;
            }
            _ => self.push_long([text, ""]),
        }
    }

    #[cold]
    fn push_long(&mut self, [first, second]: [&str; 2]) {
        self.long = Some(Box::new([self.as_str(), first, second].concat()));
    }
}

impl std::fmt::Debug for FieldPath {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.as_str().fmt(out)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_of_every_length_are_whole() {
        for length in 0..3 * INLINE_BYTES {
            let start = "s".repeat(length / 3);
            let key = "é".repeat(length / 2);
            let mut path = FieldPath::new(&start).key(&key);
            path.push_field("name");
            path = path.index(length);
            path.push_field("");
            assert_eq!(path.as_str(), format!("{start}[{key}].name[{length}]."));
        }
    }
}
