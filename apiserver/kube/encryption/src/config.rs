//! The `--encryption-provider-config` file: an `apiserver.config.k8s.io/v1`
//! `EncryptionConfiguration`, validated as kube-apiserver does.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

use crate::cipher::Cipher;
use crate::kms::Kms;
use crate::providers::{Provider, Providers};

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct EncryptionConfiguration {
    pub api_version: String,
    pub kind: String,
    #[serde(default)]
    pub resources: Vec<ResourceConfiguration>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ResourceConfiguration {
    #[serde(default)]
    pub resources: Vec<String>,
    #[serde(default)]
    pub providers: Vec<ProviderConfiguration>,
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ProviderConfiguration {
    pub aesgcm: Option<KeysConfiguration>,
    pub aescbc: Option<KeysConfiguration>,
    pub secretbox: Option<KeysConfiguration>,
    pub identity: Option<IdentityConfiguration>,
    pub kms: Option<KmsConfiguration>,
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct IdentityConfiguration {}

#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct KeysConfiguration {
    pub keys: Vec<Key>,
}

#[derive(Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Key {
    pub name: String,
    /// Base64.
    pub secret: String,
}

impl std::fmt::Debug for Key {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Key").field("name", &self.name).finish_non_exhaustive()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct KmsConfiguration {
    pub api_version: String,
    pub name: String,
    pub cachesize: Option<i64>,
    /// `unix:///run/kms.sock`
    pub endpoint: String,
    /// A duration such as `3s`.
    pub timeout: Option<String>,
}

/// A KMS plugin's socket and timeout.
#[derive(Debug, Clone)]
pub struct Service {
    pub kms: Arc<Kms>,
    pub path: String,
    /// Defaults to three seconds.
    pub timeout: Option<String>,
}

/// The providers of all resources.
#[derive(Debug, Default)]
pub struct Plan {
    /// Keyed by resource and group, such as `secrets`, `deployments.apps`, `*.` and `*.*`.
    resources: BTreeMap<String, Arc<Providers>>,
    pub services: Vec<Service>,
}

impl Plan {
    /// The providers for a resource: its own, else its group's, else the global wildcard's.
    pub fn providers(&self, group: &str, resource: &str) -> Option<&Arc<Providers>> {
        let own = match group {
            "" => resource.to_owned(),
            group => format!("{resource}.{group}"),
        };
        let known = |name: &str| self.resources.get(name);
        known(&own).or_else(|| known(&format!("*.{group}"))).or_else(|| known("*.*"))
    }

    /// Whether this plan has providers for every resource that `other` has some for.
    pub fn covers(&self, other: &Plan) -> bool {
        other.resources.keys().all(|name| {
            let (resource, group) = name.split_once('.').unwrap_or((name, ""));
            self.providers(group, resource).is_some()
        })
    }
}

const KIND: &str = "EncryptionConfiguration";
const VERSION: &str = "apiserver.config.k8s.io/v1";
/// The earlier name of the same format, which kube-apiserver still reads.
const LEGACY: (&str, &str) = ("v1", "EncryptionConfig");

impl EncryptionConfiguration {
    /// Builds the providers.
    ///
    /// # Errors
    /// All validation errors, each with its field path.
    pub fn plan(&self) -> Result<Plan, String> {
        let errors = self.problems();
        if !errors.is_empty() {
            return Err(errors.join("; "));
        }
        let mut lists: BTreeMap<String, Vec<Provider>> = BTreeMap::new();
        let mut services = Vec::new();
        for entry in &self.resources {
            for resource in &entry.resources {
                let group = resource.split_once('.').map_or("", |(_, group)| group);
                for mask in [format!("*.{group}"), "*.*".to_owned()] {
                    if lists.contains_key(&mask) {
                        return Err(format!(
                            "resource {resource:?} is masked by earlier rule {mask:?}"
                        ));
                    }
                }
                let made = entry.providers.iter().map(|one| one.make(&mut services));
                let made: Vec<Provider> = made.collect::<Result<_, _>>()?;
                lists.entry(resource.clone()).or_default().extend(made);
            }
        }
        let made = |(name, list)| (name, Arc::new(Providers(list)));
        Ok(Plan { resources: lists.into_iter().map(made).collect(), services })
    }

    fn problems(&self) -> Vec<String> {
        let mut errors = Vec::new();
        if ![(VERSION, KIND), LEGACY].contains(&(self.api_version.as_str(), self.kind.as_str())) {
            let version = &self.api_version;
            let kind = &self.kind;
            errors.push(format!("it is a {version:?} {kind:?}, not a {VERSION:?} {KIND:?}"));
            return errors;
        }
        if self.resources.is_empty() {
            errors.push("resources: Required value: at least one resources is required".to_owned());
        }
        let mut services = Vec::new();
        for (index, entry) in self.resources.iter().enumerate() {
            let path = format!("resources[{index}]");
            check_resources(&format!("{path}.resources"), &entry.resources, &mut errors);
            let path = format!("{path}.providers");
            if entry.providers.is_empty() {
                errors.push(format!("{path}: Required value: at least one {path} is required"));
            }
            for (index, provider) in entry.providers.iter().enumerate() {
                provider.check(&format!("{path}[{index}]"), &mut services, &mut errors);
            }
        }
        errors
    }
}

fn check_resources(path: &str, resources: &[String], errors: &mut Vec<String>) {
    if resources.is_empty() {
        errors.push(format!("{path}: Required value: at least one {path} is required"));
    }
    let parts = |name: &str| match name.split_once('.') {
        Some((resource, group)) => (resource.to_owned(), group.to_owned()),
        None => (name.to_owned(), String::new()),
    };
    let all: Vec<(String, String)> = resources.iter().map(|name| parts(name)).collect();
    let pairs =
        || all.iter().enumerate().flat_map(|(at, one)| all[..at].iter().map(move |two| (one, two)));
    let is_star = |one: &(String, String)| one.0 == "*";
    let is_all = |one: &(String, String)| is_star(one) && one.1 == "*";
    if pairs().any(|(one, two)| one == two) {
        errors.push(format!(
            "{path}: Invalid value: the same resource cannot be specified multiple times"
        ));
    }
    let masks = |one: &(String, String), two: &(String, String)| {
        one != two
            && (is_all(one) || is_all(two) || one.1 == two.1 && (is_star(one) || is_star(two)))
    };
    if pairs().any(|(one, two)| masks(one, two)) {
        errors.push(format!(
            "{path}: Invalid value: using overlapping resources such as 'secrets' and '*.' in the same \
             resource list is not allowed as they will be masked"
        ));
    }
    for (index, name) in resources.iter().enumerate() {
        let (resource, group) = &all[index];
        let reason = match name.as_str() {
            _ if name.chars().any(char::is_uppercase) => {
                "resource name should not contain capital letters"
            }
            "*" => {
                "use '*.' to encrypt all the resources from core API group or *.* to encrypt all resources"
            }
            "apiserveripinfo" | "serviceipallocations" | "servicenodeportallocations" => {
                "resources which do not have REST API/s cannot be encrypted"
            }
            _ if group == "events.k8s.io" => {
                "'*.events.k8s.io' objects are stored using the 'events' API group in etcd. Use \
                 'events' instead in the config file"
            }
            _ if group == "extensions" => {
                "'extensions' group has been removed and cannot be used for encryption"
            }
            _ if group == "*" && resource != "*" => {
                "encrypting the same resource across groups is not supported"
            }
            _ => continue,
        };
        errors.push(format!("{path}[{index}]: Invalid value: {name:?}: {reason}"));
    }
}

/// A provider's field name, allowed key lengths and keys.
type Keys<'a> = (&'static str, &'static [usize], &'a Option<KeysConfiguration>);

