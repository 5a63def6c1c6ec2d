//! Reading many objects at one revision, a chunk at a time.
//!
//! * The first read fixes the revision, and happens before the response starts, so that its failure has a status.
//! * The candidates come from one `Source`, in the order of their keys. Those of an index are still compared with
//!   the selectors.
//! * What was read but not yet returned is `Buffered`. A list holds at most one chunk of the store at a time.

mod matching;
mod start;

use std::cell::RefCell;
use std::hash::Hash;
use std::rc::Rc;

use mainstay_access::limits::SCAN_OBJECTS_MAX;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::limits::{LIST_CHUNK_RECORDS, LIST_COPIED_BYTES};
use mainstay_kube_base::storage::cache::encodings::EncodingId;
use mainstay_kube_base::storage::continue_token::ContinueToken;
use mainstay_kube_base::storage::{PageItem, StorageError, records_after, storage_error};
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::request::shard_selector::ShardSelector;
use mainstay_machinery::status::ApiError;
use mainstay_net::client_memory::ReservedBytes;
use mainstay_runtime::timer;

use self::start::Start;
use super::ObjectReader;
use super::index::{Freshness, Scope, Term, fill_values, indexed_list};
use super::read_time::ReadTime;
use super::selection::Selection;
use super::versions::count_within;
use crate::limits::CONVERTED_CHUNK_BYTES;

/// A list's metadata.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListHead {
    pub revision: i64,
    pub continue_token: Option<String>,
    pub remaining: Option<usize>,
}

/// Reads a list in chunks. A clone continues from the same key at the same revision.
#[derive(Clone)]
pub struct ListReader {
    reader: Rc<ObjectReader>,
    selection: Selection,
    directory: String,
    /// The key prefix: the resource's directory, or the key of the one requested object.
    prefix: String,
    source: Source,
    next_key: Vec<u8>,
    /// The revision that all chunks are read at.
    revision: i64,
    limit: usize,
    buffered: Buffered,
    /// How many more objects may be returned.
    left: usize,
    finished: bool,
    /// The client accepts any revision (`resourceVersion=0`).
    allows_stale: bool,
    /// The number of records that the next chunk asks for.
    chunk_records: usize,
    /// Charges the user for the values that were copied for the latest chunk, or for the page.
    copies: Rc<RefCell<ReservedBytes>>,
    read_time: Rc<ReadTime>,
}

/// Where the next chunk comes from.
#[derive(Clone)]
enum Source {
    /// The store's keys with the list's prefix.
    Range,
    /// The store's one key that equals the prefix.
    Single,
    /// All candidates, which an index or an earlier pass has given.
    Candidates(Rc<[PageItem]>),
}

/// What is returned before the source is read again.
#[derive(Clone)]
enum Buffered {
    Nothing,
    /// The candidates that were read when the list was opened.
    FirstChunk(Chunk),
    /// The whole page, which [`head`](ListReader::head) has selected. It is not empty.
    Page(Vec<PageItem>),
}

#[derive(Clone)]
struct Chunk {
    items: Vec<PageItem>,
    /// The number of keys after the chunk.
    remaining: usize,
}

