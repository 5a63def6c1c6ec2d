//! Flags for who may use the etcd API's listeners.

use clap::parser::ValueSource;
use clap::{ArgAction, ArgMatches, Args, Command, FromArgMatches, ValueEnum};

/// etcd's flags for HTTP clients.
#[derive(Debug, Clone, Args)]
#[non_exhaustive]
pub struct ClientAccessFlags {
    /// Comma-separated Host headers accepted without TLS; '*' for all [default: on loopback,
    /// localhost, IP addresses and this member's own names]
    #[arg(long, value_name = "HOSTS", value_delimiter = ',')]
    pub host_whitelist: Option<Vec<String>>,
    /// Comma-separated origins of web pages that may use the etcd API; '*' for all [default: none]
    #[arg(long, value_name = "ORIGINS", value_delimiter = ',')]
    pub cors: Vec<String>,
    /// Serve the JSON gateway at /v3/
    #[arg(long, value_name = "BOOL", default_value_t = true, action = ArgAction::Set,
          num_args = 0..=1, default_missing_value = "true", require_equals = true,
          value_parser = clap::builder::BoolishValueParser::new())]
    pub enable_grpc_gateway: bool,
    /// Without --listen-client-urls, serve etcd clients over TLS, and only those with the
    /// certificate in DATA_DIR/etcd-pki
    #[arg(long, value_name = "WHEN", value_enum, default_value = "never")]
    #[doc(hidden)]
    pub require_etcd_certificate: RequireCertificate,
    #[command(flatten)]
    #[doc(hidden)]
    pub given: GivenFlags,
}

/// When the default listener requires a client certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
#[doc(hidden)]
pub enum RequireCertificate {
    Never,
    /// Unless the data directory has served Kubernetes without it
    IfNew,
    Always,
}

/// Which flags the operator gave, where that means more than their default value. Not a flag itself.
#[derive(Debug, Clone, Copy)]
pub struct GivenFlags {
    pub listen_client_urls: bool,
    pub(crate) keepalive_min_time: bool,
    /// The interval or the timeout of the server's pings.
    pub(crate) keepalive_pings: bool,
}

impl FromArgMatches for GivenFlags {
    fn from_arg_matches(matches: &ArgMatches) -> Result<GivenFlags, clap::Error> {
        let is_given = |name| {
            matches.try_contains_id(name).is_ok()
                && matches!(
                    matches.value_source(name),
                    Some(ValueSource::CommandLine | ValueSource::EnvVariable)
                )
        };
        Ok(GivenFlags {
            listen_client_urls: is_given("listen_client_urls"),
            keepalive_min_time: is_given("grpc_keepalive_min_time"),
            keepalive_pings: is_given("grpc_keepalive_interval")
                || is_given("grpc_keepalive_timeout"),
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = GivenFlags::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for GivenFlags {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}
