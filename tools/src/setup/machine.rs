//! The files and systemd units of an installed package.

use std::fs;
use std::io::Write as _;
use std::net::IpAddr;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, PermissionsExt as _, chown, fchown};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use mainstay_join::recorded::{BACKUP, Flags};
use mainstay_join::token::Token;
use mainstay_net::atomic_file;
use mainstay_runtime::shell::quoted;
use tempfile::NamedTempFile;

use super::TOKEN_VARIABLE;
use crate::api::Api;
use crate::config_file::Config;
use crate::credentials::DataDir;
use crate::failure::Failure;
use crate::link::server_program;
use crate::node::versions::Versions;
use crate::node::{self, Node, settings};
use crate::report::{Losses, note};

pub(super) const CONFIG_FILE: &str = "/etc/mainstay/mainstay.yaml";
const ENVIRONMENT_FILE: &str = "/etc/mainstay/environment";
const WORKING_DIRECTORY: &str = "/var/lib/mainstay";
const NODE_DIRECTORY: &str = "/var/lib/mainstay-node";
const SERVER: &str = "mainstay.service";
const NODE: &str = "mainstay-node.target";

pub(super) struct Machine {
    pub(super) config: Config,
    saved: Config,
    pub(super) data_dir: PathBuf,
}

fn invalid(reason: String) -> Failure {
    Failure::other(format!("{CONFIG_FILE}: {reason}"))
}

impl Machine {
    /// Fails if something is missing that the later steps need.
    pub(super) fn inspect() -> Result<Machine, Failure> {
        let is_installed =
            [CONFIG_FILE, "/run/systemd/system"].iter().all(|path| Path::new(path).exists());
        if !is_installed || !rustix::process::geteuid().is_root() {
            return Err(Failure::other(
                "this command needs root, systemd and Mainstay's package. Without them, use `mainstay \
                 serve` with --cluster-init or --join",
            ));
        }
        let text = mainstay_text::read(CONFIG_FILE.as_ref())
            .map_err(Failure::file("reading", CONFIG_FILE.as_ref()))?;
        let config = Config::parse(&text).map_err(invalid)?;
        let data_dir =
            config.get("data-dir").ok_or_else(|| invalid("data-dir is not set".to_owned()))?;
        Ok(Machine {
            saved: config.clone(),
            config,
            data_dir: Path::new(WORKING_DIRECTORY).join(data_dir),
        })
    }

    /// Makes the node's directory that of this member. Fails unless its programs are installed.
    pub(super) fn prepare_node(&self, name: &str) -> Result<(Node, Versions), Failure> {
        if self.config.get("generate-ca").is_some_and(|value| value == "false") {
            return Err(Failure::other(format!(
                "members and nodes get their certificates from the generated CA, so remove generate-ca from {CONFIG_FILE}"
            )));
        }
        let node = Node::create(NODE_DIRECTORY.as_ref())?;
        node.edit(|file| {
            file.set("data-dir", self.data_dir.to_str())?;
            file.set("name", Some(name))
        })?;
        let versions = Versions::of_installed(&node)?;
        Ok((node, versions))
    }

    /// Writes a file in or beside the data directory, and the folder that it is in, for the service's user.
    pub(super) fn write_for_server(&self, path: &Path, text: &str) -> Result<(), Failure> {
        // systemd gives a new state directory and its content to the service's user.
        let mut folders = fs::DirBuilder::new();
        folders.recursive(true).mode(0o700);
        folders.create(&self.data_dir).map_err(Failure::file("creating", &self.data_dir))?;
        if let Some(folder) = path.parent().filter(|folder| !folder.exists()) {
            let owner =
                self.data_dir.metadata().and_then(|owner| folders.create(folder).map(|()| owner));
            owner
                .and_then(|owner| chown(folder, Some(owner.uid()), Some(owner.gid())))
                .map_err(Failure::file("creating", folder))?;
        }
        replace(path, text, &self.data_dir, 0o600)
    }

    /// Looks without opening the directory, which a running server has locked.
    pub(super) fn has_data(&self) -> bool {
        let member = self.data_dir.join("member");
        member.join("identity").exists()
            || member.join("wal").read_dir().is_ok_and(|mut files| files.next().is_some())
    }

    pub(super) fn set(&mut self, key: &str, value: Option<&str>) -> Result<(), Failure> {
        self.config.set(key, value).map_err(invalid)
    }

    pub(super) fn set_default(&mut self, key: &str, value: &str) -> Result<(), Failure> {
        if self.config.get(key).is_none() && !value.is_empty() {
            self.set(key, Some(value))
        } else {
            Ok(())
        }
    }

    /// Takes each of a cluster's settings that this machine does not name, and returns their names. A
    /// machine that is left without a `backup-dir` takes none of the backup settings.
    pub(super) fn adopt(&mut self, mut settings: Flags) -> Result<Vec<String>, Failure> {
        settings.retain(|name, values| !self.config.has(name) && !values.concat().is_empty());
        if self.config.get("backup-dir").is_none() && !settings.contains_key("backup-dir") {
            settings.retain(|name, _| !BACKUP.contains(&name.as_str()));
        }
        settings
            .iter()
            .try_for_each(|(name, values)| self.config.set_list(name, values))
            .map_err(invalid)?;
        if let Some(bucket) = settings
            .get("backup-dir")
            .and_then(|values| values.last())
            .filter(|it| it.contains("://") && !Path::new(ENVIRONMENT_FILE).exists())
        {
            note(format!(
                "backups to {bucket:?} need the bucket's AWS_* variables in {ENVIRONMENT_FILE}, and then a restart of the service"
            ));
        }
        Ok(settings.into_keys().collect())
    }

