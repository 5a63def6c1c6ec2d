//! Response headers for browsers: CORS and HTTP Strict Transport Security (RFC 6797).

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
pub struct Browsers {
    origins: Vec<Regex>,
    strict_transport: Option<HeaderValue>,
}

/// Whether a request is a CORS preflight.
#[derive(Debug, PartialEq, Eq)]
pub enum Asked {
    /// A preflight gets the CORS headers only and skips the handler chain.
    Beforehand,
    Really,
}

impl Browsers {
    /// # Errors
    /// An origin pattern is empty or not a valid regular expression.
    pub fn new(origins: &[String], strict_transport: &[String]) -> Result<Browsers, String> {
        let pattern = |text: &String| {
            if text.is_empty() {
                return Err("--cors-allowed-origins: a pattern is empty".to_owned());
            }
            Regex::new(text).map_err(|error| format!("--cors-allowed-origins: {error}"))
        };
        let origins = origins.iter().map(pattern).collect::<Result<_, _>>()?;
        let directives = HeaderValue::from_str(&strict_transport.join("; ")).ok();
        let strict_transport = directives.filter(|_| !strict_transport.is_empty());
        Ok(Browsers { origins, strict_transport })
    }

    /// Classifies a request and returns the headers to add to its response.
    pub fn tell(&self, method: &Method, request: &HeaderMap) -> (Asked, HeaderMap) {
        let mut answer = HeaderMap::new();
        if let Some(directives) = &self.strict_transport {
            answer.insert(STRICT_TRANSPORT_SECURITY, directives.clone());
        }
        let origin = request.get(ORIGIN).and_then(|origin| Some((origin, origin.to_str().ok()?)));
        let Some((origin, text)) = origin.filter(|(_, text)| !text.is_empty()) else {
            return (Asked::Really, answer);
        };
        if !self.origins.iter().any(|pattern| pattern.is_match(text)) {
            return (Asked::Really, answer);
        }
        answer.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
        for (name, value) in [
            (ACCESS_CONTROL_ALLOW_METHODS, METHODS),
            (ACCESS_CONTROL_ALLOW_HEADERS, HEADERS),
            (ACCESS_CONTROL_EXPOSE_HEADERS, "Date"),
            (ACCESS_CONTROL_ALLOW_CREDENTIALS, "true"),
        ] {
            answer.insert(name, HeaderValue::from_static(value));
        }
        let asked = if method == Method::OPTIONS { Asked::Beforehand } else { Asked::Really };
        (asked, answer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pages_of_allowed_origins_may_ask() {
        let patterns = ["^https://a\\.example(:|$)".to_owned()];
        let browsers = Browsers::new(&patterns, &["max-age=1".to_owned(), "preload".to_owned()]);
        let browsers = browsers.unwrap();
        for (method, origin, allowed, expected) in [
            (Method::GET, "", false, Asked::Really),
            (Method::GET, "https://a.example", true, Asked::Really),
            (Method::OPTIONS, "https://a.example", true, Asked::Beforehand),
            (Method::OPTIONS, "https://b.example", false, Asked::Really),
        ] {
            let mut request = HeaderMap::new();
            request.insert(ORIGIN, HeaderValue::from_static(origin));
            let (asked, answer) = browsers.tell(&method, &request);
            assert_eq!(asked, expected, "{origin}");
            assert_eq!(answer.contains_key(ACCESS_CONTROL_ALLOW_ORIGIN), allowed, "{origin}");
            assert_eq!(answer[STRICT_TRANSPORT_SECURITY], "max-age=1; preload");
        }
        assert!(Browsers::new(&["(".to_owned()], &[]).is_err());
    }
}
