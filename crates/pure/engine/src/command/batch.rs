//! PROCESS_INSTANCE_BATCH CONTINUE: resumes steps that did not fit an earlier slice.

use skep_protocol::{Command, ElementType, Key, NO_KEY, Payload, ProcessInstanceBatchIntent};

use super::rejection::{Verdict, not_found};
use crate::context::Context;
use crate::model::problem::Problem;
use crate::state::step::{Queued, Step};

pub(super) fn resume(context: &mut Context<'_>, command: &Command) -> Verdict {
    let Some(mut record) = context.state.batches.get(&command.key) else {
        return Err(not_found(format!(
            "Expected to continue batch '{}', but it is already completed",
            command.key
        )));
    };
    context.queue_steps(command.key, std::mem::take(&mut record.steps));
    context.event(
        command.key,
        Payload::ProcessInstanceBatch(ProcessInstanceBatchIntent::Continued, record),
    );
    Ok(())
}

/// The element instance that gets the incident of a failed batch: a multi-instance body that cannot complete, so that moving
/// its token ends the incident, or else the process instance.
pub(crate) fn incident_holder(context: &Context<'_>, key: Key) -> Key {
    let Some(batch) = context.state.batches.get(&key) else { return NO_KEY };
    let type_of = |key| context.state.type_of(key);
    match batch.steps.first().cloned().and_then(Step::decode) {
        Some(Step::Complete { key, .. })
            if type_of(key) == Some(ElementType::MultiInstanceBody) =>
        {
            key
        }
        _ => batch.process_instance_key,
    }
}

/// The id of the element that the first step of a batch is about.
pub(crate) fn first_element(context: &Context<'_>, key: Key) -> Option<String> {
    let first = context.state.batches.read(&key, |it| it.steps.first().cloned())??;
    match Step::decode(first)? {
        Step::Enter { element_id, .. } | Step::Trigger { element_id, .. } => Some(element_id),
        step => {
            context.state.element_instances.read(&step.key(), |it| it.record.element_id.clone())
        }
    }
}

/// The first step of a batch has failed. The steps of its process instance wait behind the incident; the others continue.
pub(crate) fn park_failed_step(context: &mut Context<'_>, key: Key, problem: Problem) {
    let Some(mut record) = context.state.batches.get(&key) else { return };
    let mut steps = std::mem::take(&mut record.steps).into_iter().map(Queued::decode);
    let (failed, holder) = (record.process_instance_key, incident_holder(context, key));
    context
        .event(key, Payload::ProcessInstanceBatch(ProcessInstanceBatchIntent::Continued, record));
    let first = steps.next().flatten();
    if let Some(Queued { step: Step::DrainBacklog { id }, .. }) = &first {
        context.park_backlog(id, problem);
    }
    let instances = &context.state.element_instances;
    let instance_of =
        |queued: &Queued| instances.read(&queued.step.key(), |it| it.record.process_instance_key);
    let (own, others): (Vec<_>, Vec<_>) =
        steps.flatten().partition(|it| instance_of(it) == Some(failed));
    if context.state.incidents_by_element.contains(&holder) {
        context.parked.entry(holder).or_default().extend(first.into_iter().chain(own));
    }
    context.steps.extend(others);
    context.spill();
    context.spill_parked();
}
