//! Lets values that no longer change share memory with a neighbour.
//!
//! Replicas have neighbouring keys and nearly equal values. A sweep visits the keys of all shards in order, and
//! replaces each value by its LZ4 form, with the last plain one, its **base**, as the dictionary. There are no
//! chains. This concerns only memory: the WAL, snapshots and quotas have plain values.

use crate::limits::COLD_VALUE_BYTES;
use crate::record::{Record, Revision};

/// The start of the keys that may be compressed with others.
pub(crate) const PREFIX: &[u8] = b"/registry/";

/// The size of a compressed value shows how much it has in common with others, from which a writer could guess
/// them. Other programs' keys may hold anything. The word also covers custom resources that stand for Secrets.
pub(crate) fn is_harmless(key: &[u8]) -> bool {
    key.starts_with(PREFIX) && !key.windows(6).any(|word| word == b"secret")
}

/// Another form of the same version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Form {
    pub(crate) old: Record,
    pub(crate) new: Record,
}

/// One pass over the newest records.
#[derive(Debug)]
pub(crate) struct Sweep {
    /// Earlier passes have tried the versions up to this revision.
    tried: Revision,
    /// Later versions may be uncommitted, or about to change again.
    unchanged: Revision,
    /// A simulation lets any value be compressed.
    takes_all: bool,
    base: Option<Record>,
    /// What the forms since that base take.
    spent_bytes: usize,
}

impl Sweep {
    pub(crate) fn new(tried: Revision, unchanged: Revision, takes_all: bool) -> Sweep {
        Sweep { tried, unchanged, takes_all, base: None, spent_bytes: 0 }
    }

    /// Takes the next records in key order, and returns the forms that replace some.
    pub(crate) fn visit(&mut self, records: Vec<Record>) -> Vec<Form> {
        let mut forms = Vec::new();
        for record in records.into_iter().filter(|record| !record.is_tombstone()) {
            let length = record.value_length();
            let is_taken =
                self.takes_all || (COLD_VALUE_BYTES.contains(&length) && is_harmless(record.key()));
            if !is_taken || record.mod_revision() > self.unchanged {
                continue;
            }
            match record.base() {
                Some((base, false)) => self.follow(base),
                None if record.value().starts_with(b"k8s:enc:") => {}
                None if record.mod_revision() <= self.tried => self.follow(record),
                // A base that only one record needs takes more memory than it saves.
                Some((_, true)) | None => self.compress(record, &mut forms),
            }
        }
        forms
    }

    fn follow(&mut self, base: Record) {
        if self.base.as_ref().is_none_or(|known| !known.is(&base)) {
            self.spent_bytes = 0;
            self.base = Some(base);
        }
    }

    fn compress(&mut self, old: Record, forms: &mut Vec<Form>) {
        let length = old.value_length();
        // A form keeps its base after that is overwritten, so the base must not be much larger.
        let base = self.base.clone().filter(|base| 4 * base.value_length() <= 5 * length);
        // A poor form is worth it only until a new base would have paid for itself.
        let most_bytes = if self.spent_bytes < 2 * length { length / 3 } else { length / 8 };
        let compressed = base.as_ref().map(|base| old.compressed_against(base));
        let (Some(base), Some(mut new)) =
            (base, compressed.filter(|new| new.stored_value_length() <= most_bytes))
        else {
            let mut plain = old.clone();
            if old.is_cold() {
                plain.unshare();
                forms.push(Form { old, new: plain.clone() });
            }
            return self.follow(plain);
        };
        // A base must not keep a snapshot's chunk.
        if base.is_in_place() {
            let mut copy = base.clone();
            copy.unshare();
            new = old.compressed_against(&copy);
            self.follow(copy.clone());
            forms.push(Form { old: base, new: copy });
        }
        self.spent_bytes += new.stored_value_length();
        forms.push(Form { old, new });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mvcc::tests::Random;

    /// Values of one `family` differ in their last bytes.
    fn record(key: &str, family: u64, revision: Revision) -> Record {
        let mut random = Random(family);
        let common = (0..2000).map(|_| random.below(256) as u8);
        let value = Vec::from_iter(common.chain(key.bytes()));
        Record::new(key.as_bytes(), &value, revision, revision, 1, 0)
    }

    /// Returns which records are cold afterwards.
    fn sweep(records: &mut [Record], tried: Revision) -> Vec<bool> {
        for Form { old, new } in Sweep::new(tried, 10, false).visit(records.to_vec()) {
            assert_eq!(old, new);
            *records.iter_mut().find(|record| record.is(&old)).unwrap() = new;
        }
        records.iter().map(Record::is_cold).collect()
    }

    #[test]
    fn replicas_share_the_first_of_them_unless_they_are_recent_or_secret() {
        let (mut records, expected): (Vec<Record>, Vec<bool>) = [
            (record("/other/a", 1, 2), false),
            (record("/registry/pods/a1", 1, 2), false),
            (record("/registry/pods/a2", 1, 2), true),
            (record("/registry/pods/a3", 1, 11), false),
            (record("/registry/pods/a4", 1, 2), true),
            (record("/registry/pods/b1", 2, 2), false),
            (record("/registry/pods/b2", 2, 2), true),
            (record("/registry/secrets/b3", 2, 2), false),
            (Record::new(b"/registry/x", &b"k8s:enc:".repeat(300), 2, 2, 1, 0), false),
        ]
        .into_iter()
        .unzip();
        assert_eq!(sweep(&mut records, 0), expected);
    }

    #[test]
    fn a_later_pass_uses_the_old_bases_and_frees_one_that_a_single_record_keeps() {
        let mut records = vec![record("/registry/a1", 1, 2), record("/registry/a2", 1, 2)];
        sweep(&mut records, 0);
        records.remove(0);
        records.push(record("/registry/a3", 1, 6));
        assert_eq!(sweep(&mut records, 5), [false, true]);
        records.push(record("/registry/a4", 1, 7));
        assert_eq!(sweep(&mut records, 6), [false, true, true]);
    }
}
