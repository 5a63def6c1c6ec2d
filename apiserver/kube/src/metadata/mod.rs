//! The metadata that the server maintains, for stored objects and for reviews and token requests alike.

mod applied_nulls;
pub(crate) mod managed;
pub(crate) mod new_object;
pub(crate) mod status;
