//! Latency at a cluster's leader and at its followers. The overall median of a closed loop can be
//! the leader's alone, because faster clients send more requests.

use super::endpoints::ByEndpoint;
use super::figures::Latencies;
use super::histogram::SavedHistogram;
use super::summary::microseconds;
use serde::{Deserialize, Serialize};

/// The operations of a run, by the role of the member that their client was connected to. A role
/// without operations is absent.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct ByRole {
    pub leader: Option<RoleResult>,
    pub followers: Option<RoleResult>,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct RoleResult {
    pub(crate) operations: u64,
    pub latency: Latencies,
}

impl ByRole {
    pub fn of(endpoints: &ByEndpoint, leader_address: &str) -> Self {
        let mut leader = SavedHistogram::default();
        let mut followers = SavedHistogram::default();
        for one in &endpoints.0 {
            let role = if one.endpoint == leader_address { &mut leader } else { &mut followers };
            role.add(&one.histogram);
        }
        let result = |all: &SavedHistogram| {
            let operations = all.0.len();
            (operations > 0).then(|| RoleResult { operations, latency: all.latencies() })
        };
        Self { leader: result(&leader), followers: result(&followers) }
    }

    /// For the end of a progress line.
    pub fn text(&self) -> String {
        let part = |(name, role): (&str, Option<RoleResult>)| {
            let Latencies { p50_us, p99_us, .. } = role?.latency;
            Some(format!("  {name} p50 {} p99 {}", microseconds(p50_us), microseconds(p99_us)))
        };
        [("leader", self.leader), ("followers", self.followers)]
            .into_iter()
            .filter_map(part)
            .collect()
    }
}
