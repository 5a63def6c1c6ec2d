//! Encodes lists item by item.

use bytes::BytesMut;
use mainstay_json::{Value, copy};

use super::{TypeMeta, encode_message, put_after_message, put_before_message, wire};
use crate::schema::{Schema, TypeId};

/// Field numbers shared by all list types.
pub(super) const METADATA: u32 = 1;
pub(super) const ITEMS: u32 = 2;

/// Encodes the parts of a list. Concatenated, they equal the output of
/// [`encode_object`](super::encode_object).
pub struct ListEncoder<'s> {
    pub schema: &'s Schema,
    pub item_type: TypeId,
    /// The type of the list.
    pub type_meta: TypeMeta,
}

impl ListEncoder<'_> {
    /// The message of an item.
    pub fn message(&self, item: &Value) -> Vec<u8> {
        encode_message(self.schema, self.item_type, item)
    }

    /// Appends a message as an item.
    pub fn put_item(message: &[u8], out: &mut BytesMut) {
        out.extend_from_slice(wire::Short::head(ITEMS, message.len()).bytes());
        copy::pieces(message).for_each(|piece| out.extend_from_slice(piece));
    }

    /// The number of bytes that `put_item` appends.
    pub fn item_bytes(message: &[u8]) -> usize {
        wire::bytes_width(ITEMS, message.len())
    }

    /// The bytes before and after items of this total length. `metadata` is a ListMeta.
    pub fn around(&self, metadata: &Value, bytes: usize) -> [Vec<u8>; 2] {
        const LIST_META: &str = "io.k8s.apimachinery.pkg.apis.meta.v1.ListMeta";
        let list_meta = self.schema.type_named(LIST_META).expect("the table has ListMeta");
        let metadata = encode_message(self.schema, list_meta, metadata);
        let mut head = Vec::with_capacity(metadata.len() + 96);
        let mut tail = Vec::new();
        let length = wire::bytes_width(METADATA, metadata.len()) + bytes;
        put_before_message(&mut head, &self.type_meta, length);
        wire::put_bytes(&mut head, METADATA, &metadata);
        put_after_message(&mut tail);
        [head, tail]
    }
}
