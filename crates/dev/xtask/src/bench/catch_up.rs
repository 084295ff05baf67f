//! `--catch-up`: the bytes that a broker with a large history receives after an absence, compared with what it has missed.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use skep_system_tests::http::Http;
use skep_system_tests::poll;

use super::brokers::{self, Brokers, VICTIM};
use super::load::{Load, Run};
use crate::shell::Outcome;

/// Instances per second while the broker is away.
const RATE: f64 = 10.0;

/// Instances in flight while the history is filled.
const FILLING_IN_FLIGHT: u32 = 256;

/// A broker may receive this many times the bytes that it has missed, and this share of the history.
const MISSED_FACTOR_MAX: f64 = 3.0;
const HISTORY_SHARE_MAX: f64 = 0.01;

/// An erasure deadline that makes the brokers compact their logs several times during an absence.
const ERASE_WITHIN: [&str; 2] = ["--erase-within", "60s"];

const ERASURE_TIMEOUT: Duration = Duration::from_secs(600);
const TIMEOUT: Duration = Duration::from_secs(60);

/// Measures an absence of this many seconds with the log retained, and one with the log compacted.
pub(super) fn run(
    binary: &Path,
    load: &Load,
    first_port: u16,
    instances: u64,
    seconds: u32,
) -> Result<(String, Outcome), String> {
    let mut brokers =
        Brokers::start(binary, &load.folder.join("catch-up"), first_port, brokers::COUNT.into())?;
    let filling =
        Run { in_flight: FILLING_IN_FLIGHT, instances: Some(instances), ..Run::default() };
    load.run(brokers.first(), &filling)?;
    // The first erasure pass compacts the log.
    for ports in brokers.ports() {
        let has_erased = || {
            Ok((metric(ports.management, "skep_erasure_timestamp_seconds")? > 0.0).then_some(()))
        };
        poll::until(ERASURE_TIMEOUT, Duration::from_secs(1), has_erased)?
            .ok_or("a broker has completed no erasure pass")?;
    }
    let mut table =
        "| log | history | missed | received | limit | until ready |\n|---|---|---|---|---|---|\n"
            .to_owned();
    let mut verdict = Ok(());
    for is_compacted in [false, true] {
        if is_compacted {
            brokers.restart_with(&ERASE_WITHIN)?;
        }
        let (row, outcome) = absence(&mut brokers, load, seconds, is_compacted)?;
        eprint!("{row}");
        table.push_str(&row);
        verdict = verdict.and(outcome);
    }
    Ok((table, verdict))
}

fn absence(
    brokers: &mut Brokers,
    load: &Load,
    seconds: u32,
    is_compacted: bool,
) -> Result<(String, Outcome), String> {
    brokers.all().iter().try_for_each(|it| it.await_history())?;
    let ports: Vec<_> = brokers.ports().collect();
    let [first, victim] = [ports[0], ports[usize::from(VICTIM)]];
    let log_before = metric(first.management, "skep_journal_bytes_total")?;
    brokers.stop_victim()?;
    load.run(brokers.first(), &Run { rate: Some(RATE), seconds, ..Run::default() })?;
    let missed = metric(first.management, "skep_journal_bytes_total")? - log_before;

    let started = Instant::now();
    brokers.start_victim()?;
    let ready = started.elapsed().as_secs_f64();
    if newest(victim.rest)? != newest(first.rest)? {
        return Err("the broker that has returned finds other instances".to_owned());
    }
    if (metric(victim.management, "skep_view_received_bytes_total")? > 0.0) != is_compacted {
        return Err(format!(
            "the log was {}compacted during the absence",
            if is_compacted { "not " } else { "" }
        ));
    }
    let process_id =
        brokers.all()[usize::from(VICTIM)].process_id().ok_or("the broker has no process")?;
    let (received, history) =
        (received_bytes(process_id)?, metric(first.management, "skep_view_bytes")?);
    let limit = MISSED_FACTOR_MAX * missed + HISTORY_SHARE_MAX * history;
    let [history_mb, missed_mb, received_mb, limit_mb] =
        [history, missed, received, limit].map(|it| it / 1e6);
    let log = if is_compacted { "compacted" } else { "retained" };
    let row = format!(
        "| {log} | {history_mb:.0} MB | {missed_mb:.1} MB | {received_mb:.1} MB | {limit_mb:.1} MB | {ready:.1} s |\n"
    );
    let is_within = (received <= limit).then_some(());
    Ok((
        row,
        is_within.ok_or(format!("with the log {log}, the broker has received more than the limit")),
    ))
}

/// The instances that started last, from the broker's own history.
fn newest(rest_port: u16) -> Result<Value, String> {
    let sort = json!([{"field": "startDate", "order": "DESC"}]);
    let search = json!({"sort": sort, "page": {"limit": 10_000}});
    Ok(Http::to(rest_port, TIMEOUT).post("/v2/process-instances/search", &search)?["items"].take())
}

/// The sum of a metric's series.
fn metric(management_port: u16, name: &str) -> Result<f64, String> {
    let text = Http::to(management_port, TIMEOUT).text("/metrics")?;
    let series = text
        .lines()
        .filter(|line| line.strip_prefix(name).is_some_and(|it| it.starts_with(['{', ' '])));
    let value = |line: &str| line.rsplit(' ').next()?.parse::<f64>().ok();
    series.map(|line| value(line).ok_or(format!("cannot parse {line}"))).sum()
}

/// The bytes that the open TCP connections of a process have received, according to the kernel.
fn received_bytes(process_id: u32) -> Result<f64, String> {
    let output = Command::new("ss")
        .arg("-tinpHO")
        .output()
        .map_err(|error| format!("cannot run ss: {error}"))?;
    let (sockets, owner) = (String::from_utf8_lossy(&output.stdout), format!("pid={process_id},"));
    let fields =
        sockets.lines().filter(|line| line.contains(&owner)).flat_map(str::split_whitespace);
    let bytes: f64 =
        fields.filter_map(|it| it.strip_prefix("bytes_received:")?.parse::<f64>().ok()).sum();
    (bytes > 0.0).then_some(bytes).ok_or("ss lists no connection of the broker".to_owned())
}
