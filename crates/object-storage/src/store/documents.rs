//! Documents in a bucket.
//!
//! Not every provider can complete a multipart upload conditionally, so a small object reserves the key first. It has the
//! document's header line, which is unique to an upload: a retry, or another restore of the same document, shares it.

use std::io::{self, BufRead, BufReader, Cursor, ErrorKind, Read};
use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use futures::StreamExt;
use object_store::path::Path;
use object_store::{ObjectMeta, ObjectStoreExt, PutMode, UpdateVersion};
use skep_broker::backup::NewFile;
use skep_documents::limits::CHUNK_BYTES;
use skep_documents::{Objects, VersionVisitor, Visitor};

use super::download::Download;
use super::listing::version_of;
use super::upload::Upload;
use super::{Bucket, unless_missing};
use crate::limits::{PART_BYTES, RESERVATION_BYTES_MAX, RESERVATION_TIMEOUT, UNBUFFERED_BYTES_MAX};

/// The start of a reservation.
const RESERVED: &[u8] = b"reserved\n";

/// Earlier releases reserve a key with an empty object.
fn is_reservation(start: &[u8]) -> bool {
    start.is_empty() || start.starts_with(RESERVED)
}

#[allow(clippy::disallowed_methods, reason = "a bucket stamps its objects with real time")]
fn is_abandoned(reservation: &ObjectMeta) -> bool {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    reservation.last_modified.timestamp() < now.saturating_sub(RESERVATION_TIMEOUT).as_secs() as i64
}

/// The object under a key.
enum Occupant {
    Document,
    Reservation(ObjectMeta, Bytes),
}

impl Bucket {
    fn object_key(&self, key: &str) -> Path {
        key.split('/').fold(self.url.prefix.clone(), Path::join)
    }

    fn list_objects(
        &self,
        folder: &str,
        before: Option<&str>,
        visit: &mut VersionVisitor<'_>,
    ) -> io::Result<()> {
        let mut objects = self.metadata.list(Some(&self.object_key(folder)));
        loop {
            let object;
            (object, objects) = self
                .executor
                .run(async move { Ok((objects.next().await.transpose()?, objects)) })?;
            // All three providers list in ascending order.
            match object.as_ref().and_then(|it| Some((it.location.filename()?, it))) {
                Some((name, object)) if before.is_none_or(|end| name < end) => {
                    visit(name, Some(version_of(object)))?;
                }
                _ => return Ok(()),
            }
        }
    }

    fn occupant(&self, key: &str) -> io::Result<Option<Occupant>> {
        let (client, key) = (self.metadata.clone(), self.object_key(key));
        self.executor.run(async move {
            let Some(response) = unless_missing(client.get(&key).await)? else { return Ok(None) };
            if response.meta.size > RESERVATION_BYTES_MAX {
                return Ok(Some(Occupant::Document));
            }
            let (object, bytes) = (response.meta.clone(), response.bytes().await?);
            Ok(Some(if is_reservation(&bytes) {
                Occupant::Reservation(object, bytes)
            } else {
                Occupant::Document
            }))
        })
    }

    /// Writes a small document or a reservation, unless a document or a running upload has the key.
    fn put_new_object(&self, key: &str, bytes: Vec<u8>) -> io::Result<()> {
        let bytes = Bytes::from(bytes);
        match self.put_if(key, bytes.clone(), PutMode::Create) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => match self.occupant(key)? {
                Some(Occupant::Reservation(_, found)) if found == bytes => Ok(()),
                Some(Occupant::Reservation(object, _)) if is_abandoned(&object) => {
                    let version = UpdateVersion { e_tag: object.e_tag, version: object.version };
                    self.put_if(key, bytes, PutMode::Update(version))
                }
                _ => Err(error),
            },
            other => other,
        }
    }

    fn put_if(&self, key: &str, bytes: Bytes, mode: PutMode) -> io::Result<()> {
        let client =
            if bytes.len() > UNBUFFERED_BYTES_MAX { &self.transfer } else { &self.metadata };
        let (client, key) = (client.clone(), self.object_key(key));
        let explainer = self.executor.explainer.clone();
        self.executor.run(async move {
            match client.put_opts(&key, bytes.into(), mode.into()).await {
                Err(
                    object_store::Error::AlreadyExists { .. }
                    | object_store::Error::Precondition { .. },
                ) => Ok(Err(ErrorKind::AlreadyExists.into())),
                Err(error) if error.to_string().contains("status code: 501") => {
                    let message = "HTTP 501: the server lacks conditional writes, which documents need; \
                                   upgrade it, or use --documents-dir";
                    Ok(Err(explainer.error(ErrorKind::Other, message)))
                }
                other => other.map(|_| Ok(())),
            }
        })?
    }
}

impl Objects for Bucket {
    fn create(&self, key: &str, size: u64, content: &mut dyn Read) -> io::Result<()> {
        if size < PART_BYTES as u64 {
            let buffers = (size > UNBUFFERED_BYTES_MAX as u64).then(|| self.buffers.clone());
            let permit =
                buffers.map(|it| self.executor.run(async { Ok(it.acquire_owned().await) }));
            let _permit = permit.transpose()?;
            let mut bytes = Vec::with_capacity(size as usize);
            content.read_to_end(&mut bytes)?;
            return self.put_new_object(key, bytes);
        }
        let (mut upload, mut chunk) =
            (Box::new(Upload::new(self, self.object_key(key))), vec![0; CHUNK_BYTES]);
        let (mut content, mut reservation) = (BufReader::new(content), RESERVED.to_vec());
        let line_bytes_max = RESERVATION_BYTES_MAX - RESERVED.len() as u64;
        content.by_ref().take(line_bytes_max).read_until(b'\n', &mut reservation)?;
        upload.append(&reservation[RESERVED.len()..])?;
        while let length @ 1.. = content.read(&mut chunk)? {
            upload.append(&chunk[..length])?;
        }
        upload.flush()?;
        let completed =
            self.put_new_object(key, reservation.clone()).and_then(|()| upload.finish());
        let Err(error) = completed else { return Ok(()) };
        match self.occupant(key) {
            // The completion may have been applied. The caller checks whose document this is.
            Ok(Some(Occupant::Document)) => return Err(ErrorKind::AlreadyExists.into()),
            Ok(Some(Occupant::Reservation(_, found))) if found == reservation => {
                drop(Objects::delete(self, key))
            }
            _ => {}
        }
        Err(error)
    }

    fn open(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        let (mut download, mut start) = (Download::start(self, self.object_key(key))?, Vec::new());
        Read::take(&mut download, RESERVED.len() as u64).read_to_end(&mut start)?;
        if is_reservation(&start) {
            return Err(ErrorKind::NotFound.into());
        }
        Ok(Box::new(Cursor::new(start).chain(download)))
    }

    fn delete(&self, key: &str) -> io::Result<()> {
        let (client, key) = (self.metadata.clone(), self.object_key(key));
        self.executor.run(async move { unless_missing(client.delete(&key).await).map(drop) })
    }

    fn list(&self, folder: &str, before: Option<&str>, visit: &mut Visitor<'_>) -> io::Result<()> {
        self.list_objects(folder, before, &mut |name, _| visit(name))
    }

    fn list_versions(&self, folder: &str, visit: &mut VersionVisitor<'_>) -> io::Result<()> {
        self.list_objects(folder, None, visit)
    }

    fn close(&self) {
        self.executor.close();
    }
}
