use super::*;
use crate::MsgpackError;

/// One value of each kind and width, with its head.
fn values() -> Vec<(Vec<u8>, Head)> {
    let data = |head: &[u8], length: usize| [head, &vec![7; length]].concat();
    vec![
        (vec![0x7f], Head::Unsigned(127)),
        (vec![0xc0], Head::Null),
        (vec![0xc2], Head::Boolean(false)),
        (vec![0xc3], Head::Boolean(true)),
        (data(&[0xc4, 2], 2), Head::Binary(2)),
        (data(&[0xc5, 1, 0], 256), Head::Binary(256)),
        (data(&[0xc6, 0, 0, 0, 1], 1), Head::Binary(1)),
        (data(&[0xc7, 2], 3), Head::Extension(3)),
        (data(&[0xc8, 0, 2], 3), Head::Extension(3)),
        (data(&[0xc9, 0, 0, 0, 2], 3), Head::Extension(3)),
        (vec![0xca, 0x3f, 0xc0, 0, 0], Head::Float(1.5)),
        (vec![0xcb, 0x3f, 0xf8, 0, 0, 0, 0, 0, 0], Head::Float(1.5)),
        (vec![0xcc, 200], Head::Unsigned(200)),
        (vec![0xcd, 1, 0], Head::Unsigned(256)),
        (vec![0xce, 0, 1, 0, 0], Head::Unsigned(65_536)),
        (vec![0xcf, 255, 255, 255, 255, 255, 255, 255, 255], Head::Unsigned(u64::MAX)),
        (vec![0xd0, 0x80], Head::Signed(-128)),
        (vec![0xd1, 0x80, 0], Head::Signed(-32_768)),
        (vec![0xd2, 0x80, 0, 0, 0], Head::Signed(i32::MIN.into())),
        (vec![0xd3, 0x80, 0, 0, 0, 0, 0, 0, 0], Head::Signed(i64::MIN)),
        (data(&[0xd4], 2), Head::Extension(2)),
        (data(&[0xd5], 3), Head::Extension(3)),
        (data(&[0xd6], 5), Head::Extension(5)),
        (data(&[0xd7], 9), Head::Extension(9)),
        (data(&[0xd8], 17), Head::Extension(17)),
        (data(&[0xa3], 3), Head::Text(3)),
        (data(&[0xd9, 3], 3), Head::Text(3)),
        (data(&[0xda, 0, 3], 3), Head::Text(3)),
        (data(&[0xdb, 0, 0, 0, 3], 3), Head::Text(3)),
        (data(&[0x92], 2), Head::Array(2)),
        (data(&[0xdc, 0, 2], 2), Head::Array(2)),
        (data(&[0xdd, 0, 0, 0, 2], 2), Head::Array(2)),
        (data(&[0x82], 4), Head::Map(2)),
        (data(&[0xde, 0, 2], 4), Head::Map(2)),
        (data(&[0xdf, 0, 0, 0, 2], 4), Head::Map(2)),
        (vec![0xe0], Head::Signed(-32)),
    ]
}

#[test]
fn every_marker_has_a_head_and_an_end() {
    for (bytes, expected) in values() {
        assert_eq!(head(&bytes, 0).unwrap().0, expected, "{bytes:?}");
        let followed = [&bytes[..], &[0xc0]].concat();
        assert_eq!(skip(&followed, 0), Ok(bytes.len()), "{bytes:?}");
        assert_eq!(skip_within(&followed, 0, 1), Ok(bytes.len()), "{bytes:?}");
        for end in 0..bytes.len() {
            assert!(skip(&bytes[..end], 0).is_err(), "{bytes:?} up to {end}");
        }
    }
    assert_eq!(head(&[0xc1], 0), Err(MsgpackError::UnsupportedMarker(0, 0xc1)));
}

#[test]
fn depth_is_bounded_where_asked() {
    let nested = [vec![0x91; 5], vec![1]].concat();
    assert_eq!(skip_within(&nested, 0, 5), Ok(6));
    assert_eq!(skip_within(&nested, 0, 4), Err(MsgpackError::DepthExceeded(4)));
}

#[test]
fn numbers_are_written_shortest() {
    for (value, length) in [
        (-33, 2),
        (-32, 1),
        (127, 1),
        (128, 2),
        (-129, 3),
        (256, 3),
        (40_000, 3),
        (-40_000, 5),
        (65_536, 5),
        (i64::MIN, 9),
        (i64::MAX, 9),
    ] {
        let mut out = Vec::new();
        write_integer(value, &mut out);
        assert_eq!(out.len(), length, "{value}");
        let read = match head(&out, 0).unwrap().0 {
            Head::Signed(read) => read,
            Head::Unsigned(read) => read.try_into().unwrap(),
            other => panic!("{value} reads as {other:?}"),
        };
        assert_eq!(read, value);
    }
}

