//! Carries a cluster's CA and service account key into a new data directory, and says so if its
//! Kubernetes data arrives without them. `choice` decides between sources that differ.

mod choice;

use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

pub(crate) use choice::Source;
use choice::{Choice, Offer};
use clap::Args;
use mainstay_bbolt::keys::{self, Keys};
use mainstay_engine::driver::disk::offline::IdleDirectory;
use mainstay_join::restored::Restored;
use mainstay_pki::Shared;
use mainstay_pki::bundle::Expiry;
use mainstay_pki::fingerprints::overlap;
use mainstay_pki::members::MemberAuthority;
use mainstay_pki::missing::StoredTrust;
use mainstay_pki::repair::Repair;
use mainstay_runtime::shell::quoted;

use crate::failure::Failure;
use crate::files::sync_parent;
use crate::report::{Losses, note};

#[derive(Args)]
pub(crate) struct KeySource {
    /// Copy the cluster's ca.crt, ca.key and sa.key from this directory, such as /etc/kubernetes/pki
    /// or an old data directory, so that kubeconfigs, kubelets and tokens stay valid. If a backup has
    /// keys too, those that fit the data and are newest are taken
    #[arg(long, value_name = "DIR")]
    keys: Option<PathBuf>,
}

impl KeySource {
    pub(crate) fn is_given(&self) -> bool {
        self.keys.is_some()
    }

    fn old_directory(&self) -> Option<IdleDirectory> {
        IdleDirectory::open_damaged(self.keys.as_deref()?).ok()
    }

    /// The last revision of the directory, if it is an old data directory; otherwise 0.
    pub(crate) fn last_revision(&self) -> i64 {
        let survey = self.old_directory().and_then(|directory| directory.survey(|_, _| {}).ok());
        survey.map_or(0, |survey| survey.reached().revision)
    }

    /// Reports what the directory has after `restored`, if it is an old data directory.
    pub(crate) fn report_later(&self, restored: i64, losses: &Losses) {
        let last = self.last_revision();
        if let Some(directory) = self.keys.as_deref().filter(|_| last > restored) {
            losses.add(format!(
                "{} has changes up to revision {last}, and the archive ends at {restored}. To keep them, \
                 use `mainstayctl salvage` on that directory",
                directory.display()
            ));
        }
    }

    /// The peer URLs of all members, if the directory is that of a member with a token or was restored from one.
    pub(crate) fn peer_urls(&self) -> Result<Vec<String>, Failure> {
        let directory = self.member_authority()?.and_then(|_| self.old_directory());
        let members = directory.and_then(|it| it.state().ok()).map(|stored| stored.members);
        let current = members.into_iter().flatten().flat_map(|member| member.peer_urls);
        let restored = self.keys.as_deref().and_then(Restored::read).unwrap_or_default();
        Ok(current.chain(restored.former_peer_urls).collect())
    }

    /// The CA of peers and etcd clients, if the directory is that of a member with a token.
    pub(crate) fn member_authority(&self) -> Result<Option<MemberAuthority>, Failure> {
        let read = self.keys.as_deref().map_or(Ok(None), MemberAuthority::read);
        read.map_err(|reason| Failure::other(format!("--keys: {reason}")))
    }

    /// The CA of etcd clients, if the directory is that of any server that has one.
    pub(crate) fn etcd_authority(&self) -> Result<Option<MemberAuthority>, Failure> {
        let read = self.keys.as_deref().map_or(Ok(None), MemberAuthority::read_any);
        read.map_err(|reason| Failure::other(format!("--keys: {reason}")))
    }

    pub(crate) fn read(&self) -> Result<KeyOffers, Failure> {
        // A store without TLS has no keys, and the runbooks are the same for it.
        let has_none = |path: &Path| path.join("FORMAT").is_file() && !path.join("pki").exists();
        let mut offers = KeyOffers::default();
        if let Some(path) = self.keys.as_deref().filter(|path| !has_none(path)) {
            let keys =
                Shared::load(path).map_err(|why| Failure::other(format!("--keys: {why}")))?;
            offers.keys.push((Source::Flag, quoted(path), keys));
            offers.replaced_by_flag = Shared::replaced_in(path);
            let is_servers = ["pki", "admin.crt", "ca-rotation.json", "sa-rotation.json"];
            offers.is_flag_bare = !is_servers.iter().any(|name| path.join(name).exists());
        }
        Ok(offers)
    }
}

