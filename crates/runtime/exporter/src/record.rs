//! A record with what is around its value.

use std::fmt::Write;

use skep_feel::msgpack::append_json_text;
use skep_protocol::{Key, NO_KEY, PartitionId, Payload, Record, RecordType};

use crate::field::append_payload;

/// Format of all records so far; readers ask for it.
const RECORD_VERSION: u32 = 1;

/// Writes the records of one partition.
#[derive(Clone, Copy, Debug)]
pub struct RecordWriter<'a> {
    /// Whose records they are.
    pub partition: PartitionId,
    /// Version of the broker, as readers see it.
    pub version: &'a str,
}

impl RecordWriter<'_> {
    /// Appends a record as one JSON object.
    pub fn append(&self, record: &Record, out: &mut String) {
        let record_type = match record.record_type {
            RecordType::Event => "EVENT",
            RecordType::Command => "COMMAND",
            RecordType::Rejection => "COMMAND_REJECTION",
        };
        let (rejection_type, reason) = match &record.rejection {
            Some(rejection) => (rejection.kind.name(), rejection.reason.as_str()),
            None => ("NULL_VAL", ""),
        };
        let _ = write!(
            out,
            r#"{{"position":{},"sourceRecordPosition":{},"key":{},"timestamp":{},"partitionId":{}"#,
            record.position,
            OrNone(record.source_position),
            OrNone(record.key),
            record.timestamp_ms,
            self.partition
        );
        let _ = write!(
            out,
            r#","recordType":"{record_type}","valueType":"{}","intent":"{}","rejectionType":"{rejection_type}""#,
            record.payload.value_type().name(),
            record.payload.intent_name()
        );
        out.push_str(r#","rejectionReason":"#);
        append_json_text(reason, out);
        out.push_str(r#","brokerVersion":"#);
        append_json_text(self.version, out);
        let _ = write!(out, r#","recordVersion":{RECORD_VERSION},"authorizations":{{"#);
        if let Some(name) = record.caller.name() {
            out.push_str(r#""authorized_username":"#);
            append_json_text(name, out);
        }
        // No record says which batch operation it belongs to.
        let _ = write!(
            out,
            r#"}},"operationReference":{},"batchOperationReference":-1,"value":"#,
            OrNone(record.operation_reference)
        );
        append_value(record.key, &record.payload, out);
        out.push('}');
    }
}

/// Appends the value of the record with this key as a JSON object.
pub fn append_value(key: Key, payload: &Payload, out: &mut String) {
    append_payload(key, payload, out);
}

/// A key, position or reference; -1 when there is none.
pub(crate) struct OrNone(pub(crate) Key);

impl std::fmt::Display for OrNone {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.0 == NO_KEY { f.write_str("-1") } else { self.0.fmt(f) }
    }
}

#[cfg(test)]
mod protocol_tests;

#[cfg(test)]
mod tests {
    use skep_protocol::{
        Caller, CommandDistributionIntent, CommandDistributionRecord, JobIntent, JobRecord,
        Rejection, RejectionType, ResourceDeletionIntent, ResourceDeletionRecord,
    };

    use super::*;

    fn refused(payload: Payload) -> Record {
        Record {
            position: 7,
            source_position: 6,
            key: NO_KEY,
            timestamp_ms: 1_767_225_600_000,
            record_type: RecordType::Rejection,
            operation_reference: 3,
            caller: Caller::named("ada \"the\" admin"),
            rejection: Some(Rejection::new(RejectionType::NotFound, "no \"job\"\nthere")),
            payload,
        }
    }

    #[test]
    fn a_record_is_json_whatever_is_in_it() {
        let job = JobRecord {
            job_type: "a\"b\\c".to_owned(),
            variables: bytes::Bytes::from_static(b"\x81\xa1"),
            ..JobRecord::default()
        };
        let mut out = String::new();
        let writer = RecordWriter { partition: 1, version: "8.6.0" };
        writer.append(&refused(Payload::Job(JobIntent::Complete, job)), &mut out);
        let read: serde_json::Value = serde_json::from_str(&out).unwrap();
        assert_eq!(read["recordType"], "COMMAND_REJECTION");
        assert_eq!(read["rejectionReason"], "no \"job\"\nthere");
        assert_eq!(read["authorizations"]["authorized_username"], "ada \"the\" admin");
        assert_eq!(read["key"], -1);
        assert_eq!(read["value"]["type"], "a\"b\\c");
        assert_eq!(read["value"]["variables"], serde_json::Value::Null, "they are damaged");
    }

    #[test]
    fn a_distributed_command_is_shown_as_it_is() {
        let deletion = ResourceDeletionRecord { resource_key: 9, ..Default::default() };
        let deletion = Payload::ResourceDeletion(ResourceDeletionIntent::Delete, deletion);
        let mut command = Vec::new();
        deletion.encode_value(&mut command);
        let record = CommandDistributionRecord {
            partition_id: 2,
            value_type: deletion.value_type() as u32,
            intent: u32::from(deletion.intent_number()),
            command: command.into(),
            ..CommandDistributionRecord::default()
        };
        let mut out = String::new();
        let payload = Payload::CommandDistribution(CommandDistributionIntent::Started, record);
        append_value(NO_KEY, &payload, &mut out);
        assert_eq!(
            out,
            r#"{"partitionId":2,"queueId":null,"valueType":"RESOURCE_DELETION","intent":"DELETE","commandValue":{"resourceKey":9,"tenantId":"<default>"}}"#
        );
    }
}
