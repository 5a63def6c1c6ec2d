//! Counts gRPC calls by the API version that the client states.

use http::HeaderMap;
use mainstay_net::grpc::field;
use mainstay_net::metrics::{Encoder, MetricType};

use super::Counter;
use super::registry::sum;
use crate::Kind;

/// The values of the label. The list is fixed, because clients choose the text.
const VERSIONS: [&str; 10] =
    ["unknown", "other", "3.2", "3.3", "3.4", "3.5", "3.6", "3.7", "3.8", "3.9"];
const UNKNOWN: usize = 0;
const OTHER: usize = 1;
const TYPES: [&str; 2] = ["unary", "stream"];

/// One core's counters.
#[derive(Debug)]
pub(crate) struct ClientVersions([[Counter; VERSIONS.len()]; TYPES.len()]);

impl ClientVersions {
    pub(super) const fn new() -> ClientVersions {
        ClientVersions([const { [const { Counter::new() }; VERSIONS.len()] }; TYPES.len()])
    }

    pub(crate) fn count(&self, kind: Kind, headers: &HeaderMap) {
        let version = field(headers, "client-api-version").map_or(UNKNOWN, |stated| {
            VERSIONS.iter().position(|version| stated == version).unwrap_or(OTHER)
        });
        self.0[usize::from(kind != Kind::Unary)][version].add_own(1);
    }
}

/// Writes the counters that are not zero.
pub(super) fn render(page: &mut Encoder) {
    let help = "gRPC calls by the API version of their client.";
    page.family("etcd_server_client_requests_total", MetricType::Counter, help);
    for (row, kind) in TYPES.into_iter().enumerate() {
        for (column, version) in VERSIONS.into_iter().enumerate() {
            let calls = sum(|core| core.client_versions.0[row][column].get());
            if calls > 0 {
                page.sample(&[("client_api_version", version), ("type", kind)], calls);
            }
        }
    }
}
