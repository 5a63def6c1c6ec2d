//! Stops a run before it fills the database of a server that it did not start. That would raise an alarm,
//! which fails the writes of all clients until an operator clears it.

use std::thread::JoinHandle;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::sync::oneshot;

use crate::load::etcd_client::{EtcdClient, STATUS};
use crate::load::grpc::Endpoint;
use crate::load::runtime::block_on;
use crate::load::{scrape, wire};
use crate::result::unit::Unit;
use crate::{interrupt, limits};

pub(super) const REMEDY: &str =
    "if it is etcd, compact and defragment it, and run `etcdctl alarm disarm`";

/// Where the size of a database is read.
pub enum Gauge {
    /// From the status of one of its members.
    Member(Endpoint),
    /// From the metrics of an API server. The user may have named the quota.
    ApiServer(Endpoint, Option<u64>),
}

#[derive(Clone, Copy, Debug, Default)]
struct Size {
    file_bytes: u64,
    used_bytes: u64,
    has_alarm: bool,
}

/// The largest value of a metric.
fn metric(page: &str, name: &str) -> Option<u64> {
    let series = page
        .lines()
        .filter_map(|line| line.strip_prefix(name))
        .filter(|rest| rest.starts_with([' ', '{']));
    series.filter_map(|rest| Some(rest.rsplit(' ').next()?.parse::<f64>().ok()? as u64)).max()
}

impl Gauge {
    fn endpoint(&self) -> &Endpoint {
        let (Self::Member(endpoint) | Self::ApiServer(endpoint, _)) = self;
        endpoint
    }

    fn client(&self) -> EtcdClient {
        EtcdClient::new(std::slice::from_ref(self.endpoint()), limits::CLAIM_PROBE_TIMEOUT)
    }

    /// Also returns the quota, or 0 if this reading lacks it.
    async fn size(&self, client: &EtcdClient) -> Option<(Size, u64)> {
        match self {
            Self::Member(_) => {
                let status = client.call(STATUS, &[]).await.ok()?;
                let [file_bytes, used_bytes, quota_bytes] =
                    [3, 9, 12].map(|field| wire::number(&status, field).unwrap_or(0));
                // Its errors name the alarm.
                let has_alarm = status.windows(7).any(|text| text == b"NOSPACE");
                Some((Size { file_bytes, used_bytes, has_alarm }, quota_bytes))
            }
            Self::ApiServer(endpoint, quota_bytes) => {
                let page = scrape::metrics_page(endpoint).ok()?;
                let used_bytes = metric(&page, "etcd_mvcc_db_total_size_in_use_in_bytes");
                let used_bytes =
                    used_bytes.or_else(|| metric(&page, "apiserver_storage_size_bytes"))?;
                Some((Size { used_bytes, ..Size::default() }, quota_bytes.unwrap_or(0)))
            }
        }
    }

    /// `None` if the server does not tell its size or its quota.
    async fn database(&self, in_flight_bytes: u64) -> Option<Database> {
        let (size, quota_bytes) = self.size(&self.client()).await?;
        let page = scrape::metrics_page(self.endpoint()).unwrap_or_default();
        let told = Some(quota_bytes)
            .filter(|bytes| *bytes > 0)
            .or(metric(&page, "etcd_server_quota_backend_bytes"));
        let quota_bytes =
            told.or(matches!(self, Self::ApiServer(..)).then_some(limits::ETCD_QUOTA_BYTES))?;
        let is_mainstay = page.contains("\nmainstay_");
        Some(Database {
            // A negative quota is none.
            quota_bytes: if quota_bytes.cast_signed() > 0 { quota_bytes } else { u64::MAX },
            // Mainstay's quota is on its live data, and its files hold its log too.
            first_file_bytes: (!is_mainstay).then_some(size.file_bytes),
            is_behind_kube_apiserver: matches!(self, Self::ApiServer(..)) && !is_mainstay,
            first_used_bytes: size.used_bytes,
            last: size,
            growth_bytes: 0,
            in_flight_bytes,
        })
    }
}

/// The course of one database.
#[derive(Debug, Default)]
struct Database {
    quota_bytes: u64,
    /// `None` if the quota is not on the file.
    first_file_bytes: Option<u64>,
    is_behind_kube_apiserver: bool,
    first_used_bytes: u64,
    last: Size,
    /// The most that it has grown between two checks.
    growth_bytes: u64,
    in_flight_bytes: u64,
}

impl Database {
    /// What may still be written, if the load has to be stopped in time.
    fn room_bytes(&self) -> u64 {
        let ahead_bytes = self.in_flight_bytes.max(limits::QUOTA_CHECKS_AHEAD * self.growth_bytes);
        let limit_bytes = (self.quota_bytes as f64 * limits::QUOTA_SHARE_MAX) as u64;
        // kube-apiserver writes a pod once more to delete it, after the two writes of its setup.
        let grown_bytes = self.bytes().saturating_sub(self.first_used_bytes);
        let cleanup_bytes = if self.is_behind_kube_apiserver { grown_bytes / 2 } else { 0 };
        limit_bytes.saturating_sub(self.bytes() + ahead_bytes + cleanup_bytes)
    }

