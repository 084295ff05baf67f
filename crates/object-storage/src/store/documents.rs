//! Documents in a bucket.

use std::io::{self, ErrorKind, Read};

use futures::StreamExt;
use object_store::path::Path;
use object_store::{ObjectStoreExt, PutMode};
use skep_broker::backup::NewFile;
use skep_documents::limits::CHUNK_BYTES;
use skep_documents::{Objects, VersionVisitor, Visitor};

use super::download::Download;
use super::listing::version_of;
use super::upload::Upload;
use super::{Bucket, unless_missing};
use crate::limits::{PART_BYTES, UNBUFFERED_BYTES_MAX};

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

    fn put_new_object(&self, key: &str, bytes: Vec<u8>) -> io::Result<()> {
        let client =
            if bytes.len() > UNBUFFERED_BYTES_MAX { &self.transfer } else { &self.metadata };
        let (client, key) = (client.clone(), self.object_key(key));
        self.executor.run(async move {
            match client.put_opts(&key, bytes.into(), PutMode::Create.into()).await {
                Err(object_store::Error::AlreadyExists { .. }) => {
                    Ok(Err(ErrorKind::AlreadyExists.into()))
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
        while let length @ 1.. = content.read(&mut chunk)? {
            upload.append(&chunk[..length])?;
        }
        upload.flush()?;
        // The completion of a multipart upload cannot be conditional, so an empty object reserves the key.
        self.put_new_object(key, Vec::new())?;
        upload.finish().inspect_err(|_| drop(Objects::delete(self, key)))
    }

    fn open(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        let download = Download::start(self, self.object_key(key))?;
        if download.is_empty() {
            return Err(ErrorKind::NotFound.into());
        }
        Ok(Box::new(download))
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
