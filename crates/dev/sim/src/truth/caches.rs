//! Invariant: an engine with cold caches writes the same records as one with warm caches.
//!
//! In a cluster only the leader processes a command, so no replica could notice a difference. Here two engines process
//! each command: one that has processed all earlier ones, and a new one that has only replayed their records.

use std::collections::VecDeque;
use std::sync::Arc;

use skep_check::check::Violation;
use skep_engine::state::NoBacking;
use skep_engine::{Engine, Outcome, Settings};
use skep_feel::Value;
use skep_protocol::{
    Command, DeploymentIntent, DeploymentRecord, NO_KEY, Payload, ProcessInstanceCreationIntent,
    ProcessInstanceCreationRecord, Record, ResourceRecord,
};
use skep_random::{Chance, cached};

use super::CACHES;

/// The clock of both engines.
const NOW_MS: i64 = 1_767_323_045_678;

/// Commands after which the comparison ends, whatever is still due. Two instances need fewer than ten.
const COMMANDS_MAX: usize = 50;

pub(crate) fn check(seed: u64) -> Option<Violation> {
    compare(seed).err().map(|what| Violation { checker: CACHES, what })
}

fn compare(seed: u64) -> Result<(), String> {
    let mut commands = requests(seed)?;
    let (requests, mut processed) = (commands.len(), 0);
    let (mut warm, mut log) = (replayed(&[])?, Vec::new());
    while processed < COMMANDS_MAX
        && let Some(command) = commands.pop_front()
    {
        let cold = process(&mut replayed(&log)?, command.clone());
        let records = process(&mut warm, command);
        if let Some(index) =
            (0..cold.len().max(records.len())).find(|it| cold.get(*it) != records.get(*it))
        {
            let (cold, warm) = (cold.get(index), records.get(index));
            return Err(format!("a cold engine writes {cold:?}, but a warm one {warm:?}"));
        }
        log.extend(records);
        processed += 1;
        if commands.is_empty() {
            commands.extend(warm.due(NOW_MS, &mut Vec::new()));
        }
    }
    if processed == requests {
        return Err(format!(
            "no slice has ended, so no charge was compared; the last record is {:?}",
            log.last()
        ));
    }
    Ok(())
}

/// A deployment and two instances.
fn requests(seed: u64) -> Result<VecDeque<Command>, String> {
    let content = cached::file(&mut Chance::new(seed)).into();
    let resources = vec![ResourceRecord { name: "cached.bpmn".to_owned(), content }];
    let deployment = DeploymentRecord { resources, ..DeploymentRecord::default() };
    let variables = Value::from_json(&cached::variables()).ok_or("the variables are not JSON")?;
    let creation = ProcessInstanceCreationRecord {
        bpmn_process_id: cached::PROCESS.to_owned(),
        version: -1,
        variables: variables.to_msgpack().into(),
        ..ProcessInstanceCreationRecord::default()
    };
    let creation =
        Payload::ProcessInstanceCreation(ProcessInstanceCreationIntent::Create, creation);
    let payloads =
        [Payload::Deployment(DeploymentIntent::Create, deployment), creation.clone(), creation];
    Ok(payloads.into_iter().map(|payload| Command::new(NO_KEY, payload)).collect())
}

fn replayed(log: &[Record]) -> Result<Engine, String> {
    let settings = Settings { partition_id: 1, partitions: 1 };
    let mut engine =
        Engine::new(settings, Arc::new(NoBacking)).map_err(|error| error.to_string())?;
    engine.replay(log).map_err(|error| error.to_string())?;
    Ok(engine)
}

fn process(engine: &mut Engine, command: Command) -> Vec<Record> {
    let mut outcome = Outcome::default();
    engine.process(command, None, NOW_MS, &mut outcome);
    std::mem::take(&mut outcome.records)
}

#[cfg(test)]
mod tests {
    #[test]
    fn cold_and_warm_engines_write_the_same_records() {
        for seed in 0..5 {
            assert_eq!(super::compare(seed), Ok(()), "seed {seed}");
        }
    }
}
