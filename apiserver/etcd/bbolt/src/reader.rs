//! Reads a database from an untrusted file.
//!
//! Each page is validated as it is read: its ID, its kind, element bounds and key order. The number
//! of pages read is bounded by the file's page count, so a cyclic tree terminates. Errors name the
//! page. Only the pages from the root to one leaf are held in memory.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use crate::error::Error;
use crate::page::{
    BRANCH, BUCKET_BYTES, ELEMENT_BYTES, ELEMENT_IS_BUCKET, HEADER_BYTES, LEAF, META_PAGE_BYTES,
    Meta, PageHeader, u32_at, u64_at,
};

/// Maximum tree depth. Even with two children per page, this allows four billion leaves.
const DEPTH_MAX: usize = 32;

/// Maximum bucket nesting that [`Database::check`] follows. etcd uses one level.
const NESTING_MAX: usize = 8;

/// Maximum total size of the pages from the root to a leaf, including overflow. etcd requests are
/// at most a few MiB.
const PATH_BYTES_MAX: usize = 256 << 20;

/// The range of operating system page sizes.
const PAGE_BYTES_MIN: u32 = 1024;
const PAGE_BYTES_MAX: u32 = 1 << 16;

/// Random access to a database's bytes.
pub trait Source {
    /// The total length in bytes.
    fn length(&self) -> u64;

    /// Fills `buffer` from `offset` on.
    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()>;
}

impl Source for [u8] {
    fn length(&self) -> u64 {
        self.len() as u64
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let start = usize::try_from(offset).map_err(io::Error::other)?;
        let bytes = start.checked_add(buffer.len()).and_then(|end| self.get(start..end));
        buffer.copy_from_slice(bytes.ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }
}

/// A file source. The length is fixed when it is opened.
#[derive(Debug)]
pub struct FileSource {
    file: File,
    length: u64,
}

impl FileSource {
    pub fn new(file: File) -> io::Result<FileSource> {
        let length = file.metadata()?.len();
        Ok(FileSource { file, length })
    }
}

impl Source for FileSource {
    fn length(&self) -> u64 {
        self.length
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.file.read_exact_at(buffer, offset)
    }
}

/// A database that is open for reading.
#[derive(Debug)]
pub struct Database<'a, S: ?Sized> {
    source: &'a S,
    meta: Meta,
}

/// The location of a bucket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bucket {
    /// The root page or, for an inline bucket, the page that contains it.
    page: u64,
    /// The page of an inline bucket.
    inline: Option<Vec<u8>>,
}

/// The value of a key: bytes or a nested bucket.
#[derive(Debug, PartialEq, Eq)]
pub enum Value<'a> {
    Bytes(&'a [u8]),
    Bucket(Bucket),
}

impl<'a, S: Source + ?Sized> Database<'a, S> {
    /// Opens the database at its newest valid meta page.
    pub fn open(source: &'a S) -> Result<Database<'a, S>, Error> {
        let first = read_meta(source, 0);
        let sizes = (PAGE_BYTES_MIN.ilog2()..=PAGE_BYTES_MAX.ilog2()).map(|bits| 1u64 << bits);
        let second = match &first {
            Ok(meta) => read_meta(source, u64::from(meta.page_bytes)),
            // The page size is unknown, so try each size to find the second meta page.
            Err(_) => sizes
                .map(|offset| (offset, read_meta(source, offset)))
                .find(|(offset, meta)| {
                    meta.as_ref().is_ok_and(|meta| u64::from(meta.page_bytes) == *offset)
                })
                .map_or(Err("there is no second one".to_owned()), |(_, meta)| meta),
        };
        let meta = match (first, second) {
            (Ok(first), Ok(second)) => {
                if second.transaction > first.transaction {
                    second
                } else {
                    first
                }
            }
            (Ok(meta), Err(_)) | (Err(_), Ok(meta)) => meta,
            (Err(reason), Err(_)) => {
                return Err(Error::NoDatabase {
                    reason: format!("its first page does not describe one ({reason})"),
                });
            }
        };
        let known = meta.page_bytes.is_power_of_two()
            && (PAGE_BYTES_MIN..=PAGE_BYTES_MAX).contains(&meta.page_bytes);
        if !known {
            return Err(Error::NoDatabase {
                reason: format!("pages of {} bytes are not supported", meta.page_bytes),
            });
        }
        let expected = u128::from(meta.page_count) * u128::from(meta.page_bytes);
        if expected > u128::from(source.length()) {
            return Err(Error::NoDatabase {
                reason: format!(
                    "it should have {expected} bytes and has {}: it was cut short",
                    source.length()
                ),
            });
        }
        Ok(Database { source, meta })
    }

    /// The size of all pages. The file may be longer.
    pub fn bytes(&self) -> u64 {
        self.meta.page_count * u64::from(self.meta.page_bytes)
    }

    /// The root bucket.
    pub fn root(&self) -> Bucket {
        Bucket { page: self.meta.root, inline: None }
    }

    /// The top-level bucket `name`.
    pub(crate) fn bucket(&self, name: &[u8]) -> Result<Option<Bucket>, Error> {
        let mut cursor = self.cursor(&self.root())?;
        while let Some((key, value)) = cursor.next()? {
            if let Value::Bucket(bucket) = value
                && key == name
            {
                return Ok(Some(bucket));
            }
        }
        Ok(None)
    }

    /// A cursor over a bucket, in key order.
    pub(crate) fn cursor(&self, bucket: &Bucket) -> Result<Cursor<'a, S>, Error> {
        let page = match &bucket.inline {
            Some(bytes) => Page::parse(bucket.page, bytes.clone())?,
            None => self.page(bucket.page, 0)?,
        };
        Ok(Cursor {
            database: Database { source: self.source, meta: self.meta },
            path: vec![(page, 0)],
            pages_left: self.meta.page_count,
            last_key: None,
        })
    }

