//! The CPU time of single operations on a thread that does nothing else.

use std::fs::OpenOptions;
use std::hint::black_box;
use std::io::{self, Read, Write};
use std::mem::ManuallyDrop;
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::sync::Arc;

use futures_rustls::rustls::crypto::aws_lc_rs;
use futures_rustls::rustls::pki_types::PrivateKeyDer;
use futures_rustls::rustls::{
    ClientConfig, ClientConnection, RootCertStore, ServerConfig, ServerConnection, StreamOwned,
};
use rustix::time::{ClockId, clock_gettime};

pub type Failure = Box<dyn std::error::Error>;

const BLOCK_BYTES: usize = 4096;
/// About the size of a Lease with its HTTP headers.
pub const REQUEST_BYTES: usize = 1024;

/// This thread's processor time for one of `count` calls.
fn each_us(count: usize, work: impl FnMut(usize) -> io::Result<()>) -> io::Result<f64> {
    let before = clock_gettime(ClockId::ThreadCPUTime);
    (0..count).try_for_each(work)?;
    let taken = clock_gettime(ClockId::ThreadCPUTime) - before;
    Ok((taken.tv_sec as f64 * 1e6 + taken.tv_nsec as f64 / 1e3) / count as f64)
}

/// Touches each page once. The memory is leaked so that the next run gets new pages; all runs
/// together use as much as a million Leases.
pub fn new_memory_us(megabytes: usize) -> Result<f64, Failure> {
    const MEGABYTE: usize = 1_000_000;
    let memory = Vec::<u8>::with_capacity(megabytes * MEGABYTE);
    let mut memory = ManuallyDrop::new(memory);
    let mut pieces = memory.spare_capacity_mut().chunks_mut(MEGABYTE);
    Ok(each_us(megabytes, |_| {
        for page in pieces.next().into_iter().flat_map(|piece| piece.chunks_mut(BLOCK_BYTES)) {
            black_box(page[0].write(1));
        }
        Ok(())
    })?)
}

/// Direct writes into allocated blocks, which need no file system metadata update.
pub fn write_us(path: &Path, blocks: usize, count: usize) -> Result<f64, Failure> {
    let bytes = blocks * BLOCK_BYTES;
    let memory = vec![1u8; count * bytes + BLOCK_BYTES];
    let all = &memory[memory.as_ptr().align_offset(BLOCK_BYTES)..][..count * bytes];
    let flags = libc::O_DIRECT | libc::O_DSYNC;
    let file = OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .custom_flags(flags)
        .open(path)?;
    file.write_all_at(all, 0)?;
    Ok(each_us(count, |number| file.write_all_at(&all[..bytes], (number * bytes) as u64))?)
}

/// Reads a request from each connection in turn and responds with prepared bytes.
pub fn response_us(connections: usize, bytes: usize, rounds: usize) -> Result<f64, Failure> {
    let (mut servers, mut clients) = connect(connections)?;
    let client_side = std::thread::spawn(move || -> io::Result<()> {
        let mut response = vec![0; bytes];
        clients.iter_mut().try_for_each(|client| client.write_all(&[0; REQUEST_BYTES]))?;
        (0..rounds * connections).try_for_each(|number| {
            let client = &mut clients[number % connections];
            client.read_exact(&mut response)?;
            client.write_all(&[0; REQUEST_BYTES])
        })
    });
    for server in &mut servers {
        server.conn.complete_io(&mut server.sock)?;
    }
    let response = vec![1; bytes];
    let taken_us = each_us(rounds * connections, |number| {
        let server = &mut servers[number % connections];
        server.read_exact(&mut [0; REQUEST_BYTES])?;
        // Each piece is one packet on loopback.
        response.chunks(63 << 10).try_for_each(|piece| server.write_all(piece))
    })?;
    client_side.join().map_err(|_| "the client panicked")??;
    Ok(taken_us)
}

/// Copies a frame header and an event for each watcher, and writes once per connection. No TLS.
pub fn event_us(connections: usize, watchers: usize, rounds: usize) -> Result<f64, Failure> {
    let head = [0; 9];
    let event = [1; 1024];
    let bytes = watchers * (head.len() + event.len());
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let pairs = (0..connections).map(|_| socket_pair(&listener));
    let (mut clients, mut servers): (Vec<_>, Vec<_>) = pairs.collect::<Result<_, _>>()?;
    let watching = std::thread::spawn(move || {
        let mut frames = vec![0; bytes];
        (0..rounds * connections)
            .try_for_each(|number| clients[number % connections].read_exact(&mut frames))
    });
    let mut frames = Vec::with_capacity(bytes);
    let taken_us = each_us(rounds * connections, |number| {
        frames.clear();
        for _ in 0..watchers {
            frames.extend_from_slice(&head);
            frames.extend_from_slice(&event);
        }
        servers[number % connections].write_all(&frames)
    })?;
    watching.join().map_err(|_| "the client panicked")??;
    Ok(taken_us / watchers as f64)
}

/// The client's end and the server's.
fn socket_pair(listener: &TcpListener) -> io::Result<(TcpStream, TcpStream)> {
    let client_side = TcpStream::connect(listener.local_addr()?)?;
    let server_side = listener.accept()?.0;
    client_side.set_nodelay(true).and(server_side.set_nodelay(true))?;
    Ok((client_side, server_side))
}

type Ends<C> = Vec<StreamOwned<C, TcpStream>>;

fn connect(count: usize) -> Result<(Ends<ServerConnection>, Ends<ClientConnection>), Failure> {
    let mut provider = aws_lc_rs::default_provider();
    provider.cipher_suites = vec![aws_lc_rs::cipher_suite::TLS13_AES_128_GCM_SHA256];
    let provider = Arc::new(provider);
    let made = crate::load::tls::self_signed("localhost")?;
    let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let mut roots = RootCertStore::empty();
    roots.add(made.cert.der().clone())?;
    let server = ServerConfig::builder_with_provider(provider.clone())
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![made.cert.into()], key)?;
    let client = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let server = Arc::new(server);
    let client = Arc::new(client);
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let pair = |_| {
        let (client_side, server_side) = socket_pair(&listener)?;
        let client = ClientConnection::new(client.clone(), "localhost".try_into()?)?;
        let server = ServerConnection::new(server.clone())?;
        Ok((StreamOwned::new(server, server_side), StreamOwned::new(client, client_side)))
    };
    (0..count).map(pair).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_counts_and_waiting_does_not() {
        assert!(response_us(1, 8 << 20, 2).unwrap() > response_us(4, 100, 100).unwrap());
        assert!(event_us(2, 3, 50).unwrap() > 0.0);
        let sleep = |_| {
            std::thread::sleep(std::time::Duration::from_millis(200));
            Ok(())
        };
        assert!(each_us(1, sleep).unwrap() < 100_000.0);
    }
}
