//! Adds the result of a command to the span of its request, which links a trace to the log and to exported records.

use opentelemetry::KeyValue;
use opentelemetry::trace::get_active_span;
use skep_protocol::Payload;

use super::Accepted;

/// Does nothing unless the request is traced. Of several commands, the last one is recorded.
pub(super) fn record(accepted: &Accepted) {
    get_active_span(|span| {
        if !span.is_recording() {
            return;
        }
        span.set_attribute(KeyValue::new("skep.partition.id", i64::from(accepted.partition)));
        // Keys are strings, as in the REST API: JavaScript would round them.
        span.set_attribute(KeyValue::new("skep.record.key", accepted.key.to_string()));
        let instance = match &accepted.payload {
            Payload::ProcessInstanceCreation(_, value) => value.process_instance_key,
            Payload::ProcessInstanceResult(_, value) => value.process_instance_key,
            Payload::ProcessInstance(_, value) => value.process_instance_key,
            Payload::Job(_, value) => value.process_instance_key,
            Payload::UserTask(_, value) => value.process_instance_key,
            Payload::Incident(_, value) => value.process_instance_key,
            _ => return,
        };
        if instance != skep_protocol::NO_KEY {
            span.set_attribute(KeyValue::new("skep.process_instance.key", instance.to_string()));
        }
    });
}
