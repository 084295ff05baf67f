//! The latency of the catalog's requests, and its growth from a tenth of the history to all of it.

use std::collections::BTreeMap;
use std::time::Duration;

use super::background::under_load;
use super::catalog::{GROUPS, Group};
use super::latency::{Latency, Slowdown};
use super::limits::{GROWTH_MAX, SEARCH_P99_MAX};
use super::oracle::Oracle;
use super::report::Report;
use super::request::Request;
use super::sample::Sample;
use super::server::Server;
use crate::shell::Outcome;

/// The name of a request, and its latency or its first error.
pub(super) type Timing = (String, Result<Latency, String>);

/// The timings at a tenth of the history, by group.
pub(super) type Reference = BTreeMap<&'static str, Vec<Timing>>;

/// Sends each request `rounds` times. A round has the requests of one sample in turn, so that a disturbance hits all alike.
///
/// A request is dropped after an error, and once its p99 is certain to be above the limit.
pub(super) fn time(
    server: &Server,
    oracle: &Oracle,
    variants: &[Vec<Request>],
    rounds: usize,
) -> Vec<Timing> {
    let names = variants.first().into_iter().flatten().map(|it| it.name.clone());
    let mut all: Vec<(String, Result<Vec<Duration>, String>)> =
        names.map(|name| (name, Ok(Vec::new()))).collect();
    for (round, requests) in variants.iter().cycle().take(rounds).enumerate() {
        for (request, (_, outcome)) in requests.iter().zip(&mut all) {
            let Ok(times) = outcome else { continue };
            if times.iter().filter(|it| **it >= SEARCH_P99_MAX).count() > rounds / 100 {
                continue;
            }
            // Checking takes longer than searching, so only the first response to each variant is checked.
            let sent = if round < variants.len() {
                request.verify(&server.rest, oracle)
            } else {
                request.send(&server.rest).map(|(time, _)| time)
            };
            match sent {
                Ok(time) => times.push(time),
                Err(error) => *outcome = Err(error),
            }
        }
    }
    let latency = |times: Vec<_>| Latency::of(&times).ok_or_else(|| "it was not sent".to_owned());
    all.into_iter().map(|(name, times)| (name, times.and_then(latency))).collect()
}

/// Times each group under the light load, and passes it on. Returns the instances of the load.
fn time_groups(
    server: &Server,
    oracle: &Oracle,
    rounds: usize,
    mut timed: impl FnMut(&'static str, Vec<Timing>) -> Outcome,
) -> Result<u64, String> {
    let samples = Sample::take(server, oracle)?;
    let instances = oracle.plan.before(oracle.hour);
    let time_group = |Group { name, requests }: &Group| {
        let variants: Result<Vec<_>, _> = samples.iter().map(|it| requests(oracle, it)).collect();
        let timings = time(server, oracle, &variants?, rounds);
        for (request, outcome) in &timings {
            eprintln!("{instances} instances, {name}: {request}: {}", describe(outcome));
        }
        timed(name, timings)
    };
    Ok(under_load(server, || GROUPS.iter().try_for_each(time_group))?.1)
}

/// Measures a tenth of the history. Returns the instances of the light load too.
pub(super) fn reference(
    server: &Server,
    oracle: &Oracle,
    rounds: usize,
) -> Result<(Reference, u64), String> {
    let mut reference = Reference::new();
    let load = time_groups(server, oracle, rounds, |name, timings| {
        reference.insert(name, timings);
        Ok(())
    })?;
    Ok((reference, load))
}

/// Measures the whole history. Each group has a row for its slowest request, and each failed request has its own.
pub(super) fn run(
    report: &mut Report,
    server: &Server,
    oracle: &Oracle,
    rounds: usize,
    reference: Option<&Reference>,
) -> Outcome {
    let growth = reference.map_or_else(
        || "; growth is not measured".to_owned(),
        |_| format!(", and under {GROWTH_MAX} times that of a tenth"),
    );
    let must = format!("p99 under {SEARCH_P99_MAX:?}{growth}");
    let report_group = |group: &'static str, timings: Vec<Timing>| {
        let before = |index: usize| Some(&reference?.get(group)?.get(index)?.1);
        let result = |index: usize| {
            let tenth = before(index).map(|it| format!("; a tenth: {}", describe(it)));
            describe(&timings[index].1) + &tenth.unwrap_or_default()
        };
        let verdicts: Vec<_> =
            timings.iter().enumerate().map(|(index, it)| judge(&it.1, before(index))).collect();
        let count = |verdict| verdicts.iter().filter(|it| **it == verdict).count();
        let p99 = |index: &usize| timings[*index].1.as_ref().map_or(Duration::MAX, |it| it.p99);
        let slowest = (0..timings.len()).max_by_key(p99).ok_or("a group has no request")?;
        let mut summary = format!("{} ({})", result(slowest), timings[slowest].0);
        if let noisy @ 1.. = count(Slowdown::WithinNoise) {
            summary += &format!("; {noisy} within the noise floor");
        }
        let name = format!("{group}, slowest of {}", timings.len());
        report.must(&name, &summary, &must, count(Slowdown::Beyond) == 0)?;
        for index in (0..timings.len()).filter(|it| verdicts[*it] == Slowdown::Beyond) {
            report.figure(&format!("fails: {group}: {}", timings[index].0), &result(index))?;
        }
        Ok(())
    };
    time_groups(server, oracle, rounds, report_group).map(drop)
}

fn judge(now: &Result<Latency, String>, before: Option<&Result<Latency, String>>) -> Slowdown {
    match (now, before) {
        (Ok(now), None) if now.p99 < SEARCH_P99_MAX => Slowdown::Within,
        (Ok(now), Some(Ok(before))) if now.p99 < SEARCH_P99_MAX => {
            now.slowdown(*before, GROWTH_MAX)
        }
        _ => Slowdown::Beyond,
    }
}

pub(super) fn describe(outcome: &Result<Latency, String>) -> String {
    outcome.as_ref().map_or_else(String::clone, Latency::to_string)
}
