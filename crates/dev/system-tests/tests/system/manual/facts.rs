//! Compares the output on a page with the actual output by its facts, so that messages can be reworded.
//!
//! Facts are numbers, constants, states, and the names that the page's commands and models introduce. Each line on the
//! page needs an actual line with its facts in the same order. Timestamps are ignored. A key on the page is a
//! placeholder: its first match binds it to an actual key, which later commands then use.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use crate::manual::page::Page;

const STATES: [&str; 5] = ["active", "completed", "terminated", "failed", "incident"];

/// Keys carry their partition above bit 51, so they have at least this many digits.
const KEY_DIGITS_MIN: usize = 16;

#[derive(Default)]
pub(crate) struct Facts {
    names: BTreeSet<String>,
    /// From the key on the page to the actual key.
    keys: BTreeMap<String, String>,
}

impl Facts {
    pub(crate) fn new(page: &Page, models: &Path) -> Self {
        let mut names = BTreeSet::new();
        for command in page.commands() {
            let strings = command.split('"').skip(1).step_by(2);
            names.extend(strings.map(str::to_owned));
            for path in command.split(' ').filter_map(|word| word.strip_prefix("models/")) {
                let xml = std::fs::read_to_string(models.join(path)).expect("the model exists");
                for attribute in [" id=\"", " type=\""] {
                    let values = xml.split(attribute).skip(1).filter_map(|it| it.split('"').next());
                    names.extend(values.map(str::to_owned));
                }
            }
        }
        Self { names, keys: BTreeMap::new() }
    }

    pub(crate) fn with_actual_keys(&self, command: &str) -> String {
        let actual = |word| match self.keys.get(word) {
            Some(key) => key.as_str(),
            None if is_key(word) => panic!("`{command}`: no earlier output shows the key {word}"),
            None => word,
        };
        command.split(' ').map(actual).collect::<Vec<_>>().join(" ")
    }

    /// Returns the first line of the page that the output lacks.
    pub(crate) fn compare<'a>(&mut self, shown: &'a [String], output: &str) -> Result<(), &'a str> {
        let mut actual = output.lines();
        for line in shown {
            let facts: Vec<&str> = words(line).filter(|word| self.is_fact(word)).collect();
            if !facts.is_empty() {
                let keys = actual.find_map(|candidate| self.match_line(&facts, candidate));
                self.keys = keys.ok_or(line.as_str())?;
            }
        }
        Ok(())
    }

    fn is_fact(&self, word: &str) -> bool {
        word.contains(|c: char| c.is_ascii_digit() || c == '_')
            || STATES.iter().any(|state| state.eq_ignore_ascii_case(word))
            || self.names.contains(word)
    }

    /// The key bindings after this line, if it has the facts.
    fn match_line(&self, facts: &[&str], line: &str) -> Option<BTreeMap<String, String>> {
        let mut keys = self.keys.clone();
        let mut actual = words(line);
        for &fact in facts {
            if is_key(fact) && !keys.contains_key(fact) {
                let is_new = |word: &&str| is_key(word) && keys.values().all(|key| key != word);
                let key = actual.find(is_new)?;
                keys.insert(fact.to_owned(), key.to_owned());
            } else {
                let expected = keys.get(fact).map_or(fact, String::as_str);
                actual.find(|word| word.eq_ignore_ascii_case(expected))?;
            }
        }
        Some(keys)
    }
}

/// The first line that reports a warning or an error. A count of zero is no report.
pub(crate) fn warning(output: &str) -> Option<&str> {
    output.lines().find(|line| {
        let words: Vec<String> = words(line).map(str::to_lowercase).collect();
        let reports = |(index, word): (usize, &String)| {
            ["warn", "warning", "warnings"].contains(&word.as_str())
                && (index == 0 || words[index - 1] != "0")
        };
        line.trim_start().starts_with("error") || words.iter().enumerate().any(reports)
    })
}

fn words(line: &str) -> impl Iterator<Item = &str> {
    let is_timestamp = |word: &str| word.matches(':').count() >= 2 && word.contains('T');
    line.split_whitespace()
        .filter(move |word| !is_timestamp(word))
        .flat_map(|word| word.split(|c: char| !c.is_alphanumeric() && !"_-.".contains(c)))
        .map(|word| word.trim_end_matches('.'))
        .filter(|word| !word.is_empty())
}

fn is_key(word: &str) -> bool {
    word.len() >= KEY_DIGITS_MIN && word.bytes().all(|byte| byte.is_ascii_digit())
}

#[test]
fn wording_and_keys_may_differ_but_facts_may_not() {
    let shown = ["job 1000000000000001 failed at 2026-01-01T10:00:00Z, retries 2".to_owned()];
    let mut facts = Facts::default();
    assert!(facts.compare(&shown, "job 2000000000000002 completed, retries 2").is_err());
    assert!(facts.compare(&shown, "job 2000000000000002 failed, retries 3").is_err());
    assert!(facts.compare(&["COMPLETED".to_owned()], "ACTIVE").is_err());
    assert!(facts.compare(&shown, "Job 2000000000000002 has failed: 2 attempts left.").is_ok());
    assert_eq!(facts.with_actual_keys("skep show 1000000000000001"), "skep show 2000000000000002");
    assert!(facts.compare(&shown, "job 3000000000000003 failed, retries 2").is_err());
}

#[test]
fn recognises_warnings() {
    for line in ["warning: no variable", "2026 WARN x", "0 errors, 2 warnings", "error: no"] {
        assert_eq!(warning(line), Some(line));
    }
    assert_eq!(warning("0 errors, 0 warnings in 1 file\njob 1 threw error E"), None);
}
