//! Open files that executors hold, and that may be deleted meanwhile.

use std::ops::Deref;

use crate::driver::disk::fs::File;
use crate::driver::simulated::{self, JobKind};

/// A file that another thread closes. Closing a deleted file frees its blocks, which waits for the
/// disk.
#[derive(Debug)]
pub(super) struct DeletableFile(Option<File>);

impl From<File> for DeletableFile {
    fn from(file: File) -> DeletableFile {
        DeletableFile(Some(file))
    }
}

impl Deref for DeletableFile {
    type Target = File;

    fn deref(&self) -> &File {
        self.0.as_ref().expect("it is open until it is dropped")
    }
}

impl Drop for DeletableFile {
    fn drop(&mut self) {
        let file = self.0.take();
        let close = move || drop(file);
        match simulated::host() {
            Some(host) => host.run_job(JobKind::Disk, Box::new(close)),
            // Without a thread, it is closed here.
            None => drop(std::thread::Builder::new().name("close".to_owned()).spawn(close)),
        }
    }
}
