//! Requests to an S3 bucket, with retries. No metadata service is asked for credentials.

mod settings;
mod transfer;

use std::io::{self, ErrorKind};
use std::time::Duration;

use http::{Method, Request, Response, StatusCode};
use rusty_s3::actions::{ListObjectsV2, ListObjectsV2Response};
use rusty_s3::{Credentials, S3Action as _, UrlStyle};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use self::settings::Settings;
pub(crate) use self::settings::read_text;
pub(crate) use self::transfer::Parts;
use crate::limits::{LIST_PAGES, PART_BYTES, RETRY_PAUSES_MS, SIGNATURE_LIFETIME};
use crate::{Entry, http_agent};

#[derive(Debug)]
pub(crate) struct Bucket {
    signer: rusty_s3::Bucket,
    agent: ureq::Agent,
}

/// Makes the signed URL of a request.
type Sign<'a> = &'a dyn Fn(Option<&Credentials>) -> String;

/// A failed attempt, and whether another may succeed.
type Failed = (io::Error, bool);

impl Bucket {
    pub(crate) fn new(name: &str) -> Result<Bucket, String> {
        if !name.starts_with(char::is_alphanumeric)
            || !name.chars().all(|one| one.is_ascii_alphanumeric() || "-._".contains(one))
        {
            return Err("s3:// must be followed by the name of a bucket. Its server goes into AWS_ENDPOINT_URL".to_owned());
        }
        let settings = Settings::read()?;
        let region = settings
            .get(&["AWS_REGION", "AWS_DEFAULT_REGION"], "region")
            .unwrap_or("us-east-1".to_owned());
        let endpoint = settings.get(&["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"], "endpoint_url");
        let style = match settings.get(&[], "addressing_style").as_deref() {
            Some("virtual") => UrlStyle::VirtualHost,
            // A wildcard certificate covers no name with dots.
            None | Some("auto") if endpoint.is_none() && !name.contains('.') => {
                UrlStyle::VirtualHost
            }
            _ => UrlStyle::Path,
        };
        let endpoint =
            endpoint.unwrap_or_else(|| format!("https://s3.{region}.amazonaws.com")).parse().ok();
        let signer = endpoint.and_then(|endpoint| {
            rusty_s3::Bucket::new(endpoint, style, name.to_owned(), region).ok()
        });
        let signer =
            signer.ok_or("AWS_ENDPOINT_URL must be a URL such as https://s3.example.com")?;
        let read = |path: String| {
            std::fs::read(&path).map_err(|error| format!("the CA bundle {path}: {error}"))
        };
        let authorities = settings.get(&["AWS_CA_BUNDLE"], "ca_bundle").map(read).transpose()?;
        Ok(Bucket { signer, agent: http_agent::new(authorities.as_deref(), None)? })
    }

    pub(crate) fn name(&self) -> &str {
        self.signer.name()
    }

    /// Sends a request until it succeeds, is refused, or has failed too often.
    fn call(
        &self,
        method: Method,
        range: Option<String>,
        body: &[u8],
        sign: Sign<'_>,
    ) -> io::Result<Response<Vec<u8>>> {
        let mut pauses = RETRY_PAUSES_MS.into_iter();
        loop {
            // Read for each request, so that rotated credentials take effect.
            let credentials = Settings::read().and_then(|settings| settings.credentials());
            let credentials = credentials
                .map_err(|reason| io::Error::new(ErrorKind::PermissionDenied, reason))?;
            let request = Request::builder().method(&method).uri(sign(Some(&credentials)));
            let request =
                range.iter().fold(request, |request, range| request.header("range", range));
            match (self.attempt(request.body(body).map_err(io::Error::other)?), pauses.next()) {
                (Err((_, true)), Some(pause)) => std::thread::sleep(Duration::from_millis(pause)),
                (result, _) => return result.map_err(|(error, _)| error),
            }
        }
    }

