//! The store on the disk: one file with a tree of rows in which everything is checked when it is read.
//!
//! # What it promises
//! - After [`DiskStore::commit`] the state survives a crash of the process and of the machine; a crash meanwhile leaves the
//!   state before or after it, whole. A start writes the root record that it found once more, and has nothing to recover.
//! - Whatever is read is what was written. Who knows where something is also knows its checksum, from the root record down
//!   to each value; so bytes that changed, a write that never came to the disk, and a part of an older file are an error
//!   of whoever reads them, and never a wrong answer.
//! - A start reads the root record and the map of free space, not the state.
//! - A commit that fails changes nothing, and the next one may succeed: a full disk or a failed write needs no restart.
//!
//! # File `data.mdb`, version 2
//! Blocks of 4096 bytes. All numbers are little-endian; a *place* is block, length in bytes and crc32c (4 bytes each).
//!
//! Blocks 0 to 3 are the root records of the last two commits, each twice:
//!
//! | offset | bytes | root record |
//! |---|---|---|
//! | 0 | 8 | `SKEPSTAT` |
//! | 8 | 4 | version = 2 |
//! | 12 | 4 | crc32c of bytes 16..80 |
//! | 16 | 8 | number of the commit; it decides which slot is written |
//! | 24 | 4 | blocks that may be in use |
//! | 32 | 16 each | the tree, the meta bytes, the map of free blocks: 1 if there is one (4 bytes), place |
//!
//! The tree is of nodes (see `node`), whose keys are table byte and key. A commit writes what it changes to free blocks,
//! flushes, and writes its root record over that of the commit before the last.
//!
//! Version 1 was a file of LMDB; see `format1`.

mod change;
mod erasure;
mod node;
mod pages;
mod place;
mod read;
mod root;
mod space;
mod sweep;
#[cfg(test)]
mod tests;

use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use parking_lot::{Mutex, RwLock};
use skep_env::{Disk, DiskFile, OpenMode};

use self::change::{Blocks, TreeChange, Writing};
use self::erasure::Erasure;
use self::pages::Pages;
use self::place::{BLOCK_BYTES, Place, blocks_of};
use self::read::{DiskView, Version};
use self::root::{Found, ROOT_BLOCKS, Root};
use self::space::Space;
use self::sweep::Sweep;
use super::{StateError, StateStore, StateView, Visit, WriteBatch, format1};
use crate::erasure::{ErasureProgress, ErasureStep};
use crate::limits::STATE_CACHE_BYTES_DEFAULT;

/// The name that the file had in version 1, too: whoever copies or looks for it finds it.
pub(super) const FILE_NAME: &str = "data.mdb";
/// A file that is not complete.
pub(super) const UNFINISHED_NAME: &str = "data.part";

/// How a store is opened.
#[derive(Debug, Clone)]
pub struct DiskStoreOptions {
    /// Memory for nodes that were read lately, in bytes.
    pub cache_bytes: usize,
}

impl Default for DiskStoreOptions {
    fn default() -> Self {
        Self { cache_bytes: STATE_CACHE_BYTES_DEFAULT }
    }
}

/// A store in a folder of its own. One process opens it at a time, once (the lock of the data folder sees to that).
pub struct DiskStore {
    pages: Arc<Pages>,
    /// What readers see.
    current: RwLock<Arc<Version>>,
    /// One commit at a time; readers are not concerned.
    writer: Mutex<Writer>,
    /// What is free in the file, known without waiting for a commit.
    room_bytes: AtomicU64,
}

/// What commits share.
struct Writer {
    space: Space,
    /// What commits have retired, and who may still read it: those who see the state before them.
    held: Vec<(Weak<Version>, Vec<Blocks>)>,
    /// A root record was written, and nobody knows whether it counts.
    is_doubtful: bool,
    sweep: Sweep,
    erasure: Erasure,
}

/// What becomes of the meta bytes.
enum Meta<'a> {
    Set(&'a [u8]),
    Remove,
}

impl DiskStore {
    /// Opens the store in a folder, or makes a new one. One of version 1 is taken over, which takes as long as it takes to
    /// copy it; a crash meanwhile leaves it as it was.
    ///
    /// # Errors
    /// When the store is damaged or of an unknown version, or the disk fails.
    pub fn open(
        disk: &dyn Disk,
        folder: &Path,
        options: &DiskStoreOptions,
    ) -> Result<Self, StateError> {
        Self::open_after(disk, folder, options, &|| Ok(()))
    }

