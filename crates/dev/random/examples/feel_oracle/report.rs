//! Counts the results of a run, and prints its failures and its summary.

use std::collections::{BTreeMap, BTreeSet};

use skep_feel::{Dialect, builtin_signatures};

use crate::case::{Comparison, FAILED, REJECTED};
use crate::grammar::Grammar;
use crate::known::{KnownDifferences, Rule};
use crate::reference::Functions;

/// The kind of agreement that compares more than errors and nulls.
const VALUE: &str = "a value";

pub(crate) struct Report<'k> {
    known: &'k KnownDifferences,
    /// Cases on which the engines agree, by the kind of outcome.
    agreed: BTreeMap<&'static str, usize>,
    /// Cases with a known difference, by the example of its rule.
    explained: BTreeMap<String, usize>,
    failures: BTreeSet<String>,
}

impl<'k> Report<'k> {
    pub(crate) fn new(known: &'k KnownDifferences) -> Report<'k> {
        Report {
            known,
            agreed: BTreeMap::new(),
            explained: BTreeMap::new(),
            failures: BTreeSet::new(),
        }
    }

    fn fail(&mut self, message: String) {
        if !self.failures.contains(&message) {
            println!("FAIL {message}");
            self.failures.insert(message);
        }
    }

    pub(crate) fn check_functions(&mut self, reference: &Functions, grammar: &Grammar) {
        let in_skep = |name: &str| builtin_signatures(Dialect::Camunda).any(|it| it.0 == name);
        for name in reference.keys().filter(|name| !in_skep(name)) {
            self.fail(format!("Skep lacks the built-in function `{name}` of feel-scala"));
        }
        for name in grammar.uncovered_functions() {
            self.fail(format!("the grammar never calls `{name}`"));
        }
    }

    /// The example of a rule must still differ, and as the page says.
    pub(crate) fn check_example(&mut self, rule: &Rule, example: &Comparison) {
        let (reference, skep) = &rule.documented;
        if example.agrees() || !rule.matches(example) {
            self.fail(format!("a rule does not match its own example\n{example}"));
        } else if (reference, skep) != (&example.reference, &example.skep) {
            self.fail(format!("the page lists {reference} and {skep} for\n{example}"));
        }
    }

    pub(crate) fn record(&mut self, comparison: Comparison) {
        if comparison.agrees() {
            let kind = match comparison.skep.as_str() {
                FAILED => "an error",
                REJECTED => "a syntax error",
                "null" | "null by rules []" => "null",
                _ => VALUE,
            };
            *self.agreed.entry(kind).or_default() += 1;
        } else if let Some(rule) = self.known.explaining(&comparison) {
            *self.explained.entry(rule.example.to_string()).or_default() += 1;
        } else {
            self.fail(format!("unknown difference\n{comparison}"));
        }
    }

    /// Prints the summary, and returns whether the run has passed.
    pub(crate) fn finish(mut self, seed: u64) -> bool {
        for (example, count) in &self.explained {
            println!("{count:>7} differ as in: {example}");
        }
        for (kind, count) in &self.agreed {
            println!("{count:>7} agree on {kind}");
        }
        let (agreed, known): (usize, usize) =
            (self.agreed.values().sum(), self.explained.values().sum());
        println!("seed {seed}: {agreed} cases agree, {known} have a known difference");
        if !self.failures.is_empty() {
            println!(
                "Fix each difference or list it; `cargo xtask feel-oracle --replay CASE` runs one."
            );
        }
        let (values, cases) = (self.agreed.get(VALUE).copied().unwrap_or(0), agreed + known);
        if values == 0 || values * 2 < cases {
            self.fail(format!("only {values} of {cases} cases agree on a value; half must"));
        }
        println!("{} passed, {} failed", agreed + known, self.failures.len());
        self.failures.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn half_of_the_cases_must_compare_a_value() {
        let known = KnownDifferences::load().unwrap();
        let passes = |outcomes: &[&str]| {
            let mut report = Report::new(&known);
            for outcome in outcomes {
                let (reference, skep) = (outcome.to_string(), outcome.to_string());
                report.record(Comparison {
                    case: "x".into(),
                    normalized: "x".into(),
                    reference,
                    skep,
                });
            }
            report.finish(1)
        };
        assert!(passes(&["1", FAILED]));
        assert!(!passes(&["1", FAILED, REJECTED]));
        assert!(!passes(&["null"]));
        assert!(!passes(&[]));
    }
}
