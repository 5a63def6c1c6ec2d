//! Encodes list items and the envelope around them.

use std::rc::Rc;
use std::sync::Arc;

use bytes::{BufMut, Bytes, BytesMut};
use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Entry;
use mainstay_kube_base::encoding::{self, encode_value};
use mainstay_kube_base::storage::cache::encodings::Version;
use mainstay_kube_base::storage::{PageItem, Stored};
use mainstay_machinery::codec::protobuf::ListEncoder;
use mainstay_machinery::codec::{cbor, yaml_text};
use mainstay_machinery::request::negotiation::{Encoding, Representation, Shape};
use mainstay_machinery::schema::Schema;
use mainstay_machinery::status::ApiError;
use mainstay_net::metrics::{Counter, REGISTRY};
use mainstay_request::Section;
use mainstay_runtime::pacer::Pacer;

use super::{Style, context};
use crate::reader::ObjectReader;
use crate::reader::list::ListReader;
use crate::reader::selectable::SelectableFields;
use crate::response::encodings::{self, CachedEncoding, CachingEncoder, shape_code};
use crate::response::segments::{Needs, Segments};
use crate::response::shape::{ShapeContext, shape_item, shape_list};

/// In indented JSON items lie two levels deep.
const NEW_LINE: &[u8] = b"\n    ";

static TRANSCODED: Counter<2> = Counter::new(
    &REGISTRY,
    "mainstay_list_transcodings_total",
    "Objects that were transcoded to protobuf for a list.",
    &["group", "resource"],
);

/// Writes the items of one list.
pub(super) struct Items {
    pub(super) reader: Rc<ObjectReader>,
    entry: Rc<Entry>,
    pub(super) style: Style,
    /// The messages in protobuf, and otherwise the items of compact JSON.
    encoder: CachingEncoder,
    /// The size of the items written so far: bytes in protobuf, and otherwise their number.
    pub(super) written_size: usize,
}

impl Items {
    /// `None` for a list that can only be written as a whole.
    pub(super) fn of(reader: &Rc<ObjectReader>, entry: &Rc<Entry>, style: Style) -> Option<Items> {
        let shape = style.representation.shape;
        let table = &entry.kind.table;
        if matches!(shape, Shape::Table(_)) && (table.sort.is_some() || table.amend.is_some()) {
            return None;
        }
        let variant = match style.representation.encoding {
            Encoding::Protobuf => CachedEncoding::message_of(shape)?,
            _ => CachedEncoding::JsonItem(shape, style.include),
        };
        let encoder = CachingEncoder::new(reader, entry, variant);
        Some(Items {
            reader: reader.clone(),
            entry: entry.clone(),
            style,
            encoder,
            written_size: 0,
        })
    }

    pub(super) fn encoding(&self) -> Encoding {
        self.style.representation.encoding
    }

    /// Whether reading an object twice gives the same bytes. A conversion webhook may not.
    pub(super) fn are_repeatable(&self) -> bool {
        self.entry.conversion().is_none()
    }

    /// Whether this one is only copied, which can't fail.
    pub(super) fn is_copied(&self, item: &PageItem) -> bool {
        self.is_plain_json() && self.entry.serves_as_stored(&item.load().value)
    }

    fn is_plain_json(&self) -> bool {
        self.style.representation == Representation::default()
    }

