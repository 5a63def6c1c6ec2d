//! The released schedule, which knows only folders.

use std::fs::{self, File};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use mainstay_engine::Store;
use mainstay_engine::runtime::signal::Shutdown;
use mainstay_net::serving::Serving;

use super::Backups;
use crate::EtcdServerOptions;

/// Where, how often and what to back up.
#[derive(Debug, Clone)]
pub struct Schedule {
    pub directory: PathBuf,
    /// At least a second, the resolution of the file names.
    pub interval: Duration,
    /// The number of files to keep; at least 1.
    pub retention: usize,
    /// The data directory whose certificate authority and service account key are included.
    pub keys_of: Option<PathBuf>,
}

impl Schedule {
    fn backups(&self) -> Backups {
        let Schedule { directory, interval, retention, keys_of } = self.clone();
        Backups {
            location: (&directory).into(),
            interval,
            retention,
            keys_of,
            settings: String::new(),
        }
    }

    /// Creates the directory and checks that files can be written to it.
    pub fn prepare(&self) -> io::Result<()> {
        self.backups().create_folder()?;
        let probe = self.directory.join(format!(".probe-{}", std::process::id()));
        File::create(&probe).and_then(|_| fs::remove_file(&probe))
    }

    /// Takes backups until shutdown, continuing the schedule of the newest file. Runs on one core.
    pub async fn run(&self, store: &Store, options: &EtcdServerOptions, shutdown: &Shutdown) {
        self.backups().run(None, store, options, &Serving::default(), shutdown).await;
    }
}
