//! The JUnit report: a test suite with a case for each activity and one for the experiment.

use super::causes::causes;
use super::escaped;
use super::html::{is_good, outcome};
use super::rows::rows;
use crate::journal::Journal;

/// The journal as JUnit XML.
#[must_use]
pub fn junit(journal: &Journal) -> String {
    let rows = rows(journal);
    let suite = escaped(journal.title());
    // Outside strict mode, failures in the method do not fail the experiment.
    let strict = journal.outcome.is_some();
    let failed =
        |phase: &str, good: bool| !good && (strict || !matches!(phase, "method" | "rollbacks"));
    let mut cases = String::new();
    let mut failures = 0;
    let mut case = |class: &str, name: &str, time: f64, failure: Option<(&str, &str)>| {
        let name = escaped(name);
        cases += &format!("    <testcase classname=\"{class}\" name=\"{name}\" time=\"{time:.6}\"");
        let Some((message, detail)) = failure else { return cases += "/>\n" };
        failures += 1;
        let (message, detail) = (escaped(message), escaped(detail));
        cases += &format!(
            ">\n      <failure message=\"{message}\">{detail}</failure>\n    </testcase>\n"
        );
    };
    for row in &rows {
        let failure = failed(row.phase, row.good).then_some((&*row.result, &*row.detail));
        case(&format!("{suite}.{}", row.phase), &row.name, row.duration, failure);
    }
    let time = journal.duration.unwrap_or(0.0);
    let (outcome, causes) = (outcome(journal), causes(journal).join("\n"));
    case(&suite, "outcome", time, (!is_good(journal)).then_some((&outcome, &causes)));
    let tests = rows.len() + 1;
    let (start, node) = (escaped(&journal.start), escaped(&journal.node));
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites tests=\"{tests}\" \
         failures=\"{failures}\" time=\"{time:.6}\">\n  <testsuite name=\"{suite}\" \
         tests=\"{tests}\" failures=\"{failures}\" errors=\"0\" skipped=\"0\" time=\"{time:.6}\" \
         timestamp=\"{start}\" hostname=\"{node}\">\n{cases}  </testsuite>\n</testsuites>\n"
    )
}
