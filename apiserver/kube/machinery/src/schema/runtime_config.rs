//! `--runtime-config`: overrides of which API versions and resources are served.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Resource, Schema};
use crate::gates::Gates;

/// The keys that select all versions, or all of one maturity.
const WILDCARDS: [&str; 4] = ["api/all", "api/ga", "api/beta", "api/alpha"];

/// The parsed `--runtime-config` entries.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RuntimeConfig(BTreeMap<String, bool>);

impl RuntimeConfig {
    /// Parses entries such as `apps/v1=false`, `networking.k8s.io/v1beta1`,
    /// `batch/v1/cronjobs=false` and `api/beta=true`.
    pub fn parse(entries: &[String]) -> Result<RuntimeConfig, String> {
        let mut choice = BTreeMap::new();
        for entry in entries.iter().filter(|entry| !entry.is_empty()) {
            let (key, value) = entry.split_once('=').unwrap_or((entry, "true"));
            let key = key.trim();
            let is_on = match value.trim() {
                "true" | "" => true,
                "false" => false,
                _ => return Err(format!("{entry:?} must have the value true or false")),
            };
            if !WILDCARDS.contains(&key)
                && !(1..=2).contains(&key.matches('/').count())
                && key != "v1"
            {
                return Err(format!(
                    "{key:?} must be one of GROUP/VERSION, GROUP/VERSION/RESOURCE, {}",
                    WILDCARDS.join(", ")
                ));
            }
            choice.insert(without_core_prefix(key).to_owned(), is_on);
        }
        Ok(RuntimeConfig(choice))
    }

    /// Whether a resource is served. The most specific entry wins.
    fn serves(&self, row: &Resource, by_default: bool) -> bool {
        keys_of(row).iter().find_map(|key| self.0.get(key).copied()).unwrap_or(by_default)
    }

    /// The keys that name no version or resource of the schema.
    pub fn unknown_keys(&self, schema: &Schema) -> Vec<&str> {
        let is_known = |key: &String| schema.resources.iter().any(|row| keys_of(row).contains(key));
        self.0.keys().filter(|key| !is_known(key)).map(String::as_str).collect()
    }

    /// The resources of a schema, marked as served or not according to the overrides.
    pub(crate) fn resources(&self, schema: &Schema) -> Vec<Arc<Resource>> {
        schema.resources.iter().map(|row| self.row(row)).collect()
    }

    /// Like [`resources`](Self::resources), for a server with these gates.
    pub fn resources_with(&self, schema: &Schema, gates: &Gates) -> Vec<Arc<Resource>> {
        schema.resources_with(gates).iter().map(|row| self.row(row)).collect()
    }

    fn row(&self, row: &Arc<Resource>) -> Arc<Resource> {
        match self.is_served(row) {
            served if served == row.served => row.clone(),
            served => Arc::new(Resource { served, ..Resource::clone(row) }),
        }
    }

    fn is_served(&self, row: &Resource) -> bool {
        (row.served || row.on_request) && self.serves(row, row.served)
    }

    /// A copy of a schema with the overrides applied.
    pub fn apply(&self, schema: &Schema) -> Schema {
        let mut lifetimes = schema.lifetimes.clone();
        lifetimes.iter_mut().for_each(|(_, row, _)| row.served = self.is_served(row));
        Schema {
            lifetimes,
            release: schema.release,
            ..Schema::new(schema.types.clone(), self.resources(schema))
        }
    }
}

/// The keys that select a resource, the most specific first.
fn keys_of(row: &Resource) -> [String; 4] {
    let version = match row.group.as_str() {
        "" => row.version.clone(),
        group => format!("{group}/{}", row.version),
    };
    let maturity = match &row.version {
        version if version.contains("alpha") => "api/alpha",
        version if version.contains("beta") => "api/beta",
        _ => "api/ga",
    };
    let resource = format!("{version}/{}", row.plural);
    [resource, version, maturity.to_owned(), "api/all".to_owned()]
}

/// The core group's `v1` may also be written as `api/v1` or `/v1`.
fn without_core_prefix(key: &str) -> &str {
    match key.split_once('/') {
        Some(("api" | "", rest)) if rest.split('/').next() == Some("v1") => rest,
        _ => key,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::release::Release;

    fn served(flag: &str) -> Vec<String> {
        let entries: Vec<String> = flag.split(',').map(str::to_owned).collect();
        let schema = Schema::described(&Gates::of(Release::new(36)));
        let schema = RuntimeConfig::parse(&entries).unwrap().apply(&schema);
        let rows = schema.resources().iter().filter(|row| row.served);
        rows.map(|row| format!("{}/{}/{}", row.group, row.version, row.plural)).collect()
    }

    #[test]
    fn versions_are_chosen() {
        let defaults = served("");
        assert_eq!(served("networking.k8s.io/v1beta1").len(), defaults.len() + 2);
        assert_eq!(served("networking.k8s.io/v1beta1/servicecidrs=true").len(), defaults.len() + 1);
        assert_eq!(served("api/beta=true").len(), defaults.len() + 18);
        assert_eq!(served("api/all=true").len(), defaults.len() + 27);
        assert_eq!(served("scheduling.k8s.io/v1alpha2=true").len(), defaults.len() + 2);
        let without = served("batch/v1/cronjobs=false");
        assert!(!without.contains(&"batch/v1/cronjobs".to_owned()));
        assert_eq!(without.len(), defaults.len() - 1);
        assert!(served("api/all=false").is_empty());
    }

    #[test]
    fn invalid_entries_are_refused() {
        for entry in ["apps/v1=maybe", "apps", "a/b/c/d"] {
            assert!(RuntimeConfig::parse(&[entry.to_owned()]).is_err(), "{entry}");
        }
    }
}
