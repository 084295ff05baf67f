//! All documents as one stream: their stored forms, concatenated.

use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};

use crate::documents::{CONTENT, Documents, is_name, key_of, name_of};
use crate::format::Stored;
use crate::limits::CHUNK_BYTES;

impl Documents {
    /// Writes every document that exists during the whole call, and returns their number.
    ///
    /// # Errors
    /// When a document is damaged, or the store or `archive` fails.
    pub fn export(&self, archive: &mut dyn Write) -> io::Result<u64> {
        let mut count = 0;
        let mut copy = |name: &str| -> io::Result<()> {
            let Some(mut stored) = self.read(name)? else { return Ok(()) };
            archive.write_all(&stored.header.line()?)?;
            io::copy(&mut stored, archive)?;
            count += 1;
            Ok(())
        };
        self.objects.list(CONTENT, None, &mut |name| match is_name(name).then(|| copy(name)) {
            Some(Err(error)) if error.kind() == ErrorKind::InvalidData => Err(io::Error::other(
                format!("{}: {error}; remove it from the document store", key_of(name)),
            )),
            other => other.unwrap_or(Ok(())),
        })?;
        Ok(count)
    }

    /// Adds the documents that this store lacks, and returns the number in the archive. Several processes may do so at once.
    ///
    /// # Errors
    /// When the archive is damaged, an id belongs to other content, or the store fails.
    pub fn import(&self, archive: &mut dyn Read) -> io::Result<u64> {
        let (mut archive, mut count) = (BufReader::with_capacity(CHUNK_BYTES, archive), 0);
        while !archive.fill_buf()?.is_empty() {
            let mut stored = Stored::new(&mut archive)?;
            let (header, name) = (stored.header.clone(), name_of(&stored.header.id));
            let is_written = self.read(&name)?.is_none() && self.write(&header, &mut stored)?;
            if !is_written
                && self.read(&name)?.is_none_or(|it| it.header.content_hash != header.content_hash)
            {
                return Err(io::Error::other(format!(
                    "the document store has other content, or an unfinished upload, under the id '{}'; wait for \
                     other restores, remove {}, or restore into an empty store",
                    header.id,
                    key_of(&name)
                )));
            }
            io::copy(&mut stored, &mut io::sink())?;
            count += 1;
        }
        Ok(count)
    }
}
