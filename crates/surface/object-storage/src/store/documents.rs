//! Documents in a bucket.
//!
//! Not every provider can complete a multipart upload conditionally, so an empty object reserves the key first. Every
//! release reads an empty object as no document. Its metadata names the upload, by the hash of the document's header line:
//! a retry, or another restore of the same document, shares the reservation.

use std::io::{self, BufRead, BufReader, ErrorKind, Read};
use std::time::{SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use data_encoding::HEXLOWER;
use futures::StreamExt;
use object_store::path::Path;
use object_store::{Attribute, ObjectMeta, ObjectStoreExt, PutMode, PutOptions, UpdateVersion};
use ring::digest::{SHA256, digest};
use skep_broker_api::NewFile;
use skep_documents::limits::CHUNK_BYTES;
use skep_documents::{Objects, VersionVisitor, Visitor};

use super::download::Download;
use super::listing::version_of;
use super::upload::Upload;
use super::{Bucket, unless_missing};
use crate::limits::{HEADER_LINE_BYTES_MAX, PART_BYTES, RESERVATION_TIMEOUT, UNBUFFERED_BYTES_MAX};

/// The metadata entry that names the upload of an object. Earlier releases write none.
fn upload_attribute() -> Attribute {
    Attribute::Metadata("upload".into())
}

/// Identifies an upload by the start of its object.
pub(super) fn upload_id(start: &[u8]) -> String {
    let line = start.split(|byte| *byte == b'\n').next().unwrap_or_default();
    HEXLOWER.encode(digest(&SHA256, line).as_ref())
}

/// The object under a key.
struct Occupant {
    object: ObjectMeta,
    upload_id: Option<String>,
}

impl Occupant {
    fn is_reservation(&self) -> bool {
        self.object.size == 0
    }

    fn is_of(&self, upload_id: &str) -> bool {
        self.upload_id.as_deref() == Some(upload_id)
    }

    #[allow(clippy::disallowed_methods, reason = "a bucket stamps its objects with real time")]
    fn is_abandoned(&self) -> bool {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let oldest = now.saturating_sub(RESERVATION_TIMEOUT).as_secs() as i64;
        self.object.last_modified.timestamp() < oldest
    }

    /// The condition for a write that replaces this object.
    fn replacement(self) -> PutMode {
        PutMode::Update(UpdateVersion { e_tag: self.object.e_tag, version: self.object.version })
    }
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
            Ok(unless_missing(client.get(&key).await)?.map(|response| Occupant {
                upload_id: response.attributes.get(&upload_attribute()).map(|it| it.to_string()),
                object: response.meta,
            }))
        })
    }

    /// Writes a small document or a reservation, unless a document or a running upload has the key.
    pub(super) fn put_new_object(
        &self,
        key: &str,
        bytes: Bytes,
        upload_id: &str,
    ) -> io::Result<()> {
        match self.put_if(key, bytes.clone(), upload_id, PutMode::Create) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                match self.occupant(key)?.filter(Occupant::is_reservation) {
                    Some(it) if it.is_of(upload_id) => Ok(()),
                    Some(it) if it.is_abandoned() => {
                        self.claim_takeover(key, &it, upload_id)?;
                        self.put_if(key, bytes, upload_id, it.replacement())
                    }
                    _ => Err(error),
                }
            }
            other => other,
        }
    }

    /// Elects the upload that replaces an abandoned reservation. All empty objects have the same ETag, so `If-Match` alone
    /// would admit several. The claim stays, because a slow rival may still come.
    fn claim_takeover(&self, key: &str, abandoned: &Occupant, upload_id: &str) -> io::Result<()> {
        let key = format!("takeovers/{key}-{}", abandoned.object.last_modified.timestamp());
        let claim = |mode| self.put_if(&key, upload_id.to_owned().into(), upload_id, mode);
        match claim(PutMode::Create) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => match self.occupant(&key)? {
                Some(it) if it.is_of(upload_id) => Ok(()),
                Some(it) if it.is_abandoned() => claim(it.replacement()),
                _ => Err(error),
            },
            other => other,
        }
    }

    fn put_if(&self, key: &str, bytes: Bytes, upload_id: &str, mode: PutMode) -> io::Result<()> {
        let client =
            if bytes.len() > UNBUFFERED_BYTES_MAX { &self.transfer } else { &self.metadata };
        let (client, key) = (client.clone(), self.object_key(key));
        let attributes = [(upload_attribute(), upload_id.to_owned())].into_iter().collect();
        let options = PutOptions { mode, attributes, ..PutOptions::default() };
        let explainer = self.executor.explainer.clone();
        self.executor.run(async move {
            match client.put_opts(&key, bytes.into(), options).await {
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
            let upload_id = upload_id(&bytes);
            if bytes.is_empty() {
                // A marker, which must not be mistaken for an abandoned reservation.
                return self.put_if(key, Bytes::new(), &upload_id, PutMode::Create);
            }
            return self.put_new_object(key, bytes.into(), &upload_id);
        }
        let (mut upload, mut chunk) =
            (Box::new(Upload::new(self, self.object_key(key))), vec![0; CHUNK_BYTES]);
        let (mut content, mut line) = (BufReader::new(content), Vec::new());
        content.by_ref().take(HEADER_LINE_BYTES_MAX).read_until(b'\n', &mut line)?;
        upload.append(&line)?;
        while let length @ 1.. = content.read(&mut chunk)? {
            upload.append(&chunk[..length])?;
        }
        upload.flush()?;
        let upload_id = upload_id(&line);
        let completed =
            self.put_new_object(key, Bytes::new(), &upload_id).and_then(|()| upload.finish());
        let Err(error) = completed else { return Ok(()) };
        match self.occupant(key) {
            // The completion may have been applied. The caller checks whose document this is.
            Ok(Some(it)) if !it.is_reservation() => return Err(ErrorKind::AlreadyExists.into()),
            Ok(Some(it)) if it.is_of(&upload_id) => drop(Objects::delete(self, key)),
            _ => {}
        }
        Err(error)
    }

    fn open(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        let download = Download::start(self, self.object_key(key))?;
        if download.is_empty() {
            return Err(ErrorKind::NotFound.into());
        }
        Ok(Box::new(download))
    }

    fn has_marker(&self, key: &str) -> io::Result<bool> {
        Ok(self.occupant(key)?.is_some())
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
