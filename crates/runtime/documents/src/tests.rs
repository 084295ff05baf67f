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
    test(Documents::new(Folder::local(folder.path().join("a/b"))));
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
        let documents = Documents::new(Folder::local(folder.path().to_owned()));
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
            let now = documents.snapshot().unwrap();
            let changes = documents.export_changes(&mut known, &now, &mut archive).unwrap();
            (archive, changes.removed.len())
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

#[test]
fn the_changes_are_those_of_the_snapshot_and_not_of_their_export() {
    with_each_store(|documents| {
        let mut known = Inventory::default();
        put(&documents, "kept", b"kept", None, 0).unwrap();
        documents
            .export_changes(&mut known, &documents.snapshot().unwrap(), &mut Vec::new())
            .unwrap();
        put(&documents, "brief", b"brief", None, 0).unwrap();
        let snapshot = documents.snapshot().unwrap();
        documents.delete("kept", 0).unwrap();
        documents.delete("brief", 0).unwrap();
        put(&documents, "later", b"later", None, 0).unwrap();

        let mut archive = Vec::new();
        let changes = documents.export_changes(&mut known, &snapshot, &mut archive).unwrap();
        assert_eq!(
            (changes.removed.len(), changes.missed, known.count(), archive.len()),
            (0, 1, 1, 0)
        );
    });
}

#[test]
fn a_check_finds_a_conflict_and_imports_nothing() {
    with_each_store(|documents| {
        let mut archive = Vec::new();
        for id in ["erased", "contract"] {
            put(&documents, id, b"first", None, 0).unwrap();
        }
        documents.export(&mut archive).unwrap();
        for id in ["erased", "contract"] {
            documents.delete(id, 0).unwrap();
        }
        assert_eq!(documents.check_import(&mut &archive[..], None).unwrap(), 2);
        put(&documents, "contract", b"second", None, 0).unwrap();
        documents.check_import(&mut &archive[..], None).unwrap_err();
        assert_eq!(documents.snapshot().unwrap().count(), 1);
    });
}

fn tenants(ids: &[&str]) -> Tenants {
    ids.iter().map(|it| (*it).to_owned()).collect()
}

/// Stores the document `d`, which expires at 10.
fn put_for(
    documents: &Documents,
    owner: Owner,
    bytes: &[u8],
    now_ms: i64,
) -> Result<Header, Error> {
    let mut spool = documents.spool().unwrap();
    spool.append(bytes).unwrap();
    let content = spool.finish();
    let metadata = Metadata { expires_at_ms: Some(now_ms + 10), ..Metadata::default() };
    documents.create_for(owner, Some("d".to_owned()), metadata, (&mut spool, content), now_ms)
}

fn owner(ids: &[&str]) -> Owner {
    Owner { tenants: tenants(ids), may_overflow: true }
}

fn text_in(documents: &Documents, tenant: &str, now_ms: i64) -> Option<String> {
    let stored = documents.find("d", Some(&tenants(&[tenant])), now_ms, |_| true);
    stored.ok().map(|it| std::io::read_to_string(it).unwrap())
}

#[test]
fn each_tenant_has_its_own_ids_also_after_a_restore() {
    with_each_store(|target| {
        let (source, mut archive) = (Documents::new(Memory::default()), Vec::new());
        let red = put_for(&source, owner(&["red"]), b"1", 0).unwrap();
        let shared = put_for(&source, owner(&["blue", "green"]), b"2", 0).unwrap();
        assert_eq!(source.export(&mut archive).unwrap(), 2);
        assert_eq!(target.import(&mut &*archive).unwrap(), 2);
        let texts = || {
            ["red", "blue", "green", "grey"].map(|it| text_in(&target, it, 0).unwrap_or_default())
        };
        assert_eq!(texts(), ["1", "2", "2", ""]);
        for header in [&red, &shared] {
            let linked = target.open_linked("d", (5, &header.sign_link(5)), 0).unwrap();
            assert_eq!(linked.header.tenants, header.tenants);
        }
        let at_old_level = Owner { may_overflow: false, ..owner(&["grey"]) };
        for taken in [owner(&["red"]), owner(&["green", "grey"]), owner(&[]), at_old_level] {
            assert!(matches!(put_for(&target, taken, b"", 0), Err(Error::AlreadyExists(_))));
        }
        target.delete_found(&red).unwrap();
        assert!(matches!(put_for(&target, owner(&["blue"]), b"", 0), Err(Error::AlreadyExists(_))));
        put_for(&target, owner(&["grey"]), b"1", 0).unwrap();
        assert!(matches!(target.delete_found(&red), Err(Error::NotFound(_))));
        assert_eq!(texts(), ["", "2", "2", "1"]);
        assert!(target.import(&mut &*archive).unwrap_err().to_string().contains("another tenant"));
        target.sweep(10, || false).unwrap();
        assert_eq!(target.export(&mut Vec::new()).unwrap(), 0);
    });
}

