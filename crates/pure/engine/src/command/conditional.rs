//! CONDITIONAL_EVALUATION EVALUATE: starts the processes whose conditional start event holds for given variables.

use skep_bpmn::model::EventDefinition;
use skep_protocol::{
    Command, ConditionalEvaluationIntent, ConditionalEvaluationRecord, NO_KEY, Payload,
    StartedInstance,
};

use super::authorization::authorize_starts;
use super::decision_evaluation::{Document, read};
use super::rejection::{Verdict, entries_of, invalid_argument, not_found};
use crate::context::Context;
use crate::execution::creation::NewInstance;
use crate::state::Rows;

pub(super) fn evaluate(
    context: &mut Context<'_>,
    command: &Command,
    value: &ConditionalEvaluationRecord,
) -> Verdict {
    let variables = entries_of(&value.variables)?;
    let wanted = value.process_definition_key;
    if wanted != NO_KEY && context.deployed_definition(&value.tenant_id, wanted).is_none() {
        return Err(not_found(format!(
            "Expected to evaluate conditional start events of process definition '{wanted}', but no such process \
             definition was found"
        )));
    }
    let Some(given) = read(&value.variables) else {
        let reason = "Expected the variables to be a valid document, but they are corrupt";
        return Err(invalid_argument(reason));
    };
    let mut starts = Vec::new();
    let candidates = match wanted {
        NO_KEY => context.state.conditional_subscriptions.under(NO_KEY).entries(),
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
        if context.feel().boolean_over(&event.condition, &seen, NO_KEY) == Ok(true) {
            starts.push((definition, start));
        }
    }
    authorize_starts(command, starts.iter().map(|(it, _)| &**it))?;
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
    context.accept(key, done);
    Ok(())
}
