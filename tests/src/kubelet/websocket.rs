//! The server's side of a WebSocket (RFC 6455), as far as kubectl needs it.

use std::io::{self, Read, Write};

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::{Head, SUCCESS, greeting};

/// Numbered channels, one for each stream.
pub(super) const CHANNELS: &str = "v5.channel.k8s.io";
/// SPDY inside of a WebSocket.
pub(super) const TUNNEL: &str = "SPDY/3.1+portforward.k8s.io";

const STDIN: u8 = 0;
const STDOUT: u8 = 1;
const STATUS: u8 = 3;
/// Closes the channel whose number follows.
const CLOSE: u8 = 255;

/// A byte stream over binary messages.
pub(super) struct WebSocket<S> {
    stream: S,
    unread: Vec<u8>,
}

impl<S: Read + Write> WebSocket<S> {
    pub(super) fn accept(mut stream: S, key: &str, protocol: &str) -> io::Result<WebSocket<S>> {
        const MAGIC: &str = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
        let proof = digest(&SHA1_FOR_LEGACY_USE_ONLY, format!("{key}{MAGIC}").as_bytes());
        let accepted = format!(
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
             Sec-WebSocket-Accept: {}\r\nSec-WebSocket-Protocol: {protocol}\r\n\r\n",
            STANDARD.encode(proof.as_ref())
        );
        stream.write_all(accepted.as_bytes())?;
        stream.flush()?;
        Ok(WebSocket { stream, unread: Vec::new() })
    }

    /// The next message with data; empty at the end.
    fn message(&mut self) -> io::Result<Vec<u8>> {
        loop {
            let mut head = [0; 2];
            self.stream.read_exact(&mut head)?;
            let length = match head[1] & 0x7f {
                126 => u64::from(u16::from_be_bytes(self.array()?)),
                127 => u64::from_be_bytes(self.array()?),
                length => u64::from(length),
            };
            let mask: [u8; 4] = self.array()?;
            let mut data = vec![0; length as usize];
            self.stream.read_exact(&mut data)?;
            data.iter_mut().zip(mask.iter().cycle()).for_each(|(byte, mask)| *byte ^= mask);
            match head[0] & 0x0f {
                8 => return Ok(Vec::new()),
                9 => self.send(0x8a, &data)?,
                1 | 2 if !data.is_empty() => return Ok(data),
                _ => {}
            }
        }
    }

    fn array<const N: usize>(&mut self) -> io::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.stream.read_exact(&mut bytes)?;
        Ok(bytes)
    }

    fn send(&mut self, kind: u8, data: &[u8]) -> io::Result<()> {
        let mut frame = vec![kind];
        match data.len() {
            length @ ..126 => frame.push(length as u8),
            length => {
                frame.push(127);
                frame.extend_from_slice(&(length as u64).to_be_bytes());
            }
        }
        frame.extend_from_slice(data);
        self.stream.write_all(&frame)?;
        self.stream.flush()
    }

    fn send_on_channel(&mut self, channel: u8, text: &[u8]) -> io::Result<()> {
        self.send(0x82, &[&[channel], text].concat())
    }

    /// Exec: prints a greeting, then echoes standard input until it closes.
    pub(super) fn run(&mut self, head: &Head) -> io::Result<()> {
        self.send_on_channel(STDOUT, greeting(head).as_bytes())?;
        while head.wants("input") {
            let message = self.message()?;
            match message[..] {
                [STDIN, ref text @ ..] => {
                    self.send_on_channel(STDOUT, &text.to_ascii_uppercase())?
                }
                [CLOSE, STDIN] | [] => break,
                _ => {}
            }
        }
        self.send_on_channel(STATUS, SUCCESS.as_bytes())?;
        self.send(0x88, &1000u16.to_be_bytes())
    }
}

impl<S: Read + Write> Read for WebSocket<S> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        if self.unread.is_empty() {
            self.unread = self.message()?;
        }
        let length = self.unread.len().min(into.len());
        into[..length].copy_from_slice(&self.unread[..length]);
        self.unread.drain(..length);
        Ok(length)
    }
}

impl<S: Read + Write> Write for WebSocket<S> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.send(0x82, bytes)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.stream.flush()
    }
}
