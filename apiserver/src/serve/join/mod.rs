//! `--cluster-init` and `--join`. This file is the side of the member that starts. [`port`] admits
//! others, [`settings`] are those in the store, and [`former`] checks restored data.

pub(super) mod advice;
pub(super) mod former;
mod names;
pub(super) mod port;
pub(super) mod settings;

use std::net::{SocketAddr, TcpListener, TcpStream, ToSocketAddrs as _};

use mainstay_engine::Store;
use mainstay_engine::cluster::{Initial, MemberChange, MemberInfo};
use mainstay_engine::driver::Opened;
use mainstay_flags::Config;
use mainstay_flags::config::{Join, Member, Server, parse_name};
use mainstay_join::admitted::Admitted;
use mainstay_join::client::Cluster;
use mainstay_join::limits::{PROBED_URLS, RETRY_INTERVAL};
use mainstay_join::protocol::{self, Admission, Candidate};
use mainstay_join::restored::Restored;
use mainstay_join::returning::check_member;
use mainstay_net::serving::{Service, Serving};
use mainstay_pki::PkiError;
use mainstay_pki::members::MemberAuthority;
use mainstay_runtime::signal::Shutdown;
use mainstay_runtime::timer;
use time::OffsetDateTime;

use super::{ServeError, ports};
use crate::limits::PEER_PROBE_TIMEOUT;
use port::JoinPort;

/// `mainstay check-join FLAGS`, by which `mainstayctl` learns of a refusal before it changes a machine.
/// It prints the address that the member would have.
pub(super) const CHECK_COMMAND: &str = "check-join";

pub(super) fn check(config: &Config) -> Result<(), ServeError> {
    let Server::Member(config) = &config.server else {
        return Err(ServeError::Flag(format!(
            "{CHECK_COMMAND} takes the flags of `mainstay serve`"
        )));
    };
    let advertised = config.kubernetes.as_ref().and_then(|it| it.listener.advertise_address);
    advertised.inspect(|address| println!("{address}"));
    let through = config.join.as_ref().and_then(|join| Some((join, join.through.as_ref()?)));
    let Some((join, address)) = through else {
        return former::check(config).map_err(ServeError::Cluster);
    };
    let candidate = candidate(config, join)?;
    let send_request =
        || check_at(&Cluster::connect(address, &join.token.read()?)?, config, join, &candidate);
    send_request().map_err(ServeError::Cluster)?.inspect(|text| eprintln!("warning: {text}"));
    Ok(())
}

/// Asks whether the candidate would be admitted, and tests the peer ports in both directions. Returns a
/// warning if it lacks settings of the others.
fn check_at(
    cluster: &Cluster<'_>,
    config: &Member,
    join: &Join,
    candidate: &Candidate,
) -> Result<Option<String>, String> {
    cluster.call::<()>(protocol::CHECK, candidate)?;
    let addresses = config.cluster.listeners.iter().filter_map(|url| url.tcp());
    let _listening: Vec<_> = addresses.map(TcpListener::bind).collect();
    let members: Vec<Vec<String>> = cluster.call_if_known(protocol::REACH, candidate)?;
    members.iter().try_for_each(|urls| check_reachable("this machine", urls))?;
    Ok(settings::lacking(&join.settings.given, cluster.call_if_known(protocol::FLAG_NAMES, &())?))
}

/// Fails unless one of a member's peer URLs accepts a connection. Blocks.
fn check_reachable(from: &str, urls: &[String]) -> Result<(), String> {
    let Some(first) =
        urls.first().filter(|_| !urls.iter().take(PROBED_URLS).any(|url| is_listening(url)))
    else {
        return Ok(());
    };
    let port = first.rsplit(':').next().unwrap_or_default();
    Err(format!(
        "{from} cannot reach {first}. Check that address, and open TCP port {port} between the members in both directions"
    ))
}

/// Describes this server. Fails if it could not listen, which is better known before it is added.
fn candidate(config: &Member, join: &Join) -> Result<Candidate, ServeError> {
    for address in config.cluster.listeners.iter().map(|url| &url.address).chain(&join.port) {
        ports::check_free(address, &mut Default::default())?;
    }
    Ok(Candidate {
        name: config.cluster.options.name.clone(),
        peer_urls: config.cluster.options.peer_urls.clone(),
        settings: join.settings.compared.clone(),
    })
}

