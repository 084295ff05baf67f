//! Files as people save them.

use super::*;

const GREETING: &str = "<a>Größe</a>";

fn declared(encoding: &str) -> String {
    format!("<?xml version=\"1.0\" encoding=\"{encoding}\"?>\r\n{GREETING}")
}

fn utf_16(text: &str, bytes_of: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes_of).collect()
}

#[track_caller]
fn refused(outcome: Result<Cow<'_, str>, Unreadable>, parts: &[&str]) {
    let text = outcome.expect_err("refused").to_string();
    for part in parts {
        assert!(text.contains(part), "`{part}` is not in: {text}");
    }
}

#[test]
fn utf_16_is_read_with_and_without_a_mark_whatever_is_declared() {
    for text in [declared("UTF-16"), declared("UTF-8"), declared("latin1"), GREETING.to_owned()] {
        for bytes_of in [u16::to_le_bytes as fn(u16) -> [u8; 2], u16::to_be_bytes] {
            for marked in [text.clone(), format!("\u{feff}{text}")] {
                assert_eq!(xml(&utf_16(&marked, bytes_of)).expect("text"), text);
                assert_eq!(plain(&utf_16(&marked, bytes_of)).expect("text"), text);
            }
        }
    }
}

#[test]
fn a_code_page_is_read_if_it_is_declared() {
    for (name, encoding) in [
        ("ISO-8859-1", encoding_rs::WINDOWS_1252),
        ("latin1", encoding_rs::WINDOWS_1252),
        ("Windows-1252", encoding_rs::WINDOWS_1252),
        ("iso-8859-15", encoding_rs::ISO_8859_15),
        ("windows-1250", encoding_rs::WINDOWS_1250),
        ("GB18030", encoding_rs::GB18030),
    ] {
        let text = declared(name);
        let (bytes, _, _) = encoding.encode(&text);
        assert_ne!(bytes, text.as_bytes(), "{name}");
        assert_eq!(xml(&bytes).expect(name), text);
        refused(plain(&bytes), &["line 2", "not UTF-8", "save it as UTF-8"]);
    }
}

#[test]
fn utf_8_is_borrowed_and_loses_its_mark() {
    for text in ["UTF-8", "utf8", "US-ASCII", "UTF-16", "utf-16le"].map(declared) {
        assert!(matches!(xml(text.as_bytes()), Ok(Cow::Borrowed(same)) if same == text));
        let marked = format!("\u{feff}{text}");
        assert!(matches!(xml(marked.as_bytes()), Ok(Cow::Borrowed(same)) if same == text));
        assert!(matches!(plain(marked.as_bytes()), Ok(Cow::Borrowed(same)) if same == text));
    }
    assert_eq!(xml(GREETING.as_bytes()).expect("text"), GREETING);
    assert_eq!(
        xml(format!("\u{feff}{}", declared("latin1")).as_bytes()).expect("a mark"),
        declared("latin1")
    );
    assert_eq!(plain(b"").expect("text"), "");
}

#[test]
fn a_declaration_that_is_not_true_is_refused_with_the_fix() {
    let fix = "write encoding=\"UTF-8\" into its first line";
    for name in ["ISO-8859-1", "windows-1252"] {
        refused(xml(declared(name).as_bytes()), &[&format!("`{name}`"), "bytes are UTF-8", fix]);
    }
    let (narrow, _, _) = encoding_rs::WINDOWS_1252.encode(GREETING);
    refused(xml(&narrow), &["line 1", "byte 6", "not UTF-8", "Windows-1252"]);
    refused(xml(declared("Klingon").as_bytes()), &["`Klingon`", "not known", "save it as UTF-8"]);
    refused(xml(b"<?xml encoding='Shift_JIS'?>\xff\xff"), &["`Shift_JIS`", "not that"]);
}

#[test]
fn a_declaration_without_effect_changes_nothing() {
    for text in [
        "<a>encoding=\"UTF-16\"</a>",
        "<?xml version='1.0'?><a/>",
        "<?xml encoding?><a/>",
        "<?xml encoding=?><a/>",
        "<?xml encoding=\"",
    ] {
        assert_eq!(xml(text.as_bytes()).expect(text), text);
    }
}

#[test]
fn other_kinds_of_files_are_told_apart() {
    for (bytes, name) in [
        (&b""[..], "an empty file"),
        (b" \r\n", "an empty file"),
        (b"\xef\xbb\xbf", "an empty file"),
        (b"\xff\xfe", "an empty file"),
        (b"\xff\xfe\r\0\n\0", "an empty file"),
        (b"\xc2\xa0\n", "an empty file"),
        (b"PK\x03\x04abc", "a ZIP archive"),
        (b"\x89PNG\r\n\x1a\n", "a PNG image"),
        (b"%PDF-1.7", "a PDF document"),
        (b"\xef\xbb\xbf {\"components\": []}", "JSON, perhaps a form"),
        (b"<!DOCTYPE html><html></html>", "an HTML page"),
        (b"\n<HTML>", "an HTML page"),
        (b"version https://git-lfs.github.com/spec/v1", "git lfs pull"),
    ] {
        refused(xml(bytes), &[name]);
    }
    refused(plain(b"\x1f\x8b\x08"), &["a gzip archive, not text"]);
    refused(plain(b"\xff\xfe\0\0{\0\0\0"), &["UTF-32"]);
    refused(plain(b"\xff\xfe{\0\0"), &["damaged UTF-16LE"]);
}
