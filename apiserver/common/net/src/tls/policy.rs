//! TLS versions, cipher suites and curves, with the names that etcd and kube-apiserver use.

use std::str::FromStr;

use rustls::crypto::{CryptoProvider, aws_lc_rs, ring};
use rustls::{CipherSuite, NamedGroup, SupportedCipherSuite, SupportedProtocolVersion};

use super::TlsError;

/// The supported versions; older ones are insecure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Version {
    Tls12,
    Tls13,
}

impl FromStr for Version {
    type Err = String;

    /// Accepts etcd's and kube-apiserver's names.
    fn from_str(text: &str) -> Result<Version, String> {
        match text {
            "TLS1.2" | "VersionTLS12" => Ok(Version::Tls12),
            "TLS1.3" | "VersionTLS13" => Ok(Version::Tls13),
            "TLS1.0" | "TLS1.1" | "VersionTLS10" | "VersionTLS11" => {
                Err("is not served any more: use TLS1.2 or TLS1.3".to_owned())
            }
            _ => Err("must be TLS1.2 or TLS1.3".to_owned()),
        }
    }
}

/// A cipher suite parsed from its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CipherName(CipherSuite);

impl FromStr for CipherName {
    type Err = String;

    fn from_str(text: &str) -> Result<CipherName, String> {
        // Go's legacy names for the ChaCha20 suites.
        let expected = match text.strip_suffix("_WITH_CHACHA20_POLY1305") {
            Some(exchange) => format!("{exchange}_WITH_CHACHA20_POLY1305_SHA256"),
            None => text.to_owned(),
        };
        let all = aws_lc_rs::ALL_CIPHER_SUITES.iter();
        let found = all.clone().find(|suite| name(suite) == expected);
        found.map(|suite| CipherName(suite.suite())).ok_or_else(|| {
            let names: Vec<String> = all.filter(|suite| is_tls12(suite)).map(name).collect();
            format!("is not served; there are {}", names.join(", "))
        })
    }
}

/// The IANA name, without the prefix that rustls gives TLS 1.3 suites.
fn name(suite: &SupportedCipherSuite) -> String {
    format!("{:?}", suite.suite()).replacen("TLS13_", "TLS_", 1)
}

fn is_tls12(suite: &SupportedCipherSuite) -> bool {
    suite.tls13().is_none()
}

/// The versions and cipher suites that may be negotiated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TlsPolicy {
    pub least: Version,
    pub most: Version,
    /// TLS 1.2 suites; empty allows all. As in Go, TLS 1.3 suites are not configurable.
    pub suites: Vec<CipherName>,
}

impl Default for TlsPolicy {
    fn default() -> TlsPolicy {
        TlsPolicy { least: Version::Tls12, most: Version::Tls13, suites: Vec::new() }
    }
}

impl TlsPolicy {
    pub fn versions(&self) -> Result<Vec<&'static SupportedProtocolVersion>, TlsError> {
        use rustls::version::{TLS12, TLS13};
        match (self.least, self.most) {
            (Version::Tls13, Version::Tls12) => Err(TlsError::NoVersion),
            (Version::Tls13, _) if !self.suites.is_empty() => Err(TlsError::CiphersOfTls13),
            (Version::Tls12, Version::Tls12) => Ok(vec![&TLS12]),
            (Version::Tls12, Version::Tls13) => Ok(vec![&TLS13, &TLS12]),
            (Version::Tls13, Version::Tls13) => Ok(vec![&TLS13]),
        }
    }

    pub(crate) fn provider(&self) -> CryptoProvider {
        let mut provider = aws_lc_rs::default_provider();
        if has_vaes_without_avx512() {
            provider.cipher_suites.iter_mut().for_each(|suite| *suite = faster(*suite));
        }
        if !self.suites.is_empty() {
            let chosen = |suite: &SupportedCipherSuite| {
                !is_tls12(suite) || self.suites.contains(&CipherName(suite.suite()))
            };
            provider.cipher_suites.retain(chosen);
        }
        provider
    }
}

