//! Clusters of real processes: membership, faults and recovery.

#![allow(clippy::unwrap_used)]

mod allocations;
mod archive;
mod backup;
mod bootstrap;
mod catching_up;
mod cores;
mod damage;
mod disks;
mod endpoints;
mod faults;
mod full_store;
mod group_commit;
mod held;
mod installation;
mod joining;
mod keys;
mod lag;
mod leader_changes;
mod losses;
mod manual;
mod members;
mod moving;
mod object_load;
mod operation;
mod peer_tls;
mod promises;
mod recovery;
mod release;
mod round_trips;
mod runbook;
mod serving;
mod shared_records;
mod slow_links;
mod slow_requests;
mod stale_rights;
mod startup;
mod support;
mod tenant;
mod trust;
mod upgrade;
mod workload;
