//! Counters of cluster simulations.

use std::ops::AddAssign;

/// Defines a struct of counters, each with its label in the table.
macro_rules! counters {
    ($(#[$attribute:meta])* $name:ident { $($(#[$field_attribute:meta])* $field:ident: $text:literal,)* }) => {
        $(#[$attribute])*
        #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
        pub struct $name {
            $($(#[$field_attribute])* pub $field: usize,)*
        }

        impl AddAssign for $name {
            fn add_assign(&mut self, other: $name) {
                $(self.$field += other.$field;)*
            }
        }

        impl $name {
            /// The label and value of each counter.
            pub fn rows(&self) -> Vec<(&'static str, usize)> {
                vec![$(($text, self.$field),)*]
            }
        }
    };
}

counters! {
    /// Faults that were injected, by kind.
    Faults {
        crashes: "fault: crashes",
        crashes_sending: "  while it sent a snapshot",
        crashes_receiving: "  while it received one",
        interrupted: "  in the midst of installing one",
        torn_snapshots: "fault: received snapshots with holes, thrown away",
        resized: "fault: starts with another number of cores",
        pauses: "fault: processes stopped for a while",
        clock_jumps: "fault: clocks that stood still",
        clocks_drift: "fault: clocks too fast or too slow",
        replaced: "fault: disks lost, members replaced",
        partitions: "fault: partitions, both ways",
        one_way: "fault: partitions, one way",
        clients_cut_off: "fault: clients cut off from members",
        cut_off: "fault: messages cut off",
        messages_lost: "fault: messages lost",
        messages_repeated: "fault: messages repeated",
        messages_late: "fault: messages late, out of order",
        connections_broken: "fault: connections broken with requests on them",
        writes_lost: "fault: writes lost",
        writes_torn: "fault: writes torn",
        writes_late: "fault: writes done, not reported",
        bits_flipped: "fault: bits flipped in logs",
        misdirected: "fault: frames written where others were",
        refused: "fault: damaged logs refused, members replaced",
        slow_disks: "fault: slow disks",
        full_disks: "fault: full disks",
        impatient: "fault: client timeouts",
    }
}

counters! {
    /// What was done and checked.
    Report {
        histories: "histories checked",
        undecided: "histories undecided",
        events: "events",
        simulated_ms: "simulated milliseconds",
        operations: "operations in histories",
        answered: "  answered",
        refused: "  refused, and not done",
        unknown: "  without an answer",
        read_at_followers: "  reads at followers",
        watches: "watches checked",
        watch_events: "events checked",
        resumed: "  watches that went on at another member",
        hashes: "hashes compared between members",
        entries: "entries compared between members",
        leases_expired: "leases expired, none too early",
        compactions: "compactions",
        elections: "leaders that took over",
        transfers: "leaderships handed over",
        changes: "changes of members",
        snapshots: "snapshots taken",
        released: "segments of logs given up",
        installed: "snapshots installed from other members",
        repaired: "corrupt entries repaired by peers",
        starts: "starts",
    }
}

counters! {
    /// Drills that had their outcome, by kind.
    DrillCounts {
        voters_added: "drill: voters added",
        learners_promoted: "drill: learners added and promoted",
        removed: "drill: members removed",
        replaced: "drill: members replaced",
        forced: "drill: new clusters forced, old members back",
        restored: "drill: clusters restored",
        older_copies: "drill: older copies of a disk",
        stalled_disks: "drill: stalled disks of leaders",
        entries_replaced: "drill: entries replaced, then a restart",
        handed_over: "drill: leaderships moved, then handed over",
        reads_during_installations: "reads while a snapshot replaced the shards",
    }
}