impl ListReader {
    /// Reads the first chunk, so that errors occur before the response starts.
    pub(crate) async fn start(
        reader: Rc<ObjectReader>,
        target: Target,
        options: ListOptions,
    ) -> Result<ListReader, ApiError> {
        let selection = Selection::new(&target, &options)?;
        let directory = target.entry.directory(&target.namespace);
        let start = Start::of(&reader, &options, &directory).await?;
        let is_single = !target.name.is_empty()
            && (!target.namespace.is_empty() || !target.entry.resource.namespaced);
        let (source, prefix) = if is_single {
            (Source::Single, target.entry.key(&target.namespace, &target.name))
        } else {
            (Source::Range, directory.clone())
        };
        let mut chunks = ListReader {
            reader,
            selection,
            directory,
            prefix,
            source,
            next_key: start.key.into_bytes(),
            revision: start.revision,
            limit: options.limit,
            buffered: Buffered::Nothing,
            left: usize::MAX,
            finished: false,
            allows_stale: options.resource_version == Some(0),
            chunk_records: LIST_CHUNK_RECORDS,
            copies: Rc::new(RefCell::new(ReservedBytes::connection())),
            read_time: Rc::new(ReadTime::new(target.entry.clone())),
        };
        let has_token = !options.continue_token.is_empty();
        if start.revision > 0 {
            let storage = &chunks.reader.storage;
            let checking = storage.check_history(chunks.directory.as_bytes(), start.revision);
            checking.await.map_err(|error| chunks.first_error(error, has_token))?;
        }
        let terms = if is_single { Vec::new() } else { chunks.selection.index_terms() };
        let freshness = match start.revision {
            0 if chunks.allows_stale => Freshness::Local,
            0 => Freshness::Linearizable,
            revision => Freshness::Exactly(revision),
        };
        let indexes = chunks.reader.indexes.as_ref();
        let is_indexed = indexes.is_some_and(|indexes| indexes.has(&target.entry, &terms));
        if is_indexed && chunks.read_index(&terms, freshness).await? {
            return Ok(chunks);
        }
        let chunk = chunks.read_chunk().await;
        let chunk = chunk.map_err(|error| chunks.first_error(error, has_token))?;
        let needs_index = !is_indexed
            && start.revision == 0
            && chunk.items.len() + chunk.remaining > SCAN_OBJECTS_MAX;
        if !(needs_index && chunks.read_index(&terms, freshness).await?) {
            chunks.buffered = Buffered::FirstChunk(chunks.in_version(chunk).await?);
        }
        Ok(chunks)
    }

    /// The response to a failure of the first read.
    fn first_error(&self, error: StorageError, has_token: bool) -> ApiError {
        match error {
            StorageError::Compacted { .. } if has_token => self.continue_expired(),
            error => storage_error(error),
        }
    }

    /// Takes the list's candidates from an index. Returns false if none can serve it.
    async fn read_index(&mut self, terms: &[Term], freshness: Freshness) -> Result<bool, ApiError> {
        let Some(indexes) = &self.reader.indexes else { return Ok(false) };
        let scope = Scope { prefix: self.prefix.clone(), start: self.next_key.clone() };
        let selecting = indexes.select(&self.selection.entry, terms, scope, freshness);
        let Some(mut page) = selecting.await.map_err(storage_error)? else {
            return Ok(false);
        };
        // References cost nothing, so those that the response needs are taken at once. Copies wait for their chunk.
        let count = page.items.len().min(if self.limit == 0 { usize::MAX } else { self.limit });
        match fill_values(&*self.reader.storage, &mut page.items[..count], page.revision, 0).await {
            Err(StorageError::Compacted { .. }) => return Ok(false),
            filled => filled.map_err(storage_error)?,
        };
        indexed_list();
        self.revision = page.revision;
        self.source = Source::Candidates(page.items.into());
        Ok(true)
    }

    /// Takes all further chunks from `selected`, which holds the whole list, instead of the store.
    pub(crate) fn continue_from(&mut self, selected: Vec<PageItem>) {
        self.source = Source::Candidates(selected.into());
    }

    pub(crate) fn revision(&self) -> i64 {
        self.revision
    }

    pub(crate) fn shard(&self) -> Option<&ShardSelector> {
        self.selection.selector.shard.as_deref()
    }

    /// Returns the list's metadata and applies the limit. Call it before reading items. A page
    /// larger than a chunk is read twice, because its continue token precedes the items.
    pub(crate) async fn head(&mut self) -> Result<ListHead, ApiError> {
        if self.limit == 0 {
            return Ok(ListHead { revision: self.revision, continue_token: None, remaining: None });
        }
        let start = self.next_key.clone();
        let (head, is_kept) = self.find_end().await?;
        if !is_kept {
            self.next_key = start;
            self.left = self.limit;
            self.finished = false;
        }
        Ok(head)
    }

