//! `mainstayctl status`. Each server decides what in its own state is a problem; this asks all of them.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::Write as _;
use std::time::Duration;

use clap::Args;
use futures_util::future::join_all;
use mainstay_pki::node::{TRUST_PATH, Trust};
use mainstay_status::health::{Health, Member, SERVING};
use time::OffsetDateTime;

use super::Target;
use crate::api::{Api, HEALTH_PATH};
use crate::credentials::DataDir;
use crate::failure::Failure;
use crate::node::report::{self, Listed};
use crate::remote::{self, Access, Client};
use crate::report::printable;

/// How long a member may take. It waits almost a second for its own peers.
const MEMBER_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Args)]
pub(crate) struct Status {
    #[command(flatten)]
    target: Target,
}

/// A member as the first one knows it, and its own summary or why there is none.
struct Asked {
    member: Member,
    health: Result<Health, String>,
}

/// The nodes, and the keys that they should have if the server has generated them.
struct Nodes {
    all: Vec<Listed>,
    trust: Option<Trust>,
}

impl Nodes {
    fn read(data_dir: &DataDir) -> Result<Nodes, Failure> {
        let api = Api::local(data_dir.admin()?)?;
        let trust = api
            .find(TRUST_PATH)?
            .map(serde_json::from_value)
            .transpose()
            .map_err(Failure::other)?;
        Ok(Nodes { all: report::list(&api)?, trust })
    }
}

impl Status {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let target = self.target.resolve()?;
        let members = remote::run(&target.endpoints, async {
            let first = ask(&target.endpoints, &target.access, 3 * MEMBER_TIMEOUT).await.map_err(
                |reason| {
                    Failure::other(format!(
                        "{reason}. For the state of the others, run this on one of them"
                    ))
                },
            )?;
            Ok(join_all(
                first.members.iter().map(|member| ask_member(member, &first, &target.access)),
            )
            .await)
        })?;
        let data_dir = target.data_dir.filter(|path| path.join("admin.kubeconfig").exists());
        let is_serving = members.iter().any(|it| it.member.is_local && it.is_serving());
        let nodes =
            data_dir.filter(|_| is_serving).map(|data_dir| Nodes::read(&DataDir { data_dir }));
        let problems = problems(&members, nodes.as_ref());
        let mut text = table(&members) + "\n" + &overview(&members, nodes.as_ref());
        text += match (problems.is_empty(), nodes.is_none()) {
            (true, false) => "\nAll is well.\n",
            (true, true) => {
                "\nThe members are well. No nodes were checked: that needs a member's admin.kubeconfig.\n"
            }
            (false, _) => "\nProblems:\n",
        };
        problems.iter().for_each(|problem| text += &format!("  {}\n", printable(problem)));
        // The exit status counts also if nobody reads to the end.
        let _closed = std::io::stdout().write_all(text.as_bytes());
        if problems.is_empty() { Ok(()) } else { Err(Failure::other("not all is well")) }
    }
}

async fn ask(urls: &str, access: &Access, timeout: Duration) -> Result<Health, String> {
    let asking =
        async { Ok::<_, Failure>(Client::connect(urls, access).await?.get(HEALTH_PATH).await?) };
    let response = tokio::time::timeout(timeout, asking)
        .await
        .map_err(|_| format!("no response within {timeout:?}"))?;
    let (status, body) = response.map_err(|failure| failure.to_string())?;
    match serde_json::from_slice::<Health>(&body) {
        Ok(health) if !health.state.is_empty() => Ok(health),
        _ if status.is_success() => Err("it is an older version, or not Mainstay".to_owned()),
        _ => Err(format!("its /metrics responds with {status}")),
    }
}

async fn ask_member(member: &Member, first: &Health, access: &Access) -> Asked {
    let mut health = Err("it has never started".to_owned());
    if member.is_local {
        health = Ok(first.clone());
    }
    for url in &member.client_urls {
        if health.is_err() {
            let is_it =
                |own: &Health| own.members.iter().any(|one| one.is_local && one.id == member.id);
            health =
                ask(url, access, MEMBER_TIMEOUT).await.map_err(|reason| format!("{url}: {reason}"));
            health = health.and_then(|own| {
                if is_it(&own) { Ok(own) } else { Err(format!("{url} leads to another server")) }
            });
        }
    }
    Asked { member: member.clone(), health }
}

impl Asked {
    fn is_serving(&self) -> bool {
        self.health.as_ref().is_ok_and(|health| health.state == SERVING)
    }

    /// By its own account, since a member that is cut off knows no leader.
    fn role(&self) -> &str {
        let own = self.health.iter().flat_map(|health| &health.members).find(|one| one.is_local);
        &own.unwrap_or(&self.member).role
    }

