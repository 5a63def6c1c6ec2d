//! The audit log file of `--audit-log-path` and its rotation. A dedicated thread writes it.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime};

use flate2::Compression;
use flate2::write::GzEncoder;
use mainstay_engine::runtime::timer;
use time::OffsetDateTime;
use time::macros::format_description;

use super::written::{Mode, Written};

/// Lines that are written at once, when so many wait.
const LINES_AT_ONCE: usize = 1000;
/// How long a blocking request waits before it retries a full queue.
const RETRY_INTERVAL: Duration = Duration::from_millis(5);
/// What the names of compressed files end with.
const COMPRESSED: &str = ".gz";
const DAY: Duration = Duration::from_secs(24 * 3600);

/// The log's path, mode and retention.
#[derive(Debug, Clone)]
pub struct Settings {
    /// `-` for standard output.
    pub path: PathBuf,
    pub mode: Mode,
    /// The size at which the file is rotated, or 0 for never.
    pub most_bytes: u64,
    /// Rotated files to keep, or 0 for all.
    pub backups: usize,
    /// Days to keep rotated files, or 0 for no limit.
    pub days: u64,
    /// Older files are compressed.
    pub compress: bool,
    /// The queue's capacity in lines.
    pub waiting: usize,
}

struct Message {
    line: String,
    written: Option<Arc<Written>>,
}

/// A handle on the writer thread. Dropping it flushes the queue.
#[derive(Debug)]
pub struct Log {
    sender: Option<SyncSender<Message>>,
    thread: Option<JoinHandle<()>>,
    pub mode: Mode,
    /// Events that were not written.
    pub lost: Arc<AtomicU64>,
}

impl std::fmt::Debug for Message {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.line)
    }
}

impl Log {
    /// # Errors
    /// The file can't be written.
    pub fn open(settings: Settings) -> io::Result<Log> {
        let (sender, receiver) = sync_channel(settings.waiting.max(1));
        let lost = Arc::<AtomicU64>::default();
        let (mode, counter) = (settings.mode, lost.clone());
        let mut file = LogFile::open(settings)?;
        let thread = std::thread::Builder::new()
            .name("mainstay-audit".to_owned())
            .spawn(move || write_all(&receiver, &mut file, &counter))?;
        Ok(Log { sender: Some(sender), thread: Some(thread), mode, lost })
    }

    fn lose(&self) {
        self.lost.fetch_add(1, Ordering::Relaxed);
    }

    /// Queues a line without waiting, and drops it if the queue is full.
    pub fn send(&self, line: String) {
        let sender = self.sender.as_ref().expect("it is there until the end");
        if sender.try_send(Message { line, written: None }).is_err() {
            self.lose();
        }
    }

    /// Queues a line and, in a blocking mode, waits for it. Returns false if it is known not to be
    /// written.
    pub async fn write(&self, line: String) -> bool {
        if self.mode == Mode::Batch {
            self.send(line);
            return true;
        }
        let written = Arc::<Written>::default();
        let mut message = Message { line, written: Some(written.clone()) };
        let sender = self.sender.as_ref().expect("it is there until the end");
        loop {
            match sender.try_send(message) {
                Ok(()) => return written.wait().await,
                Err(TrySendError::Full(back)) => message = back,
                Err(TrySendError::Disconnected(_)) => {
                    self.lose();
                    return false;
                }
            }
            timer::sleep(RETRY_INTERVAL).await;
        }
    }
}

impl Drop for Log {
    fn drop(&mut self) {
        self.sender = None;
        if let Some(thread) = self.thread.take() {
            let _panicked = thread.join();
        }
    }
}

fn write_all(receiver: &Receiver<Message>, file: &mut LogFile, lost: &AtomicU64) {
    let mut complained = false;
    while let Ok(first) = receiver.recv() {
        let mut messages = vec![first];
        messages.extend(receiver.try_iter().take(LINES_AT_ONCE));
        let text: String = messages.iter().map(|message| message.line.as_str()).collect();
        let result = file.write(&text);
        if let Err(error) = &result {
            lost.fetch_add(messages.len() as u64, Ordering::Relaxed);
            if !complained {
                let path = file.settings.path.display();
                tracing::error!("--audit-log-path: {path}: {error}");
            }
        }
        complained = result.is_err();
        for written in messages.iter().filter_map(|message| message.written.as_ref()) {
            written.complete(result.is_ok());
        }
    }
}

struct LogFile {
    settings: Settings,
    /// `None` for standard output.
    file: Option<File>,
    bytes: u64,
    /// Compresses rotated files in the background.
    compressing: Option<JoinHandle<()>>,
}

impl Drop for LogFile {
    fn drop(&mut self) {
        if let Some(thread) = self.compressing.take() {
            let _panicked = thread.join();
        }
    }
}

fn open(path: &Path) -> io::Result<File> {
    if let Some(folder) = path.parent().filter(|folder| !folder.as_os_str().is_empty()) {
        fs::create_dir_all(folder)?;
    }
    OpenOptions::new().append(true).create(true).mode(0o600).open(path)
}

impl LogFile {
    fn open(settings: Settings) -> io::Result<LogFile> {
        if settings.path == Path::new("-") {
            return Ok(LogFile { settings, file: None, bytes: 0, compressing: None });
        }
        let file = open(&settings.path)?;
        let bytes = file.metadata()?.len();
        Ok(LogFile { settings, file: Some(file), bytes, compressing: None })
    }

