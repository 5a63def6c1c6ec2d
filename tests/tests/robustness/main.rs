//! Malformed input, misbehaving clients and the fuzz corpus.

#![allow(clippy::unwrap_used)]

mod abuse;
mod abuse_messages;
mod fuzz_corpus;
mod hostile_extensions;
mod hostile_requests;
mod hostile_tokens;
mod hostile_users;
mod http2;
mod resources;
