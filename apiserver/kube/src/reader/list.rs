//! Reading many objects at one revision, a chunk at a time.

use std::cell::RefCell;
use std::hash::Hash;
use std::ops::Range;
use std::rc::Rc;

use mainstay_engine::runtime::pacer::Pacer;
use mainstay_engine::runtime::timer;
use mainstay_machinery::request::options::{ListOptions, VersionMatch};
use mainstay_machinery::status::ApiError;
use mainstay_net::client_memory::ReservedBytes;
use mainstay_net::metrics::{Counter, REGISTRY};

use super::ObjectReader;
use super::encoding_cache::{EncodingId, Version};
use super::index::{Freshness, Scope, Term, indexed_list};
use super::read_time::ReadTime;
use super::selectable::SelectableFields;
use super::selection::Selection;
use super::versions::count_within;
use crate::catalog::Target;
use crate::limits::{
    CONVERTED_CHUNK_BYTES, LIST_CHUNK_RECORDS, LIST_COPIED_BYTES, SCAN_OBJECTS_MAX,
    SELECTED_AT_ONCE,
};
use crate::storage::continue_token::ContinueToken;
use crate::storage::{StorageError, Stored, records_after, storage_error};

static EXAMINED: Counter<2> = Counter::new(
    &REGISTRY,
    "mainstay_list_selector_evaluations_total",
    "Objects that were compared with the selectors of a list.",
    &["group", "resource"],
);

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
    /// `prefix` is the key of the one requested object.
    is_single: bool,
    next_key: Vec<u8>,
    /// The revision that all chunks are read at.
    revision: i64,
    limit: usize,
    /// The first chunk, read when the list was opened.
    first: Option<Chunk>,
    /// The candidates that an index gave. Chunks then come from here, not from the store.
    indexed: Option<Rc<[Stored]>>,
    /// A page of at most a chunk, which [`head`](ListReader::head) has selected.
    page: Vec<Stored>,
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

#[derive(Clone)]
struct Chunk {
    items: Vec<Stored>,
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
        let one = !target.name.is_empty()
            && (!target.namespace.is_empty() || !target.entry.resource.namespaced);
        let prefix = match one {
            true => target.entry.key(&target.namespace, &target.name),
            false => directory.clone(),
        };
        let mut chunks = ListReader {
            reader,
            selection,
            directory,
            prefix,
            is_single: one,
            next_key: start.key.into_bytes(),
            revision: start.revision,
            limit: options.limit,
            first: None,
            indexed: None,
            page: Vec::new(),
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
        let terms = if one { Vec::new() } else { chunks.selection.index_terms() };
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
            chunks.first = Some(chunks.in_version(chunk).await?);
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
        let Some(page) = selecting.await.map_err(storage_error)? else { return Ok(false) };
        indexed_list();
        self.revision = page.revision;
        self.indexed = Some(page.items.into());
        Ok(true)
    }

    /// Takes all further chunks from `selected`, which holds the whole list, instead of the store.
    pub(crate) fn continue_from(&mut self, selected: Vec<Stored>) {
        self.indexed = Some(selected.into());
    }

    pub fn revision(&self) -> i64 {
        self.revision
    }

    /// Returns the list's metadata and applies the limit. Call it before reading items. A page
    /// larger than a chunk is read twice, because its continue token precedes the items.
    pub async fn head(&mut self) -> Result<ListHead, ApiError> {
        if self.limit == 0 {
            return Ok(ListHead { revision: self.revision, continue_token: None, remaining: None });
        }
        let start = self.next_key.clone();
        let (head, is_kept) = self.find_end().await?;
        if !is_kept {
            (self.next_key, self.left, self.finished) = (start, self.limit, false);
        }
        Ok(head)
    }

