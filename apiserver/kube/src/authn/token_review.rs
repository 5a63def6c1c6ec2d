//! Serves `TokenReview`.

use mainstay_json::{Value, json};
use mainstay_machinery::object;
use mainstay_machinery::object::Object;
use mainstay_machinery::status::ApiError;

use super::{Authentication, bearer};
use crate::authz::reviews::user_info;
use crate::catalog::Target;
use crate::client::Client;
use crate::metadata::managed;
use crate::slices::Slices;
use crate::write_context::WriteContext;

pub async fn review_token(
    cluster: &dyn Client,
    authentication: &Authentication,
    target: &Target,
    review: Object,
    context: &WriteContext,
) -> Result<Object, ApiError> {
    answer(cluster, &Slices::default(), authentication, target, review, context).await
}

/// Like [`review_token`]. The fields of a large review are tracked on another thread.
pub(crate) async fn answer(
    cluster: &dyn Client,
    slices: &Slices,
    authentication: &Authentication,
    target: &Target,
    mut review: Object,
    context: &WriteContext,
) -> Result<Object, ApiError> {
    crate::metadata::new_object::wipe_new(&mut review);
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
    let result = authentication.user_of_token(cluster, &token, &audiences, context.now).await;
    let status = match result {
        Ok(known) => json!({
            "authenticated": true, "audiences": known.audiences, "user": user_info(&known.user),
        }),
        Err(reasons) => json!({"user": {}, "error": bearer::refusal(&reasons)}),
    };
    review.remove("status");
    let tracking = slices.compute_on(target, context, review, |target, context, mut review| {
        managed::track_update(target.entry.schema(), target, None, &mut review, context);
        review
    });
    let mut review = tracking.await;
    review.insert("status", status);
    Ok(review)
}
