//! A streaming upload: one part is sent while the next is filled.
//!
//! `object_store`'s `BufWriter` bounds the memory of one file. Here all files of a broker share one budget.

use std::io::{self, ErrorKind};
use std::sync::Arc;

use object_store::path::Path;
use object_store::{MultipartUpload, ObjectStore, ObjectStoreExt};
use skep_broker_api::NewFile;
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore};

use super::{Bucket, unless_missing};
use crate::executor::{Executor, Pending};
use crate::limits;

type Multipart = Arc<Mutex<Box<dyn MultipartUpload>>>;

/// An object that exists only once it is finished. Dropping it earlier aborts the upload.
pub(super) struct Upload {
    executor: Arc<Executor>,
    client: Arc<dyn ObjectStore>,
    buffers: Arc<Semaphore>,
    key: Path,
    buffer: Vec<u8>,
    /// Held from when the buffer grows large until its part is sent.
    permit: Option<OwnedSemaphorePermit>,
    multipart: Option<Multipart>,
    parts: usize,
    in_flight: Option<Pending<()>>,
}

impl Upload {
    pub(super) fn new(bucket: &Bucket, key: Path) -> Self {
        Self {
            executor: bucket.executor.clone(),
            client: bucket.transfer.clone(),
            buffers: bucket.buffers.clone(),
            key,
            buffer: Vec::new(),
            permit: None,
            multipart: None,
            parts: 0,
            in_flight: None,
        }
    }

    /// Sends the last part.
    pub(super) fn flush(&mut self) -> io::Result<()> {
        if !self.buffer.is_empty() {
            self.send_part()?;
        }
        self.wait_for_part()
    }

    fn wait_for_part(&mut self) -> io::Result<()> {
        self.in_flight.take().map_or(Ok(()), Pending::wait)
    }

    fn multipart(&mut self) -> io::Result<Multipart> {
        if let Some(multipart) = &self.multipart {
            return Ok(multipart.clone());
        }
        let (client, key) = (self.client.clone(), self.key.clone());
        let started = self.executor.run(async move { client.put_multipart(&key).await })?;
        Ok(self.multipart.insert(Arc::new(Mutex::new(started))).clone())
    }

    fn send_part(&mut self) -> io::Result<()> {
        self.wait_for_part()?;
        if self.parts == limits::PARTS_MAX {
            let message = "the file exceeds 195 GiB; shorten --history, or back up to a folder";
            return Err(self.executor.explainer.error(ErrorKind::FileTooLarge, message));
        }
        let multipart = self.multipart()?;
        let (bytes, permit) = (std::mem::take(&mut self.buffer), self.permit.take());
        self.parts += 1;
        self.in_flight = Some(self.executor.start(async move {
            let _permit = permit;
            let part = multipart.lock().await.put_part(bytes.into());
            part.await
        }));
        Ok(())
    }
}

impl NewFile for Upload {
    fn append(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        while !bytes.is_empty() {
            let part_bytes = if self.parts < limits::SMALL_PARTS_MAX {
                limits::PART_BYTES
            } else {
                limits::LARGE_PART_BYTES
            };
            if self.permit.is_none()
                && self.buffer.len() + bytes.len() > limits::UNBUFFERED_BYTES_MAX
            {
                let buffers = self.buffers.clone();
                self.permit =
                    self.executor.run(async move { Ok(buffers.acquire_owned().await.ok()) })?;
                self.buffer.reserve_exact(part_bytes - self.buffer.len());
            }
            let (head, rest) = bytes.split_at(bytes.len().min(part_bytes - self.buffer.len()));
            self.buffer.extend_from_slice(head);
            bytes = rest;
            if self.buffer.len() == part_bytes {
                self.send_part()?;
            }
        }
        Ok(())
    }

    fn finish(mut self: Box<Self>) -> io::Result<()> {
        let Some(multipart) = self.multipart.clone() else {
            let (client, key, bytes) =
                (self.client.clone(), self.key.clone(), std::mem::take(&mut self.buffer));
            return self
                .executor
                .run(async move { client.put(&key, bytes.into()).await.map(drop) });
        };
        self.flush()?;
        self.executor.run(async move { multipart.lock().await.complete().await })?;
        self.multipart = None;
        Ok(())
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        let Some(multipart) = self.multipart.take() else { return };
        // A part that arrives after the abort would be kept and billed.
        drop(self.wait_for_part());
        let (key, explainer) = (self.key.clone(), self.executor.explainer.clone());
        // In the background: the server may be down, and the failure is to be reported now.
        self.executor.handle.spawn(async move {
            let mut multipart = multipart.lock().await;
            for attempt in 1..=limits::ABORT_ATTEMPTS_MAX {
                let Err(error) = unless_missing(multipart.abort().await) else { return };
                if attempt == limits::ABORT_ATTEMPTS_MAX {
                    let error = explainer.of_request(&error);
                    tracing::warn!(%key, %error, "cannot abort a multipart upload; a lifecycle rule must remove it");
                }
                tokio::time::sleep(limits::ABORT_PAUSE).await;
            }
        });
    }
}
