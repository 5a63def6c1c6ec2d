//! The metadata that the server maintains, for stored objects and for reviews and token requests alike.

pub mod managed;
pub mod new_object;
pub mod status;
