//! Links the span of a request with its command: the result becomes attributes, and a new instance gets the trace context.

use opentelemetry::KeyValue;
use opentelemetry::trace::get_active_span;
use skep_protocol::{Key, PartitionId, Payload, TraceContext};

/// The context of this node's span, or without one that of the caller.
pub(super) fn trace_context() -> Option<Box<TraceContext>> {
    get_active_span(|span| {
        let span = span.span_context();
        span.is_valid().then(|| {
            let (trace_id, span_id, flags) = (span.trace_id(), span.span_id(), span.trace_flags());
            let traceparent = format!("00-{trace_id}-{span_id}-{flags:02x}");
            Box::new(TraceContext { traceparent, tracestate: span.trace_state().header() })
        })
    })
}

/// Does nothing unless the request is traced. Of several commands, the last one is recorded.
pub(in crate::service) fn record(partition: PartitionId, key: Key, payload: &Payload) {
    get_active_span(|span| {
        if !span.is_recording() {
            return;
        }
        span.set_attribute(KeyValue::new("skep.partition.id", i64::from(partition)));
        // Keys are strings, as in the REST API: JavaScript would round them.
        span.set_attribute(KeyValue::new("skep.record.key", key.to_string()));
        let instance = match payload {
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
