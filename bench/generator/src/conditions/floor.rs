//! The least latency that the network and the disk allow, measured as the servers meet them.

use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::delay::Delay;
use super::network::Proxy;
use crate::limits;

const BLOCK: [u8; 4096] = [1; 4096];

/// Medians, in microseconds; all 0 if nothing was measured.
#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
pub struct Floor {
    /// From a client to a server and back.
    pub(crate) client_round_trip_us: f64,
    /// From a member to another and back; 0 if there is one member.
    pub(crate) member_round_trip_us: f64,
    /// A write of 4 KiB and its flush, on the disks of a majority.
    pub(crate) flush_us: f64,
}

impl Floor {
    /// Measures with a file in `directory`. `round_trip` is the delay between members, if there are
    /// several.
    pub(crate) fn measure(directory: &Path, round_trip: Option<Duration>) -> Result<Self, String> {
        let failed = |error| format!("cannot measure a round trip on loopback: {error}");
        let client_round_trip_us = round_trip_us(Duration::ZERO).map_err(failed)?;
        let member_round_trip_us = match round_trip {
            None => 0.0,
            Some(Duration::ZERO) => client_round_trip_us,
            Some(delay) => round_trip_us(delay).map_err(failed)?,
        };
        let flush_us = flush_us(&directory.join("floor")).map_err(|error| {
            format!("cannot measure a flush in {}: {error}", directory.display())
        })?;
        Ok(Self { client_round_trip_us, member_round_trip_us, flush_us })
    }

    /// The floor of a write, or of a linearizable read: both hear from a majority.
    pub fn latency_us(&self, is_write: bool) -> f64 {
        let flush_us = if is_write { self.flush_us } else { 0.0 };
        self.client_round_trip_us + self.member_round_trip_us + flush_us
    }

    /// A latency as a multiple of its floor.
    pub fn multiple(&self, latency_us: f64, is_write: bool) -> String {
        multiple(latency_us, self.latency_us(is_write))
    }
}

/// A latency as a multiple of a floor, or a dash if either is unknown.
pub fn multiple(latency_us: f64, floor_us: f64) -> String {
    match latency_us / floor_us {
        multiple if !multiple.is_normal() => "–".to_owned(),
        multiple if multiple < 100.0 => format!("{multiple:.1}×"),
        multiple => format!("{multiple:.0}×"),
    }
}

fn median_us(mut work: impl FnMut() -> io::Result<()>) -> io::Result<f64> {
    let began = Instant::now();
    let mut times = Vec::new();
    // The first one pays for the connection or the file.
    work()?;
    while times.len() < *limits::FLOOR_SAMPLES.start()
        || (times.len() < *limits::FLOOR_SAMPLES.end() && began.elapsed() < limits::FLOOR_TIME)
    {
        let started = Instant::now();
        work()?;
        times.push(started.elapsed());
    }
    times.sort_unstable();
    Ok(times[times.len() / 2].as_secs_f64() * 1e6)
}

fn flush_us(path: &Path) -> io::Result<f64> {
    let file = File::create_new(path)?;
    median_us(|| file.write_all_at(&BLOCK, 0).and_then(|()| file.sync_data()))
}

fn round_trip_us(delay: Duration) -> io::Result<f64> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let port = listener.local_addr()?.port();
    let proxy = (!delay.is_zero()).then(|| Proxy::start(0, port, Delay::of(delay)));
    let proxy = proxy.transpose().map_err(io::Error::other)?;
    let mut client =
        TcpStream::connect((Ipv4Addr::LOCALHOST, proxy.as_ref().map_or(port, Proxy::port)))?;
    let server = listener.accept()?.0;
    client.set_nodelay(true).and(server.set_nodelay(true))?;
    std::thread::scope(|scope| {
        // It ends when the client is dropped.
        scope.spawn(move || {
            let mut byte = [0];
            while (&server).read_exact(&mut byte).and_then(|()| (&server).write_all(&byte)).is_ok()
            {
            }
        });
        median_us(move || client.write_all(&[0]).and_then(|()| client.read_exact(&mut [0])))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::servers::server::ScratchDirectory;

    #[test]
    fn the_floor_includes_the_delay_between_members() {
        let directory = ScratchDirectory::create(&std::env::temp_dir(), "test-floor").unwrap();
        let floor = Floor::measure(directory.path(), Some(Duration::from_millis(40))).unwrap();
        assert!(floor.member_round_trip_us >= 40_000.0, "{floor:?}");
        assert!(floor.client_round_trip_us > 0.0 && floor.flush_us > 0.0, "{floor:?}");
    }

    #[test]
    fn only_writes_pay_for_a_flush() {
        let floor =
            Floor { client_round_trip_us: 50.0, member_round_trip_us: 950.0, flush_us: 1000.0 };
        assert_eq!(floor.multiple(5000.0, true), "2.5×");
        assert_eq!(floor.multiple(5000.0, false), "5.0×");
        assert_eq!(floor.multiple(0.0, true), "–");
        assert_eq!(Floor::default().multiple(5000.0, true), "–");
    }
}
