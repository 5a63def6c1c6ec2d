//! The ConfigMap that says since when the use of Secret-based tokens is recorded. Without it,
//! kube-controller-manager never cleans up unused ones.

use mainstay_json::json;
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::write_context::server_context;
use mainstay_machinery::clock::parse_time;
use mainstay_machinery::object;
use mainstay_machinery::status::ApiError;

const NAMESPACE: &str = "kube-system";
const NAME: &str = "kube-apiserver-legacy-service-account-token-tracking";

/// Writes today's date, unless the ConfigMap has a valid one.
pub(super) async fn ensure(client: &dyn Client) -> Result<(), ApiError> {
    let Some(entry) = client.catalog().entry("", "v1", "configmaps") else { return Ok(()) };
    let target = Target {
        entry: entry.clone(),
        namespace: NAMESPACE.into(),
        name: NAME.into(),
        subresource: "".into(),
    };
    let context = server_context();
    let now = context.now.seconds();
    let today = now.split('T').next().unwrap_or_default();
    let Some((mut stored, _)) = client.find(&target).await? else {
        let object = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": NAME, "namespace": NAMESPACE}, "data": {"since": today},
        });
        return client.ensure("", "configmaps", NAMESPACE, NAME, object).await;
    };
    let since = object::text_at(&stored, &["data", "since"]);
    if parse_time(&format!("{since}T00:00:00Z")).is_some() {
        return Ok(());
    }
    object::map_mut(&mut stored, "data").insert("since", today.into());
    client.update(&target, stored, &context).await
}