    fn write(&mut self, text: &str) -> io::Result<()> {
        let length = text.len() as u64;
        let most = self.settings.most_bytes;
        if self.file.is_some() && most > 0 && self.bytes > 0 && self.bytes + length > most {
            self.rotate(SystemTime::now())?;
        }
        match &mut self.file {
            Some(file) => file.write_all(text.as_bytes())?,
            None => io::stdout().lock().write_all(text.as_bytes())?,
        }
        self.bytes += length;
        Ok(())
    }

    /// `audit.log` becomes `audit-2026-12-18T22-17-36.604.log`.
    fn rotate(&mut self, now: SystemTime) -> io::Result<()> {
        let format = format_description!(
            "[year]-[month]-[day]T[hour]-[minute]-[second].[subsecond digits:3]"
        );
        let time = OffsetDateTime::from(now).format(&format).map_err(io::Error::other)?;
        let path = &self.settings.path;
        let (stem, extension) = name_parts(path);
        fs::rename(path, path.with_file_name(format!("{stem}-{time}{extension}")))?;
        self.file = Some(open(path)?);
        self.bytes = 0;
        self.remove_old(now)?;
        if self.settings.compress {
            self.compress_old()?;
        }
        Ok(())
    }

    /// The older files, the newest first.
    fn old_files(&self) -> io::Result<Vec<PathBuf>> {
        let (stem, extension) = name_parts(&self.settings.path);
        let folder = self.settings.path.parent().filter(|folder| !folder.as_os_str().is_empty());
        let mut old = Vec::new();
        for entry in fs::read_dir(folder.unwrap_or(Path::new(".")))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let time = name.strip_prefix(&format!("{stem}-"));
            let time = time.map(|rest| rest.strip_suffix(COMPRESSED).unwrap_or(rest));
            let time = time.and_then(|rest| rest.strip_suffix(&extension));
            // Only what this has named: 2026-12-18T22-17-36.604
            if time.is_some_and(|time| time.len() == 23 && time.as_bytes()[10] == b'T') {
                old.push(entry.path());
            }
        }
        old.sort_by(|one, other| other.cmp(one));
        Ok(old)
    }

    fn remove_old(&self, now: SystemTime) -> io::Result<()> {
        let oldest = now.checked_sub(DAY * self.settings.days as u32);
        for (index, path) in self.old_files()?.iter().enumerate() {
            let written = fs::metadata(path)?.modified()?;
            let too_old = self.settings.days > 0 && oldest.is_some_and(|oldest| written < oldest);
            if too_old || (self.settings.backups > 0 && index >= self.settings.backups) {
                fs::remove_file(path)?;
            }
        }
        Ok(())
    }

    /// Compresses rotated files on a thread. If one is still running, new files wait for the next
    /// rotation.
    fn compress_old(&mut self) -> io::Result<()> {
        if self.compressing.as_ref().is_some_and(|thread| !thread.is_finished()) {
            return Ok(());
        }
        let mut plain = self.old_files()?;
        plain.retain(|path| !path.to_string_lossy().ends_with(COMPRESSED));
        let work = move || {
            for path in plain {
                if let Err(error) = compress(&path) {
                    let path = path.display();
                    tracing::warn!("cannot compress {path}: {error}");
                }
            }
        };
        let thread = std::thread::Builder::new().name("mainstay-gzip".to_owned()).spawn(work)?;
        self.compressing = Some(thread);
        Ok(())
    }
}

/// `audit.log` becomes `audit.log.gz`. What an earlier try left unfinished is written over.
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
    let text = |part: Option<&std::ffi::OsStr>| {
        part.map(|part| part.to_string_lossy().into_owned()).unwrap_or_default()
    };
    let extension = text(path.extension());
    let extension = if extension.is_empty() { extension } else { format!(".{extension}") };
    (text(path.file_stem()), extension)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_rotated_and_forgotten() {
        let folder = std::env::temp_dir().join(format!("mainstay-audit-{}", std::process::id()));
        let settings = Settings {
            path: folder.join("audit.log"),
            mode: Mode::Batch,
            most_bytes: 10,
            backups: 2,
            days: 0,
            compress: false,
            waiting: 100,
        };
        let mut file = LogFile::open(settings.clone()).unwrap();
        for number in 0..5 {
            file.write(&format!("line-{number}\n")).unwrap();
            // File names have millisecond precision.
            std::thread::sleep(Duration::from_millis(2));
        }
        assert_eq!(fs::read_to_string(&settings.path).unwrap(), "line-4\n");
        let log = Log::open(Settings { most_bytes: 0, ..settings.clone() }).unwrap();
        log.send("more\n".to_owned());
        drop(log);
        assert_eq!(fs::read_to_string(&settings.path).unwrap(), "line-4\nmore\n");
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 3);
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn older_files_are_compressed_whole() {
        use std::io::Read as _;
        let folder = std::env::temp_dir().join(format!("mainstay-audit-gz-{}", std::process::id()));
        let settings = Settings {
            path: folder.join("audit.log"),
            mode: Mode::Batch,
            most_bytes: 10,
            backups: 0,
            days: 0,
            compress: true,
            waiting: 100,
        };
        let mut file = LogFile::open(settings.clone()).unwrap();
        file.write("line-one\n").unwrap();
        file.write("line-two\n").unwrap();
        let names = file.old_files().unwrap();
        drop(file);
        assert_eq!(names.len(), 1);
        let old = fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().path());
        let old: Vec<PathBuf> = old.filter(|path| *path != settings.path).collect();
        let [packed] = old.as_slice() else { panic!("{old:?}") };
        let mut text = String::new();
        let mut unpacker = flate2::read::GzDecoder::new(File::open(packed).unwrap());
        unpacker.read_to_string(&mut text).unwrap();
        assert_eq!(text, "line-one\n");
        fs::remove_dir_all(folder).unwrap();
    }
}
