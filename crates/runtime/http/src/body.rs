//! Collects a response body within the limits of its client.

use std::io::Read;

use bytes::Bytes;
use flate2::bufread::{MultiGzDecoder, ZlibDecoder};
use reqwest::header::{CONTENT_ENCODING, CONTENT_LENGTH, HeaderMap};
use tokio::sync::OwnedSemaphorePermit;

use crate::client::Options;
use crate::endpoint::Endpoint;
use crate::error::{Error, ErrorKind};
use crate::limits::LARGE_BODY_BYTES;

#[derive(Default)]
struct Buffer {
    bytes: Vec<u8>,
    /// Of `Options::large_bodies`.
    permit: Option<OwnedSemaphorePermit>,
}

impl AsRef<[u8]> for Buffer {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

pub(crate) struct Body<'a> {
    options: &'a Options,
    endpoint: &'a Endpoint,
    buffer: Buffer,
}

impl<'a> Body<'a> {
    pub(crate) fn new(options: &'a Options, endpoint: &'a Endpoint) -> Self {
        Self { options, endpoint, buffer: Buffer::default() }
    }

    /// Waits for a permit if a body of this size needs one.
    pub(crate) async fn reserve(&mut self, bytes: u64) {
        if let Some(large) = &self.options.large_bodies
            && self.buffer.permit.is_none()
            && bytes > LARGE_BODY_BYTES as u64
        {
            self.buffer.permit = large.clone().acquire_owned().await.ok();
        }
    }

    pub(crate) async fn append(&mut self, chunk: &[u8]) -> Result<(), Error> {
        let (bytes, limit) = (self.buffer.bytes.len() + chunk.len(), self.options.body_bytes_max);
        if bytes > limit {
            let message = format!("{}: the response body exceeds {limit} bytes", self.endpoint);
            return Err(Error::new(ErrorKind::BodyTooLarge, message));
        }
        self.reserve(bytes as u64).await;
        self.buffer.bytes.extend_from_slice(chunk);
        Ok(())
    }

    /// The limits apply to the decompressed body too.
    pub(crate) async fn decompress(&mut self, headers: &mut HeaderMap) -> Result<(), Error> {
        let coding = headers.get(CONTENT_ENCODING).and_then(|it| it.to_str().ok());
        let coding = coding.unwrap_or_default().to_ascii_lowercase();
        // Some servers put a charset here.
        let is_compressed =
            ["gzip", "deflate", "br", "zstd", "compress"].iter().any(|it| coding.contains(it));
        if !is_compressed || self.buffer.bytes.is_empty() {
            return Ok(());
        }
        let (compressed, endpoint) = (std::mem::take(&mut self.buffer.bytes), self.endpoint);
        let failed = |cause: &str| {
            Error::new(
                ErrorKind::Transport,
                format!("{endpoint}: cannot decode Content-Encoding {coding}: {cause}"),
            )
        };
        let mut decoder: Box<dyn Read + Send> = match &*coding {
            "gzip" | "x-gzip" => Box::new(MultiGzDecoder::new(&*compressed)),
            "deflate" => Box::new(ZlibDecoder::new(&*compressed)),
            _ => return Err(failed("only gzip and deflate are supported")),
        };
        let mut chunk = vec![0; LARGE_BODY_BYTES / 4];
        while let length @ 1.. = decoder.read(&mut chunk).map_err(|it| failed(&it.to_string()))? {
            self.append(&chunk[..length]).await?;
        }
        headers.remove(CONTENT_ENCODING);
        headers.remove(CONTENT_LENGTH);
        Ok(())
    }
}

impl From<Body<'_>> for Bytes {
    fn from(Body { buffer, .. }: Body<'_>) -> Self {
        if buffer.permit.is_some() { Self::from_owner(buffer) } else { buffer.bytes.into() }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use flate2::Compression;
    use flate2::read::GzEncoder;
    use tokio::sync::Semaphore;

    use super::*;

    #[tokio::test]
    async fn a_decompressed_body_is_limited_and_holds_its_permit() {
        let (large, limit) = (Arc::new(Semaphore::new(1)), 2 * LARGE_BODY_BYTES);
        let options = Options {
            body_bytes_max: limit,
            large_bodies: Some(large.clone()),
            ..Options::default()
        };
        let endpoint = Endpoint::parse("http://localhost").unwrap();
        let read = async |length| {
            let (mut gzip, mut body) = (Vec::new(), Body::new(&options, &endpoint));
            GzEncoder::new(&*vec![7; length], Compression::fast()).read_to_end(&mut gzip).unwrap();
            body.append(&gzip).await?;
            let mut headers = HeaderMap::from_iter([(CONTENT_ENCODING, "gzip".parse().unwrap())]);
            body.decompress(&mut headers).await.map(|()| Bytes::from(body))
        };
        assert_eq!(read(limit + 1).await.unwrap_err().kind(), ErrorKind::BodyTooLarge);
        let body = read(limit).await.unwrap();
        assert_eq!((body.len(), large.available_permits()), (limit, 0));
        drop(body);
        assert_eq!(large.available_permits(), 1);
    }
}