/// Whether the CPU has VAES but no AVX-512, in which case AWS-LC does not use VAES.
fn has_vaes_without_avx512() -> bool {
    #[cfg(target_arch = "x86_64")]
    return is_x86_feature_detected!("vaes")
        && is_x86_feature_detected!("vpclmulqdq")
        && !is_x86_feature_detected!("avx512f");
    #[cfg(not(target_arch = "x86_64"))]
    false
}

/// `ring`'s implementation of the suite, which uses VAES on such a CPU: 7 GB/s instead of 4.
fn faster(suite: SupportedCipherSuite) -> SupportedCipherSuite {
    match suite.suite() {
        CipherSuite::TLS13_AES_128_GCM_SHA256 => ring::cipher_suite::TLS13_AES_128_GCM_SHA256,
        CipherSuite::TLS13_AES_256_GCM_SHA384 => ring::cipher_suite::TLS13_AES_256_GCM_SHA384,
        _ => suite,
    }
}

/// A key exchange group, parsed from its IANA number, which is also Go's `CurveID`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Curve(NamedGroup);

impl FromStr for Curve {
    type Err = String;

    fn from_str(text: &str) -> Result<Curve, String> {
        let mut groups = aws_lc_rs::ALL_KX_GROUPS.iter().map(|group| group.name());
        let numbers: Vec<String> =
            groups.clone().map(|group| format!("{} ({group:?})", u16::from(group))).collect();
        let found = groups.find(|group| text.trim().parse() == Ok(u16::from(*group)));
        found.map(Curve).ok_or_else(|| format!("is not served; there are {}", numbers.join(", ")))
    }
}

/// Allows only `curves` for key exchange, unless that is empty. As in Go, their order is ignored.
pub(super) fn restrict_curves(provider: &mut CryptoProvider, curves: &[Curve]) {
    if !curves.is_empty() {
        provider.kx_groups = aws_lc_rs::ALL_KX_GROUPS.to_vec();
        provider.kx_groups.retain(|group| curves.contains(&Curve(group.name())));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_have_two_names() {
        for (text, expected) in [
            ("TLS1.2", Some(Version::Tls12)),
            ("VersionTLS13", Some(Version::Tls13)),
            ("TLS1.1", None),
            ("1.2", None),
        ] {
            assert_eq!(text.parse::<Version>().ok(), expected, "{text}");
        }
    }

    #[test]
    fn suites_are_chosen_by_name() {
        let names = |suites: &[&str]| -> Vec<String> {
            let suites = suites.iter().map(|name| name.parse().expect("a name")).collect();
            let provider = TlsPolicy { suites, ..TlsPolicy::default() }.provider();
            provider.cipher_suites.iter().map(name).collect()
        };
        let newer = ["TLS_AES_256_GCM_SHA384", "TLS_AES_128_GCM_SHA256"];
        let all = names(&[]);
        assert!(all.len() > 5 && newer.iter().all(|name| all.iter().any(|found| found == name)));
        let chosen = names(&[
            "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305",
        ]);
        assert_eq!(chosen.iter().filter(|name| name.contains("ECDHE")).count(), 2, "{chosen:?}");
        assert!(newer.iter().all(|name| chosen.iter().any(|found| found == name)));
        let refused = "TLS_RSA_WITH_AES_128_CBC_SHA".parse::<CipherName>().expect_err("too old");
        assert!(refused.contains("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"), "{refused}");
    }

    #[test]
    fn faster_suites_are_the_same() {
        for suite in aws_lc_rs::ALL_CIPHER_SUITES {
            assert_eq!(faster(*suite).suite(), suite.suite());
            assert_eq!(faster(*suite).tls13().is_some(), suite.tls13().is_some());
        }
    }

    #[test]
    fn contradictions_are_refused() {
        let suite = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256".parse().expect("a name");
        for (least, most, suites, expected) in [
            (Version::Tls12, Version::Tls13, vec![suite], Some(2)),
            (Version::Tls13, Version::Tls13, vec![], Some(1)),
            (Version::Tls12, Version::Tls12, vec![suite], Some(1)),
            (Version::Tls13, Version::Tls12, vec![], None),
            (Version::Tls13, Version::Tls13, vec![suite], None),
        ] {
            let policy = TlsPolicy { least, most, suites };
            assert_eq!(
                policy.versions().ok().map(|versions| versions.len()),
                expected,
                "{policy:?}"
            );
        }
    }
}
