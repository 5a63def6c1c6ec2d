//! `/statusz` and `/flagz`: what this server is, and how it was started.

use std::fmt::Write as _;
use std::time::Duration;

use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode};
use mainstay_json::{Value, json};
use mainstay_machinery::feature;
use mainstay_machinery::request::negotiation::{Encoding, Representation};
use mainstay_machinery::status::ApiError;
use mainstay_runtime::timer;
use time::OffsetDateTime;

use crate::request_context::RequestContext;
use crate::response::{self, HttpResponse};
use crate::server::Kube;

const COMPONENT: &str = "apiserver";
const GROUP: &str = "config.k8s.io";
const TEXT: &str = "text/plain";

/// The paths for operators that `/statusz` lists.
const PATHS: [&str; 7] =
    ["/flagz", "/healthz", "/livez", "/metrics", "/readyz", "/statusz", "/version"];

#[derive(Debug, PartialEq, Eq)]
enum Format<'a> {
    Text,
    Object { encoding: Encoding, version: &'a str },
}

/// `/statusz`
pub(super) fn status(kube: &Kube, call: &RequestContext) -> Result<HttpResponse, ApiError> {
    let document = kube.discovery().document("/version").ok_or_else(ApiError::no_such_path)?;
    let version = mainstay_json::parser::parse_value(&document.bytes)
        .map_err(|error| ApiError::internal(error.to_string()))?;
    let field = |name: &str| version[name].as_str().unwrap_or_default();
    let go = field("goVersion");
    let binary = field("gitVersion").trim_start_matches('v');
    let emulated = format!("{}.{}", field("emulationMajor"), field("emulationMinor"));
    // The monotonic clock counts from the start of the process.
    let uptime = Duration::from_micros(timer::monotonic_us());
    let seconds = uptime.as_secs();
    let started = OffsetDateTime::from(timer::wall_clock() - uptime);
    let year = started.year();
    let month = u8::from(started.month());
    let day = started.day();
    let (hour, minute, second) = started.to_hms();
    let started = format!("{year}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}Z");
    let up = format!("{} hr {:02} min {:02} sec", seconds / 3600, seconds / 60 % 60, seconds % 60);
    let paths = PATHS.join(" ");
    let lines = [
        ("Started", started.as_str()),
        ("Up", &up),
        ("Go version", go),
        ("Binary version", binary),
        ("Emulation version", &emulated),
        ("Paths", &paths),
    ];
    let fields = json!({
        "startTime": started.as_str(), "uptimeSeconds": seconds, "goVersion": go,
        "binaryVersion": binary, "emulationVersion": emulated.as_str(),
        "paths": PATHS.map(Value::from).to_vec(),
    });
    respond(kube, call, "Statusz", lines.into_iter(), fields)
}

/// `/flagz`
pub(super) fn flags(kube: &Kube, call: &RequestContext) -> Result<HttpResponse, ApiError> {
    let flags = kube.options.flags.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let mut object = json!({});
    for (name, value) in flags.clone() {
        object[name] = value.into();
    }
    respond(kube, call, "Flagz", flags, json!({"flags": object}))
}

/// Responds with `lines` as text, or with an object of `kind` that has `fields`.
fn respond<'a>(
    kube: &Kube,
    call: &RequestContext,
    kind: &str,
    lines: impl Iterator<Item = (&'a str, &'a str)>,
    mut fields: Value,
) -> Result<HttpResponse, ApiError> {
    let page = kind.to_lowercase();
    let mut encodings = vec![Encoding::Json, Encoding::Yaml];
    if kube.options.api.features.gates.has(feature!(CBORServingAndStorage)) {
        encodings.push(Encoding::Cbor);
    }
    let format = negotiate(call.accept(), kind, &encodings).ok_or_else(|| {
        let types = encodings.iter().map(|encoding| encoding.content_type());
        ApiError::not_acceptable(&types.chain([TEXT]).collect::<Vec<_>>())
    })?;
    let Format::Object { encoding, version } = format else {
        let mut text = format!(
            "\n{COMPONENT} {page}\nWarning: This endpoint is not meant to be machine parseable, has no \
             formatting compatibility guarantees and is for debugging purposes only.\n\n"
        );
        for (name, value) in lines {
            let _infallible = writeln!(text, "{name}: {value}");
        }
        return Ok(response::text(StatusCode::OK, text));
    };
    if version == "v1alpha1" {
        call.warnings.add(format!(
            "This version of the {page} endpoint is deprecated. Please use a newer version."
        ));
    }
    fields["kind"] = kind.into();
    fields["apiVersion"] = format!("{GROUP}/{version}").into();
    fields["metadata"] = json!({"name": COMPONENT});
    let media_type = encoding.content_type();
    let pretty = call.error_representation().pretty;
    let representation = Representation { encoding, pretty, ..Representation::default() };
    let mut response = response::document(StatusCode::OK, &fields, representation);
    if let Ok(value) =
        HeaderValue::try_from(format!("{media_type};g={GROUP};v={version};as={kind}"))
    {
        response.headers_mut().insert(CONTENT_TYPE, value);
    }
    Ok(response)
}

/// The form that the client prefers. An object has to be requested by its group, version and kind.
fn negotiate<'a>(accept: &'a str, kind: &str, encodings: &[Encoding]) -> Option<Format<'a>> {
    let offered = |range: &'a str| {
        let mut parts = range.split(';').map(str::trim);
        let media_type = parts.next()?;
        let parameter = |name| parts.clone().find_map(|part| part.strip_prefix(name));
        let quality = parameter("q=").and_then(|text| text.parse().ok()).unwrap_or(1.0_f32);
        let format = match (media_type, parameter("g="), parameter("v="), parameter("as=")) {
            ("" | "*/*" | "text/*" | TEXT, None, None, None) => Format::Text,
            (_, Some(GROUP), Some(version @ ("v1alpha1" | "v1beta1")), Some(wanted))
                if wanted == kind =>
            {
                let encoding = *encodings.iter().find(|one| one.content_type() == media_type)?;
                Format::Object { encoding, version }
            }
            _ => return None,
        };
        Some((quality, format))
    };
    let best = accept.split(',').filter_map(offered).min_by(|one, other| other.0.total_cmp(&one.0));
    best.map(|(_, format)| format)
}