    /// Opens the store in a folder; `begin` is called before a file of this version appears there.
    pub(crate) fn open_after(
        disk: &dyn Disk,
        folder: &Path,
        options: &DiskStoreOptions,
        begin: &dyn Fn() -> io::Result<()>,
    ) -> Result<Self, StateError> {
        let fail = |action| move |error| StateError::of_disk(folder, action, error);
        disk.create_dir(folder).map_err(fail("create the folder of"))?;
        let names = disk.list(folder).map_err(fail("list the folder of"))?;
        if names.iter().any(|name| name == FILE_NAME) {
            // A killed process may have renamed the file without syncing the directory.
            disk.sync_dir(folder).map_err(fail("sync the folder of"))?;
        } else {
            Self::make(disk, folder, begin, |_| Ok(()))?;
        }
        let path = folder.join(FILE_NAME);
        let mut file = disk.open(&path, OpenMode::ReadWrite).map_err(fail("open"))?;
        if let Some(old) = format1::Lmdb::find(&file, folder)? {
            Self::make(disk, folder, begin, |new| old.copy_to(new))?;
            file = disk.open(&path, OpenMode::ReadWrite).map_err(fail("open"))?;
        }
        for name in names
            .iter()
            .filter(|name| [UNFINISHED_NAME, format1::LOCK_NAME].contains(&name.as_str()))
        {
            // Best effort: nobody looks at what an interrupted start or version 1 has left.
            drop(disk.remove(&folder.join(name)));
        }
        Self::on(file, folder, options)
    }

    /// Makes the file, with what `fill` puts into it; it appears under its name when it is whole.
    fn make(
        disk: &dyn Disk,
        folder: &Path,
        begin: &dyn Fn() -> io::Result<()>,
        fill: impl FnOnce(&Self) -> Result<(), StateError>,
    ) -> Result<(), StateError> {
        let fail = |action| move |error| StateError::of_disk(folder, action, error);
        let path = folder.join(UNFINISHED_NAME);
        let file = disk.open(&path, OpenMode::Create).map_err(fail("make"))?;
        let empty = Root { generation: 1, end: ROOT_BLOCKS, tree: None, meta: None, space: None };
        let filled = file
            .set_len(0)
            .and_then(|()| file.set_len(u64::from(ROOT_BLOCKS) * BLOCK_BYTES as u64))
            .and_then(|()| empty.write(&*file))
            .map_err(fail("make"))
            .and_then(|()| Self::on(file, folder, &DiskStoreOptions { cache_bytes: 0 }))
            .and_then(|store| fill(&store));
        if let Err(error) = filled {
            // Best effort: the next attempt begins anew.
            drop(disk.remove(&path));
            return Err(error);
        }
        begin()
            .and_then(|()| disk.rename(&path, &folder.join(FILE_NAME)))
            .and_then(|()| disk.sync_dir(folder))
            .map_err(fail("name"))
    }

    fn on(
        file: Arc<dyn DiskFile>,
        folder: &Path,
        options: &DiskStoreOptions,
    ) -> Result<Self, StateError> {
        let pages = Arc::new(Pages::new(file, folder, options.cache_bytes));
        let root = find_root(&pages)?
            .again(&*pages.file)
            .map_err(pages.failed("write the root record of"))?;
        let space = match root.space {
            Some(place) => Space::of_map(&pages.read(place)?, root.end),
            None => Some(Space::full(root.end)),
        };
        let space = space.ok_or_else(|| pages.damaged("its free-space map is too short"))?;
        let end = u64::from(root.end) * BLOCK_BYTES as u64;
        if pages.file.len_bytes().map_err(pages.failed("measure"))? > end {
            // What an interrupted commit has left.
            pages.file.set_len(end).map_err(pages.failed("truncate an interrupted commit from"))?;
        }
        let room_bytes = AtomicU64::new(bytes_of(space.free_blocks()));
        let (held, sweep, erasure) = Default::default();
        let writer = Writer { space, held, is_doubtful: false, sweep, erasure };
        let current = RwLock::new(Arc::new(Version { root }));
        Ok(Self { pages, current, writer: Mutex::new(writer), room_bytes })
    }

    fn now(&self) -> DiskView {
        DiskView { pages: self.pages.clone(), version: self.current.read().clone() }
    }

