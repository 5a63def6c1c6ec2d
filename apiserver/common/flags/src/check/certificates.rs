//! Which certificates a server generates, serves and trusts.

use std::fs::File;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use mainstay_pki::{self as pki, bundle, members};

use super::Findings;
use crate::certificates::{parse_name, without_port};
use crate::config::{Certificates, EtcdApi, Kubernetes, Trust};
use crate::{ServeFlags, StoreFlags};

/// The ends of the names of the flags whose files must hold a certificate.
const OF_CERTIFICATES: [&str; 6] =
    ["ca-file", "cafile", "cert-file", "certfile", "certificate", "certificate-authority"];

/// Refuses the files that cannot be read, except those that this start generates.
pub(super) fn check_files(flags: &StoreFlags, findings: &mut Findings) {
    let generated = [flags.data_dir.join("pki"), members::directory(&flags.data_dir)];
    for (path, flag) in &flags.given.files {
        let has_certificates = OF_CERTIFICATES.iter().any(|end| flag.ends_with(end));
        let problem = match File::open(path) {
            Err(_)
                if !path.exists()
                    && generated.iter().any(|it| absolute(path).starts_with(absolute(it))) =>
            {
                findings.awaits_files = true;
                continue;
            }
            Err(error) => error.to_string(),
            Ok(_) if has_certificates && bundle::count(&content(path)) == 0 => {
                "no certificate in it; it must be a PEM file".to_owned()
            }
            Ok(_) => continue,
        };
        findings.refuse(format!("--{flag}: {}: {problem}", path.display()));
    }
}

fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}

/// Empty for a file that is yet to be generated.
fn content(path: &Path) -> Vec<u8> {
    mainstay_text::read_ascii(path).unwrap_or_default().into_bytes()
}

/// The CA files that authenticate Kubernetes users.
fn client_authorities(flags: &ServeFlags) -> Vec<PathBuf> {
    let generated =
        flags.certificates.generate_ca.then(|| pki::Files::of(&flags.store.data_dir).authority);
    generated.into_iter().chain(flags.serving.client_ca_file.clone()).collect()
}

/// Whether the certificate of a Kubernetes user could pass with the CAs in `file`, or the reverse.
pub(super) fn is_trusted_for_users(file: &Path, flags: &ServeFlags) -> bool {
    client_authorities(flags).iter().any(|other| {
        absolute(other) == absolute(file) || bundle::are_related(&content(file), &content(other))
    })
}

/// The Kubernetes API's CAs, and its serving certificate and key. `names` are those of the machine.
pub(super) fn trust(
    flags: &ServeFlags,
    advertised: Option<IpAddr>,
    names: &[String],
    findings: &mut Findings,
) -> (Trust, [PathBuf; 2]) {
    let own = &flags.certificates;
    let mut pair =
        flags.serving.tls_cert_file.clone().zip(flags.serving.tls_private_key_file.clone());
    let mut self_signed = None;
    if pair.is_some() && !own.tls_san.is_empty() {
        findings.refuse(
            "--tls-san cannot add names to --tls-cert-file. Issue that certificate with them, and \
             remove --tls-san",
        );
    }
    // As in kube-apiserver, --tls-cert-file goes first.
    if let (None, Some(directory)) = (&pair, &own.cert_dir) {
        let files = (directory.join("apiserver.crt"), directory.join("apiserver.key"));
        if !files.0.exists() && !files.1.exists() {
            self_signed = Some((directory.clone(), request(flags, advertised, names)));
        }
        pair = Some(files);
    }
    if own.generate_ca && self_signed.is_some() {
        findings.refuse(
            "--cert-dir has no apiserver.crt and apiserver.key. Put them there, or remove the flag to \
             serve the certificate in the data directory",
        );
    }
    if !own.generate_ca && pair.is_none() {
        findings.refuse("--generate-ca=false requires --tls-cert-file or --cert-dir");
    }
    let serving_certificate = pair.as_ref().map(|(certificate, _)| certificate.clone());
    let root_file = own
        .root_ca_file
        .clone()
        .or_else(|| issuing_client_authority(flags, serving_certificate.as_deref()?));
    let trust = Trust {
        generates_ca: own.generate_ca,
        self_signed,
        client_authorities: client_authorities(flags),
        generates_proxy_client: own.generate_ca
            && flags.aggregation.proxy_client_cert_file.is_none(),
        serving_certificate,
        client_authority: flags.serving.client_ca_file.clone(),
        root_file,
        signing: own.cluster_signing_cert_file.clone().zip(own.cluster_signing_key_file.clone()),
    };
    if trust.root_file.is_some() {
        findings.rehearse(|| trust.root(None));
    }
    findings.rehearse(|| trust.signer(None));
    let generated = pki::Files::of(&flags.store.data_dir);
    (trust, pair.unwrap_or((generated.server_certificate, generated.server_key)).into())
}

