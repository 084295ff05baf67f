//! Runs all cases on a broker and compares the results.

use indicatif::ProgressBar;

use super::broker::Broker;
use super::probe::{Query, probe};
use super::table::Case;
use super::verdict::{Response, Verdict, judge, needs_retry};
use crate::failure::Failure;

/// Returns one verdict for each case.
pub(crate) async fn verdicts(
    broker: &mut Broker,
    cases: &[Case],
    bar: &ProgressBar,
) -> Result<Vec<Verdict>, Failure> {
    let mut verdicts = vec![Verdict::Skipped("not run".to_owned()); cases.len()];
    let mut give = |number: usize, verdict: Verdict| {
        if let Some(slot) = verdicts.get_mut(number) {
            *slot = verdict;
        }
    };
    let (mut expressions, mut tests) = (Vec::new(), Vec::new());
    for (number, case) in cases.iter().enumerate() {
        match probe(number, case) {
            Err(reason) => give(number, Verdict::Skipped(reason)),
            Ok(probe) if matches!(probe.query, Query::Expression { .. }) => {
                expressions.push(probe);
            }
            Ok(probe) => tests.push(probe),
        }
    }
    for probes in [expressions, tests] {
        bar.set_message("deploying");
        let deployed = broker.deploy(&probes, |count| bar.inc(count as u64)).await?;
        let none_taken = deployed.accepted.is_empty();
        bar.set_message("evaluating");
        let mut responses = broker.evaluate_all(deployed.accepted, || bar.inc(1)).await?;
        responses.extend(deployed.refused.into_iter().map(|probe| (probe, Response::Refused)));
        for (probe, response) in responses {
            let Some(case) = cases.get(probe.case) else { continue };
            let verdict = if none_taken && case.expected != "PARSE" {
                Verdict::Skipped("the broker rejects every case of this kind".to_owned())
            } else {
                // An unexpected failure may only be the timeout of a slow broker.
                let response = if needs_retry(case, &response) {
                    broker.retry(&probe).await?
                } else {
                    response
                };
                judge(case, &probe, &response)
            };
            give(probe.case, verdict);
        }
    }
    Ok(verdicts)
}
