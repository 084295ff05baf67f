//! Which variables have a name with a value.
//!
//! Each commit adds a sorted run of checksums with keys of variables, and as many runs of one size become one of the next:
//! every term is written a few times, in long rows, where an index would change a page of its own for each.

use std::fmt::Write;

use rusqlite::{Connection, Transaction};
use skep_protocol::Key;

use crate::limits::{
    RUN_TERMS_MIN, RUNS_MERGED, TERM_BYTES_MAX, TERM_PAGE_BYTES, TERMS_SOUGHT_MIN,
};

/// A checksum, and a variable that has it.
pub(crate) type Term = (u32, Key);

/// A checksum and the distance of a key take so many bytes at most, unless somebody changes very old variables.
const TERM_BYTES: usize = 5;

/// What a variable is found by; nothing when it is too long.
pub(crate) fn term(name: &str, value: &str) -> Option<u32> {
    let is_short = name.len() + value.len() <= TERM_BYTES_MAX;
    // No name has the byte 0 in it.
    is_short.then(|| {
        let sum = crc32c::crc32c(name.as_bytes());
        crc32c::crc32c_append(crc32c::crc32c_append(sum, &[0]), value.as_bytes())
    })
}

/// The keys of variables that may have one of some checksums; `sums` names a parameter with them as a JSON array.
pub(crate) fn variables_with(sums: &str, reads_all_pages: bool) -> String {
    let of_pages = if reads_all_pages {
        format!("term_page page CROSS JOIN json_each(variables_with_any(page.terms, {sums})) found")
    } else {
        format!(
            "json_each({sums}) sought CROSS JOIN term_run r CROSS JOIN term_page page ON page.id = \
             (SELECT max(id) FROM term_page WHERE id BETWEEN r.id << 32 AND (r.id << 32) + sought.value) \
             CROSS JOIN json_each(variables_with(page.terms, sought.value)) found"
        )
    };
    format!(
        "SELECT found.value FROM {of_pages} \
         UNION ALL SELECT variable FROM (SELECT 1 FROM old_term LIMIT 1) \
         CROSS JOIN json_each({sums}) sought CROSS JOIN old_term ON sum = sought.value"
    )
}

/// Whether reading every page once is quicker than seeking so many checksums in each run.
pub(crate) fn is_scan_quicker(connection: &Connection, sums: usize) -> rusqlite::Result<bool> {
    if sums <= TERMS_SOUGHT_MIN {
        return Ok(false);
    }
    let mut levels = connection.prepare_cached("SELECT level FROM term_run")?;
    let (mut seeks, mut pages) = (0, 0);
    for level in levels.query_map([], |row| row.get(0))? {
        // The middle of the lengths that runs of this level have.
        let terms = RUNS_MERGED.saturating_pow(level?).saturating_mul(RUNS_MERGED.isqrt());
        pages += terms.div_ceil(TERM_PAGE_BYTES / TERM_BYTES);
        seeks += sums;
    }
    Ok(pages < seeks)
}

/// Adds terms, which are in the order of their keys.
pub(crate) fn add(transaction: &Transaction<'_>, terms: &[Term]) -> rusqlite::Result<()> {
    if terms.is_empty() {
        return Ok(());
    }
    let mut level = write_run(transaction, &sorted(terms))?;
    while level < level_of(RUN_TERMS_MIN) {
        let mut runs = transaction.prepare_cached("SELECT id FROM term_run WHERE level = ?")?;
        let runs = runs.query_map([level], |row| row.get(0))?;
        let runs = runs.collect::<rusqlite::Result<Vec<i64>>>()?;
        if runs.len() < RUNS_MERGED {
            break;
        }
        level = merge(transaction, &runs)?;
    }
    Ok(())
}

/// Terms by their checksums. What is sorted is one number for each, which has the place of the term behind its checksum:
/// two numbers take longer to compare.
fn sorted(terms: &[Term]) -> Vec<Term> {
    let mut places: Vec<u64> =
        terms.iter().zip(0..).map(|((sum, _), place)| u64::from(*sum) << 32 | place).collect();
    places.sort_unstable();
    let terms = places.iter().filter_map(|it| terms.get((it & 0xffff_ffff) as usize));
    terms.copied().collect()
}

/// Makes one run of several; gives its level.
fn merge(transaction: &Transaction<'_>, runs: &[i64]) -> rusqlite::Result<u32> {
    let mut terms = Vec::new();
    let mut pages =
        transaction.prepare_cached("SELECT terms FROM term_page WHERE id BETWEEN ? AND ?")?;
    for run in runs {
        let mut pages = pages.query(range(*run))?;
        while let Some(page) = pages.next()? {
            terms.extend(read(page.get_ref(0)?.as_blob()?));
        }
        transaction
            .prepare_cached("DELETE FROM term_page WHERE id BETWEEN ? AND ?")?
            .execute(range(*run))?;
        transaction.prepare_cached("DELETE FROM term_run WHERE id = ?")?.execute([run])?;
    }
    // It knows how to go on with what is sorted in parts.
    terms.sort();
    terms.dedup();
    write_run(transaction, &terms)
}

