//! Values as kube-apiserver stores them with `--storage-compression-config`.

use std::io::Write as _;

use flate2::Compression;
use flate2::write::DeflateEncoder;

/// A body with the head that names its algorithm.
pub fn frame(algorithm: u8, body: &[u8]) -> Vec<u8> {
    let head = [0, b'k', b'8', b's', algorithm];
    let checksum = crc32c::crc32c_append(crc32c::crc32c(&head), body).to_le_bytes();
    [&head[..], &checksum[..], body].concat()
}

/// A value that is compressed with deflate.
pub fn compressed(plain: &[u8]) -> Vec<u8> {
    let mut body = Vec::new();
    let mut length = plain.len();
    while length >= 0x80 {
        body.push((length as u8) | 0x80);
        length >>= 7;
    }
    body.push(length as u8);
    let mut encoder = DeflateEncoder::new(body, Compression::fast());
    encoder.write_all(plain).expect("writing to memory works");
    frame(1, &encoder.finish().expect("writing to memory works"))
}
