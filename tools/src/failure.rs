//! The errors of all commands.

use std::fmt::Display;
use std::io;
use std::path::Path;

use mainstay_backup::location::Location;
use mainstay_engine::driver::disk::DiskError;
use thiserror::Error;

#[derive(Debug, Error)]
pub(crate) enum Failure {
    /// A failed file operation.
    #[error("{doing} {path}: {source}")]
    File { doing: &'static str, path: String, source: io::Error },
    /// A damaged or unsupported etcd database.
    #[error("{path}: {source}")]
    Database { path: String, source: mainstay_bbolt::Error },
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// See [`Losses`](crate::report::Losses).
    #[error(
        "the result is incomplete or old, as the warnings say. To take it all the same, give --accept-loss"
    )]
    Loss,
    /// A response of the Kubernetes API that is not a success.
    #[error("{text}")]
    Refused { code: u16, text: String },
    #[error("{0}")]
    Other(String),
}

impl Failure {
    pub(crate) fn file(doing: &'static str, path: &Path) -> impl Fn(io::Error) -> Failure + use<> {
        let path = path.display().to_string();
        move |source| Failure::File { doing, path: path.clone(), source }
    }

    pub(crate) fn at<Kind>(
        doing: &'static str,
        location: &Location<Kind>,
    ) -> impl Fn(io::Error) -> Failure + use<Kind> {
        Failure::file(doing, location.to_string().as_ref())
    }

    /// Whether a file may be intact, and only cannot be read here and now.
    pub(crate) fn is_inaccessible(&self) -> bool {
        matches!(self, Failure::File { source, .. } if mainstay_backup::location::is_inaccessible(source) || source.kind() == io::ErrorKind::StorageFull)
    }

    pub(crate) fn other(text: impl Display) -> Failure {
        Failure::Other(text.to_string())
    }
}