    fn attempt(&self, request: Request<&[u8]>) -> Result<Response<Vec<u8>>, Failed> {
        let server = self.signer.base_url().origin().ascii_serialization();
        let broken = |error| {
            (io::Error::new(ErrorKind::ConnectionAborted, format!("{server}: {error}")), true)
        };
        let is_post = request.method() == Method::POST;
        let response = match is_post || request.method() == Method::PUT {
            true => self.agent.run(request),
            false => self.agent.run(request.map(drop)),
        };
        let (head, mut body) = response.map_err(broken)?.into_parts();
        let body = body.with_config().limit(PART_BYTES as u64 + 1).read_to_vec().map_err(broken)?;
        // The completion of an upload may fail after its status was sent.
        let is_success =
            head.status.is_success() && (!is_post || element(&body, "Code").is_empty());
        if is_success || head.status == StatusCode::RANGE_NOT_SATISFIABLE {
            return Ok(Response::from_parts(head, body));
        }
        let [code, message] = ["Code", "Message"].map(|name| element(&body, name));
        let region = head
            .headers
            .get("x-amz-bucket-region")
            .filter(|region| *region != self.signer.region());
        let hint =
            region.map(|region| format!(" (set AWS_REGION to {region:?})")).unwrap_or_default();
        let (kind, may_pass) = match head.status.as_u16() {
            404 if code != "NoSuchBucket" => (ErrorKind::NotFound, false),
            200 | 408 | 429 | 500.. => (ErrorKind::ConnectionAborted, true),
            _ => (ErrorKind::PermissionDenied, code == "RequestTimeout"),
        };
        Err((
            io::Error::new(
                kind,
                format!("{server} responded {}: {code}: {message}{hint}", head.status),
            ),
            may_pass,
        ))
    }

    fn page(&self, prefix: &str, token: Option<&str>) -> io::Result<ListObjectsV2Response> {
        let response = self.call(Method::GET, None, &[], &|credentials| {
            let mut listing = self.signer.list_objects_v2(credentials);
            // Servers differ in how they encode names, and ours need none.
            listing.query_mut().remove("encoding-type");
            listing.with_prefix(prefix);
            listing.with_delimiter("/");
            token.into_iter().for_each(|token| listing.with_continuation_token(token));
            listing.sign(SIGNATURE_LIFETIME).into()
        })?;
        let page = ListObjectsV2::parse_response(&String::from_utf8_lossy(response.body()));
        page.map_err(|error| {
            io::Error::other(format!("the response is not an S3 listing: {error}"))
        })
    }

    /// By a listing, because the refusal of a HEAD has no reason.
    pub(crate) fn has(&self, key: &str) -> io::Result<bool> {
        Ok(self.page(key, None)?.contents.iter().any(|object| object.key == key))
    }

    pub(crate) fn list(&self, folder: &str) -> io::Result<Vec<Entry>> {
        let prefix = if folder.is_empty() { String::new() } else { format!("{folder}/") };
        let name = |key: &str| {
            Some(key.strip_prefix(&prefix)?.trim_end_matches('/').to_owned())
                .filter(|name| !name.is_empty())
        };
        let (mut entries, mut token) = (Vec::new(), None);
        for _ in 0..LIST_PAGES {
            let page = self.page(&prefix, token.as_deref())?;
            let folders = page.common_prefixes.iter().filter_map(|folder| name(&folder.prefix));
            entries.extend(folders.map(|name| Entry {
                name,
                is_folder: true,
                bytes: 0,
                modified: None,
            }));
            for object in page.contents {
                let modified = object
                    .last_modified
                    .and_then(|time| OffsetDateTime::parse(&time, &Rfc3339).ok())
                    .map(Into::into);
                entries.extend(name(&object.key).map(|name| Entry {
                    name,
                    is_folder: false,
                    bytes: object.size.unwrap_or(0),
                    modified,
                }));
            }
            token = page.next_continuation_token;
            if token.is_none() {
                return Ok(entries);
            }
        }
        Err(io::Error::other(format!("the listing has more than {LIST_PAGES} pages")))
    }

    pub(crate) fn delete(&self, key: &str) -> io::Result<()> {
        self.call(Method::DELETE, None, &[], &|own| {
            self.signer.delete_object(own, key).sign(SIGNATURE_LIFETIME).into()
        })
        .map(drop)
    }
}

/// The text of an element of an error document, fit for a log line.
fn element(document: &[u8], name: &str) -> String {
    let document = String::from_utf8_lossy(document);
    let text = document.split_once(&format!("<{name}>")).map_or("", |(_, rest)| rest);
    text.chars().take_while(|one| *one != '<').filter(|one| !one.is_control()).take(300).collect()
}
