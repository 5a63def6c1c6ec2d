//! `mainstayctl components`: makes a node's directory on the server's machine.

use std::path::{Path, PathBuf};

use clap::Args;
use mainstay_runtime::shell::quoted;

use super::config::{node_name, parse_node_name, parse_ranges};
use super::program::Program;
use super::reconcile::Node;
use super::state::Digests;
use super::versions::Versions;
use super::{agent, member, roles, settings};
use crate::api::Api;
use crate::config_file::Config;
use crate::credentials::{DEFAULT_DATA_DIR, DataDir};
use crate::failure::Failure;

#[derive(Args)]
pub(crate) struct Components {
    /// Directory to write. The flags below are saved in its node.yaml, which keeps its other settings
    directory: PathBuf,
    /// The server's data directory [default: that of node.yaml, or ./mainstay-data]
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// Start the programs, restart each one that ends, and keep their credentials up to date
    #[arg(long)]
    run: bool,
    /// Only bring the files up to date, which needs no running server, and print the programs that need a restart
    #[arg(long, conflicts_with = "run")]
    renew: bool,
    /// Name of this node [default: the host name]
    #[arg(long, value_name = "NAME", value_parser = parse_node_name)]
    node_name: Option<String>,
    /// Address range of all pods, of which each node is assigned a part
    #[arg(long, value_name = "CIDR", value_parser = parse_ranges)]
    pod_cidr: Option<String>,
    /// Comma-separated programs to run. Without kubelet, the others open no port [default: all]
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    programs: Vec<Program>,
}

impl Components {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let mut node =
            if self.renew { Node::open(&self.directory)? } else { Node::create(&self.directory)? };
        node.edit(|file| self.save(file))?;
        if self.renew {
            return agent::renew(&mut node);
        }
        let config = node.config()?;
        let versions = Versions::read(&config);
        let data_dir = node.directory.path("").join(config.data_dir.unwrap_or_default());
        let digests = write(&mut node, &Api::connect(&DataDir { data_dir })?, &versions)?;
        if self.run {
            return agent::run(node, false);
        }
        agent::hand_over(&node, digests)?;
        let script =
            PathBuf::from_iter(Path::new(".").join(&self.directory).join("run").components());
        println!("Start the components with: {}", quoted(script));
        Ok(())
    }

    fn save(&self, file: &mut Config) -> Result<(), String> {
        if self.data_dir.is_some() || !file.has("data-dir") {
            let path =
                std::path::absolute(self.data_dir.as_deref().unwrap_or(DEFAULT_DATA_DIR.as_ref()));
            let path = path.map_err(|error| format!("--data-dir: {error}"))?;
            file.set(
                "data-dir",
                Some(path.to_str().ok_or("the path of the data directory must be UTF-8")?),
            )?;
        }
        let name = node_name(self.node_name.clone().or(file.get("name")), "--node-name");
        file.set("name", Some(&name.map_err(|error| error.to_string())?))?;
        if let Some(range) = &self.pod_cidr {
            file.set("pod-cidr", Some(range))?;
        }
        let programs = Vec::from_iter(self.programs.iter().map(Program::to_string));
        if programs.is_empty() || file.list("programs") == programs {
            Ok(())
        } else {
            file.set_list("programs", &programs)
        }
    }
}

/// Writes the files of a member's node, whose programs the caller then restarts.
pub(crate) fn configure(node: &mut Node, api: &Api, versions: &Versions) -> Result<(), Failure> {
    let digests = write(node, api, versions)?;
    node.set_started(digests)
}

fn write(node: &mut Node, api: &Api, versions: &Versions) -> Result<Digests, Failure> {
    versions.check(api)?;
    roles::allow_joining(api)?;
    let advertised = member::advertised(api)?;
    let dns = settings::dns(api)?;
    node.learn(|cluster| (cluster.advertised, cluster.dns) = (advertised, dns))?;
    let digests = node.reconcile()?.digests;
    node.directory.write_launchers(true)?;
    Ok(digests)
}
