//! The phases of the scenario, and the work that each does beside the load.

use crate::load::etcd_client::{COMPACT, EtcdClient, Pages, TXN, add_put, number_message};
use crate::load::grpc::{CallError, frame};
use crate::load::random::Random;
use crate::load::runtime::{concurrently, within};
use crate::load::wire::{self, put_bytes, put_number};
use crate::result::unit::Unit;
use crate::{interrupt, limits};
use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::ops::Range;
use std::rc::Rc;
use std::time::{Duration, Instant};

const SNAPSHOT: &str = "/etcdserverpb.Maintenance/Snapshot";
pub const FILL_PREFIX: &str = "/mainstay-bench-fill/";
const FILL_VALUE_BYTES: usize = 2048;
const FILL_KEYS_PER_TXN: u64 = 32;
const BULK_PREFIX: &str = "/mainstay-bench-bulk/";
/// One such value in each period makes 10 MB a second.
const BULK_VALUE_BYTES: usize = 100_000;
const BULK_PERIOD: Duration = Duration::from_millis(10);
const BULK_KEYS: u64 = 100;
/// Enough to keep the bulk writes on schedule between regions.
const WRITES_IN_FLIGHT: usize = 16;

/// What happens beside the load.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    NewDirectory,
    Quiet,
    Lists,
    Backup,
    BulkWrites,
    Compaction,
    BusyCpus,
    FollowerRestart,
    LeaderRestart,
}

impl Phase {
    pub fn restarts(self) -> bool {
        matches!(self, Self::FollowerRestart | Self::LeaderRestart)
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.to_possible_value().expect("no phase is hidden").get_name())
    }
}

/// A client for each member. Work goes to them in turn.
pub type Members = [Rc<EtcdClient>];

/// What a phase got done, in words.
pub type Work = Result<String, CallError>;

/// A transaction of puts. All values differ, so that no server gains from repetition.
fn puts(prefix: &str, keys: Range<u64>, value_bytes: usize, random: &mut Random) -> Vec<u8> {
    let mut transaction = Vec::new();
    for key in keys {
        let mut put = Vec::new();
        let mut value = vec![0; value_bytes];
        value.as_chunks_mut().0.fill_with(|| random.bits().to_le_bytes());
        put_bytes(&mut put, 1, format!("{prefix}{key:08}").as_bytes());
        put_bytes(&mut put, 2, &value);
        add_put(&mut transaction, &put);
    }
    transaction
}

/// Writes each key twice, so that a compaction has as much to remove as to keep.
pub(super) async fn fill(members: &Members, keys: u64) -> Result<(), CallError> {
    let firsts = (0..keys).step_by(FILL_KEYS_PER_TXN as usize);
    let mut random = Random::new(1);
    let writes = firsts.clone().chain(firsts).map(|first| {
        let keys = first..keys.min(first + FILL_KEYS_PER_TXN);
        let request = puts(FILL_PREFIX, keys, FILL_VALUE_BYTES, &mut random);
        let client = members[0].clone();
        async move { client.call(TXN, &request).await.map(drop) }
    });
    concurrently(WRITES_IN_FLIGHT, writes).await.map(drop)
}

/// Lists all filled keys in pages, one list after another.
pub(super) async fn lists(members: &Members, keys: u64, end: Instant) -> Work {
    let mut count = 0;
    while Instant::now() < end {
        let mut pages = Pages::of_prefix(FILL_PREFIX, limits::LIST_PAGE);
        let mut listed = 0;
        while let Some(page) = pages.next(&members[count % members.len()]).await? {
            listed += page.len() as u64;
        }
        if listed != keys {
            return Err(CallError::Protocol("a list did not have the keys that were written"));
        }
        count += 1;
    }
    Ok(format!("{count} × all keys"))
}

/// Downloads one backup after another, and discards them.
pub(super) async fn backups(members: &Members, end: Instant) -> Work {
    let mut count = 0;
    let mut bytes = 0;
    while Instant::now() < end {
        let download = async {
            let channel = members[count % members.len()].channel().await?;
            let mut parts = channel.download(SNAPSHOT, frame(&[])).await?;
            while let Some(part) = parts.next().await? {
                bytes += wire::message(&part, 3)?.map_or(0, <[u8]>::len);
            }
            Ok(())
        };
        within(limits::PHASE_REQUEST_TIMEOUT, Box::pin(download)).await?;
        count += 1;
    }
    Ok(format!("{count} × {}", Unit::Bytes.format((bytes / count.max(1)) as f64)))
}

/// Writes large values at a fixed rate, as far as the cluster keeps up.
pub(super) async fn bulk_writes(members: &Members, end: Instant) -> Work {
    let start = Instant::now();
    let slots = (0..u32::MAX).map(|slot| (slot, start + BULK_PERIOD * slot));
    let writes = slots.take_while(|(_, due)| Instant::now().max(*due) < end).map(|(slot, due)| {
        let client = members[slot as usize % members.len()].clone();
        let key = u64::from(slot) % BULK_KEYS;
        async move {
            tokio::time::sleep_until(due.into()).await;
            let request =
                puts(BULK_PREFIX, key..key + 1, BULK_VALUE_BYTES, &mut Random::new(slot.into()));
            client.call(TXN, &request).await.map(drop)
        }
    });
    let bytes = concurrently(WRITES_IN_FLIGHT, writes).await?.len() * BULK_VALUE_BYTES;
    Ok(format!("{:.1} MB/s", bytes as f64 / 1e6 / start.elapsed().as_secs_f64()))
}

/// Discards all history, and waits until the member that was asked has removed it.
pub(super) async fn compaction(members: &Members) -> Work {
    let start = Instant::now();
    let mut request = number_message(members[0].revision(FILL_PREFIX).await?);
    put_number(&mut request, 2, 1); // physical
    members[0].call(COMPACT, &request).await?;
    Ok(format!("took {:.2} s", start.elapsed().as_secs_f64()))
}

/// Keeps one thread busy for each CPU that the servers may use.
pub fn busy_cpus(end: Instant) -> String {
    let cpus = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| {
        for _ in 0..cpus {
            scope.spawn(|| while Instant::now() < end && !interrupt::requested() {});
        }
    });
    format!("{cpus} busy threads")
}
