//! An erasure pass after the deletion of one instance.

use std::time::Duration;

use serde_json::json;

use super::background::under_load;
use super::limits::ERASURE_PASS_MAX;
use super::oracle::Oracle;
use super::plan::Process;
use super::report::{Report, megabytes};
use super::server::{Server, wait_for};
use crate::shell::Outcome;

/// The start of the last complete pass, by the server's clock; 0 before the first.
const ERASED: &str = "skep_erasure_timestamp_seconds";

/// With the default deadline, the next pass is half a day away. So this measures the one that follows a start.
pub(super) fn run(report: &mut Report, server: &mut Server, oracle: &Oracle) -> Outcome {
    let plan = oracle.plan;
    let is_notification = |it: &u64| plan.scenario(*it).process == Process::Notification;
    let number = (plan.instances / 2..plan.instances).find(is_notification);
    let filter = json!({"businessId": plan.business_id(number.ok_or("there is no notification")?)});
    let key = server.key("process-instances", filter.clone(), "processInstanceKey")?;
    server.restart(&[])?;
    server.await_view()?;
    let server = &*server;
    server.rest.succeed("POST", &format!("/v2/process-instances/{key}/deletion"), "{}")?;
    if !server.first("process-instances", filter)?.is_null() {
        return Err(format!("the deleted instance {key} is still found"));
    }
    let deleted = Duration::from_millis(server.now_ms()?);
    let read = || Ok::<_, String>((server.io_bytes("rchar")?, server.io_bytes("read_bytes")?));
    let (before, cpu) = (read()?, server.process.cpu_time()?);
    let pass = || {
        wait_for("an erasure pass", || {
            let seconds = server.metric(ERASED)?.ok_or_else(|| format!("there is no {ERASED}"))?;
            Ok((seconds > 0.0).then(|| Duration::from_secs_f64(seconds)))
        })
    };
    let (began, _) = under_load(server, pass)?;
    if began < deleted {
        return Err(
            "the pass began before the deletion, because the start took too long".to_owned()
        );
    }
    let time = Duration::from_millis(server.now_ms()?).saturating_sub(began);
    let (after, cpu) = (read()?, server.process.cpu_time()? - cpu);
    let result = format!(
        "{time:.1?} and {cpu:.1?} of CPU time; reads {}, of which {} from the disk",
        megabytes(after.0 - before.0),
        megabytes(after.1 - before.1)
    );
    let holds = time <= ERASURE_PASS_MAX && server.metric("skep_erasure_overdue")? == Some(0.0);
    report.must("an erasure pass after one deletion", &result, "meets the default deadline", holds)
}