/// Writes sorted terms as a new run; gives its level.
fn write_run(transaction: &Transaction<'_>, terms: &[Term]) -> rusqlite::Result<u32> {
    let level = level_of(terms.len());
    let mut run = transaction.prepare_cached("INSERT INTO term_run (level) VALUES (?)")?;
    let run = run.insert([level])?;
    let mut insert = transaction.prepare_cached("INSERT INTO term_page VALUES (?, ?)")?;
    let mut rest = terms;
    while let Some((first, _)) = rest.first() {
        let (page, count) = page(rest);
        insert.execute(((run << 32) + i64::from(*first), page))?;
        rest = rest.get(count..).unwrap_or_default();
    }
    Ok(level)
}

/// Runs of one level are about equally long: the next one has those that are [`RUNS_MERGED`] times longer.
fn level_of(terms: usize) -> u32 {
    terms.max(1).ilog(RUNS_MERGED)
}

/// The ids of the pages of a run.
fn range(run: i64) -> (i64, i64) {
    (run << 32, (run << 32) + i64::from(u32::MAX))
}

/// Looks at some pages behind this one, and forgets what their variables do not need any more. Gives the last page; none
/// behind the last of all.
pub(crate) fn clean(
    transaction: &Transaction<'_>,
    after: i64,
    count: usize,
) -> rusqlite::Result<Option<i64>> {
    let mut pages = transaction
        .prepare_cached("SELECT id, terms FROM term_page WHERE id > ? ORDER BY id LIMIT ?")?;
    let pages = pages.query_map((after, count), |row| Ok((row.get(0)?, row.get(1)?)))?;
    let pages = pages.collect::<rusqlite::Result<Vec<(i64, Vec<u8>)>>>()?;
    let mut is_there = transaction.prepare_cached("SELECT 1 FROM variable_row WHERE key = ?")?;
    for (id, terms) in &pages {
        let mut needed = Vec::new();
        let mut gone = 0;
        for term in read(terms) {
            if is_there.exists([term.1])? {
                needed.push(term);
            } else {
                gone += 1;
            }
        }
        if needed.is_empty() {
            transaction.prepare_cached("DELETE FROM term_page WHERE id = ?")?.execute([id])?;
            let mut forget = transaction.prepare_cached(
                "DELETE FROM term_run WHERE id = ?1 >> 32 AND NOT EXISTS \
                 (SELECT 1 FROM term_page WHERE id BETWEEN ?1 >> 32 << 32 AND (?1 >> 32 << 32) + 0xffffffff)",
            )?;
            forget.execute([id])?;
        } else if gone > 0 {
            let mut bytes = Vec::with_capacity(terms.len());
            write(&needed, &mut bytes);
            let mut update =
                transaction.prepare_cached("UPDATE term_page SET terms = ? WHERE id = ?")?;
            update.execute((bytes, id))?;
        }
    }
    Ok(pages.last().filter(|_| pages.len() == count).map(|(id, _)| *id))
}

/// The first terms as a page, and how many they are: all of a checksum are in one.
fn page(terms: &[Term]) -> (Vec<u8>, usize) {
    let mut count = 0;
    let mut bytes = 0;
    for same in terms.chunk_by(|one, other| one.0 == other.0) {
        bytes += same.len() * TERM_BYTES;
        if count > 0 && bytes > TERM_PAGE_BYTES {
            break;
        }
        count += same.len();
    }
    let mut page = Vec::with_capacity(TERM_PAGE_BYTES);
    write(terms.get(..count).unwrap_or(terms), &mut page);
    (page, count)
}

/// Bytes of a page: its least key, then for each term how much larger its checksum is than the one before, and its key
/// than the least.
fn write(terms: &[Term], bytes: &mut Vec<u8>) {
    let least = terms.iter().map(|(_, key)| *key).min().unwrap_or_default();
    write_number(least, bytes);
    let mut before = 0;
    for (sum, key) in terms {
        write_number(u64::from(sum - before), bytes);
        write_number(key - least, bytes);
        before = *sum;
    }
}

/// The terms of a page.
fn read(mut page: &[u8]) -> impl Iterator<Item = Term> {
    let least = read_number(&mut page).unwrap_or_default();
    let mut sum: u32 = 0;
    std::iter::from_fn(move || {
        let more = read_number(&mut page)?;
        sum = sum.wrapping_add(u32::try_from(more).ok()?);
        Some((sum, least.wrapping_add(read_number(&mut page)?)))
    })
}

