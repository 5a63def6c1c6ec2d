//! Filters the headers of proxied requests and responses.

use http::header::{self, HeaderMap, HeaderName, HeaderValue};
use mainstay_net::ConnectionInfo;

/// Hop-by-hop headers (RFC 9110, section 7.6.1).
const HOP_BY_HOP: [HeaderName; 8] = [
    header::CONNECTION,
    HeaderName::from_static("proxy-connection"),
    HeaderName::from_static("keep-alive"),
    header::PROXY_AUTHENTICATE,
    header::PROXY_AUTHORIZATION,
    header::TE,
    header::TRANSFER_ENCODING,
    header::UPGRADE,
];

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// The WebSocket subprotocol prefix in which browsers send a bearer token.
const BEARER_PROTOCOL: &str = "base64url.bearer.authorization.k8s.io.";

/// Removes hop-by-hop headers.
pub(super) fn remove_hop_by_hop(headers: &mut HeaderMap) {
    let named: Vec<HeaderName> = headers
        .get_all(header::CONNECTION)
        .iter()
        .filter_map(|value| str::from_utf8(value.as_bytes()).ok())
        .flat_map(|value| value.split(','))
        .filter_map(|name| name.trim().parse().ok())
        .collect();
    for name in HOP_BY_HOP.iter().chain(&named) {
        headers.remove(name);
    }
}

/// Removes the headers meant only for this server: credentials and impersonation.
pub(super) fn remove_credentials(headers: &mut HeaderMap) {
    headers.remove(header::AUTHORIZATION);
    let is_ours = |name: &HeaderName| {
        let name = name.as_str();
        name.starts_with("impersonate-") || name.starts_with("x-remote-")
    };
    let ours: Vec<HeaderName> = headers.keys().filter(|name| is_ours(name)).cloned().collect();
    for name in ours {
        headers.remove(name);
    }
    let lines = headers.get_all(header::SEC_WEBSOCKET_PROTOCOL).iter();
    let lines: Vec<_> = lines.map(|line| String::from_utf8_lossy(line.as_bytes())).collect();
    let protocols = lines.join(",");
    if protocols.contains(BEARER_PROTOCOL) {
        let others = protocols.split(',').map(str::trim);
        let others: Vec<&str> = others.filter(|one| !one.starts_with(BEARER_PROTOCOL)).collect();
        let others =
            HeaderValue::from_bytes(others.join(", ").as_bytes()).expect("parts of a header");
        headers.insert(header::SEC_WEBSOCKET_PROTOCOL, others);
    }
}

/// Appends the client's address to `X-Forwarded-For`.
pub(super) fn add_forwarded_for(headers: &mut HeaderMap, connection: &ConnectionInfo) {
    let Some(client) = connection.peer_address else { return };
    let client = client.ip().to_canonical().to_string();
    let earlier = headers.get_all(&FORWARDED_FOR).iter().map(HeaderValue::as_bytes);
    let all: Vec<&[u8]> = earlier.chain([client.as_bytes()]).collect();
    let all =
        HeaderValue::from_bytes(&all.join(&b", "[..])).expect("parts of headers and an address");
    headers.insert(FORWARDED_FOR, all);
}

/// Whether the request asks for a protocol upgrade.
pub(super) fn wants_upgrade(headers: &HeaderMap) -> bool {
    let connection = headers.get_all(header::CONNECTION).iter();
    connection
        .filter_map(|value| str::from_utf8(value.as_bytes()).ok())
        .any(|value| value.to_ascii_lowercase().contains("upgrade"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(lines: &[(&str, &str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in lines {
            headers.append(name.parse::<HeaderName>().unwrap(), value.parse().unwrap());
        }
        headers
    }

    #[test]
    fn what_goes_on_and_what_does_not() {
        let mut sent = headers(&[
            ("connection", "x-mine, Upgrade"),
            ("x-mine", "1"),
            ("upgrade", "SPDY/3.1"),
            ("authorization", "Bearer x"),
            ("impersonate-user", "x"),
            ("x-remote-group", "system:masters"),
            ("sec-websocket-protocol", "v4.channel.k8s.io"),
            (
                "sec-websocket-protocol",
                "base64url.bearer.authorization.k8s.io.abc, v5.channel.k8s.io",
            ),
            ("x-forwarded-for", "10.0.0.9"),
            ("accept", "x"),
        ]);
        assert!(wants_upgrade(&sent));
        remove_hop_by_hop(&mut sent);
        remove_credentials(&mut sent);
        let client = Some("192.0.2.7:99".parse().unwrap());
        let connection = ConnectionInfo { peer_address: client, ..Default::default() };
        add_forwarded_for(&mut sent, &connection);
        let expected = headers(&[
            ("sec-websocket-protocol", "v4.channel.k8s.io, v5.channel.k8s.io"),
            ("x-forwarded-for", "10.0.0.9, 192.0.2.7"),
            ("accept", "x"),
        ]);
        assert_eq!(sent, expected);
        assert!(!wants_upgrade(&sent));
    }

    #[test]
    fn a_subprotocol_need_not_be_ascii() {
        let offered =
            HeaderValue::from_bytes(format!("é, {BEARER_PROTOCOL}abc").as_bytes()).unwrap();
        let mut sent = HeaderMap::from_iter([(header::SEC_WEBSOCKET_PROTOCOL, offered)]);
        remove_credentials(&mut sent);
        assert_eq!(sent[header::SEC_WEBSOCKET_PROTOCOL].as_bytes(), "é".as_bytes());
    }
}
