//! Peer traffic metrics, with etcd's names.

use mainstay_engine::driver::peers::PeerCounts;
use mainstay_net::metrics::MetricType::{Counter, Gauge, Histogram};
use mainstay_net::metrics::{Encoder, MetricType};

/// Selects a value of a peer.
type Figure = fn(&PeerCounts) -> u64;

/// Metrics labelled by peer: name, type, label, help text and value.
const BY_PEER: [(&str, MetricType, &str, &str, Figure); 4] = [
    (
        "etcd_network_peer_sent_bytes_total",
        Counter,
        "To",
        "The total number of bytes sent to peers.",
        |peer| peer.sent_bytes,
    ),
    (
        "etcd_network_peer_received_bytes_total",
        Counter,
        "From",
        "The total number of bytes received from peers.",
        |peer| peer.received_bytes,
    ),
    (
        "etcd_network_peer_sent_failures_total",
        Counter,
        "To",
        "The total number of messages to peers that were not sent.",
        |peer| peer.sent_failures,
    ),
    (
        "etcd_network_peer_received_failures_total",
        Counter,
        "From",
        "The total number of connections from peers that ended in the middle of something.",
        |peer| peer.received_failures,
    ),
];

/// Metrics labelled by this member and the peer.
const BETWEEN: [(&str, MetricType, &str, Figure); 3] = [
    ("etcd_network_known_peers", Gauge, "The current number of known peers.", |_| 1),
    (
        "etcd_network_active_peers",
        Gauge,
        "The current number of active peer connections.",
        |peer| u64::from(peer.is_active),
    ),
    (
        "etcd_network_disconnected_peers_total",
        Counter,
        "The total number of disconnected peers.",
        |peer| peer.disconnects,
    ),
];

/// Writes nothing for a standalone member.
pub(super) fn write(page: &mut Encoder, member_id: u64, peers: &[PeerCounts]) {
    if peers.is_empty() {
        return;
    }
    let hex = |id: u64| format!("{id:x}");
    for (name, kind, label, help, figure) in BY_PEER {
        page.family(name, kind, help);
        for peer in peers {
            page.sample(&[(label, &hex(peer.id))], figure(peer));
        }
    }
    for (name, kind, help, figure) in BETWEEN {
        page.family(name, kind, help);
        for peer in peers {
            page.sample(&[("Local", &hex(member_id)), ("Remote", &hex(peer.id))], figure(peer));
        }
    }
    let name = "etcd_network_peer_round_trip_time_seconds";
    page.family(name, Histogram, "Round-Trip-Time histogram between peers.");
    for peer in peers {
        page.durations(&[("To", &hex(peer.id))], peer.round_trips);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_have_the_labels_that_etcd_gives_them() {
        let mut page = Encoder::default();
        write(&mut page, 0xab, &[]);
        assert_eq!(std::mem::take(&mut page).finish(), "", "standalone");
        let peer = PeerCounts {
            id: 0xcd,
            is_active: true,
            disconnects: 2,
            sent_bytes: 3,
            received_bytes: 4,
            sent_failures: 5,
            received_failures: 6,
            ..PeerCounts::default()
        };
        write(&mut page, 0xab, &[peer, PeerCounts { id: 0xef, ..PeerCounts::default() }]);
        let page = page.finish();
        for line in [
            "etcd_network_peer_sent_bytes_total{To=\"cd\"} 3",
            "etcd_network_peer_received_bytes_total{From=\"cd\"} 4",
            "etcd_network_peer_sent_failures_total{To=\"cd\"} 5",
            "etcd_network_peer_received_failures_total{From=\"cd\"} 6",
            "etcd_network_known_peers{Local=\"ab\",Remote=\"ef\"} 1",
            "etcd_network_active_peers{Local=\"ab\",Remote=\"cd\"} 1",
            "etcd_network_active_peers{Local=\"ab\",Remote=\"ef\"} 0",
            "etcd_network_disconnected_peers_total{Local=\"ab\",Remote=\"cd\"} 2",
            "etcd_network_peer_round_trip_time_seconds_count{To=\"cd\"} 0",
        ] {
            assert!(page.lines().any(|one| one == line), "{line}:\n{page}");
        }
    }
}
