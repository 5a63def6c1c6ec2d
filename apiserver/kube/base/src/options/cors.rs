//! Response headers for cors: CORS and HTTP Strict Transport Security (RFC 6797).

use http::header::{
    ACCESS_CONTROL_ALLOW_CREDENTIALS, ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS,
    ACCESS_CONTROL_ALLOW_ORIGIN, ACCESS_CONTROL_EXPOSE_HEADERS, ORIGIN, STRICT_TRANSPORT_SECURITY,
};
use http::{HeaderMap, HeaderValue, Method};
use regex::Regex;

const METHODS: &str = "POST, GET, OPTIONS, PUT, DELETE, PATCH";
const HEADERS: &str = "Content-Type, Content-Length, Accept-Encoding, X-CSRF-Token, Authorization, \
                       X-Requested-With, If-Modified-Since";

#[derive(Debug, Default)]
pub struct CorsPolicy {
    origins: Vec<Regex>,
    strict_transport: Option<HeaderValue>,
}

/// Whether a request is a CORS preflight.
#[derive(Debug, PartialEq, Eq)]
pub enum CorsRequest {
    /// A preflight gets the CORS headers only and skips the handler chain.
    Preflight,
    Actual,
}

impl CorsPolicy {
    /// # Errors
    /// An origin pattern is empty, is not a valid regular expression, or matches parts of host names.
    pub fn new(origins: &[String], strict_transport: &[String]) -> Result<CorsPolicy, String> {
        let pattern = |text: &String| {
            if text.is_empty() {
                return Err("--cors-allowed-origins: a pattern is empty".to_owned());
            }
            let has_any = |parts: [&str; 2]| parts.iter().any(|part| text.contains(part));
            // `.*` means every origin, and says so.
            if text != ".*" && !(has_any(["^", "//"]) && has_any(["$", ":"])) {
                return Err(format!(
                    "--cors-allowed-origins: {text:?} would match other hosts too. Begin it with ^ or \
                     //, and end its host with $ or :, as in //example\\.com(:|$)"
                ));
            }
            Regex::new(text).map_err(|error| format!("--cors-allowed-origins: {error}"))
        };
        let origins = origins.iter().map(pattern).collect::<Result<_, _>>()?;
        let directives = HeaderValue::from_bytes(strict_transport.join("; ").as_bytes()).ok();
        let strict_transport = directives.filter(|_| !strict_transport.is_empty());
        Ok(CorsPolicy { origins, strict_transport })
    }

    /// Classifies a request and returns the headers to add to its response.
    pub fn response_headers(
        &self,
        method: &Method,
        request: &HeaderMap,
    ) -> (CorsRequest, HeaderMap) {
        let mut headers = HeaderMap::new();
        if let Some(directives) = &self.strict_transport {
            headers.insert(STRICT_TRANSPORT_SECURITY, directives.clone());
        }
        if self.origins.is_empty() {
            return (CorsRequest::Actual, headers);
        }
        let origin = request
            .get(ORIGIN)
            .and_then(|origin| Some((origin, str::from_utf8(origin.as_bytes()).ok()?)));
        let Some((origin, text)) = origin.filter(|(_, text)| !text.is_empty()) else {
            return (CorsRequest::Actual, headers);
        };
        if !self.origins.iter().any(|pattern| pattern.is_match(text)) {
            return (CorsRequest::Actual, headers);
        }
        headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
        for (name, value) in [
            (ACCESS_CONTROL_ALLOW_METHODS, METHODS),
            (ACCESS_CONTROL_ALLOW_HEADERS, HEADERS),
            (ACCESS_CONTROL_EXPOSE_HEADERS, "Date"),
            (ACCESS_CONTROL_ALLOW_CREDENTIALS, "true"),
        ] {
            headers.insert(name, HeaderValue::from_static(value));
        }
        let kind =
            if method == Method::OPTIONS { CorsRequest::Preflight } else { CorsRequest::Actual };
        (kind, headers)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_allowed_origins_get_cors_headers() {
        let patterns = ["^https://a\\.example(:|$)".to_owned()];
        let policy = CorsPolicy::new(&patterns, &["max-age=1".to_owned(), "preload".to_owned()]);
        let policy = policy.unwrap();
        for (method, origin, allowed, expected) in [
            (Method::GET, "", false, CorsRequest::Actual),
            (Method::GET, "https://a.example", true, CorsRequest::Actual),
            (Method::OPTIONS, "https://a.example", true, CorsRequest::Preflight),
            (Method::OPTIONS, "https://b.example", false, CorsRequest::Actual),
        ] {
            let mut request = HeaderMap::new();
            request.insert(ORIGIN, HeaderValue::from_static(origin));
            let (kind, headers) = policy.response_headers(&method, &request);
            assert_eq!(kind, expected, "{origin}");
            assert_eq!(headers.contains_key(ACCESS_CONTROL_ALLOW_ORIGIN), allowed, "{origin}");
            assert_eq!(headers[STRICT_TRANSPORT_SECURITY], "max-age=1; preload");
        }
        assert!(CorsPolicy::new(&["(".to_owned()], &[]).is_err());
    }
}
