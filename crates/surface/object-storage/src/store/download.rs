//! A streaming download that resumes after a broken connection.
//!
//! `object_store` resumes only within the retry time of the first request, which a large file outlasts.

use std::io::{self, Read};
use std::sync::Arc;

use bytes::{Buf, Bytes};
use futures::StreamExt;
use futures::stream::BoxStream;
use object_store::path::Path;
use object_store::{GetOptions, GetRange, ObjectMeta, ObjectStore, ObjectStoreExt};

use super::Bucket;
use crate::executor::Executor;

type Body = BoxStream<'static, object_store::Result<Bytes>>;

/// An object that is being read.
pub(super) struct Download {
    executor: Arc<Executor>,
    client: Arc<dyn ObjectStore>,
    object: ObjectMeta,
    /// None after an error.
    body: Option<Body>,
    received: u64,
    chunk: Bytes,
}

impl Download {
    pub(super) fn start(bucket: &Bucket, key: Path) -> io::Result<Self> {
        let client = bucket.transfer.clone();
        let response = bucket.executor.run(async move { client.get(&key).await })?;
        Ok(Self {
            executor: bucket.executor.clone(),
            client: bucket.transfer.clone(),
            object: response.meta.clone(),
            body: Some(response.into_stream()),
            received: 0,
            chunk: Bytes::new(),
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.object.size == 0
    }

    /// Receives the next chunk. It fails if a new request for the rest brings nothing either.
    fn receive(&mut self) -> io::Result<()> {
        let (client, key, mut body) =
            (self.client.clone(), self.object.location.clone(), self.body.take());
        let rest = GetOptions {
            range: Some(GetRange::Offset(self.received)),
            if_match: self.object.e_tag.clone(),
            ..GetOptions::default()
        };
        (self.chunk, self.body) = self.executor.run(async move {
            if let Some(open) = &mut body
                && let Some(Ok(chunk)) = open.next().await
            {
                return Ok((chunk, body));
            }
            let mut body = client.get_opts(&key, rest).await?.into_stream();
            let source = "the response ended early".into();
            let chunk = body
                .next()
                .await
                .ok_or(object_store::Error::Generic { store: "backup", source })??;
            Ok((chunk, Some(body)))
        })?;
        self.received += self.chunk.len() as u64;
        Ok(())
    }
}

impl Read for Download {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.chunk.is_empty() && self.received < self.object.size {
            self.receive()?;
        }
        let length = buffer.len().min(self.chunk.len());
        self.chunk.copy_to_slice(&mut buffer[..length]);
        Ok(length)
    }
}
