//! Non-resource paths: discovery, OpenAPI, version, health and metrics.

use std::rc::Rc;

use crate::limits::{GZIP_MIN_BYTES, HEALTH_BOOTSTRAP_WAIT};
use http::header::{
    CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE, ETAG, IF_NONE_MATCH, LOCATION, VARY,
};
use http::{HeaderValue, Method, StatusCode};
use mainstay_credentials::discovery;
use mainstay_discovery::openapi::{
    OpenApi, SWAGGER_PROTOBUF_TYPES, Streamed, SwaggerFormat, protobuf,
};
use mainstay_discovery::{AGGREGATED_CONTENT_TYPE, Discovery, Document};
use mainstay_json::{Value, json};
use mainstay_machinery::feature;
use mainstay_machinery::request::negotiation::{Encoding, Offer};
use mainstay_machinery::status::ApiError;
use mainstay_net::metrics::endpoint;
use mainstay_net::serving::Service;
use mainstay_net::{BoxedBody, profile, usage};
use mainstay_pki::node::TRUST_PATH;

use super::health::{self, Check};
use crate::request_context::RequestContext;
use crate::response::{self, HttpResponse};
use crate::server::{Kube, startup};
use crate::{fairness, metrics};

pub(crate) async fn serve(
    kube: &Rc<Kube>,
    call: &RequestContext,
) -> Result<HttpResponse, ApiError> {
    let path = call.info.path.as_str();
    let first = path.trim_start_matches('/').split('/').next().unwrap_or("");
    let gates = kube.reader.catalog.gates;
    match first {
        "healthz" | "livez" | "readyz" => return Ok(health_report(kube, call).await),
        "metrics" if path == "/metrics" => {
            return Ok(Box::pin(super::metrics::serve(kube, call)).await);
        }
        "metrics" if path == "/metrics/slis" => {
            return Ok(endpoint::metrics(&call.head.headers, metrics::health::page()));
        }
        "statusz" if path == "/statusz" && gates.has(feature!(ComponentStatusz)) => {
            return super::zpages::status(kube, call);
        }
        "flagz" if path == "/flagz" && gates.has(feature!(ComponentFlagz)) => {
            return super::zpages::flags(kube, call);
        }
        "mainstay" if path == TRUST_PATH => return super::trust::serve(kube, call).await,
        ".well-known" | "openid" => return Ok(issuer(kube, call)),
        "openapi" if path.trim_matches('/') == "openapi/v2" => return swagger(kube, call),
        "openapi" => return openapi(kube, call),
        "debug" if path == usage::PATH => return Ok(super::debug::top(kube, call).await),
        "debug" if profile::is_path(path) => return Ok(super::debug::pprof(kube, call).await),
        "debug" => return Ok(fairness_page(kube, call).await),
        _ => {}
    }
    let documents = kube.discovery();
    if let Some(response) = aggregated(&documents, call) {
        return Ok(response);
    }
    if let Some(document) = documents.document(path) {
        if call.head.method != Method::GET && path.trim_end_matches('/') == "/version" {
            return Err(ApiError::method_not_allowed());
        }
        return plain_discovery(call, &document);
    }
    if path == "/" {
        return root(kube, call);
    }
    // An unknown version of a served group gets a `Status` instead of plain text.
    let parts: Vec<&str> = path.trim_matches('/').split('/').collect();
    let known = match parts[..] {
        ["api", _] => true,
        ["apis", group, _] => kube.reader.catalog.has_builtin_group(group),
        _ => false,
    };
    if known { Err(ApiError::no_such_path()) } else { Ok(response::page_not_found()) }
}

