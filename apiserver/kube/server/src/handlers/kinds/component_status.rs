//! ComponentStatus objects. They are not stored: each request probes the store, and the scheduler
//! and controller manager at their default ports on this host.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join3;
use http::{Request, StatusCode};
use mainstay_json::{Value, json};
use mainstay_machinery::object::{Object, into_object};
use mainstay_machinery::request::negotiation::Offer;
use mainstay_machinery::request::options::ListOptions;
use mainstay_machinery::status::ApiError;
use mainstay_net::client::{Bounds, Route, TlsOptions};

use crate::handlers::{ResourceRequest, health};
use crate::reader::ObjectReader;
use crate::reader::selection::Selection;
use crate::response::shape::IncludeObject;
use crate::response::{HttpResponse, lists};

/// The component name that clients expect for the store.
const STORE: &str = "etcd-0";

const CONTROLLER_MANAGER: (&str, &str) = ("controller-manager", "https://127.0.0.1:10257/healthz");
const SCHEDULER: (&str, &str) = ("scheduler", "https://127.0.0.1:10259/healthz");

const PROBE_TIMEOUT: Duration = Duration::from_secs(5);
/// The limit on a probe's response, which is normally "ok".
const PROBE_RESPONSE_BYTES: usize = 64 << 10;

/// The result of probing one component.
#[derive(Debug)]
struct Health {
    works: bool,
    message: String,
    error: String,
}

/// The statuses of all components.
async fn statuses(reader: &ObjectReader) -> Vec<Object> {
    let store = health::storage_works(reader);
    let manager = CONTROLLER_MANAGER;
    let scheduler = SCHEDULER;
    let (store, managing, scheduling) =
        join3(store, probe(reader, manager.1), probe(reader, scheduler.1)).await;
    vec![
        status(manager.0, &managing),
        status(scheduler.0, &scheduling),
        status(STORE, &of_store(store)),
    ]
}

/// Probes a local component. Its certificate is self-signed and is not verified.
async fn probe(reader: &ObjectReader, url: &str) -> Health {
    let request = Request::get(url).body(bytes::Bytes::new()).expect("a good request");
    let tls = TlsOptions { unverified: true, ..TlsOptions::default() };
    let route = Route { address: None, tls: Arc::new(tls) };
    let bounds =
        Bounds { timeout: PROBE_TIMEOUT, answer_bytes: PROBE_RESPONSE_BYTES, redirects: 0 };
    let (works, message) = match reader.http.direct.fetch(request, &route, bounds).await {
        Ok(response) => {
            let text = String::from_utf8_lossy(response.body()).into_owned();
            (response.status() == StatusCode::OK, text)
        }
        Err(error) => (false, error.to_string()),
    };
    Health { works, message, error: String::new() }
}

fn of_store(works: bool) -> Health {
    let (message, error) =
        if works { ("ok", "") } else { ("the store does not respond", "storage is unavailable") };
    Health { works, message: message.to_owned(), error: error.to_owned() }
}

fn status(name: &str, health: &Health) -> Object {
    let is_healthy = if health.works { "True" } else { "False" };
    let mut condition = json!({"type": "Healthy", "status": is_healthy});
    for (field, text) in [("message", &health.message), ("error", &health.error)] {
        if !text.is_empty() {
            condition[field] = Value::from(text.as_str());
        }
    }
    into_object(json!({
        "kind": "ComponentStatus", "apiVersion": "v1",
        "metadata": {"name": name}, "conditions": [condition],
    }))
}

impl ResourceRequest<'_> {
    /// The status of one component, or of all that are selected.
    pub(super) async fn components(&self) -> Result<HttpResponse, ApiError> {
        let options = ListOptions::read(&self.call.query, false)?;
        let selection = Selection::new(&self.target, &options)?;
        let mut all = statuses(&self.kube.reader).await;
        all.retain(|one| selection.matches_object(one));
        if self.call.info.verb == "get" {
            let one = all.pop().ok_or_else(|| self.target.not_found())?;
            return self.response(StatusCode::OK, one).await;
        }
        let representation = self.call.representation(Offer::Resource)?;
        let include = IncludeObject::read(&self.call.query);
        Ok(lists::unstored(&self.target.entry, all, representation, include, self.now()))
    }
}

#[cfg(test)]
mod tests {
    use mainstay_resources::Features;
    use mainstay_resources::kinds;

    use super::*;

    #[test]
    fn table_cells() {
        for (works, expected) in [
            (true, ["Healthy", "ok", ""]),
            (false, ["Unhealthy", "the store does not respond", "storage is unavailable"]),
        ] {
            let table = &kinds::find("", "", "componentstatuses").table;
            let cells = table.cells(&status(STORE, &of_store(works)), &Features::default());
            let cells: Vec<Value> = cells.into_iter().map(|cell| cell.at(0)).collect();
            assert_eq!(cells[0], STORE);
            assert_eq!(cells[1..], expected);
        }
    }
}
