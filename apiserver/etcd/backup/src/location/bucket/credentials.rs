//! Obtains credentials, and keeps temporary ones until shortly before they expire.

use std::io::{self, ErrorKind, Read as _};
use std::process::{Command, Stdio};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use rusty_s3::Credentials;
use serde_json::Value;
use time::OffsetDateTime;
use time::format_description::well_known::{Iso8601, Rfc3339};

use super::endpoints::Service;
use super::settings::{Settings, read_text};
use super::{Failed, element, is_transient, reason_of};
use crate::limits::{CREDENTIALS_BYTES, CREDENTIALS_MARGIN, PROCESS_POLL, PROCESS_TIMEOUT};

/// Where credentials come from.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Source {
    Keys(Credentials),
    WebIdentity {
        token_file: String,
        role: String,
    },
    /// A command line.
    Process(String),
}

#[derive(Debug)]
struct Issued {
    credentials: Credentials,
    expiry: Option<OffsetDateTime>,
}

#[derive(Debug, Default)]
pub(super) struct Provider(Mutex<Option<(Source, Issued)>>);

fn denied(reason: String) -> Failed {
    (io::Error::new(ErrorKind::PermissionDenied, reason), false)
}

impl Provider {
    /// Reads the settings each time, so that rotated credentials take effect.
    pub(super) fn get(&self) -> Result<Credentials, Failed> {
        let settings = Settings::read().map_err(denied)?;
        let source = settings.credentials().map_err(denied)?;
        let mut cached = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let valid_for = |margin: Duration| {
            let (_, issued) = cached.as_ref().filter(|(own, _)| *own == source)?;
            issued
                .expiry
                .is_none_or(|end| OffsetDateTime::now_utc() + margin < end)
                .then(|| issued.credentials.clone())
        };
        if let Some(credentials) = valid_for(CREDENTIALS_MARGIN) {
            return Ok(credentials);
        }
        let issued = match &source {
            Source::Keys(keys) => return Ok(keys.clone()),
            Source::WebIdentity { token_file, role } => assume_role(&settings, token_file, role),
            Source::Process(line) => {
                from_process(line).map_err(|reason| denied(format!("credential_process: {reason}")))
            }
        };
        match issued {
            Ok(issued) => Ok(cached.insert((source, issued)).1.credentials.clone()),
            Err(failed) => valid_for(Duration::ZERO).ok_or(failed),
        }
    }

    /// Drops credentials that the bucket has refused. Returns whether others may be issued.
    pub(super) fn forget(&self) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).take().is_some()
    }
}

impl Issued {
    /// STS and a process use the same names. `field` is empty for one that is absent.
    fn from_fields(field: impl Fn(&str) -> String) -> Result<Issued, String> {
        let [id, secret, token, expiry] =
            ["AccessKeyId", "SecretAccessKey", "SessionToken", "Expiration"].map(field);
        if id.is_empty() || secret.is_empty() {
            return Err("its result lacks AccessKeyId or SecretAccessKey".to_owned());
        }
        let expiry = (!expiry.is_empty()).then(|| parse_time(&expiry));
        let expiry =
            expiry.transpose().map_err(|_| "its Expiration is not an ISO 8601 time with a zone")?;
        let credentials = if token.is_empty() {
            Credentials::new(id, secret)
        } else {
            Credentials::new_with_token(id, secret, token)
        };
        Ok(Issued { credentials, expiry })
    }
}

/// Also takes an offset without a colon, as `date +%FT%T%z` prints it.
fn parse_time(text: &str) -> Result<OffsetDateTime, time::error::Parse> {
    let compact = || text.replacen('-', "", 2).replace(':', "");
    OffsetDateTime::parse(text, &Rfc3339)
        .or_else(|_| OffsetDateTime::parse(&compact(), &Iso8601::PARSING))
}

fn assume_role(settings: &Settings, token_file: &str, role: &str) -> Result<Issued, Failed> {
    let token = read_text(token_file.as_ref())
        .map_err(|error| denied(format!("the web identity token {token_file}: {error}")))?;
    let server = settings.endpoint(Service::Sts);
    let server =
        server.map_or_else(|| settings.default_endpoint(Service::Sts), Ok).map_err(denied)?;
    let session = settings.get(&["AWS_ROLE_SESSION_NAME"], "role_session_name");
    let failed = |reason: String, may_pass| {
        (denied(format!("assuming the role {role} at {server}: {reason}")).0, may_pass)
    };
    let broken = |error: ureq::Error| failed(error.to_string(), true);
    let form = [
        ("Action", "AssumeRoleWithWebIdentity"),
        ("Version", "2011-06-15"),
        ("RoleArn", role),
        ("RoleSessionName", session.as_deref().unwrap_or("mainstay")),
        ("WebIdentityToken", token.trim()),
    ];
    let mut response =
        settings.agent(&server).map_err(denied)?.post(&server).send_form(form).map_err(broken)?;
    let body =
        response.body_mut().with_config().limit(CREDENTIALS_BYTES).read_to_vec().map_err(broken)?;
    match response.status() {
        status if status.is_success() => {
            Issued::from_fields(|name| element(&body, name)).map_err(|reason| failed(reason, false))
        }
        status => {
            Err(failed(format!("{status}: {}", reason_of(&body)), is_transient(status, &body)))
        }
    }
}

/// The errors repeat neither the arguments nor the output, which may hold secrets.
fn from_process(line: &str) -> Result<Issued, String> {
    let words = shlex::split(line).unwrap_or_default();
    let (program, arguments) = words.split_first().ok_or("it is empty or has an unclosed quote")?;
    let output = output_of(Command::new(program).args(arguments))
        .map_err(|error| format!("{program}: {error}"))?;
    let fields = serde_json::from_slice::<Value>(&output).ok().filter(|it| it["Version"] == 1);
    let fields = fields.ok_or_else(|| format!("{program} must print JSON with \"Version\": 1"))?;
    Issued::from_fields(|name| fields[name].as_str().unwrap_or_default().to_owned())
}

fn output_of(command: &mut Command) -> io::Result<Vec<u8>> {
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn()?;
    let pipe = child.stdout.take().expect("it is piped");
    let started = Instant::now();
    let reading = thread::Builder::new().spawn(move || {
        let mut bytes = Vec::new();
        pipe.take(CREDENTIALS_BYTES).read_to_end(&mut bytes).map(|_| bytes)
    });
    while started.elapsed() < PROCESS_TIMEOUT {
        match child.try_wait()? {
            Some(status) if !status.success() => return Err(io::Error::other(status.to_string())),
            Some(_) if reading.as_ref().map_or(true, thread::JoinHandle::is_finished) => {
                return reading?.join().expect("reading does not panic");
            }
            _ => thread::sleep(PROCESS_POLL),
        }
    }
    child.kill().and_then(|()| child.wait())?;
    Err(io::Error::other(format!("it did not end within {PROCESS_TIMEOUT:?}")))
}
