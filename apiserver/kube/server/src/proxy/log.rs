//! `kubectl logs`: streams a container's log from the kubelet.

use http::{Request, StatusCode};
use mainstay_json::{Map, json};
use mainstay_machinery::object;
use mainstay_machinery::request::query::Query;
use mainstay_machinery::schema::timestamp::{Precision, Timestamp};
use mainstay_machinery::status::{ApiError, FieldError, Named};
use mainstay_net::BoxedBody;
use mainstay_net::client::{Route, TlsOptions};

use super::locate::load;
use super::streams::{container, encode};
use super::{ProxyRequest, RESPONSE_TIMEOUT};
use crate::response;
use crate::response::HttpResponse;

/// Bytes read of a kubelet's error body, as in kube-apiserver.
const ERROR_BYTES: usize = 50_000;

pub(super) async fn serve(proxied: &ProxyRequest<'_>) -> Result<HttpResponse, ApiError> {
    let target = &proxied.target;
    let query = &proxied.call.query;
    let parameters = parameters(query, &target.name)?;
    let reader = &proxied.kube.reader;
    let pod = load(reader, "pods", &target.namespace, &target.name).await?;
    let container = container(&pod, query.text("container"))?;
    let node = object::text_at(&pod, &["spec", "nodeName"]);
    if node.is_empty() {
        return Ok(response::nothing());
    }
    let kubelet = proxied.kube.kubelets.of_node(&load(reader, "nodes", "", node).await?)?;
    let path = format!("/containerLogs/{}/{}/{container}", target.namespace, target.name);
    let query_text =
        if parameters.is_empty() { String::new() } else { format!("?{}", encode(&parameters)) };
    let url = format!("https://{}{path}{query_text}", kubelet.authority());
    let request = Request::get(url).body(BoxedBody::empty());
    let request = request.map_err(|error| ApiError::internal(error.to_string()))?;
    let mut route = kubelet.route;
    if query.boolean("insecureSkipTLSVerifyBackend").unwrap_or(false) {
        route = without_check(&route);
    }
    let response = reader.http.cluster.send(request, &route, RESPONSE_TIMEOUT).await;
    let response = response.map_err(|error| ApiError::internal(error.to_string()))?;
    if !(200..=206).contains(&response.status().as_u16()) {
        let code = response.status();
        let text = response.into_body().collect(ERROR_BYTES).await;
        let text = text.map_err(|error| ApiError::internal(error.to_string()))?;
        return Err(refusal(code, &String::from_utf8_lossy(&text), &target.name));
    }
    let body = BoxedBody::new(response.into_body());
    if mainstay_net::websocket::is_requested(&proxied.call.head.headers) {
        crate::response::websocket::stream_bytes(&proxied.call.head, proxied.connection, body)
    } else {
        Ok(response::streamed("text/plain", body))
    }
}

/// The same route without certificate verification.
fn without_check(route: &Route) -> Route {
    let tls = TlsOptions { unverified: true, authorities: None, ..(*route.tls).clone() };
    Route { tls: tls.into(), ..route.clone() }
}

/// The kubelet's query parameters, sorted by name.
fn parameters(query: &Query, pod: &str) -> Result<Vec<(&'static str, String)>, ApiError> {
    let bytes = query.integer("limitBytes")?;
    let since_seconds = query.integer("sinceSeconds")?;
    let tail = query.integer("tailLines")?;
    let since = match query.text("sinceTime") {
        "" | "null" => None,
        text => Some(Timestamp::parse(text, Precision::Seconds).map_err(ApiError::bad_request)?),
    };
    let mut errors = Vec::new();
    const POSITIVE: &str = "must be greater than 0";
    if let Some(lines) = tail.filter(|lines| *lines < 0) {
        errors.push(FieldError::invalid("tailLines", lines, "must be greater than or equal to 0"));
    }
    if let Some(bytes) = bytes.filter(|bytes| *bytes < 1) {
        errors.push(FieldError::invalid("limitBytes", bytes, POSITIVE));
    }
    match (since_seconds, since) {
        (Some(_), Some(_)) => errors.push(FieldError::forbidden(
            "[]",
            "at most one of `sinceTime` or `sinceSeconds` may be specified",
        )),
        (Some(seconds), None) if seconds < 1 => {
            errors.push(FieldError::invalid("sinceSeconds", seconds, POSITIVE));
        }
        _ => {}
    }
    if query.get("stream").is_some() {
        errors.push(FieldError::forbidden("stream", "may not be specified"));
    }
    if !errors.is_empty() {
        return Err(ApiError::invalid(Named { group: "", kind: "PodLogOptions" }, pod, &errors));
    }
    let flag = |name| query.boolean(name).unwrap_or(false).then(|| "true".to_owned());
    let number = |value: Option<i64>| value.map(|value| value.to_string());
    let all = [
        ("follow", flag("follow")),
        ("limitBytes", number(bytes)),
        ("previous", flag("previous")),
        ("sinceSeconds", number(since_seconds)),
        ("sinceTime", since.map(|since| since.format(Precision::Seconds))),
        ("tailLines", number(tail)),
        ("timestamps", flag("timestamps")),
    ];
    Ok(all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect())
}

