//! Reads the structured authentication configuration.

use std::sync::Arc;

use futures_util::future::try_join_all;
use mainstay_credentials::configuration::authentication::{self, Configuration};
use mainstay_kube_base::config_file::file_reload::{self, Refusal};
use mainstay_kube_base::config_file::reload_metrics::Subject;
use mainstay_kube_base::config_file::{self, Shape};
use mainstay_kube_base::egress::{Egress, IssuerSelections, Selection};
use mainstay_runtime::signal::Shutdown;

use super::Authentication;
use super::oidc::Provider;
use super::settings::Anonymous;

/// Reads an `AuthenticationConfiguration`. `issuers` are those of service accounts. Each issuer of the
/// file may have an `egressSelectorType` that `egress` has.
pub fn read(
    content: &[u8],
    issuers: &[String],
    egress: &Egress,
) -> Result<(Configuration, IssuerSelections), String> {
    const FIELD: &str = "egressSelectorType";
    let mut document = config_file::parse(content, Shape::Any)?;
    let mut selections = IssuerSelections::new();
    for index in 0..document["jwt"].as_array().map_or(0, |entries| entries.len()) {
        let issuer = &document["jwt"][index]["issuer"];
        let Some(name) = issuer[FIELD].as_str().filter(|name| !name.is_empty()) else { continue };
        let invalid = |reason: &str| format!("jwt[{index}].issuer.{FIELD}: {name:?} {reason}");
        let selection = match name {
            "cluster" => Selection::Cluster,
            "controlplane" => Selection::ControlPlane,
            _ => return Err(invalid("is neither controlplane nor cluster")),
        };
        if !egress.has(selection) {
            return Err(invalid("is not a selection of --egress-selector-config-file"));
        }
        selections.insert(issuer["url"].as_str().unwrap_or_default().to_owned(), selection);
        // The reader of the rest refuses it, because an `Authenticator` has no place for it.
        document["jwt"][index]["issuer"][FIELD] = "".into();
    }
    Ok((authentication::read(&document, issuers)?, selections))
}

/// Reloads the JWT authenticators when the file changes. Anonymous access is fixed at startup, so a
/// file that asks for another is refused.
pub async fn reload(
    authentication: &Authentication,
    egress: &Egress,
    shutdown: &Shutdown,
    logs_changes: bool,
) {
    let settings = &authentication.settings;
    let Some(path) = &settings.configuration else { return };
    let apply = async |content: &[u8]| {
        let (read, selections) =
            read(content, settings.issuer.names(), egress).map_err(Refusal::Invalid)?;
        check_anonymous(&read, &settings.anonymous).map_err(Refusal::Invalid)?;
        let authenticators: Vec<_> = read.authenticators.into_iter().map(Arc::new).collect();
        let providers = authentication.providers_of(&authenticators, &selections);
        // A mistyped URL or CA must not lock users out. The outage of an unchanged issuer blocks nothing.
        let current = authentication.providers.borrow().clone();
        let changed = providers.iter().filter(|new| !current.iter().any(|old| old.is_like(new)));
        try_join_all(changed.map(Provider::discover)).await.map_err(Refusal::Unavailable)?;
        authentication.install(providers);
        Ok(())
    };
    file_reload::follow(path, Some(Subject::Authentication), shutdown, logs_changes, apply).await;
}

fn check_anonymous(read: &Configuration, current: &Anonymous) -> Result<(), String> {
    let Some((enabled, paths)) = &read.anonymous else { return Ok(()) };
    if *current == (Anonymous { enabled: *enabled, paths: paths.iter().cloned().collect() }) {
        Ok(())
    } else {
        Err("anonymous: it changes only with a restart of the server".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reload_cannot_change_anonymous_access() {
        let current = Anonymous { enabled: true, paths: ["/livez".to_owned()].into() };
        for (anonymous, is_allowed) in [
            (None, true),
            (Some((true, vec!["/livez".to_owned()])), true),
            (Some((true, Vec::new())), false),
            (Some((false, Vec::new())), false),
        ] {
            let read = Configuration { anonymous, ..Configuration::default() };
            assert_eq!(check_anonymous(&read, &current).is_ok(), is_allowed, "{read:?}");
        }
    }
}
