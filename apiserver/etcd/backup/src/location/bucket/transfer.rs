//! Uploads and downloads, one part at a time. A part that fails is repeated by itself.

use std::io::{self, Cursor, ErrorKind, Read};
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::{Method, Response, StatusCode};
use md5::{Digest as _, Md5};
use rusty_s3::S3Action;

use super::{Bucket, element};
use crate::limits::{PART_BYTES, PARTS, SIGNATURE_LIFETIME};

/// An upload. It becomes a multipart one when it outgrows a part, and is aborted if it is dropped.
pub(crate) struct Parts {
    bucket: Arc<Bucket>,
    key: String,
    part: Vec<u8>,
    id: Option<String>,
    tags: Vec<String>,
}

pub(crate) struct Download {
    bucket: Arc<Bucket>,
    key: String,
    part: Cursor<Vec<u8>>,
    /// Where the next part begins, if there may be one.
    next: Option<usize>,
}

impl Bucket {
    pub(crate) fn upload(self: &Arc<Self>, key: &str) -> Parts {
        Parts {
            bucket: self.clone(),
            key: key.to_owned(),
            part: Vec::new(),
            id: None,
            tags: Vec::new(),
        }
    }

    pub(crate) fn download(self: &Arc<Self>, key: &str) -> Download {
        Download {
            bucket: self.clone(),
            key: key.to_owned(),
            part: Cursor::default(),
            next: Some(0),
        }
    }
}

fn header<'a>(response: &'a Response<Vec<u8>>, name: &str) -> io::Result<&'a str> {
    let value =
        response.headers().get(name).and_then(|value| str::from_utf8(value.as_bytes()).ok());
    value.ok_or_else(|| io::Error::other(format!("the response has no {name} header")))
}

/// A bucket with Object Lock refuses an upload without this header.
const CHECKSUM: &str = "content-md5";

fn checksum(body: &[u8]) -> String {
    STANDARD.encode(Md5::digest(body))
}

fn sign_with<'a>(mut upload: impl S3Action<'a>, checksum: &'a str) -> String {
    upload.headers_mut().insert(CHECKSUM, checksum);
    upload.sign(SIGNATURE_LIFETIME).into()
}

impl Parts {
    pub(crate) fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.part.len() == PART_BYTES && !bytes.is_empty() {
            self.send_part()?;
        }
        let length = bytes.len().min(PART_BYTES - self.part.len());
        self.part.extend_from_slice(&bytes[..length]);
        Ok(length)
    }

    fn send_part(&mut self) -> io::Result<()> {
        let Parts { bucket, key, part, id, tags } = self;
        let id = match id {
            Some(id) => id,
            None => {
                let begun = bucket.call(Method::POST, None, &[], &|own| {
                    bucket.signer.create_multipart_upload(own, key).sign(SIGNATURE_LIFETIME).into()
                })?;
                let given = Some(element(begun.body(), "UploadId")).filter(|id| !id.is_empty());
                id.insert(given.ok_or_else(|| io::Error::other("the response has no UploadId"))?)
            }
        };
        let number = u16::try_from(tags.len() + 1)
            .ok()
            .filter(|number| *number <= PARTS)
            .ok_or(ErrorKind::FileTooLarge)?;
        let sum = checksum(part);
        let sent = bucket.call(Method::PUT, Some((CHECKSUM, &sum)), part, &|own| {
            sign_with(bucket.signer.upload_part(own, key, number, id), &sum)
        })?;
        tags.push(header(&sent, "etag")?.to_owned());
        part.clear();
        Ok(())
    }

    /// The caller reads the file back.
    pub(crate) fn finish(mut self) -> io::Result<()> {
        if self.id.is_some() {
            self.send_part()?;
        }
        let Parts { bucket, key, part, id, tags } = &self;
        let signer = &self.bucket.signer;
        let Some(id) = id else {
            let sum = checksum(part);
            return bucket
                .call(Method::PUT, Some((CHECKSUM, &sum)), part, &|own| {
                    sign_with(signer.put_object(own, key), &sum)
                })
                .map(drop);
        };
        let tags = || tags.iter().map(String::as_str);
        let body = signer.complete_multipart_upload(None, key, id, tags()).body();
        let body = body.map_err(|error| {
            io::Error::other(format!("the server gave a part an invalid ETag: {error}"))
        })?;
        let completed = bucket.call(Method::POST, None, body.as_bytes(), &|own| {
            signer.complete_multipart_upload(own, key, id, tags()).sign(SIGNATURE_LIFETIME).into()
        });
        match completed {
            // An attempt whose response was lost may have completed it.
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => self.id = None,
        }
        Ok(())
    }
}

impl Drop for Parts {
    fn drop(&mut self) {
        let Parts { bucket, key, id: Some(id), .. } = self else { return };
        let _left_to_the_lifecycle_rule = bucket.call(Method::DELETE, None, &[], &|own| {
            bucket.signer.abort_multipart_upload(own, key, id).sign(SIGNATURE_LIFETIME).into()
        });
    }
}

impl Read for Download {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Download { bucket, key, part, next } = self;
        if let Some(start) = next.filter(|_| part.position() == part.get_ref().len() as u64) {
            *part = Cursor::default();
            let range = format!("bytes={start}-{}", start + PART_BYTES - 1);
            let response = bucket.call(Method::GET, Some(("range", &range)), &[], &|own| {
                bucket.signer.get_object(own, key).sign(SIGNATURE_LIFETIME).into()
            })?;
            let end = start + response.body().len();
            *next = match response.status() {
                StatusCode::RANGE_NOT_SATISFIABLE => return Ok(0),
                StatusCode::PARTIAL_CONTENT
                    if !header(&response, "content-range")?.ends_with(&format!("/{end}")) =>
                {
                    Some(end)
                }
                _ => None,
            };
            *part = Cursor::new(response.into_body());
        }
        part.read(buffer)
    }
}
