use std::fs;
use std::io::Read;

use serde_json::value::RawValue;

use crate::documents::{key_of, name_of};
use crate::*;

fn put(
    documents: &Documents,
    id: &str,
    bytes: &[u8],
    expires_at_ms: Option<i64>,
    now_ms: i64,
) -> Result<Header, Error> {
    let mut spool = documents.spool().unwrap();
    spool.append(b"another file of the request").unwrap();
    spool.finish();
    spool.append(bytes).unwrap();
    let content = spool.finish();
    let custom_properties = RawValue::from_string("{\r\n \"a\": \"b\\n\"\n}".to_owned()).ok();
    let metadata = Metadata { expires_at_ms, custom_properties, ..Metadata::default() };
    documents.create(Some(id.to_owned()), metadata, (&mut spool, content), now_ms)
}

fn get(documents: &Documents, id: &str, now_ms: i64) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    documents.open(id, now_ms)?.read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn with_each_store(test: impl Fn(Documents)) {
    let folder = tempfile::tempdir().unwrap();
    test(Documents::new(Folder(folder.path().join("a/b"))));
    test(Documents::new(Memory::default()));
}

#[test]
fn one_of_many_writers_gets_an_id() {
    with_each_store(|documents| {
        let documents = &documents;
        let winners: Vec<u8> = std::thread::scope(|scope| {
            let writers: Vec<_> = (0..8)
                .map(|n| scope.spawn(move || put(documents, "a", &[n], None, 0).ok().map(|_| n)))
                .collect();
            writers.into_iter().filter_map(|it| it.join().unwrap()).collect()
        });
        assert_eq!(get(documents, "a", 0).unwrap(), winners);
        documents.delete("a", 0).unwrap();
        assert!(matches!(documents.delete("a", 0), Err(Error::NotFound(_))));
    });
}

#[test]
fn a_sweep_deletes_what_has_expired_but_not_the_successor_of_its_id() {
    with_each_store(|documents| {
        for (id, expiry) in
            [("due", Some(10)), ("reused", Some(10)), ("later", Some(11)), ("never", None)]
        {
            put(&documents, id, b"old", expiry, 0).unwrap();
        }
        assert!(matches!(get(&documents, "due", 10), Err(Error::NotFound(_))));
        put(&documents, "reused", b"new", None, 10).unwrap();
        documents.sweep(10, || false).unwrap();
        let exists = ["due", "reused", "later", "never"].map(|id| get(&documents, id, 0).is_ok());
        assert_eq!(exists, [false, true, true, true]);
        assert!(matches!(put(&documents, "past", b"", Some(10), 10), Err(Error::Invalid(_))));
    });
}

#[test]
fn an_archive_restores_content_expiry_and_links() {
    with_each_store(|target| {
        let (source, mut archive) = (Documents::new(Memory::default()), Vec::new());
        let large = vec![b'\n'; 3 * limits::CHUNK_BYTES + 1];
        let signature = put(&source, "large", &large, None, 0).unwrap().sign_link(7);
        put(&source, "empty", b"", Some(5), 0).unwrap();
        assert_eq!(source.export(&mut archive).unwrap(), 2);
        assert!(target.import(&mut &archive[..archive.len() - 5]).is_err());
        for _ in 0..2 {
            assert_eq!(target.import(&mut &*archive).unwrap(), 2);
        }
        assert_eq!(
            (get(&target, "large", 0).unwrap(), get(&target, "empty", 0).unwrap()),
            (large, Vec::new())
        );
        let header = target.open("large", 0).unwrap().header;
        assert!(header.has_signed(7, &signature) && !header.has_signed(8, &signature));
        target.sweep(5, || false).unwrap();
        put(&target, "empty", b"other", None, 0).unwrap();
        assert!(target.import(&mut &*archive).unwrap_err().to_string().contains("other content"));
    });
}

#[test]
fn damage_fails_reads_and_exports_but_not_the_deletion() {
    let damages: [fn(&mut Vec<u8>); 3] =
        [|it| _ = it.pop(), |it| *it.last_mut().unwrap() ^= 1, Vec::clear];
    for damage in damages {
        let folder = tempfile::tempdir().unwrap();
        let documents = Documents::new(Folder(folder.path().to_owned()));
        let header = put(&documents, "a", b"abc", None, 0).unwrap();
        assert!(header.content_hash.starts_with("ba7816bf8f01cfea"), "the test vector of FIPS 180");
        fs::write(folder.path().join("content/.DS_Store"), "").unwrap();
        let path = folder.path().join(key_of(&name_of("a")));
        let mut bytes = fs::read(&path).unwrap();
        damage(&mut bytes);
        fs::write(path, bytes).unwrap();
        assert!(get(&documents, "a", 0).unwrap_err().to_string().contains("damaged"));
        assert!(documents.export(&mut Vec::new()).unwrap_err().to_string().contains(&name_of("a")));
        documents.delete("a", 0).unwrap();
        assert_eq!(documents.export(&mut Vec::new()).unwrap(), 0);
    }
}

#[test]
fn the_changes_include_a_new_upload_under_a_known_id() {
    with_each_store(|documents| {
        let (id, mut known) = ("8f14e45f-ceea-467f-a0e6-1d3b2c4a5e6f", Inventory::default());
        let mut changes = || {
            let mut archive = Vec::new();
            let removed = documents.export_changes(&mut known, &mut archive).unwrap();
            (archive, removed.len())
        };
        put(&documents, id, b"first", None, 0).unwrap();
        assert!(changes().0.ends_with(b"first"));
        assert_eq!(changes(), (Vec::new(), 0));
        documents.delete(id, 0).unwrap();
        put(&documents, id, b"second", None, 0).unwrap();
        assert!(changes().0.ends_with(b"second"));
        documents.delete(id, 0).unwrap();
        assert_eq!(changes(), (Vec::new(), 1));
    });
}
