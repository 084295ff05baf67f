//! Deletion and expiry of a tenth of the history, while others read and write.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::background::{with_load, with_reader};
use super::calendar::{self, HOURS};
use super::catalog;
use super::limits::READ_MAX;
use super::oracle::Oracle;
use super::plan::{self, Process};
use super::report::Report;
use super::request::Request;
use super::sample::Sample;
use super::server::{Server, number, wait_for};
use crate::shell::Outcome;

const INSTANCES: &str = "process-instances";

/// The retention during the expiry: longer than the history, so that nothing expires before the clock jumps.
const RETENTION_HOURS: u64 = 2 * HOURS;

/// The time over which the server's CPU usage is averaged: longer than a pause of the view's maintenance.
const CPU_WINDOW: Duration = Duration::from_secs(5);

/// The sweep of hidden rows is over when the CPU usage is at most so many cores above the one before the removal.
const IDLE_MARGIN_CORES: f64 = 0.05;

/// Deletes the payments, which are spread over the whole history, by one filter.
pub(super) fn delete(report: &mut Report, server: &Server, oracle: &Oracle) -> Outcome {
    let filter = json!({"processDefinitionId": Process::Payment.id()});
    let count = oracle.count(INSTANCES, &filter)?;
    watch(report, server, oracle, &format!("deleting {count} instances by one filter"), || {
        let batch =
            server.rest.post("/v2/process-instances/deletion", &json!({"filter": filter}))?;
        let key =
            batch["batchOperationKey"].as_str().ok_or_else(|| format!("no key in {batch}"))?;
        let batch = wait_for("the batch operation", || {
            let batch =
                unless_unavailable(server.rest.get(&format!("/v2/batch-operations/{key}")))?;
            Ok(batch.filter(|it| it["state"] != "CREATED" && it["state"] != "ACTIVE"))
        })?;
        if batch["state"] != "COMPLETED" || number(&batch, "/operationsCompletedCount")? != count {
            return Err(format!("the deletion of {count} instances has ended as {batch}"));
        }
        let is_payment = |it: &u64| oracle.plan.scenario(*it).process == Process::Payment;
        let last = (0..oracle.plan.instances).rfind(is_payment).ok_or("there is no payment")?;
        [INSTANCES, "element-instances", "jobs"]
            .iter()
            .try_for_each(|entity| expect_none(server, entity, filter.clone()))?;
        expect_no_variable(server, last)
    })?;
    expect_claims(server, oracle, json!({"$gte": calendar::date(HOURS - 24)}))
}

/// Moves the clock so far that a tenth of the instances expires at once.
pub(super) fn expire(
    report: &mut Report,
    server: &mut Server,
    oracle: &Oracle,
    has_payments: bool,
) -> Outcome {
    let ended_before = |hour| json!({"endDate": {"$lt": calendar::date(hour)}});
    // Called instances expire with their roots, and are not counted.
    let mut roots = vec![Process::Notification, Process::Order, Process::Recall, Process::Claim];
    roots.extend(has_payments.then_some(Process::Payment));
    let roots = json!({"$in": roots.iter().map(|it| it.id()).collect::<Vec<_>>()});
    let due = |hour| {
        let mut filter = ended_before(hour);
        filter["processDefinitionId"] = roots.clone();
        filter
    };
    let (mut hour, mut count) = (HOURS / 10 - 1, 0);
    while count < oracle.plan.instances / 10 {
        hour += 1;
        count = oracle.count(INSTANCES, &due(hour))?;
    }
    let is_order =
        |it: &u64| oracle.plan.scenario(*it) == plan::Scenario::immediate(Process::Order);
    let last = (0..oracle.plan.before(hour)).rfind(is_order).ok_or("no order expires")?;
    let of_last = json!({"businessId": oracle.plan.business_id(last)});
    server.restart(&["--history", &format!("{RETENTION_HOURS}h")])?;
    server.await_view()?;
    server.key(INSTANCES, of_last.clone(), "processInstanceKey")?;
    let server = &*server;
    watch(report, server, oracle, &format!("expiry of {count} instances"), || {
        server.set_clock(calendar::epoch_ms(hour + RETENTION_HOURS))?;
        // The first poll is cheap in every release.
        for filter in [of_last, due(hour)] {
            wait_for("the instances to expire", || {
                let first = unless_unavailable(server.first(INSTANCES, filter.clone()))?;
                Ok(first.filter(Value::is_null))
            })?;
        }
        expect_no_variable(server, last)
    })?;
    // The clock has kept running, for less than the timeouts of this part.
    let kept = json!({"$gte": calendar::date(hour + 4), "$lt": calendar::date(hour + 28)});
    expect_claims(server, oracle, kept)
}

/// Reports the reads and writes from the start of a removal until the server has swept the rows.
fn watch(
    report: &mut Report,
    server: &Server,
    oracle: &Oracle,
    name: &str,
    remove: impl FnOnce() -> Outcome,
) -> Outcome {
    let newest = Sample::take(server, oracle)?.pop().ok_or("there is no sample")?;
    let reads = catalog::everyday(oracle, &newest)?;
    let measure = || {
        let usual = cpu_cores(server)?;
        let started = Instant::now();
        // The reads are reported also if the removal fails.
        let removed = remove().map(|()| started.elapsed());
        let swept = wait_for("the server to become idle", || {
            let elapsed = started.elapsed();
            Ok((cpu_cores(server)? <= usual + IDLE_MARGIN_CORES).then_some(elapsed))
        })?;
        Ok(removed.map(|gone| format!("gone after {gone:.1?}, idle after {swept:.1?}")))
    };
    let ((removed, reads), writes) =
        with_load(server, || with_reader(server, oracle, &reads, measure))?;
    let holds = removed.is_ok() && reads.failed + writes.failed == 0 && reads.slowest <= READ_MAX;
    let (Ok(removed) | Err(removed)) = removed;
    let result = format!("{removed}; {}; {}", reads.describe("reads"), writes.describe("writes"));
    report.must(name, &result, &format!("no failed request, no read over {READ_MAX:?}"), holds)
}

/// The server's CPU usage during the next window.
fn cpu_cores(server: &Server) -> Result<f64, String> {
    let (started, before) = (Instant::now(), server.process.cpu_time()?);
    std::thread::sleep(CPU_WINDOW);
    Ok((server.process.cpu_time()? - before).div_duration_f64(started.elapsed()))
}

/// A poll survives an overloaded view, which the reader reports.
fn unless_unavailable(response: Result<Value, String>) -> Result<Option<Value>, String> {
    match response {
        Err(error) if error.contains(": 503 ") || error.contains(": 504 ") => Ok(None),
        response => response.map(Some),
    }
}

fn expect_none(server: &Server, entity: &str, filter: Value) -> Outcome {
    match server.first(entity, filter)? {
        Value::Null => Ok(()),
        row => Err(format!("the search of {entity} still finds {row}")),
    }
}

fn expect_no_variable(server: &Server, number: u64) -> Outcome {
    let value = format!("\"{}\"", plan::order_id(number));
    expect_none(server, "variables", json!({"name": "orderId", "value": value}))
}

/// Checks that the claims of a period are still there.
fn expect_claims(server: &Server, oracle: &Oracle, started: Value) -> Outcome {
    let filter = json!({"processDefinitionId": Process::Claim.id(), "startDate": started});
    let kept = Request::search("", INSTANCES, filter).verify(&server.rest, oracle);
    kept.map(drop).map_err(|error| format!("the instances that have to stay: {error}"))
}
