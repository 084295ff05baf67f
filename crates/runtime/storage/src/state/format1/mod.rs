//! State of format version 1: a file of LMDB, read to be taken over.
//!
//! It has no checksums, so nothing in it is believed: every number is held against the file, the keys have to ascend, and
//! there have to be as many rows as the file says. What does not add up is damage, and the file stays as it is.
//!
//! What is read of the layout (all numbers little-endian): pages of one size, 0 and 1 of which are meta pages, the newer
//! one counts. A page is 16 bytes of header (number, flags, bounds), then the offsets of its nodes. A node is a header of 8
//! bytes, the key, and in a leaf the data or the number of the first overflow page with it.
//!
//! Database `state` held table byte and key -> value (long keys: see `long_keys`), database `meta` held `format` -> version
//! and `meta` -> meta bytes.

mod long_keys;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_env::DiskFile;

use super::disk::DiskStore;
use super::{StateError, StateStore, WriteBatch};
use crate::limits::SNAPSHOT_COMMIT_BYTES;

const VERSION: u32 = 1;
/// What LMDB had beside its file.
pub(super) const LOCK_NAME: &str = "lock.mdb";

const MAGIC: u32 = 0xbeef_c0de;
const DATA_VERSION: u32 = 1;
const PAGE_BYTES: std::ops::RangeInclusive<usize> = 256..=65_536;
const PAGE_HEADER_BYTES: usize = 16;
const META_BYTES: usize = 136;
const TREE_BYTES: usize = 48;
const NODE_HEADER_BYTES: usize = 8;
/// Levels of a tree: LMDB has no more.
const DEPTH_MAX: u16 = 32;
const NO_PAGE: u64 = u64::MAX;

const BRANCH: u16 = 0x01;
const LEAF: u16 = 0x02;
const OVERFLOW: u16 = 0x04;
/// The data of a node is on overflow pages.
const IS_ELSEWHERE: u16 = 0x01;
/// The data of a node is the record of a tree.
const IS_TREE: u16 = 0x02;

/// A file of LMDB.
pub(super) struct Lmdb {
    file: Arc<dyn DiskFile>,
    folder: PathBuf,
    page_bytes: usize,
    /// The tree that names the others.
    main: Tree,
}

#[derive(Debug, Clone, Copy)]
struct Tree {
    depth: u16,
    entries: u64,
    root: u64,
}

/// The beginning of a number in some bytes; what is outside reads as zero and is refused for what it means.
fn number<const N: usize>(bytes: &[u8], at: usize) -> u64 {
    let mut number = [0; 8];
    if let Some(part) = bytes.get(at..at + N) {
        number[..N].copy_from_slice(part);
    }
    u64::from_le_bytes(number)
}

impl Tree {
    fn decode(bytes: &[u8]) -> Self {
        Self {
            depth: number::<2>(bytes, 6) as u16,
            entries: number::<8>(bytes, 32),
            root: number::<8>(bytes, 40),
        }
    }
}

/// What is done with each row; the second is its flags.
type Row<'a> = dyn FnMut(&[u8], u16, &[u8]) -> Result<(), StateError> + 'a;

/// A walk through one tree.
struct Walk<'a, 'row> {
    lmdb: &'a Lmdb,
    last: Option<Vec<u8>>,
    rows: u64,
    row: &'a mut Row<'row>,
}

impl Lmdb {
    /// The file, if it is one of LMDB.
    pub(super) fn find(
        file: &Arc<dyn DiskFile>,
        folder: &Path,
    ) -> Result<Option<Self>, StateError> {
        let failed = |error| StateError::of_disk(folder, "read", error);
        let len = file.len_bytes().map_err(failed)?;
        let meta_at = |offset: u64| {
            let mut bytes = vec![0; META_BYTES];
            if offset + (PAGE_HEADER_BYTES + META_BYTES) as u64 <= len {
                file.read_exact_at(offset + PAGE_HEADER_BYTES as u64, &mut bytes)?;
            }
            let is_meta = number::<4>(&bytes, 0) == u64::from(MAGIC)
                && number::<4>(&bytes, 4) == u64::from(DATA_VERSION)
                && PAGE_BYTES.contains(&(number::<4>(&bytes, 24) as usize));
            Ok(is_meta.then_some(bytes))
        };
        // The second is behind the first page, whose size only the metas say.
        let first = meta_at(0).map_err(failed)?;
        let sizes = match &first {
            Some(meta) => vec![number::<4>(meta, 24)],
            None => vec![4096, 16_384, 65_536],
        };
        let mut newest = first;
        for size in sizes {
            let second = meta_at(size).map_err(failed)?;
            let age = |meta: &Option<Vec<u8>>| meta.as_ref().map(|meta| number::<8>(meta, 128));
            if age(&second) > age(&newest) {
                newest = second;
            }
        }
        Ok(newest.map(|meta| Self {
            file: file.clone(),
            folder: folder.to_owned(),
            page_bytes: number::<4>(&meta, 24) as usize,
            main: Tree::decode(&meta[72..72 + TREE_BYTES]),
        }))
    }

    fn damaged(&self, reason: impl Into<String>) -> StateError {
        StateError::Corrupt { path: self.folder.clone(), reason: reason.into() }
    }

