//! The socket on which `--status` and `--finish` reach a follower: one line of JSON each way.
//!
//! A request to finish lasts only as long as its connection, so an interrupted `--finish` cannot
//! take effect after the clients have been started again.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::fd::AsRawFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::time::{Duration, Instant};

use mainstay_engine::driver::disk::offline::STAGING_DIRECTORY;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::limits::{REPORT_INTERVAL, REQUEST_BYTES, REQUEST_TIMEOUT};
use super::status::{State, Status};
use super::workspace::remove;
use crate::failure::Failure;

const SOCKET: &str = "follow.sock";

#[derive(Serialize, Deserialize)]
enum Request {
    Status,
    Finish { quiet_period: Option<Duration> },
}

/// The final report, or why the import has not finished.
type Outcome = Result<String, String>;

/// A request to finish.
pub(super) struct Finish {
    pub(super) quiet_period: Option<Duration>,
    pub(super) received: Instant,
    /// The source's revision when the time for last writes was over.
    pub(super) last_allowed: Option<i64>,
    /// `None` if the follower's own command line asked.
    client: Option<UnixStream>,
}

impl Finish {
    pub(super) fn new(quiet_period: Option<Duration>, client: Option<UnixStream>) -> Finish {
        Finish { quiet_period, received: Instant::now(), last_allowed: None, client }
    }

    fn is_abandoned(&self) -> bool {
        self.client.as_ref().is_some_and(|mut client| {
            !client.read(&mut [0]).is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
        })
    }

    fn reply(&self, outcome: &Outcome) {
        let _client_has_left = self.client.as_ref().map(|client| send(client, outcome));
    }
}

/// The follower's end.
pub(super) struct Control {
    status: Arc<Mutex<Status>>,
    printed: Option<(State, Instant)>,
    requests: mpsc::Receiver<Finish>,
    finish: Option<Finish>,
}

impl Control {
    /// Responds on a thread of its own, because copying blocks the follower's.
    pub(super) fn listen(target: &Path, finish: Option<Finish>) -> Result<Control, Failure> {
        let path = target.join(STAGING_DIRECTORY).join(SOCKET);
        remove(&path)?;
        let listener = at_socket(target, UnixListener::bind);
        let listener = listener.map_err(Failure::file("listening on", &path))?;
        let status = Arc::new(Mutex::new(Status::default()));
        let (sender, requests) = mpsc::sync_channel(1);
        let shared = Arc::clone(&status);
        std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let _bad_request = serve(client, &shared, &sender);
            }
        });
        Ok(Control { status, printed: None, requests, finish })
    }

    /// Sets the status, and prints it if its state is new or the last line is old.
    pub(super) fn publish(&mut self, status: Status) {
        let is_recent =
            |(state, at): (State, Instant)| state == status.state && at.elapsed() < REPORT_INTERVAL;
        if !self.printed.is_some_and(is_recent) {
            // A closed terminal must not end the import.
            let _lost = writeln!(io::stderr(), "{status}");
            self.printed = Some((status.state, Instant::now()));
        }
        *locked(&self.status) = status;
    }

    /// Changes the state, and keeps the last figures.
    pub(super) fn enter(&mut self, state: State, reason: Option<String>) {
        let status = Status { state, reason, ..locked(&self.status).clone() };
        self.publish(status);
    }

    /// The request to finish, if somebody waits for one.
    pub(super) fn finish(&mut self) -> Option<&mut Finish> {
        self.finish.take_if(|finish| finish.is_abandoned());
        for request in self.requests.try_iter().filter(|request| !request.is_abandoned()) {
            match self.finish {
                Some(_) => request.reply(&Err("another --finish is waiting".to_owned())),
                None => self.finish = Some(request),
            }
        }
        self.finish.as_mut()
    }

    /// Refuses the request to finish. Fails if it came from this process's command line.
    pub(super) fn refuse(&mut self, reason: String) -> Result<(), Failure> {
        match self.finish.take() {
            Some(Finish { client: None, .. }) => return Err(Failure::Other(reason)),
            Some(finish) => finish.reply(&Err(format!("{reason}. The import keeps following"))),
            None => {}
        }
        Ok(())
    }

    /// Tells whoever waits how the import has ended.
    pub(super) fn end(mut self, outcome: &Outcome) {
        if let Some(finish) = self.finish() {
            finish.reply(outcome);
        }
    }
}

fn serve(
    client: UnixStream,
    status: &Mutex<Status>,
    finishes: &mpsc::SyncSender<Finish>,
) -> io::Result<()> {
    client.set_read_timeout(Some(REQUEST_TIMEOUT))?;
    match receive((&client).take(REQUEST_BYTES))? {
        Request::Status => {
            let status = locked(status).clone();
            send(&client, &status)
        }
        Request::Finish { quiet_period } => {
            client.set_nonblocking(true)?;
            if let Err(mpsc::TrySendError::Full(finish)) =
                finishes.try_send(Finish::new(quiet_period, Some(client)))
            {
                finish.reply(&Err("another --finish is waiting".to_owned()));
            }
            Ok(())
        }
    }
}

fn locked(status: &Mutex<Status>) -> MutexGuard<'_, Status> {
    status.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The status of the follower in `target`.
pub(super) fn request_status(target: &Path) -> Result<Status, Failure> {
    call(target, &Request::Status)
}

/// Tells the follower in `target` to finish, and waits for its report.
pub(super) fn request_finish(
    target: &Path,
    quiet_period: Option<Duration>,
) -> Result<String, Failure> {
    call::<Outcome>(target, &Request::Finish { quiet_period })?.map_err(Failure::Other)
}

fn call<T: DeserializeOwned>(target: &Path, request: &Request) -> Result<T, Failure> {
    let exchange = |follower: UnixStream| send(&follower, request).and_then(|()| receive(follower));
    at_socket(target, UnixStream::connect).and_then(exchange).map_err(|error| {
        let shown = target.display();
        Failure::Other(match error.kind() {
            io::ErrorKind::NotFound => format!(
                "no import is following into {shown}: none was started with --follow, or it has \
                 finished"
            ),
            io::ErrorKind::PermissionDenied => {
                format!("{shown}: {error}; run this as the user of the import")
            }
            _ => format!(
                "the import into {shown} has stopped ({error}); repeat its command with --follow, \
                 which continues it"
            ),
        })
    })
}

/// Binds or connects through the open directory, because a socket's path may have only 107 bytes.
fn at_socket<T>(target: &Path, open: fn(String) -> io::Result<T>) -> io::Result<T> {
    let directory = File::open(target.join(STAGING_DIRECTORY))?;
    open(format!("/proc/self/fd/{}/{SOCKET}", directory.as_raw_fd()))
}

fn send(mut stream: &UnixStream, message: &impl Serialize) -> io::Result<()> {
    stream.write_all((serde_json::to_string(message)? + "\n").as_bytes())
}

fn receive<T: DeserializeOwned>(stream: impl Read) -> io::Result<T> {
    let mut line = String::new();
    match BufReader::new(stream).read_line(&mut line)? {
        0 => Err(io::ErrorKind::UnexpectedEof.into()),
        _ => Ok(serde_json::from_str(&line)?),
    }
}
