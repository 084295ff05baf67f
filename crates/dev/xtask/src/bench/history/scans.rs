//! Searches that read all values of a variable, and their effect on other searches.

use std::time::Duration;

use skep_system_tests::http::Http;

use super::background::{beside, under_load};
use super::catalog;
use super::latency::Slowdown;
use super::limits::SCAN_SLOWDOWN_MAX;
use super::oracle::Oracle;
use super::report::Report;
use super::sample::Sample;
use super::searches::{self, Timing, describe};
use super::server::Server;
use crate::shell::Outcome;

pub(super) fn run(report: &mut Report, server: &Server, oracle: &Oracle, rounds: usize) -> Outcome {
    let scans = catalog::scans(oracle);
    let samples = Sample::take(server, oracle)?;
    let others: Vec<_> =
        samples.iter().map(|it| catalog::everyday(oracle, it)).collect::<Result<_, _>>()?;
    let measure = || {
        for scan in &scans {
            let outcome = scan.verify(&server.rest, oracle);
            let holds = outcome.is_ok();
            let result = outcome.map_or_else(|error| error, |time| format!("{time:.1?}"));
            report.must(&format!("scan: {}", scan.name), &result, "completes", holds)?;
        }
        let time = || searches::time(server, oracle, &others, rounds);
        let alone = time();
        let scan = |rest: &Http| scans[0].verify(rest, oracle);
        let (disturbed, scanned) = beside(server, Duration::ZERO, scan, || Ok(time()))?;
        for ((name, before), (_, now)) in alone.iter().zip(&disturbed) {
            eprintln!("{name}: {} beside a scan, {} alone", describe(now), describe(before));
        }
        let pairs = || alone.iter().zip(&disturbed);
        let worst = pairs().max_by_key(|(before, now)| slowdown(before, now));
        let (before, now) = worst.ok_or("there are no other searches")?;
        let noisy =
            pairs().filter(|(before, now)| slowdown(before, now).0 == Slowdown::WithinNoise);
        let result = format!(
            "{}; alone: {} ({}); {} within the noise floor; {}",
            describe(&now.1),
            describe(&before.1),
            now.0,
            noisy.count(),
            scanned.describe("scans")
        );
        let holds = slowdown(before, now).0 != Slowdown::Beyond && scanned.failed == 0;
        let name = format!("searches beside a scan, most slowed of {}", alone.len());
        report.must(&name, &result, &format!("under {SCAN_SLOWDOWN_MAX} times their time"), holds)
    };
    under_load(server, measure).map(drop)
}

/// The verdict, and the ratio of the medians in percent.
fn slowdown((_, before): &Timing, (_, now): &Timing) -> (Slowdown, u128) {
    let (Ok(before), Ok(now)) = (before, now) else { return (Slowdown::Beyond, u128::MAX) };
    let percent = now.median.as_nanos() * 100 / before.median.as_nanos().max(1);
    (now.slowdown(*before, SCAN_SLOWDOWN_MAX), percent)
}
