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

use mainstay_net::client_memory::{Requester, Reservation};
use mainstay_net::disk_room::Room;
use mainstay_net::limits::CLIENT_MEMORY_BYTES_ALWAYS;
use mainstay_runtime::timer;

use super::backups::{Backups, Retention, backup_path};
use super::written::{Mode, Written};

/// Lines that are written at once, when so many wait.
const LINES_AT_ONCE: usize = 1000;
/// How long a blocking request waits before it retries a full queue.
const RETRY_INTERVAL: Duration = Duration::from_millis(5);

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

impl Settings {
    fn retention(&self) -> Retention {
        let Settings { ref path, backups, days, compress, .. } = *self;
        Retention { path: path.clone(), backups, days, compress }
    }
}

struct Message {
    line: String,
    written: Option<Arc<Written>>,
    /// For a long line that no request waits for.
    _reservation: Option<Reservation>,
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
    /// Opens the file. Events that would take `room` are lost, as on a full disk. In the strict
    /// mode they take it, since every request would otherwise fail while the store still has room.
    ///
    /// # Errors
    /// The file can't be written.
    pub fn open(settings: Settings, room: Room) -> io::Result<Log> {
        let (sender, receiver) = sync_channel(settings.waiting.max(1));
        let lost = Arc::<AtomicU64>::default();
        let mode = settings.mode;
        let counter = lost.clone();
        let room = if mode == Mode::BlockingStrict { Room::default() } else { room };
        let mut file = LogFile { room, ..LogFile::open(settings)? };
        let thread = mainstay_runtime::thread::spawn("mainstay-audit", move || {
            write_all(&receiver, &mut file, &counter)
        })?;
        Ok(Log { sender: Some(sender), thread: Some(thread), mode, lost })
    }

    fn lose(&self) {
        self.lost.fetch_add(1, Ordering::Relaxed);
    }

