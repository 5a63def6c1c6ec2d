//! Flow control and failure detection for the dialing end of a connection.
//!
//! Sockets and proxies buffer megabytes, and whatever is written waits behind them. So the backlog stays in
//! the [`Outbox`], where heartbeats overtake it, and only a *window* of bytes is in flight. A pong confirms
//! all bytes that were sent before its ping. The window is what the peer has confirmed lately, so it doubles
//! with each round trip until the link is full, and shrinks when the link slows down.
//!
//! "Lately" depends on the round trip of the empty link, which pings without data before them measure. Late
//! pongs mean either a full link or a longer route. To tell which, the link is drained now and then.
//!
//! A connection has failed only if no pong comes. The other end repeats its last pong while any bytes arrive.

use std::collections::VecDeque;

use super::frame::Kind;
use super::limits::{FRAME_BYTES_MIN, QUEUE_DELAY_US, SILENCE_US, WINDOW_BYTES_MIN};
use super::{Outbox, wire};

/// Pings for each window of data. The window then moves before it is used up, and one pong cannot make a
/// slow link look fast.
const PINGS_PER_WINDOW: u64 = 4;

/// Horizons between two drains. A drain leaves the link idle for one round trip, a twentieth of that time.
const HORIZONS_PER_DRAIN: u64 = 10;

/// A ping without a pong. Its number is the time when it was sent.
#[derive(Debug, Clone, Copy)]
struct Ping {
    sent_us: u64,
    /// The bytes that were sent before it, and those of them that were in flight.
    position: u64,
    in_flight: u64,
}

/// The state of one outgoing connection.
#[derive(Debug)]
pub struct Flow {
    /// Bytes since the handshake.
    sent: u64,
    confirmed: u64,
    pings: VecDeque<Ping>,
    last_ping: Option<Ping>,
    /// The first ping precedes all data, so that the peer has a pong to repeat.
    is_ping_due: bool,
    /// The time of each recent pong and the bytes that it has confirmed, and their sum.
    recent: VecDeque<(u64, u64)>,
    recent_bytes: u64,
    /// Twice the most bytes that were in flight without causing a delay. A distant peer may get as many at
    /// once after a pause.
    undelayed_bytes: u64,
    /// The round trip of the empty link, and when it was measured.
    base_us: u64,
    measured_us: u64,
    last_round_trip_us: u64,
    /// No data is sent until all pings are answered.
    is_draining: bool,
    heard_us: u64,
    checked_us: u64,
}

impl Flow {
    pub fn new(now_us: u64) -> Flow {
        Flow {
            sent: 0,
            confirmed: 0,
            pings: VecDeque::new(),
            last_ping: None,
            is_ping_due: true,
            recent: VecDeque::new(),
            recent_bytes: 0,
            undelayed_bytes: 0,
            base_us: 0,
            measured_us: now_us,
            last_round_trip_us: 0,
            is_draining: false,
            heard_us: now_us,
            checked_us: now_us,
        }
    }

    /// Fills the empty `batch` with what may be written now. Returns whether data waits for the window.
    pub fn fill(&mut self, outbox: &mut Outbox, batch: &mut Vec<u8>, now_us: u64) -> bool {
        let Some(version) = outbox.version() else { return false };
        if std::mem::take(&mut self.is_ping_due) {
            self.ping(version, batch, now_us);
        }
        if self.is_draining && !self.pings.is_empty() {
            outbox.fill_within(batch, 0);
            self.sent += batch.len() as u64;
            return outbox.data_bytes() > 0;
        }
        if std::mem::take(&mut self.is_draining) {
            // Only urgent messages are unconfirmed, and they have had a round trip to leave.
            self.confirmed = self.sent;
            self.ping(version, batch, now_us);
        }
        let window = self.window(now_us);
        let room = window.saturating_sub(self.sent - self.confirmed);
        let room = room as usize;
        let step = (window / PINGS_PER_WINDOW) as usize;
        for _ in 0..PINGS_PER_WINDOW {
            let unpinged =
                self.sent + batch.len() as u64 - self.last_ping.map_or(0, |last| last.position);
            let ping_at = batch.len() + step.saturating_sub(unpinged as usize);
            outbox.fill_within(batch, room.min(ping_at));
            if batch.len() < ping_at {
                break;
            }
            self.ping(version, batch, now_us);
        }
        self.sent += batch.len() as u64;
        outbox.data_bytes() > room.saturating_sub(batch.len())
    }

    fn ping(&mut self, version: u16, batch: &mut Vec<u8>, now_us: u64) {
        let sent_us = self.last_ping.map_or(now_us, |last| now_us.max(last.sent_us + 1));
        let position = self.sent + batch.len() as u64;
        let ping = Ping { sent_us, position, in_flight: position - self.confirmed };
        batch.extend(wire::ping(Kind::Ping, version, sent_us));
        self.pings.push_back(ping);
        self.last_ping = Some(ping);
    }

    /// The longest round trip of a link whose buffers are not too full.
    fn horizon_us(&self) -> u64 {
        2 * self.base_us + QUEUE_DELAY_US
    }

    fn window(&mut self, now_us: u64) -> u64 {
        let oldest_us = now_us.saturating_sub(self.horizon_us());
        while let Some((_, bytes)) = self.recent.pop_front_if(|(at_us, _)| *at_us < oldest_us) {
            self.recent_bytes -= bytes;
        }
        WINDOW_BYTES_MIN + self.recent_bytes.max(self.undelayed_bytes)
    }

    /// Takes a pong. Returns its round trip in microseconds, unless it is a repetition.
    pub fn pong(&mut self, number: u64, now_us: u64) -> Option<u64> {
        self.heard(now_us);
        let ping = self.pings.pop_front_if(|ping| ping.sent_us == number)?;
        let round_trip_us = now_us.saturating_sub(ping.sent_us);
        self.last_round_trip_us = round_trip_us;
        if ping.in_flight < FRAME_BYTES_MIN as u64 || round_trip_us < self.base_us {
            self.base_us = round_trip_us;
            self.measured_us = now_us;
        }
        if round_trip_us <= 2 * self.base_us {
            self.undelayed_bytes = self.undelayed_bytes.max(2 * ping.in_flight);
        } else if round_trip_us > self.horizon_us() {
            self.undelayed_bytes /= 2;
        }
        let bytes = ping.position - std::mem::replace(&mut self.confirmed, ping.position);
        self.recent.push_back((now_us, bytes));
        self.recent_bytes += bytes;
        Some(round_trip_us)
    }

    /// Records a sign of life that came by another way.
    pub fn heard(&mut self, at_us: u64) {
        self.heard_us = self.heard_us.max(at_us);
    }

    /// Makes a ping due, and returns whether the connection is alive. Call it once a second.
    pub fn tick(&mut self, now_us: u64) -> bool {
        self.is_ping_due = !self.is_draining;
        let horizon_us = self.horizon_us();
        self.is_draining |= self.last_round_trip_us > horizon_us
            && now_us >= self.measured_us + HORIZONS_PER_DRAIN * horizon_us;
        if now_us - std::mem::replace(&mut self.checked_us, now_us) > SILENCE_US / 2 {
            // This core was blocked and sent no pings, so the peer has missed none.
            self.heard(now_us);
        }
        now_us.saturating_sub(self.heard_us) <= SILENCE_US
    }
}

#[cfg(test)]
mod tests;
