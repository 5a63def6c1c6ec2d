//! etcd's check that a member connects from an address that its certificate names.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use futures_util::stream::{FuturesUnordered, StreamExt as _};
use mainstay_runtime::net::{look_up, look_up_name};
use mainstay_runtime::peer::LocalFuture;
use mainstay_runtime::thread::Pool;
use rustls::pki_types::CertificateDer;
use x509_parser::prelude::{FromDer, X509Certificate};

use super::reverse_names;
use crate::tls::alternative_names;

/// Accepts a verified certificate that has no names, or has `address`, or has a DNS name that
/// resolves to it or matches any of its reverse DNS names.
pub(super) async fn check(
    certificate: &CertificateDer<'_>,
    address: IpAddr,
    pool: &Arc<Pool>,
) -> io::Result<()> {
    let (_, parsed) = X509Certificate::from_der(certificate).map_err(io::Error::other)?;
    let (names, addresses) = alternative_names(&parsed);
    if addresses.contains(&address) || (names.is_empty() && addresses.is_empty()) {
        return Ok(());
    }
    if !names.is_empty() && is_named(address, &names, pool).await {
        return Ok(());
    }
    let valid: Vec<String> = addresses.iter().map(IpAddr::to_string).chain(names).collect();
    let message = format!(
        "its certificate is valid for {}, not {address}; behind NAT or a proxy, set \
         --peer-skip-client-san-verification",
        valid.join(", ")
    );
    Err(io::Error::new(io::ErrorKind::PermissionDenied, message))
}

/// The lookups run concurrently, so that a name without a DNS server does not hold up the others.
async fn is_named(address: IpAddr, names: &[String], pool: &Arc<Pool>) -> bool {
    let lookups = FuturesUnordered::<LocalFuture<'_, bool>>::new();
    for name in names.iter().filter(|name| !name.starts_with("*.")) {
        lookups.push(Box::pin(async move {
            let found = look_up(name, 0).await.unwrap_or_default();
            found.iter().any(|one| one.ip().to_canonical() == address)
        }));
    }
    // The system resolver may have other sources than the hosts file and DNS.
    lookups.push(Box::pin(async move {
        let reverse = look_up_name(address).await;
        reverse.is_some_and(|reverse| names.iter().any(|name| matches(name, &reverse)))
    }));
    // A job is skipped once this check has ended or timed out, which bounds those that are left to do.
    let patterns = Arc::<[String]>::from(names);
    let wanted = Arc::downgrade(&patterns);
    lookups.push(Box::pin(pool.run(move || {
        wanted.upgrade().is_some_and(|names| {
            reverse_names::any(address, |reverse| names.iter().any(|name| matches(name, reverse)))
        })
    })));
    lookups.any(std::future::ready).await
}

/// As in etcd, and unlike for a server's name, a wildcard stands for any number of labels.
fn matches(pattern: &str, name: &str) -> bool {
    let pattern = pattern.to_ascii_lowercase();
    let name = name.to_ascii_lowercase();
    let name = name.strip_suffix('.').unwrap_or(&name);
    match pattern.strip_prefix('*').filter(|suffix| suffix.starts_with('.')) {
        Some(suffix) => name.ends_with(suffix),
        None => name == pattern,
    }
}

#[cfg(test)]
mod tests {
    use mainstay_runtime::context::Context;
    use mainstay_runtime::io_backend::{IoBackend, IoOptions, IoRequest, select};
    use mainstay_runtime::run_standalone;

    use super::*;

    #[test]
    fn a_wildcard_covers_a_domain() {
        for (pattern, name, expected) in [
            ("*.etcd.svc", "one.etcd.svc.", true),
            ("*.svc", "one.Etcd.svc", true),
            ("*.etcd.svc", "etcd.svc", false),
            ("*.etcd.svc", "one.myetcd.svc", false),
            ("One.svc", "one.svc.", true),
            ("one.svc", "a.one.svc", false),
        ] {
            assert_eq!(matches(pattern, name), expected, "{pattern} {name}");
        }
    }

    #[test]
    fn a_certificate_with_names_must_name_the_address() {
        // This runs under Valgrind too, which stops all threads while one waits in io_uring.
        let without_io_uring = || {
            Context::default().enter();
            let backend = IoRequest::Only(IoBackend::Threads);
            select(IoOptions { backend, ..IoOptions::default() }).unwrap();
            check_names_of_loopback();
        };
        std::thread::spawn(without_io_uring).join().unwrap();
    }

    fn check_names_of_loopback() {
        let accepts = |names: &[&str]| {
            let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
            let certificate = rcgen::generate_simple_self_signed(names).unwrap().cert.der().clone();
            let test = move || async move {
                check(&certificate, [127, 0, 0, 1].into(), &Pool::new("dns", 1)).await
            };
            run_standalone(test).unwrap().is_ok()
        };
        assert!(accepts(&[]) && accepts(&["127.0.0.2", "127.0.0.1"]));
        assert!(accepts(&["127.0.0.2", "localhost"]));
        assert!(!accepts(&["127.0.0.2"]) && !accepts(&["127.0.0.2", "*.peers.invalid"]));
        let reverse = run_standalone(|| look_up_name([127, 0, 0, 1].into())).unwrap();
        assert!(reverse.is_some(), "the hosts file names the loopback address");
    }
}
