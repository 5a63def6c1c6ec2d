//! Serves `TokenReview`.

use mainstay_json::{Value, json};
use mainstay_kube_base::catalog::Target;
use mainstay_kube_base::client::Client;
use mainstay_kube_base::metadata::managed;
use mainstay_kube_base::write_context::WriteContext;
use mainstay_machinery::clock::Now;
use mainstay_machinery::object::{self, Object};
use mainstay_machinery::status::ApiError;

use super::{Authentication, bearer};
use crate::authz::reviews::user_info;

/// Authenticates the token of a review.
pub async fn status_of(
    cluster: &dyn Client,
    authentication: &Authentication,
    review: Object,
    now: Now,
) -> Result<Value, ApiError> {
    let token = object::text_at(&review, &["spec", "token"]).to_owned();
    if token.is_empty() {
        let reason = "token is required for TokenReview in authentication";
        return Err(ApiError::bad_request(reason));
    }
    let requested = object::list_at(&review, &["spec", "audiences"]).iter();
    let mut audiences: Vec<String> =
        requested.filter_map(Value::as_str).map(str::to_owned).collect();
    if audiences.is_empty() {
        audiences = authentication.settings.issuer.audiences().to_vec();
    }
    let result = authentication.user_of_token(cluster, &token, &audiences, now).await;
    Ok(match result {
        Ok(known) => json!({
            "authenticated": true, "audiences": known.audiences, "user": user_info(&known.user),
        }),
        Err(reasons) => json!({"user": {}, "error": bearer::refusal(&reasons)}),
    })
}

/// The response to a review.
pub fn completed(
    target: &Target,
    mut review: Object,
    status: Value,
    context: &WriteContext,
) -> Object {
    mainstay_kube_base::metadata::new_object::wipe_new(&mut review);
    review.remove("status");
    managed::track_update(&target.entry.schema(), target, None, &mut review, context);
    review.insert("status", status);
    review
}