    fn write(&self, batch: WriteBatch, meta: Meta<'_>) -> Result<(), StateError> {
        let changes = batch.into_sorted().into_iter().map(|mut change| {
            change.key.insert(0, change.table);
            (change.key, change.value)
        });
        let changes = changes.collect();
        self.write_changes(&mut self.writer.lock(), changes, meta)
    }

    fn write_changes(
        &self,
        writer: &mut Writer,
        mut changes: Vec<TreeChange>,
        meta: Meta<'_>,
    ) -> Result<(), StateError> {
        let root = writer.begin(&self.pages, self.current.read().root)?;
        let moved = writer.sweep.next(&self.pages, root.tree, &writer.space)?;
        if let Some((limit, rows)) = moved {
            writer.space.keep_free(limit);
            changes = with_rows(changes, rows);
        }
        self.replace(writer, root, |writing| {
            let tree = writing.change(root.tree, &changes)?;
            let meta = match meta {
                Meta::Set(meta) => Some(writing.put(meta)?),
                Meta::Remove => None,
            };
            Ok((tree, meta))
        })
    }

    /// Writes a new tree and makes it the one that counts.
    fn replace(
        &self,
        writer: &mut Writer,
        root: Root,
        write: impl FnOnce(&mut Writing<'_>) -> Result<(Option<Place>, Option<Place>), StateError>,
    ) -> Result<(), StateError> {
        let held: Vec<Blocks> =
            writer.held.iter().flat_map(|(_, blocks)| blocks).copied().collect();
        let mut writing = Writing::new(&self.pages, &mut writer.space);
        let written = write(&mut writing).and_then(|(tree, meta)| {
            for place in [root.meta, root.space].into_iter().flatten() {
                writing.retire(place);
            }
            let (space, end) = write_space(&mut writing, &held)?;
            writing.flush()?;
            self.pages.file.sync_data().map_err(self.pages.failed("flush"))?;
            Ok(Root { generation: root.generation + 1, end, tree, meta, space: Some(space) })
        });
        let (taken, retired) = (writing.taken, writing.retired);
        let written = written.and_then(|root| {
            writer.is_doubtful = true;
            let counts = root.write(&*self.pages.file).and_then(|()| self.pages.file.sync_data());
            counts.map_err(self.pages.failed("commit")).map(|()| root)
        });
        match written {
            Ok(root) => {
                writer.is_doubtful = false;
                let before =
                    std::mem::replace(&mut *self.current.write(), Arc::new(Version { root }));
                writer.held.push((Arc::downgrade(&before), retired));
                drop(before);
                writer.release();
                writer.sweep.committed(&writer.space);
            }
            Err(error) => {
                for blocks in taken {
                    writer.space.give(blocks);
                }
                writer.sweep = Sweep::default();
                self.end(writer);
                return Err(error);
            }
        }
        self.end(writer);
        Ok(())
    }
}

impl DiskStore {
    fn end(&self, writer: &mut Writer) {
        writer.end(&self.pages);
        self.room_bytes.store(bytes_of(writer.space.free_blocks()), Ordering::Relaxed);
    }
}

fn bytes_of(blocks: u32) -> u64 {
    u64::from(blocks) * BLOCK_BYTES as u64
}

impl Writer {
    /// The root that counts, for certain.
    fn begin(&mut self, pages: &Pages, root: Root) -> Result<Root, StateError> {
        if self.is_doubtful {
            root.forget_next(&*pages.file).map_err(pages.failed("roll back a failed commit in"))?;
            self.is_doubtful = false;
        }
        self.release();
        Ok(root)
    }

    /// Frees what nobody reads any more. Who sees an old state may also read what later commits have retired.
    fn release(&mut self) {
        while let Some((readers, _)) = self.held.first()
            && readers.strong_count() == 0
        {
            for blocks in self.held.remove(0).1 {
                self.space.give(blocks);
            }
        }
    }

