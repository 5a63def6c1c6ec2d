//! One pass over a node's directory, which every command that writes there makes.

use std::net::IpAddr;
use std::path::Path;

use mainstay_pki::bundle::Expiry;
use time::OffsetDateTime;

use super::config::{self, NodeConfig};
use super::derive::{self, Credentials, Derived, Inputs};
use super::directory::{DROP_INS, Directory};
use super::program::Program;
use super::state::{Cluster, Digests, Record};
use super::worker::{self, Worker};
use super::{added_flags, member, migration};
use crate::config_file::Config;
use crate::credentials::DataDir;
use crate::failure::Failure;

/// systemd-resolved lists the real resolvers here. Its own listens on a loopback address, which pods lack.
const RESOLVED: &str = "/run/systemd/resolve/resolv.conf";

pub(crate) struct Node {
    pub(super) directory: Directory,
    pub(super) worker: Worker,
}

/// The state of a node whose files are up to date.
pub(super) struct Reconciled {
    pub(super) config: NodeConfig,
    /// Why that is the last valid configuration, and not the present one.
    pub(super) mistake: Option<String>,
    pub(super) cluster: Cluster,
    pub(super) digests: Digests,
    /// When the first of its client certificates expires.
    pub(super) expires: Option<OffsetDateTime>,
    /// Why its files do not have all of a rotation's present step.
    pub(super) lag: Option<&'static str>,
}

impl Node {
    pub(crate) fn create(path: &Path) -> Result<Node, Failure> {
        Ok(Node { directory: Directory::create(path)?, worker: Worker::default() })
    }

    pub(super) fn open(path: &Path) -> Result<Node, Failure> {
        Ok(Node { directory: Directory::open(path)?, worker: Worker::default() })
    }

    /// Changes `node.yaml`, unless the result is invalid.
    pub(crate) fn edit(
        &self,
        change: impl FnOnce(&mut Config) -> Result<(), String>,
    ) -> Result<(), Failure> {
        let _lock = self.directory.lock()?;
        self.load(change).map(drop)
    }

    pub(super) fn config(&self) -> Result<NodeConfig, Failure> {
        let _lock = self.directory.lock()?;
        self.load(|_| Ok(()))
    }

    /// Reads `node.yaml`, after it has got the settings that are elsewhere and then `change`.
    fn load(
        &self,
        change: impl FnOnce(&mut Config) -> Result<(), String>,
    ) -> Result<NodeConfig, Failure> {
        let directory = &self.directory;
        let invalid = |reason| {
            Failure::other(format!("{}: {reason}", directory.path(config::FILE).display()))
        };
        let text = directory.read(config::FILE)?;
        let mut saved =
            Config::parse(text.as_deref().unwrap_or(config::TEMPLATE)).map_err(invalid)?;
        let recorded = Record::read(directory)?;
        let last =
            Config::parse(recorded.settings.as_deref().unwrap_or_default()).map_err(invalid)?;
        for key in config::LASTING_KEYS {
            if !saved.has(key) && last.has(key) {
                saved.set_list(key, &last.list(key)).map_err(invalid)?;
            }
        }
        // The host name may change, and a node with another name is another node.
        if !saved.has("name") {
            saved.set("name", directory.certified_name().as_deref()).map_err(invalid)?;
        }
        let mut file = saved.clone();
        let mut record = recorded.clone();
        let converted = migration::is_needed(directory)
            .then(|| migration::convert(directory, &mut file))
            .transpose()?;
        if converted.is_some() {
            record = Record::default();
        }
        if record.flags.is_empty() {
            record.flags.extend(migration::former_flags());
        }
        added_flags::adopt(directory, &mut file, &mut record)?;
        change(&mut file).map_err(invalid)?;
        let config = NodeConfig::parse(&file).map_err(invalid)?;
        if file != saved {
            directory.write(config::FILE, file.text())?;
        }
        record.settings = Some(file.text().to_owned());
        if record != recorded {
            record.write(directory)?;
        }
        if let Some(cluster) = converted {
            cluster.write(directory)?;
            directory.write_launchers(config.data_dir.is_some())?;
        }
        Ok(config)
    }

    /// The settings from before a mistake. `None` also if writing their files would lose a line of the operator's.
    fn last_valid(&self) -> Option<NodeConfig> {
        let record = Record::read(&self.directory).ok()?;
        let is_unchanged = |program| {
            added_flags::added_lines(&self.directory, &record, program)
                .is_ok_and(|it| it.is_empty())
        };
        let text =
            record.settings.as_ref().filter(|_| Program::ALL.into_iter().all(is_unchanged))?;
        NodeConfig::parse(&Config::parse(text).ok()?).ok()
    }

    /// The settings to run with, and the mistake for which they are not those of `node.yaml`.
    pub(super) fn usable_config(&self) -> Result<(NodeConfig, Option<String>), Failure> {
        let _lock = self.directory.lock()?;
        self.load_usable()
    }

    fn load_usable(&self) -> Result<(NodeConfig, Option<String>), Failure> {
        self.load(|_| Ok(())).map(|config| (config, None)).or_else(|failure| {
            let mistake = failure.to_string();
            Ok((self.last_valid().ok_or(failure)?, Some(mistake)))
        })
    }

