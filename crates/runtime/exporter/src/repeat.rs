//! The records of a batch of the log, with what the log has only once.

use std::collections::BTreeMap;

use bytes::Bytes;
use skep_protocol::codec::{DecodeError, decode_entries};
use skep_protocol::{DeploymentIntent, JobIntent, Payload, Record, RecordType};

/// Reads the records of whole entries as readers of exports know them: some events repeat what their command had, such as
/// the variables of a completed job and the files of a deployment, which the log keeps in the command alone.
///
/// # Errors
/// As [`decode_entries`].
pub fn read_batch(batch: Bytes) -> Result<Vec<Record>, DecodeError> {
    let mut records = decode_entries(batch)?;
    repeat_commands(&mut records);
    Ok(records)
}

/// Gives events what their command had, and those about an element that begins its path. Only what the same command wrote
/// is looked at, so that a record that is exported twice is the same both times. Records have to be in the order of the log.
pub fn repeat_commands(records: &mut [Record]) {
    repeat_paths(records);
    for index in 0..records.len() {
        let (before, rest) = records.split_at_mut(index);
        let Some(record) = rest.first_mut().filter(|it| it.record_type == RecordType::Event) else {
            continue;
        };
        let command = before.binary_search_by_key(&record.source_position, |it| it.position);
        if let Some(command) = command.ok().and_then(|at| before.get(at)) {
            repeat(&command.payload, command.key == record.key, &mut record.payload);
        }
    }
}

/// The log has the path of an element instance where it begins.
fn repeat_paths(records: &mut [Record]) {
    let mut paths = BTreeMap::new();
    for record in records {
        let Payload::ProcessInstance(_, value) = &mut record.payload else { continue };
        let begun_by = (record.key, record.source_position);
        match &value.path {
            Some(path) => drop(paths.insert(begun_by, path.clone())),
            None => value.path = paths.get(&begun_by).cloned(),
        }
    }
}

fn repeat(command: &Payload, same_key: bool, event: &mut Payload) {
    match (command, event) {
        (
            Payload::Job(JobIntent::Complete | JobIntent::Fail | JobIntent::ThrowError, command),
            Payload::Job(JobIntent::Completed | JobIntent::Failed | JobIntent::ErrorThrown, event),
        ) if same_key => {
            event.variables = command.variables.clone();
            event.result.clone_from(&command.result);
        }
        (
            Payload::Deployment(DeploymentIntent::Create, command),
            Payload::Deployment(DeploymentIntent::Created, event),
        ) => event.resources.clone_from(&command.resources),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use skep_protocol::codec::encode_entry;
    use skep_protocol::{
        Caller, DeploymentRecord, JobRecord, PathRecord, ProcessInstanceIntent,
        ProcessInstanceRecord, ResourceRecord,
    };

    use super::*;

    fn record(position: u64, source_position: u64, payload: Payload) -> Record {
        let is_event = source_position > 0;
        Record {
            position,
            source_position,
            key: 9,
            timestamp_ms: 1,
            record_type: if is_event { RecordType::Event } else { RecordType::Command },
            operation_reference: 0,
            caller: Caller::default(),
            rejection: None,
            payload,
        }
    }

    #[test]
    fn events_have_what_their_command_had() {
        let variables = Bytes::from_static(b"\x80");
        let job = JobRecord { variables: variables.clone(), ..JobRecord::default() };
        let file = ResourceRecord { name: "a.bpmn".to_owned(), content: Bytes::new() };
        let files =
            DeploymentRecord { resources: vec![file.clone()], ..DeploymentRecord::default() };
        let entries = [
            [
                record(5, 0, Payload::Job(JobIntent::Complete, job)),
                record(6, 5, Payload::Job(JobIntent::Completed, JobRecord::default())),
                // Another job that the same command ends.
                Record {
                    key: 10,
                    ..record(7, 5, Payload::Job(JobIntent::Failed, JobRecord::default()))
                },
            ],
            [
                record(8, 0, Payload::Deployment(DeploymentIntent::Create, files)),
                record(
                    9,
                    8,
                    Payload::Deployment(DeploymentIntent::Created, DeploymentRecord::default()),
                ),
                record(10, 8, Payload::Job(JobIntent::Created, JobRecord::default())),
            ],
        ];
        let mut batch = Vec::new();
        entries.iter().for_each(|entry| encode_entry(entry, &mut batch));
        let read = read_batch(batch.into()).unwrap();
        let variables_of = |index: usize| match &read[index].payload {
            Payload::Job(_, job) => job.variables.clone(),
            other => panic!("{other:?}"),
        };
        assert_eq!((variables_of(1), variables_of(2)), (variables, Bytes::new()));
        assert!(matches!(&read[4].payload, Payload::Deployment(_, it) if it.resources == [file]));
    }

    #[test]
    fn what_one_command_tells_of_an_element_has_its_path() {
        let path = Some(Box::new(PathRecord { scope_keys: vec![5], ..PathRecord::default() }));
        let told = |position, source_position, intent, path: &Option<Box<PathRecord>>| {
            let value =
                ProcessInstanceRecord { path: path.clone(), ..ProcessInstanceRecord::default() };
            record(position, source_position, Payload::ProcessInstance(intent, value))
        };
        let mut records = [
            told(2, 1, ProcessInstanceIntent::ElementActivating, &path),
            told(3, 1, ProcessInstanceIntent::ElementActivated, &None),
            Record { key: 8, ..told(4, 1, ProcessInstanceIntent::ElementActivated, &None) },
            told(6, 5, ProcessInstanceIntent::ElementCompleting, &None),
        ];
        repeat_commands(&mut records);
        let found = records.map(|record| match record.payload {
            Payload::ProcessInstance(_, value) => value.path,
            other => panic!("{other:?}"),
        });
        assert_eq!(found, [path.clone(), path, None, None]);
    }
}
