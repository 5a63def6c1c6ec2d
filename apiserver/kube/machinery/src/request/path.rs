//! Derives the verb and resource of a request from its method and path.
//!
//! Aggregated servers derive them again, so every rule here must be kube-apiserver's: the path is
//! decoded before it is split, and an empty segment counts.

use http::Method;
use mainstay_json::Text;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// The parts of a request's path, before it is known whether such a resource exists.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct RequestInfo {
    /// `get`, `list`, `watch`, `create`, `update`, `patch`, `delete`, `deletecollection`, `proxy`, or
    /// empty for any other method; for paths that are not a resource the method in lower case.
    pub verb: &'static str,
    /// Below `/api/VERSION/` or `/apis/GROUP/VERSION/`, with a resource.
    pub is_resource: bool,
    pub group: Text,
    pub version: Text,
    /// Plural.
    pub resource: Text,
    pub subresource: Text,
    /// Empty for cluster scope and for all namespaces.
    pub namespace: Text,
    pub name: Text,
    /// The percent-decoded path.
    pub path: String,
    /// There are segments after the subresource.
    pub surplus: bool,
    /// The path has an empty segment before its end, other than the namespace.
    pub malformed: bool,
    /// The legacy form `/api/v1/watch/...`.
    pub legacy_watch: bool,
}

impl RequestInfo {
    /// `v1`, or `apps/v1`.
    pub fn group_version(&self) -> String {
        if self.group.is_empty() {
            self.version.to_string()
        } else {
            format!("{}/{}", self.group, self.version)
        }
    }
}

/// `apis/GROUP/VERSION/namespaces/NAMESPACE/RESOURCE/NAME/SUBRESOURCE`
const TYPICAL_SEGMENTS: usize = 8;

/// Parses a path. `watch` and `name_selector` come from the query: `watch=1` turns a list into a
/// watch, and a field selector on `metadata.name` sets the name of a list or watch.
pub fn parse(method: &Method, path: &str, watch: bool, name_selector: Option<&str>) -> RequestInfo {
    let path = percent_decode(path);
    let mut info = parse_decoded(method, &path, watch, name_selector);
    info.path = path;
    info
}

fn parse_decoded(
    method: &Method,
    path: &str,
    watch: bool,
    name_selector: Option<&str>,
) -> RequestInfo {
    let mut info = RequestInfo { verb: plain_verb(method), ..RequestInfo::default() };
    let parts = parts(path.trim_matches('/'));
    info.malformed = path.starts_with("//")
        || parts.windows(2).any(|pair| pair[1].is_empty() && pair[0] != "namespaces");
    let mut rest = match parts.first().copied() {
        Some("api") if parts.len() >= 3 => {
            info.version = Text::from(parts[1]);
            &parts[2..]
        }
        Some("apis") if parts.len() >= 4 => {
            info.group = Text::from(parts[1]);
            info.version = Text::from(parts[2]);
            &parts[3..]
        }
        _ => return info,
    };
    info.is_resource = true;
    if rest.len() > 1
        && let Some(verb) = ["watch", "proxy"].into_iter().find(|verb| rest[0] == *verb)
    {
        rest = &rest[1..];
        read_resource(&mut info, rest);
        info.verb = verb;
        info.legacy_watch = verb == "watch";
        if !info.legacy_watch {
            info.subresource = Text::default();
        }
        return info;
    }
    read_resource(&mut info, rest);
    info.verb = resource_verb(method, &info, watch);
    if let ("list" | "watch", Some(name)) = (info.verb, name_selector)
        && crate::names::path_segment(name).is_empty()
    {
        info.name = name.into();
    }
    info
}

/// The segments of a path.
fn parts(path: &str) -> Vec<&str> {
    let mut parts = Vec::with_capacity(TYPICAL_SEGMENTS);
    let mut start = 0;
    for end in memchr::memchr_iter(b'/', path.as_bytes()) {
        parts.push(&path[start..end]);
        start = end + 1;
    }
    parts.push(&path[start..]);
    parts
}

/// `namespaces/NS/pods/NAME/status`, `namespaces/NS`, `nodes/NAME/status`.
fn read_resource(info: &mut RequestInfo, rest: &[&str]) {
    const OF_A_NAMESPACE: [&str; 2] = ["status", "finalize"];
    let mut rest = rest;
    if rest[0] == "namespaces" && rest.len() > 1 {
        info.namespace = Text::from(rest[1]);
        if rest.len() > 2 && !OF_A_NAMESPACE.contains(&rest[2]) {
            rest = &rest[2..];
        }
    }
    let mut parts = rest.iter();
    let mut next = || parts.next().map(|part| Text::from(*part)).unwrap_or_default();
    info.resource = next();
    info.name = next();
    info.subresource = next();
    info.surplus = rest.len() > 3;
}

fn plain_verb(method: &Method) -> &'static str {
    match method.as_str() {
        "GET" => "get",
        "HEAD" => "head",
        "POST" => "post",
        "PUT" => "put",
        "PATCH" => "patch",
        "DELETE" => "delete",
        "OPTIONS" => "options",
        "TRACE" => "trace",
        _ => "unknown",
    }
}

