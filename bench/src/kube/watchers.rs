//! Watches beside the load: those that every kubelet holds, and watchers of ConfigMaps that measure
//! how long an event takes.

use std::rc::Rc;
use std::time::{Duration, Instant};

use bytes::BytesMut;
use h2::RecvStream;

use super::client::{ApiRequest, Client};
use super::objects::{self, CONFIG_MAPS, string_member};
use crate::load::grpc::CallError;
use crate::load::worker::Context;

/// The longest accepted line: an event with an object of the largest size.
const EVENT_BYTES_MAX: usize = 8 * 1024 * 1024;

/// The path of watch number `slot` of a node: its pods, itself, what every kubelet watches, then
/// ConfigMaps by name, as for those that its pods use.
#[must_use]
pub fn path(node: u64, slot: usize) -> String {
    let name = objects::node_name(node);
    let watch = "watch=true&allowWatchBookmarks=true";
    match slot {
        0 => format!("/api/v1/pods?{watch}&fieldSelector=spec.nodeName%3D{name}"),
        1 => format!("/api/v1/nodes?{watch}&fieldSelector=metadata.name%3D{name}"),
        2 => format!("/api/v1/services?{watch}"),
        3 => format!("/apis/node.k8s.io/v1/runtimeclasses?{watch}"),
        4 => format!("/apis/storage.k8s.io/v1/csidrivers?{watch}"),
        slot => format!("{CONFIG_MAPS}?{watch}&fieldSelector=metadata.name%3Dof-pod-{slot}"),
    }
}

/// A watch that is open.
pub struct Watch {
    body: RecvStream,
}

impl Watch {
    /// Opens a watch.
    ///
    /// # Errors
    /// When it is refused or does not begin in time.
    pub async fn open(client: &Client, path: &str, timeout: Duration) -> Result<Self, CallError> {
        let opened = tokio::time::timeout(timeout, client.start(ApiRequest::get(path))).await;
        let (status, body) = opened.unwrap_or(Err(CallError::Timeout))?;
        super::client::success(status, b"a watch was refused")?;
        Ok(Self { body })
    }

    /// Opens a watch of all ConfigMaps, from now on.
    ///
    /// # Errors
    /// As [`Watch::open`].
    pub async fn config_maps(client: &Client, timeout: Duration) -> Result<Self, CallError> {
        let list = client.call(ApiRequest::get(&format!("{CONFIG_MAPS}?limit=1")), timeout).await?;
        let revision = string_member(&list, "resourceVersion")
            .and_then(|at| std::str::from_utf8(&list[at]).ok())
            .ok_or(CallError::Protocol("a list without a resourceVersion"))?;
        Self::open(client, &format!("{CONFIG_MAPS}?watch=true&resourceVersion={revision}"), timeout)
            .await
    }

    /// Reads and discards events; the watch exists to load the server. Its end counts as a failure,
    /// because the server would then have less work than the mix specifies.
    pub async fn idle(mut self, context: Rc<Context>) {
        while let Some(Ok(chunk)) = self.body.data().await {
            if self.body.flow_control().release_capacity(chunk.len()).is_err() {
                break;
            }
        }
        context.recorder().with(|measures| measures.failure("a watch ended"));
    }

    /// Records how long each event took from when its write was due, until the run ends.
    pub async fn measure(mut self, context: Rc<Context>) {
        let mut lines = BytesMut::new();
        while let Some(chunk) = self.body.data().await {
            let taken = chunk.and_then(|chunk| {
                self.body.flow_control().release_capacity(chunk.len())?;
                lines.extend_from_slice(&chunk);
                Ok(())
            });
            if let Err(error) = taken {
                let error = CallError::from(error).to_string();
                return context.recorder().with(|measures| measures.failure(&error));
            }
            record(&context, &mut lines);
            if lines.len() > EVENT_BYTES_MAX {
                let kind = "a watch sent no line in time";
                return context.recorder().with(|measures| measures.failure(kind));
            }
        }
        context.recorder().with(|measures| measures.failure("a watch ended"));
    }
}

/// Records whole lines and leaves the rest.
fn record(context: &Context, lines: &mut BytesMut) {
    let now = Instant::now();
    while let Some(end) = lines.iter().position(|byte| *byte == b'\n') {
        let line = lines.split_to(end + 1);
        let stamp = string_member(&line, "stamp")
            .and_then(|at| std::str::from_utf8(&line[at]).ok()?.parse::<u64>().ok());
        context.recorder().with(|measures| match stamp {
            Some(stamp) => {
                let due = context.start() + Duration::from_nanos(stamp);
                measures.success(now.saturating_duration_since(due));
            }
            None => measures.failure("an event without a stamp"),
        });
    }
}
