//! Fuzz targets for the parsers of untrusted input. None may panic, and each checks its parser's
//! invariants.
//!
//! `tests/fuzz/` runs them under libFuzzer; the `robustness` tests run them on a corpus and on
//! [`mutations`](mutate) of it.

mod credentials;
mod expressions;
mod kubernetes;
mod log;
pub mod mutate;
mod peer;
mod wire;

pub use credentials::credentials;
pub use expressions::cel;
pub use kubernetes::{cbor, html_links, json, label_selector, patch, protobuf, yaml};
pub use log::{log_frame, packed_piece};
pub use peer::peer_message;
pub use wire::{etcd_message, gateway_json, grpc_framing, hpack, http2};

/// A fuzz target.
pub type Target = fn(&[u8]);

/// All of them, by the names of their folders in `tests/fuzz/corpus`.
pub const TARGETS: [(&str, Target); 17] = [
    ("http2", http2),
    ("hpack", hpack),
    ("grpc_framing", grpc_framing),
    ("etcd_message", etcd_message),
    ("gateway_json", gateway_json),
    ("log_frame", log_frame),
    ("packed_piece", packed_piece),
    ("peer_message", peer_message),
    ("protobuf", protobuf),
    ("json", json),
    ("yaml", yaml),
    ("cbor", cbor),
    ("patch", patch),
    ("label_selector", label_selector),
    ("html_links", html_links),
    ("credentials", credentials),
    ("cel", cel),
];
