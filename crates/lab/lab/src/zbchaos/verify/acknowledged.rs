//! `zbchaos verify acknowledged`: no acknowledged instance of this run is lost or stuck.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_terminal::failure::Failure;

use super::jobs::complete_jobs;
use super::until_ok;
use crate::zbchaos::context::Context;

/// Jobs per activation.
const BATCH: i32 = 32;

pub(super) async fn run(context: &Context, timeout: Duration) -> Result<(), Failure> {
    let job_type = context.run.name("benchmark-task");
    let state = context.store()?.read();
    let (started, mut worked) = (state.started, state.worked);
    let ended = until_ok("Expected all acknowledged instances", timeout, async || {
        let client = context.client().await?;
        while complete_jobs(&client, &job_type, BATCH, &mut worked).await? {}
        Ok(missing(&started, &worked))
    })
    .await;
    context.store()?.change(|run| {
        run.worked.append(&mut worked);
        // Instances that were found once are not checked again.
        let found: BTreeSet<i64> = run.started.intersection(&run.worked).copied().collect();
        run.started.retain(|key| !found.contains(key));
        run.worked.retain(|key| !found.contains(key));
        run.completed.extend(found);
    })?;
    ended?;
    context.info(&format!("All {} acknowledged instances were there.", started.len()))
}

/// The acknowledged instances whose job was never activated.
fn missing(started: &BTreeSet<i64>, worked: &BTreeSet<i64>) -> Option<String> {
    let mut missing = started.difference(worked);
    let first = missing.next()?;
    Some(format!(
        "{} of {} acknowledged instances have no job, the first is {first}",
        missing.count() + 1,
        started.len()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_instance_without_a_job_is_missing() {
        let started = BTreeSet::from([1, 2, 3]);
        assert_eq!(missing(&started, &BTreeSet::from([0, 1, 2, 3, 4])), None);
        let text = missing(&started, &BTreeSet::from([1])).unwrap();
        assert_eq!(text, "2 of 3 acknowledged instances have no job, the first is 2");
    }
}
