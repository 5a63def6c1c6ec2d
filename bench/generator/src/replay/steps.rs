//! The steps before and after a replay, which are not measured.

use super::kinds::Catalog;
use super::player::Replay;
use super::setup;
use super::survey::Survey;
use super::translate::Translator;
use crate::kube::cleanup::SetupClient;
use crate::load::run::Plan;
use crate::load::runtime::block_on;
use std::sync::Arc;

/// Runs unmeasured work with the kubeconfig's user.
fn with_server<T>(
    plan: &Plan,
    work: impl AsyncFnOnce(&SetupClient) -> Result<T, String>,
) -> Result<T, String> {
    let server = SetupClient::of(plan).map_err(|error| error.to_string())?;
    block_on(Box::pin(work(&server)))
}

/// Finds out which resources of the log the server has, and which may be written.
pub fn catalog(plan: &Plan, survey: &Survey, allow_writes: &[String]) -> Result<Catalog, String> {
    with_server(plan, async |server| setup::catalog(server, survey, allow_writes).await)
}

/// Creates what the replay needs. Returns the number of requests that it will send.
pub fn prepare(plan: &Plan, replay: &Arc<Replay>) -> Result<u64, String> {
    let Translator { names, catalog, impersonates, .. } = &replay.translator;
    with_server(plan, async |server| {
        if *impersonates {
            setup::grant_rights(server, names, catalog).await.map_err(|error| {
                format!(
                    "cannot act as the users of the log: {error}; use an administrator's \
                     kubeconfig, or --identity shared"
                )
            })?;
        }
        replay.prepare(server).await
    })
}

pub fn clean_up(plan: &Plan, Translator { names, impersonates, .. }: &Translator, keep_data: bool) {
    let cleaned = with_server(plan, async |server| {
        let revoked =
            if *impersonates { setup::revoke_rights(server, names).await } else { Ok(()) };
        let removed = if keep_data { Ok(()) } else { setup::remove_objects(server, names).await };
        revoked.and(removed).map_err(|error| error.to_string())
    });
    if let Err(error) = cleaned {
        let prefix = &names.prefix;
        eprintln!("mainstay-bench: objects named {prefix}* may be left on the server: {error}");
    }
}
