//! The format of scheduled backups and WAL archives, and where they are kept. The server writes them, and
//! `mainstayctl` reads them.
//!
//! A `location` is a folder or a bucket. Its `inventory` has the backups of each `history`, which an `archive` may
//! continue, and which stay as long as their `retention` says.

pub mod archive;
pub mod history;
pub mod inventory;
pub mod limits;
pub mod location;
pub mod retention;
