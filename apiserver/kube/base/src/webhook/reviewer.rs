//! The client for TokenReview and SubjectAccessReview webhooks.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use mainstay_credentials::kubeconfig::Kubeconfig;
use mainstay_json::Value;
use mainstay_net::client::{Bounds, Client, Failure, Route};
use mainstay_runtime::timer;

use super::{ReloadedConfig, call, response};
use crate::limits::WEBHOOK_REDIRECTS;

/// The attempts and the initial backoff, as in kube-apiserver.
const TRIES: usize = 5;
const FIRST_DELAY: Duration = Duration::from_millis(500);
const DELAY_GROWTH: f64 = 1.5;
/// Far above any real response, which is at most a list of groups.
const RESPONSE_BYTES: usize = 1 << 20;
/// Bytes of an error response that are quoted.
const EXCERPT_BYTES: usize = 200;

/// A review webhook.
#[derive(Debug, Clone)]
pub struct Reviewer {
    config: Arc<ReloadedConfig>,
    timeout: Duration,
    first_delay: Duration,
    /// The last call failed. Only transitions are logged.
    is_failing: Arc<AtomicBool>,
}

/// Why a call failed, and whether a retry may help.
pub struct ReviewError {
    pub reason: String,
    pub is_timeout: bool,
    is_transient: bool,
}

impl Reviewer {
    /// The server of a kubeconfig's current context.
    pub fn of_kubeconfig(path: &Path, timeout: Duration) -> Result<Reviewer, String> {
        let context = Kubeconfig::read(path)?.webhook_context()?;
        let config = ReloadedConfig::new(Box::new(move |files| context.endpoint(files)))?;
        Ok(Reviewer::with_config(config, timeout))
    }

    fn with_config(config: Arc<ReloadedConfig>, timeout: Duration) -> Reviewer {
        Reviewer { config, timeout, first_delay: FIRST_DELAY, is_failing: Arc::default() }
    }

    /// Sets the initial backoff.
    pub fn with_first_delay(self, first_delay: Duration) -> Reviewer {
        Reviewer { first_delay, ..self }
    }

    /// Sends a review and returns it with its status.
    pub async fn review(&self, client: &Client, review: &Value) -> Result<Value, String> {
        self.call(client, review).await.map_err(|error| error.reason)
    }

    pub async fn call(&self, client: &Client, review: &Value) -> Result<Value, ReviewError> {
        let response = self.review_with_retries(client, review).await;
        let was_failing = self.is_failing.swap(response.is_err(), Ordering::Relaxed);
        match &response {
            Err(ReviewError { reason, .. }) if !was_failing => {
                tracing::error!("a webhook does not respond: {reason}");
            }
            Ok(_) if was_failing => {
                tracing::info!("{} responds again", self.config.current().url);
            }
            _ => {}
        }
        response
    }

    async fn review_with_retries(
        &self,
        client: &Client,
        review: &Value,
    ) -> Result<Value, ReviewError> {
        let body = Bytes::from(review.to_string());
        let mut delay = self.first_delay;
        for attempt in 1.. {
            match self.try_once(client, &body).await {
                Ok(response) => return Ok(response),
                Err(error) if !error.is_transient || attempt == TRIES => return Err(error),
                Err(_) => {
                    timer::sleep(delay).await;
                    delay = delay.mul_f64(DELAY_GROWTH);
                }
            }
        }
        unreachable!("the last attempt returns")
    }

    async fn try_once(&self, client: &Client, body: &Bytes) -> Result<Value, ReviewError> {
        let response = self.post(client, body).await?;
        serde_json::from_slice(&response).map_err(|error| ReviewError {
            reason: format!("{} returned no JSON: {error}", self.config.current().url),
            is_timeout: false,
            is_transient: false,
        })
    }

    /// Sends a body once and ignores the response's content.
    pub async fn send(&self, client: &Client, body: &Bytes) -> Result<(), String> {
        self.post(client, body).await.map(|_| ()).map_err(|error| error.reason)
    }

    async fn post(&self, client: &Client, body: &Bytes) -> Result<Bytes, ReviewError> {
        let permanent =
            |reason: String| ReviewError { reason, is_timeout: false, is_transient: false };
        let config = self.config.current();
        let request =
            call::request(&config.url, &config.authorization, body.clone()).map_err(permanent)?;
        let bounds = Bounds {
            timeout: self.timeout,
            answer_bytes: RESPONSE_BYTES,
            redirects: WEBHOOK_REDIRECTS,
        };
        let route = Route { address: None, tls: config.tls };
        let response = client.fetch_with_retries(request, &route, bounds).await;
        let response = response.map_err(|error| ReviewError {
            is_timeout: matches!(error.failure, Failure::Deadline),
            is_transient: matches!(error.failure, Failure::Closed | Failure::Broken(_)),
            reason: error.to_string(),
        })?;
        let code = response.status();
        if !response::is_success(code) {
            let body = &response.body()[..response.body().len().min(EXCERPT_BYTES)];
            return Err(ReviewError {
                reason: format!(
                    "{} returned {code}: {}",
                    config.url,
                    String::from_utf8_lossy(body)
                ),
                is_timeout: code == http::StatusCode::GATEWAY_TIMEOUT,
                is_transient: response::is_transient(&response),
            });
        }
        Ok(response.into_body())
    }
}
