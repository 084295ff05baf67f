//! Variables as users give them: JSON on the command line, `@file`, or `-` for stdin.

use std::io::Read;
use std::path::Path;

use serde_json::Value;
use skep_text::spaces;

use crate::failure::Failure;
use crate::limits::INPUT_BYTES_MAX;

/// Reads variables and checks that they are one JSON object, so that a typo is found before
/// anything is sent. `None` means no variables.
pub fn read(argument: Option<&str>) -> Result<String, Failure> {
    match argument {
        None => Ok(String::new()),
        Some("-") => {
            let name = Path::new("standard input");
            checked(&text_of(&bytes_of(std::io::stdin(), name)?, name)?, "-")
        }
        Some(argument) => match argument.strip_prefix('@') {
            Some(path) => checked(&read_text(Path::new(path))?, argument),
            None => checked(argument, argument),
        },
    }
}

/// Reads a whole file, up to the limit.
pub fn read_file(path: &Path) -> Result<Vec<u8>, Failure> {
    let file = std::fs::File::open(path).map_err(|error| Failure::file("open", path, error))?;
    bytes_of(file, path)
}

/// The text of a whole file, whatever encoding it was saved in.
pub fn read_text(path: &Path) -> Result<String, Failure> {
    text_of(&read_file(path)?, path)
}

fn text_of(bytes: &[u8], name: &Path) -> Result<String, Failure> {
    let text = skep_text::plain(bytes).map_err(|error| Failure::file("read", name, error))?;
    Ok(text.into_owned())
}

fn bytes_of(source: impl Read, name: &Path) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    source
        .take(INPUT_BYTES_MAX + 1)
        .read_to_end(&mut bytes)
        .map_err(|error| Failure::file("read", name, error))?;
    if bytes.len() as u64 > INPUT_BYTES_MAX {
        let limit = format!("it is larger than {} MB", INPUT_BYTES_MAX / (1024 * 1024));
        return Err(Failure::file("read", name, limit));
    }
    Ok(bytes)
}

fn checked(text: &str, argument: &str) -> Result<String, Failure> {
    if spaces::is_blank(text) {
        let source = match argument.strip_prefix('@') {
            Some(path) => format!("the variables file {path} is empty"),
            None if argument == "-" => {
                "standard input is empty, so there are no variables".to_owned()
            }
            None => "the variables are empty".to_owned(),
        };
        return Err(Failure::Usage(format!(
            "{source}; expected a JSON object like {{\"name\": \"value\"}}, or {{}} for none"
        )));
    }
    let text = text.trim();
    match serde_json::from_str::<Value>(text) {
        Ok(Value::Object(_)) => Ok(text.to_owned()),
        Ok(_) => Err(Failure::Usage(format!(
            "variables must be a JSON object like {{\"name\": \"value\"}}, not {argument}"
        ))),
        Err(error) => {
            let space = spaces::explain_at(text, error.line(), error.column());
            let space = space.map(|it| format!(", which is {it}")).unwrap_or_default();
            Err(Failure::Usage(format!(
                "variables {argument:?} are not valid JSON: {error}{space}"
            )))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_pass_and_anything_else_is_refused() {
        assert_eq!(read(None).expect("none"), "");
        assert_eq!(read(Some(r#" {"a": 1} "#)).expect("an object"), r#"{"a": 1}"#);
        for wrong in ["[1]", "3", "null", "{a: 1}", ""] {
            assert!(matches!(read(Some(wrong)), Err(Failure::Usage(_))), "{wrong}");
        }
    }

    #[test]
    fn files_are_read_as_people_save_them() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let argument = format!("@{}", file.path().display());
        let utf_16 =
            "\u{feff}{\"a\":\"ö\"}\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in ["\u{feff}{\"a\":\"ö\"}\r\n".into(), utf_16] {
            let bytes: Vec<u8> = bytes;
            std::fs::write(file.path(), bytes).expect("written");
            assert_eq!(read(Some(&argument)).expect("an object"), "{\"a\":\"ö\"}");
        }
        std::fs::write(file.path(), b"PK\x03\x04").expect("written");
        let Err(Failure::Usage(message)) = read(Some(&argument)) else { panic!("refused") };
        assert!(message.contains("a ZIP archive"), "{message}");
    }

    #[test]
    fn an_empty_file_and_a_no_break_space_are_named() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        for (bytes, cause) in [
            (&b""[..], "is empty; expected a JSON object"),
            (b" \r\n", "is empty"),
            (b"\xef\xbb\xbf", "is empty"),
            (b"\xff\xfe\r\0\n\0", "is empty"),
            ("{\n\"ä\":\u{a0}1}".as_bytes(), "a no-break space (U+00A0)"),
        ] {
            std::fs::write(file.path(), bytes).expect("written");
            let result = read(Some(&format!("@{}", file.path().display())));
            assert!(matches!(&result, Err(Failure::Usage(it)) if it.contains(cause)), "{result:?}");
        }
    }

    #[test]
    fn files_are_read_and_missing_ones_named() {
        let path = std::env::temp_dir().join(format!("skep-vars-{}.json", std::process::id()));
        std::fs::write(&path, "{\"b\": [1]}\n").expect("writable");
        let read_back = read(Some(&format!("@{}", path.display())));
        std::fs::remove_file(&path).expect("removable");
        assert_eq!(read_back.expect("an object"), "{\"b\": [1]}");
        let Err(Failure::Usage(message)) = read(Some("@/no/such/file")) else { panic!("refused") };
        assert!(message.contains("/no/such/file"));
    }
}
