//! Parses a webhook's response, with client-go's error texts.

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{Response, StatusCode};
use mainstay_json::Value;
use mainstay_json::node::Node;
use mainstay_machinery::codec;
use mainstay_machinery::codec::yaml::Document;
use mainstay_net::client::retry_after;

/// Bytes of an invalid response that are quoted in an error.
const EXCERPT_BYTES: usize = 2048;

pub(super) fn is_success(status: StatusCode) -> bool {
    (200..=206).contains(&status.as_u16())
}

/// Whether kube-apiserver repeats a token or access review after this error response.
pub(super) fn is_transient(response: &Response<Bytes>) -> bool {
    let status: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    if status["kind"] != "Status" || status["status"] != "Failure" {
        return matches!(response.status().as_u16(), 429 | 500..=502 | 504..)
            || retry_after(response).is_some_and(|delay| !delay.is_zero());
    }
    let details = &status["details"];
    match (status["reason"].as_str().unwrap_or(""), status["code"].as_u64()) {
        ("InternalError" | "Timeout" | "TooManyRequests", _)
        | ("", Some(500 | 504))
        | (_, Some(429)) => true,
        ("ServerTimeout", _) => details.is_object(),
        _ => details["retryAfterSeconds"].as_u64() > Some(0),
    }
}

/// The object in a response, or the error for its status code.
pub(super) fn read(response: &Response<Bytes>) -> Result<Value, String> {
    let status = response.status();
    if !is_success(status) {
        return Err(error_text(response));
    }
    let body = response.body();
    if body.is_empty() {
        let kind = response
            .headers()
            .get(CONTENT_TYPE)
            .and_then(|kind| str::from_utf8(kind.as_bytes()).ok());
        return Err(format!(
            "0-length response with status code: {} and content type: {}",
            status.as_u16(),
            kind.unwrap_or("application/json")
        ));
    }
    let reason = match mainstay_json::parser::parse_enclosing(body) {
        Ok(node @ (Node::Object(_) | Node::Null)) => return Ok(node.into_value()),
        Ok(node) => no_object(&node),
        // client-go falls back to YAML, in which nearly any text is a string.
        Err(error) => match codec::yaml::parse(&body[..body.len().min(EXCERPT_BYTES)]) {
            Ok(Document { node: Node::Object(_), .. }) | Err(_) => error.to_string(),
            Ok(document) => no_object(&document.node),
        },
    };
    Err(format!("couldn't get version/kind; json parse error: {reason}"))
}

fn no_object(node: &Node<'_>) -> String {
    let fields = r#"APIVersion string "json:\"apiVersion,omitempty\""; Kind string "json:\"kind,omitempty\"""#;
    format!("json: cannot unmarshal {} into Go value of type struct {{ {fields} }}", node.word())
}

/// The message of a `Status` body, or client-go's text for the status code.
fn error_text(response: &Response<Bytes>) -> String {
    let body = response.body();
    if let Ok(Value::Object(status)) = serde_json::from_slice(body)
        && status.get("kind").and_then(Value::as_str) == Some("Status")
        && let Some(Value::String(message)) = status.get("message")
    {
        return message.clone().into();
    }
    let kind =
        response.headers().get(CONTENT_TYPE).and_then(|kind| str::from_utf8(kind.as_bytes()).ok());
    let is_text = kind.is_none_or(|kind| kind.starts_with("text/"));
    let text = String::from_utf8_lossy(&body[..body.len().min(EXCERPT_BYTES)]);
    let text = if is_text { text.trim() } else { "unknown" };
    let meaning = match response.status() {
        StatusCode::CONFLICT => "the server reported a conflict",
        StatusCode::NOT_FOUND => "the server could not find the requested resource",
        StatusCode::BAD_REQUEST => "the server rejected our request for an unknown reason",
        StatusCode::UNAUTHORIZED => "the server has asked for the client to provide credentials",
        StatusCode::FORBIDDEN | StatusCode::UNSUPPORTED_MEDIA_TYPE | StatusCode::NOT_ACCEPTABLE => {
            text
        }
        StatusCode::METHOD_NOT_ALLOWED => {
            "the server does not allow this method on the requested resource"
        }
        StatusCode::UNPROCESSABLE_ENTITY => {
            "the server rejected our request due to an error in our request"
        }
        StatusCode::SERVICE_UNAVAILABLE => "the server is currently unable to handle the request",
        StatusCode::GATEWAY_TIMEOUT => {
            "the server was unable to return a response in the time allotted, but may still be processing the request"
        }
        StatusCode::TOO_MANY_REQUESTS => {
            "the server has received too many requests and has asked us to try again later"
        }
        status if status.is_server_error() => {
            return format!(
                "an error on the server ({text:?}) has prevented the request from succeeding"
            );
        }
        status => {
            return format!(
                "the server responded with the status code {} but did not return more information",
                status.as_u16()
            );
        }
    };
    meaning.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_match_the_go_client() {
        for (status, kind, body, expected) in [
            (200, "application/json", r#"{"a":1}"#, Ok(r#"{"a":1}"#)),
            (
                200,
                "text/html",
                "",
                Err("0-length response with status code: 200 and content type: text/html"),
            ),
            (
                500,
                "text/plain",
                "broken \"x\"\n",
                Err(
                    r#"an error on the server ("broken \"x\"") has prevented the request from succeeding"#,
                ),
            ),
            (404, "text/plain", "", Err("the server could not find the requested resource")),
            (403, "application/json", r#"{"kind":"Status","message":"no"}"#, Err("no")),
            (
                302,
                "text/plain",
                "",
                Err(
                    "the server responded with the status code 302 but did not return more information",
                ),
            ),
        ] {
            let response = Response::builder().status(status).header(CONTENT_TYPE, kind);
            let response = response.body(Bytes::from_static(body.as_bytes())).unwrap();
            let read = read(&response).map(|value| value.to_string());
            assert_eq!(read, expected.map(str::to_owned).map_err(str::to_owned));
        }
        for (garbage, word) in [("<html>", "string"), ("[]", "array"), ("7", "number")] {
            let reason = read(&Response::new(Bytes::from(garbage))).unwrap_err();
            let expected = format!(
                "couldn't get version/kind; json parse error: json: cannot unmarshal {word} into Go value of type struct {{ APIVersion string"
            );
            assert!(reason.starts_with(&expected), "{reason}");
        }
    }
}