/// Converts a kubelet's error to a `Status`.
fn refusal(code: StatusCode, text: &str, pod: &str) -> ApiError {
    let (reason, message) = match code.as_u16() {
        500 => {
            let message = format!("Internal error occurred: {text}");
            let details = Map::from_iter([("causes".to_owned(), json!([{ "message": text }]))]);
            return ApiError::new(code, "InternalError", message).with_details(details);
        }
        400 => return ApiError::bad_request(text),
        401 => {
            ("Unauthorized", "the server has asked for the client to provide credentials".into())
        }
        403 => ("Forbidden", text.to_owned()),
        404 => ("NotFound", "the server could not find the requested resource".into()),
        405 => {
            let message = "the server does not allow this method on the requested resource";
            ("MethodNotAllowed", message.to_owned())
        }
        429 => {
            let message =
                "the server has received too many requests and has asked us to try again later";
            ("TooManyRequests", message.to_owned())
        }
        503 => {
            let message = "the server is currently unable to handle the request";
            ("ServiceUnavailable", message.to_owned())
        }
        504 => {
            let message = "the server was unable to return a response in the time allotted, but may still be processing the request";
            ("Timeout", message.to_owned())
        }
        501.. => {
            let message = format!(
                "an error on the server ({text:?}) has prevented the request from succeeding"
            );
            ("InternalError", message)
        }
        code => {
            let message = format!(
                "the server responded with the status code {code} but did not return more information"
            );
            ("", message)
        }
    };
    let details = json!({"name": pod, "kind": "pods/log"});
    ApiError::new(code, reason, format!("{message} ( pods/log {pod})"))
        .with_details(mainstay_machinery::object::into_object(details))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_are_checked_and_passed_on() {
        for (query, expected) in [
            ("", Ok("")),
            ("container=a&follow=true&previous=false", Ok("follow=true")),
            (
                "tailLines=0&limitBytes=9&timestamps=1&sinceTime=2024-01-02T03:04:05%2B01:00",
                Ok("limitBytes=9&sinceTime=2024-01-02T02%3A04%3A05Z&tailLines=0&timestamps=true"),
            ),
            (
                "tailLines=-1",
                Err(
                    "PodLogOptions \"p\" is invalid: tailLines: Invalid value: -1: must be greater than or equal to 0",
                ),
            ),
            (
                "sinceSeconds=0",
                Err(
                    "PodLogOptions \"p\" is invalid: sinceSeconds: Invalid value: 0: must be greater than 0",
                ),
            ),
            (
                "sinceSeconds=1&sinceTime=2024-01-02T03:04:05Z",
                Err(
                    "PodLogOptions \"p\" is invalid: []: Forbidden: at most one of `sinceTime` or `sinceSeconds` may be specified",
                ),
            ),
            ("tailLines=x", Err("strconv.ParseInt: parsing \"x\": invalid syntax")),
        ] {
            let found = parameters(&Query::parse(query), "p").map(|all| encode(&all));
            let expected = expected.map(str::to_owned).map_err(str::to_owned);
            assert_eq!(found.map_err(|error| error.to_string()), expected);
        }
    }

    #[test]
    fn kubelet_errors_become_statuses() {
        for (code, expected) in [
            (400, "container \"a\" in pod \"p\" is waiting to start"),
            (404, "the server could not find the requested resource ( pods/log p)"),
            (500, "Internal error occurred: container \"a\" in pod \"p\" is waiting to start"),
        ] {
            let code = StatusCode::from_u16(code).unwrap();
            let error = refusal(code, "container \"a\" in pod \"p\" is waiting to start", "p");
            assert_eq!((error.code(), error.to_string()), (code, expected.to_owned()));
        }
    }
}
