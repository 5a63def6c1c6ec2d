//! The data directory: durability across kills, snapshots, and migration from and to etcd.

#![allow(clippy::unwrap_used)]

mod cores;
mod data_directory;
mod dense_history;
mod durability;
mod etcd_migration;
mod etcd_mistakes;
mod etcd_wal;
mod faulty_disk;
mod io_backends;
mod live_import;
mod migration_sources;
mod ownership;
mod relaxed_durability;
mod resuming_watchers;
mod snapshots;
