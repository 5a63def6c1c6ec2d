//! Encodes list items and the envelope around them.

use std::rc::Rc;

use bytes::{BufMut, Bytes, BytesMut};
use mainstay_json::parser::glance_at_text;
use mainstay_json::{Value, json};
use mainstay_machinery::codec::protobuf::ListEncoder;
use mainstay_machinery::request::negotiation::{Encoding, Representation, Shape};
use mainstay_machinery::status::ApiError;
use mainstay_machinery::{object, value};
use mainstay_resources::table;

use super::{Style, context};
use crate::encoding;
use crate::encoding::{encode_value, stored_metadata_message};
use crate::registry::Registry;
use crate::registry::catalog::Entry;
use crate::registry::selectable::SelectableFields;
use crate::shape::{IncludeObject, ShapeContext, shape_item, shape_list};
use crate::storage::Stored;

/// In indented JSON items lie two levels deep.
const NEW_LINE: &[u8] = b"\n    ";

const MANAGED: &str = "managedFields";

/// Writes the items of one list.
pub(super) struct Items {
    pub(super) registry: Rc<Registry>,
    entry: Rc<Entry>,
    pub(super) style: Style,
    /// `None` for JSON.
    protobuf: Option<ListEncoder<'static>>,
    any_written: bool,
}

impl Items {
    /// `None` for a list that can only be written as a whole.
    pub(super) fn of(registry: &Rc<Registry>, entry: &Rc<Entry>, style: Style) -> Option<Items> {
        let row = &entry.resource;
        let protobuf = match (style.representation.encoding, style.representation.shape) {
            (Encoding::Protobuf, Shape::Object) => Some(encoding::list_encoder(entry)),
            (Encoding::Protobuf, Shape::PartialMetadata(version)) => {
                Some(encoding::metadata_list_encoder(version.group_version()))
            }
            (_, Shape::Table(_)) if table::has_own_order(&row.group, &row.plural) => return None,
            (Encoding::Json, _) => None,
            _ => return None,
        };
        let (registry, entry) = (registry.clone(), entry.clone());
        Some(Items { registry, entry, style, protobuf, any_written: false })
    }

    /// Whether the list begins with its length.
    pub(super) fn has_length(&self) -> bool {
        self.protobuf.is_some()
    }

    /// Whether reading an object twice gives the same bytes. A conversion webhook may not.
    pub(super) fn are_repeatable(&self) -> bool {
        self.entry.conversion().is_none()
    }

    /// Whether this one is only copied, which can't fail.
    pub(super) fn is_copied(&self, stored: &Stored) -> bool {
        self.is_plain_json() && self.entry.serves_as_stored(&stored.value)
    }

    fn is_plain_json(&self) -> bool {
        self.style.representation == Representation::default()
    }

    /// Appends the next item.
    pub(super) fn write(&mut self, stored: &Stored, out: &mut BytesMut) -> Result<(), ApiError> {
        if let Some(encoder) = &self.protobuf {
            ListEncoder::put_item(&self.message(encoder, stored)?, out);
            return Ok(());
        }
        let pretty = self.style.representation.pretty;
        if std::mem::replace(&mut self.any_written, true) {
            out.put_u8(b',');
            out.put_slice(if pretty { NEW_LINE } else { b"" });
        }
        // Custom objects keep `kind` and `apiVersion` in lists.
        let typed = self.entry.custom.is_some();
        if self.is_plain_json()
            && let Some(splice) = &self.entry.splice
            && splice.write(&stored.value, stored.revision, typed, out)
        {
            return Ok(());
        }
        if let Some(managed) = self.managed_fields_of_row(stored) {
            return self.write_row(stored, managed, out);
        }
        match self.tree(stored)? {
            Value::Object(item) if !pretty => {
                let mut json = Vec::with_capacity(stored.value.len());
                value::write_json(&item, &mut json);
                out.put_slice(&json);
            }
            item => put_indented(&encode_value(&item, Encoding::Json, pretty), out),
        }
        Ok(())
    }

