//! The rotated files of the audit log. One thread both removes and compresses them, so that neither
//! step sees a file that the other is working on, and neither delays the log's writer.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime};

use flate2::Compression;
use flate2::write::GzEncoder;
use time::OffsetDateTime;
use time::macros::format_description;

/// What the names of compressed files end with.
const COMPRESSED: &str = ".gz";
const DAY_SECONDS: u64 = 24 * 3600;

/// Which rotated files of the log at `path` are kept, and in what form. 0 means no limit.
pub(super) struct Retention {
    pub(super) path: PathBuf,
    pub(super) backups: usize,
    pub(super) days: u64,
    pub(super) compress: bool,
}

/// A handle on the thread. Dropping it waits for the pending work.
pub(super) struct Backups {
    rotations: Option<SyncSender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Backups {
    pub(super) fn start(retention: Retention) -> io::Result<Backups> {
        let (sender, rotations) = sync_channel(1);
        let work = move || {
            for () in rotations {
                if let Err(error) = retention.apply(SystemTime::now()) {
                    let path = retention.path.display();
                    tracing::warn!("cannot list the rotated files of {path}: {error}");
                }
            }
        };
        let thread = mainstay_runtime::thread::spawn("mainstay-rotate", work)?;
        Ok(Backups { rotations: Some(sender), thread: Some(thread) })
    }

    /// Reports a rotation.
    pub(super) fn notify(&self) {
        let _already_pending = self.rotations.as_ref().map(|sender| sender.try_send(()));
    }
}

impl Drop for Backups {
    fn drop(&mut self) {
        self.rotations = None;
        if let Some(thread) = self.thread.take() {
            let _panicked = thread.join();
        }
    }
}

/// `audit.log` becomes `audit-2026-12-18T22-17-36.604.log`.
pub(super) fn backup_path(path: &Path, now: SystemTime) -> io::Result<PathBuf> {
    let format =
        format_description!("[year]-[month]-[day]T[hour]-[minute]-[second].[subsecond digits:3]");
    let time = OffsetDateTime::from(now).format(&format).map_err(io::Error::other)?;
    let (stem, extension) = name_parts(path);
    Ok(path.with_file_name(format!("{stem}-{time}{extension}")))
}

impl Retention {
    fn apply(&self, now: SystemTime) -> io::Result<()> {
        let oldest = now.checked_sub(Duration::from_secs(self.days.saturating_mul(DAY_SECONDS)));
        let oldest = oldest.filter(|_| self.days > 0);
        for (index, files) in self.files_by_time()?.values().rev().enumerate() {
            let is_surplus = self.backups > 0 && index >= self.backups;
            for path in files {
                if let Err(error) = self.apply_to(path, is_surplus, oldest) {
                    let path = path.display();
                    tracing::warn!("cannot remove or compress {path}: {error}");
                }
            }
        }
        Ok(())
    }

    fn apply_to(
        &self,
        path: &Path,
        is_surplus: bool,
        oldest: Option<SystemTime>,
    ) -> io::Result<()> {
        let written = fs::metadata(path)?.modified()?;
        if is_surplus || oldest.is_some_and(|oldest| written < oldest) {
            fs::remove_file(path)
        } else if self.compress && !path.to_string_lossy().ends_with(COMPRESSED) {
            compress(path)
        } else {
            Ok(())
        }
    }

    /// The files of each rotation. An interrupted compression leaves two.
    fn files_by_time(&self) -> io::Result<BTreeMap<String, Vec<PathBuf>>> {
        let (stem, extension) = name_parts(&self.path);
        let folder = self.path.parent().filter(|folder| !folder.as_os_str().is_empty());
        let mut files = BTreeMap::<_, Vec<_>>::new();
        for entry in fs::read_dir(folder.unwrap_or(Path::new(".")))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let time = name.strip_prefix(&format!("{stem}-"));
            let time = time.map(|rest| rest.strip_suffix(COMPRESSED).unwrap_or(rest));
            let time = time.and_then(|rest| rest.strip_suffix(&extension));
            // Only names that `backup_path` makes.
            if let Some(time) = time.filter(|time| time.len() == 23 && time.as_bytes()[10] == b'T')
            {
                files.entry(time.to_owned()).or_default().push(entry.path());
            }
        }
        Ok(files)
    }
}

/// `audit.log` becomes `audit.log.gz`. An unfinished earlier attempt is overwritten.
fn compress(path: &Path) -> io::Result<()> {
    let mut name = path.as_os_str().to_owned();
    name.push(COMPRESSED);
    let packed =
        OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(name)?;
    let mut packer = GzEncoder::new(packed, Compression::default());
    io::copy(&mut File::open(path)?, &mut packer)?;
    packer.finish()?.sync_all()?;
    fs::remove_file(path)
}

/// `audit` and `.log`.
fn name_parts(path: &Path) -> (String, String) {
    let text = |part: Option<&OsStr>| {
        part.map(|part| part.to_string_lossy().into_owned()).unwrap_or_default()
    };
    let extension = text(path.extension());
    let extension = if extension.is_empty() { extension } else { format!(".{extension}") };
    (text(path.file_stem()), extension)
}
