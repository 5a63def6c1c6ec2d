//! `mainstayctl top`: what each user, user agent and resource costs a running server.
//!
//! The server measures, groups and sorts. This file asks it, and `text` prints the report.

mod text;

use std::io::{self, ErrorKind, IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use http::StatusCode;
use mainstay_credentials::kubeconfig::{self, Kubeconfig};
use mainstay_net::usage::PATH;
use serde_json::Value;

use crate::credentials::DEFAULT_DATA_DIR;
use crate::credentials::DataDir;
use crate::failure::Failure;
use crate::remote::{self, Access, Client, variables};
use crate::report::printable;

/// Moves the cursor to the top of the terminal and erases it.
const CLEAR_SCREEN: &str = "\x1b[H\x1b[2J";

#[derive(Args)]
pub(crate) struct Top {
    /// Group by user, agent, resource, or several of them separated by commas. Repeat it for more
    /// tables [default: one table for each]
    #[arg(long, value_name = "LABELS", value_parser = parse_grouping)]
    by: Vec<String>,
    /// Column to sort by. Only resources have a stored size
    #[arg(long, value_name = "COLUMN", default_value = "cpu",
          value_parser = ["cpu", "requests", "received", "sent", "written", "watches", "stored"])]
    sort: String,
    /// Rows of each table
    #[arg(long, short = 'n', value_name = "N", default_value_t = 10,
          value_parser = clap::value_parser!(u16).range(1..=1000))]
    limit: u16,
    /// Time over which rates are measured, from 1s to 30s
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = parse_seconds)]
    interval: u64,
    /// Show totals since the server started instead of rates
    #[arg(long, conflicts_with_all = ["interval", "watch"])]
    total: bool,
    /// Show a new report after every interval
    #[arg(long, short = 'w')]
    watch: bool,
    /// Output format
    #[arg(long, short = 'o', value_name = "FORMAT", default_value = "text")]
    output: Output,
    /// The server's data directory [default: ./mainstay-data, unless ETCDCTL_ENDPOINTS or else
    /// KUBECONFIG names a server]
    #[arg(long, value_name = "DIR")]
    data_dir: Option<PathBuf>,
    /// Kubeconfig with a client certificate or a token [default: DIR/admin.kubeconfig] [env: KUBECONFIG]
    #[arg(long, value_name = "FILE", conflicts_with_all = ["data_dir", "endpoints"])]
    kubeconfig: Option<PathBuf>,
    /// URL of a member's etcd API, to ask instead of the Kubernetes API. Of a list, the first that
    /// works is asked [env: ETCDCTL_ENDPOINTS]
    #[arg(long, value_name = "URL", conflicts_with = "data_dir")]
    endpoints: Option<String>,
    #[command(flatten)]
    access: Access,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Output {
    Text,
    /// One line for each report, with the sums over its `seconds`
    Json,
}

fn parse_grouping(text: &str) -> Result<String, String> {
    if text.split(',').all(|name| ["user", "agent", "resource"].contains(&name)) {
        Ok(text.to_owned())
    } else {
        Err("must be user, agent, resource, or a list such as user,resource".to_owned())
    }
}

fn parse_seconds(text: &str) -> Result<u64, String> {
    let whole = || mainstay_duration::parse(text).ok().filter(|time| time.subsec_nanos() == 0);
    let seconds = text.parse().ok().or_else(|| whole().map(|time| time.as_secs()));
    let seconds = seconds.filter(|seconds| (1..=30).contains(seconds));
    seconds.ok_or_else(|| "must be whole seconds from 1s to 30s".to_owned())
}

/// The server and credentials of a kubeconfig's current context.
fn read_kubeconfig(path: &Path) -> Result<kubeconfig::Endpoint, Failure> {
    let context = Kubeconfig::read_list(path).and_then(|file| file.context(None));
    context.and_then(|context| context.endpoint(&kubeconfig::read_file)).map_err(|reason| {
        Failure::other(format!("{} is not a usable kubeconfig: {reason}", path.display()))
    })
}

impl Top {
    pub(crate) fn run(mut self) -> Result<(), Failure> {
        if self.data_dir.is_none() && self.kubeconfig.is_none() {
            self.endpoints = self.endpoints.or_else(variables::endpoints);
            self.kubeconfig = variables::variable("KUBECONFIG").map(PathBuf::from);
        }
        if let Some(url) = &self.endpoints {
            return remote::run(url, async {
                self.show(&Client::connect(url, &self.access).await?).await
            });
        }
        if self.access.is_given() {
            return Err(Failure::other(
                "--cacert, --cert, --key and --user are credentials for the etcd API: add \
                 --endpoints, or use --kubeconfig",
            ));
        }
        let data_dir = self.data_dir.clone().unwrap_or(DEFAULT_DATA_DIR.into());
        let endpoint = match &self.kubeconfig {
            Some(path) => read_kubeconfig(path)?,
            None => DataDir { data_dir }.admin().map_err(|error| {
                Failure::other(format!(
                    "{error}; run `. DATA_DIR/admin.env` first, or name the server with --data-dir, --kubeconfig or --endpoints"
                ))
            })?,
        };
        remote::run(&endpoint.url, async {
            self.show(&Client::connect_to_kubernetes(&endpoint).await?).await
        })
    }

    async fn show(&self, client: &Client) -> Result<(), Failure> {
        let seconds = if self.total { 0 } else { self.interval };
        let mut path = format!("{PATH}?sort={}&limit={}&seconds={seconds}", self.sort, self.limit);
        self.by.iter().for_each(|by| path += &format!("&by={by}"));
        let clear = if self.watch && io::stdout().is_terminal() { CLEAR_SCREEN } else { "" };
        loop {
            let (status, body) = client.get(&path).await?;
            let report = self.report(status, &body)?;
            let shown = match self.output {
                Output::Text => format!("{clear}{}", text::tables(&report, self.total)),
                Output::Json => text::json(&report),
            };
            match io::stdout().write_all(shown.as_bytes()) {
                Ok(()) if self.watch => {}
                Err(error) if error.kind() != ErrorKind::BrokenPipe => {
                    return Err(Failure::other(format!("writing the report: {error}")));
                }
                _ => return Ok(()),
            }
        }
    }

    fn report(&self, status: StatusCode, body: &[u8]) -> Result<Value, Failure> {
        let value: Value = serde_json::from_slice(body).unwrap_or_default();
        if status.is_success() && value["tables"].is_array() {
            return Ok(value);
        }
        let plain = String::from_utf8_lossy(body);
        let reason = printable(value["message"].as_str().unwrap_or(plain.trim()));
        Err(Failure::other(match (status.as_u16(), &self.endpoints) {
            (403, Some(_)) => format!(
                "{reason}; this needs etcd's root user: give --user, or its --cert and --key"
            ),
            (403, None) => format!("{reason}; this needs `get` on the non-resource URL {PATH}"),
            (401, _) => {
                format!("{reason}; the server does not accept the kubeconfig's credentials")
            }
            (200 | 404, _) => format!(
                "the server has no {PATH}: it is not Mainstay, is an older version, or this is a \
                 listener for metrics or gRPC only"
            ),
            (400, _) => reason,
            _ => format!("{status}: {reason}"),
        }))
    }
}