/// The keys of each source, with its name.
#[derive(Default)]
pub(crate) struct KeyOffers {
    keys: Vec<(Source, String, Shared)>,
    is_flag_bare: bool,
    replaced_by_flag: Vec<Shared>,
}

impl KeyOffers {
    /// Adds the keys of another backup. They pass through a temporary folder in `scratch`.
    pub(crate) fn add(
        &mut self,
        source: Source,
        (name, keys): (String, &Keys),
        scratch: &Path,
    ) -> Result<(), Failure> {
        let folder = tempfile::tempdir_in(scratch).map_err(Failure::file("writing to", scratch))?;
        write_files(keys, folder.path())?;
        let keys = Shared::read(folder.path()).map_err(Failure::other)?;
        self.keys.extend(keys.map(|keys| (source, name, keys)));
        Ok(())
    }

    /// Gives the new directory `built`, which has the keys that came with its data, the right ones. Returns
    /// what to tell the operator once it has become `data_dir`.
    pub(crate) fn install(
        mut self,
        trust: &StoredTrust,
        (built, data_dir): (&Path, &Path),
    ) -> Result<KeyReport, Failure> {
        let own = Shared::read(built).ok().flatten();
        self.keys.extend(own.map(|keys| (Source::Data, String::new(), keys)));
        self.keys.sort_by_key(|(source, ..)| *source);
        let offers =
            Vec::from_iter(self.keys.iter().map(|(source, _, keys)| self.offer(*source, keys)));
        let Some(choice) = choice::choose(trust.authorities(), &offers) else {
            return Ok(KeyReport::default());
        };
        let (source, _, keys) = &self.keys[choice.taken];
        let taken = &offers[choice.taken].keys;
        // The next restore needs to know which keys have been replaced. Three files do not tell.
        if offers[choice.taken].is_bare {
            keys.replace(built).map_err(Failure::other)?;
        } else if *source != Source::Data {
            keys.write(built).map_err(Failure::other)?;
        }
        if offers.iter().any(|offer| offer.source == Source::Flag && offer.keys == *taken) {
            let mut replaced = self.replaced_by_flag.iter();
            replaced.try_for_each(|old| old.set_aside(built)).map_err(Failure::other)?;
        }
        // The server would otherwise miss the CA that the data names.
        if choice.is_successor
            && taken.steps == 0
            && !overlap(trust.authorities(), &taken.authorities)
        {
            Repair::Publish(taken.clone()).write(built).map_err(Failure::other)?;
        }
        Ok(self.report(&choice, &offers, data_dir))
    }

    fn offer(&self, source: Source, keys: &Shared) -> Offer {
        let is_flag = source == Source::Flag;
        let signing = Expiry::of(keys.authority().as_bytes()).into_iter().next();
        Offer {
            source,
            keys: keys.fingerprints(),
            replaced: self
                .replaced_by_flag
                .iter()
                .filter(|_| is_flag)
                .map(Shared::fingerprints)
                .collect(),
            is_bare: is_flag && self.is_flag_bare,
            made_at: signing.map_or(0, |it| it.not_before.unix_timestamp()),
        }
    }