/// Seven bits a byte, the lowest first; all but the last byte have the eighth.
fn write_number(mut number: u64, bytes: &mut Vec<u8>) {
    while number > 0x7f {
        bytes.push((number & 0x7f) as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

fn read_number(bytes: &mut &[u8]) -> Option<u64> {
    let mut number = 0;
    for shift in (0..64).step_by(7) {
        let (byte, rest) = bytes.split_first()?;
        *bytes = rest;
        number |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

/// The keys of a page that have one of these sorted checksums, as a JSON array; nothing when there are none.
pub(crate) fn keys(page: &[u8], mut sums: &[u32]) -> Option<String> {
    let mut json = String::new();
    for (found, key) in read(page) {
        if sums.first().is_some_and(|next| *next < found) {
            sums = sums.get(sums.partition_point(|sum| *sum < found)..).unwrap_or_default();
        }
        match sums.first() {
            None => break,
            Some(next) if *next != found => continue,
            Some(_) => {}
        }
        json.push(if json.is_empty() { '[' } else { ',' });
        let _ = write!(json, "{}", key.cast_signed());
    }
    (!json.is_empty()).then(|| json + "]")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::Database;

    /// How many runs there are, and how many terms in them.
    fn size(connection: &Connection) -> (usize, usize) {
        let runs = connection.query_row("SELECT count(*) FROM term_run", [], |row| row.get(0));
        let mut pages = connection.prepare("SELECT terms FROM term_page").unwrap();
        let pages = pages.query_map([], |row| Ok(read(&row.get::<_, Vec<u8>>(0)?).count()));
        (runs.unwrap(), pages.unwrap().map(Result::unwrap).sum())
    }

    fn found(connection: &Connection, sum: u32, is_scan: bool) -> Vec<Key> {
        let mut found = connection.prepare(&variables_with("?1", is_scan)).unwrap();
        let found = found.query_map([format!("[{sum},2]")], |row| row.get(0)).unwrap();
        let mut found: Vec<Key> = found.map(Result::unwrap).collect();
        found.sort_unstable();
        found
    }

    #[test]
    fn numbers_come_back() {
        for number in [0, 1, 0x7f, 0x80, 0x3fff, 0x4000, u64::from(u32::MAX), u64::MAX] {
            let mut bytes = Vec::new();
            write_number(number, &mut bytes);
            let mut rest = bytes.as_slice();
            assert_eq!((read_number(&mut rest), rest), (Some(number), [].as_slice()));
        }
        assert_eq!(read_number(&mut [0x80].as_slice()), None);
    }

    #[test]
    fn terms_are_found_in_whatever_run_they_are() {
        let database = Database::in_memory().unwrap();
        // Many have the same checksum, and some keys are far away.
        let key = |number: u64| {
            if number.is_multiple_of(100) { number << 40 } else { 5_000_000 + number }
        };
        let sum = |number: u64| {
            [0, 7, u32::MAX, (number as u32).wrapping_mul(0x9E37_79B9)][number as usize % 4]
        };
        for commit in 0..40 {
            let terms = (commit * 3_000..(commit + 1) * 3_000).map(|it| (sum(it), key(it)));
            database.change(|it| add(it, &terms.collect::<Vec<_>>())).unwrap();
        }
        // Not as a search, which has to end in time.
        database
            .change(|connection| {
                let (runs, terms) = size(connection);
                assert_eq!(terms, 120_000);
                assert!(runs < 2 * RUNS_MERGED, "{runs}");
                for wanted in [0, 7, u32::MAX, 1, sum(3), sum(119_999)] {
                    let all = (0..120_000).filter(|it| sum(*it) == wanted);
                    let mut all: Vec<Key> = all.map(key).collect();
                    all.sort_unstable();
                    for is_scan in [false, true] {
                        assert_eq!(found(connection, wanted, is_scan), all, "{wanted}");
                    }
                }
                Ok(())
            })
            .unwrap();
    }

    #[test]
    fn terms_of_variables_that_are_gone_are_forgotten() {
        let database = Database::in_memory().unwrap();
        let clean_all = || {
            let mut seen = Some(0);
            while let Some(after) = seen {
                seen = database.change(|it| clean(it, after, 3)).unwrap();
            }
        };
        let terms = (0..20_000).map(|key| ((key as u32).wrapping_mul(0x9E37_79B9), key));
        let terms: Vec<Term> = terms.collect();
        database.change(|it| add(it, &terms)).unwrap();
        let left = "INSERT INTO variable_row (key) VALUES (17), (19999)";
        database.change(|it| it.execute_batch(left)).unwrap();
        clean_all();
        assert_eq!(database.read(|it| Ok(size(it))).unwrap(), (1, 2));
        database.change(|it| it.execute_batch("DELETE FROM variable_row")).unwrap();
        clean_all();
        assert_eq!(database.read(|it| Ok(size(it))).unwrap(), (0, 0));
    }
}