    /// The text of `managedFields`, if the row can embed it unchanged. It is expensive to decode,
    /// and only custom columns could read it.
    fn managed_fields_of_row<'a>(&self, stored: &'a Stored) -> Option<&'a [u8]> {
        let Representation { shape, pretty, .. } = self.style.representation;
        let is_carried = matches!(shape, Shape::Table(_))
            && !pretty
            && self.style.include == IncludeObject::Metadata
            && self.entry.custom.is_none()
            && self.entry.serves_as_stored(&stored.value);
        let text = is_carried.then(|| glance_at_text(&stored.value, ["metadata", MANAGED]))?;
        text.filter(|text| text.starts_with(b"["))
    }

    /// Builds the row without `managed`, a slice of the stored value, and splices that in
    /// undecoded.
    fn write_row(
        &self,
        stored: &Stored,
        managed: &[u8],
        out: &mut BytesMut,
    ) -> Result<(), ApiError> {
        /// Closes the metadata, the object and the row, each the last member of the next.
        const ENDS: &[u8] = b"}}}";
        let Stored { key, value, revision, .. } = stored;
        let start = managed.as_ptr().addr() - value.as_ptr().addr();
        let lighter = [&value[..start], b"null", &value[start + managed.len()..]].concat();
        let mut object = self.registry.decode_value(&self.entry, key, &lighter, *revision)?;
        object::metadata_mut(&mut object).remove(MANAGED);
        let mut row = Vec::with_capacity(lighter.len());
        shape_item(&self.context(), object, self.style.representation.shape).write(&mut row);
        let open = row.strip_suffix(ENDS).expect("a row ends with its object's metadata");
        for part in [open, b",\"", MANAGED.as_bytes(), b"\":", managed, ENDS] {
            out.put_slice(part);
        }
        Ok(())
    }

    /// How much [`write`](Items::write) is going to append, in a list that [has a length](Items::has_length).
    pub(super) fn bytes_of(&self, stored: &Stored) -> Result<usize, ApiError> {
        let encoder = self.protobuf.as_ref().expect("only protobuf is counted");
        let measure = || Ok(ListEncoder::item_bytes(&self.message(encoder, stored)?));
        let is_whole = self.style.representation.shape == Shape::Object;
        self.registry.kept.lengths.get_or(stored, (&self.entry.api_version, is_whole), measure)
    }

    fn message(&self, encoder: &ListEncoder<'_>, stored: &Stored) -> Result<Bytes, ApiError> {
        let direct = match self.style.representation.shape {
            Shape::Object => self.registry.message(&self.entry, stored),
            _ => stored_metadata_message(&self.entry, &stored.value, stored.revision)
                .map(Bytes::from),
        };
        direct.map_or_else(|| Ok(encoder.message(&self.tree(stored)?).into()), Ok)
    }

    fn tree(&self, stored: &Stored) -> Result<Value, ApiError> {
        let shape = self.style.representation.shape;
        let object = SelectableFields::of(stored).for_shape(&self.registry, &self.entry, shape)?;
        Ok(shape_item(&self.context(), object, shape))
    }

    fn context(&self) -> ShapeContext<'_> {
        context(&self.entry, self.style.include, self.style.now)
    }

    /// The envelope before and after items of this total length. For JSON it only matters whether
    /// that is zero.
    pub(super) fn around(&self, metadata: Value, bytes: usize) -> [Bytes; 2] {
        if let Some(encoder) = &self.protobuf {
            return encoder.around(&metadata, bytes).map(Bytes::from);
        }
        let Representation { encoding, shape, pretty } = self.style.representation;
        let mut list = Value::Object(shape_list(&self.context(), metadata, Vec::new(), shape));
        if bytes == 0 {
            return [encode_value(&list, encoding, pretty), Bytes::new()];
        }
        // The items go where two encodings with different placeholder items differ.
        let name = if matches!(shape, Shape::Table(_)) { "rows" } else { "items" };
        let [one, other] = [0, 1].map(|digit| {
            list[name] = json!([digit]);
            encode_value(&list, encoding, pretty)
        });
        let offset = one.iter().zip(&other).take_while(|(one, other)| one == other).count();
        [one.slice(..offset), one.slice(offset + 1..)]
    }
}

/// Splitting at line breaks is safe, because JSON strings contain none.
fn put_indented(json: &[u8], out: &mut BytesMut) {
    for (number, line) in json.trim_ascii_end().split(|byte| *byte == b'\n').enumerate() {
        out.put_slice(if number > 0 { NEW_LINE } else { b"" });
        out.put_slice(line);
    }
}