    fn report(&self, choice: &Choice, offers: &[Offer], data_dir: &Path) -> KeyReport {
        let origin = match &self.keys[choice.taken] {
            (Source::Data, ..) => "that came with the data".to_owned(),
            (_, name, _) => format!("of {name}"),
        };
        let publish =
            format!("mainstayctl ca publish --data-dir {} --force --from", quoted(data_dir));
        let explain = |at: &usize| match &self.keys[*at] {
            (Source::Data, ..) => {
                "the keys that came with the data do not fit it, and were left out".to_owned()
            }
            (Source::Flag, path, _) => format!(
                "the keys in {path} are not those of this data, and were left out. If they have replaced \
                 those on purpose, run `{publish} {path}`"
            ),
            (_, backup, _) => format!(
                "the backup {backup} has other keys. If they have replaced the restored ones, restore that \
                 backup into another directory, and run `{publish} DIRECTORY`"
            ),
        };
        let mut notes = Vec::from_iter(choice.unexplained.iter().map(explain));
        if choice.is_unverified {
            notes.push(format!(
                "the service account key {origin} is not the backup's, and nothing tells which one is \
                 newer. If it is a retired one, restore again without --keys"
            ));
        }
        let taken = &offers[choice.taken].keys;
        let has_old_tokens = match offers.iter().position(|offer| offer.source == Source::Data) {
            Some(at) => {
                !choice.unexplained.contains(&at) && !taken.accepts_tokens_of(&offers[at].keys)
            }
            None => taken.key_steps > 0,
        };
        if has_old_tokens {
            notes.push(
                "the service account key has been replaced, so token Secrets from before that are \
                 refused. Create those Secrets again"
                    .to_owned(),
            );
        }
        KeyReport { origin: Some(origin), is_successor: choice.is_successor, notes }
    }
}

/// Which keys a new directory has got, and which it has not.
#[derive(Default)]
pub(crate) struct KeyReport {
    origin: Option<String>,
    is_successor: bool,
    notes: Vec<String>,
}

impl KeyReport {
    pub(crate) fn print(&self, trust: &StoredTrust, data_dir: &Path) {
        if let Some(origin) = &self.origin {
            println!("restored the certificate authority and the service account key {origin}");
        }
        self.notes.iter().for_each(note);
        if self.is_successor {
            println!("They have replaced those that the data was made with.")
        } else {
            note_missing_keys(trust, data_dir)
        }
    }
}

/// Writes the files of a backup's key block into a data directory.
pub(crate) fn write_files(keys: &Keys, data_dir: &Path) -> Result<(), Failure> {
    let directory = data_dir.join(keys::DIRECTORY);
    for (name, content) in keys.files() {
        let path = directory.join(name);
        write_file(&directory, &path, content).map_err(Failure::file("writing", &path))?;
        sync_parent(&path)?;
    }
    Ok(())
}

fn write_file(directory: &Path, path: &Path, content: &str) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
    let is_public = path.extension().is_some_and(|suffix| suffix == "crt" || suffix == "pub");
    let mode = if is_public { 0o644 } else { 0o600 };
    let mut file: File = OpenOptions::new().write(true).create_new(true).mode(mode).open(path)?;
    file.write_all(content.as_bytes())?;
    file.sync_all()
}

/// Says so unless `data_dir` has the keys of the data that `trust` has seen.
fn note_missing_keys(trust: &StoredTrust, data_dir: &Path) {
    if !trust.has_objects() {
        return;
    }
    let expected = trust.authorities();
    let problem = match Shared::read(data_dir) {
        Ok(Some(keys)) => {
            let given = keys.fingerprints().authorities;
            if expected.is_empty() || overlap(expected, &given) {
                return;
            }
            if keys.fingerprints().steps > 0 {
                return note(format!(
                    "the given keys have been rotated, and the data names another certificate \
                     authority (SHA-256 {}). If that is the retired one, nothing is to be done: the server \
                     publishes the current one",
                    expected.join(" or ")
                ));
            }
            format!(
                "the Kubernetes data was made with another certificate authority (SHA-256 {}) than \
                 the one that came with it (SHA-256 {})",
                expected.join(" or "),
                given.join(" and ")
            )
        }
        _ => "the Kubernetes data came without its certificate authority and service account key"
            .to_owned(),
    };
    note(format!(
        "{problem}, so `mainstay serve` would refuse its kubeconfigs, kubelets and tokens. \
         Add the cluster's ca.crt, ca.key and sa.key with `mainstayctl ca publish --data-dir {} \
         --from DIRECTORY` (or --keys, next time), or give the server --client-ca-file, \
         --tls-cert-file, --tls-private-key-file and --service-account-signing-key-file. A \
         kube-apiserver on `mainstay store` has its own files and needs nothing",
        quoted(data_dir)
    ));
}