    /// Gives the end of the file back to the disk when it is free.
    fn end(&mut self, pages: &Pages) {
        self.space.keep_free(u32::MAX);
        if self.is_doubtful {
            // The record that may count needs what is there.
            return;
        }
        let before = self.space.end();
        self.space.trim();
        if self.space.end() == before {
            return;
        }
        let end = u64::from(self.space.end()) * BLOCK_BYTES as u64;
        if let Err(error) = pages.file.set_len(end) {
            tracing::warn!(%error, folder = %pages.folder.display(), "cannot shrink the state file");
        }
    }
}

/// The rows of a sweep with the changes of a commit, which count when both have a key.
fn with_rows(changes: Vec<TreeChange>, rows: Vec<TreeChange>) -> Vec<TreeChange> {
    let mut all = changes;
    all.extend(rows);
    // Stable: a change stays before the row of the same key.
    all.sort_by(|one, other| one.0.cmp(&other.0));
    all.dedup_by(|later, earlier| later.0 == earlier.0);
    all
}

/// Writes which blocks are free when the commit counts; returns where, and the end of what is in use.
fn write_space(writing: &mut Writing<'_>, held: &[Blocks]) -> Result<(Place, u32), StateError> {
    // Room for the map of a file that the map itself makes longer.
    let bytes = writing.space.end() as usize / 8;
    let blocks = blocks_of(bytes + bytes / 1024 + 64);
    let block = writing.take(blocks)?;
    let free: Vec<Blocks> = writing.retired.iter().chain(held).copied().collect();
    let (mut map, end) = writing.space.map(&free);
    map.resize(blocks as usize * BLOCK_BYTES, 0);
    Ok((writing.put_at(block, &map)?, end))
}

fn find_root(pages: &Pages) -> Result<Root, StateError> {
    let len = pages.file.len_bytes().map_err(pages.failed("measure"))?;
    let mut beginning = vec![0; ROOT_BLOCKS as usize * BLOCK_BYTES];
    if len < beginning.len() as u64 {
        return Err(pages.damaged(format!("{FILE_NAME} is truncated: it has {len} bytes")));
    }
    pages.file.read_exact_at(0, &mut beginning).map_err(pages.failed("read"))?;
    let root = match Root::find(&beginning) {
        Found::Root(root) => root,
        Found::UnknownVersion(found) => {
            let path = pages.folder.clone();
            return Err(StateError::UnsupportedVersion { path, found, supported: root::VERSION });
        }
        Found::Nothing => {
            return Err(pages.damaged(format!("{FILE_NAME} has no valid root record")));
        }
    };
    let end = u64::from(root.end) * BLOCK_BYTES as u64;
    if len < end {
        let reason = format!("{FILE_NAME} is truncated: it has {len} bytes instead of {end}");
        return Err(pages.damaged(reason));
    }
    Ok(root)
}

impl StateView for DiskStore {
    fn get(&self, table: u8, key: &[u8]) -> Result<Option<Vec<u8>>, StateError> {
        self.now().get(table, key)
    }

    fn scan(
        &self,
        table: u8,
        from: &[u8],
        to: Option<&[u8]>,
        visit: &mut Visit<'_>,
    ) -> Result<(), StateError> {
        self.now().scan(table, from, to, visit)
    }

    fn last_key(&self, table: u8) -> Result<Option<Vec<u8>>, StateError> {
        self.now().last_key(table)
    }

    fn meta(&self) -> Result<Option<Vec<u8>>, StateError> {
        self.now().meta()
    }
}

impl StateStore for DiskStore {
    fn commit(&self, batch: WriteBatch, meta: &[u8]) -> Result<(), StateError> {
        self.write(batch, Meta::Set(meta))
    }

    fn commit_part(&self, batch: WriteBatch) -> Result<(), StateError> {
        self.write(batch, Meta::Remove)
    }

    fn clear(&self) -> Result<(), StateError> {
        let writer = &mut *self.writer.lock();
        let root = writer.begin(&self.pages, self.current.read().root)?;
        let held: Vec<Blocks> =
            writer.held.iter().flat_map(|(_, blocks)| blocks).copied().collect();
        let mut used = writer.space.clone();
        for blocks in held {
            used.give(blocks);
        }
        for place in [root.meta, root.space].into_iter().flatten() {
            used.give((place.block, place.blocks()));
        }
        let used = used.used(ROOT_BLOCKS);
        self.replace(writer, root, |writing| {
            writing.retired.extend(used);
            Ok((None, None))
        })
    }

    fn view(&self) -> Result<Box<dyn StateView + Send>, StateError> {
        Ok(Box::new(self.now()))
    }

    fn bytes(&self) -> Result<u64, StateError> {
        self.pages.file.len_bytes().map_err(self.pages.failed("measure"))
    }

    fn room_bytes(&self) -> Result<u64, StateError> {
        Ok(self.room_bytes.load(Ordering::Relaxed))
    }

    fn erase(&self, step: ErasureStep) -> Result<ErasureProgress, StateError> {
        self.erasure_step(&mut self.writer.lock(), step)
    }
}
