//! The plain HTTP endpoints of the etcd API: health, version and metrics.

use std::fmt::Write as _;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};

use http::header::{CONTENT_TYPE, HeaderName};
use http::{HeaderValue, Method, Request, Response, StatusCode};
use mainstay_engine::request::{KeyRange, PrefixUsage, RangeRequest};
use mainstay_json::json;
use mainstay_net::BoxedBody;
use mainstay_net::grpc::{Status, method_not_allowed};
use mainstay_net::metrics::endpoint::{self, View};
use mainstay_net::serving::{Service, State};
use mainstay_proto::maintenance::AlarmType;
use mainstay_runtime::context::ServerLocal;
use mainstay_runtime::timer;
use mainstay_status::{Prefixes, summary};

use super::auth::{Caller, RequiredPermissions, Who};
use super::{ETCD_CLUSTER_VERSION, ETCD_VERSION, EtcdServer, errors, limits};
use crate::metrics;

const PLAIN: &str = "text/plain; charset=utf-8";
const JSON: &str = "application/json";

/// The path of [`EtcdServer::usage`].
pub(super) const USAGE: &str = "/usage";

/// The checks of `/livez`.
const LIVE_CHECKS: &[&str] = &["serializable_read"];
/// The checks of `/readyz`.
const READY_CHECKS: &[&str] =
    &["data_corruption", "serializable_read", "linearizable_read", "non_learner"];

impl EtcdServer {
    /// `caller` is `None` on a metrics listener.
    pub(super) async fn endpoint<B>(
        &self,
        request: &Request<B>,
        caller: Option<&Rc<Caller>>,
    ) -> Response<BoxedBody> {
        let path = request.uri().path();
        if let Some(caller) = caller.filter(|_| self.is_debug_path(path)) {
            return Box::pin(self.debug(request, caller)).await;
        }
        let (root, check) = match path.match_indices('/').nth(1) {
            Some((position, _)) => (&path[..position], &path[position + 1..]),
            None => (path, ""),
        };
        let mut ready_checks = Vec::new();
        if root == "/readyz" {
            ready_checks.extend(READY_CHECKS);
            ready_checks.extend(self.conditions.borrow().iter().map(|condition| condition.name()));
        }
        let checks = match (root, check) {
            ("/health" | "/version" | "/metrics", "") => &[],
            ("/livez", "") => LIVE_CHECKS,
            ("/readyz", "") => &ready_checks[..],
            ("/livez", check) => one_of(LIVE_CHECKS, check),
            ("/readyz", check) => one_of(&ready_checks, check),
            _ => return not_found(),
        };
        if checks.is_empty() && !check.is_empty() {
            return not_found();
        }
        let is_head = root == "/metrics" && request.method() == Method::HEAD;
        if request.method() != Method::GET && !is_head {
            return method_not_allowed("GET");
        }
        match root {
            "/health" => self.health(request.uri().query().unwrap_or("")).await,
            "/version" => version(),
            "/metrics" => self.metrics_view(request, caller).await,
            root => {
                let query = request.uri().query().unwrap_or("");
                let excluded =
                    if check.is_empty() { values(query, "exclude").collect() } else { vec![] };
                let checks =
                    checks.iter().filter(|check| !excluded.iter().any(|one| one == *check));
                self.checks(root, checks, query).await
            }
        }
    }

    /// etcd's `/health`: requires no alarm other than the excluded ones, a leader, and a successful
    /// read.
    async fn health(&self, query: &str) -> Response<BoxedBody> {
        let serializable =
            values(query, "serializable").next().is_some_and(|value| value == "true");
        let excluded: Vec<_> = values(query, "exclude").collect();
        // An alarm of a member that catches up may have been disarmed long ago.
        let alarm = self.alarm(&excluded).filter(|_| self.serving.serves(Service::Clients));
        let outcome = match alarm {
            Some(reason) => Err(reason.to_owned()),
            None if !serializable && self.store.disk_is_stalled() => Err("DISK STALLED".to_owned()),
            None if !serializable && self.store.lacks_leader() => Err("RAFT NO LEADER".to_owned()),
            None => {
                let read = if serializable {
                    self.read(true).await
                } else {
                    self.read_with_quorum().await
                };
                read.map_err(|reason| format!("RANGE ERROR:{reason}"))
            }
        };
        self.count_health(outcome.is_ok());
        // Written by hand because clients compare the text, including its field order. etcd ends
        // error bodies with a newline.
        match outcome {
            Ok(()) => {
                let body = "{\"health\":\"true\",\"reason\":\"\"}".to_owned();
                respond(StatusCode::OK, PLAIN, body)
            }
            Err(reason) => {
                let body = format!("{{\"health\":\"false\",\"reason\":{}}}\n", json!(reason));
                respond(StatusCode::SERVICE_UNAVAILABLE, PLAIN, body)
            }
        }
    }

