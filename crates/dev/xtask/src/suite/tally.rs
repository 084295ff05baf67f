//! Sums the summaries that test binaries print.

use std::collections::BTreeSet;

/// Tests counted over all binaries.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Tally {
    pub(super) passed: u64,
    pub(super) failed: u64,
    pub(super) skipped: u64,
    /// Tests that a filter left out.
    pub(super) filtered: u64,
    /// Tests of the current binary that skipped themselves (`skep-testing`), which its summary counts as passed.
    skipping: BTreeSet<String>,
}

impl Tally {
    /// Adds a line such as `test result: ok. 12 passed; 0 failed; 1 ignored; 0 measured; ...`.
    pub(super) fn add_line(&mut self, line: &str) {
        if let Some((test, _)) =
            line.strip_prefix("SKIPPED ").and_then(|rest| rest.split_once(": "))
        {
            self.skipping.insert(test.to_owned());
        }
        let Some(result) = line.strip_prefix("test result: ") else { return };
        let skipping = std::mem::take(&mut self.skipping).len() as u64;
        for part in result.split([';', '.']) {
            let mut words = part.split_whitespace();
            let (Some(number), Some(what)) = (words.next(), words.next()) else { continue };
            let Ok(number) = number.parse::<u64>() else { continue };
            match what {
                "passed" => {
                    let skipped = skipping.min(number);
                    self.passed += number - skipped;
                    self.skipped += skipped;
                }
                "failed" => self.failed += number,
                "ignored" => self.skipped += number,
                "filtered" => self.filtered += number,
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Tally;

    #[test]
    fn sums_the_summaries_of_all_binaries() {
        let mut tally = Tally::default();
        tally.add_line("running 3 tests");
        tally.add_line(
            "test result: ok. 3 passed; 0 failed; 1 ignored; 0 measured; 7 filtered out; finished in 0.00s",
        );
        tally.add_line(
            "test result: FAILED. 10 passed; 2 failed; 0 ignored; 0 measured; 0 filtered out",
        );
        assert_eq!(
            tally,
            Tally { passed: 13, failed: 2, skipped: 1, filtered: 7, ..Tally::default() }
        );
    }

    #[test]
    fn a_test_that_skips_itself_has_not_passed() {
        let mut tally = Tally::default();
        for _binary in 0..2 {
            tally.add_line("SKIPPED postgres::pooler: needs PostgreSQL");
            tally.add_line("SKIPPED postgres::pooler: needs PgBouncer");
            tally.add_line("test result: ok. 3 passed; 0 failed; 0 ignored");
        }
        assert_eq!(tally, Tally { passed: 4, skipped: 2, ..Tally::default() });
    }
}