/// Creates or joins the cluster if necessary, and issues this member's certificates. Returns how the
/// store starts and the join port, or neither if etcd's flags decide.
pub(super) fn prepare(
    config: &Member,
    opened: &Opened,
) -> Result<(Option<Initial>, Option<JoinPort>), ServeError> {
    let data_dir = config.data_dir();
    let failed = |error| ServeError::Store { data_dir: data_dir.to_owned(), error };
    let refuse = |reason| ServeError::Cluster(format!("{} {reason}", data_dir.display()));
    let was_clustered = opened.was_clustered().map_err(failed)?;
    let has_peers = was_clustered && !config.cluster.options.force_new_cluster;
    let has_data = opened.has_data().map_err(failed)?;
    if was_clustered || !has_data {
        Restored::remove(data_dir);
    }
    let Some(join) = &config.join else {
        let lacks_certificate = has_peers && config.cluster.tls.certificate.is_none();
        return if lacks_certificate && MemberAuthority::read(data_dir)?.is_some() {
            Err(refuse("needs --cluster-init or --join, as at its first start, to reach its peers"))
        } else {
            Ok((None, None))
        };
    };
    // A sole member follows its machine to a new address.
    if let Some(lost) = join.lost_address.filter(|_| has_peers && join.through.is_some()) {
        return Err(ServeError::Cluster(format!(
            "the cluster knows this member at {lost}, which is not an address of this machine. Bring that address back, or set --advertise-address"
        )));
    }
    // This comes before any port is opened, which a restored member elsewhere would take for a cluster.
    let through = join.through.as_ref().filter(|_| has_data);
    let own =
        through.map(|address| check_member(data_dir, address, join.token.read().ok().as_ref()));
    let own = own.transpose().map_err(ServeError::Cluster)?;
    let candidate = candidate(config, join)?;
    let mut initial = Initial::Alone;
    former::check(config).map_err(ServeError::Cluster)?;
    let authority = match (own, &join.through) {
        (Some(own), _) => {
            tracing::info!("this server is already a member, and continues with its data");
            own
        }
        (None, Some(address)) => {
            let admission = ask_for_admission(config, join, address, &candidate)
                .map_err(ServeError::Cluster)?;
            admission.authority.write(data_dir)?;
            initial = Initial::Join { peer_urls: admission.peer_urls };
            admission.authority
        }
        (None, None) => match MemberAuthority::read(data_dir)? {
            Some(own) => own,
            None if has_peers => {
                return Err(refuse(
                    "has peers, which would not trust a new CA. If they have joined with a token, copy \
                     etcd-pki from one of them. Otherwise start without --cluster-init",
                ));
            }
            None => MemberAuthority::create(data_dir, OffsetDateTime::now_utc())?,
        },
    };
    let address = config
        .cluster
        .options
        .peer_urls
        .iter()
        .find_map(|url| url.strip_prefix("https://")?.parse::<SocketAddr>().ok());
    let admitted =
        Admitted { name: config.cluster.options.name.clone(), address: address.map(|it| it.ip()) };
    // A server on a full disk must still start.
    if let Err(error) = admitted.write(data_dir) {
        tracing::warn!(%error, "this member's name and address cannot be recorded");
    }
    issue_certificates(config)?;
    let port = JoinPort::new(config, join, authority)?;
    Ok((Some(initial), port))
}

fn ask_for_admission(
    config: &Member,
    join: &Join,
    address: &str,
    candidate: &Candidate,
) -> Result<Admission, String> {
    let token = join.token.read()?;
    let cluster = Cluster::connect(address, &token)?;
    check_at(&cluster, config, join, candidate)?.inspect(|text| tracing::warn!("{text}"));
    let admission: Admission = cluster.call(protocol::MEMBERS, candidate)?;
    // A member's command, repeated on another machine, must not take that member's vote away.
    if let Some(url) = candidate.peer_urls.iter().find(|url| admission.has_run && is_listening(url))
    {
        return Err(format!(
            "the member {:?} is already running at {url}. Give this one its own name and address",
            candidate.name
        ));
    }
    tracing::info!(
        "joining the cluster as a learner; if this is interrupted, run the same command again"
    );
    Ok(admission)
}

fn is_listening(url: &str) -> bool {
    let mut addresses = url.trim_start_matches("https://").to_socket_addrs().into_iter().flatten();
    addresses.any(|address| TcpStream::connect_timeout(&address, PEER_PROBE_TIMEOUT).is_ok())
}

/// Issues the certificates that are missing, lack one of this member's addresses or expire soon.
pub(super) fn issue_certificates(config: &Member) -> Result<(), PkiError> {
    let urls =
        config.etcd.client_urls().into_iter().chain(config.cluster.options.peer_urls.clone());
    let host = |url: String| {
        parse_name(url.parse::<http::Uri>().ok()?.host()?.trim_matches(['[', ']'])).ok()
    };
    let names: Vec<String> = urls.filter_map(host).collect();
    let issue =
        |own: MemberAuthority| own.issue(config.data_dir(), &names, OffsetDateTime::now_utc());
    MemberAuthority::read(config.data_dir())?.map_or(Ok(()), issue)
}

/// Returns once this member votes. It asks for that itself, and only when it serves, so a member that
/// cannot start never counts towards the quorum. The leader refuses until it has caught up.
pub(super) async fn become_voter(store: &Store, serving: &Serving, shutdown: &Shutdown) {
    let id = store.member_id();
    let mut last_error = None;
    while !votes(store).await && serving.wait_for(Service::Background).await {
        match store.change_members(MemberChange::Promote { id }).await {
            Ok(_) => tracing::info!("this member has caught up, and now votes"),
            Err(error) if last_error.as_ref() == Some(&error) => {}
            Err(error) => {
                tracing::info!(reason = %error, "this member does not vote yet, and keeps requesting its promotion");
                last_error = Some(error);
            }
        }
        timer::timeout(RETRY_INTERVAL, shutdown.requested()).await;
    }
}

/// Whether this member is a voter, by what it has applied.
pub(super) async fn votes(store: &Store) -> bool {
    let is_own = |member: &MemberInfo| member.id == store.member_id() && !member.is_learner;
    store.members(false).await.is_ok_and(|members| members.iter().any(is_own))
}