    async fn read_with_quorum(&self) -> Result<(), String> {
        let state = self.serving.state();
        match self.store.obstacle() {
            Some(obstacle) if state != State::Behind => {
                Err(format!("this member makes no progress: {obstacle}"))
            }
            _ if !state.serves(Service::Readiness) => Err(self.serving.describe()),
            _ => self.read(false).await,
        }
    }

    /// The first alarm that is not excluded, as `/health` words it.
    fn alarm(&self, excluded: &[String]) -> Option<&'static str> {
        let raised = |(kind, name, _): &(AlarmType, &str, _)| {
            self.options.alarms.is_raised(&self.store, *kind)
                && !excluded.iter().any(|other| other == name)
        };
        [
            (AlarmType::NoSpace, "NOSPACE", "ALARM NOSPACE"),
            (AlarmType::Corrupt, "CORRUPT", "ALARM CORRUPT"),
        ]
        .into_iter()
        .find(raised)
        .map(|(_, _, reason)| reason)
    }

    /// Mainstay's `/usage`: the `?top=` largest prefixes at `?depth=` levels. It reveals key names,
    /// so it requires root when authentication is enabled.
    pub(super) async fn usage(&self, caller: &Rc<Caller>, query: &str) -> Response<BoxedBody> {
        let refuse = |code, status: Status| respond(code, PLAIN, format!("{}\n", status.message));
        let permit = match self.auth.permit(caller, RequiredPermissions::who(Who::Root)).await {
            Ok(permit) => permit,
            Err(status) => return refuse(StatusCode::FORBIDDEN, status),
        };
        let Some(_scan) = Scan::begin() else {
            return refuse(StatusCode::TOO_MANY_REQUESTS, errors::TOO_MANY_REQUESTS.into());
        };
        let number = |name, default: usize, most: usize| {
            let given = values(query, name).next().and_then(|value| value.parse::<usize>().ok());
            given.unwrap_or(default).clamp(1, most)
        };
        let depth = number("depth", 2, limits::USAGE_DEPTH);
        let top = number("top", 50, limits::USAGE_PREFIXES);
        match self.store.usage_by_prefix(depth, top).await {
            Ok(usage) => {
                // Recheck, because the scan may have taken long.
                if let Err(status) = self.auth.renew(&permit).await {
                    return refuse(StatusCode::FORBIDDEN, status);
                }
                let prefix = |usage: PrefixUsage| {
                    let prefix = String::from_utf8_lossy(&usage.prefix).into_owned();
                    json!({ "prefix": prefix, "keys": usage.keys, "bytes": usage.bytes })
                };
                let prefixes: Vec<_> = usage.into_iter().map(prefix).collect();
                let body = json!({
                    "bytes": self.store.live_bytes(),
                    "quotaBytes": self.options.alarms.reported_quota_bytes(),
                    "prefixes": prefixes,
                });
                respond(StatusCode::OK, JSON, format!("{body}\n"))
            }
            Err(error) => refuse(StatusCode::SERVICE_UNAVAILABLE, errors::from_store(error)),
        }
    }

    /// Runs the checks. Lists each result if one fails or with `?verbose`.
    async fn checks(
        &self,
        root: &str,
        checks: impl Iterator<Item = &&'static str>,
        query: &str,
    ) -> Response<BoxedBody> {
        let mut lines = String::new();
        let mut healthy = true;
        for check in checks {
            let outcome = match *check {
                "serializable_read"
                    if root == "/readyz" && !self.serving.serves(Service::Clients) =>
                {
                    Err(self.serving.describe())
                }
                "serializable_read" => self.read(true).await,
                "linearizable_read" if self.store.disk_is_stalled() => {
                    Err("the disk is stalled: a WAL write does not complete".to_owned())
                }
                "linearizable_read" => self.read_with_quorum().await,
                "data_corruption"
                    if self.options.alarms.is_raised(&self.store, AlarmType::Corrupt) =>
                {
                    Err("alarm activated: CORRUPT".to_owned())
                }
                "non_learner" if self.store.is_learner() => {
                    Err("not supported for learner".to_owned())
                }
                name => {
                    let conditions = self.conditions.borrow();
                    let condition = conditions.iter().find(|condition| condition.name() == name);
                    condition.map_or(Ok(()), |condition| condition.result())
                }
            };
            metrics::of_server().count_check(root == "/readyz", check, outcome.is_ok());
            healthy &= outcome.is_ok();
            // Writing to a String cannot fail.
            let _infallible = match outcome {
                Ok(()) => writeln!(lines, "[+]{check} ok"),
                Err(reason) => writeln!(lines, "[-]{check} failed: {reason}"),
            };
        }
        if !healthy {
            // etcd ends error bodies with an extra newline.
            return respond(StatusCode::SERVICE_UNAVAILABLE, PLAIN, format!("{lines}\n"));
        }
        let verbose = values(query, "verbose").next().is_some();
        respond(StatusCode::OK, PLAIN, if verbose { format!("{lines}ok\n") } else { "ok\n".into() })
    }

    /// Reads a key that need not exist.
    async fn read(&self, serializable: bool) -> Result<(), String> {
        let request = RangeRequest {
            keys_only: true,
            limit: 1,
            serializable,
            ..RangeRequest::new(KeyRange::Single("health".into()))
        };
        match timer::wait_timeout(limits::HEALTH_TIMEOUT, self.store.range(request)).await {
            Some(Ok(_)) => Ok(()),
            Some(Err(error)) => Err(errors::from_store(error).message),
            None => Err("context deadline exceeded".to_owned()),
        }
    }

    fn count_health(&self, healthy: bool) {
        let counter =
            if healthy { &self.metrics.health_success } else { &self.metrics.health_failures };
        counter.add(1);
    }

    async fn metrics_view<B>(
        &self,
        request: &Request<B>,
        caller: Option<&Rc<Caller>>,
    ) -> Response<BoxedBody> {
        match View::of(request.uri()) {
            View::Metrics => {
                let disk_bytes = self.store.disk_bytes().await;
                metrics::of_server()
                    .set_alarms(&self.options.alarms.list(&self.store, AlarmType::None));
                endpoint::metrics(
                    request.headers(),
                    metrics::render(&self.store.status(), disk_bytes)
                        + &metrics::render_cores(&self.store)
                        + &metrics::render_serving(self.serving.state(), &self.store),
                )
            }
            View::StatusPage => endpoint::status_page(),
            View::Summary => {
                // Key names are only for those who may read `/usage`, which old users and roles cannot tell.
                let is_root = match caller.filter(|_| self.serving.serves(Service::Clients)) {
                    Some(caller) => self
                        .auth
                        .permit_locally(caller, RequiredPermissions::who(Who::Root))
                        .await
                        .is_ok(),
                    None => false,
                };
                let visible = if is_root { Prefixes::All } else { Prefixes::OfKubernetes };
                endpoint::summary(summary(Some(&self.store), Some(visible)).await)
            }
            View::Health => endpoint::summary(summary(Some(&self.store), None).await),
        }
    }
}

