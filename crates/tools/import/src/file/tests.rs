//! Files as people save and damage them.

use std::io::Cursor;

use super::*;

const HEADER: &str = r#"{"format":"skep-instances","version":1,"source":"old"}"#;
const END: &str = r#"{"end":true}"#;

fn hierarchy(key: &str) -> String {
    format!(r#"{{"hierarchy":{{"elements":[{{"key":"{key}","process":{{"id":"größe"}}}}]}}}}"#)
}

fn open(bytes: impl Into<Vec<u8>>) -> Result<FileSource, String> {
    FileSource::of(Cursor::new(bytes.into()), None, None)
}

/// Each item in a word or two, and then the failure.
fn read(bytes: impl Into<Vec<u8>>) -> Vec<String> {
    let (mut source, mut found) = (open(bytes).unwrap(), Vec::new());
    loop {
        found.push(match source.read() {
            Ok(None) => return found,
            Ok(Some(Item::Instance(it))) => {
                format!(
                    "{} of {}",
                    it.hierarchy.root_key(),
                    it.hierarchy.processes().next().unwrap().id
                )
            }
            Ok(Some(Item::Blocked { key, reason, .. })) => format!("{key}: {reason}"),
            Ok(Some(Item::Deployment { .. })) => "deployment".to_owned(),
            Ok(Some(Item::JobLimit { .. } | Item::Message(_))) => "other".to_owned(),
            Err(failure) => {
                found.push(failure.text());
                return found;
            }
        });
    }
}

#[test]
fn a_file_reads_the_same_however_it_is_saved() {
    let lines = [HEADER.to_owned(), hierarchy("a"), hierarchy("b"), END.to_owned()];
    let pretty = lines.iter().map(|it| format!("{:#}\n", it.parse::<serde_json::Value>().unwrap()));
    let windows = format!("\u{feff}{}\r\n\r\n", lines.join("\r\n"));
    let concatenated = [HEADER, lines[1].as_str(), END, HEADER, lines[2].as_str(), END].join("\n");
    let files: [Vec<u8>; 6] = [
        lines.join("\n").into(),
        pretty.collect::<String>().into(),
        windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        windows.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        windows.into(),
        concatenated.into(),
    ];
    for file in files {
        assert_eq!(open(file.clone()).unwrap().name(), "old");
        assert_eq!(read(file), ["a of größe", "b of größe"]);
    }
}

#[test]
fn a_truncated_file_is_never_complete() {
    let file = [HEADER.to_owned(), hierarchy("a"), hierarchy("b"), END.to_owned()].join("\n");
    for length in HEADER.len()..file.len() {
        let found = read(&file.as_bytes()[..length]);
        assert!(found.last().unwrap().contains("the file is truncated"), "{length}: {found:?}");
    }
    let found = read(&file[..file.len() - END.len() - 4]);
    assert_eq!(
        found[..2],
        ["a of größe", "b: the entry at line 3 cannot be read: it is incomplete"]
    );
}

#[test]
fn a_damaged_entry_costs_no_other() {
    let unknown = hierarchy("a").replace("process", "prozess");
    let large = hierarchy("b").replace("größe", &"x".repeat(FILE_ENTRY_BYTES_MAX));
    let file =
        [HEADER, unknown.as_str(), large.as_str(), "{}", hierarchy("c").as_str(), END].join("\n");
    let found = read(file);
    assert!(found[0].starts_with("a: the entry at line 2") && found[0].contains("`prozess`"));
    assert!(found[1].starts_with("b: the entry at line 3") && found[1].contains("more than"));
    assert!(found[2].starts_with("line 4: ") && found[2].contains("exactly one"));
    assert_eq!(found[3..], ["c of größe"]);
}

#[test]
fn another_kind_of_file_is_rejected_with_the_cause() {
    for (file, cause) in [
        (" \n", "it is empty"),
        ("<definitions/>", "its first line must be"),
        (r#"{"format":"skep-instances","version":3,"more":1}"#, "version 3 of the format"),
    ] {
        let error = open(file).err().unwrap();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn no_instance_follows_a_damaged_deployment() {
    let damaged = r#"{"deployment":{"resources":[{"name":"p.bp"#;
    let found = read([HEADER, damaged, hierarchy("a").as_str(), END].join("\n"));
    assert_eq!(found.len(), 1, "{found:?}");
    assert!(found[0].contains("the deployment at line 2 cannot be read"), "{found:?}");
}

#[test]
fn a_numeric_key_is_named() {
    let numeric = hierarchy("17").replace("\"17\"", " 17");
    let found = read([HEADER, numeric.as_str(), END].join("\n"));
    assert!(found[0].starts_with("17: the entry at line 2"), "{found:?}");
}

#[test]
fn a_repeated_key_counts_once_and_is_blocked_if_the_content_differs() {
    let (first, other) = (hierarchy("a"), hierarchy("a").replace("größe", "other"));
    let found = read([HEADER, first.as_str(), first.as_str(), other.as_str(), END].join("\n"));
    assert_eq!(found.len(), 2, "{found:?}");
    assert!(found[1].starts_with("a: the entry at line 4 has the key of"), "{found:?}");
}

#[test]
fn a_missing_line_is_noticed() {
    let (a, b, end) = (hierarchy("a"), hierarchy("b"), r#"{"end":true,"entries":2}"#);
    assert_eq!(read([HEADER, &a, &b, end, HEADER, &b, &a, end].join("\n")).len(), 2);
    let found = read([HEADER, &a, &b, end, HEADER, &b, end].join("\n"));
    assert!(found[2].contains("it has 1 of its 2 entries"), "{found:?}");
}
