//! Snapshot files. `folder` lists them, `draft` writes one on `thread`, `file` reads one and looks
//! up keys, and `load` loads one into memory. `outgoing` sends one to a peer, `partial` receives
//! one and `incoming` installs it.

mod deletable;
mod draft;
mod file;
mod folder;
mod incoming;
mod load;
mod outgoing;
mod partial;
mod thread;

#[cfg(test)]
mod tests;
#[cfg(test)]
mod transfer_tests;

pub use draft::Draft;
pub(crate) use draft::Verification;
pub(crate) use file::SnapshotFile;
pub(crate) use folder::SnapshotFolder;
pub use incoming::Incoming;
pub use load::load;
pub(crate) use outgoing::Outgoing;
pub(crate) use partial::Partial;
pub(crate) use thread::SnapshotThread;