/// Allows one scan of all keys at a time, across all cores.
struct Scan;

static SCANNING: ServerLocal<AtomicBool> = ServerLocal::new(AtomicBool::default);

impl Scan {
    fn begin() -> Option<Scan> {
        (!SCANNING.get().swap(true, Ordering::AcqRel)).then(|| Scan)
    }
}

impl Drop for Scan {
    fn drop(&mut self) {
        SCANNING.get().store(false, Ordering::Release);
    }
}

/// The values of `name` in a query, in order; a bare `name` has an empty value. No value used here
/// needs percent-decoding.
fn values<'a>(query: &'a str, name: &'a str) -> impl Iterator<Item = String> + 'a {
    query.split('&').filter_map(move |pair| {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        (key == name).then(|| value.to_owned())
    })
}

/// The entry of `known` named `check`, or an empty slice.
fn one_of<'a>(known: &'a [&'static str], check: &str) -> &'a [&'static str] {
    match known.iter().position(|name| *name == check) {
        Some(position) => &known[position..=position],
        None => &[],
    }
}

fn version() -> Response<BoxedBody> {
    // etcd's fields in etcd's order, then Mainstay's.
    let body = format!(
        "{{\"etcdserver\":\"{ETCD_VERSION}\",\"etcdcluster\":\"{ETCD_CLUSTER_VERSION}\",\
         \"storage\":\"{ETCD_CLUSTER_VERSION}\",\"mainstay\":\"{}\"}}",
        env!("CARGO_PKG_VERSION")
    );
    respond(StatusCode::OK, JSON, body)
}

fn not_found() -> Response<BoxedBody> {
    respond(StatusCode::NOT_FOUND, PLAIN, "404 page not found\n".to_owned())
}

pub(crate) fn plain_text(status: StatusCode, text: String) -> Response<BoxedBody> {
    respond(status, PLAIN, text)
}

fn respond(status: StatusCode, content_type: &'static str, body: String) -> Response<BoxedBody> {
    const NOSNIFF: HeaderName = HeaderName::from_static("x-content-type-options");
    let mut response = Response::new(BoxedBody::full(body));
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    if content_type == PLAIN {
        headers.insert(NOSNIFF, HeaderValue::from_static("nosniff"));
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_scan_at_a_time() {
        let first = Scan::begin();
        assert!(first.is_some() && Scan::begin().is_none() && Scan::begin().is_none());
        drop(first);
        assert!(Scan::begin().is_some());
        assert!(Scan::begin().is_some(), "whoever was refused holds nothing");
    }
}