    /// Scans up to the limit. Keeps the matches if they fit into a chunk, and returns whether they do.
    async fn find_end(&mut self) -> Result<(ListHead, bool), ApiError> {
        let mut head = ListHead { revision: self.revision, continue_token: None, remaining: None };
        let mut page = Vec::new();
        let mut count = 0;
        let mut copied_bytes = 0;
        let mut is_kept = true;
        while let Some(chunk) = self.next().await? {
            let matches = self.matches(&chunk.items, self.limit - count).await?;
            let has_copies = self.copies.borrow().bytes() > 0;
            let mut following = chunk.remaining + chunk.items.len();
            for (stored, is_match) in chunk.items.into_iter().zip(matches) {
                following -= 1;
                if !is_match {
                    continue;
                }
                count += 1;
                if count == self.limit && following > 0 {
                    head.continue_token = Some(self.token_after(stored.key()));
                    head.remaining = self.selection.selects_all().then_some(following);
                }
                is_kept &= count <= LIST_CHUNK_RECORDS && copied_bytes < LIST_COPIED_BYTES;
                if is_kept {
                    copied_bytes += if has_copies { stored.value_length() } else { 0 };
                    page.push(stored);
                } else {
                    page.clear();
                }
                if count == self.limit {
                    self.finished = true;
                    break;
                }
            }
        }
        self.copies.borrow_mut().set(copied_bytes);
        if !page.is_empty() {
            self.buffered = Buffered::Page(page);
        }
        Ok((head, is_kept))
    }

    /// The next selected objects; `None` at the end. Never an empty chunk in between.
    pub(crate) async fn next_chunk(&mut self) -> Result<Option<Vec<PageItem>>, ApiError> {
        match std::mem::replace(&mut self.buffered, Buffered::Nothing) {
            Buffered::Page(page) => return Ok(Some(page)),
            other => self.buffered = other,
        }
        while let Some(chunk) = self.next().await? {
            let is_whole = self.selection.selects_all() && chunk.items.len() <= self.left;
            if is_whole && !chunk.items.is_empty() {
                self.left -= chunk.items.len();
                return Ok(Some(chunk.items));
            }
            let matches = self.matches(&chunk.items, self.left).await?;
            let mut selected = Vec::with_capacity(chunk.items.len());
            for (stored, is_match) in chunk.items.into_iter().zip(matches) {
                if self.left > 0 && is_match {
                    self.left -= 1;
                    selected.push(stored);
                }
            }
            if !selected.is_empty() {
                return Ok(Some(selected));
            }
        }
        Ok(None)
    }

    /// Whether a key and a revision determine an object. An external etcd that is restored reuses
    /// revisions, and a conversion webhook may change.
    fn has_fixed_versions(&self) -> bool {
        self.reader.storage.properties().has_unique_revisions
            && self.selection.entry.conversion().is_none()
    }

    /// The likely stored size of this unread list's candidates. `None` if the list cannot be shared.
    pub(crate) fn shareable_bytes(&self) -> Option<usize> {
        let (known, remaining) = self.known().filter(|_| self.has_fixed_versions())?;
        let bytes = known.iter().map(PageItem::value_length).sum::<usize>();
        Some(bytes.checked_div(known.len())? * (known.len() + remaining))
    }

    /// Returns the cache keys of the objects' encoding `variant`, and of this unread list in that encoding.
    pub(crate) fn identify(&self, variant: impl Hash) -> [EncodingId; 2] {
        let first = self.known().and_then(|(known, _)| Some(known.first()?.key()));
        let encodings = &self.reader.cache.encodings;
        let variant = encodings.id(&self.selection.entry, variant);
        let list = (variant, &self.selection.selector, &self.prefix, first, self.limit);
        [variant, encodings.id_of(list)]
    }

    /// The first candidates of this unread list, and the number of the others.
    fn known(&self) -> Option<(&[PageItem], usize)> {
        match (&self.buffered, &self.source) {
            (Buffered::Page(page), _) => Some((page, 0)),
            (Buffered::FirstChunk(first), _) => Some((&first.items, first.remaining)),
            (Buffered::Nothing, Source::Candidates(all)) => Some((all, 0)),
            (Buffered::Nothing, Source::Range | Source::Single) => None,
        }
    }

