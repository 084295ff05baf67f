//! What a file is that is not what was expected: said, so that nobody searches a picture for a missing tag.

/// First bytes of formats that are no text, and what they are.
const BINARY: [(&[u8], &str); 10] = [
    (b"PK\x03\x04", "a ZIP archive, such as a Word or Excel file"),
    (b"\x1f\x8b", "a gzip archive"),
    (b"\x89PNG", "a PNG image"),
    (b"\xff\xd8\xff", "a JPEG image"),
    (b"GIF8", "a GIF image"),
    (b"%PDF", "a PDF document"),
    (b"\xd0\xcf\x11\xe0", "a legacy Word, Excel or Visio document"),
    (b"\x7fELF", "a program"),
    (b"SQLite format 3", "a database"),
    (b"version https://git-lfs", "a Git LFS pointer (fetch the file with `git lfs pull`)"),
];

/// Bytes in which the first tag of a page is looked for.
const HEAD_BYTES: usize = 512;

/// What the bytes are, if they are certainly no text that Skep reads.
pub(crate) fn no_text(bytes: &[u8]) -> Option<&'static str> {
    BINARY.iter().find(|(magic, _)| bytes.starts_with(magic)).map(|(_, name)| *name)
}

/// What the bytes are, if they are certainly no XML of a model.
pub(crate) fn other_than_xml(bytes: &[u8]) -> Option<&'static str> {
    if let Some(found) = no_text(bytes) {
        return Some(found);
    }
    let text = bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(bytes).trim_ascii_start();
    let head = text.get(..HEAD_BYTES).unwrap_or(text).to_ascii_lowercase();
    match head.first() {
        Some(b'{' | b'[') => Some("JSON, perhaps a form"),
        Some(b'<') if head.starts_with(b"<html") || head.starts_with(b"<!doctype html") => {
            Some("an HTML page, perhaps downloaded instead of the raw file")
        }
        _ => None,
    }
}
