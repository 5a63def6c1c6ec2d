//! Calls validating webhooks concurrently.

use futures_util::future::join_all;
use mainstay_machinery::status::ApiError;
use mainstay_net::log;
use mainstay_net::log::LogLevel;

use super::call::{Refusal, ask, shown_to};
use super::hook::{Hook, Kind};
use crate::admission::extension::attributes::{Attributes, Objects, Shown};

/// Calls every matching webhook.
pub async fn run(
    hooks: &[Hook],
    request: &Attributes<'_>,
    objects: Objects<'_>,
) -> Result<(), ApiError> {
    let mut asked = Vec::new();
    for hook in hooks {
        if let Some(shown) = shown_to(hook, request, objects).await? {
            asked.push((hook, shown));
        }
    }
    let asking = asked.iter().enumerate().map(|(index, (hook, shown))| {
        // Boxed because the call's future is large.
        Box::pin(one(index, hook, request, shown))
    });
    join_all(asking).await.into_iter().collect()
}

async fn one(
    index: usize,
    hook: &Hook,
    request: &Attributes<'_>,
    shown: &Shown,
) -> Result<(), ApiError> {
    match ask(hook, Kind::Validating, request, shown).await {
        Ok(_) => Ok(()),
        Err(Refusal::Rejected(error)) => Err(error),
        Err(Refusal::Failed(why)) if hook.fails_open => {
            log::write(LogLevel::Warn, format_args!("{why}; failing open"));
            let key =
                format!("failed-open.validating.webhook.admission.k8s.io/round_0_index_{index}");
            request.notes.annotate(key, hook.name.as_str());
            Ok(())
        }
        Err(Refusal::Failed(why)) => Err(ApiError::internal_error(&why)),
    }
}
