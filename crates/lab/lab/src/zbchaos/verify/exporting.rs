//! `zbchaos verify exporting`: this run's acknowledged instances reach the exporter created by `exporting setup`.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use skep_terminal::access;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use super::until_ok;
use crate::target::TIMEOUT;
use crate::zbchaos::context::Context;
use crate::zbchaos::exporting::EXPORTER;

/// The exported records read so far.
#[derive(Debug, Default)]
struct Arrived {
    instances: BTreeSet<i64>,
    /// The exporter's reports of missing records.
    missing: Option<String>,
    records: usize,
}

pub(super) async fn run(context: &Context, timeout: Duration) -> Result<(), Failure> {
    let state = context.store()?.read();
    let started = state.started;
    if started.is_empty() {
        return Err(Failure::Usage(
            "this run has started no instances to export: start some with `skep zbchaos \
             verify instance-count`"
                .to_owned(),
        ));
    }
    // The exporter does not deliver records twice.
    let mut arrived = Arrived { instances: state.exported, ..Arrived::default() };
    let ended = until_ok("Expected all records", timeout, async || {
        let partitions = context.topology().await?.partitions;
        for partition in 1..=partitions {
            read(&context.target.brokers()?, partition, &mut arrived)?;
        }
        if let Some(missing) = &arrived.missing {
            return Err(Failure::Usage(format!("records are missing: {missing}")));
        }
        Ok(absent(&started, &arrived.instances))
    })
    .await;
    let instances = arrived.instances;
    context.store()?.change(|run| run.exported = instances)?;
    ended?;
    context.info(&format!(
        "{} records were exported, including those of all {} acknowledged instances.",
        arrived.records,
        started.len()
    ))
}

fn absent(started: &BTreeSet<i64>, arrived: &BTreeSet<i64>) -> Option<String> {
    let mut absent = started.difference(arrived);
    let first = absent.next()?;
    Some(format!(
        "no records were exported for {} instances, the first is {first}",
        absent.count() + 1
    ))
}

/// Reads a partition's exported records from its leader.
fn read(brokers: &[Server], partition: u32, arrived: &mut Arrived) -> Result<(), Failure> {
    let mut after = 0;
    loop {
        let path =
            format!("/actuator/records?partition={partition}&after={after}&exporter={EXPORTER}");
        let mut refused = "no broker responds".to_owned();
        let mut found = None;
        for broker in brokers {
            let Some((status, text)) = broker.request(("GET", &path), None, TIMEOUT)? else {
                continue;
            };
            access::check(status, &text)?;
            if status == 200 {
                found = Some(text);
                break;
            }
            refused = text;
        }
        let text = found.ok_or_else(|| {
            Failure::Unreachable(format!("partition {partition} returns no records: {refused}"))
        })?;
        let Some(last) = take(&text, arrived) else { return Ok(()) };
        after = last;
    }
}

/// Consumes lines of records and returns the last position.
fn take(text: &str, arrived: &mut Arrived) -> Option<u64> {
    let mut last = None;
    for record in text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok()) {
        last = record["position"].as_u64().or(last);
        arrived.records += 1;
        let value = &record["value"];
        if record["valueType"] == "ERROR" {
            arrived.missing = value["exceptionMessage"].as_str().map(str::to_owned);
        }
        if record["valueType"] == "PROCESS_INSTANCE" && record["intent"] == "ELEMENT_ACTIVATED" {
            arrived.instances.extend(value["processInstanceKey"].as_i64());
        }
    }
    last
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn instances_and_gaps_are_seen_in_records() {
        let mut arrived = Arrived::default();
        let lines = r#"{"position":7,"valueType":"PROCESS_INSTANCE","intent":"ELEMENT_ACTIVATED","value":{"processInstanceKey":5}}
{"position":9,"valueType":"JOB","intent":"CREATED","value":{"processInstanceKey":6}}"#;
        assert_eq!(take(lines, &mut arrived), Some(9));
        assert_eq!((arrived.instances.clone(), arrived.records), (BTreeSet::from([5]), 2));
        assert_eq!(arrived.missing, None);
        let gap = r#"{"position":10,"valueType":"ERROR","intent":"CREATED","value":{"exceptionMessage":"the log begins behind them"}}"#;
        take(gap, &mut arrived);
        assert_eq!(arrived.missing.as_deref(), Some("the log begins behind them"));
        assert_eq!(take("", &mut arrived), None);
        assert_eq!(absent(&BTreeSet::from([5]), &arrived.instances), None);
        assert!(
            absent(&BTreeSet::from([5, 8, 9]), &arrived.instances).unwrap().contains("2 instances")
        );
    }
}
