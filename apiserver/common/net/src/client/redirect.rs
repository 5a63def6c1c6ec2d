//! Redirect handling, as in Go's HTTP client.

use bytes::Bytes;
use http::request::Parts;
use http::{Method, Request, StatusCode, Uri, header};

/// The request that follows a redirect; `None` if the response is not a redirect.
pub(super) fn next(
    head: &Parts,
    body: &Bytes,
    response: &http::response::Parts,
) -> Option<Request<Bytes>> {
    let keeps_method = match response.status {
        StatusCode::MOVED_PERMANENTLY | StatusCode::FOUND | StatusCode::SEE_OTHER => false,
        StatusCode::TEMPORARY_REDIRECT | StatusCode::PERMANENT_REDIRECT => true,
        _ => return None,
    };
    let location = str::from_utf8(response.headers.get(header::LOCATION)?.as_bytes()).ok()?;
    let uri = resolve(&head.uri, location)?;
    let mut next = Request::new(Bytes::new());
    *next.headers_mut() = head.headers.clone();
    next.headers_mut().remove(header::HOST);
    if uri.authority() != head.uri.authority() || uri.scheme() != head.uri.scheme() {
        // Do not send credentials to another origin.
        for name in [header::AUTHORIZATION, header::COOKIE] {
            next.headers_mut().remove(name);
        }
    }
    if keeps_method || [Method::GET, Method::HEAD].contains(&head.method) {
        *next.method_mut() = head.method.clone();
        *next.body_mut() = body.clone();
    } else {
        next.headers_mut().remove(header::CONTENT_TYPE);
        next.headers_mut().remove(header::CONTENT_LENGTH);
    }
    *next.uri_mut() = uri;
    Some(next)
}

/// Resolves a `Location` against the request URL.
fn resolve(base: &Uri, location: &str) -> Option<Uri> {
    let scheme = base.scheme_str()?;
    let authority = base.authority()?;
    let absolute =
        if location.split_once("://").is_some_and(|(scheme, _)| !scheme.contains(['/', '?'])) {
            location.to_owned()
        } else if let Some(other) = location.strip_prefix("//") {
            format!("{scheme}://{other}")
        } else if location.starts_with('/') {
            format!("{scheme}://{authority}{location}")
        } else if location.starts_with('?') {
            format!("{scheme}://{authority}{}{location}", base.path())
        } else {
            let folder = base.path().rsplit_once('/').map_or("", |(folder, _)| folder);
            format!("{scheme}://{authority}{folder}/{location}")
        };
    absolute.split('#').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn locations_resolve_against_the_request_url() {
        let base: Uri = "https://a.test:8/b/c?d=e".parse().unwrap();
        for (location, expected) in [
            ("http://x.test/y", "http://x.test/y"),
            ("//x.test/y", "https://x.test/y"),
            ("/y?z#part", "https://a.test:8/y?z"),
            ("/y?from=https://z", "https://a.test:8/y?from=https://z"),
            ("y", "https://a.test:8/b/y"),
            ("?y", "https://a.test:8/b/c?y"),
        ] {
            assert_eq!(resolve(&base, location).unwrap().to_string(), expected, "{location}");
        }
    }

    #[test]
    fn redirects_rewrite_methods_and_drop_credentials() {
        for (status, location, method, body, has_secret) in [
            (307, "/y", "POST", "b", true),
            (302, "/y", "GET", "", true),
            (303, "https://x.test/", "GET", "", false),
            (308, "http://a.test/", "POST", "b", false),
        ] {
            let request = Request::post("https://a.test/b").header(header::AUTHORIZATION, "s");
            let (head, ()) = request.body(()).unwrap().into_parts();
            let response = http::Response::builder().status(status).header("location", location);
            let (response, ()) = response.body(()).unwrap().into_parts();
            let next = next(&head, &Bytes::from_static(b"b"), &response).expect("a redirect");
            assert_eq!((next.method().as_str(), next.body().as_ref()), (method, body.as_bytes()));
            assert_eq!(next.headers().contains_key(header::AUTHORIZATION), has_secret, "{status}");
        }
    }
}