fn resource_verb(method: &Method, info: &RequestInfo, watch: bool) -> &'static str {
    match method.as_str() {
        "POST" => "create",
        "GET" | "HEAD" if !info.name.is_empty() => "get",
        "GET" | "HEAD" if watch => "watch",
        "GET" | "HEAD" => "list",
        "PUT" => "update",
        "PATCH" => "patch",
        "DELETE" if info.name.is_empty() => "deletecollection",
        "DELETE" => "delete",
        _ => "",
    }
}

/// Encodes a decoded path as Go does.
pub fn percent_encode(path: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.')
        .remove(b'~')
        .remove(b'$')
        .remove(b'&')
        .remove(b'+')
        .remove(b',')
        .remove(b'/')
        .remove(b':')
        .remove(b';')
        .remove(b'=')
        .remove(b'@');
    utf8_percent_encode(path, ESCAPED).to_string()
}

/// Whether two hexadecimal digits follow every percent sign.
pub fn has_valid_escapes(text: &str) -> bool {
    mainstay_cel::invalid_escape(text).is_none()
}

/// Decodes percent escapes, leaving invalid ones unchanged.
pub(crate) fn percent_decode(text: &str) -> String {
    if memchr::memchr(b'%', text.as_bytes()).is_none() {
        return text.to_owned();
    }
    percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// verb, group, version, resource, subresource, namespace, name
    type Parts = [&'static str; 7];

    #[test]
    fn paths_mean_what_clients_expect() {
        let cases: &[(&str, &str, Parts)] = &[
            ("GET", "/api/v1/pods", ["list", "", "v1", "pods", "", "", ""]),
            ("GET", "/api/v1/namespaces/n/pods/p", ["get", "", "v1", "pods", "", "n", "p"]),
            ("GET", "/api/v1/nodes/n%2Fproxy", ["get", "", "v1", "nodes", "proxy", "", "n"]),
            ("GET", "/api/v1/namespaces//pods", ["list", "", "v1", "pods", "", "", ""]),
            ("HEAD", "/api/v1/pods//", ["list", "", "v1", "pods", "", "", ""]),
            ("OPTIONS", "/api/v1/pods", ["", "", "v1", "pods", "", "", ""]),
            ("DELETE", "/api/v1/watch/nodes/n", ["watch", "", "v1", "nodes", "", "", "n"]),
            ("GET", "/api/v1/proxy/nodes/n/a", ["proxy", "", "v1", "nodes", "", "", "n"]),
            ("GET", "/api/v1/namespaces", ["list", "", "v1", "namespaces", "", "", ""]),
            ("GET", "/api/v1/namespaces/n", ["get", "", "v1", "namespaces", "", "n", "n"]),
            (
                "PUT",
                "/api/v1/namespaces/n/finalize",
                ["update", "", "v1", "namespaces", "finalize", "n", "n"],
            ),
            (
                "PATCH",
                "/apis/apps/v1/namespaces/n/deployments/d/status",
                ["patch", "apps", "v1", "deployments", "status", "n", "d"],
            ),
            (
                "DELETE",
                "/api/v1/namespaces/n/configmaps",
                ["deletecollection", "", "v1", "configmaps", "", "n", ""],
            ),
            (
                "GET",
                "/api/v1/watch/namespaces/n/configmaps/a",
                ["watch", "", "v1", "configmaps", "", "n", "a"],
            ),
            (
                "GET",
                "/api/v1/namespaces/n/configmaps/",
                ["list", "", "v1", "configmaps", "", "n", ""],
            ),
            (
                "GET",
                "/apis/rbac.authorization.k8s.io/v1/clusterroles/system%3Anode",
                ["get", "rbac.authorization.k8s.io", "v1", "clusterroles", "", "", "system:node"],
            ),
        ];
        for (method, path, expected) in cases {
            let method = Method::from_bytes(method.as_bytes()).unwrap();
            let info = parse(&method, path, false, None);
            let actual = [
                info.verb,
                &info.group,
                &info.version,
                &info.resource,
                &info.subresource,
                &info.namespace,
                &info.name,
            ];
            assert_eq!(&actual, expected, "{path}");
            assert!(info.is_resource && !info.malformed, "{path}");
        }
    }

    #[test]
    fn paths_that_are_no_resource() {
        for path in
            ["/", "/api", "/api/v1", "/apis/apps/v1", "/healthz/ping", "/openapi/v3/apis/apps/v1"]
        {
            let info = parse(&Method::GET, path, false, None);
            assert!(!info.is_resource, "{path}");
            assert_eq!(info.verb, "get", "{path}");
        }
        assert!(parse(&Method::GET, "/api/v1//configmaps", false, None).malformed);
    }

    #[test]
    fn a_name_selector_names_the_object_of_a_list() {
        let info = parse(&Method::GET, "/api/v1/namespaces/n/pods", true, Some("p"));
        assert_eq!((info.verb, info.name.as_str()), ("watch", "p"));
    }

    #[test]
    fn escapes() {
        for (text, expected) in
            [("a%2Fb", "a/b"), ("%", "%"), ("%zz", "%zz"), ("%+1", "%+1"), ("a%41", "aA")]
        {
            assert_eq!(percent_decode(text), expected);
        }
    }
}