    /// A file grows only when its free pages do not suffice.
    fn bytes(&self) -> u64 {
        let has_grown = self.first_file_bytes.is_some_and(|first| self.last.file_bytes > first);
        if has_grown { self.last.file_bytes } else { self.last.used_bytes }
    }

    fn note(&mut self, size: Size) {
        self.growth_bytes =
            self.growth_bytes.max(size.used_bytes.saturating_sub(self.last.used_bytes));
        self.last = size;
    }

    /// Why no more may be written.
    fn obstacle(&self) -> Option<String> {
        if self.last.has_alarm {
            return Some(format!("refuses all writes, since its quota is full; {REMEDY}"));
        }
        let [used, quota, in_flight] = [self.bytes(), self.quota_bytes, self.in_flight_bytes]
            .map(|bytes| Unit::Bytes.format(bytes as f64));
        let requests = if self.in_flight_bytes > self.bytes() {
            format!(", and the clients send up to {in_flight} at once")
        } else {
            String::new()
        };
        (self.room_bytes() == 0).then(|| {
            format!(
                "has used {used} of its quota of {quota}{requests}; see docs/benchmarking/data.md"
            )
        })
    }
}

/// The databases whose quota is known.
pub(super) struct Quotas(Vec<(Gauge, Database)>);

impl Quotas {
    /// Fails if one has no room for a run, or its size is hidden from this user.
    pub(super) async fn read(gauges: Vec<Gauge>, in_flight_bytes: u64) -> Result<Quotas, String> {
        let databases = join_all(gauges.iter().map(|gauge| gauge.database(in_flight_bytes))).await;
        let endpoints = Vec::from_iter(gauges.iter().map(|gauge| gauge.endpoint().clone()));
        let known = Vec::from_iter(
            gauges
                .into_iter()
                .zip(databases)
                .filter_map(|(gauge, database)| Some((gauge, database?))),
        );
        if let Some((gauge, reason)) =
            known.iter().find_map(|(gauge, database)| Some((gauge, database.obstacle()?)))
        {
            return Err(format!("{} {reason}", gauge.endpoint().authority()));
        }
        if known.is_empty() {
            if let Some(endpoint) = endpoints.iter().find(|endpoint| scrape::is_forbidden(endpoint))
            {
                let server = endpoint.authority();
                return Err(format!(
                    "{server} hides its size, so a run could fill it; let this user get /metrics"
                ));
            }
            eprintln!(
                "mainstay-bench: the server does not tell its size or quota, so the run may fill it"
            );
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
async fn watch((gauge, mut database): (Gauge, Database)) {
    let client = gauge.client();
    let (first, longest) = match gauge {
        Gauge::Member(_) => (limits::QUOTA_CHECK_INTERVAL, limits::QUOTA_CHECK_INTERVAL),
        Gauge::ApiServer(..) => limits::QUOTA_SCRAPE_PAUSES.into_inner(),
    };
    let mut pause: Duration = first;
    let mut has_stopped = false;
    while !database.last.has_alarm {
        tokio::time::sleep(pause).await;
        let Some((size, _)) = gauge.size(&client).await else { continue };
        database.note(size);
        if let Some(reason) = database.obstacle().filter(|_| !has_stopped || size.has_alarm) {
            interrupt::request(format!("{} {reason}", gauge.endpoint().authority()));
            has_stopped = true;
        }
        // A longer pause lets it grow by more, so it must be far from the quota.
        let is_far = database.room_bytes() > database.quota_bytes / 4 + 8 * database.growth_bytes;
        pause = if is_far { longest.min(2 * pause) } else { first };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The used bytes at which a run stops.
    fn stop(mut database: Database, file_bytes: u64, step: usize) -> Option<u64> {
        database.quota_bytes = 1000;
        (0..2000).step_by(step).find(|&used_bytes| {
            database.note(Size {
                file_bytes: file_bytes.max(used_bytes),
                used_bytes,
                has_alarm: false,
            });
            database.obstacle().is_some()
        })
    }

    #[test]
    fn a_run_stops_earlier_the_more_it_writes_at_once_and_only_etcds_file_counts() {
        let etcd = |bytes| Database { first_file_bytes: Some(bytes), ..Database::default() };
        assert_eq!(stop(etcd(0), 0, 10), Some(770));
        assert_eq!(stop(etcd(0), 0, 100), Some(500));
        assert_eq!(stop(Database { in_flight_bytes: 300, ..etcd(0) }, 0, 10), Some(500));
        assert_eq!(stop(etcd(990), 990, 10), Some(770), "free pages are used");
        assert_eq!(stop(etcd(0), 900, 10), Some(0));
        assert_eq!(
            stop(Database { is_behind_kube_apiserver: true, ..Database::default() }, 0, 10),
            Some(520)
        );
        assert_eq!(stop(Database::default(), 5000, 10), Some(770));
    }
}
