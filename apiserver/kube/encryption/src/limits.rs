//! The limits of stored values, each with its reason.

/// What a compressed value may expand to. kube-apiserver compresses nothing larger.
pub(crate) const DECOMPRESSED_BYTES: usize = (1536 - 64) << 10;
