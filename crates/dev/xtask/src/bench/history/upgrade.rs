//! The upgrade of a history that the baseline has written.

use std::path::Path;
use std::time::Instant;

use super::background::{with_load, with_reader};
use super::catalog::{self, GROUPS};
use super::oracle::Oracle;
use super::report::Report;
use super::sample::Sample;
use super::server::{BACKFILL, Server, wait_for};
use crate::shell::Outcome;

/// The backfill of a smaller history may end before the gauge is first read.
const VISIBLE_PROGRESS_INSTANCES_MIN: u64 = 1_000_000;

pub(super) fn run(report: &mut Report, mut old: Server, binary: &Path, oracle: &Oracle) -> Outcome {
    let samples = Sample::take(&old, oracle)?;
    let reads: Vec<_> =
        samples.iter().map(|it| catalog::everyday(oracle, it)).collect::<Result<_, _>>()?;
    let now_ms = old.now_ms()?;
    old.process.stop()?;
    let started = Instant::now();
    let server = Server::start(binary, &old.folder, now_ms, &[])?;
    let ready = server.process.start_time()?;
    let follow = || Ok(follow_backfill(&server).map(|ratios| (ratios, started.elapsed())));
    let ((backfill, reads), writes) =
        with_load(&server, || with_reader(&server, oracle, &reads.concat(), follow))?;
    let result = format!(
        "ready after {ready:.1?}; {}; {}",
        reads.describe("reads"),
        writes.describe("writes")
    );
    report.must(
        "during the upgrade",
        &result,
        "no failed request",
        reads.failed + writes.failed == 0,
    )?;
    let (result, holds) = match backfill {
        Ok((ratios, time)) => {
            let between = ratios.iter().filter(|it| 0.0 < **it && **it < 1.0).count();
            let is_shown = between > 0 || oracle.plan.instances < VISIBLE_PROGRESS_INSTANCES_MIN;
            let result = format!("done after {time:.1?}, with {between} values between 0 and 1");
            (result, is_shown && ratios.is_sorted())
        }
        Err(error) => (error, false),
    };
    report.must("progress of the upgrade", &result, "is shown, and never falls", holds)?;
    let (mut count, mut errors) = (0, Vec::new());
    let sample = samples.first().ok_or("there is no sample")?;
    for group in &GROUPS {
        for request in (group.requests)(oracle, sample)? {
            count += 1;
            if let Err(error) = request.verify(&server.rest, oracle) {
                eprintln!("after the upgrade, {}: {}: {error}", group.name, request.name);
                errors.push(format!("{}: {}: {error}", group.name, request.name));
            }
        }
    }
    let first = errors.first().map(|it| format!(" (first: {it})")).unwrap_or_default();
    let result = format!("{} of {count} failed{first}", errors.len());
    report.must("searches after the upgrade", &result, "all are right", errors.is_empty())
}

/// The distinct values of the gauge, until it is 1.
fn follow_backfill(server: &Server) -> Result<Vec<f64>, String> {
    // A ready server may not have opened its view yet.
    server.await_view()?;
    let mut ratios = Vec::new();
    wait_for("the backfill", || {
        let ratio = server.metric(BACKFILL)?.ok_or_else(|| format!("there is no {BACKFILL}"))?;
        if ratios.last() != Some(&ratio) {
            ratios.push(ratio);
        }
        Ok((ratio >= 1.0).then_some(()))
    })?;
    Ok(ratios)
}
