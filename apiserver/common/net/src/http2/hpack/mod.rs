//! HPACK header compression (RFC 7541).
//!
//! [`Decoder`] turns request header blocks into validated [`Field`]s, and [`Encoder`] writes
//! response header blocks.

mod decoder;
mod encoder;
mod field;
mod huffman;
mod integer;
mod static_table;

pub(super) use decoder::{DecodeError, Decoder};
pub(super) use encoder::{Encoder, is_of_connection};
pub(super) use field::{Field, Name};
