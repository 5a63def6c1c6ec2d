//! Sends a review to a webhook.

use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use http::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE};
use http::{HeaderValue, Request};
use mainstay_json::Value;
use mainstay_net::client::{Bounds, Client, Route};
use mainstay_request::{Section, check_now};
use mainstay_runtime::thread;

use super::{Network, ServiceAddress, WebhookClient, WebhookLocation, response};
use crate::egress::Clients;
use crate::interruption::limited;
use crate::journal::{self, Call};
use crate::limits::{REVIEW_BUFFER_BYTES, WEBHOOK_REDIRECTS, WEBHOOK_RESPONSE_BYTES};
use crate::storage::time_left;

/// The request of any kind of webhook. `authorization` is empty for none.
pub(super) fn request(
    url: &str,
    authorization: &str,
    body: Bytes,
) -> Result<Request<Bytes>, String> {
    let mut request = Request::post(url)
        .header(CONTENT_TYPE, "application/json")
        .header(ACCEPT, "application/json, */*");
    if !authorization.is_empty() {
        let mut value =
            HeaderValue::from_bytes(authorization.as_bytes()).map_err(|error| error.to_string())?;
        value.set_sensitive(true);
        request = request.header(AUTHORIZATION, value);
    }
    request.body(body).map_err(|error| error.to_string())
}

impl WebhookClient {
    /// Sends a review and returns the response. With `sends_timeout`, the query tells the webhook
    /// how long it has: the timeout, or less if the request's deadline comes first.
    ///
    /// A repeated write gets the response of its first attempt, and `uid` becomes that of the first review.
    ///
    /// # Errors
    /// There is no response, or it is not JSON.
    pub async fn post(
        &self,
        network: &dyn Network,
        (review, uid): (&Value, &mut String),
        timeout: Duration,
        sends_timeout: bool,
    ) -> Result<Value, String> {
        let query = if sends_timeout {
            // Work that goes on after its deadline must not let a webhook give up early, since a failure
            // policy of `Ignore` would then admit the object.
            let left = if Section::current().is_limited() { time_left() } else { timeout };
            let seconds = timeout.min(left).as_millis().div_ceil(1000).max(1);
            format!("?timeout={seconds}s")
        } else {
            String::new()
        };
        let display_url = self.url(&query);
        let failed = |reason: &str| format!("Post \"{display_url}\": {reason}");
        let (url, address) = match &*self.location {
            WebhookLocation::Url { .. } => (display_url.clone(), None),
            WebhookLocation::Service { namespace, name, port, path } => {
                match network
                    .resolve(namespace, name, *port)
                    .await
                    .map_err(|reason| failed(&reason))?
                {
                    ServiceAddress::Address(address) => (display_url.clone(), Some(address)),
                    ServiceAddress::Host(host) => (format!("https://{host}{path}{query}"), None),
                }
            }
        };
        let mut body = Vec::with_capacity(REVIEW_BUFFER_BYTES);
        review.write(&mut body);
        let review = Bytes::from(body);
        let request =
            request(&url, &self.authorization, review.clone()).map_err(|reason| failed(&reason))?;
        let route = Route { address, tls: self.tls.clone() };
        let bounds =
            Bounds { timeout, answer_bytes: WEBHOOK_RESPONSE_BYTES, redirects: WEBHOOK_REDIRECTS };
        let choose: fn(&Clients) -> &Client = match *self.location {
            WebhookLocation::Url { .. } => |all| &all.control_plane,
            WebhookLocation::Service { .. } => |all| &all.cluster,
        };
        let url = self.url("");
        let call = match journal::take_call(&url, uid, &review) {
            Some(earlier) => earlier,
            None => {
                let response = network.fetch(choose, request, route, bounds).await;
                Call { url, uid: uid.clone(), review, response }
            }
        };
        journal::record(&call);
        check_now();
        *uid = call.uid;
        let response = call.response.map_err(|reason| failed(&reason))?;
        let reading = pin!(thread::compute(move || response::read(&response)));
        limited(reading).await.map_err(|error| failed(&error.to_string()))?
    }
}