    /// Changes what the node knows of its cluster.
    pub(super) fn learn(&self, change: impl FnOnce(&mut Cluster)) -> Result<(), Failure> {
        let _lock = self.directory.lock()?;
        let mut cluster = Cluster::read(&self.directory)?.unwrap_or_default();
        change(&mut cluster);
        cluster.write(&self.directory)
    }

    pub(super) fn started(&self) -> Result<Digests, Failure> {
        Ok(Record::read(&self.directory)?.started)
    }

    pub(super) fn set_started(&self, started: Digests) -> Result<(), Failure> {
        let _lock = self.directory.lock()?;
        Record { started, ..Record::read(&self.directory)? }.write(&self.directory)
    }

    /// Makes the files what the configuration and the cluster's keys demand.
    pub(super) fn reconcile(&mut self) -> Result<Reconciled, Failure> {
        let _lock = self.directory.lock()?;
        let (config, mistake) = self.load_usable()?;
        let (cluster, credentials) = self.credentials(&config)?;
        let inputs = Inputs {
            config: &config,
            cluster: &cluster,
            credentials: &credentials,
            drop_ins: self.directory.drop_ins(),
            resolv_conf: resolv_conf(),
        };
        let derived = Vec::from_iter(
            config.programs.keys().map(|&program| (program, inputs.derive(program))),
        );
        self.write(&derived)?;
        let clients = || credentials.clients.values();
        let expiries = clients().flat_map(|own| Expiry::of(own.certificate.as_bytes()));
        Ok(Reconciled {
            digests: derived.iter().map(|(program, derived)| (*program, derived.digest)).collect(),
            expires: expiries.map(|expiry| expiry.not_after).min(),
            lag: match &credentials.of_member {
                Some(keys) => {
                    keys.is_ahead_of_server.then_some("its server has yet to use the keys")
                }
                None => clients()
                    .any(|own| worker::has_old_certificate(&self.directory, own, &cluster.trust))
                    .then_some("it has no certificate of the new CA yet"),
            },
            config,
            mistake,
            cluster,
        })
    }

    fn credentials(&mut self, config: &NodeConfig) -> Result<(Cluster, Credentials), Failure> {
        let directory = &self.directory;
        let known = Cluster::read(directory)?;
        let Some(data_dir) = &config.data_dir else {
            let mut cluster = known.filter(|known| !known.server.is_empty()).ok_or_else(|| {
                Failure::other(format!(
                    "{} is not a node's directory; `mainstayctl components` or `mainstayctl join-token` writes one",
                    directory.path("").display()
                ))
            })?;
            let credentials = self.worker.credentials(directory, config, &mut cluster)?;
            return Ok((cluster, credentials));
        };
        let mut cluster = known.unwrap_or_default();
        let data_dir = DataDir { data_dir: directory.path("").join(data_dir) };
        let credentials = member::credentials(directory, config, &data_dir, &mut cluster)?;
        cluster.write(directory)?;
        Ok((cluster, credentials))
    }

    /// A program's flags come after its other files, and go before them.
    fn write(&self, derived: &[(Program, Derived)]) -> Result<(), Failure> {
        let directory = &self.directory;
        // Some ways of copying leave out an empty directory, and the kubelet needs it.
        std::fs::create_dir_all(directory.path(DROP_INS))
            .map_err(Failure::file("creating", &directory.path(DROP_INS)))?;
        let mut record = Record::read(directory)?;
        for (program, derived) in derived {
            derived.files.iter().try_for_each(|(name, content)| directory.write(name, content))?;
            // After a crash, neither the old nor the new lines may pass for the operator's.
            let written = record.flags.entry(*program).or_default();
            written.extend(Vec::from_iter(
                derived.flags.iter().filter(|flag| !written.contains(flag)).cloned(),
            ));
        }
        record.write(directory)?;
        for program in Program::ALL {
            let flags =
                derived.iter().find(|(own, _)| *own == program).map(|(_, derived)| &derived.flags);
            match flags {
                Some(flags) => {
                    directory.write(&program.flags_file(), &(flags.join("\n") + "\n"))?
                }
                None => directory.remove(&program.flags_file())?,
            }
            record.flags.insert(program, flags.cloned().unwrap_or_default());
        }
        record.write(directory)?;
        let all = derive::FILES
            .map(str::to_owned)
            .into_iter()
            .chain(Program::ALL.map(Program::kubeconfig_file));
        let mut unused =
            all.filter(|name| derived.iter().all(|(_, derived)| !derived.files.contains_key(name)));
        unused.try_for_each(|name| directory.remove(&name))
    }
}

fn resolv_conf() -> Option<&'static str> {
    let text = std::fs::read_to_string("/etc/resolv.conf").ok()?;
    let mut servers = text
        .lines()
        .filter_map(|line| line.strip_prefix("nameserver")?.trim().parse::<IpAddr>().ok());
    (servers.any(|server| server.is_loopback()) && Path::new(RESOLVED).exists()).then_some(RESOLVED)
}
