//! Serves `TokenReview`.

use mainstay_json::{Value, json};
use mainstay_machinery::clock::Now;
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::{Authentication, bearer};
use crate::authz::reviews::user_info;
use crate::catalog::Target;
use crate::client::Client;
use crate::metadata::managed;
use crate::write_context::WriteContext;

/// Authenticates the token of a review.
pub(crate) async fn status_of(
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
pub(crate) fn completed(
    target: &Target,
    mut review: Object,
    status: Value,
    context: &WriteContext,
) -> Object {
    crate::metadata::new_object::wipe_new(&mut review);
    review.remove("status");
    managed::track_update(target.entry.schema(), target, None, &mut review, context);
    review.insert("status", status);
    review
}
