//! Parses the impersonation headers.

use std::collections::BTreeMap;

use http::HeaderMap;
use mainstay_credentials::front_proxy::unescape;
use mainstay_machinery::status::{ApiError, quoted};

use super::User;

/// The user that a request impersonates, if any. Authorization decides whether it may. Malformed
/// headers are rejected, because ignoring them would run the request with the sender's full
/// privileges.
pub fn impersonated(headers: &HeaderMap) -> Result<Option<User>, ApiError> {
    if !headers.keys().any(|name| name.as_str().starts_with("impersonate-")) {
        return Ok(None);
    }
    let mut requested = Requested::default();
    for (name, value) in headers {
        let known = ["impersonate-user", "impersonate-group", "impersonate-uid"];
        let extra = name.as_str().strip_prefix("impersonate-extra-");
        if extra.is_none() && !known.contains(&name.as_str()) {
            continue;
        }
        let Ok(text) = std::str::from_utf8(value.as_bytes()) else {
            return Err(ApiError::bad_request(format!("the header {name} is not UTF-8 text")));
        };
        requested.add(name.as_str(), extra, text);
    }
    requested.user()
}

/// The values of the impersonation headers.
#[derive(Default)]
struct Requested<'a> {
    name: Option<&'a str>,
    uid: Option<&'a str>,
    groups: Vec<&'a str>,
    extra: BTreeMap<&'a str, Vec<&'a str>>,
}

impl<'a> Requested<'a> {
    fn add(&mut self, header: &str, extra: Option<&'a str>, text: &'a str) {
        match (header, extra) {
            (_, Some(key)) => self.extra.entry(key).or_default().push(text),
            ("impersonate-group", None) => self.groups.push(text),
            ("impersonate-uid", None) => self.uid = self.uid.or(Some(text)),
            _ => self.name = self.name.or(Some(text)),
        }
    }

    fn user(self) -> Result<Option<User>, ApiError> {
        let name = self.name.unwrap_or("");
        let uid = self.uid.unwrap_or("");
        if name.is_empty() {
            let nothing = uid.is_empty() && self.groups.is_empty() && self.extra.is_empty();
            return if nothing { Ok(None) } else { Err(self.nameless()) };
        }
        let groups = self.groups.into_iter().map(str::to_owned).collect();
        let owned = |texts: Vec<&str>| texts.into_iter().map(str::to_owned).collect();
        let extra = self.extra.into_iter().map(|(key, texts)| (unescape(key), owned(texts)));
        let name = name.to_owned();
        let uid = uid.to_owned();
        Ok(Some(User { name, uid, groups, extra: extra.collect() }))
    }

    /// The error for headers without a user name, formatted as by kube-apiserver.
    fn nameless(&self) -> ApiError {
        let list = |texts: &[&str]| {
            let texts: Vec<String> = texts.iter().map(|text| quoted(text)).collect();
            format!("[]string{{{}}}", texts.join(", "))
        };
        let groups =
            if self.groups.is_empty() { "[]string(nil)".to_owned() } else { list(&self.groups) };
        let fields =
            self.extra.iter().map(|(key, texts)| format!("{}:{}", quoted(key), list(texts)));
        let extra = if self.extra.is_empty() {
            "map[string][]string(nil)".to_owned()
        } else {
            format!("map[string][]string{{{}}}", fields.collect::<Vec<_>>().join(", "))
        };
        ApiError::bad_request(format!(
            "requested &user.DefaultInfo{{Name:\"\", UID:{}, Groups:{groups}, Extra:{extra}}} without impersonating a user name",
            quoted(self.uid.unwrap_or(""))
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn impersonation_headers() {
        let mut headers = HeaderMap::new();
        assert_eq!(impersonated(&headers), Ok(None));
        headers.insert("impersonate-user", "alice".parse().unwrap());
        headers.append("impersonate-group", "dev".parse().unwrap());
        headers.append("impersonate-group", "ops".parse().unwrap());
        let user = impersonated(&headers).unwrap().unwrap();
        assert_eq!(user.name, "alice");
        assert_eq!(user.groups, ["dev", "ops"]);
    }

    #[test]
    fn incomplete_or_malformed_headers_are_rejected() {
        let nameless = |fields: &str| {
            format!(
                "requested &user.DefaultInfo{{Name:\"\", {fields}}} without impersonating a user name"
            )
        };
        for (name, value, expected) in [
            (
                "impersonate-user",
                b"al\xffice".as_slice(),
                "the header impersonate-user is not UTF-8 text".to_owned(),
            ),
            (
                "impersonate-group",
                b"\x80",
                "the header impersonate-group is not UTF-8 text".to_owned(),
            ),
            (
                "impersonate-group",
                b"g",
                nameless("UID:\"\", Groups:[]string{\"g\"}, Extra:map[string][]string(nil)"),
            ),
            (
                "impersonate-uid",
                b"x",
                nameless("UID:\"x\", Groups:[]string(nil), Extra:map[string][]string(nil)"),
            ),
            (
                "impersonate-extra-scopes",
                b"x",
                nameless(
                    "UID:\"\", Groups:[]string(nil), Extra:map[string][]string{\"scopes\":[]string{\"x\"}}",
                ),
            ),
        ] {
            let mut headers = HeaderMap::new();
            let name: http::HeaderName = name.parse().unwrap();
            headers.insert(name, http::HeaderValue::from_bytes(value).unwrap());
            let error = impersonated(&headers).unwrap_err();
            assert_eq!(error.code().as_u16(), 400);
            assert_eq!(error.status().message, expected);
        }
        let mut headers = HeaderMap::new();
        let name = http::HeaderValue::from_bytes("zoë".as_bytes()).unwrap();
        headers.insert("impersonate-user", name);
        assert_eq!(impersonated(&headers).unwrap().unwrap().name, "zoë");
    }
}
