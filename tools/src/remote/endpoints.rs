//! Chooses one member from a list of endpoints.

use std::time::Duration;

use tokio::time::timeout;

use super::{Access, CallError, Client, UNAVAILABLE};
use crate::failure::Failure;
use crate::report::note;

/// How long a member may take to connect, and then to read, before the next one is tried.
const MEMBER_TIMEOUT: Duration = Duration::from_secs(5);

impl Client {
    /// Connects to the first member of a comma-separated list that has a quorum, since another may
    /// have old data. Without any, takes the first that responds.
    pub(crate) async fn connect(list: &str, access: &Access) -> Result<Client, Failure> {
        let access = access.or_variables();
        if access.cert.is_some() != access.key.is_some() {
            return Err(Failure::other(
                "a client certificate needs both --cert and --key, or ETCDCTL_CERT and ETCDCTL_KEY",
            ));
        }
        let urls: Vec<_> = list.split(',').map(str::trim).filter(|url| !url.is_empty()).collect();
        match urls[..] {
            [] => return Err(Failure::other("--endpoints has no URL")),
            [url] => return Client::connect_to_member(url, &access).await,
            _ => {}
        }
        let mut chosen = None;
        let mut problems = Vec::new();
        for url in urls {
            match timeout(MEMBER_TIMEOUT, responding(url, &access)).await {
                Ok(Ok(client)) if client.confirm_quorum().await.is_ok() => {
                    chosen = Some(client);
                    break;
                }
                Ok(Ok(client)) => {
                    problems.push(format!("{url}: it has no quorum"));
                    chosen.get_or_insert(client);
                }
                Ok(Err(failure)) => problems.push(format!("{url}: {failure}")),
                Err(_) => problems.push(format!("{url}: no response within {MEMBER_TIMEOUT:?}")),
            }
        }
        let Some(client) = chosen else {
            return Err(Failure::other(format!("no endpoint works:\n  {}", problems.join("\n  "))));
        };
        if !problems.is_empty() {
            problems.iter().for_each(note);
            note(format!("using {}", client.url()));
        }
        Ok(client)
    }

    /// Makes a linearizable read. A refusal that every member would repeat is left for the command to report.
    pub(super) async fn confirm_quorum(&self) -> Result<(), CallError> {
        match timeout(MEMBER_TIMEOUT, self.header()).await {
            Ok(Err(error)) if !error.is_permanent() => Err(error),
            Ok(_) => Ok(()),
            Err(_) => Err(CallError::Failed(format!("no response within {MEMBER_TIMEOUT:?}"))),
        }
    }
}

/// The kernel accepts connections even for a process that hangs, so this waits for a response.
async fn responding(url: &str, access: &Access) -> Result<Client, Failure> {
    let client = Client::connect_to_member(url, access).await?;
    match client.unary::<(), ()>("/etcdserverpb.Maintenance/Status", &()).await {
        Err(error @ CallError::Refused { code: UNAVAILABLE, .. }) => Err(error.into()),
        Ok(()) | Err(CallError::Refused { .. }) => Ok(client),
        Err(error) => Err(error.into()),
    }
}