    /// Reads every page of every bucket and returns the number of keys.
    pub fn check(&self) -> Result<u64, Error> {
        let mut keys = 0;
        let mut open = vec![self.cursor(&self.root())?];
        while let Some(nesting) = open.len().checked_sub(1) {
            let cursor = &mut open[nesting];
            let found = cursor.next()?;
            match found {
                None => {
                    let left = cursor.pages_left;
                    open.pop();
                    // Buckets share no pages, so the parent inherits the reduced page budget.
                    open.last_mut().into_iter().for_each(|parent| parent.pages_left = left);
                }
                Some((_, Value::Bytes(_))) => keys += 1,
                Some((_, Value::Bucket(bucket))) => {
                    if nesting > NESTING_MAX {
                        let reason = format!("more than {NESTING_MAX} nested buckets");
                        return Err(Error::page(bucket.page, reason));
                    }
                    let child = self.cursor(&bucket)?;
                    let left = cursor.pages_left;
                    let own_page = u64::from(bucket.inline.is_none());
                    let left = left.checked_sub(own_page).ok_or_else(|| {
                        Error::page(bucket.page, "buckets have more pages than the file")
                    })?;
                    open.push(Cursor { pages_left: left, ..child });
                }
            }
        }
        Ok(keys)
    }

    /// Reads a page with its overflow. `held` is the number of bytes already in memory.
    fn page(&self, id: u64, held: usize) -> Result<Page, Error> {
        if id < 2 || id >= self.meta.page_count {
            let reason = format!("there is no such page: the file has {}", self.meta.page_count);
            return Err(Error::page(id, reason));
        }
        let page_bytes = self.meta.page_bytes as usize;
        let mut bytes = vec![0; page_bytes];
        let offset = id * page_bytes as u64;
        self.read(offset, &mut bytes)?;
        let header = PageHeader::read(&bytes).ok_or_else(|| Error::page(id, "it is too short"))?;
        if header.id != id {
            return Err(Error::page(id, format!("its header names page {}", header.id)));
        }
        if header.overflow > 0 {
            if id + u64::from(header.overflow) >= self.meta.page_count {
                return Err(Error::page(id, "it reaches beyond the end of the file"));
            }
            let length = (header.overflow as usize + 1).saturating_mul(page_bytes);
            if held.saturating_add(length) > PATH_BYTES_MAX {
                let reason =
                    format!("it has {length} bytes; {PATH_BYTES_MAX} is the most supported");
                return Err(Error::page(id, reason));
            }
            bytes.resize(length, 0);
            self.read(offset + page_bytes as u64, &mut bytes[page_bytes..])?;
        }
        Page::parse(id, bytes)
    }

    fn read(&self, offset: u64, buffer: &mut [u8]) -> Result<(), Error> {
        let length = buffer.len();
        self.source.read(offset, buffer).map_err(|source| Error::Read { offset, length, source })
    }
}

fn read_meta<S: Source + ?Sized>(source: &S, offset: u64) -> Result<Meta, String> {
    let mut bytes = [0; META_PAGE_BYTES];
    source.read(offset, &mut bytes).map_err(|error| error.to_string())?;
    Meta::read(&bytes).map_err(str::to_owned)
}

/// A branch or a leaf, with its overflow.
#[derive(Debug)]
struct Page {
    id: u64,
    is_leaf: bool,
    count: usize,
    bytes: Vec<u8>,
}