    /// Queues a line without waiting, and drops it if the queue or the memory for clients is full.
    pub fn send(&self, line: String) {
        let sender = self.sender.as_ref().expect("it is there until the end");
        let is_long = line.len() > CLIENT_MEMORY_BYTES_ALWAYS;
        let _reservation = is_long.then(|| Requester::default().try_reserve(line.len())).flatten();
        if is_long && _reservation.is_none()
            || sender.try_send(Message { line, written: None, _reservation }).is_err()
        {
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
        let mut message = Message { line, written: Some(written.clone()), _reservation: None };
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
    /// Started when it is first needed.
    backups: Option<Backups>,
    room: Room,
}

fn open(path: &Path) -> io::Result<File> {
    if let Some(folder) = path.parent().filter(|folder| !folder.as_os_str().is_empty()) {
        fs::create_dir_all(folder)?;
    }
    OpenOptions::new().append(true).create(true).mode(0o600).open(path)
}

impl LogFile {
    fn open(mut settings: Settings) -> io::Result<LogFile> {
        if settings.path == Path::new("-") {
            return Ok(LogFile {
                settings,
                file: None,
                bytes: 0,
                backups: None,
                room: Room::default(),
            });
        }
        let file = open(&settings.path)?;
        let metadata = file.metadata()?;
        // A pipe or device cannot be rotated, nor a name for a descriptor, whatever that leads to.
        let descriptors = ["/dev/stdout", "/dev/stderr", "/dev/fd", "/proc"];
        if !metadata.is_file() || descriptors.iter().any(|name| settings.path.starts_with(name)) {
            settings.most_bytes = 0;
        }
        Ok(LogFile {
            settings,
            file: Some(file),
            bytes: metadata.len(),
            backups: None,
            room: Room::default(),
        })
    }

    fn write(&mut self, text: &str) -> io::Result<()> {
        let length = text.len() as u64;
        if self.file.is_some()
            && let Err(error) = self.room.spend(&self.settings.path, length)
        {
            // No rotation will come to delete the files that may be in the way.
            return self.expire_backups().and(Err(error));
        }
        let most = self.settings.most_bytes;
        let is_full = most > 0 && self.bytes > 0 && self.bytes + length > most;
        if is_full
            && self.file.is_some()
            && let Err(error) = self.rotate(SystemTime::now())
        {
            // A long file is better than lost events. The next attempt is as far away as after a success.
            let path = self.settings.path.display();
            tracing::error!("--audit-log-path: cannot rotate {path}, so it keeps growing: {error}");
            self.bytes = 0;
        }
        match &mut self.file {
            Some(file) => file.write_all(text.as_bytes())?,
            None => io::stdout().lock().write_all(text.as_bytes())?,
        }
        self.bytes += length;
        Ok(())
    }

    fn rotate(&mut self, now: SystemTime) -> io::Result<()> {
        let path = &self.settings.path;
        match fs::rename(path, backup_path(path, now)?) {
            // Another program has moved it away.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            result => result?,
        }
        self.file = Some(open(path)?);
        self.bytes = 0;
        self.expire_backups()
    }

    fn expire_backups(&mut self) -> io::Result<()> {
        let backups = match &mut self.backups {
            Some(backups) => backups,
            none => none.insert(Backups::start(self.settings.retention())?),
        };
        backups.notify();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use flate2::read::GzDecoder;

    use super::*;

    #[test]
    fn a_failed_rotation_loses_no_event() {
        let folder = tempfile::tempdir().unwrap();
        // The name of a rotated file is longer, and exceeds the file system's limit.
        let path = folder.path().join("a".repeat(250));
        let mode = Mode::Blocking;
        let compress = false;
        let settings = Settings {
            path: path.clone(),
            mode,
            most_bytes: 4,
            backups: 0,
            days: 0,
            compress,
            waiting: 1,
        };
        let mut file = LogFile::open(settings.clone()).unwrap();
        ["one\n", "two\n", "three\n"].into_iter().for_each(|line| file.write(line).unwrap());
        assert_eq!(fs::read_to_string(&path).unwrap(), "one\ntwo\nthree\n");
        let device = LogFile::open(Settings { path: "/dev/null".into(), ..settings }).unwrap();
        assert_eq!(device.settings.most_bytes, 0);
    }

    fn settings(folder: &Path) -> Settings {
        Settings {
            path: folder.join("audit.log"),
            mode: Mode::Batch,
            most_bytes: 10,
            backups: 0,
            days: 0,
            compress: false,
            waiting: 100,
        }
    }

    /// The contents of every other file in the log's folder, oldest first.
    fn unpacked_backups(settings: &Settings) -> Vec<String> {
        let paths = fs::read_dir(settings.path.parent().unwrap()).unwrap();
        let mut paths: Vec<PathBuf> = paths.map(|entry| entry.unwrap().path()).collect();
        paths.retain(|path| *path != settings.path);
        paths.sort();
        let unpack = |path| io::read_to_string(GzDecoder::new(File::open(path).unwrap())).unwrap();
        paths.iter().map(unpack).collect()
    }

    fn write_lines(settings: &Settings, count: usize) {
        let mut file = LogFile::open(settings.clone()).unwrap();
        for number in 0..count {
            file.write(&format!("line-{number}\n")).unwrap();
            // File names have millisecond precision.
            std::thread::sleep(Duration::from_millis(2));
        }
    }

    #[test]
    fn files_are_rotated_and_forgotten() {
        let folder = tempfile::tempdir().unwrap();
        let settings = Settings { backups: 2, ..settings(folder.path()) };
        write_lines(&settings, 5);
        assert_eq!(fs::read_to_string(&settings.path).unwrap(), "line-4\n");
        let log =
            Log::open(Settings { most_bytes: 0, ..settings.clone() }, Room::default()).unwrap();
        log.send("more\n".to_owned());
        drop(log);
        assert_eq!(fs::read_to_string(&settings.path).unwrap(), "line-4\nmore\n");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 3);
    }

    #[test]
    fn older_files_are_compressed_whole() {
        let folder = tempfile::tempdir().unwrap();
        let settings = Settings { backups: 2, compress: true, ..settings(folder.path()) };
        write_lines(&settings, 9);
        assert_eq!(unpacked_backups(&settings), ["line-6\n", "line-7\n"]);
    }

    /// A crash during compression leaves both files.
    #[test]
    fn a_half_compressed_file_is_one_backup() {
        let folder = tempfile::tempdir().unwrap();
        let settings = Settings { backups: 3, compress: true, ..settings(folder.path()) };
        let older = "audit-2001-01-01T00-00-00.000.log";
        let newer = "audit-2002-01-01T00-00-00.000.log";
        fs::write(folder.path().join(older), "older\n").unwrap();
        fs::write(folder.path().join(newer), "newer\n").unwrap();
        fs::write(folder.path().join(format!("{newer}.gz")), "torn").unwrap();
        let mut file = LogFile::open(settings.clone()).unwrap();
        file.write("line-one\n").unwrap();
        file.write("line-two\n").unwrap();
        drop(file);
        assert_eq!(unpacked_backups(&settings), ["older\n", "newer\n", "line-one\n"]);
    }
}
