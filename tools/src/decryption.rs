//! Decrypts stored Kubernetes objects with a server's `--encryption-provider-config`.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::path::Path;
use std::sync::Arc;

use mainstay_encryption::config::{EncryptionConfiguration, Service};
use mainstay_encryption::providers::{ENCRYPTED, Opened, Providers};
use mainstay_encryption::{compression, kms, plugin};
use mainstay_engine::Record;
use mainstay_machinery::codec::{cbor, yaml};
use mainstay_machinery::value::PROTOBUF_PREFIX;

use crate::failure::Failure;
use crate::remote::{self, Client};

/// It reads the file when the first encrypted value comes, and asks a KMS plugin once for each key.
pub(crate) struct Decryptor<'a> {
    path: Option<&'a Path>,
    loaded: OnceCell<Result<Loaded, String>>,
}

struct Loaded {
    /// Those of all resources. A value names its provider and key, so any may try.
    providers: Vec<Arc<Providers>>,
    services: Vec<Service>,
}

impl Decryptor<'_> {
    pub(crate) fn new(path: Option<&Path>) -> Decryptor<'_> {
        Decryptor { path, loaded: OnceCell::new() }
    }

    pub(crate) fn decrypt<'r>(&self, record: &'r Record) -> Result<Cow<'r, [u8]>, String> {
        if !record.value().starts_with(ENCRYPTED) {
            return Ok(record.value());
        }
        let path = self.path.ok_or("give the server's --encryption-provider-config")?;
        let invalid = |reason: &str| format!("{}: {reason}", path.display());
        let loaded = self.loaded.get_or_init(|| load(path)).as_ref().map_err(|it| invalid(it))?;
        for providers in &loaded.providers {
            let mut opened = providers.open(&record.value(), record.key());
            if let Ok(Opened::Asks(request)) = opened {
                let kms = providers.kms(&record.value()).expect("it has asked");
                let service = loaded.services.iter().find(|it| it.kms.name == kms.name);
                learn_key(service.expect("each KMS provider has one"), request)?;
                opened = providers.open(&record.value(), record.key());
            }
            if let Ok(Opened::Value { value, .. }) = opened
                && is_encoded(&value)
            {
                return Ok(value.into());
            }
        }
        Err(invalid("it has no key for this object; it may have been rotated"))
    }
}

fn load(path: &Path) -> Result<Loaded, String> {
    let text = mainstay_text::read(path).map_err(|error| error.to_string())?;
    let document = yaml::parse_untyped(text.as_bytes()).map_err(|error| error.to_string())?;
    let configuration: EncryptionConfiguration =
        mainstay_json::from_value(document).map_err(|error| error.to_string())?;
    let plan = configuration.plan()?;
    let names = configuration.resources.iter().flat_map(|rule| &rule.resources);
    let providers = names.filter_map(|name| {
        let (resource, group) = name.split_once('.').unwrap_or((name, ""));
        plan.providers(group, resource).cloned()
    });
    Ok(Loaded { providers: providers.collect(), services: plan.services })
}

/// Has the plugin decrypt the key of a value.
fn learn_key(service: &Service, request: kms::DecryptRequest) -> Result<(), String> {
    let message =
        plugin::DecryptRequest::new(&request, format!("mainstayctl-{}", std::process::id()));
    let call = async {
        let client = Client::connect_to_socket(&service.path).await?;
        Ok::<_, Failure>(client.unary(&format!("{}/Decrypt", plugin::SERVICE), &message).await?)
    };
    let response: plugin::DecryptResponse = remote::block_on(call).flatten().map_err(|error| {
        format!(
            "the KMS plugin {:?} at {} did not decrypt its key: {error}. Run this command where the \
             plugin runs, as a user who may use its socket",
            service.kms.name, service.path
        )
    })?;
    service.kms.learn(request, &response.plaintext).map_err(|error| error.to_string())
}

/// Whether a decrypted value looks like an object. `aescbc` does not always notice a wrong key.
fn is_encoded(value: &[u8]) -> bool {
    [&b"{\""[..], PROTOBUF_PREFIX, &cbor::PREFIX, compression::PREFIX]
        .iter()
        .any(|prefix| value.starts_with(prefix))
}