    /// Calls `work` with an item, on another thread if that takes long.
    pub(super) async fn compute<T: Send + 'static>(
        &self,
        pacer: &mut Pacer,
        item: &PageItem,
        work: fn(&Items, &Stored) -> Result<T, ApiError>,
    ) -> Result<T, ApiError> {
        let stored = &*item.load();
        match pacer.attempt(stored.value.len(), || work(self, stored)).await {
            Some(result) => result,
            None => {
                let stored = stored.clone();
                Box::pin(self.elsewhere(move |items| work(items, &stored))).await
            }
        }
    }

    /// Like [`write`](Self::write), on another thread. `out` goes there too, because the item may be too long
    /// to be copied on a core.
    pub(super) async fn write_elsewhere(
        &mut self,
        stored: &Stored,
        out: &mut BytesMut,
    ) -> Result<(), ApiError> {
        let stored = stored.clone();
        let before = std::mem::take(out).freeze();
        let writing = self.elsewhere(move |items| {
            let mut out = BytesMut::from(&before[..]);
            items.write(&stored, &mut out).map(|()| (out, items.written_size))
        });
        (*out, self.written_size) = writing.await?;
        Ok(())
    }

    async fn elsewhere<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Items) -> Result<T, ApiError> + Clone + Send + 'static,
    ) -> Result<T, ApiError> {
        let Items { style, encoder, written_size, .. } = *self;
        let job = move |reader: &Rc<ObjectReader>, entry: &Rc<Entry>| {
            let reader = reader.clone();
            let entry = entry.clone();
            work(&mut Items { reader, entry, style, encoder, written_size })
        };
        self.reader.in_background(&self.entry, job).await
    }

    /// The items of an unread list, if they are cached as segments. Tables show ages, and plain JSON is only copied.
    pub(super) async fn shared(&self, chunks: &ListReader) -> Option<Segments> {
        let Representation { encoding, shape, pretty } = self.style.representation;
        if matches!(shape, Shape::Table(_)) || (self.is_plain_json() && !self.style.gzip) {
            return None;
        }
        let encode = async |objects: Vec<PageItem>, is_first: bool| {
            let reader = self.reader.clone();
            let entry = self.entry.clone();
            let encoder = self.encoder.without_adding();
            let mut items =
                Items { reader, entry, encoder, written_size: usize::from(!is_first), ..*self };
            let mut out = BytesMut::with_capacity(objects.iter().map(PageItem::value_length).sum());
            let mut pacer = Pacer::default();
            for item in &objects {
                let stored = &item.load();
                let start = out.len();
                match pacer.attempt(stored.value.len(), || items.write(stored, &mut out)).await {
                    Some(result) => result?,
                    None => {
                        out.truncate(start);
                        Box::pin(items.write_elsewhere(stored, &mut out)).await?;
                    }
                }
            }
            Ok(out.into())
        };
        let variant = ("items", encoding as u8, shape_code(shape), pretty);
        let needs = Needs { gzip: self.style.gzip, length: encoding == Encoding::Protobuf };
        Segments::of(&self.reader, chunks, (variant, needs), encode).await
    }

    /// Whether every item is rendered from a template.
    pub(super) fn have_templates(&self) -> bool {
        let Representation { encoding, pretty, .. } = self.style.representation;
        encoding == Encoding::Json && !pretty && !self.is_plain_json()
    }

    /// Does the part of writing an item that can fail.
    pub(super) fn template(&self, stored: &Stored) -> Result<Arc<[u8]>, ApiError> {
        self.encoder.get(&self.reader, &self.entry, stored)
    }

    /// Appends the next item, given its [`template`](Items::template).
    pub(super) fn render(&mut self, template: &[u8], stored: &Stored, out: &mut BytesMut) {
        if self.written_size > 0 {
            out.put_u8(b',');
        }
        encodings::render(template, &stored.value, self.style.now.unix_seconds(), out);
        self.written_size += 1;
    }

    /// An item's protobuf message, and whether it was cached.
    pub(super) fn message(&self, stored: &Stored) -> Result<(Arc<[u8]>, bool), ApiError> {
        if let Some(message) = self.encoder.cached(&self.reader, Version::of(stored)) {
            return Ok((message, true));
        }
        TRANSCODED.add([&self.entry.resource.group, &self.entry.resource.plural], 1);
        Ok((self.encoder.make(&self.reader, &self.entry, &SelectableFields::of(stored))?, false))
    }

    /// Appends the next item of a protobuf list.
    pub(super) fn write_message(&mut self, message: &[u8], out: &mut BytesMut) {
        ListEncoder::put_item(message, out);
        self.written_size += ListEncoder::item_bytes(message);
    }

    /// Appends the next item.
    pub(super) fn write(&mut self, stored: &Stored, out: &mut BytesMut) -> Result<(), ApiError> {
        match self.encoding() {
            Encoding::Protobuf => {
                self.write_message(&self.message(stored)?.0, out);
                return Ok(());
            }
            Encoding::Json => self.write_json(stored, out)?,
            // Lists are not indented below their key.
            Encoding::Yaml => {
                out.put_slice(yaml_text::write(&vec![self.tree(stored)?].into()).as_bytes())
            }
            Encoding::Cbor => {
                let is_typed =
                    self.style.representation.shape == Shape::Object && self.entry.custom.is_none();
                let type_id = is_typed.then_some(self.entry.resource.type_id);
                let item = cbor::encode(Schema::builtin(), type_id, &self.tree(stored)?);
                out.put_slice(&item[cbor::PREFIX.len()..]);
            }
        }
        self.written_size += 1;
        Ok(())
    }

    fn write_json(&self, stored: &Stored, out: &mut BytesMut) -> Result<(), ApiError> {
        let pretty = self.style.representation.pretty;
        if self.written_size > 0 {
            out.put_u8(b',');
            out.put_slice(if pretty { NEW_LINE } else { b"" });
        }
        if pretty {
            put_indented(&encode_value(&self.tree(stored)?, Encoding::Json, true), out);
            return Ok(());
        }
        // Custom objects keep `kind` and `apiVersion` in lists.
        let typed = self.entry.custom.is_some();
        let splice = self.entry.splice.as_ref().filter(|_| self.is_plain_json());
        if !splice.is_some_and(|splice| splice.write(&stored.value, stored.revision, typed, out)) {
            let template = self.template(stored)?;
            encodings::render(&template, &stored.value, self.style.now.unix_seconds(), out);
        }
        Ok(())
    }

    /// How much [`write`](Items::write) is going to add to `written_size`.
    pub(super) fn size_of(&self, stored: &Stored) -> Result<usize, ApiError> {
        if self.encoding() != Encoding::Protobuf {
            return Ok(1);
        }
        Ok(ListEncoder::item_bytes(&self.message(stored)?.0))
    }

    fn tree(&self, stored: &Stored) -> Result<Value, ApiError> {
        let shape = self.style.representation.shape;
        let object = SelectableFields::of(stored).for_shape(&self.reader, &self.entry, shape)?;
        Ok(shape_item(&self.context(), object, shape))
    }

    fn context(&self) -> ShapeContext<'_> {
        context(&self.entry, self.style.include, self.style.now)
    }

    /// The envelope before and after items of this total size. For JSON and YAML it only matters
    /// whether that is zero. That of a table has the definitions of any number of columns.
    pub(super) async fn envelope(
        &self,
        metadata: Value,
        size: usize,
    ) -> Result<[Bytes; 2], ApiError> {
        match Section::attempt(|| self.around(metadata.clone(), size)) {
            Some(envelope) => Ok(envelope),
            None => Box::pin(self.elsewhere(move |items| Ok(items.around(metadata, size)))).await,
        }
    }

    fn around(&self, metadata: Value, size: usize) -> [Bytes; 2] {
        let Representation { encoding, shape, pretty } = self.style.representation;
        if encoding == Encoding::Protobuf {
            let encoder = match shape {
                Shape::PartialMetadata(version) => {
                    encoding::metadata_list_encoder(version.group_version())
                }
                _ => encoding::list_encoder(&self.entry),
            };
            return encoder.around(&metadata, size).map(Bytes::from);
        }
        let mut list = Value::Object(shape_list(&self.context(), metadata, Vec::new(), shape));
        if size == 0 {
            return [encode_value(&list, encoding, pretty), Bytes::new()];
        }
        // The items go where two encodings with different placeholder items differ.
        let name = if matches!(shape, Shape::Table(_)) { "rows" } else { "items" };
        let [one, other] = [0, 1].map(|digit| {
            list[name] = json!([digit]);
            encode_value(&list, encoding, pretty)
        });
        let offset = one.iter().zip(&other).take_while(|(one, other)| one == other).count();
        let head = one.slice(..offset);
        let tail = one.slice(offset + 1..);
        match encoding {
            // Each item has its own dash and line break.
            Encoding::Yaml => [head.slice(..offset - "- ".len()), tail.slice("\n".len()..)],
            Encoding::Cbor => {
                let before_array = &head[..offset - cbor::array_head(1).len()];
                [[before_array, &cbor::array_head(size)].concat().into(), tail]
            }
            _ => [head, tail],
        }
    }
}

/// Splitting at line breaks is safe, because JSON strings contain none.
fn put_indented(json: &[u8], out: &mut BytesMut) {
    for (number, line) in json.trim_ascii_end().split(|byte| *byte == b'\n').enumerate() {
        out.put_slice(if number > 0 { NEW_LINE } else { b"" });
        out.put_slice(line);
    }
}
