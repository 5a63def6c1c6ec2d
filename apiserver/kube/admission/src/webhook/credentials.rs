//! The credentials for admission webhooks: the users of the kubeconfig that a
//! `WebhookAdmissionConfiguration` names, each named after the hosts that it is for.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use mainstay_credentials::kubeconfig::Kubeconfig;
use mainstay_kube_base::webhook::ReloadedConfig;
use mainstay_machinery::object::{self, Object};

#[derive(Debug, Clone, Default)]
pub(crate) struct WebhookCredentials {
    by_host: BTreeMap<String, Arc<ReloadedConfig>>,
    /// The user of the current context, for hosts that no name matches.
    fallback: Option<String>,
}

impl WebhookCredentials {
    pub(crate) fn read(document: &Object) -> Result<WebhookCredentials, String> {
        let path = Path::new(object::text(document, "kubeConfigFile"));
        if path.as_os_str().is_empty() {
            return Ok(WebhookCredentials::default());
        }
        if !path.is_absolute() {
            return Err(format!(
                "kubeConfigFile: {}: must be an absolute file path",
                path.display()
            ));
        }
        let named = |reason: String| format!("{}: {reason}", path.display());
        let file = Kubeconfig::read(path).map_err(named)?;
        let mut by_host = BTreeMap::new();
        for (name, user) in file.users() {
            by_host.insert(name.to_owned(), ReloadedConfig::of_user(user.clone()).map_err(named)?);
        }
        let fallback = file.current_user().map(str::to_owned);
        Ok(WebhookCredentials { by_host, fallback })
    }

    /// The most specific credentials for `HOST:PORT`: its own name, then wildcards such as
    /// `*.ns.svc:8443`, then the same without the port if that is 443, then `*`.
    pub(super) fn of(&self, authority: &str) -> Option<&Arc<ReloadedConfig>> {
        let lookup = |name: &str| {
            let mut suffixes = name.match_indices('.').map(|(dot, _)| &name[dot..]);
            let exact = self.by_host.get(name);
            exact.or_else(|| suffixes.find_map(|suffix| self.by_host.get(&format!("*{suffix}"))))
        };
        lookup(authority)
            .or_else(|| lookup(authority.strip_suffix(":443")?))
            .or_else(|| self.by_host.get("*"))
            .or_else(|| self.by_host.get(self.fallback.as_ref()?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_most_specific_name_wins() {
        let names = ["a.n.svc:8443", "a.n.svc", "*.n.svc", "*.svc:443", "*"];
        let user = |name: &str| {
            let user = serde_json::from_value(serde_json::json!({"token": name})).unwrap();
            ReloadedConfig::of_user(user).unwrap()
        };
        let by_host = names.map(|name| (name.to_owned(), user(name))).into();
        let credentials = WebhookCredentials { by_host, fallback: None };
        for (authority, expected) in [
            ("a.n.svc:8443", "a.n.svc:8443"),
            ("a.n.svc:443", "*.svc:443"),
            ("b.n.svc:8443", "*"),
            ("example.com:443", "*"),
        ] {
            let found = credentials.of(authority).unwrap().current();
            assert_eq!(found.authorization, format!("Bearer {expected}"), "{authority}");
        }
    }
}
