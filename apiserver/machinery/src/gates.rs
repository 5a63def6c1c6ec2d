//! `--feature-gates`: the features that are off by default and can be enabled. All other gates keep
//! kube-apiserver's defaults.

#[doc(hidden)]
pub use crate::compat::is_on;

/// Declares the features, each by its name.
macro_rules! gates {
    ($($(#[$doc:meta])* $name:ident,)*) => {
        /// A feature that is off by default.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Gate { $($(#[$doc])* $name,)* }

        const ALL: &[(Gate, &str)] = &[$((Gate::$name, stringify!($name)),)*];
    };
}

gates! {
    /// Requests and responses in CBOR (KEP-4222).
    CBORServingAndStorage,
    /// Projected volumes of ClusterTrustBundles (KEP-3257).
    ClusterTrustBundleProjection,
    /// Custom stop signals for containers (KEP-4960).
    ContainerStopSignals,
    /// Leader election strategies in Leases (KEP-4355).
    CoordinatedLeaderElection,
    /// Pod groups that are scheduled as a unit (KEP-4671).
    GenericWorkload,
    /// Projected volumes of pod certificates (KEP-4317).
    PodCertificateRequest,
}

const _: () = assert!(ALL.len() <= u32::BITS as usize, "one bit for each feature");

/// Which features are on, a bit for each.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Gates(u32);

fn bit(gate: Gate) -> u32 {
    1 << (gate as u32)
}

impl Gates {
    /// Parses `NAME=true` entries. Also returns the names that have no effect.
    pub fn parse(entries: &[String]) -> Result<(Gates, Vec<String>), String> {
        let (mut gates, mut unknown) = (Gates::default(), Vec::new());
        for entry in entries.iter().filter(|entry| !entry.is_empty()) {
            let parts = entry.split_once('=').map(|(name, value)| (name.trim(), value.trim()));
            let Some((name, value @ ("true" | "false"))) = parts else {
                return Err(format!("{entry:?} is not of the form NAME=true or NAME=false"));
            };
            // A gate may be prefixed with its component.
            let name = name.strip_prefix("kube:").unwrap_or(name);
            match ALL.iter().find(|(_, own)| *own == name) {
                Some((gate, _)) if value == "true" => gates.0 |= bit(*gate),
                Some((gate, _)) => gates.0 &= !bit(*gate),
                None => unknown.push(name.to_owned()),
            }
        }
        Ok((gates, unknown))
    }

    /// Whether a feature is on.
    pub fn is_on(self, gate: Gate) -> bool {
        self.0 & bit(gate) != 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn features_are_chosen() {
        let parse =
            |flag: &str| Gates::parse(&flag.split(',').map(str::to_owned).collect::<Vec<_>>());
        let both = bit(Gate::CBORServingAndStorage) | bit(Gate::GenericWorkload);
        for (flag, expected, unknown) in [
            ("", 0, 0),
            ("CBORServingAndStorage=true,GenericWorkload=true", both, 0),
            ("kube:GenericWorkload=true,GenericWorkload=false", 0, 0),
            ("WatchList=true", 0, 1),
        ] {
            let (gates, names) = parse(flag).unwrap();
            assert_eq!((gates.0, names.len()), (expected, unknown), "{flag}");
        }
        assert!(parse("GenericWorkload").is_err() && parse("GenericWorkload=yes").is_err());
    }
}
