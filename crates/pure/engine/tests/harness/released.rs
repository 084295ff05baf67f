//! Logs of other releases: records of the first one, without what was added to them since, and steps of one to come.

use bytes::Bytes;
use prost::Message;
use skep_protocol::{NO_KEY, Payload, ProcessInstanceBatchRecord, Record};

/// A step as that version knows it.
#[derive(Clone, PartialEq, Message)]
struct Step {
    #[prost(uint32, tag = "1")]
    kind: u32,
    #[prost(uint64, tag = "2")]
    key: u64,
    #[prost(string, tag = "3")]
    element_id: String,
    #[prost(bytes = "bytes", optional, tag = "4")]
    variables: Option<Bytes>,
    #[prost(uint64, tag = "5")]
    other_key: u64,
    #[prost(string, tag = "6")]
    text: String,
    #[prost(int64, tag = "7")]
    time_ms: i64,
    #[prost(int32, tag = "8")]
    count: i32,
}

/// PROCESS_INSTANCE_BATCH as that version knows it.
#[derive(Clone, PartialEq, Message)]
struct Batch {
    #[prost(uint64, tag = "1")]
    process_instance_key: u64,
    #[prost(bytes = "bytes", repeated, tag = "2")]
    steps: Vec<Bytes>,
    #[prost(uint64, tag = "3")]
    steps_done: u64,
}

/// The step that goes on with an activation.
const ACTIVATE: u32 = 2;

fn step(bytes: &Bytes) -> Step {
    let mut step = Step::decode(bytes.clone()).unwrap();
    if step.kind == ACTIVATE {
        step.count = 0;
    }
    step
}

/// The record as the released version writes it.
pub(super) fn released(mut record: Record) -> Record {
    match &mut record.payload {
        Payload::ProcessInstance(_, value) => value.root_process_instance_key = NO_KEY,
        Payload::Variable(_, value) => {
            value.root_process_instance_key = NO_KEY;
            value.bpmn_process_id.clear();
        }
        Payload::Job(_, value) => value.root_process_instance_key = NO_KEY,
        Payload::Timer(_, value) => value.counted_from_ms = None,
        Payload::Incident(_, value) => {
            value.root_process_instance_key = NO_KEY;
            value.created_ms = 0;
            let step = step(&value.retry_step);
            // It follows from the state of the element.
            let is_implied = step.kind == ACTIVATE;
            value.retry_step = if is_implied { Bytes::new() } else { step.encode_to_vec().into() };
        }
        Payload::ProcessInstanceBatch(_, value) => {
            let batch = Batch {
                process_instance_key: value.process_instance_key,
                steps: value.steps.iter().map(|it| step(it).encode_to_vec().into()).collect(),
                steps_done: 99_999,
            };
            let bytes = batch.encode_to_vec();
            *value = ProcessInstanceBatchRecord::decode(bytes.as_slice()).unwrap();
        }
        _ => {}
    }
    record
}

/// The record as a release writes it that repeats steps which this one does not know.
pub(super) fn newer(mut record: Record) -> Record {
    if let Payload::Incident(_, value) = &mut record.payload {
        let step = Step { kind: 1_000, ..step(&value.retry_step) };
        value.retry_step = step.encode_to_vec().into();
    }
    record
}