#[test]
fn a_head_that_is_filled_in_is_the_one_that_is_written() {
    for count in [0, 15, 16, 65_535, 65_536] {
        for (write, fill) in [
            (write_map as fn(usize, &mut Vec<u8>), fill_map as fn(usize, usize, &mut Vec<u8>)),
            (write_array, fill_array),
        ] {
            let (mut written, mut filled) = (vec![0xc0], vec![0xc0, 0, 1, 2]);
            write(count, &mut written);
            written.extend([1, 2]);
            fill(1, count, &mut filled);
            assert_eq!(filled, written, "{count}");
        }
    }
}

#[test]
fn texts_have_the_shortest_length() {
    for (length, head_length) in [(31, 1), (32, 2), (255, 2), (256, 3), (65_535, 3), (65_536, 5)] {
        let (text, mut out) = ("x".repeat(length), Vec::new());
        write_text(&text, &mut out);
        assert_eq!(out.len(), head_length + length);
        assert_eq!(key(&out, 0), Ok((text.as_str(), out.len())));
    }
    assert_eq!(key(&[0x01], 0), Err(MsgpackError::InvalidKey(0)));
}

fn json(bytes: &[u8]) -> Result<String, MsgpackError> {
    let (mut empty, mut filled) = (String::new(), "before".to_owned());
    let result = append_json(bytes, &mut empty);
    assert_eq!(append_json(bytes, &mut filled), result);
    assert_eq!(filled.strip_prefix("before"), Some(empty.as_str()));
    let mut buffer = b"before".to_vec();
    assert_eq!(append_json_bytes(bytes, &mut buffer), result);
    assert_eq!(buffer, if result.is_ok() { filled.as_bytes() } else { b"before".as_slice() });
    result.map(|()| empty)
}

#[test]
fn floats_are_written_like_debug() {
    let mut chance = skep_random::Chance::new(1);
    let edges = [0.0, 0.0001, 0.000_099, 0.1 + 0.2, 999_999_999.999_999, 1e9, 1e16, f64::MAX];
    let decimals = (0..20_000).map(|_| {
        let digits = (0..=chance.below(17)).fold(0, |all, _| all * 10 + chance.below(10) as u64);
        format!("{digits}e-{}", chance.below(10)).parse::<f64>().unwrap()
    });
    for value in decimals.chain(edges).flat_map(|it| [it, -it, it.next_down()]) {
        let mut bytes = Vec::new();
        write_float(value, &mut bytes);
        assert_eq!(json(&bytes), Ok(format!("{value:?}")));
    }
}

#[test]
fn every_character_is_escaped_at_every_offset() {
    for length in 1..42 {
        for at in 0..length {
            for character in ('\0'..='"').chain(['\\', '\x7f', 'ä']) {
                let text: String =
                    (0..length).map(|it| if it == at { character } else { '#' }).collect();
                let mut bytes = vec![0x91];
                write_text(&text, &mut bytes);
                let expected = serde_json::to_string(&text).unwrap();
                assert_eq!(json(&bytes), Ok(format!("[{expected}]")));
                assert_eq!(json(&bytes[1..]), Ok(expected.clone()));
                // With a block of bytes behind it, a short text is copied as one.
                bytes[0] = 0x92;
                write_text("0123456789abcdef", &mut bytes);
                assert_eq!(json(&bytes), Ok(format!(r#"[{expected},"0123456789abcdef"]"#)));
            }
        }
    }
}

#[test]
fn a_plain_run_ends_at_the_first_special_byte() {
    for (length, filler) in [(15, b'!'), (16, b' '), (17, 0xa2), (40, 0xdc), (48, b']')] {
        for (at, byte) in (0..length).flat_map(|at| (0..=255_u8).map(move |byte| (at, byte))) {
            let mut bytes = vec![filler; length];
            bytes[at] = byte;
            let is_special = matches!(byte, 0..0x20 | b'"' | b'\\');
            assert_eq!(plain_length(&bytes), if is_special { at } else { length }, "{bytes:?}");
        }
    }
}

#[test]
fn the_first_invalid_text_is_named() {
    // Together, the two texts would be one character.
    assert_eq!(json(&[0x92, 0xa1, 0xc3, 0xa1, 0xa4]), Err(MsgpackError::InvalidText(2)));
    assert_eq!(json(&[0x93, 0x01, 0xa1, 0xff]), Err(MsgpackError::InvalidText(3)));
    assert_eq!(json(&[0x92, 0x01]), Err(MsgpackError::Truncated(2)));
    assert_eq!(json(&[0x81, 0x91, 0xa1, b'a', 0xc4, 1, 0xff]).unwrap(), r#"{"[\"a\"]":"/w=="}"#);
}
