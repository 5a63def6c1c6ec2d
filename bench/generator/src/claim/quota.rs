//! Stops a run before it fills the database of an etcd server that it did not start. That would raise an
//! alarm, which fails the writes of all clients until an operator clears it.

use std::thread::JoinHandle;

use futures_util::future::join_all;
use tokio::sync::oneshot;

use crate::load::etcd_client::{EtcdClient, STATUS};
use crate::load::grpc::{CallError, Endpoint};
use crate::load::runtime::block_on;
use crate::load::{scrape, wire};
use crate::result::unit::Unit;
use crate::{interrupt, limits};

/// What a member says of its database.
#[derive(Clone, Copy, Debug, Default)]
struct Status {
    file_bytes: u64,
    used_bytes: u64,
    /// 0 before etcd 3.6.
    quota_bytes: u64,
    /// Its errors name the alarm.
    has_no_space: bool,
}

impl Status {
    async fn of(client: &EtcdClient) -> Result<Status, CallError> {
        let response = client.call(STATUS, &[]).await?;
        Ok(Status {
            file_bytes: wire::number(&response, 3)?,
            used_bytes: wire::number(&response, 9)?,
            quota_bytes: wire::number(&response, 12)?,
            has_no_space: response.windows(7).any(|text| text == b"NOSPACE"),
        })
    }
}

/// The course of one member's database.
#[derive(Debug)]
struct Database {
    quota_bytes: u64,
    first_file_bytes: u64,
    last_bytes: u64,
    /// The most that it has grown between two checks.
    growth_bytes: u64,
}

impl Database {
    fn new(first: Status, quota_bytes: u64) -> Database {
        let first_file_bytes = first.file_bytes;
        Database { quota_bytes, first_file_bytes, last_bytes: first.used_bytes, growth_bytes: 0 }
    }

    /// Takes the next status. Returns why no more may be written.
    fn check(&mut self, status: Status) -> Option<String> {
        if status.has_no_space {
            let remedy = "compact and defragment it, and run `etcdctl alarm disarm`";
            return Some(format!("refuses all writes, since its quota is full; {remedy}"));
        }
        // The quota is on the file, which grows only when its free pages do not suffice.
        let has_grown = status.file_bytes > self.first_file_bytes;
        let bytes = if has_grown { status.file_bytes } else { status.used_bytes };
        self.growth_bytes = self.growth_bytes.max(bytes.saturating_sub(self.last_bytes));
        self.last_bytes = bytes;
        let expected_bytes = bytes + limits::QUOTA_CHECKS_AHEAD * self.growth_bytes;
        (expected_bytes as f64 > self.quota_bytes as f64 * limits::QUOTA_SHARE_MAX).then(|| {
            format!(
                "has used {} of its quota of {}; deleted keys count until its history is compacted",
                Unit::Bytes.format(bytes as f64),
                Unit::Bytes.format(self.quota_bytes as f64)
            )
        })
    }
}

fn client_of(endpoint: &Endpoint) -> EtcdClient {
    EtcdClient::new(std::slice::from_ref(endpoint), limits::CLAIM_PROBE_TIMEOUT)
}

/// `None` if the member does not tell its size or its quota.
async fn measure(endpoint: &Endpoint) -> Option<(Database, Status)> {
    let status = Status::of(&client_of(endpoint)).await.ok()?;
    let of_metrics = || {
        let page = scrape::metrics_page(endpoint).ok()?;
        let value =
            page.lines().find_map(|line| line.strip_prefix("etcd_server_quota_backend_bytes "));
        Some(value?.parse::<f64>().ok()? as u64)
    };
    let quota_bytes = Some(status.quota_bytes).filter(|bytes| *bytes > 0).or_else(of_metrics)?;
    // A negative quota is none.
    let quota_bytes = if quota_bytes.cast_signed() > 0 { quota_bytes } else { u64::MAX };
    Some((Database::new(status, quota_bytes), status))
}

/// The members whose quota is known.
pub(super) struct Quotas(Vec<(Endpoint, Database)>);

impl Quotas {
    /// Fails if a member has no room for a run.
    pub(super) async fn read(endpoints: &[Endpoint]) -> Result<Quotas, String> {
        let mut known = Vec::new();
        for (endpoint, measured) in
            endpoints.iter().zip(join_all(endpoints.iter().map(measure)).await)
        {
            let Some((mut database, status)) = measured else { continue };
            if let Some(reason) = database.check(status) {
                return Err(format!("{} {reason}", endpoint.authority()));
            }
            known.push((endpoint.clone(), database));
        }
        if known.is_empty() && !endpoints.is_empty() {
            eprintln!("mainstay-bench: the server does not tell its quota, so the run may fill it");
        }
        Ok(Quotas(known))
    }

    /// Watches on a thread of its own, which a busy load cannot delay, until the sender is dropped.
    pub(super) fn guard(self) -> (oneshot::Sender<()>, JoinHandle<()>) {
        let (stop, stopped) = oneshot::channel();
        let thread = std::thread::spawn(move || {
            drop(block_on(async {
                tokio::select! {
                    _ = join_all(self.0.into_iter().map(watch)) => {}
                    _ = stopped => {}
                }
                Ok(())
            }));
        });
        (stop, thread)
    }
}

/// Goes on after it has stopped the run, since the requests in flight may still raise the alarm.
async fn watch((endpoint, mut database): (Endpoint, Database)) {
    let client = client_of(&endpoint);
    let mut has_stopped = false;
    loop {
        tokio::time::sleep(limits::QUOTA_CHECK_INTERVAL).await;
        let Ok(status) = Status::of(&client).await else { continue };
        if let Some(reason) = database.check(status).filter(|_| !has_stopped || status.has_no_space)
        {
            eprintln!("mainstay-bench: stopping, because {} {reason}", endpoint.authority());
            interrupt::request();
            has_stopped = true;
        }
        if status.has_no_space {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_stops_earlier_the_faster_it_writes_and_may_use_free_pages() {
        let stop = |file_bytes: u64, step: usize| {
            let status = |used_bytes| Status {
                file_bytes: file_bytes.max(used_bytes),
                used_bytes,
                ..Status::default()
            };
            let mut database = Database::new(status(0), 1000);
            (0..2000).step_by(step).find(|used| database.check(status(*used)).is_some())
        };
        assert_eq!(stop(0, 10), Some(780));
        assert_eq!(stop(0, 100), Some(600));
        assert_eq!(stop(990, 10), Some(780));
    }
}
