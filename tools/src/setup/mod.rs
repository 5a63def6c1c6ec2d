//! `mainstayctl init` and `mainstayctl join`: make a machine with the package a member and a node. The
//! server does the joining; these configure and start the services, and may be repeated.

mod dns;
mod machine;
mod pod_range;
mod rebuild;
mod service_range;

use std::net::IpAddr;
use std::path::PathBuf;

use clap::Args;
use mainstay_join::client::{Cluster, parse_address};
use mainstay_join::limits::TOKEN_TTL;
use mainstay_join::protocol::{self, Settings};
use mainstay_join::restored::Restored;
use mainstay_join::returning::check_member;
use mainstay_join::token::Token;
use mainstay_pki::members::MemberAuthority;
use mainstay_runtime::shell::quoted;

use machine::{CONFIG_FILE, Machine};
pub(crate) use rebuild::RecordedSettings;

use crate::failure::Failure;
use crate::node::{node_name, parse_node_name, parse_ranges};
use crate::remote::variables;
use crate::report::Losses;
use crate::{member_token, secret};

/// The server's own default has 254 addresses, which many networks use for machines.
const SERVICE_RANGE: &str = "10.96.0.0/16";
const SERVICE_RANGE_V6: &str = "fd00:10:96::/112";
/// The server's variable for `--join-token`, which `join` reads too.
const TOKEN_VARIABLE: &str = "ETCD_JOIN_TOKEN";
/// A cluster keeps its release, so only its first start needs this setting.
const RELEASE: &str = "emulated-version";
/// Workers need this setting to join.
const BOOTSTRAP_TOKENS: &str = "enable-bootstrap-token-auth";

#[derive(Args)]
struct Identity {
    /// Name of this member and node [default: the host name]
    #[arg(long, value_parser = parse_node_name)]
    name: Option<String>,
    /// Address by which members and nodes reach this machine [default: that of the default route]
    #[arg(long, value_name = "IP")]
    advertise_address: Option<IpAddr>,
}

#[derive(Args)]
pub(crate) struct Init {
    #[command(flatten)]
    identity: Identity,
    /// Comma-separated further names of the Kubernetes API, such as its load balancer's
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    tls_san: Vec<String>,
    /// Address range of Services [default: 10.96.0.0/16, or fd00:10:96::/112 with an IPv6 address]
    #[arg(long, value_name = "CIDR", value_parser = parse_ranges)]
    service_cluster_ip_range: Option<String>,
    /// Address range of all pods, of which each node is assigned a part
    #[arg(long, value_name = "CIDR", value_parser = parse_ranges)]
    pod_cidr: Option<String>,
    /// Install CoreDNS, and point the kubelets at it [default: true for a new cluster]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, default_missing_value = "true", require_equals = true)]
    dns: Option<bool>,
}

#[derive(Args)]
pub(crate) struct Join {
    /// A running member
    #[arg(value_name = "HOST[:PORT]", value_parser = parse_address)]
    address: String,
    /// Token from `mainstayctl init` or `mainstayctl member-token`. Other users can read it here until
    /// the command has started, so prefer the variable or a file [env: ETCD_JOIN_TOKEN]
    #[arg(long, conflicts_with = "token_file", value_parser = secret::parse)]
    token: Option<String>,
    /// File with that token
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    #[command(flatten)]
    identity: Identity,
}

impl Identity {
    /// Sets what every member needs, and returns its name.
    fn configure(&self, machine: &mut Machine) -> Result<String, Failure> {
        let name = node_name(self.name.clone().or(machine.config.get("name")), "--name")?;
        machine.set("name", Some(&name))?;
        if let Some(address) = self.advertise_address {
            machine.set("advertise-address", Some(&address.to_string()))?;
        }
        machine.set_default("kubelet-preferred-address-types", "InternalIP,Hostname")?;
        Ok(name)
    }
}

/// Chooses between `--join` and `--cluster-init`.
fn set_origin(machine: &mut Machine, address: Option<&str>) -> Result<(), Failure> {
    machine.set("join", address)?;
    machine.set("cluster-init", address.is_none().then_some("true"))
}

