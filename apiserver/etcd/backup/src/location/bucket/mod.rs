//! Requests to an S3 bucket, with retries. No metadata service is asked for credentials.

mod credentials;
mod endpoints;
mod settings;
mod transfer;

use std::io::{self, ErrorKind};
use std::ops::ControlFlow;
use std::time::Duration;

use http::{Method, Request, Response, StatusCode};
use rusty_s3::actions::{ListObjectsV2, ListObjectsV2Response};
use rusty_s3::{Credentials, S3Action as _, UrlStyle};

use self::endpoints::{Service, Variant};
use self::settings::Settings;
pub(super) use self::settings::read_text;
pub(super) use self::transfer::Parts;
use crate::limits::{
    LIST_PAGES, PART_BYTES, REASON_CHARACTERS, RETRY_PAUSES_MS, SIGNATURE_LIFETIME,
};
use crate::location::Entry;

#[derive(Debug)]
pub(crate) struct Bucket {
    signer: rusty_s3::Bucket,
    /// An unusable proxy, CA bundle or variant fails the requests, and not the start of a server.
    agent: Result<ureq::Agent, String>,
    credentials: credentials::Provider,
}

/// Makes the signed URL of a request.
type Sign<'a> = &'a dyn Fn(Option<&Credentials>) -> String;

/// A failed attempt, and whether another may succeed.
type Failed = (io::Error, bool);

/// The error codes of S3 and STS after which AWS's SDKs try again, although the status is below 500.
/// STS gives the first two while it cannot reach the issuer of a web identity.
const TRANSIENT_CODES: [&str; 14] = [
    "IDPCommunicationError",
    "InvalidIdentityToken",
    "BadDigest",
    "BandwidthLimitExceeded",
    "PriorRequestNotComplete",
    "RequestLimitExceeded",
    "RequestThrottled",
    "RequestThrottledException",
    "RequestTimeout",
    "RequestTimeoutException",
    "SlowDown",
    "Throttling",
    "ThrottlingException",
    "TooManyRequestsException",
];

/// Whether a request that got this error response may succeed when it is repeated.
fn is_transient(status: StatusCode, body: &[u8]) -> bool {
    matches!(status.as_u16(), 408 | 429 | 500..)
        || TRANSIENT_CODES.contains(&element(body, "Code").as_str())
}

impl Bucket {
    pub(super) fn new(name: &str) -> Result<Bucket, String> {
        if !name.starts_with(char::is_alphanumeric)
            || !name.chars().all(|one| one.is_ascii_alphanumeric() || "-._".contains(one))
        {
            return Err("s3:// must be followed by the name of a bucket. Its server goes into AWS_ENDPOINT_URL".to_owned());
        }
        let settings = Settings::read()?;
        if let Some(reason) = settings.ignored() {
            eprintln!("warning: the static AWS keys are used, although {reason}");
        }
        let region = settings.region();
        let endpoint = settings.endpoint(Service::S3);
        if endpoint.is_some() && settings.variant() != Ok(Variant::default()) {
            eprintln!(
                "warning: AWS's FIPS and dual-stack settings have no effect, since an endpoint URL is set"
            );
        }
        let style = match settings.get(&[], "addressing_style").as_deref() {
            Some("virtual") => UrlStyle::VirtualHost,
            // A wildcard certificate covers no name with dots.
            None | Some("auto") if endpoint.is_none() && !name.contains('.') => {
                UrlStyle::VirtualHost
            }
            _ => UrlStyle::Path,
        };
        let variant = if endpoint.is_some() { Ok(Variant::default()) } else { settings.variant() };
        let own = || endpoints::url(Service::S3, &region, variant.clone().unwrap_or_default());
        let endpoint = endpoint.unwrap_or_else(own).parse().ok();
        let signer = endpoint.and_then(|endpoint| {
            rusty_s3::Bucket::new(endpoint, style, name.to_owned(), region).ok()
        });
        let signer =
            signer.ok_or("AWS_ENDPOINT_URL must be a URL such as https://s3.example.com")?;
        let agent = variant.and_then(|_| settings.agent(signer.base_url().as_str()));
        Ok(Bucket { signer, agent, credentials: Default::default() })
    }

    pub(super) fn name(&self) -> &str {
        self.signer.name()
    }

