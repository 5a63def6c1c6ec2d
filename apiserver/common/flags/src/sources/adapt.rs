//! Rewrites values that etcd or kube-apiserver accept into their equivalents here.

use clap::{Arg, ArgAction};
use mainstay_admission::plugins::Enabled;
use mainstay_net::listen_url::{ListenAddress, ListenUrl, parse_url};
use mainstay_net::tls::CipherName;

use super::Role;
use super::settings::{Settings, Source, parse_bool};

/// kube-apiserver's flags for reaching etcd, which `mainstay serve` does not need.
const ETCD_CLIENT: [&str; 5] =
    ["etcd-servers", "etcd-servers-overrides", "etcd-cafile", "etcd-certfile", "etcd-keyfile"];

/// Parts of the names of Go's cipher suites that have no forward secrecy or no AEAD.
const WEAK_CIPHERS: [&str; 3] = ["TLS_RSA_WITH_", "_CBC_SHA", "_RC4_"];

/// P-521, the one key exchange group that Go has and this server lacks.
const MISSING_CURVE: &str = "25";

/// The flags that [`apply`] consumes. Those for reaching etcd let `mainstay serve` take the command
/// lines of an etcd and its kube-apiserver together.
pub(super) fn flags(role: Role) -> impl Iterator<Item = Arg> {
    let admission = ["admission-control"].into_iter().filter(move |_| role != Role::Store);
    let names = admission.chain(ETCD_CLIENT.into_iter().filter(move |_| role == Role::Serve));
    names.map(|name| Arg::new(name).long(name).hide(true).action(ArgAction::Append))
}

pub(super) fn apply(settings: &mut Settings, role: Role) -> Result<(), String> {
    tls(settings);
    for name in ["feature-gates", "runtime-config"] {
        if settings.has(name) {
            let entries: Vec<String> =
                settings.elements(name).iter().map(|one| boolean_entry(one)).collect();
            settings.replace(name, entries.join(","));
        }
    }
    // kube-apiserver's spelling of "the default".
    if settings.text("max-concurrent-streams") == Some("0") {
        settings.remove("max-concurrent-streams");
    }
    // Without a scheme, etcd's client uses TLS exactly if it has been given files for it.
    let has_files = settings.has("etcd-cafile") || settings.has("etcd-certfile");
    let with_scheme = |server: String| {
        if server.contains("://") || server.starts_with("unix") {
            server
        } else {
            format!("{}://{server}", if has_files { "https" } else { "http" })
        }
    };
    if settings.has("etcd-servers") {
        let servers: Vec<_> =
            settings.elements("etcd-servers").into_iter().map(with_scheme).collect();
        settings.replace("etcd-servers", servers.join(","));
    }
    admission_control(settings)?;
    if role == Role::Serve {
        embedded_etcd(settings)?;
    }
    Ok(())
}

fn boolean_entry(entry: &str) -> String {
    let parsed =
        entry.split_once('=').and_then(|(name, value)| Some((name, parse_bool(value.trim())?)));
    parsed.map_or_else(|| entry.to_owned(), |(name, value)| format!("{name}={value}"))
}

/// Narrows TLS settings that allow more than is supported. None is ever widened.
fn tls(settings: &mut Settings) {
    if let Some(version @ ("VersionTLS10" | "VersionTLS11")) = settings.text("tls-min-version") {
        let notice = format!("--tls-min-version={version}: the oldest version served is TLS 1.2");
        settings.notices.push(notice);
        settings.remove("tls-min-version");
    }
    narrow(settings, "cipher-suites", "cipher suites", |name| {
        name.starts_with("TLS_")
            && WEAK_CIPHERS.iter().any(|part| name.contains(part))
            && name.parse::<CipherName>().is_err()
    });
    narrow(settings, "tls-curve-preferences", "curves", |number| number == MISSING_CURVE);
    for (auto, certificate) in [("auto-tls", "cert-file"), ("peer-auto-tls", "peer-cert-file")] {
        if settings.has(certificate) && settings.text(auto) == Some("false") {
            settings.remove(auto);
        }
    }
}