/// The OIDC discovery document and key set for verifying service account tokens.
fn issuer(kube: &Kube, call: &RequestContext) -> HttpResponse {
    let settings = &kube.authentication.settings;
    let issuer = &settings.issuer;
    let external = kube.authentication.signer.as_ref().map(|signer| signer.keys());
    let keys = external.as_ref().map_or(issuer.keys(), |keys| &keys.published);
    let (document, content_type) = match call.info.path.trim_end_matches('/') {
        discovery::CONFIGURATION_PATH => {
            let configuration = discovery::configuration(issuer.name(), &settings.keys_url, keys);
            (configuration, JSON)
        }
        discovery::KEYS_PATH => (Some(discovery::key_set(keys)), "application/jwk-set+json"),
        _ => (None, JSON),
    };
    let Some(document) = document else { return response::page_not_found() };
    if call.head.method != Method::GET {
        return response::text(StatusCode::METHOD_NOT_ALLOWED, "405: Method Not Allowed");
    }
    let text = document.to_string();
    let mut response = response::encoded(StatusCode::OK, text.into(), Encoding::Json);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    // An external signer's keys change without a restart.
    let lifetime = if external.is_some() { "public, max-age=0" } else { "public, max-age=3600" };
    headers.insert(CACHE_CONTROL, HeaderValue::from_static(lifetime));
    response
}

fn builtin_open_api(kube: &Kube) -> &'static OpenApi {
    OpenApi::of(&kube.options.api.runtime_config, &kube.options.api.features.gates)
}

/// `/openapi/v2`
fn swagger(kube: &Kube, call: &RequestContext) -> Result<HttpResponse, ApiError> {
    let (format, content_type) = open_api_encoding(call, &SWAGGER_PROTOBUF_TYPES)?;
    let document = kube.custom_open_api().streamed_swagger(builtin_open_api(kube), format);
    Ok(streamed(call, document, content_type))
}

/// `/openapi/v3` and the documents below it.
fn openapi(kube: &Kube, call: &RequestContext) -> Result<HttpResponse, ApiError> {
    let path = call.info.path.trim_matches('/');
    let open_api = builtin_open_api(kube);
    let custom = kube.custom_open_api();
    if path == "openapi/v3" {
        let index = Document::json(&open_api.index(&custom.hashes()));
        return Ok(with_etag(call, &index, "text/plain; charset=utf-8"));
    }
    let name = path.strip_prefix("openapi/v3/").unwrap_or_default();
    let Some(hash) = open_api.hash(name).or_else(|| custom.hash(name)) else {
        return Ok(response::page_not_found());
    };
    let (format, content_type) = open_api_encoding(call, &protobuf::CONTENT_TYPES)?;
    let document = open_api.streamed(name, format).or_else(|| custom.streamed(name, format));
    let response = streamed(call, document.expect("it has a hash"), content_type);
    Ok(cache_by_hash(call, name, hash, response))
}

