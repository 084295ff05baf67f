//! CONDITIONAL_EVALUATION EVALUATE: starts the processes whose conditional start event holds for given variables.

use std::ops::ControlFlow;

use skep_bpmn::model::EventDefinition;
use skep_protocol::{
    Command, ConditionalEvaluationIntent, ConditionalEvaluationRecord,
    ConditionalSubscriptionRecord, Key, NO_KEY, Payload, RejectionType, StartedInstance,
};

use super::decision_evaluation::{Document, read};
use crate::authorization::authorize_starts;
use crate::behavior::creation::NewInstance;
use crate::context::Context;
use crate::document;

pub(super) fn evaluate(
    context: &mut Context<'_>,
    command: &Command,
    value: &ConditionalEvaluationRecord,
) {
    let Some(variables) = document::entries(&value.variables) else {
        let reason = "Expected the variables to be one MessagePack map, but they are not";
        return context.reject(command, RejectionType::InvalidArgument, reason);
    };
    let wanted = value.process_definition_key;
    if wanted != NO_KEY && context.deployed_definition(&value.tenant_id, wanted).is_none() {
        let reason = format!(
            "Expected to evaluate conditional start events of process definition '{wanted}', but no such process \
             definition was found"
        );
        return context.reject(command, RejectionType::NotFound, reason);
    }
    let Some(given) = read(&value.variables) else {
        let reason = "Expected the variables to be a valid document, but they are corrupt";
        return context.reject(command, RejectionType::InvalidArgument, reason);
    };
    let mut starts = Vec::new();
    let candidates = match wanted {
        NO_KEY => who_waits(context),
        _ => context.state.start_event_rows(&context.state.conditional_subscriptions, wanted),
    };
    for (_, waiting) in candidates {
        let definition_key = waiting.process_definition_key;
        if waiting.tenant_id != value.tenant_id {
            continue;
        }
        let Some(definition) = context.definition(definition_key) else { continue };
        let Some((start, element)) = definition.process.find(&waiting.catch_event_id) else {
            continue;
        };
        let Some(EventDefinition::Conditional(event)) = element.kind.event() else { continue };
        let seen =
            Document { variables: &given, state: &context.state, tenant_id: &value.tenant_id };
        // One that knows nothing of these variables does not hold.
        if context.evaluate_boolean_over(&event.condition, &seen, NO_KEY) == Ok(true) {
            starts.push((definition, start));
        }
    }
    if let Err(denial) = authorize_starts(command, starts.iter().map(|(it, _)| &**it)) {
        return context.reject(command, denial.kind, denial.reason);
    }
    let mut started = Vec::new();
    for (definition, start) in starts {
        let key = context.next_key();
        let new = NewInstance {
            variables: variables.clone(),
            start: Some((start, bytes::Bytes::new())),
            ..NewInstance::default()
        };
        context.create_instance(key, &definition, new);
        started.push(StartedInstance {
            process_definition_key: definition.key,
            process_instance_key: key,
        });
    }
    let key = context.next_key();
    let done = ConditionalEvaluationRecord { started, ..value.clone() };
    let done = Payload::ConditionalEvaluation(ConditionalEvaluationIntent::Evaluated, done);
    context.event(key, done.clone());
    context.respond_accepted(key, done);
}

/// Start events: those that wait without a process instance.
fn who_waits(context: &Context<'_>) -> Vec<(Key, ConditionalSubscriptionRecord)> {
    let mut found = Vec::new();
    let to: (Key, Key) = (NO_KEY + 1, NO_KEY);
    context.state.conditional_subscriptions.scan(
        &(NO_KEY, NO_KEY),
        Some(&to),
        &mut |(_, key), record| {
            found.push((*key, record.clone()));
            ControlFlow::Continue(())
        },
    );
    found
}
