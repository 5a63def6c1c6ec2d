//! Reads a server's `/metrics` page, and its CPU time and memory from that.

use super::grpc::Endpoint;
use crate::limits;
use futures_rustls::rustls::{ClientConnection, StreamOwned};
use std::error::Error;
use std::io::{Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::sync::Arc;
use std::time::Duration;

/// The process metrics of one page.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct ProcessMetrics {
    pub(crate) cpu: Duration,
    pub(crate) resident_bytes: u64,
    pub(crate) start_unix_seconds: Option<f64>,
}

/// The page at one of several addresses.
pub(crate) struct Scrape {
    pub(crate) process: ProcessMetrics,
    /// The indices of the earlier addresses that appear to lead to the same process.
    pub(crate) matches: Vec<usize>,
}

/// A page has no process ID, and members can start in the same tick. So a page matches another
/// address only if its figures also lie between two readings of that address.
pub(crate) fn scrape_all(endpoints: &[Endpoint]) -> Result<Vec<Scrape>, String> {
    let mut all: Vec<Scrape> = Vec::new();
    for endpoint in endpoints {
        let process = scrape(endpoint)?;
        let mut matches = Vec::new();
        for (index, Scrape { process: before, .. }) in all.iter().enumerate() {
            if process.start_unix_seconds.is_some()
                && process.start_unix_seconds == before.start_unix_seconds
            {
                let after = scrape(&endpoints[index])?;
                let resident = [before, &process, &after].map(|one| one.resident_bytes);
                let is_between = resident.is_sorted() || resident.iter().rev().is_sorted();
                matches.extend(
                    (is_between && (before.cpu..=after.cpu).contains(&process.cpu))
                        .then_some(index),
                );
            }
        }
        all.push(Scrape { process, matches });
    }
    Ok(all)
}

/// Fetches the page of `endpoint`, with its TLS settings and credentials.
fn scrape(endpoint: &Endpoint) -> Result<ProcessMetrics, String> {
    let result = fetch(endpoint, "/metrics")
        .map_err(|error| error.to_string())
        .and_then(|page| parse(&page));
    result.map_err(|error| format!("{}/metrics: {error}", endpoint.authority()))
}

/// The whole page of `endpoint`.
pub(crate) fn metrics_page(endpoint: &Endpoint) -> Result<String, String> {
    let response = fetch(endpoint, "/metrics").map_err(|error| error.to_string())?;
    body(&response).map(str::to_owned)
}

/// Whether `endpoint` refuses its page to this user.
pub(crate) fn is_forbidden(endpoint: &Endpoint) -> bool {
    fetch(endpoint, "/metrics").is_ok_and(|response| status(&response) == Some(403))
}

