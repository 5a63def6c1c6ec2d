//! The client side of SPDY/3.1, as far as a kubelet's `exec` and `attach` need it. Like
//! Kubernetes's own implementation, it has no flow control beyond that of TCP.

use std::io;

use futures_util::io::{AsyncRead, AsyncReadExt};

const CONTROL: u32 = 0x8003_0000;
const SYN_STREAM: u16 = 1;
const SYN_REPLY: u16 = 2;
const RST_STREAM: u16 = 3;
const PING: u16 = 6;
const FIN: u8 = 1;

/// The largest frame that is accepted. Kubelets send at most 32 KiB.
const FRAME_BYTES: usize = 1 << 20;

/// Starts the zlib stream of header blocks, with the ID of the protocol's preset dictionary. The
/// blocks are stored uncompressed, so the dictionary itself is not needed.
const ZLIB_HEADER: [u8; 6] = [0x78, 0x20, 0xe3, 0xc6, 0xa7, 0xc2];

/// An empty stored block, which makes the peer's decompressor return what it has.
const SYNC_FLUSH: [u8; 5] = [0, 0, 0, 0xff, 0xff];

/// A frame from the server.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Frame {
    /// The server accepted a stream.
    Reply,
    /// A reset counts as an empty last frame, because kubelets reset finished streams.
    Data {
        stream: u32,
        data: Vec<u8>,
        is_last: bool,
    },
    Ping(u32),
    Other,
}

fn frame(first: u32, flags: u8, payload: &[u8]) -> Vec<u8> {
    assert!(payload.len() < 1 << 24, "callers limit their payloads");
    let second = u32::from(flags) << 24 | payload.len() as u32;
    [&first.to_be_bytes()[..], &second.to_be_bytes(), payload].concat()
}

/// Opens `stream` with the `streamtype` header. Stream 1 must be opened first.
pub(super) fn open(stream: u32, stream_type: &str) -> Vec<u8> {
    let mut headers = 1u32.to_be_bytes().to_vec();
    for text in ["streamtype", stream_type] {
        headers.extend((text.len() as u32).to_be_bytes().into_iter().chain(text.bytes()));
    }
    let length = headers.len() as u16;
    let parts: [&[u8]; 8] = [
        &stream.to_be_bytes(),
        &[0; 6], // associated stream, priority and slot
        if stream == 1 { &ZLIB_HEADER } else { &[] },
        &[0], // a stored block that is not the last
        &length.to_le_bytes(),
        &(!length).to_le_bytes(),
        &headers,
        &SYNC_FLUSH,
    ];
    frame(CONTROL | u32::from(SYN_STREAM), 0, &parts.concat())
}

pub(super) fn data(stream: u32, data: &[u8], is_last: bool) -> Vec<u8> {
    frame(stream, if is_last { FIN } else { 0 }, data)
}

/// A ping or its reply. The IDs of a client's own pings are odd.
pub(super) fn ping(id: u32) -> Vec<u8> {
    frame(CONTROL | u32::from(PING), 0, &id.to_be_bytes())
}

pub(super) async fn read(input: &mut (impl AsyncRead + Unpin)) -> io::Result<Frame> {
    let mut head = [0; 8];
    input.read_exact(&mut head).await?;
    let [a, b, c, d, flags, length @ ..] = head;
    let length = u32::from_be_bytes([0, length[0], length[1], length[2]]) as usize;
    if length > FRAME_BYTES {
        return Err(io::Error::other(format!("a SPDY frame of {length} bytes is too large")));
    }
    let mut payload = vec![0; length];
    input.read_exact(&mut payload).await?;
    if a & 0x80 == 0 {
        let stream = u32::from_be_bytes([a, b, c, d]);
        return Ok(Frame::Data { stream, data: payload, is_last: flags & FIN != 0 });
    }
    let id = payload.first_chunk().map(|bytes| u32::from_be_bytes(*bytes));
    Ok(match (u16::from_be_bytes([c, d]), id) {
        (SYN_REPLY, _) => Frame::Reply,
        (RST_STREAM, Some(stream)) => Frame::Data { stream, data: Vec::new(), is_last: true },
        (PING, Some(id)) => Frame::Ping(id),
        _ => Frame::Other,
    })
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[test]
    fn frames_are_parsed_and_bounded() {
        let parse = |bytes: Vec<u8>| read(&mut &bytes[..]).now_or_never().unwrap().ok();
        let last =
            |data: &[u8]| Some(Frame::Data { stream: 3, data: data.to_vec(), is_last: true });
        assert_eq!(parse(data(3, b"x", true)), last(b"x"));
        assert_eq!(parse(frame(CONTROL | 3, 0, &[0, 0, 0, 3, 0, 0, 0, 5])), last(b""));
        assert_eq!(parse(ping(2)), Some(Frame::Ping(2)));
        assert_eq!(parse(frame(CONTROL | 6, 0, &[])), Some(Frame::Other));
        assert_eq!(parse(data(3, &vec![0; FRAME_BYTES + 1], false)), None);
    }
}
