//! Where a request to an aggregated server goes, and how it names its user.

use http::{HeaderMap, HeaderName, HeaderValue};
use mainstay_credentials::User;
use mainstay_net::client::Route;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::Remote;
use crate::webhook::{Network, ServiceAddress};

/// The server's host and port, and how to connect to it.
///
/// # Errors
/// The Service's port cannot be resolved; the text is kube-apiserver's.
pub async fn route(network: &dyn Network, remote: &Remote) -> Result<(String, Route), String> {
    let (authority, address) =
        match network.resolve(&remote.namespace, &remote.service, remote.port).await? {
            ServiceAddress::Address(address) => (address.to_string(), Some(address)),
            ServiceAddress::Host(authority) => (authority, None),
        };
    Ok((authority, Route { address, tls: remote.tls.clone() }))
}

/// The request headers that identify the user to a server that trusts the proxy client certificate.
/// A part of them would be another identity.
pub fn identity(user: &User) -> Result<HeaderMap, http::Error> {
    let mut headers = HeaderMap::new();
    let mut add = |name: &str, text: &str| -> Result<bool, http::Error> {
        Ok(headers
            .try_append(HeaderName::try_from(name)?, HeaderValue::from_bytes(text.as_bytes())?)?)
    };
    add("x-remote-user", &user.name)?;
    if !user.uid.is_empty() {
        add("x-remote-uid", &user.uid)?;
    }
    for group in &user.groups {
        add("x-remote-group", group)?;
    }
    for (key, values) in &user.extra {
        let name = format!("x-remote-extra-{}", escape(key));
        for value in values {
            add(&name, value)?;
        }
    }
    Ok(headers)
}

/// Percent-encodes the bytes that are invalid in a header name.
fn escape(key: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'!')
        .remove(b'#')
        .remove(b'$')
        .remove(b'&')
        .remove(b'\'')
        .remove(b'*')
        .remove(b'+')
        .remove(b'-')
        .remove(b'.')
        .remove(b'^')
        .remove(b'_')
        .remove(b'`')
        .remove(b'|')
        .remove(b'~');
    utf8_percent_encode(key, ESCAPED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_need_not_be_ascii() {
        let user = User { name: "zoë".into(), groups: vec!["開発".into()], ..User::default() };
        let headers = identity(&user).unwrap();
        assert_eq!(headers["x-remote-user"].as_bytes(), "zoë".as_bytes());
        assert_eq!(headers["x-remote-group"].as_bytes(), "開発".as_bytes());
    }
}
