//! Matches a host against the subject alternative names of a certificate, with Go's error texts.

use std::net::IpAddr;

use x509_parser::extensions::GeneralName;
use x509_parser::prelude::X509Certificate;

/// The DNS names and IP addresses among the subject alternative names.
pub fn alternative_names(certificate: &X509Certificate<'_>) -> (Vec<String>, Vec<IpAddr>) {
    let mut names = Vec::new();
    let mut addresses = Vec::new();
    let alternatives = certificate.subject_alternative_name().ok().flatten();
    for name in alternatives.iter().flat_map(|names| &names.value.general_names) {
        match name {
            GeneralName::DNSName(name) => names.push((*name).to_owned()),
            GeneralName::IPAddress(bytes) => addresses.extend(ip_of(bytes)),
            _ => {}
        }
    }
    (names, addresses)
}

/// Checks that `certificate` is valid for `host`, a DNS name or an IP address.
pub(super) fn verify(certificate: &X509Certificate<'_>, host: &str) -> Result<(), String> {
    let (names, addresses) = alternative_names(certificate);
    let valid = match host.parse::<IpAddr>() {
        Ok(address) if addresses.contains(&address.to_canonical()) => return Ok(()),
        Ok(_) if addresses.is_empty() => {
            return Err(format!(
                "x509: cannot validate certificate for {host} because it doesn't contain any IP SANs"
            ));
        }
        Ok(_) => addresses.iter().map(IpAddr::to_string).collect(),
        Err(_) if names.iter().any(|pattern| matches(pattern, host)) => return Ok(()),
        Err(_) => names,
    };
    if !valid.is_empty() {
        return Err(format!("x509: certificate is valid for {}, not {host}", valid.join(", ")));
    }
    let has_common_name = certificate.subject().iter_common_name().next().is_some();
    let alternatives = certificate.subject_alternative_name().ok().flatten();
    Err(if has_common_name && alternatives.is_none() {
        "x509: certificate relies on legacy Common Name field, use SANs instead".into()
    } else {
        format!("x509: certificate is not valid for any names, but wanted to match {host}")
    })
}

/// A leading `*` stands for exactly one label.
pub fn matches(pattern: &str, host: &str) -> bool {
    let host = host.strip_suffix('.').unwrap_or(host);
    match (pattern.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((label, rest))) => {
            !label.is_empty() && domain.eq_ignore_ascii_case(rest)
        }
        _ => !host.is_empty() && pattern.eq_ignore_ascii_case(host),
    }
}

fn ip_of(bytes: &[u8]) -> Option<IpAddr> {
    match <[u8; 4]>::try_from(bytes) {
        Ok(four) => Some(four.into()),
        Err(_) => Some(IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?).to_canonical()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_covers_one_label() {
        for (pattern, host, expected) in [
            ("a.test", "A.Test.", true),
            ("a.test", "b.a.test", false),
            ("*.a.test", "b.a.test", true),
            ("*.a.test", "a.test", false),
            ("*.a.test", ".a.test", false),
            ("*.a.test", "c.b.a.test", false),
            ("b*.a.test", "bc.a.test", false),
            ("", "", false),
        ] {
            assert_eq!(matches(pattern, host), expected, "{pattern} {host}");
        }
    }
}
