//! Carries a cluster's settings from a backup to `init`, in a file of the restored data directory.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::{fs, io};

use mainstay_backup::location::{Folder, Location};
use mainstay_engine::driver::disk::lineage::{self, Origin};
use mainstay_join::recorded::{self, BACKUP, Record};
use mainstay_net::{atomic_file, own_keys};

use super::BOOTSTRAP_TOKENS;
use super::machine::{CONFIG_FILE, Machine};
use crate::failure::Failure;
use crate::report::{Losses, note};

const FILE: &str = "restored-settings.json";
const RECIPIENTS: &str = "backup-encrypt-to";

/// Each running API server keeps a key below this, named after its address.
const SERVERS: &[u8] = b"/registry/masterleases/";

/// What the members have recorded in a backup.
#[derive(Default)]
pub(crate) struct RecordedSettings {
    /// By key, the newest last.
    records: Vec<(Vec<u8>, Record)>,
    addresses: BTreeSet<IpAddr>,
}

impl RecordedSettings {
    /// Takes the versions of all keys in the order of their revisions.
    pub(crate) fn observe(&mut self, key: &[u8], value: &[u8]) {
        let address =
            key.strip_prefix(SERVERS).and_then(|it| str::from_utf8(it).ok()?.parse().ok());
        self.addresses.extend::<Option<IpAddr>>(address);
        if key.starts_with(own_keys::SERVER.as_bytes())
            && key.starts_with(recorded::prefix().as_bytes())
        {
            self.records.retain(|(known, _)| known != key);
            self.records.extend(Record::decode(value).map(|settings| (key.to_vec(), settings)));
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    /// A backup of version 0.3.0 lists only the member that wrote it, whose peer URLs are `listed`. The
    /// others most likely use the same port at the addresses of their API servers.
    pub(crate) fn guess_peer_urls(&self, listed: &[String]) -> Vec<String> {
        let port = listed.iter().find_map(|url| url.parse::<http::Uri>().ok()?.port_u16());
        let port = port.filter(|_| self.records.len() > 1);
        let url = |address: &IpAddr| Some(format!("https://{}", SocketAddr::new(*address, port?)));
        self.addresses.iter().filter_map(url).collect()
    }

    /// Writes the newest record, with the names of all. It has `backup-dir` only if that
    /// names `source`: whoever restores from a copy of the backups must not write to the original.
    pub(crate) fn leave_for_init(&self, data_dir: &Path, source: &Folder) -> Result<(), Failure> {
        let records = || self.records.iter().rev().map(|(_, record)| &record.flags);
        let Some(mut settings) = records().next().cloned() else { return Ok(()) };
        let names: BTreeSet<_> = records()
            .filter_map(|it| it.get("tls-san"))
            .flatten()
            .flat_map(|list| list.split(','))
            .collect();
        settings.insert("tls-san".to_owned(), vec![Vec::from_iter(names).join(",")]);
        let resolved = |location: &Folder| Some(location.canonical().ok()?.to_string());
        let is_source = |text: &String| {
            Location::parse(text.as_ref())
                .ok()
                .and_then(|it| resolved(&it.to_folder()))
                .is_some_and(|it| Some(it) == resolved(source))
        };
        let writers = || records().filter_map(|it| Some((it, it.get("backup-dir")?.last()?)));
        let writer = writers().find(|(_, place)| is_source(place)).or_else(|| writers().next());
        settings.retain(|name, _| !BACKUP.contains(&name.as_str()));
        let of_writer = writer.into_iter().flat_map(|(flags, _)| flags.clone());
        settings.extend(of_writer.filter(|(name, _)| BACKUP.contains(&name.as_str())));
        if let Some((_, original)) = writer.filter(|(_, place)| !is_source(place)) {
            settings.remove("backup-dir");
            note(format!(
                "the cluster's backup-dir was {original:?}. This restore is from another place, so `mainstayctl init` will not set it"
            ));
        }
        // Nothing tells which of two values was meant to stay, so `init` asks.
        let place = writer.map(|(_, place)| place);
        settings.retain(|name, values| match name.as_str() {
            RECIPIENTS => {
                writers().all(|(flags, own)| Some(own) != place || flags.get(name) == Some(values))
            }
            _ => {
                !recorded::must_agree(name)
                    || records().all(|flags| flags.get(name) == Some(values))
            }
        });
        let all =
            self.records.iter().flat_map(|(_, record)| record.flags.keys().chain(&record.others));
        let others = all.filter(|name| !settings.contains_key(*name)).cloned().collect();
        let path = data_dir.join(FILE);
        let record = Record { flags: settings, others };
        atomic_file::replace(&path, &record.encode(), 0o600, |_| Ok(()))
            .map_err(Failure::file("writing", &path))
    }
}

/// Gives a machine with restored data the settings that it lacks, or names those that are unknown.
pub(super) fn adopt(
    machine: &mut Machine,
    is_member: bool,
    losses: &Losses,
) -> Result<(), Failure> {
    let path = machine.data_dir.join(FILE);
    let settings = match fs::read(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            return if is_member { Ok(()) } else { check_without_record(machine) };
        }
        read => Record::decode(&read.map_err(Failure::file("reading", &path))?),
    };
    let Record { flags, others } = settings.ok_or_else(|| {
        Failure::other(format!("{} is damaged, or of a later release", path.display()))
    })?;
    for name in machine.adopt(flags.clone())? {
        let values = Vec::from_iter(flags[&name].iter().map(|value| format!("{value:?}")));
        println!("From the backup: {name}: {}", values.join(", "));
    }
    let given =
        flags.iter().filter(|(_, values)| !values.concat().is_empty()).map(|(name, _)| name);
    let lacking = given.chain(&others).map(String::as_str).filter(|name| !machine.config.has(name));
    let (disputed, lacking): (Vec<_>, Vec<_>) = lacking.partition(|name| {
        recorded::must_agree(name)
            || (*name == RECIPIENTS && machine.config.get("backup-dir").is_some())
    });
    if !disputed.is_empty() {
        return Err(Failure::other(format!(
            "the members differed in these settings, which must agree. Give each a value in {CONFIG_FILE}, or \"\" for its default: {}",
            disputed.join(", ")
        )));
    }
    if !lacking.is_empty() {
        losses.add(format!("the cluster had settings that are not restored. Give each a value in {CONFIG_FILE}, or \"\" for its default: {}",
            lacking.join(", ")));
    }
    if !machine.config.has(BOOTSTRAP_TOKENS) {
        note(format!(
            "the cluster did not have {BOOTSTRAP_TOKENS}, which is now set for workers to join. You can set it to false in {CONFIG_FILE}"
        ));
    }
    let mut missing = String::new();
    for name in flags.keys().filter(|name| recorded::names_files(name)) {
        let absent = machine
            .config
            .list(name)
            .into_iter()
            .filter(|file| !machine.data_dir.join(file).exists());
        missing.extend(absent.map(|file| format!("\n  {name}: {file:?}")));
    }
    if !missing.is_empty() {
        return Err(Failure::other(format!(
            "the cluster needs files that no backup has. Copy them here, or name other paths in {CONFIG_FILE}:{missing}"
        )));
    }
    if machine.config.get("backup-dir").is_none() {
        note(format!("this cluster takes no backups until you set backup-dir in {CONFIG_FILE}"));
    }
    losses.check()
}

/// Whether the data comes from `restore`, and has had no backup since.
pub(super) fn is_restored(machine: &Machine) -> bool {
    let noted = lineage::read(&machine.data_dir.join("member")).ok().flatten();
    noted.is_some_and(|it| it.origin == Origin::Restored)
}

fn check_without_record(machine: &Machine) -> Result<(), Failure> {
    if !is_restored(machine) || machine.config.get("service-cluster-ip-range").is_some() {
        return Ok(());
    }
    Err(Failure::other(format!(
        "the restored backup does not have the cluster's settings. Give its --service-cluster-ip-range and \
         any --tls-san, and put backup-dir and its other settings into {CONFIG_FILE}"
    )))
}

/// Called once the settings are in the configuration, where the operator may change them from now on.
pub(super) fn finish(machine: &Machine) {
    let _absent = fs::remove_file(machine.data_dir.join(FILE));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_members_that_an_older_backup_does_not_list_are_found_by_their_api_servers() {
        let mut settings = RecordedSettings::default();
        let listed = ["https://192.0.2.1:7".to_owned()];
        for (member, expected) in
            [(1, &[][..]), (2, &["https://192.0.2.1:7", "https://192.0.2.2:7"])]
        {
            let record = Record::default().encode();
            settings
                .observe(format!("{}{member}", recorded::prefix()).as_bytes(), record.as_bytes());
            settings.observe(format!("/registry/masterleases/192.0.2.{member}").as_bytes(), b"x");
            assert_eq!(settings.guess_peer_urls(&listed), expected);
        }
    }

    #[test]
    fn values_that_differ_and_decide_on_access_are_left_to_the_operator() {
        let folder = tempfile::tempdir().unwrap();
        let mut settings = RecordedSettings::default();
        let disputed = [RECIPIENTS, "oidc-required-claim"];
        for member in ["a", "b"] {
            let mut record = Record::default();
            record.add("backup-dir", folder.path().to_str().unwrap());
            record.add("oidc-client-id", "same");
            disputed.iter().for_each(|name| record.add(name, member));
            settings.observe(
                format!("{}{member}", recorded::prefix()).as_bytes(),
                record.encode().as_bytes(),
            );
        }
        settings.leave_for_init(folder.path(), &folder.path().into()).unwrap();
        let left = Record::decode(&fs::read(folder.path().join(FILE)).unwrap()).unwrap();
        assert_eq!(Vec::from_iter(left.others), disputed);
    }
}
