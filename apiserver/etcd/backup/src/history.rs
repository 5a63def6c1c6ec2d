//! The identity of a store's history.
//!
//! A cluster ID does not tell histories apart: a store that starts on an empty disk derives the same one
//! from its flags. So the store holds a random ID, in a replicated document that is lost with the data.
//! The document also has the time of the last backup, which exposes a data directory that was put back to
//! an older copy: the backup location then has a later backup than the store knows of.

use std::io;

use mainstay_engine::driver::disk::lineage::{Lineage, Origin};
use mainstay_runtime::random;
use serde_json::{Value, json};

const FORMAT: u64 = 1;

/// A sequence of states, of which each later one supersedes the earlier ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct History {
    pub id: u64,
    pub lineage: Lineage,
    /// The Unix time in the name of the last backup that any member has begun.
    pub last_backup: i64,
    /// For a store with one member, its ID and the creation time of the directory that continues this history.
    pub directory: Option<(u64, u64)>,
}

impl History {
    pub fn begin(lineage: Lineage) -> io::Result<History> {
        Ok(History { id: random()?, lineage, last_backup: 0, directory: None })
    }

    pub fn child(&self, origin: Origin) -> io::Result<History> {
        History::begin(Lineage { origin, parent: Some(self.id) })
    }

    pub fn encode(&self) -> Vec<u8> {
        let Lineage { origin, parent } = self.lineage;
        let hex = |id: u64| format!("{id:016x}");
        let fields = json!({"format": FORMAT, "id": hex(self.id), "origin": origin.name(), "parent": parent.map(hex), "lastBackup": self.last_backup, "directory": self.directory});
        format!("{fields}\n").into()
    }

    pub fn decode(bytes: &[u8]) -> Option<History> {
        let fields = serde_json::from_slice::<Value>(bytes)
            .ok()
            .filter(|fields| fields["format"] == FORMAT)?;
        let hex = |name: &str| u64::from_str_radix(fields[name].as_str()?, 16).ok();
        let lineage =
            Lineage { origin: Origin::named(fields["origin"].as_str()?)?, parent: hex("parent") };
        let directory = fields["directory"][0].as_u64().zip(fields["directory"][1].as_u64());
        Some(History {
            directory,
            id: hex("id")?,
            lineage,
            last_backup: fields["lastBackup"].as_i64()?,
        })
    }
}
