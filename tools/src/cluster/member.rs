//! `mainstayctl member`: the changes of membership that the runbooks need.

use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use mainstay_proto::cluster::{
    self as proto, MemberAddRequest, MemberAddResponse, MemberPromoteRequest, MemberRemoveRequest,
};
use mainstay_proto::maintenance::{AlarmAction, AlarmRequest, AlarmResponse};
use prost::Message;

use super::Target;
use crate::failure::Failure;
use crate::remote::{self, CallError, Client};
use crate::report::printable;

/// How long a change is repeated while the cluster is not ready for it. Its members must have been connected
/// for five seconds, and a learner must have caught up.
const PATIENCE: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
const NOT_YET: [&str; 2] = ["unhealthy cluster", "in sync with leader"];

#[derive(Subcommand)]
pub(crate) enum Member {
    /// Remove a member for good, and clear its alarms
    Remove(Named),
    /// Announce a new member of a cluster that uses etcd's flags. With tokens, a member adds itself
    Add {
        /// Its --initial-advertise-peer-urls
        #[arg(value_name = "PEER_URLS", value_delimiter = ',', required = true)]
        peer_urls: Vec<String>,
        /// Add it without a vote, until `mainstayctl member promote`
        #[arg(long)]
        learner: bool,
        #[command(flatten)]
        target: Target,
    },
    /// Give a learner a vote, once it has caught up
    Promote(Named),
}

#[derive(Args)]
pub(crate) struct Named {
    /// Its name or its ID, as `mainstayctl status` shows them
    member: String,
    #[command(flatten)]
    target: Target,
}

impl Member {
    pub(crate) fn run(self) -> Result<(), Failure> {
        match self {
            Member::Remove(Named { member, target }) => {
                with_client(target, async |client| remove(client, &member).await)
            }
            Member::Add { peer_urls, learner, target } => with_client(target, async |client| {
                let request = MemberAddRequest { peer_urls, is_learner: learner };
                let added: MemberAddResponse = change(client, "MemberAdd", &request).await?;
                let id = added.member.unwrap_or_default().id;
                println!(
                    "Added the member {id:x}. Start it with --initial-cluster-state=existing."
                );
                Ok(())
            }),
            Member::Promote(Named { member, target }) => with_client(target, async |client| {
                let id = find(&client.members().await?, &member)?.id;
                change::<_, ()>(client, "MemberPromote", &MemberPromoteRequest { id }).await?;
                println!("The member {id:x} votes.");
                Ok(())
            }),
        }
    }
}

fn with_client(
    target: Target,
    work: impl AsyncFnOnce(&Client) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let target = target.resolve()?;
    remote::run(&target.endpoints, async {
        work(&Client::connect(&target.endpoints, &target.access).await?).await
    })
}

async fn remove(client: &Client, name: &str) -> Result<(), Failure> {
    let members = client.members().await?;
    let member = find(&members, name)?;
    let id = member.id;
    // It would stop before it responds.
    if client.header().await.is_ok_and(|header| header.member_id == id) && members.len() > 1 {
        return Err(Failure::other(
            "this is the member to remove. Run the command on one that stays",
        ));
    }
    change::<_, ()>(client, "MemberRemove", &MemberRemoveRequest { id }).await?;
    println!(
        "Removed the member {} ({id:x}). It has the cluster's keys, so erase its disk before you give it away.",
        printable(&member.name)
    );
    let alarm = async |request| {
        client.unary::<_, AlarmResponse>("/etcdserverpb.Maintenance/Alarm", &request).await
    };
    for own in alarm(AlarmRequest::default())
        .await?
        .alarms
        .into_iter()
        .filter(|alarm| alarm.member_id == id)
    {
        alarm(AlarmRequest {
            action: AlarmAction::Deactivate.into(),
            member_id: id,
            alarm: own.alarm,
        })
        .await?;
    }
    Ok(())
}

fn find<'a>(members: &'a [proto::Member], name: &str) -> Result<&'a proto::Member, Failure> {
    let is_named = |member: &&proto::Member| {
        (!name.is_empty() && member.name == name) || u64::from_str_radix(name, 16) == Ok(member.id)
    };
    let all = Vec::from_iter(
        members.iter().map(|member| format!("{} ({:x})", printable(&member.name), member.id)),
    );
    match Vec::from_iter(members.iter().filter(is_named))[..] {
        [member] => Ok(member),
        [] => Err(Failure::other(format!(
            "there is no member {name:?}. The members are: {}",
            all.join(", ")
        ))),
        _ => Err(Failure::other(format!(
            "several members are named {name:?}, so give an ID: {}",
            all.join(", ")
        ))),
    }
}

async fn change<Q: Message, A: Message + Default>(
    client: &Client,
    method: &str,
    request: &Q,
) -> Result<A, Failure> {
    let started = Instant::now();
    loop {
        match client.unary(&format!("/etcdserverpb.Cluster/{method}"), request).await {
            Err(CallError::Refused { message, .. })
                if NOT_YET.iter().any(|text| message.contains(text)) =>
            {
                if started.elapsed() > PATIENCE {
                    return Err(Failure::other(format!(
                        "{message}. The change would risk the quorum; `mainstayctl status` shows the members"
                    )));
                }
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            result => return Ok(result?),
        }
    }
}
