use std::fmt::Write as _;

use super::*;

/// What `texts.txt` says about a text.
fn told(text: &str) -> String {
    match SettingsFile::parse("a.yaml".as_ref(), text) {
        Ok(file) => format!("=> {}", Value::Object(file.values)),
        Err(failure) => {
            let message = failure.to_string();
            let (_, behind) = message.split_once("a.yaml:").expect("the place");
            let line: String = behind.chars().take_while(char::is_ascii_digit).collect();
            format!("=> refused in line {line}")
        }
    }
}

#[test]
fn what_people_write_keeps_its_meaning() {
    let expected = include_str!("texts.txt");
    let (head, cases) = expected.split_once("\n\n").unwrap();
    let mut actual = format!("{head}\n\n");
    let mut text = String::new();
    for line in cases.lines() {
        if line.starts_with("=> ") {
            writeln!(actual, "{text}{}\n", told(&text)).unwrap();
            text.clear();
        } else if !(text.is_empty() && line.is_empty()) {
            writeln!(text, "{line}").unwrap();
        }
    }
    assert_eq!(actual, expected);
}

#[test]
fn line_ends_of_windows_change_nothing() {
    let text = "rest-port: 8081 # the port\npeers:\n  - 0=a:1\n  - 1=b:1\nbind:\n";
    let windows = text.replace('\n', "\r\n");
    assert_eq!(told(&windows), told(text));
    assert!(told(&windows).contains(r#""peers":["0=a:1","1=b:1"],"rest-port":8081"#));
}

#[test]
fn every_setting_has_its_line() {
    let text = "# ports\nrest-port: 1\nzeebe:\n  broker:\n    hosts:\n    - {name: x}\n";
    let file = SettingsFile::parse("a.yaml".as_ref(), text).unwrap();
    for (names, place) in [
        ("/rest-port", "a.yaml:2"),
        ("/zeebe/broker", "a.yaml:4"),
        ("/zeebe/broker/hosts/0", "a.yaml:5"),
        ("/zeebe/broker/hosts/0/name", "a.yaml:6"),
    ] {
        assert_eq!(Origin::new(file.source(names), "").to_string(), place);
    }
    let text = "# a comment\nserver.port = 8081\nspring.profiles.active:broker\n";
    let file = SettingsFile::parse("a.properties".as_ref(), text).unwrap();
    assert_eq!(file.source("/spring.profiles.active"), Source::File("a.properties".into(), 3));
    assert_eq!(
        Value::Object(file.values),
        serde_json::json!({"server.port": "8081", "spring.profiles.active": "broker"})
    );
}

#[test]
fn a_rejected_value_names_its_no_break_space() {
    let origin = Origin::new(Source::File("a.yaml".into(), 1), "partitions");
    let message = Problem::at(&origin, "'3\u{a0}' is not a number").to_string();
    assert!(message.contains("The value has a no-break space (U+00A0)"), "{message}");
}