#[test]
fn concurrent_tenants_all_get_an_id_once() {
    with_each_store(|documents| {
        let (documents, names) = (&documents, ["a", "b", "c", "a", "b", "c"]);
        let created = std::thread::scope(|scope| {
            let put =
                |it| scope.spawn(move || put_for(documents, owner(&[it]), str::as_bytes(it), 0));
            names.map(put).into_iter().filter_map(|it| it.join().unwrap().ok()).count()
        });
        assert_eq!(created, 3);
        assert_eq!(names.map(|it| text_in(documents, it, 0).unwrap()), names);
    });
}

/// A document in the format of release 393a4a5c, and the signature of a link that expires at 5.
const RELEASED: (&str, &str) = (
    concat!(
        r#"{"id":"d","size":3,"contentHash":"ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad","#,
        r#""metadata":{"contentType":"text/plain","fileName":"a","expiresAtMs":null,"processDefinitionId":null,"#,
        r#""processInstanceKey":null,"customProperties":null},"#,
        r#""linkKey":"5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f5f"}"#,
        "\nabc"
    ),
    "eaaf320d3fb0547a602aca1a1d318cf7fb730afd07951131ff8e7cda81605289",
);

#[test]
fn a_released_document_is_found_in_every_tenant() {
    with_each_store(|documents| {
        documents.import(&mut RELEASED.0.as_bytes()).unwrap();
        assert_eq!(text_in(&documents, "red", 0).unwrap(), "abc");
        assert!(documents.open_linked("d", (5, RELEASED.1), 0).unwrap().header.tenants.is_empty());
        assert!(matches!(
            put_for(&documents, owner(&["red"]), b"", 0),
            Err(Error::AlreadyExists(_))
        ));
    });
}

#[test]
fn the_tenants_are_within_the_fields_that_a_release_keeps() {
    let (documents, mut archive) = (Documents::new(Memory::default()), Vec::new());
    put_for(&documents, owner(&["<default>", "red"]), b"", 0).unwrap();
    documents.export(&mut archive).unwrap();
    let fields = |line: &[u8]| {
        let header: serde_json::Map<_, _> = serde_json::from_slice(line).unwrap();
        header.keys().cloned().collect::<Vec<_>>()
    };
    assert_eq!(fields(&archive), fields(RELEASED.0.lines().next().unwrap().as_bytes()));
    assert!(documents.objects.open(&key_of(&name_of("d"))).is_ok());

    let many =
        Owner { tenants: (0..20_000).map(|it| format!("t{it}")).collect(), may_overflow: true };
    assert!(matches!(put_for(&documents, many, b"", 0), Err(Error::Invalid(_))));
}

fn held_copies(documents: &Documents) -> usize {
    let mut count = 0;
    let mut visit = |_: &str| {
        count += 1;
        Ok(())
    };
    documents.objects.list("held", None, &mut visit).unwrap();
    count
}

#[test]
fn a_hold_exports_the_documents_that_were_deleted_or_replaced_meanwhile() {
    with_each_store(|documents| {
        for id in ["deleted", "replaced", "kept"] {
            put(&documents, id, b"old", None, 0).unwrap();
        }
        let mut hold = Hold::new(documents.clone(), 100);
        hold.place().unwrap();
        documents.delete("deleted", 0).unwrap();
        for content in [b"new", b"end"] {
            documents.delete("replaced", 0).unwrap();
            put(&documents, "replaced", content, None, 0).unwrap();
        }
        documents.sweep(99, || false).unwrap();
        assert!(matches!(get(&documents, "deleted", 0), Err(Error::NotFound(_))));

        let (mut archive, restored) = (Vec::new(), Documents::new(Memory::default()));
        assert_eq!(hold.export(&mut archive).unwrap(), 3);
        assert_eq!(restored.import(&mut archive.as_slice()).unwrap(), 3);
        for id in ["deleted", "replaced", "kept"] {
            assert_eq!(get(&restored, id, 0).unwrap(), b"old", "{id}");
        }

        assert_eq!(held_copies(&documents), 2);
        drop(hold);
        documents.delete("kept", 0).unwrap();
        assert_eq!(held_copies(&documents), 0);
    });
}

#[test]
fn a_sweep_ends_an_expired_hold_and_its_export_fails() {
    with_each_store(|documents| {
        put(&documents, "a", b"old", None, 0).unwrap();
        let mut hold = Hold::new(documents.clone(), 100);
        hold.place().unwrap();
        documents.delete("a", 0).unwrap();
        documents.sweep(101, || false).unwrap();
        assert_eq!(held_copies(&documents), 0);
        assert!(hold.export(&mut Vec::new()).unwrap_err().to_string().contains("may be missing"));
    });
}

#[test]
fn a_hold_does_not_create_a_store() {
    let folder = tempfile::tempdir().unwrap();
    Hold::new(Documents::new(Folder::local(folder.path().join("store"))), 100).place().unwrap();
    assert!(!folder.path().join("store").exists());
}
