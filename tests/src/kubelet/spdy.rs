//! The server's side of SPDY/3.1, as far as kubectl needs it.

use std::collections::HashMap;
use std::io::{self, Read, Write};

use flate2::{Decompress, FlushDecompress};

use super::{Head, SUCCESS, greeting};

/// The protocol's preset dictionary for header compression.
const DICTIONARY: &[u8] = include_bytes!("spdy-dictionary.bin");

/// More than the headers of one stream take.
const HEADERS_BYTES: usize = 32 << 10;

const SYN_STREAM: u16 = 1;
const SYN_REPLY: u16 = 2;
const PING: u16 = 6;
const GOAWAY: u16 = 7;
/// The last frame of one side of a stream.
const FIN: u8 = 1;

enum Frame {
    /// A stream begins, with these headers.
    Begin {
        stream: u32,
        headers: HashMap<String, String>,
    },
    Data {
        stream: u32,
        is_last: bool,
        data: Vec<u8>,
    },
    /// The client has gone.
    End,
}

pub(super) struct Spdy<S> {
    stream: S,
    inflate: Decompress,
    /// Whether the zlib header has been written.
    has_written: bool,
}

impl<S: Read + Write> Spdy<S> {
    pub(super) fn new(stream: S) -> Spdy<S> {
        Spdy { stream, inflate: Decompress::new(true), has_written: false }
    }

    /// Reads the next relevant frame, and responds to pings.
    fn frame(&mut self) -> io::Result<Frame> {
        loop {
            let mut head = [0; 8];
            match self.stream.read_exact(&mut head) {
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                    return Ok(Frame::End);
                }
                read => read?,
            }
            let first = u32::from_be_bytes([head[0], head[1], head[2], head[3]]);
            let length = u32::from_be_bytes([0, head[5], head[6], head[7]]) as usize;
            let mut data = vec![0; length];
            self.stream.read_exact(&mut data)?;
            if first >> 31 == 0 {
                return Ok(Frame::Data { stream: first, is_last: head[4] & FIN != 0, data });
            }
            match first as u16 {
                SYN_STREAM => {
                    let stream = u32::from_be_bytes([data[0], data[1], data[2], data[3]]);
                    let headers = self.headers(&data[10..]);
                    self.send(SYN_REPLY, &[&data[..4], &self.no_headers()].concat())?;
                    self.has_written = true;
                    return Ok(Frame::Begin { stream, headers });
                }
                PING => self.send(PING, &data)?,
                GOAWAY => return Ok(Frame::End),
                _ => {}
            }
        }
    }

    fn send(&mut self, kind: u16, data: &[u8]) -> io::Result<()> {
        let head = [0x8003_0000 | u32::from(kind), data.len() as u32].map(u32::to_be_bytes);
        self.stream.write_all(&[&head.concat(), data].concat())?;
        self.stream.flush()
    }

    fn send_data(&mut self, stream: u32, data: &[u8], is_last: bool) -> io::Result<()> {
        let flags = if is_last { u32::from(FIN) << 24 } else { 0 };
        let head = [stream, flags | data.len() as u32].map(u32::to_be_bytes);
        self.stream.write_all(&[&head.concat(), data].concat())?;
        self.stream.flush()
    }

    /// An empty header list as a stored deflate block.
    fn no_headers(&self) -> Vec<u8> {
        let head: &[u8] = if self.has_written { &[] } else { &[0x78, 0x01] };
        // The trailing empty block is a sync flush.
        [head, &[0, 4, 0, 0xfb, 0xff], &[0; 4], &[0, 0, 0, 0xff, 0xff]].concat()
    }

    fn headers(&mut self, block: &[u8]) -> HashMap<String, String> {
        let plain = self.decompress(block);
        let mut rest = &plain[4..];
        let mut text = || {
            let (length, after) = rest.split_at(4);
            let length = u32::from_be_bytes(length.try_into().expect("four bytes")) as usize;
            let (text, after) = after.split_at(length);
            rest = after;
            String::from_utf8_lossy(text).into_owned()
        };
        let count = u32::from_be_bytes(plain[..4].try_into().expect("four bytes"));
        (0..count).map(|_| (text(), text())).collect()
    }

    fn decompress(&mut self, mut block: &[u8]) -> Vec<u8> {
        let mut plain = Vec::with_capacity(HEADERS_BYTES);
        let before = self.inflate.total_in();
        if let Err(error) = self.inflate.decompress_vec(block, &mut plain, FlushDecompress::Sync) {
            assert!(error.needs_dictionary().is_some(), "{error}");
            self.inflate.set_dictionary(DICTIONARY).expect("the protocol's dictionary");
            block = &block[(self.inflate.total_in() - before) as usize..];
            self.inflate.decompress_vec(block, &mut plain, FlushDecompress::Sync).expect("headers");
        }
        plain
    }

    /// Port forwarding: echoes each connection's input in upper case.
    pub(super) fn forward(&mut self) -> io::Result<()> {
        loop {
            match self.frame()? {
                Frame::Begin { headers, .. } => assert_eq!(headers["port"], "8080"),
                Frame::Data { stream, is_last, data } => {
                    self.send_data(stream, &data.to_ascii_uppercase(), is_last)?;
                }
                Frame::End => return Ok(()),
            }
        }
    }

    /// Exec: prints a greeting, then echoes standard input until it closes.
    pub(super) fn run(&mut self, head: &Head) -> io::Result<()> {
        let expected = ["input", "output", "error"].iter().filter(|name| head.wants(name)).count();
        let mut streams = HashMap::new();
        // One more stream carries the exit status.
        while streams.len() <= expected {
            match self.frame()? {
                Frame::Begin { stream, headers } => {
                    streams.insert(headers["streamtype"].clone(), stream);
                }
                Frame::Data { .. } => {}
                Frame::End => return Ok(()),
            }
        }
        self.send_data(streams["stdout"], greeting(head).as_bytes(), false)?;
        while let Some(stdin) = streams.get("stdin") {
            match self.frame()? {
                Frame::Data { stream, is_last, data } if stream == *stdin => {
                    self.send_data(streams["stdout"], &data.to_ascii_uppercase(), false)?;
                    if is_last {
                        break;
                    }
                }
                Frame::End => return Ok(()),
                _ => {}
            }
        }
        self.send_data(streams["error"], SUCCESS.as_bytes(), true)?;
        for name in ["stdout", "stderr"] {
            if let Some(stream) = streams.get(name) {
                self.send_data(*stream, &[], true)?;
            }
        }
        // Until the client has read all that and goes.
        while !matches!(self.frame()?, Frame::End) {}
        Ok(())
    }
}