    /// Scans up to the limit. Keeps the matches if they fit into a chunk, and returns whether they do.
    async fn find_end(&mut self) -> Result<(ListHead, bool), ApiError> {
        let mut head = ListHead { revision: self.revision, continue_token: None, remaining: None };
        let (mut count, mut copied_bytes, mut is_kept) = (0, 0, true);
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
                    head.continue_token = Some(self.token_after(&stored.key));
                    head.remaining = self.selection.selects_all().then_some(following);
                }
                is_kept &= count <= LIST_CHUNK_RECORDS && copied_bytes < LIST_COPIED_BYTES;
                if is_kept {
                    copied_bytes += if has_copies { stored.value.len() } else { 0 };
                    self.page.push(stored);
                } else {
                    self.page.clear();
                }
                if count == self.limit {
                    self.finished = true;
                    break;
                }
            }
        }
        self.copies.borrow_mut().set(copied_bytes);
        Ok((head, is_kept))
    }

    /// The next selected objects; `None` at the end. Never an empty chunk in between.
    pub async fn next_chunk(&mut self) -> Result<Option<Vec<Stored>>, ApiError> {
        if !self.page.is_empty() {
            return Ok(Some(std::mem::take(&mut self.page)));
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

    /// Names a `variant` of the objects, and this unread list in that variant. `None` unless it can be
    /// shared, and its candidates are estimated to have so many `bytes`.
    pub(crate) fn identify(
        &self,
        variant: impl Hash,
        bytes: Range<usize>,
    ) -> Option<[EncodingId; 2]> {
        let (known, remaining) = match (&self.first, &self.indexed) {
            _ if !self.page.is_empty() => (&self.page[..], 0),
            (Some(first), _) => (&first.items[..], first.remaining),
            (None, indexed) => (indexed.as_deref()?, 0),
        };
        let first = known.first().filter(|_| self.has_fixed_versions())?;
        let average = known.iter().map(|one| one.value.len()).sum::<usize>() / known.len();
        bytes.contains(&(average * (known.len() + remaining))).then(|| {
            let (encodings, selector) =
                (&self.reader.cache.encodings, format!("{:?}", self.selection.selector));
            let variant = encodings.id(&self.selection.entry, variant);
            [variant, encodings.id_of((variant, selector, &self.prefix, &first.key, self.limit))]
        })
    }

    /// Whether the list includes each of `items`, at least up to the `needed` number that it does.
    /// Equal selectors share their results for the runs of objects that have not changed.
    async fn matches(&self, items: &[Stored], mut needed: usize) -> Result<Vec<bool>, ApiError> {
        if self.selection.selects_all() {
            return Ok(vec![true; items.len()]);
        }
        let (cache, Selection { entry, selector }) =
            (&self.reader.cache.encodings, &self.selection);
        let id = (items.len() >= SELECTED_AT_ONCE && self.has_fixed_versions())
            .then(|| cache.id(entry, format!("{selector:?}")));
        let is_last =
            |one: &Stored| id.is_none_or(|id| id.of_key(&one.key).is_multiple_of(SELECTED_AT_ONCE));
        let (mut pacer, mut matches, mut examined) = (Pacer::default(), Vec::new(), 0);
        for run in items.split_inclusive(is_last) {
            let (first, key) = (matches.len(), &run[0].key);
            let slot = id
                .map(|id| (id, Version { key, value: b"", revision: id.of_versions(run) as i64 }));
            if let Some(known) = slot.and_then(|(id, version)| cache.get(id, version)) {
                pacer.step(0).await;
                matches.extend(known.iter().map(|flag| *flag != 0));
            } else {
                for stored in run {
                    matches.push(self.selects(&mut pacer, stored).await?);
                }
                examined += run.len() as u64;
                if let Some((id, version)) = slot {
                    cache.put(
                        id,
                        version,
                        matches[first..].iter().copied().map(u8::from).collect(),
                    );
                }
            }
            needed = needed.saturating_sub(matches[first..].iter().filter(|one| **one).count());
            if needed == 0 {
                break;
            }
        }
        EXAMINED.add([&entry.resource.group, &entry.resource.plural], examined);
        Ok(matches)
    }

    /// Whether the list includes an object. A large one is examined on another thread.
    async fn selects(&self, pacer: &mut Pacer, stored: &Stored) -> Result<bool, ApiError> {
        let here = || self.selection.matches_stored(&self.reader, stored);
        if let Some(result) = pacer.attempt(stored.value.len(), here).await {
            return result;
        }
        let (selector, stored) = (self.selection.selector.clone(), stored.clone());
        let entry = &self.selection.entry;
        Box::pin(self.reader.in_background(entry, move |reader, entry| {
            selector.matches(reader, entry, &SelectableFields::of(&stored))
        }))
        .await
    }

    async fn next(&mut self) -> Result<Option<Chunk>, ApiError> {
        if self.finished || self.left == 0 {
            return Ok(None);
        }
        let chunk = match self.first.take() {
            Some(chunk) => chunk,
            None => {
                let chunk = self.read_chunk().await.map_err(storage_error)?;
                self.in_version(chunk).await?
            }
        };
        match chunk.items.last() {
            Some(last) if chunk.remaining > 0 => {
                self.next_key = last.key.to_vec();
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
                count_within(chunk.items.iter().map(|one| &one.value), CONVERTED_CHUNK_BYTES);
            chunk.remaining += chunk.items.drain(count..).len();
            let values = chunk.items.iter_mut().map(|stored| &mut stored.value).collect();
            self.reader.bring_to_version(entry, values).await?;
        }
        Ok(chunk)
    }

    async fn read_chunk(&mut self) -> Result<Chunk, StorageError> {
        let limit = match self.limit {
            limit @ 1.. if self.selection.selects_all() => limit.min(self.chunk_records),
            _ => self.chunk_records,
        };
        if let Some(all) = &self.indexed {
            let rest = &all[all.partition_point(|stored| stored.key < self.next_key)..];
            let (items, after) = rest.split_at(limit.min(rest.len()));
            return Ok(Chunk { items: items.to_vec(), remaining: after.len() });
        }
        let storage = &self.reader.storage;
        let (prefix, start, revision) = (self.prefix.as_bytes(), &self.next_key, self.revision);
        if self.is_single && revision == 0 && start[..] <= *prefix {
            let (found, revision) = match self.allows_stale {
                true => storage.get_recent(prefix).await?,
                false => storage.get(prefix).await?,
            };
            self.revision = revision;
            return Ok(Chunk { items: Vec::from_iter(found), remaining: 0 });
        }
        let begun_us = timer::monotonic_us();
        // A given revision reads the same on every member that has reached it, so it needs no quorum.
        let local = match self.allows_stale || revision > 0 {
            true => Some(storage.range_part([prefix, start], limit, revision, true).await),
            false => None,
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

/// Where a list starts, and at which revision.
struct Start {
    /// 0 for the newest.
    revision: i64,
    key: String,
}

impl Start {
    async fn of(
        reader: &ObjectReader,
        options: &ListOptions,
        directory: &str,
    ) -> Result<Start, ApiError> {
        let version = options.resource_version.unwrap_or(0);
        if !options.continue_token.is_empty() {
            let token = ContinueToken::decode(&options.continue_token, directory)?;
            if version > 0 {
                return Err(ApiError::bad_request(
                    "specifying resource version is not allowed when using continue",
                ));
            }
            return Ok(Start { revision: token.revision.max(0), key: token.start_key });
        }
        let key = directory.to_owned();
        let exact = match options.version_match {
            Some(VersionMatch::Exact) => true,
            Some(VersionMatch::NotOlderThan) => false,
            // A paginated request without resourceVersionMatch means the exact version.
            None => options.limit > 0 && version > 0,
        };
        if exact {
            return Ok(Start { revision: version, key });
        }
        reader.wait_for(directory, version).await?;
        Ok(Start { revision: 0, key })
    }
}