    pub(super) fn save(&mut self) -> Result<(), Failure> {
        let path = fs::canonicalize(CONFIG_FILE)
            .map_err(Failure::file("resolving", CONFIG_FILE.as_ref()))?;
        self.saved = self.config.clone();
        replace(&path, self.config.text(), &path, 0o777)
    }

    /// Asks the server program whether it accepts the configuration, and would be admitted with it.
    /// Returns the address that the member would have.
    pub(super) fn check(&self, token: Option<&Token>) -> Result<Option<IpAddr>, Failure> {
        let temporary = |text: &str| {
            let file = NamedTempFile::new()
                .and_then(|mut file| file.write_all(text.as_bytes()).map(|()| file));
            file.map_err(Failure::file("writing to", &std::env::temp_dir()))
        };
        let mut config = self.config.clone();
        let token = token.map(|token| temporary(&token.reveal())).transpose()?;
        config
            .set("join-token-file", token.as_ref().and_then(|file| file.path().to_str()))
            .map_err(invalid)?;
        let file = temporary(config.text())?;
        let server = server_program(None)?;
        let output = Command::new(&server)
            .args(["check-join", "--config-file"])
            .arg(file.path())
            .env_remove(TOKEN_VARIABLE)
            .stderr(Stdio::inherit())
            .output();
        let output = output.map_err(Failure::file("running", &server))?;
        if output.status.success() {
            Ok(String::from_utf8_lossy(&output.stdout).trim().parse().ok())
        } else {
            Err(Failure::other(format!(
                "nothing was changed. This machine's settings are in {CONFIG_FILE}"
            )))
        }
    }

    /// Leaves the token where only the service can read it, or removes it.
    pub(super) fn set_token(&mut self, token: Option<&Token>) -> Result<(), Failure> {
        let path = self.data_dir.join("join-token");
        let Some(token) = token else {
            let _absent = fs::remove_file(&path);
            return self.set("join-token-file", None);
        };
        self.write_for_server(&path, &token.reveal())?;
        self.set("join-token-file", path.to_str())
    }

    /// Returns when the server is ready. A running member is not restarted, since the quorum may need it.
    pub(super) fn start_server(&mut self, is_member: bool) -> Result<(), Failure> {
        if is_member {
            println!("This machine is already a member, and keeps its data.");
            if self.config != self.saved && systemctl(&["is-active", SERVER]).is_ok() {
                println!("The changed settings apply after `systemctl restart mainstay`.");
            }
        }
        self.save()?;
        println!("Waiting for the server; `journalctl -u mainstay` shows its progress.");
        systemctl(&["enable", SERVER])?;
        systemctl(&[if is_member { "start" } else { "restart" }, SERVER])
    }

    /// Starts Kubernetes' programs. Returns the host by which others reach this machine.
    pub(super) fn start_node(
        &self,
        (mut node, versions): (Node, Versions),
        pod_cidr: Option<&str>,
        dns: Option<IpAddr>,
        is_rebuilt: bool,
        losses: &Losses,
    ) -> Result<String, Failure> {
        let data_dir = DataDir { data_dir: self.data_dir.clone() };
        let api = Api::connect(&data_dir)?;
        let pod_cidr = super::pod_range::agree(&api, pod_cidr, is_rebuilt, losses)?;
        let address = api.advertised_address()?;
        let host = address.rsplit_once(':').map_or(&*address, |(host, _)| host);
        // A range from the cluster or its backup is known only now, when the machine is a member.
        if let Some(pods) = &pod_cidr
            && let Err(reason) =
                super::pod_range::check(pods, "", host.trim_matches(['[', ']']).parse().ok())
        {
            note(format!("the cluster's range for pods, {pods}, {reason}"));
        }
        let recorded = settings::read(&api)?;
        if let Some(address) =
            dns.filter(|_| recorded.is_some_and(|it| it[settings::CLUSTER_DNS].is_null()))
        {
            settings::set(&api, settings::CLUSTER_DNS, &address.to_string())?;
        }
        node.edit(|file| file.set("pod-cidr", pod_cidr.as_deref()))?;
        node::configure(&mut node, &api, &versions)?;
        systemctl(&["enable", NODE])?;
        systemctl(&["restart", NODE])?;
        println!(
            "This member is ready. To use the cluster:\n  . {}",
            quoted(self.data_dir.join("admin.env"))
        );
        Ok(host.to_owned())
    }
}

fn systemctl(arguments: &[&str]) -> Result<(), Failure> {
    let status = Command::new("systemctl")
        .env_remove(TOKEN_VARIABLE)
        .arg("--quiet")
        .args(arguments)
        .status();
    if status.map_err(Failure::file("running", "systemctl".as_ref()))?.success() {
        Ok(())
    } else {
        Err(Failure::other(format!(
            "`systemctl {}` failed, and `journalctl -e -u 'mainstay*'` says why. Correct that, and run this command again",
            arguments.join(" ")
        )))
    }
}

/// Replaces a file durably. It gets the owner of `model`, and those of its permissions that `mask` has.
fn replace(path: &Path, text: &str, model: &Path, mask: u32) -> Result<(), Failure> {
    let like_model = |file: &fs::File| {
        let model = model.metadata()?;
        fchown(file, Some(model.uid()), Some(model.gid()))?;
        file.set_permissions(fs::Permissions::from_mode(model.mode() & mask))
    };
    atomic_file::replace(path, text, 0o600, like_model).map_err(Failure::file("writing", path))
}
