//! The aggregated API servers.

mod priorities;