/// Drops the elements of an allowlist that are not served.
fn narrow(settings: &mut Settings, flag: &str, what: &str, is_missing: fn(&str) -> bool) {
    let elements = settings.elements(flag).into_iter().map(|name| name.trim().to_owned());
    let (missing, others): (Vec<String>, Vec<String>) = elements.partition(|one| is_missing(one));
    // With nothing left, clap reports the first element. An empty list would allow everything.
    if !others.is_empty() {
        settings.replace(flag, others.join(","));
        if !missing.is_empty() {
            settings.notices.push(format!("{what} that are not served: {}", missing.join(", ")));
        }
    }
}

/// `--admission-control` names all plugins to run, instead of changes to the default set.
fn admission_control(settings: &mut Settings) -> Result<(), String> {
    if !settings.has("admission-control") {
        return Ok(());
    }
    if settings.has("enable-admission-plugins") || settings.has("disable-admission-plugins") {
        return Err(
            "admission-control and enable-admission-plugins/disable-admission-plugins flags \
                    are mutually exclusive"
                .to_owned(),
        );
    }
    let enabled = settings.elements("admission-control");
    settings.remove("admission-control");
    for plugin in Enabled::default().in_order().map(|plugin| format!("{plugin:?}")) {
        if !enabled.contains(&plugin) {
            settings.push("disable-admission-plugins", plugin, Source::Default);
        }
    }
    for plugin in enabled {
        settings.push("enable-admission-plugins", plugin, Source::Default);
    }
    Ok(())
}

/// Accepts `--etcd-servers` if it names this process, whose store is then used directly.
fn embedded_etcd(settings: &mut Settings) -> Result<(), String> {
    if let Some(prefix) = settings.text("etcd-prefix")
        && prefix.trim_matches('/') != "registry"
    {
        return Err(format!(
            "--etcd-prefix={prefix} requires an external etcd: use `mainstay apiserver`"
        ));
    }
    let servers = settings.elements("etcd-servers");
    let mut listening = settings.elements("listen-client-urls");
    if listening.is_empty() {
        listening.push("http://127.0.0.1:2379".to_owned());
    }
    let advertised = settings.elements("advertise-client-urls");
    let is_own = |server: &String| {
        let mut own = listening.iter().filter_map(|url| parse_url(url).ok());
        advertised.contains(server)
            || parse_url(server).is_ok_and(|server| own.any(|own| reaches(&server, &own)))
    };
    if !servers.is_empty() && !servers.iter().any(is_own) {
        return Err(format!(
            "--etcd-servers={} does not name this server's own store; use `mainstay apiserver` for \
             an external etcd",
            servers.join(",")
        ));
    }
    for entry in settings.elements("etcd-servers-overrides") {
        let (resource, servers) = entry.split_once('#').unwrap_or((&entry, ""));
        if !servers.split(';').any(|server| is_own(&server.to_owned())) {
            return Err(format!(
                "--etcd-servers-overrides keeps {resource} in another etcd, which requires `mainstay \
                 apiserver`. Remove the flag to keep them in this store, which will not have the \
                 objects of that etcd"
            ));
        }
    }
    for name in ETCD_CLIENT {
        if settings.has(name) {
            settings.remove(name);
            settings.notices.push(format!("--{name} has no effect: the store is in this process"));
        }
    }
    Ok(())
}

/// Whether a connection to `server` arrives at the listener `own`.
fn reaches(server: &ListenUrl, own: &ListenUrl) -> bool {
    match (&server.address, &own.address) {
        (ListenAddress::Tcp(server), ListenAddress::Tcp(own)) if own.ip().is_unspecified() => {
            server.port() == own.port() && mainstay_net::host::is_local(server.ip())
        }
        (server, own) => server == own,
    }
}
