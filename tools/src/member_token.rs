//! `mainstayctl member-token`: issues the token with which a member joins.

use std::path::Path;
use std::time::Duration;

use clap::Args;
use mainstay_join::limits::{TOKEN_TTL, TOKEN_TTL_MAX};
use mainstay_join::token::Token;
use mainstay_pki::members::MemberAuthority;
use time::OffsetDateTime;

use crate::credentials::DataDir;
use crate::failure::Failure;

#[derive(Args)]
pub(crate) struct MemberToken {
    #[command(flatten)]
    directory: DataDir,
    /// Validity of the token, which cannot be revoked [default: 2h]
    #[arg(long, value_name = "DURATION", value_parser = parse_ttl)]
    ttl: Option<Duration>,
}

fn parse_ttl(text: &str) -> Result<Duration, String> {
    let ttl = mainstay_duration::parse(text)?;
    if (Duration::from_secs(1)..=TOKEN_TTL_MAX).contains(&ttl) {
        Ok(ttl)
    } else {
        Err(format!("must be from 1s to {}h", TOKEN_TTL_MAX.as_secs() / 3600))
    }
}

pub(crate) fn issue(data_dir: &Path, ttl: Duration) -> Result<String, Failure> {
    let authority = MemberAuthority::read(data_dir).map_err(Failure::other)?.ok_or_else(|| {
        Failure::other(format!(
            "{} is not the data directory of a server with --cluster-init or --join; start that first, or check --data-dir",
            data_dir.display()
        ))
    })?;
    Ok(Token::issue(&authority, OffsetDateTime::now_utc() + ttl).reveal())
}

impl MemberToken {
    pub(crate) fn run(self) -> Result<(), Failure> {
        println!("{}", issue(&self.directory.data_dir, self.ttl.unwrap_or(TOKEN_TTL))?);
        Ok(())
    }
}
