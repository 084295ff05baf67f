//! `objects.txt` has what `ObjectOutputStream` of OpenJDK 17 wrote: on each line the expected result, a tab, and Base64.

use super::*;

const BERLIN: Option<i64> = Some(3_600_000);

fn objects() -> impl Iterator<Item = (&'static str, Vec<u8>)> {
    let lines = include_str!("objects.txt").lines().map(|it| it.split_once('\t').unwrap());
    lines.map(|(expected, bytes)| (expected, STANDARD.decode(bytes).unwrap()))
}

#[test]
fn values_and_collections_become_json_and_other_classes_are_named() {
    for (expected, bytes) in objects() {
        let found = match read(&bytes, BERLIN) {
            Ok(Object { json, custom: None }) => json,
            Ok(Object { json, custom: Some(class) }) => format!("{class}: {json}"),
            Err(cause) => format!("it {cause}"),
        };
        assert_eq!(found, expected);
    }
}

#[test]
fn a_truncated_object_is_an_error_and_a_damaged_one_does_not_panic() {
    for (expected, mut bytes) in objects().filter(|it| !it.0.contains("bytes to read")) {
        for at in 0..bytes.len() {
            assert!(read(&bytes[..at], BERLIN).is_err(), "{expected}: {at}");
            for flipped in [0x01, 0x80] {
                bytes[at] ^= flipped;
                let _ = read(&bytes, BERLIN);
                bytes[at] ^= flipped;
            }
        }
    }
}