    /// Puts everything into a store that is empty.
    pub(super) fn copy_to(&self, store: &DiskStore) -> Result<(), StateError> {
        let (mut state, mut meta) = (None, None);
        self.walk(self.main, &mut |name, flags, data| {
            if flags & IS_TREE != 0 && data.len() == TREE_BYTES {
                match name {
                    b"state" => state = Some(Tree::decode(data)),
                    b"meta" => meta = Some(Tree::decode(data)),
                    _ => {}
                }
            }
            Ok(())
        })?;
        let (Some(state), Some(meta)) = (state, meta) else {
            // Its first start was interrupted.
            return if self.main.entries == 0 {
                Ok(())
            } else {
                Err(self.damaged("it has no tables"))
            };
        };
        tracing::info!(rows = state.entries, folder = %self.folder.display(), "migrating the state store from the format of an earlier release");
        let meta = self.read_meta(meta)?;
        let mut batch = WriteBatch::new();
        self.walk(state, &mut |stored, _, data| {
            let Some((table, key)) = stored.split_first() else {
                return Err(self.damaged("a row has no table"));
            };
            if long_keys::is_stored_long(stored) {
                let pairs = long_keys::pairs(data);
                for (key, value) in pairs.ok_or_else(|| self.damaged("a long key is malformed"))? {
                    batch.put(*table, key, value);
                }
            } else {
                batch.put(*table, key, data);
            }
            if batch.bytes() >= SNAPSHOT_COMMIT_BYTES {
                store.commit_part(std::mem::take(&mut batch))?;
            }
            Ok(())
        })?;
        match meta {
            Some(meta) => store.commit(batch, &meta),
            None => store.commit_part(batch),
        }
    }

    fn read_meta(&self, tree: Tree) -> Result<Option<Vec<u8>>, StateError> {
        let (mut version, mut meta) = (None, None);
        self.walk(tree, &mut |key, _, data| {
            match key {
                b"format" => version = Some(number::<4>(data, 0) as u32),
                b"meta" => meta = Some(data.to_vec()),
                _ => {}
            }
            Ok(())
        })?;
        match version {
            Some(VERSION) => Ok(meta),
            Some(found) => {
                let path = self.folder.clone();
                Err(StateError::UnsupportedVersion { path, found, supported: VERSION })
            }
            None => Err(self.damaged("it has no format version")),
        }
    }

    fn walk(&self, tree: Tree, row: &mut Row<'_>) -> Result<(), StateError> {
        let mut walk = Walk { lmdb: self, last: None, rows: 0, row };
        if tree.root != NO_PAGE {
            if tree.depth == 0 || tree.depth > DEPTH_MAX {
                return Err(self.damaged(format!("a tree has {} levels", tree.depth)));
            }
            walk.page(tree.root, tree.depth)?;
        }
        if walk.rows == tree.entries {
            return Ok(());
        }
        Err(self.damaged(format!("there are {} rows instead of {}", walk.rows, tree.entries)))
    }

    /// So many bytes from the beginning of a page on, if it has this number and kind.
    fn read(&self, page: u64, kind: u16, bytes: usize) -> Result<Vec<u8>, StateError> {
        let wrong = || self.damaged(format!("page {page} has an unexpected number or type"));
        let offset = page.checked_mul(self.page_bytes as u64).ok_or_else(wrong)?;
        let len = self.file.len_bytes().map_err(|error| self.failed(error))?;
        if offset.checked_add(bytes as u64).is_none_or(|end| end > len) {
            return Err(self.damaged(format!("the file ends before the end of page {page}")));
        }
        let mut content = vec![0; bytes];
        self.file.read_exact_at(offset, &mut content).map_err(|error| self.failed(error))?;
        let is_right =
            number::<8>(&content, 0) == page && number::<2>(&content, 10) & 0x0f == kind.into();
        if is_right { Ok(content) } else { Err(wrong()) }
    }

    fn failed(&self, error: std::io::Error) -> StateError {
        StateError::of_disk(&self.folder, "read", error)
    }
}

impl Walk<'_, '_> {
    /// `depth` is the number of levels from here on: it ends every walk, whatever the pages say.
    fn page(&mut self, page: u64, depth: u16) -> Result<(), StateError> {
        let kind = if depth == 1 { LEAF } else { BRANCH };
        let content = self.lmdb.read(page, kind, self.lmdb.page_bytes)?;
        let lower = number::<2>(&content, 12) as usize;
        let wrong = || self.lmdb.damaged(format!("the nodes of page {page} are malformed"));
        for at in (PAGE_HEADER_BYTES..lower).step_by(2) {
            let start = number::<2>(&content, at) as usize;
            let node = content
                .get(start..)
                .filter(|node| start >= lower && node.len() >= NODE_HEADER_BYTES);
            let (header, rest) = node.ok_or_else(wrong)?.split_at(NODE_HEADER_BYTES);
            let flags = number::<2>(header, 4) as u16;
            let low = number::<4>(header, 0);
            if depth > 1 {
                self.page(low | u64::from(flags) << 32, depth - 1)?;
                continue;
            }
            let key_bytes = number::<2>(header, 6) as usize;
            let (key, data) = rest.split_at_checked(key_bytes).ok_or_else(wrong)?;
            if self.last.as_deref().is_some_and(|last| last >= key) {
                return Err(wrong());
            }
            self.last = Some(key.to_vec());
            self.rows += 1;
            if flags & IS_ELSEWHERE == 0 {
                (self.row)(key, flags, data.get(..low as usize).ok_or_else(wrong)?)?;
            } else {
                let first = number::<8>(data, 0);
                let content = self.lmdb.read(first, OVERFLOW, PAGE_HEADER_BYTES + low as usize)?;
                (self.row)(key, flags, &content[PAGE_HEADER_BYTES..])?;
            }
        }
        Ok(())
    }
}