    /// Sends a request until it succeeds, is refused, or has failed too often.
    fn call(
        &self,
        method: Method,
        header: Option<(&str, &str)>,
        body: &[u8],
        sign: Sign<'_>,
    ) -> io::Result<Response<Vec<u8>>> {
        let mut pauses = RETRY_PAUSES_MS.into_iter();
        let mut has_renewed = false;
        loop {
            let result = self.credentials.get().and_then(|credentials| {
                let request = Request::builder().method(&method).uri(sign(Some(&credentials)));
                let request = header
                    .into_iter()
                    .fold(request, |request, (name, value)| request.header(name, value));
                self.attempt(request.body(body).map_err(|error| (io::Error::other(error), false))?)
            });
            match (result, pauses.next()) {
                // Temporary credentials may have ended before this machine's clock says so.
                (Err((error, false)), _)
                    if error.kind() == ErrorKind::PermissionDenied
                        && !has_renewed
                        && self.credentials.forget() =>
                {
                    has_renewed = true
                }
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
        let agent = self.agent.as_ref().map_err(|reason| {
            (io::Error::new(ErrorKind::PermissionDenied, reason.clone()), false)
        })?;
        let is_post = request.method() == Method::POST;
        let response = if is_post || request.method() == Method::PUT {
            agent.run(request)
        } else {
            agent.run(request.map(drop))
        };
        let (head, mut body) = response.map_err(broken)?.into_parts();
        let body = body.with_config().limit(PART_BYTES as u64 + 1).read_to_vec().map_err(broken)?;
        // The completion of an upload may fail after its status was sent.
        let is_success =
            head.status.is_success() && (!is_post || element(&body, "Code").is_empty());
        if is_success || head.status == StatusCode::RANGE_NOT_SATISFIABLE {
            return Ok(Response::from_parts(head, body));
        }
        let code = element(&body, "Code");
        let reason = reason_of(&body);
        let region = head
            .headers
            .get("x-amz-bucket-region")
            .filter(|region| *region != self.signer.region());
        let hint =
            region.map(|region| format!(" (set AWS_REGION to {region:?})")).unwrap_or_default();
        let (kind, may_pass) = match head.status.as_u16() {
            404 if code != "NoSuchBucket" => (ErrorKind::NotFound, false),
            status if status == 200 || is_transient(head.status, &body) => {
                (ErrorKind::ConnectionAborted, true)
            }
            _ => (ErrorKind::PermissionDenied, false),
        };
        Err((
            io::Error::new(kind, format!("{server} responded {}: {reason}{hint}", head.status)),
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

    /// Visits the pages of a listing until `visit` has a result. Any page may be empty, as when a
    /// versioned bucket has many deleted objects, so only a page without a token is the last.
    fn visit_pages<T>(
        &self,
        prefix: &str,
        mut visit: impl FnMut(ListObjectsV2Response) -> ControlFlow<T>,
    ) -> io::Result<Option<T>> {
        let mut token = None;
        for _ in 0..LIST_PAGES {
            let mut page = self.page(prefix, token.as_deref())?;
            token = page.next_continuation_token.take().filter(|token| !token.is_empty());
            let result = visit(page).break_value();
            if result.is_some() || token.is_none() {
                return Ok(result);
            }
        }
        Err(io::Error::other(format!("the listing has more than {LIST_PAGES} pages")))
    }

    /// The first page of a listing that has entries.
    fn first_entries(&self, prefix: &str) -> io::Result<Option<ListObjectsV2Response>> {
        self.visit_pages(prefix, |page| {
            if page.contents.is_empty() && page.common_prefixes.is_empty() {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(page)
            }
        })
    }

    /// By a listing, because the refusal of a HEAD has no reason. A key comes before all that extend it.
    pub(super) fn has(&self, key: &str) -> io::Result<bool> {
        let page = self.first_entries(key)?;
        Ok(page.is_some_and(|page| page.contents.iter().any(|object| object.key == key)))
    }

    /// Whether any object lies below `folder`.
    pub(crate) fn has_below(&self, folder: &str) -> io::Result<bool> {
        Ok(self.first_entries(&format!("{folder}/"))?.is_some())
    }

    pub(super) fn list(&self, folder: &str) -> io::Result<Vec<Entry>> {
        let prefix = if folder.is_empty() { String::new() } else { format!("{folder}/") };
        let name = |key: &str| {
            Some(key.strip_prefix(&prefix)?.trim_end_matches('/').to_owned())
                .filter(|name| !name.is_empty())
        };
        let mut entries = Vec::new();
        self.visit_pages(&prefix, |page| {
            let folders = page.common_prefixes.iter().filter_map(|folder| name(&folder.prefix));
            entries.extend(folders.map(|name| Entry {
                name,
                is_folder: true,
                bytes: 0,
                modified: None,
            }));
            for object in page.contents {
                let modified = object.last_modified.and_then(|time| time.try_into().ok());
                entries.extend(name(&object.key).map(|name| Entry {
                    name,
                    is_folder: false,
                    bytes: object.size.unwrap_or(0),
                    modified,
                }));
            }
            ControlFlow::<()>::Continue(())
        })?;
        Ok(entries)
    }

    pub(super) fn delete(&self, key: &str) -> io::Result<()> {
        self.call(Method::DELETE, None, &[], &|own| {
            self.signer.delete_object(own, key).sign(SIGNATURE_LIFETIME).into()
        })
        .map(drop)
    }
}

/// The text of the first element with this name. Servers differ in the elements around it.
fn element(document: &[u8], name: &str) -> String {
    let document = String::from_utf8_lossy(document);
    let rest = document.split_once(&format!("<{name}>")).map_or("", |(_, rest)| rest);
    let text = rest.split('<').next().unwrap_or_default().trim().to_owned();
    let entities =
        [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&apos;", "'"), ("&amp;", "&")];
    entities.iter().fold(text, |text, (entity, character)| text.replace(entity, character))
}

/// The code and the message of an error document, fit for a log line.
fn reason_of(document: &[u8]) -> String {
    let text = ["Code", "Message"].map(|name| element(document, name)).join(": ");
    text.chars().filter(|one| !one.is_control()).take(REASON_CHARACTERS).collect()
}