impl Init {
    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        let mut machine = Machine::inspect()?;
        if let Some(address) = machine.config.get("join").filter(|_| !machine.has_data()) {
            return Err(Failure::other(format!(
                "this machine was a member of the cluster at {address} and has no data, so `init` would start a \
         second cluster. To return, run `mainstayctl join` with a running member's address and token. If all \
         members are lost, restore a backup first. For a new, empty cluster, remove `join` from {CONFIG_FILE}"
            )));
        }
        let name = self.identity.configure(&mut machine)?;
        let node = machine.prepare_node(&name)?;
        let is_new = !machine.has_data();
        let release = node.1.release()?.filter(|_| is_new && machine.config.get(RELEASE).is_none());
        if let Some(release) = release {
            println!("The cluster gets Kubernetes {release}, for the programs on this machine.");
            machine.set(RELEASE, Some(&release.to_string()))?;
        }
        if !self.tls_san.is_empty() {
            machine.set("tls-san", Some(&self.tls_san.join(",")))?;
        }
        if let Some(range) = &self.service_cluster_ip_range {
            machine.set("service-cluster-ip-range", Some(range))?;
        }
        let authority = MemberAuthority::read(&machine.data_dir).map_err(Failure::other)?;
        let is_member =
            machine.has_data() && authority.is_some() && !Restored::is_unstarted(&machine.data_dir);
        let is_rebuilt = rebuild::is_restored(&machine);
        rebuild::adopt(&mut machine, is_member, losses)?;
        machine.set_default(BOOTSTRAP_TOKENS, "true")?;
        if !is_member || self.service_cluster_ip_range.is_some() {
            service_range::agree(&mut machine)?;
        }
        if !is_member || machine.config.get("join").is_none() {
            set_origin(&mut machine, None)?;
            let address = machine.check(None)?;
            if !machine.has_data() {
                let is_v6 = address.is_some_and(|address| address.is_ipv6());
                machine.set_default(
                    "service-cluster-ip-range",
                    if is_v6 { SERVICE_RANGE_V6 } else { SERVICE_RANGE },
                )?;
            }
            if let Some(pods) = &self.pod_cidr {
                let services = machine.config.get("service-cluster-ip-range").unwrap_or_default();
                pod_range::check(pods, &services, address)
                    .map_err(|reason| Failure::other(format!("--pod-cidr={pods} {reason}")))?;
            }
        }
        if self.dns == Some(true) {
            service_range::agree(&mut machine)?;
        }
        let dns = dns::prepare(&machine, self.dns, is_new)?;
        machine.set_token(None)?;
        machine.start_server(is_member)?;
        if release.is_some() {
            machine.set(RELEASE, None)?;
            machine.save()?;
        }
        rebuild::finish(&machine);
        let host = machine.start_node(node, self.pod_cidr.as_deref(), dns, is_rebuilt, losses)?;
        let address =
            machine.config.get("join-port").map_or(host.clone(), |port| format!("{host}:{port}"));
        // After the loss of its disk, this member must ask for a token and not start a second cluster.
        set_origin(&mut machine, Some(&address))?;
        machine.save()?;
        println!(
            "To add a member, run this on its machine within {} hours:\n  {TOKEN_VARIABLE}={} mainstayctl join {}",
            TOKEN_TTL.as_secs() / 3600,
            member_token::issue(&machine.data_dir, TOKEN_TTL)?,
            quoted(&address)
        );
        Ok(())
    }
}

impl Join {
    pub(crate) fn run(self, losses: &Losses) -> Result<(), Failure> {
        let text = self.token.or_else(|| variables::text(TOKEN_VARIABLE));
        let token = match (&self.token_file, text) {
            (Some(file), _) => Token::read(file),
            (None, Some(text)) => text.parse(),
            (None, None) => Err(format!(
                "a token is needed: set {TOKEN_VARIABLE}, or give --token-file. Get one with \
                 `mainstayctl member-token` on a member"
            )),
        };
        let token = token.map_err(Failure::Other)?;
        let mut machine = Machine::inspect()?;
        let name = self.identity.configure(&mut machine)?;
        let node = machine.prepare_node(&name)?;
        node.1.release()?;
        machine.set_default(BOOTSTRAP_TOKENS, "true")?;
        set_origin(&mut machine, Some(&self.address))?;
        let is_member = machine.has_data();
        if is_member {
            check_member(&machine.data_dir, &self.address, Some(&token)).map_err(Failure::Other)?;
        } else {
            let cluster = Cluster::connect(&self.address, &token).map_err(Failure::Other)?;
            let settings: Settings =
                cluster.call(protocol::DEFAULTS, &()).map_err(Failure::Other)?;
            machine
                .adopt(settings.into_iter().map(|(name, value)| (name, vec![value])).collect())?;
            machine.adopt(cluster.call_if_known(protocol::ACCESS, &()).map_err(Failure::Other)?)?;
            machine.check(Some(&token))?;
            machine.set_token(Some(&token))?;
        }
        machine.start_server(is_member)?;
        machine.set_token(None)?;
        machine.save()?;
        machine.start_node(node, None, None, false, losses).map(drop)
    }
}