/// HTTP/1.0, because etcd serves only gRPC over cleartext HTTP/2, and because it rules out chunks.
fn fetch(endpoint: &Endpoint, path: &str) -> Result<String, Box<dyn Error>> {
    let authority = endpoint.authority();
    let base = endpoint.base_path();
    let mut request = format!("GET {base}{path} HTTP/1.0\r\nhost: {authority}\r\n").into_bytes();
    let mut headers = http::HeaderMap::new();
    endpoint.add_headers(&mut headers);
    headers.entry(http::header::USER_AGENT).or_insert(crate::AGENT);
    for (name, value) in &headers {
        request.extend([name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
    }
    request.extend(b"\r\n");
    let mut connected = Err(std::io::Error::other("the name has no address"));
    for address in authority.to_socket_addrs()? {
        connected =
            connected.or_else(|_| TcpStream::connect_timeout(&address, limits::SCRAPE_TIMEOUT));
    }
    let socket = connected?;
    socket.set_read_timeout(Some(limits::SCRAPE_TIMEOUT))?;
    let Some(tls) = endpoint.tls() else { return exchange(socket, &request) };
    let mut config = (*tls.config).clone();
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    let session = ClientConnection::new(Arc::new(config), tls.name.clone())?;
    exchange(StreamOwned::new(session, socket), &request)
}

fn exchange(mut stream: impl Read + Write, request: &[u8]) -> Result<String, Box<dyn Error>> {
    stream.write_all(request)?;
    let mut page = Vec::new();
    match stream.take(limits::RESPONSE_BYTES_MAX as u64).read_to_end(&mut page) {
        // Not every server sends a TLS close_notify.
        Err(error) if error.kind() != std::io::ErrorKind::UnexpectedEof => Err(error.into()),
        _ => Ok(String::from_utf8_lossy(&page).into_owned()),
    }
}

fn status(response: &str) -> Option<u16> {
    response.split(' ').nth(1)?.parse().ok()
}

fn body(response: &str) -> Result<&str, String> {
    match status(response) {
        Some(200) => Ok(response.split_once("\r\n\r\n").unwrap_or_default().1),
        Some(status) => Err(format!("HTTP {status}")),
        None => Err("no HTTP response".to_owned()),
    }
}

fn parse(response: &str) -> Result<ProcessMetrics, String> {
    let page = body(response)?;
    let value = |name: &str| {
        let mut lines = page.lines().filter_map(|line| line.strip_prefix(name));
        let text = lines.find_map(|rest| rest.strip_prefix(' ')?.split(' ').next());
        text.and_then(|text| text.parse::<f64>().ok()).ok_or(format!("no {name}"))
    };
    let cpu = Duration::try_from_secs_f64(value("process_cpu_seconds_total")?);
    Ok(ProcessMetrics {
        cpu: cpu.map_err(|error| format!("process_cpu_seconds_total: {error}"))?,
        resident_bytes: value("process_resident_memory_bytes")? as u64,
        start_unix_seconds: value("process_start_time_seconds").ok(),
    })
}

/// The versions that running servers give at `/version`, if any does, each with its build.
pub fn version(endpoints: &[Endpoint]) -> Option<String> {
    let version = |endpoint| {
        let response = fetch(endpoint, "/version").ok()?;
        let body: serde_json::Value =
            serde_json::from_str(response.split_once("\r\n\r\n")?.1).ok()?;
        let version = body.get("etcdserver").or(body.get("gitVersion"))?.as_str()?;
        // That is the version of the API, which several products implement.
        let page = fetch(endpoint, "/metrics").unwrap_or_default();
        let build = |line: &str| {
            let (product, labels) = line.split_once("_build_info{")?;
            let labels = labels.split_once('}')?.0.replace('"', "");
            (!["go", "kubernetes"].contains(&product)).then(|| format!("{product} {labels}"))
        };
        let commit = body["gitCommit"].as_str().filter(|commit| !commit.is_empty());
        Some(match page.lines().find_map(build).as_deref().or(commit) {
            Some(build) => format!("{version} ({build})"),
            None => version.to_owned(),
        })
    };
    let versions = crate::result::identity::distinct(endpoints.iter().filter_map(version));
    (!versions.is_empty()).then(|| versions.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_metrics_are_read_or_their_absence_is_named() {
        let page = "HTTP/1.0 200 OK\r\n\r\n# HELP process_cpu_seconds_total x\n\
                    process_cpu_seconds_total 1.5\nprocess_resident_memory_bytes 2.5e+07\n";
        let expected = ProcessMetrics {
            cpu: Duration::from_millis(1500),
            resident_bytes: 25_000_000,
            start_unix_seconds: None,
        };
        assert_eq!(parse(page), Ok(expected));
        assert_eq!(parse("HTTP/1.0 403 Forbidden\r\n\r\n"), Err("HTTP 403".to_owned()));
        assert!(parse("HTTP/1.0 200 OK\r\n\r\n").unwrap_err().contains("process_cpu"));
        assert!(parse(&page.replace("1.5", "-1")).is_err());
    }
}
