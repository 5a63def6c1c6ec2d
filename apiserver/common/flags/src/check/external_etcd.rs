//! The server without a store, and its way to etcd.

use mainstay_controllers::names::Selected;
use mainstay_kube_base::storage::{keys, prefixed};
use mainstay_machinery::schema::Schema;
use mainstay_net::client::TlsPaths;
use mainstay_net::host;

use super::{Checked, Findings, certificates, kubernetes};
use crate::ApiserverFlags;
use crate::certificates::parse_name;
use crate::config::{Apiserver, ExternalEtcd};
use crate::remote::ServersOverride;

pub(super) fn apiserver(flags: &ApiserverFlags, findings: &mut Findings) -> Checked<Apiserver> {
    let serve = &flags.serve;
    let store = &serve.store;
    let overridden = flags.etcd_servers_overrides.iter().flat_map(|one| &one.servers);
    if let Some(flag) = store.given.any_of(&["etcd-cafile", "etcd-certfile"])
        && flags.etcd_servers.iter().chain(overridden).all(|url| url.scheme_str() == Some("http"))
    {
        findings.refuse(format!(
            "--{flag} needs an https:// URL in --etcd-servers. Give one, or remove --{flag}"
        ));
    }
    let names = Vec::from_iter(host::name().and_then(|name| parse_name(&name).ok()));
    let kubernetes = kubernetes::kubernetes(serve, store.feature_gates.clone(), &names, findings)?;
    let parts = flags.etcd_servers_overrides.iter().map(|one| part(one, kubernetes.controllers));
    let etcd = ExternalEtcd {
        servers: flags.etcd_servers.clone(),
        parts: findings.take(parts.collect::<Result<_, _>>())?,
        tls: TlsPaths {
            authorities: flags.etcd_cafile.clone(),
            certificate: flags.etcd_certfile.clone(),
            key: flags.etcd_keyfile.clone(),
        },
        root: Some(prefixed::root(&serve.api.etcd_prefix)).filter(|root| root != keys::ROOT),
    };
    let mut certificates = certificates::of_server(store, None, Some((serve, &kubernetes)), &names);
    certificates
        .monitored
        .extend([&flags.etcd_cafile, &flags.etcd_certfile].into_iter().flatten().cloned());
    Some(Apiserver {
        data_dir: store.data_dir.clone(),
        cores: store.cores,
        certificates,
        kubernetes,
        etcd,
    })
}

/// Resolves an entry of `--etcd-servers-overrides` to its key prefix.
fn part(
    entry: &ServersOverride,
    controllers: Selected,
) -> Result<(String, Vec<http::Uri>), String> {
    let refuse =
        |reason| format!("--etcd-servers-overrides: {}/{} {reason}", entry.group, entry.resource);
    let mut rows = Schema::builtin().resources().iter();
    let row = rows.find(|row| row.group == entry.group && row.plural == entry.resource);
    let row = row.filter(|row| row.stored).ok_or_else(|| refuse("is not a resource"))?;
    if row.kind != "Event" && !controllers.is_empty() {
        return Err(refuse(
            "is watched by the built-in controllers; disable them with --controllers=-*",
        ));
    }
    Ok((keys::directory(&row.storage_prefix, ""), entry.servers.clone()))
}
