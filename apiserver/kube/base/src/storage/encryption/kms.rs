//! A KMS v2 client: gRPC over a Unix socket.

use std::path::PathBuf;
use std::time::Duration;

use mainstay_duration as duration;
use mainstay_encryption::CipherError;
use mainstay_encryption::config::Service;
use mainstay_encryption::envelope::check_key_id;
use mainstay_encryption::kms::{DecryptRequest as Question, Encrypted};
use mainstay_encryption::plugin::{
    DecryptRequest, DecryptResponse, EncryptRequest, EncryptResponse, SERVICE, StatusResponse,
};
use mainstay_runtime::timer;
use mainstay_runtime::timing::{self, Stage};
use prost::Message;

use crate::random::Random;

const TIMEOUT: Duration = Duration::from_secs(3);

async fn call<A: Message + Default>(
    service: &Service,
    method: &'static str,
    request: &impl Message,
) -> Result<A, CipherError> {
    let _stage = timing::enter(Stage::Kms);
    let path = PathBuf::from(&service.path);
    let timeout = service.timeout.as_deref().and_then(|text| duration::parse(text).ok());
    let timeout = timeout.filter(|timeout| !timeout.is_zero()).unwrap_or(TIMEOUT);
    let method = format!("{SERVICE}/{method}");
    let response = crate::plugin::call(&path, &method, request, timeout).await;
    response.map_err(|reason| CipherError(format!("KMS provider {}: {reason}", service.kms.name)))
}

/// Has the plugin decrypt a value's data encryption key.
pub(super) async fn learn(
    service: &Service,
    query: Question,
    random: &Random,
) -> Result<(), CipherError> {
    let request = DecryptRequest::new(&query, random.uuid());
    let response: DecryptResponse = call(service, "Decrypt", &request)
        .await
        .map_err(|error| CipherError(format!("failed to decrypt DEK, error: {error}")))?;
    service.kms.learn(query, &response.plaintext)
}

/// A plugin's health. Probes it unless a recent result is cached.
pub(super) async fn health(service: &Service, random: &Random) -> Result<(), CipherError> {
    let timeout_ms = 2 * TIMEOUT.as_millis() as u64;
    match service.kms.health(timer::monotonic_ms(), timeout_ms) {
        Some(known) => known,
        None => probe(service, random).await,
    }
}

/// Probes a plugin, and has it encrypt a new seed if its key ID has changed.
pub(super) async fn probe(service: &Service, random: &Random) -> Result<(), CipherError> {
    let name = &service.kms.name;
    let result = match call(service, "Status", &()).await {
        Ok(status) => apply_status(service, status, random).await.map_err(|error| {
            CipherError(format!("kmsv2 Provider {name} is not healthy, error: {error}"))
        }),
        Err(CipherError(error)) => {
            // If the plugin has responded, its socket is not the problem.
            let error = &error[error.find("rpc error: ").unwrap_or(0)..];
            Err(CipherError(format!(
                "failed to perform status section of the healthz check for KMS Provider {name}, error: {error}"
            )))
        }
    };
    service.kms.found(&result, timer::monotonic_ms());
    result
}

async fn apply_status(
    service: &Service,
    status: StatusResponse,
    random: &Random,
) -> Result<(), CipherError> {
    if status.healthz != "ok" {
        let reason = format!("got unexpected healthz status: {}", status.healthz);
        return Err(CipherError(reason));
    }
    if !matches!(status.version.as_str(), "v2" | "v2beta1") {
        let reason = format!("expected KMSv2 API version v2, got {}", status.version);
        return Err(CipherError(reason));
    }
    check_key_id(&status.key_id).map_err(CipherError)?;
    let fill_random = |bytes: &mut [u8]| random.fill(bytes);
    let Some(seed) = service.kms.confirm(&status.key_id, timer::monotonic_ms(), &fill_random)
    else {
        return Ok(());
    };
    let request = EncryptRequest { plaintext: seed.clone(), uid: random.uuid() };
    let response: EncryptResponse = call(service, "Encrypt", &request).await?;
    if response.key_id != status.key_id {
        return Err(CipherError("the key changed while a seed was encrypted".to_owned()));
    }
    let EncryptResponse { ciphertext, key_id, annotations } = response;
    let encrypted = Encrypted { ciphertext, key_id, annotations };
    service.kms.renew(&seed, encrypted, timer::monotonic_ms())?;
    super::keys_have_changed();
    Ok(())
}