    async fn next(&mut self) -> Result<Option<Chunk>, ApiError> {
        if self.finished || self.left == 0 {
            return Ok(None);
        }
        let chunk = match std::mem::replace(&mut self.buffered, Buffered::Nothing) {
            Buffered::FirstChunk(chunk) => chunk,
            Buffered::Page(_) => unreachable!("a list that has its page is finished"),
            Buffered::Nothing => {
                let chunk = self.read_chunk().await.map_err(storage_error)?;
                self.in_version(chunk).await?
            }
        };
        match chunk.items.last() {
            Some(last) if chunk.remaining > 0 => {
                self.next_key = last.key().to_vec();
                self.next_key.push(0);
            }
            _ => self.finished = true,
        }
        Ok(Some(chunk))
    }

    /// Converts a chunk to the requested version.
    async fn in_version(&self, mut chunk: Chunk) -> Result<Chunk, ApiError> {
        let entry = &self.selection.entry;
        if entry.conversion().is_some() {
            let count =
                count_within(chunk.items.iter().map(PageItem::value_length), CONVERTED_CHUNK_BYTES);
            chunk.remaining += chunk.items.drain(count..).len();
            let values = chunk.items.iter_mut().map(PageItem::value_mut).collect();
            self.reader.bring_to_version(entry, values).await?;
        }
        Ok(chunk)
    }

    async fn read_chunk(&mut self) -> Result<Chunk, StorageError> {
        let limit = match self.limit {
            limit @ 1..
                if self.selection.selects_all() || matches!(self.source, Source::Candidates(_)) =>
            {
                limit.min(self.chunk_records)
            }
            _ => self.chunk_records,
        };
        if let Source::Candidates(all) = &self.source {
            let rest = &all[all.partition_point(|item| *item.key() < self.next_key)..];
            let mut items = rest[..limit.min(rest.len())].to_vec();
            let filling =
                fill_values(&*self.reader.storage, &mut items, self.revision, LIST_COPIED_BYTES);
            let (count, copied_bytes) = filling.await?;
            items.truncate(count);
            self.copies.borrow_mut().set(copied_bytes);
            return Ok(Chunk { items, remaining: rest.len() - count });
        }
        let storage = &self.reader.storage;
        let prefix = self.prefix.as_bytes();
        let start = &self.next_key;
        let revision = self.revision;
        if matches!(self.source, Source::Single) && revision == 0 && start[..] <= *prefix {
            let (found, revision) = if self.allows_stale {
                storage.get_recent(prefix).await?
            } else {
                storage.get(prefix).await?
            };
            self.revision = revision;
            return Ok(Chunk { items: Vec::from_iter(found.map(PageItem::from)), remaining: 0 });
        }
        let begun_us = timer::monotonic_us();
        // A given revision reads the same on every member that has reached it, so it needs no quorum.
        let local = if self.allows_stale || revision > 0 {
            Some(storage.range_part([prefix, start], limit, revision, true).await)
        } else {
            None
        };
        let (page, copied_bytes) = match local {
            None | Some(Err(StorageError::Future { .. })) => {
                storage.range_part([prefix, start], limit, revision, false).await?
            }
            Some(page) => page?,
        };
        self.read_time.add_since(begun_us);
        if self.revision == 0 {
            self.revision = page.revision;
        }
        self.chunk_records = records_after(page.items.len(), copied_bytes).min(LIST_CHUNK_RECORDS);
        self.copies.borrow_mut().set(copied_bytes);
        Ok(Chunk { items: page.items, remaining: page.remaining })
    }

    fn token_after(&self, key: &[u8]) -> String {
        let start_key = format!("{}\0", String::from_utf8_lossy(key));
        ContinueToken { revision: self.revision, start_key }.encode(&self.directory)
    }

    /// The 410 for a compacted continue token, with a token that resumes at the latest revision.
    fn continue_expired(&self) -> ApiError {
        let start_key = String::from_utf8_lossy(&self.next_key).into_owned();
        let token = ContinueToken { revision: -1, start_key }.encode(&self.directory);
        ApiError::expired(
            "The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, modified, or deleted between the time the first chunk was returned and now may show up in the list.",
        )
        .with_continue(token)
    }
}
