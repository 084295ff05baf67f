//! Zeroes the unallocated space of b-tree pages on their way into the database file.
//!
//! `secure_delete` zeroes a deleted row where it is. But when SQLite rebalances pages, it leaves copies of the moved rows
//! between the cell pointers and the cells. The offsets are those of <https://www.sqlite.org/fileformat2.html>.

use super::RESERVED_BYTES;

/// The offset of the page that SQLite keeps unused for its locks.
const LOCK_PAGE_OFFSET: u64 = 1 << 30;

/// Bytes of an entry in a pointer map.
const MAP_ENTRY_BYTES: u64 = 5;

/// Scrubs the page at this offset of a file that has `file_bytes`, if it is certain to be a b-tree page.
pub(super) fn scrub(page: &mut [u8], offset: u64, file_bytes: u64) {
    let size = page.len() as u64;
    let usable = page.len() - usize::from(RESERVED_BYTES);
    let &mut [kind, free_high, free_low, cells_high, cells_low, start_high, start_low, ..] = page
    else {
        return;
    };
    let header_bytes = match kind {
        2 | 5 => 12,
        10 | 13 => 8,
        _ => return,
    };
    // Overflow and freelist pages begin with a page number. The file may be about to grow by what is in the WAL.
    let as_number = u64::from(u32::from_be_bytes([kind, free_high, free_low, cells_high]));
    if as_number <= 2 * (file_bytes / size) || is_pointer_map(offset / size, size, usable as u64) {
        return;
    }
    let pointers_end = header_bytes + 2 * usize::from(u16::from_be_bytes([cells_high, cells_low]));
    let cells_start = usize::from(u16::from_be_bytes([start_high, start_low]));
    if let Some(unallocated) = page[..usable].get_mut(pointers_end..cells_start) {
        unallocated.fill(0);
    }
}

/// Whether the page with this index, from 0, is a pointer map. The second page is the first one.
fn is_pointer_map(index: u64, size: u64, usable: u64) -> bool {
    let is_due = |index| index % (usable / MAP_ENTRY_BYTES + 1) == 1;
    is_due(index) || (index == LOCK_PAGE_OFFSET / size + 1 && is_due(index - 1))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};

    use super::*;
    use crate::database::Database;
    use crate::files::with_suffix;
    use crate::limits::SCRUBBED_BYTES_MAX;

    #[test]
    fn a_page_that_may_be_no_b_tree_page_stays_as_it_is() {
        let is_scrubbed = |index: u64, file_bytes| {
            let mut page = [[2, 0, 0, 0, 1, 16, 0, 0].as_slice(), &[9; 8_184]].concat();
            scrub(&mut page, index * 8_192, file_bytes);
            assert_eq!((page[13], page[4_096]), (9, 9));
            page[14..4_096].iter().all(|it| *it == 0)
        };
        assert!(is_scrubbed(2, SCRUBBED_BYTES_MAX - 1) && is_scrubbed(1_637, 0));
        assert!(
            !is_scrubbed(2, SCRUBBED_BYTES_MAX),
            "it may begin with the number of an overflow page"
        );
        assert!(!is_scrubbed(1, 0) && !is_scrubbed(1_638, 0), "pointer maps");
    }

    /// The numbers of the rows that have left their name in the files.
    fn in_files(path: &std::path::Path) -> BTreeSet<u32> {
        let bytes = ["", "-wal"].map(|it| std::fs::read(with_suffix(path, it)).unwrap()).concat();
        let names = memchr::memmem::find_iter(&bytes, "<name ");
        names
            .filter_map(|at| str::from_utf8(bytes.get(at + 6..at + 12)?).ok()?.parse().ok())
            .collect()
    }

    #[test]
    fn no_copy_of_a_deleted_row_stays_after_pages_were_rebalanced() {
        let (mut random, folder) = (SmallRng::seed_from_u64(1), tempfile::tempdir().unwrap());
        let path = folder.path().join("db");
        let (database, mut live) = (Database::open(&path).unwrap(), BTreeSet::new());
        let insert = "INSERT OR REPLACE INTO process_instance (key, business_id, tags)
            VALUES (?1, printf('<name %06d>', ?1), printf('%.*c<name %06d>', ?2, 'x', ?1))";
        for round in 0..6 {
            let change = database.transact(|it| {
                for _ in 0..3_000 {
                    let bytes = if random.random_ratio(1, 8) { 30_000 } else { 600 };
                    let key: u32 = random.random_range(1..999_999);
                    it.prepare_cached(insert)?.execute((key, random.random_range(1..bytes)))?;
                    live.insert(key);
                }
                for key in live.extract_if(.., |_| random.random_ratio(round, 8)) {
                    it.prepare_cached("DELETE FROM process_instance WHERE key = ?")?
                        .execute([key])?;
                }
                Ok(())
            });
            change.unwrap();
            assert!(in_files(&path).is_superset(&live));
            assert!(database.erase_wal().unwrap());
            // This brings every page of the table into the WAL again.
            database
                .transact(|it| it.execute("UPDATE process_instance SET state = ?", [round]))
                .unwrap();
            assert_eq!(in_files(&path).difference(&live).count(), 0, "round {round}");
        }
        assert!(database.bytes() > 1_640 * 8_192, "it has a second pointer map");
        database.snapshot().unwrap().check_structure().unwrap();
        database.snapshot().unwrap().verify().unwrap();
    }
}
