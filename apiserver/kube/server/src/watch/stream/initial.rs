//! The state that a watch starts from, as ADDED events.

use std::rc::Rc;
use std::vec;

use mainstay_discovery::limits::LIST_CHUNK_BYTES;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::storage::PageItem;
use mainstay_machinery::request::negotiation::Representation;
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::ApiError;
use mainstay_runtime::pacer::pace;
use mainstay_runtime::timer;

use super::{Output, Watch, WatchRequest};
use crate::fairness::Seats;
use crate::metrics::watch_cache::{self, INITIAL_EVENTS};
use crate::reader::ObjectReader;
use crate::reader::list::ListReader;
use crate::response::encodings::shape_code;
use crate::response::segments::{Needs, Pieces, Segments};
use crate::watch::events::EventWriter;

pub(super) struct Initial {
    target: Target,
    /// The revision of the state.
    pub(super) revision: i64,
    /// The unsent events that equal watches share, or else the unread objects.
    shared: Pieces,
    chunks: Option<ListReader>,
    /// The unsent objects of the current chunk.
    rest: vec::IntoIter<PageItem>,
    /// Whether a bookmark marks the end of the initial events.
    bookmark: bool,
    begun_us: u64,
    /// They are released once the initial events are sent.
    seats: Option<Seats>,
}

impl Initial {
    /// Begins to read the state, and takes the request's seats. `None` if the watch resumes instead.
    pub(super) async fn read(
        reader: &Rc<ObjectReader>,
        request: &mut WatchRequest,
    ) -> Result<Option<Box<Initial>>, ApiError> {
        let WatchRequest { target, options, held, .. } = request;
        let version = options.resource_version.unwrap_or(0);
        if version != 0 && !options.send_initial_events {
            return Ok(None);
        }
        let begun_us = timer::monotonic_us();
        reader.wait_for(&target.entry.directory(""), version).await?;
        let of_list = ListOptions {
            labels: options.labels.clone(),
            fields: options.fields.clone(),
            shard_selector: options.shard_selector.clone(),
            resource_version: options.resource_version.filter(|version| *version == 0),
            ..ListOptions::default()
        };
        let chunks = ListReader::start(reader.clone(), target.clone(), of_list).await?;
        Ok(Some(Box::new(Initial {
            target: target.clone(),
            revision: chunks.revision(),
            shared: Box::new(std::iter::empty()),
            chunks: Some(chunks),
            rest: Default::default(),
            bookmark: options.send_initial_events && options.allow_bookmarks,
            begun_us,
            seats: held.take(),
        })))
    }
}

impl Watch {
    /// The next part of the initial events.
    pub(super) async fn write_initial(&mut self) -> Result<Output, ApiError> {
        if let Some(events) = self.initial.as_mut().and_then(|initial| initial.shared.next()) {
            if let Some(gzip) = &self.gzip {
                gzip.count_sent_piece();
            }
            return Ok(Output::Bytes(events));
        }
        let events = self.encode_initial_events().await?;
        if events.is_empty() {
            return Ok(Output::Nothing);
        }
        self.to_part(vec![events.into()]).await.map(Output::Bytes)
    }

    /// Takes the initial events from those of equal watches, if possible. Plain JSON is only copied anyway.
    pub(super) async fn share_initial_events(&mut self) -> Option<()> {
        let format = self.format().filter(|_| self.representation != Representation::default())?;
        let initial = self.initial.as_mut()?;
        let reader = &self.reader;
        let entry = &self.entry;
        let selector = &self.selection.selector;
        let encode = async |objects: Vec<PageItem>, _| {
            let mut writer = EventWriter::shared(selector, format, entry, reader);
            let mut objects = objects.into_iter();
            let mut out = Vec::new();
            while objects.len() > 0 {
                writer.initial(&mut objects, out.len() + LIST_CHUNK_BYTES, &mut out).await?;
                pace().await;
            }
            Ok(out)
        };
        let variant = ("events", format.0 as u8, shape_code(format.1));
        let needs = Needs { gzip: self.gzip.is_some(), length: false };
        let segments =
            Segments::of(reader, initial.chunks.as_ref()?, (variant, needs), encode).await?;
        watch_cache::count(&INITIAL_EVENTS, entry, segments.objects());
        initial.shared = match &self.gzip {
            Some(gzip) => gzip.add_segments(segments),
            None => segments.pieces(false),
        };
        initial.chunks = None;
        Some(())
    }

    /// Encodes about a chunk of the initial events.
    async fn encode_initial_events(&mut self) -> Result<Vec<u8>, ApiError> {
        let mut out = Vec::new();
        while out.len() < LIST_CHUNK_BYTES
            && let Some(mut initial) = self.initial.take()
        {
            if let Some(chunks) = initial.chunks.as_mut().filter(|_| initial.rest.len() == 0) {
                initial.rest = chunks.next_chunk().await?.unwrap_or_default().into_iter();
                watch_cache::count(&INITIAL_EVENTS, &self.entry, initial.rest.len());
            }
            pace().await;
            let mut writer = self.writer();
            if initial.rest.len() > 0 {
                let bytes: usize = initial.rest.as_slice().iter().map(PageItem::value_length).sum();
                // With room for the object that fills it.
                out.reserve(bytes.min(LIST_CHUNK_BYTES * 9 / 8 - out.len()));
                writer.initial(&mut initial.rest, LIST_CHUNK_BYTES, &mut out).await?;
                self.columns_sent = writer.columns_sent;
                self.initial = Some(initial);
                continue;
            }
            if initial.bookmark {
                out.extend_from_slice(&writer.bookmark(self.start_revision - 1, true));
                self.columns_sent = writer.columns_sent;
                watch_cache::listed(&initial.target, initial.begun_us);
            }
            self.counted = initial.seats.and_then(Seats::begun);
        }
        Ok(out)
    }
}
