//! Controller names, as in kube-controller-manager, and the `--controllers` selection.

/// Declares the controllers, each with its name, the older one, and its service account.
macro_rules! controllers {
    ($($(#[$doc:meta])* $variant:ident $name:literal $alias:literal $account:literal,)*) => {
        /// A controller of this server.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub enum Controller { $($(#[$doc])* $variant,)* }

        const ALL: &[(Controller, &str, &str)] = &[$((Controller::$variant, $name, $alias),)*];

        /// The service accounts in `kube-system`, in the order of the variants. Empty for the manager's own user.
        pub(super) const ACCOUNTS: &[&str] = &[$($account,)*];
    };
}

controllers! {
    /// Empties namespaces that are being deleted.
    Namespace "namespace-controller" "namespace" "namespace-controller",
    /// Deletes objects whose owners are gone.
    GarbageCollector "garbage-collector-controller" "garbagecollector" "generic-garbage-collector",
    /// Gives each namespace its service account `default`.
    ServiceAccount "serviceaccount-controller" "serviceaccount" "service-account-controller",
    /// Publishes the root CA in each namespace.
    RootCertificate "root-ca-certificate-publisher-controller" "root-ca-cert-publisher" "root-ca-cert-publisher",
    /// Fills service account token Secrets.
    AccountToken "serviceaccount-token-controller" "serviceaccount-token" "",
    /// Gathers the rules of roles into those that aggregate them.
    RoleAggregation "clusterrole-aggregation-controller" "clusterrole-aggregation" "clusterrole-aggregation-controller",
    /// Recalculates quota usage.
    ResourceQuota "resourcequota-controller" "resourcequota" "resourcequota-controller",
    /// Approves certificates for kubelets.
    CertificateApproval "certificatesigningrequest-approving-controller" "csrapproving" "certificate-controller",
    /// Signs approved certificates.
    CertificateSigning "certificatesigningrequest-signing-controller" "csrsigning" "certificate-controller",
    /// Deletes old requests for certificates.
    CertificateCleaning "certificatesigningrequest-cleaner-controller" "csrcleaner" "certificate-controller",
    /// Deletes jobs some time after they have ended.
    FinishedJob "ttl-after-finished-controller" "ttl-after-finished" "ttl-after-finished-controller",
    /// Keeps claims while pods use them.
    ClaimProtection "persistentvolumeclaim-protection-controller" "pvc-protection" "pvc-protection-controller",
    /// Keeps volumes while claims are bound to them.
    VolumeProtection "persistentvolume-protection-controller" "pv-protection" "pv-protection-controller",
    /// Deletes bootstrap tokens that have expired.
    BootstrapToken "token-cleaner-controller" "tokencleaner" "token-cleaner",
    /// Type-checks ValidatingAdmissionPolicies.
    PolicyStatus "validatingadmissionpolicy-status-controller" "validatingadmissionpolicy-status" "validatingadmissionpolicy-status-controller",
    /// Deletes pods that wait for a node that does not exist.
    PodGarbage "pod-garbage-collector-controller" "podgc" "pod-garbage-collector",
    /// Maintains the status and finalizer of ServiceCIDRs.
    ServiceRange "service-cidr-controller" "service-cidr-controller" "service-cidrs-controller",
}

/// Controllers that kube-controller-manager has and this server does not.
const UNAVAILABLE: [(&str, &str); 35] = [
    ("endpoints-controller", "endpoint"),
    ("endpointslice-controller", "endpointslice"),
    ("endpointslice-mirroring-controller", "endpointslicemirroring"),
    ("replicationcontroller-controller", "replicationcontroller"),
    ("daemonset-controller", "daemonset"),
    ("job-controller", "job"),
    ("deployment-controller", "deployment"),
    ("replicaset-controller", "replicaset"),
    ("horizontal-pod-autoscaler-controller", "horizontalpodautoscaling"),
    ("disruption-controller", "disruption"),
    ("statefulset-controller", "statefulset"),
    ("cronjob-controller", "cronjob"),
    ("podcertificaterequest-cleaner-controller", ""),
    ("ttl-controller", "ttl"),
    ("bootstrap-signer-controller", "bootstrapsigner"),
    ("node-ipam-controller", "nodeipam"),
    ("node-lifecycle-controller", "nodelifecycle"),
    ("taint-eviction-controller", ""),
    ("device-taint-eviction-controller", ""),
    ("persistentvolume-binder-controller", "persistentvolume-binder"),
    ("persistentvolume-attach-detach-controller", "attachdetach"),
    ("persistentvolume-expander-controller", "persistentvolume-expander"),
    ("podgroup-protection-controller", ""),
    ("service-ca-certificate-publisher-controller", "service-ca-cert-publisher"),
    ("kube-apiserver-serving-clustertrustbundle-publisher-controller", ""),
    ("ephemeral-volume-controller", "ephemeral-volume"),
    ("storageversion-garbage-collector-controller", "storage-version-gc"),
    ("resourceclaim-controller", ""),
    ("resourcepoolstatusrequest-controller", ""),
    ("legacy-serviceaccount-token-cleaner-controller", "legacy-service-account-token-cleaner"),
    ("volumeattributesclass-protection-controller", ""),
    ("storage-version-migrator-controller", ""),
    ("selinux-warning-controller", ""),
    ("service-lb-controller", "service"),
    ("node-route-controller", "route"),
];

/// The controllers that run, a bit for each.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Selected(u32);

impl Selected {
    /// Parses `--controllers`: `*` enables all, `name` enables one, `-name` disables one and `-*`
    /// enables none. As in kube-controller-manager, the first mention of a controller wins.
    pub fn read(words: &[String]) -> Result<Selected, String> {
        for word in words.iter().filter(|word| !matches!(word.as_str(), "*" | "-*" | "")) {
            let name = word.strip_prefix('-').unwrap_or(word);
            if named(name).is_none() && !is_unavailable(name) {
                return Err(format!("{name:?} is not in the list of known controllers"));
            }
        }
        let has_star = words.iter().any(|word| word == "*");
        let runs = |controller: Controller| {
            let first = words.iter().find_map(|word| match word.strip_prefix('-') {
                Some(name) if named(name) == Some(controller) => Some(false),
                None if named(word) == Some(controller) => Some(true),
                _ => None,
            });
            first.unwrap_or(has_star)
        };
        let on = ALL.iter().filter(|(controller, _, _)| runs(*controller));
        Ok(Selected(on.fold(0, |bits, (controller, _, _)| bits | bit(*controller))))
    }

    pub fn has(self, controller: Controller) -> bool {
        self.0 & bit(controller) != 0
    }

    /// Those of them that meet a condition.
    pub(super) fn filter(self, keeps: impl Fn(Controller) -> bool) -> Selected {
        let kept = ALL.iter().filter(|(controller, _, _)| keeps(*controller));
        Selected(self.0 & kept.fold(0, |bits, (controller, _, _)| bits | bit(*controller)))
    }

    pub fn is_empty(self) -> bool {
        self.0 == 0
    }
}

/// The requested controllers that this server does not implement.
pub fn unavailable(words: &[String]) -> Vec<&str> {
    words.iter().map(String::as_str).filter(|word| is_unavailable(word)).collect()
}

fn bit(controller: Controller) -> u32 {
    1 << (controller as u32)
}

fn named(name: &str) -> Option<Controller> {
    let is_it = |one: &&(Controller, &str, &str)| one.1 == name || one.2 == name;
    ALL.iter().find(is_it).map(|one| one.0)
}

fn is_unavailable(name: &str) -> bool {
    !name.is_empty() && UNAVAILABLE.iter().any(|(own, alias)| *own == name || *alias == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_choose_controllers() {
        for (words, expected) in [
            ("*", Ok((true, true))),
            ("-*", Ok((false, false))),
            ("*,-namespace", Ok((false, true))),
            ("-namespace-controller,*", Ok((false, true))),
            ("namespace,-deployment", Ok((true, false))),
            ("*,bootstrapsigner,tokencleaner", Ok((true, true))),
            ("-namespace,namespace", Ok((false, false))),
            ("*,gc", Err("\"gc\" is not in the list of known controllers")),
        ] {
            let list: Vec<String> = words.split(',').map(str::to_owned).collect();
            let selected = Selected::read(&list).map(|selected| {
                (selected.has(Controller::Namespace), selected.has(Controller::GarbageCollector))
            });
            assert_eq!(selected, expected.map_err(str::to_owned), "{words}");
        }
        let list = ["*".to_owned(), "deployment".to_owned(), "-job".to_owned()];
        assert_eq!(unavailable(&list), ["deployment"]);
    }
}