    fn row(&self) -> [String; 6] {
        let health = self.health.as_ref().ok();
        let unknown = if self.member.is_connected { "unknown" } else { "unreachable" };
        let backup = health.map(|health| match &health.backups {
            None => "not scheduled".to_owned(),
            Some(backups) if backups.newest == 0 => "none yet".to_owned(),
            Some(backups) => format!("{} ago", age(health.now - backups.newest)),
        });
        [
            printable(if self.member.name.is_empty() { "-" } else { &self.member.name }),
            printable(&self.member.id),
            printable(self.role()),
            printable(health.map_or(unknown, |health| &health.state)),
            health.map_or("-".to_owned(), |health| health.raft_index.to_string()),
            backup.unwrap_or("-".to_owned()),
        ]
    }
}

fn age(seconds: i64) -> String {
    let units = [(86_400, "days"), (3600, "h"), (60, "min")];
    let (size, unit) = units.into_iter().find(|(size, _)| seconds >= 2 * size).unwrap_or((1, "s"));
    format!("{} {unit}", seconds.max(0) / size)
}

fn date(seconds: i64) -> String {
    OffsetDateTime::from_unix_timestamp(seconds)
        .map_or(seconds.to_string(), |time| time.date().to_string())
}

fn table(members: &[Asked]) -> String {
    let headings =
        ["MEMBER", "ID", "ROLE", "STATE", "RAFT INDEX", "LAST BACKUP"].map(str::to_owned);
    let rows = Vec::from_iter([headings].into_iter().chain(members.iter().map(Asked::row)));
    let width =
        |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let line = |row: &[String; 6]| {
        let cells =
            row.iter().enumerate().map(|(column, cell)| format!("{cell:0$}  ", width(column)));
        String::from_iter(cells).trim_end().to_owned() + "\n"
    };
    rows.iter().map(line).collect()
}

fn overview(members: &[Asked], nodes: Option<&Result<Nodes, Failure>>) -> String {
    let healths = || members.iter().filter_map(|it| Some((&it.member, it.health.as_ref().ok()?)));
    let voters = Vec::from_iter(members.iter().filter(|it| it.member.role != "learner"));
    // A member that cannot be asked from here counts if its peers reach it.
    let running = voters.iter().filter(|it| it.health.is_ok() || it.member.is_connected).count();
    let needed = voters.len() / 2 + 1;
    let leader =
        members.iter().find(|it| it.role() == "leader" && (it.is_serving() || it.health.is_err()));
    let has_quorum = running >= needed && members.iter().any(Asked::is_serving);
    let alarms = healths().flat_map(|(_, health)| {
        health
            .alarms
            .iter()
            .map(|alarm| format!("{} for {}", alarm.kind, health.label(&alarm.member)))
    });
    let alarms = Vec::from_iter(BTreeSet::from_iter(alarms));
    let certificates = healths().flat_map(|(member, health)| {
        health.certificates.iter().map(move |one| (one.expires, &one.file, member))
    });
    let mut lines = vec![
        ("Leader", leader.filter(|_| has_quorum).map_or("none", |it| it.member.label()).to_owned()),
        (
            "Quorum",
            format!(
                "{}: {running} of {} voting members run, and {needed} must",
                if has_quorum { "yes" } else { "no" },
                voters.len()
            ),
        ),
        ("Alarms", if alarms.is_empty() { "none".to_owned() } else { alarms.join(", ") }),
    ];
    if let Some((expires, file, member)) = certificates.min_by_key(|(expires, ..)| *expires) {
        lines.push((
            "Certificates",
            format!("the first expires on {}: {file} of {}", date(expires), member.label()),
        ));
    }
    if let Some(Ok(Nodes { all: nodes, .. })) = nodes {
        let reporting = nodes.iter().filter(|node| node.report.is_some()).count();
        let without = nodes.iter().find(|node| node.report.is_none());
        let example = without.map(|node| format!("; {} has none", node.name)).unwrap_or_default();
        lines.push(("Agents", format!("{reporting} of {} nodes have one{example}", nodes.len())));
    }
    let steps = BTreeSet::from_iter(healths().flat_map(|(_, health)| &health.next_steps));
    lines.extend(
        steps.into_iter().map(|command| ("Rotation", format!("in progress; next: {command}"))),
    );
    lines.iter().fold(String::new(), |mut text, (name, value)| {
        let _written = writeln!(text, "{:14}{}", format!("{name}:"), printable(value));
        text
    })
}

fn problems(members: &[Asked], nodes: Option<&Result<Nodes, Failure>>) -> Vec<String> {
    let mut problems = Vec::new();
    for Asked { member, health } in members {
        let own = health
            .as_ref()
            .map_or_else(|reason| vec![reason.clone()], |health| health.warnings.clone());
        problems.extend(own.iter().map(|problem| format!("member {}: {problem}", member.label())));
    }
    let now = OffsetDateTime::now_utc().unix_timestamp();
    match nodes {
        None => {}
        Some(Err(failure)) => problems.push(format!("the nodes cannot be listed: {failure}")),
        Some(Ok(Nodes { all, trust })) => {
            for node in all {
                let own = node.problems(trust.as_ref(), now);
                problems.extend(
                    own.iter().map(|problem| format!("node {}: {problem:.500}", node.name)),
                );
            }
        }
    }
    problems
}
