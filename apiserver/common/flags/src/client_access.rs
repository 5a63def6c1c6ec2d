//! Flags for who may use the etcd API's listeners.

use clap::{ArgAction, Args, ValueEnum};
use nix::unistd::User;

/// etcd's flags for HTTP clients, and ours for clients without credentials.
#[derive(Debug, Clone, Args)]
pub(crate) struct ClientAccessFlags {
    /// Comma-separated Host headers accepted without TLS; '*' for all [default: on loopback,
    /// localhost, IP addresses and this member's own names]
    #[arg(long, value_name = "HOSTS", value_delimiter = ',')]
    pub(crate) host_whitelist: Option<Vec<String>>,
    /// Comma-separated origins of web pages that may use the etcd API; '*' for all [default: none]
    #[arg(long, value_name = "ORIGINS", value_delimiter = ',')]
    pub(crate) cors: Vec<String>,
    /// Serve the JSON gateway at /v3/
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true,
          value_parser = clap::builder::BoolishValueParser::new())]
    pub(crate) enable_grpc_gateway: bool,
    /// When etcd clients need the certificate in DATA_DIR/etcd-pki, unless --trusted-ca-file or
    /// --client-cert-auth chooses another CA [default: auto with `serve`, otherwise never]
    #[arg(long, value_name = "WHEN", value_enum)]
    pub(crate) require_etcd_certificate: Option<RequireCertificate>,
    /// Comma-separated names or IDs of further local users who may use the loopback listeners that
    /// need no certificate, as etcd clients or as members [default: only root and the server's user]
    #[arg(long, value_name = "USERS", value_delimiter = ',', value_parser = parse_user)]
    pub(crate) allow_local_users: Vec<u32>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum RequireCertificate {
    /// The default listener is plain HTTP
    Never,
    /// On the default listener, and on https URLs whose serving certificate no flag chooses
    // `if-new` is in the configuration file of installed packages.
    #[value(alias = "if-new")]
    Auto,
    /// On every TCP URL, so an http URL is refused
    Always,
}

fn parse_user(text: &str) -> Result<u32, String> {
    let text = text.trim();
    if let Ok(id) = text.parse() {
        return Ok(id);
    }
    let user =
        User::from_name(text).map_err(|error| format!("cannot look the user up: {error}"))?;
    let user = user.ok_or("this machine has no such user; give a name or a numeric ID")?;
    Ok(user.uid.as_raw())
}