impl Page {
    /// Validates the page header.
    fn parse(id: u64, bytes: Vec<u8>) -> Result<Page, Error> {
        let header = PageHeader::read(&bytes).ok_or_else(|| Error::page(id, "it is too short"))?;
        let is_leaf = match header.flags {
            LEAF => true,
            BRANCH => false,
            flags => {
                let reason = format!("it is neither branch nor leaf (flags {flags:#x})");
                return Err(Error::page(id, reason));
            }
        };
        let count = usize::from(header.count);
        if HEADER_BYTES + count * ELEMENT_BYTES > bytes.len() {
            return Err(Error::page(id, format!("{count} elements do not fit into it")));
        }
        if !is_leaf && count == 0 {
            return Err(Error::page(id, "a branch without children"));
        }
        Ok(Page { id, is_leaf, count, bytes })
    }

    fn word(&self, element: usize, number: usize) -> u32 {
        // `parse` has checked that all elements are in bounds.
        u32_at(&self.bytes, HEADER_BYTES + element * ELEMENT_BYTES + number * 4).unwrap_or_default()
    }

    fn child(&self, element: usize) -> u64 {
        u64_at(&self.bytes, HEADER_BYTES + element * ELEMENT_BYTES + 8).unwrap_or_default()
    }

    /// The key and value of a leaf element, and whether the value is a bucket.
    fn entry(&self, element: usize) -> Result<(&[u8], &[u8], bool), Error> {
        let start = HEADER_BYTES + element * ELEMENT_BYTES;
        let word = |number| self.word(element, number) as usize;
        let key_start = start.saturating_add(word(1));
        let key_end = key_start.saturating_add(word(2));
        let value_end = key_end.saturating_add(word(3));
        let key = self.bytes.get(key_start..key_end);
        let value = self.bytes.get(key_end..value_end);
        match (key, value) {
            (Some(key), Some(value)) if key_start >= HEADER_BYTES + self.count * ELEMENT_BYTES => {
                Ok((key, value, self.word(element, 0) & ELEMENT_IS_BUCKET != 0))
            }
            _ => Err(Error::page(self.id, format!("element {element} lies outside of it"))),
        }
    }
}

/// A cursor over one bucket.
#[derive(Debug)]
pub struct Cursor<'a, S: ?Sized> {
    database: Database<'a, S>,
    /// The pages from the root down, each with the index of its next element.
    path: Vec<(Page, usize)>,
    /// How many more pages may be read before the tree must contain a cycle.
    pages_left: u64,
    last_key: Option<Vec<u8>>,
}

impl<S: Source + ?Sized> Cursor<'_, S> {
    /// The next key and value, or `None` at the end.
    #[allow(clippy::should_implement_trait)] // the item borrows from the cursor
    pub fn next(&mut self) -> Result<Option<(&[u8], Value<'_>)>, Error> {
        if !self.find_leaf()? {
            return Ok(None);
        }
        let Some((page, element)) = self.path.last_mut() else { return Ok(None) };
        let (key, value, is_bucket) = page.entry(*element)?;
        if self.last_key.as_ref().is_some_and(|last| key <= &last[..]) {
            return Err(Error::page(page.id, format!("key {element} is not in order")));
        }
        let last_key = self.last_key.get_or_insert_default();
        last_key.clear();
        last_key.extend_from_slice(key);
        *element += 1;
        let value = if is_bucket {
            Value::Bucket(read_bucket(page.id, value)?)
        } else {
            Value::Bytes(value)
        };
        Ok(Some((key, value)))
    }

    /// The number of unread pages, for progress reporting.
    pub(crate) fn pages_left(&self) -> u64 {
        self.pages_left
    }

    /// Advances until the path ends in a leaf with an unread element. Returns false at the end.
    fn find_leaf(&mut self) -> Result<bool, Error> {
        while let Some((page, element)) = self.path.last_mut() {
            if *element >= page.count {
                self.path.pop();
                continue;
            }
            if page.is_leaf {
                return Ok(true);
            }
            let id = page.id;
            let child = page.child(*element);
            *element += 1;
            if self.path.len() >= DEPTH_MAX {
                return Err(Error::page(id, format!("the tree is deeper than {DEPTH_MAX} pages")));
            }
            self.pages_left = self.pages_left.checked_sub(1).ok_or_else(|| {
                Error::page(id, "the tree refers to more pages than the file has")
            })?;
            let held = self.path.iter().map(|(page, _)| page.bytes.len()).sum();
            let child = self.database.page(child, held)?;
            self.path.push((child, 0));
        }
        Ok(false)
    }
}

fn read_bucket(page: u64, value: &[u8]) -> Result<Bucket, Error> {
    match u64_at(value, 0) {
        Some(0) => {
            let inline = value.get(BUCKET_BYTES..).unwrap_or_default().to_vec();
            Ok(Bucket { page, inline: Some(inline) })
        }
        Some(root) if value.len() >= BUCKET_BYTES => Ok(Bucket { page: root, inline: None }),
        _ => Err(Error::page(page, "the description of a bucket in it is too short")),
    }
}
