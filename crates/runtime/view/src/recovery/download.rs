//! The pages of a database that have arrived: in a file beside the local database, or in memory if that has no file.
//!
//! The file outlives an interruption. Later snapshots of one replica share most chunks with it, and those are not sent again.

use std::path::{Path, PathBuf};

use skep_env::{Disk, OpenMode, OsDisk, knob};
use skep_protocol::{FeatureLevel, fnv};

use super::peer::FetchError;
use crate::database::Database;
use crate::error::ViewError;
use crate::files::snapshot::Checksums;
use crate::files::{self, FETCHED, StagedFile};
use crate::limits::COPY_PIECE_BYTES;
use crate::request::{Copied, Copying};

#[derive(Default)]
pub(super) struct Download {
    path: Option<PathBuf>,
    image: Vec<u8>,
    /// The snapshot, and the bytes of it that are stored.
    pub(super) copying: Copying,
    pub(super) checksums: Checksums,
    /// What the file has at the next offset.
    known: Vec<u8>,
}

impl Download {
    pub(super) fn new(database: Option<&Path>) -> Self {
        Self { path: database.map(|it| files::with_suffix(it, FETCHED)), ..Self::default() }
    }

    /// Begins again at the first chunk of a snapshot.
    pub(super) fn restart(&mut self, copying: Copying) {
        *self = Self { path: self.path.take(), copying, ..Self::default() };
    }

    /// The disk space that it has taken.
    pub(super) fn stored_bytes(&self) -> u64 {
        self.path.as_deref().map_or(self.copying.offset, files::size)
    }

    /// The request for the next chunk.
    pub(super) fn next_request(&mut self) -> Copying {
        let offset = self.copying.offset;
        let left = self.path.as_deref().map_or(0, files::size).saturating_sub(offset);
        self.known.resize(left.min(knob!(COPY_PIECE_BYTES)) as usize, 0);
        let read = |path| OsDisk.open(path, OpenMode::Read)?.read_exact_at(offset, &mut self.known);
        let is_read = left > 0 && self.path.as_deref().map(read).is_some_and(|it| it.is_ok());
        Copying { known: is_read.then(|| fnv::add(fnv::EMPTY, &self.known)), ..self.copying }
    }

    /// Stores a chunk. The first chunk of another snapshot restarts the download.
    pub(super) fn take(&mut self, copied: &Copied) -> Result<(), FetchError> {
        let known = std::mem::take(&mut self.known);
        if (copied.copy, copied.digest) != (self.copying.copy, self.copying.digest) {
            self.restart(Copying {
                copy: copied.copy,
                digest: copied.digest,
                ..Copying::default()
            });
        }
        let piece = if copied.is_known { &known[..] } else { &copied.piece[..] };
        if copied.offset != self.copying.offset || piece.is_empty() {
            return Err(FetchError::Failed("it sent an unexpected snapshot chunk".to_owned()));
        }
        match &self.path {
            Some(_) if copied.is_known => {}
            Some(path) => {
                let file = OsDisk.open(path, OpenMode::Create);
                file.and_then(|it| it.write_at(copied.offset, piece))
                    .map_err(ViewError::disk(path))?;
            }
            None => self.image.extend_from_slice(piece),
        }
        self.checksums = self.checksums.append(piece);
        self.copying.offset += piece.len() as u64;
        Ok(())
    }

    /// Verifies and opens the complete download. Its file is removed unless it is installed.
    pub(super) fn finish(
        self,
        level: FeatureLevel,
    ) -> Result<(Database, Option<StagedFile>), FetchError> {
        let Copying { copy, digest, offset, .. } = self.copying;
        let file = self.path.map(StagedFile::adopt).transpose()?;
        if self.checksums.copy_number() != copy
            || digest.is_some_and(|it| it != self.checksums.digest)
        {
            return Err(FetchError::Failed("checksum mismatch in its snapshot".to_owned()));
        }
        let Some(path) = file.as_ref().map(StagedFile::path) else {
            return Ok((Database::from_image(self.image)?, None));
        };
        OsDisk
            .open(path, OpenMode::ReadWrite)
            .and_then(|it| it.set_len(offset))
            .map_err(ViewError::disk(path))?;
        Ok((Database::open_at(path, level)?, file))
    }
}
