//! Reads the user from the headers of an authenticating front proxy. The caller must first verify
//! the proxy's client certificate.

use http::HeaderMap;
use mainstay_machinery::request::path::has_valid_escapes;

use crate::User;

/// The names of the headers that carry each user attribute.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Headers {
    pub user: Vec<String>,
    pub uid: Vec<String>,
    pub group: Vec<String>,
    pub extra_prefix: Vec<String>,
}

/// A header value that is not UTF-8.
#[derive(Debug, PartialEq, Eq)]
pub struct Unreadable;

impl Headers {
    /// Removes all headers of these names, and returns them.
    pub fn take(&self, headers: &mut HeaderMap) -> HeaderMap {
        let is_named = |header: &str| {
            let has_prefix = |prefix: &String| {
                header.get(..prefix.len()).is_some_and(|start| start.eq_ignore_ascii_case(prefix))
            };
            let mut names = self.user.iter().chain(&self.uid).chain(&self.group);
            names.any(|name| name.eq_ignore_ascii_case(header))
                || self.extra_prefix.iter().any(has_prefix)
        };
        let mut taken = HeaderMap::new();
        for (name, value) in headers.iter().filter(|(name, _)| is_named(name.as_str())) {
            taken.append(name, value.clone());
        }
        for name in taken.keys() {
            headers.remove(name);
        }
        taken
    }

    /// The user named in the headers, if any.
    pub fn user(&self, headers: &HeaderMap) -> Result<Option<User>, Unreadable> {
        let first = |names: &[String]| {
            let mut values = names.iter().filter_map(|name| headers.get(name.as_str()));
            values.find(|value| !value.is_empty()).map_or(Ok(String::new()), text)
        };
        let name = first(&self.user)?;
        if name.is_empty() {
            return Ok(None);
        }
        let mut user = User { name, uid: first(&self.uid)?, ..User::default() };
        for value in self.group.iter().flat_map(|name| headers.get_all(name.as_str())) {
            if !value.is_empty() {
                user.groups.push(text(value)?);
            }
        }
        for (header, value) in headers {
            for prefix in &self.extra_prefix {
                if let Some(key) = header.as_str().strip_prefix(&prefix.to_ascii_lowercase()) {
                    user.extra.entry(unescape(key)).or_default().push(text(value)?);
                }
            }
        }
        Ok(Some(user))
    }
}

fn text(value: &http::HeaderValue) -> Result<String, Unreadable> {
    String::from_utf8(value.as_bytes().to_vec()).map_err(|_| Unreadable)
}

/// Percent-decodes the key of an extra field. An invalid encoding is returned unchanged.
pub fn unescape(key: &str) -> String {
    let decoded = percent_encoding::percent_decode_str(key).decode_utf8().ok();
    decoded.filter(|_| has_valid_escapes(key)).as_deref().unwrap_or(key).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_is_read_from_headers() {
        let own = |name: &str| vec![name.to_owned()];
        let names = Headers {
            user: own("X-Remote-User"),
            uid: own("X-Remote-Uid"),
            group: own("X-Remote-Group"),
            extra_prefix: own("X-Remote-Extra-"),
        };
        let mut headers = HeaderMap::new();
        assert_eq!(names.user(&headers), Ok(None));
        for (name, value) in [
            ("x-remote-user", "alice"),
            ("x-remote-uid", "7"),
            ("x-remote-group", "dev"),
            ("x-remote-group", "ops"),
            ("x-remote-extra-a%2fb", "c"),
        ] {
            headers.append(name, value.parse().expect("text"));
        }
        headers.append("accept", "*/*".parse().expect("text"));
        let taken = names.take(&mut headers);
        assert_eq!(headers.keys().collect::<Vec<_>>(), ["accept"]);
        headers = taken;
        let user = names.user(&headers).expect("text").expect("somebody");
        assert_eq!((user.name.as_str(), user.uid.as_str()), ("alice", "7"));
        assert_eq!(user.groups, ["dev", "ops"]);
        assert_eq!(user.extra["a/b"], ["c"]);
        headers.insert("x-remote-group", http::HeaderValue::from_bytes(b"\xff").expect("bytes"));
        assert_eq!(names.user(&headers), Err(Unreadable));
    }

    #[test]
    fn escaped_keys() {
        for (key, expected) in [
            ("a%2fb", "a/b"),
            ("a%zz", "a%zz"),
            ("a%", "a%"),
            ("%ff", "%ff"),
            ("%e1%9b%84", "ᛄ"),
            ("%+1", "%+1"),
        ] {
            assert_eq!(unescape(key), expected, "{key}");
        }
    }
}