impl ProviderConfiguration {
    fn keys(&self) -> [Keys<'_>; 3] {
        [
            ("aesgcm", &[16, 24, 32], &self.aesgcm),
            ("aescbc", &[16, 24, 32], &self.aescbc),
            ("secretbox", &[32], &self.secretbox),
        ]
    }

    fn check(&self, path: &str, services: &mut Vec<String>, errors: &mut Vec<String>) {
        let with_keys = self.keys().iter().filter(|(_, _, keys)| keys.is_some()).count();
        match with_keys + usize::from(self.identity.is_some()) + usize::from(self.kms.is_some()) {
            0 => errors.push(format!(
                "{path}: Invalid value: provider does not contain any of the expected providers: KMS, \
                 AESGCM, AESCBC, Secretbox, Identity"
            )),
            1 => {}
            _ => errors.push(format!(
                "{path}: Invalid value: more than one provider specified in a single element, should \
                 split into different list elements"
            )),
        }
        for (name, lengths, keys) in self.keys() {
            if let Some(keys) = keys {
                check_keys(&format!("{path}.{name}.keys"), &keys.keys, lengths, errors);
            }
        }
        if let Some(kms) = &self.kms {
            kms.check(&format!("{path}.kms"), services, errors);
        }
    }

    fn make(&self, services: &mut Vec<Service>) -> Result<Provider, String> {
        type Make = fn(&[u8]) -> Result<Cipher, crate::CipherError>;
        let ciphers: [(&'static str, Make, &Option<KeysConfiguration>); 3] = [
            ("k8s:enc:aesgcm:v1:", Cipher::aes_gcm, &self.aesgcm),
            ("k8s:enc:aescbc:v1:", Cipher::aes_cbc, &self.aescbc),
            ("k8s:enc:secretbox:v1:", Cipher::secretbox, &self.secretbox),
        ];
        for (prefix, make, keys) in ciphers {
            if let Some(keys) = keys {
                let key = |key: &Key| {
                    let secret = key.bytes().map_err(|error| error.to_string())?;
                    Ok((key.name.clone(), make(&secret).map_err(|error| error.0)?))
                };
                let keys = keys.keys.iter().map(key).collect::<Result<_, String>>()?;
                return Ok(Provider::Keys { prefix, keys });
            }
        }
        let Some(config) = &self.kms else { return Ok(Provider::Identity) };
        // An entry that covers several resources uses one plugin connection.
        if let Some(known) = services.iter().find(|known| known.kms.name == config.name) {
            return Ok(Provider::Kms(known.kms.clone()));
        }
        let kms = Arc::new(Kms::new(&config.name));
        services.push(Service {
            kms: kms.clone(),
            path: socket_path(&config.endpoint).to_owned(),
            timeout: config.timeout.clone(),
        });
        Ok(Provider::Kms(kms))
    }
}

/// `unix:///@name` is the abstract socket `@name`.
fn socket_path(endpoint: &str) -> &str {
    let path = endpoint.strip_prefix("unix://").unwrap_or_default();
    path.strip_prefix('/').filter(|name| name.starts_with('@')).unwrap_or(path)
}

fn check_keys(path: &str, keys: &[Key], lengths: &[usize], errors: &mut Vec<String>) {
    if keys.is_empty() {
        errors.push(format!("{path}: Required value: at least one keys is required"));
    }
    for (index, key) in keys.iter().enumerate() {
        let path = format!("{path}[{index}]");
        if key.name.is_empty() {
            errors
                .push(format!("{path}.name: Required value: name is a mandatory field for a key"));
        }
        let path = format!("{path}.secret");
        if key.secret.is_empty() {
            errors.push(format!("{path}: Required value: secret is a mandatory field for a key"));
            continue;
        }
        // Errors must not contain the secret.
        match key.bytes() {
            Err(_) => errors.push(format!(
                "{path}: Invalid value: \"REDACTED\": secrets must be base64 encoded"
            )),
            Ok(secret) if !lengths.contains(&secret.len()) => {
                let lengths: Vec<String> = lengths.iter().map(usize::to_string).collect();
                errors.push(format!(
                    "{path}: Invalid value: \"REDACTED\": secret is not of the expected length, got {}, \
                     expected one of [{}]",
                    secret.len(),
                    lengths.join(" ")
                ));
            }
            Ok(_) => {}
        }
    }
}

impl KmsConfiguration {
    fn check(&self, path: &str, services: &mut Vec<String>, errors: &mut Vec<String>) {
        let mut refuse =
            |field: &str, reason: String| errors.push(format!("{path}.{field}: {reason}"));
        let name = &self.name;
        if name.is_empty() {
            refuse("name", "Required value: name is a mandatory field for a provider".to_owned());
        } else if name.contains(':') {
            let reason = format!("invalid KMS provider name {name}, must not contain ':'");
            refuse("name", format!("Invalid value: {name:?}: {reason}"));
        } else if services.contains(name) {
            let reason = format!("duplicate KMS provider name {name}, names must be unique");
            refuse("name", format!("Invalid value: {name:?}: {reason}"));
        }
        services.push(name.clone());
        let endpoint = &self.endpoint;
        if endpoint.is_empty() {
            let reason = "endpoint is a mandatory field for a kms";
            refuse("endpoint", format!("Invalid value: \"\": {reason}"));
        } else if !endpoint.starts_with("unix://") {
            let scheme = endpoint.split_once(':').map_or("", |(scheme, _)| scheme);
            let reason =
                format!("unsupported scheme {scheme:?} for KMS provider, only unix is supported");
            refuse("endpoint", format!("Invalid value: {endpoint:?}: {reason}"));
        }
        match self.api_version.as_str() {
            "v2" if self.cachesize.is_some() => {
                refuse("cachesize", "Invalid value: cachesize is not supported in v2".to_owned());
            }
            "v2" => {}
            "" | "v1" => refuse(
                "apiVersion",
                "Invalid value: KMS v1 is deprecated and off in kube-apiserver, and not part of this \
                 server: use v2"
                    .to_owned(),
            ),
            other => refuse(
                "apiVersion",
                format!(
                    "Invalid value: {other:?}: unsupported apiVersion {other} for KMS provider, only v1 \
                     and v2 are supported"
                ),
            ),
        }
    }
}

impl Key {
    /// Decodes the secret. Like Go, ignores the line breaks that a YAML block scalar leaves in it.
    fn bytes(&self) -> Result<Vec<u8>, base64::DecodeError> {
        STANDARD.decode(self.secret.replace(['\r', '\n'], ""))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn configuration(resources: Value) -> EncryptionConfiguration {
        let document = json!({"apiVersion": VERSION, "kind": KIND, "resources": resources});
        serde_json::from_value(document).unwrap()
    }

    fn keys(secret: &str) -> Value {
        json!([{"aesgcm": {"keys": [{"name": "one", "secret": secret}]}}, {"identity": {}}])
    }

    const SECRET: &str = "AAECAwQFBgcICQoLDA0ODw==";

    #[test]
    fn the_legacy_kind_is_read_in_its_own_version() {
        let of = |api_version: &str| EncryptionConfiguration {
            api_version: api_version.to_owned(),
            kind: "EncryptionConfig".to_owned(),
            ..configuration(json!([{"resources": ["secrets"], "providers": keys(SECRET)}]))
        };
        assert!(of("v1").plan().is_ok());
        assert!(of(VERSION).plan().is_err());
    }

    #[test]
    fn resources_get_the_nearest_providers() {
        let plan = configuration(json!([
            {"resources": ["secrets"], "providers": keys(SECRET)},
            {"resources": ["configmaps", "things.example.com"], "providers": [{"identity": {}}]},
            {"resources": ["*.apps"], "providers": keys(SECRET)},
            {"resources": ["*."], "providers": keys(SECRET)},
        ]))
        .plan()
        .unwrap();
        for (group, resource, expected) in [
            ("", "secrets", Some(2)),
            ("", "configmaps", Some(1)),
            ("", "pods", Some(2)),
            ("apps", "deployments", Some(2)),
            ("example.com", "things", Some(1)),
            ("example.com", "others", None),
        ] {
            let found = plan.providers(group, resource).map(|providers| providers.0.len());
            assert_eq!(found, expected, "{resource}.{group}");
        }
    }

    #[test]
    fn errors_name_the_field() {
        let kms = |name: &str, endpoint: &str, version: &str| json!([{"kms": {"name": name, "endpoint": endpoint, "apiVersion": version}}]);
        for (resources, expected) in [
            (json!([]), "resources: Required value"),
            (json!([{"resources": ["secrets"]}]), "resources[0].providers: Required value"),
            (json!([{"resources": ["*"], "providers": keys(SECRET)}]), "use '*.' to encrypt all"),
            (
                json!([{"resources": ["secrets", "*."], "providers": keys(SECRET)}]),
                "overlapping resources",
            ),
            (
                json!([
                    {"resources": ["*.*"], "providers": keys(SECRET)},
                    {"resources": ["secrets"], "providers": keys(SECRET)},
                ]),
                "resource \"secrets\" is masked by earlier rule \"*.*\"",
            ),
            (
                json!([{"resources": ["secrets"], "providers": keys("AAEC")}]),
                "resources[0].providers[0].aesgcm.keys[0].secret: Invalid value: \"REDACTED\": secret \
                 is not of the expected length, got 3, expected one of [16 24 32]",
            ),
            (
                json!([{"resources": ["secrets"], "providers": [{"identity": {}, "aescbc": {}}]}]),
                "more than one provider",
            ),
            (
                json!([{"resources": ["secrets"], "providers": kms("a:b", "unix:///k", "v2")}]),
                "must not contain ':'",
            ),
            (
                json!([{"resources": ["secrets"], "providers": kms("a", "tcp://k", "v2")}]),
                "unsupported scheme \"tcp\"",
            ),
            (
                json!([{"resources": ["secrets"], "providers": kms("a", "unix:///k", "v1")}]),
                "use v2",
            ),
        ] {
            let error = configuration(resources.clone()).plan().expect_err("a mistake");
            assert!(error.contains(expected), "{resources}: {error}, not {expected}");
        }
    }

    #[test]
    fn debug_output_omits_secrets() {
        let formatted = format!(
            "{:?}",
            configuration(json!([
                {"resources": ["secrets"], "providers": keys(SECRET)},
            ]))
        );
        assert!(!formatted.contains(SECRET));
    }
}