fn open_api_encoding(
    call: &RequestContext,
    protobuf_types: &[&'static str],
) -> Result<(SwaggerFormat, &'static str), ApiError> {
    match accepted(call, protobuf_types) {
        Some(JSON) => Ok((SwaggerFormat::Json, JSON)),
        Some(_) => Ok((SwaggerFormat::Protobuf, protobuf_types[1])),
        None => Err(ApiError::not_acceptable(&[JSON])),
    }
}

fn streamed(call: &RequestContext, document: Streamed, content_type: &'static str) -> HttpResponse {
    let etag = document.etag.clone();
    conditional(call, &etag, content_type, true, |compress| document.into_body(compress))
}

const JSON: &str = "application/json";

/// The first media type that the client accepts among JSON and `others`.
fn accepted(call: &RequestContext, others: &[&'static str]) -> Option<&'static str> {
    call.accept().split(',').find_map(|one| match one.split(';').next().unwrap_or("").trim() {
        "" | "*/*" | "application/*" | JSON => Some(JSON),
        kind => others.iter().find(|other| **other == kind).copied(),
    })
}

/// Marks a document requested by its hash as immutable, and redirects a stale hash to the current
/// one.
fn cache_by_hash(
    call: &RequestContext,
    name: &str,
    hash: &str,
    mut response: HttpResponse,
) -> HttpResponse {
    let requested = call.query.text("hash");
    if requested.is_empty() {
        return response;
    }
    if requested != hash {
        let location = format!("/openapi/v3/{name}?hash={hash}");
        let mut response = response::text(StatusCode::MOVED_PERMANENTLY, "");
        if let Ok(location) = HeaderValue::from_bytes(location.as_bytes()) {
            response.headers_mut().insert(LOCATION, location);
        }
        return response;
    }
    let forever = HeaderValue::from_static("public, immutable");
    response.headers_mut().insert(CACHE_CONTROL, forever);
    response
}

/// The aggregated document, unless the client prefers the legacy one.
fn aggregated(documents: &Discovery, call: &RequestContext) -> Option<HttpResponse> {
    const YAML: &str = "application/yaml;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
    const PROTOBUF: &str =
        "application/vnd.kubernetes.protobuf;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
    for range in call.accept().split(',') {
        let has = |part: &str| range.split(';').any(|one| one.trim() == part);
        let is_offered = |offer: &&str| offer.split(';').all(has);
        let Some(content_type) =
            [AGGREGATED_CONTENT_TYPE, YAML, PROTOBUF].into_iter().find(is_offered)
        else {
            if range.contains("as=") {
                continue;
            }
            return None;
        };
        let document = documents.aggregated(&call.info.path)?;
        if content_type == AGGREGATED_CONTENT_TYPE {
            return Some(with_etag(call, &document, content_type));
        }
        if let Some(known) = document.protobuf.get().filter(|_| content_type == PROTOBUF) {
            return Some(with_etag(call, known, content_type));
        }
        let list = mainstay_json::parser::parse_value(&document.bytes).ok()?;
        let encoded: &Document = match content_type {
            YAML => &Document::new(mainstay_machinery::codec::yaml_text::write(&list).into()),
            _ => document.protobuf.get_or_init(|| {
                Document::new(mainstay_discovery::aggregated_protobuf(&list)).into()
            }),
        };
        return Some(with_etag(call, encoded, content_type));
    }
    None
}

fn with_etag(
    call: &RequestContext,
    document: &Document,
    content_type: &'static str,
) -> HttpResponse {
    let is_long = document.bytes.len() >= GZIP_MIN_BYTES;
    conditional(call, &document.etag, content_type, is_long, |compress| {
        BoxedBody::full(if compress { document.compressed() } else { &document.bytes }.clone())
    })
}

/// Responds with 304 if the client has the document. `body` is told whether to compress it.
fn conditional(
    call: &RequestContext,
    etag: &str,
    content_type: &'static str,
    may_compress: bool,
    body: impl FnOnce(bool) -> BoxedBody,
) -> HttpResponse {
    let etag = HeaderValue::from_bytes(etag.as_bytes()).expect("a quoted hash is ASCII");
    let known = call.head.headers.get(IF_NONE_MATCH) == Some(&etag);
    let compress = may_compress && response::accepts_gzip(&call.head.headers) && !known;
    let mut response = if known {
        response::encoded(StatusCode::NOT_MODIFIED, Default::default(), Encoding::Json)
    } else {
        response::streamed(content_type, body(compress))
    };
    if compress {
        response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    response.headers_mut().insert(ETAG, etag);
    response.headers_mut().insert(VARY, HeaderValue::from_static("Accept, Accept-Encoding"));
    response
}

fn plain_discovery(call: &RequestContext, document: &Document) -> Result<HttpResponse, ApiError> {
    if call.info.path.trim_end_matches('/') == "/version" {
        let accept = call.accept();
        let json = ["", "*/*", "application/json"];
        let fits = |one: &str| json.contains(&one.split(';').next().unwrap_or("").trim());
        if !accept.split(',').any(fits) {
            return Err(ApiError::not_acceptable(&["application/json"]));
        }
        let representation = call.representation(Offer::Document).unwrap_or_default();
        return reencoded(document, representation);
    }
    let representation = call.representation(Offer::Document)?;
    reencoded(document, representation)
}

fn reencoded(
    document: &Document,
    representation: mainstay_machinery::request::negotiation::Representation,
) -> Result<HttpResponse, ApiError> {
    if representation.encoding == Encoding::Json && !representation.pretty {
        return Ok(response::encoded(StatusCode::OK, document.bytes.clone(), Encoding::Json));
    }
    let mut value: Value = serde_json::from_slice(&document.bytes)
        .map_err(|error| ApiError::internal(error.to_string()))?;
    // The core group's documents have no `apiVersion`, which selects the protobuf type.
    if representation.encoding == Encoding::Protobuf && value.get("kind").is_some() {
        value["apiVersion"] = "v1".into();
    }
    Ok(response::document(StatusCode::OK, &value, representation))
}

/// Lists all paths.
fn root(kube: &Kube, call: &RequestContext) -> Result<HttpResponse, ApiError> {
    const OTHERS: [&str; 9] = [
        "/api",
        "/apis",
        "/healthz",
        "/livez",
        "/metrics",
        "/openapi/v2",
        "/openapi/v3",
        "/readyz",
        "/version",
    ];
    let mut paths: Vec<String> = OTHERS.iter().map(|path| (*path).to_owned()).collect();
    let gates = kube.reader.catalog.gates;
    paths.extend(gates.has(feature!(ComponentFlagz)).then(|| "/flagz".to_owned()));
    paths.extend(gates.has(feature!(ComponentStatusz)).then(|| "/statusz".to_owned()));
    for entry in kube.reader.catalog.all() {
        let row = &entry.resource;
        if row.group.is_empty() {
            paths.push(format!("/api/{}", row.version));
        } else {
            paths.push(format!("/apis/{}", row.group));
            paths.push(format!("/apis/{}/{}", row.group, row.version));
        }
    }
    for remote in kube.remotes().iter() {
        paths.push(format!("/apis/{}", remote.group));
        paths.push(format!("/apis/{}/{}", remote.group, remote.version));
    }
    paths.sort();
    paths.dedup();
    let representation = call.representation(Offer::Document)?;
    Ok(response::document(StatusCode::OK, &json!({"paths": paths}), representation))
}

async fn health_report(kube: &Kube, call: &RequestContext) -> HttpResponse {
    let has_started = |kube: &Kube| kube.is_seeded() && startup::is_synced(kube);
    let bootstrapped =
        has_started(kube) || startup::wait(kube, HEALTH_BOOTSTRAP_WAIT, has_started).await;
    let is_stalled = kube.reader.storage.disk_is_stalled() && !call.info.path.starts_with("/livez");
    let runs = |name: &str| health::runs_check(&call.info.path, &call.query, name);
    let storage_works = match kube.shared.member.state() {
        _ if !runs("etcd") => true,
        state if !state.serves(Service::Readiness) && !state.is_final() => false,
        _ => !is_stalled && health::storage_works(&kube.reader).await,
    };
    let state =
        health::HealthState { stopping: kube.shutdown.is_announced(), bootstrapped, storage_works };
    let mut checks = state.checks();
    checks.extend(kube.keys.get().map(|keys| Check::of_condition(keys)));
    if call.info.path.starts_with("/readyz") {
        let is_encrypted = kube.options.encryption.is_some();
        checks.extend(health::storage_readiness(&*kube.reader.storage, is_encrypted, runs).await);
    }
    if let Some(configured) = &kube.options.encryption
        && !call.info.path.starts_with("/livez")
    {
        let is_excluded = |name: &str| call.query.all("exclude").any(|excluded| excluded == name);
        let services = configured.health(&kube.reader.random, is_excluded).await;
        let kms_checks = services.into_iter().map(|(name, result)| Check::elsewhere(name, result));
        checks.extend(kms_checks);
    }
    health::record(&call.info.path, &call.query, &checks);
    match health::report(&call.info.path, &call.query, &checks) {
        Some(report) => {
            let code = StatusCode::from_u16(report.code).unwrap_or(StatusCode::OK);
            response::text(code, report.text)
        }
        None => response::page_not_found(),
    }
}

/// `/debug/api_priority_and_fairness/...`
async fn fairness_page(kube: &Kube, call: &RequestContext) -> HttpResponse {
    let name = call.info.path.strip_prefix("/debug/api_priority_and_fairness/");
    let (Some(name), true) = (name, kube.options.fairness.priorities) else {
        return response::page_not_found();
    };
    let with_details = !call.query.text("includeRequestDetails").is_empty();
    let reports = kube.fairness.reports().await;
    match fairness::dump::page(name, &reports, with_details) {
        Some(page) => response::text(StatusCode::OK, page),
        None => response::page_not_found(),
    }
}
