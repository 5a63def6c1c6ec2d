//! The names and order of kube-apiserver's admission plugins, and the set of enabled ones.

use mainstay_machinery::feature;
use mainstay_machinery::gates::Gates;
use mainstay_machinery::release::Release;

/// Declares the plugins in order, each with whether it is enabled by default.
macro_rules! plugins {
    ($($name:ident $is_on:literal,)*) => {
        /// An admission plugin.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Plugin { $($name,)* }

        /// All plugins, in order.
        const ALL: &[(Plugin, &str, bool)] =
            &[$((Plugin::$name, stringify!($name), $is_on),)*];
    };
}

plugins! {
    AlwaysAdmit false,
    NamespaceAutoProvision false,
    NamespaceLifecycle true,
    NamespaceExists false,
    LimitPodHardAntiAffinityTopology false,
    LimitRanger true,
    ServiceAccount true,
    // Off in a bare kube-apiserver, but enabled in every cluster that has nodes.
    NodeRestriction true,
    TaintNodesByCondition true,
    AlwaysPullImages false,
    ImagePolicyWebhook false,
    PodSecurity true,
    PodNodeSelector false,
    Priority true,
    DefaultTolerationSeconds true,
    PodTolerationRestriction false,
    EventRateLimit false,
    ExtendedResourceToleration false,
    DefaultStorageClass true,
    StorageObjectInUseProtection true,
    PodGroupProtection true,
    OwnerReferencesPermissionEnforcement false,
    PersistentVolumeClaimResize true,
    RuntimeClass true,
    CertificateApproval true,
    CertificateSigning true,
    ClusterTrustBundleAttest true,
    CertificateSubjectRestriction true,
    DefaultIngressClass true,
    DenyServiceExternalIPs false,
    PodTopologyLabels true,
    PodGroupWorkloadExists true,
    NodeDeclaredFeatureValidator true,
    JobValidation true,
    PodResizeValidator true,
    // It acts only with the alpha gate ConditionalAuthorization, which stays off.
    AuthorizationConditionsEnforcer false,
    MutatingAdmissionPolicy true,
    MutatingAdmissionWebhook true,
    ValidatingAdmissionPolicy true,
    ValidatingAdmissionWebhook true,
    ResourceQuota true,
    AlwaysDeny false,
}

const _: () = assert!(ALL.len() <= u64::BITS as usize, "one bit for each plugin");

/// The set of enabled plugins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Enabled(u64);

const fn default_bits() -> u64 {
    let mut bits = 0;
    let mut index = 0;
    while index < ALL.len() {
        let (plugin, _, is_on) = ALL[index];
        bits |= if is_on { bit(plugin) } else { 0 };
        index += 1;
    }
    bits
}

impl Default for Enabled {
    fn default() -> Enabled {
        Enabled(default_bits())
    }
}

impl Enabled {
    /// Applies `--enable-admission-plugins` and `--disable-admission-plugins`. Errors are worded as
    /// by kube-apiserver.
    pub fn select(enable: &[String], disable: &[String]) -> Result<Enabled, String> {
        let both = enable.iter().filter(|name| !name.is_empty() && disable.contains(name));
        let mut both: Vec<&str> = both.map(String::as_str).collect();
        let on = bits_of("enable", enable)?;
        let off = bits_of("disable", disable)?;
        if !both.is_empty() {
            both.sort_unstable();
            both.dedup();
            return Err(format!(
                "[{}] in enable-admission-plugins and disable-admission-plugins overlapped",
                both.join(" ")
            ));
        }
        Ok(Enabled((Enabled::default().0 & !off) | on))
    }

    /// These plugins, without those that the release lacks or whose feature gate is off.
    pub fn with_gates(self, gates: &Gates) -> Enabled {
        let conditions = [
            (Plugin::MutatingAdmissionPolicy, gates.has(feature!(MutatingAdmissionPolicy))),
            (Plugin::NodeDeclaredFeatureValidator, gates.has(feature!(NodeDeclaredFeatures))),
            (Plugin::PodGroupProtection, gates.has(feature!(GenericWorkload))),
            (Plugin::PodGroupWorkloadExists, gates.has(feature!(GenericWorkload))),
            (Plugin::PodResizeValidator, gates.release() >= Release::new(35)),
            (Plugin::PodTopologyLabels, gates.has(feature!(PodTopologyLabelsAdmission))),
        ];
        let absent = conditions.into_iter().filter(|(_, exists)| !exists);
        Enabled(absent.fold(self.0, |bits, (plugin, _)| bits & !bit(plugin)))
    }

    /// The enabled plugins, in order.
    pub fn in_order(self) -> impl Iterator<Item = Plugin> {
        ALL.iter().map(|(plugin, _, _)| *plugin).filter(move |plugin| self.has(*plugin))
    }

    /// Whether only default plugins are enabled.
    pub(crate) fn has_no_more_than_default(self) -> bool {
        const DEFAULT: u64 = default_bits();
        self.0 & !DEFAULT == 0
    }

    /// Whether a plugin is on.
    pub fn has(self, plugin: Plugin) -> bool {
        self.0 & bit(plugin) != 0
    }
}

const fn bit(plugin: Plugin) -> u64 {
    1 << (plugin as u32)
}

fn bits_of(verb: &str, names: &[String]) -> Result<u64, String> {
    names.iter().filter(|name| !name.is_empty()).try_fold(0, |bits, name| {
        match Plugin::named(name) {
            Some(plugin) => Ok(bits | bit(plugin)),
            None => Err(format!("{verb}-admission-plugins plugin {name:?} is unknown")),
        }
    })
}

impl Plugin {
    /// The plugin of this name.
    pub fn named(name: &str) -> Option<Plugin> {
        ALL.iter().find(|(_, own, _)| *own == name).map(|(plugin, _, _)| *plugin)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_choose_plugins() {
        let list = |text: &str| -> Vec<String> { text.split(',').map(str::to_owned).collect() };
        for (enable, disable, expected) in [
            ("", "", Ok((true, false))),
            ("AlwaysDeny", "PodSecurity", Ok((false, true))),
            ("Nope", "", Err("enable-admission-plugins plugin \"Nope\" is unknown")),
            ("", "podsecurity", Err("disable-admission-plugins plugin \"podsecurity\" is unknown")),
            (
                "PodSecurity,AlwaysDeny",
                "AlwaysDeny",
                Err(
                    "[AlwaysDeny] in enable-admission-plugins and disable-admission-plugins overlapped",
                ),
            ),
        ] {
            let enabled = Enabled::select(&list(enable), &list(disable));
            let found = enabled
                .map(|enabled| (enabled.has(Plugin::PodSecurity), enabled.has(Plugin::AlwaysDeny)));
            assert_eq!(found, expected.map_err(str::to_owned), "{enable} {disable}");
        }
    }
}
