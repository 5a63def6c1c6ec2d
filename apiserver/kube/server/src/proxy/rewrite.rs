//! Rewrites a backend's links so that they lead through the proxy path.

use futures_util::StreamExt as _;
use http::header::{self, HeaderMap, HeaderName, HeaderValue};
use http_body_util::BodyExt as _;
use mainstay_net::BoxedBody;

use super::html::HtmlLinks;
use crate::response::HttpResponse;

/// The context for rewriting one response's links.
#[derive(Debug, Clone)]
pub(super) struct Links {
    /// The proxy path of the backend.
    prefix: String,
    /// The backend's authority.
    backend_host: String,
    /// This server's authority, as the client named it.
    own_host: String,
}

impl Links {
    pub(super) fn new(prefix: &str, backend_host: &str, own_host: &str) -> Links {
        Links {
            prefix: prefix.to_owned(),
            backend_host: backend_host.to_owned(),
            own_host: own_host.to_owned(),
        }
    }

    /// Sends the external path to the backend in `X-Forwarded-Uri`.
    pub(super) fn set_forwarded_uri(&self, path: &str, headers: &mut HeaderMap) {
        if let Ok(uri) = HeaderValue::from_bytes(format!("{}{path}", self.prefix).as_bytes()) {
            headers.insert(HeaderName::from_static("x-forwarded-uri"), uri);
        }
    }

    /// Rewrites one link. Relative links and links to other hosts are unchanged.
    pub(super) fn link(&self, link: &str) -> String {
        let (host, path) = match link.split_once("://") {
            Some((scheme, rest)) if scheme.bytes().all(|byte| byte.is_ascii_alphanumeric()) => {
                let end = rest.find(['/', '?', '#']).unwrap_or(rest.len());
                rest.split_at(end)
            }
            _ => match link.strip_prefix("//") {
                Some(rest) => rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len())),
                None => ("", link),
            },
        };
        let is_elsewhere = !host.is_empty() && host != self.backend_host && host != self.own_host;
        if is_elsewhere || !path.starts_with('/') {
            return link.to_owned();
        }
        // A link that names this server keeps its scheme and host.
        let start = if !host.is_empty() && host == self.own_host {
            &link[..link.len() - path.len()]
        } else {
            ""
        };
        if path.starts_with(&self.prefix) {
            format!("{start}{path}")
        } else {
            format!("{start}{}{path}", self.prefix)
        }
    }

    /// Rewrites a response's `Location`, or the links of an uncompressed HTML body.
    pub(super) fn rewrite(self, mut response: HttpResponse) -> HttpResponse {
        let headers = response.headers_mut();
        let text = |name: HeaderName| {
            headers.get(name).and_then(|value| str::from_utf8(value.as_bytes()).ok())
        };
        if let Some(location) = text(header::LOCATION) {
            if let Ok(location) = HeaderValue::from_bytes(self.link(location).as_bytes()) {
                headers.insert(header::LOCATION, location);
            }
            return response;
        }
        let content_type = text(header::CONTENT_TYPE).unwrap_or_default();
        let is_page = content_type.split(';').next().unwrap_or_default().trim() == "text/html";
        if !is_page || text(header::CONTENT_ENCODING).is_some_and(|encoding| !encoding.is_empty()) {
            return response;
        }
        headers.remove(header::CONTENT_LENGTH);
        response.map(|body| self.page(body))
    }

    /// Rewrites a streamed page.
    fn page(self, body: BoxedBody) -> BoxedBody {
        let mut page = Some(HtmlLinks::new(move |link: &str| self.link(link)));
        let chunks = body.into_data_stream().map(Some).chain(futures_util::stream::iter([None]));
        BoxedBody::stream(chunks.filter_map(move |chunk| {
            let changed = match (chunk, &mut page) {
                (Some(Ok(bytes)), Some(page)) => Ok(page.push(&bytes)),
                (None, page) => Ok(page.take().map(HtmlLinks::finish).unwrap_or_default()),
                (Some(Err(error)), _) => Err(error),
                (Some(Ok(bytes)), None) => Ok(bytes),
            };
            let is_nothing = changed.as_ref().is_ok_and(|bytes| bytes.is_empty());
            std::future::ready((!is_nothing).then_some(changed))
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_lead_through_this_server() {
        let links = Links::new("/p/proxy", "10.1.2.3:80", "api.test:6443");
        for (link, expected) in [
            ("/a?b#c", "/p/proxy/a?b#c"),
            ("/", "/p/proxy/"),
            ("a", "a"),
            ("#a", "#a"),
            ("", ""),
            ("mailto:a@b", "mailto:a@b"),
            ("http://10.1.2.3:80/a", "/p/proxy/a"),
            ("//10.1.2.3:80/a", "/p/proxy/a"),
            ("https://api.test:6443/a", "https://api.test:6443/p/proxy/a"),
            ("https://other.test/a", "https://other.test/a"),
            ("//other.test/a", "//other.test/a"),
            ("/p/proxy/a", "/p/proxy/a"),
        ] {
            assert_eq!(links.link(link), expected, "{link}");
        }
    }
}