/// `--client-ca-file`, if it holds nothing but the CA of the serving certificate. Further CAs in that
/// file may be meant for clients only, and pods must not trust those.
fn issuing_client_authority(flags: &ServeFlags, serving_certificate: &Path) -> Option<PathBuf> {
    flags.serving.client_ca_file.clone().filter(|file| {
        let authorities = content(file);
        bundle::count(&authorities) == 1
            && bundle::is_issued_by(&content(serving_certificate), &authorities)
    })
}

/// `etcd` is `None` for a server without a store.
pub(super) fn of_server(
    flags: &StoreFlags,
    etcd: Option<&EtcdApi>,
    kubernetes: Option<(&ServeFlags, &Kubernetes)>,
    names: &[String],
) -> Certificates {
    let tls = etcd.and_then(|etcd| etcd.tls.as_ref());
    let is_needed = tls.is_some_and(|tls| tls.needs_cluster_keys)
        || kubernetes.is_some_and(|(_, checked)| checked.trust.generates_ca);
    let generated = is_needed.then(|| match kubernetes {
        None => plain_request(flags, names),
        Some((flags, Kubernetes { listener, trust, .. })) => pki::Request {
            server_url: trust.generates_ca.then(|| listener.local_url()),
            // Go clients accept the serving certificate itself when its CA is unknown.
            server_authority: trust.root_file.clone().or(trust.serving_certificate.clone()),
            ..request(flags, listener.advertise_address, names)
        },
    });
    let peers = &flags.cluster.peer_tls;
    let own_authority = tls
        .and_then(|tls| tls.own_names.as_ref())
        .map(|_| members::directory(&flags.data_dir).join("ca.crt"));
    let mut files = vec![
        &flags.tls.cert_file,
        &flags.tls.trusted_ca_file,
        &own_authority,
        &peers.peer_cert_file,
        &peers.peer_client_cert_file,
        &peers.peer_trusted_ca_file,
    ];
    let mut named = Vec::new();
    if let Some((flags, checked)) = kubernetes {
        files.extend([
            &checked.trust.serving_certificate,
            &flags.serving.client_ca_file,
            &flags.certificates.root_ca_file,
            &flags.certificates.cluster_signing_cert_file,
            &flags.kubelet.kubelet_client_certificate,
            &flags.aggregation.proxy_client_cert_file,
            &flags.authentication.front_proxy.requestheader_client_ca_file,
        ]);
        named.extend(flags.serving.tls_sni_cert_key.iter().map(|one| one.certificate.clone()));
    }
    Certificates {
        generated,
        monitored: files.into_iter().flatten().cloned().chain(named).collect(),
    }
}

fn plain_request(flags: &StoreFlags, names: &[String]) -> pki::Request {
    pki::Request {
        data_dir: flags.data_dir.clone(),
        names: names.to_vec(),
        service_address: [10, 0, 0, 1].into(),
        server_url: None,
        server_authority: None,
    }
}

/// Adds the names of the Kubernetes API.
fn request(flags: &ServeFlags, advertised: Option<IpAddr>, names: &[String]) -> pki::Request {
    let mut request = plain_request(&flags.store, names);
    let services = flags.api.service_cluster_ip_range.iter().map(|range| range.address(0));
    request.service_address = services.clone().next().unwrap_or(request.service_address);
    let addresses = services.chain([flags.serving.bind_address]).chain(advertised);
    let addresses = addresses.filter(|ip| !ip.is_unspecified()).map(|ip| ip.to_string());
    let external = flags.serving.external_hostname.iter();
    let external = external.filter_map(|name| parse_name(without_port(name)).ok());
    request.names.extend(external.chain(flags.certificates.tls_san.clone()).chain(addresses));
    request
}
