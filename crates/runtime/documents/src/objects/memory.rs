//! Objects in memory.

use std::collections::BTreeMap;
use std::io::{self, Cursor, ErrorKind, Read};
use std::sync::Arc;

use parking_lot::Mutex;

use super::{Objects, Visitor};
use crate::limits::MEMORY_BYTES_MAX;

/// The store of a server without a data folder.
#[derive(Default)]
pub struct Memory(Mutex<Contents>);

#[derive(Default)]
struct Contents {
    objects: BTreeMap<String, Arc<[u8]>>,
    bytes: usize,
}

impl Objects for Memory {
    fn create(&self, key: &str, size: u64, content: &mut dyn Read) -> io::Result<()> {
        let mut contents = self.0.lock();
        if contents.objects.contains_key(key) {
            return Err(ErrorKind::AlreadyExists.into());
        }
        if size > MEMORY_BYTES_MAX.saturating_sub(contents.bytes) as u64 {
            let reason = format!(
                "an in-memory server holds {MEMORY_BYTES_MAX} bytes; delete documents, or set --documents-dir"
            );
            return Err(io::Error::new(ErrorKind::StorageFull, reason));
        }
        let mut bytes = Vec::new();
        contents.bytes += content.read_to_end(&mut bytes)?;
        contents.objects.insert(key.to_owned(), bytes.into());
        Ok(())
    }

    fn open(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        let bytes = self.0.lock().objects.get(key).cloned().ok_or(ErrorKind::NotFound)?;
        Ok(Box::new(Cursor::new(bytes)))
    }

    fn delete(&self, key: &str) -> io::Result<()> {
        let mut contents = self.0.lock();
        let removed = contents.objects.remove(key);
        contents.bytes -= removed.map_or(0, |bytes| bytes.len());
        Ok(())
    }

    fn list(&self, folder: &str, before: Option<&str>, visit: &mut Visitor<'_>) -> io::Result<()> {
        let keys: Vec<String> = self.0.lock().objects.keys().cloned().collect();
        let names = keys.iter().filter_map(|key| key.strip_prefix(folder)?.strip_prefix('/'));
        names.filter(|name| before.is_none_or(|end| *name < end)).try_for_each(visit)
    }
}

impl std::fmt::Debug for Memory {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Memory")
    }
}
