//! What is counted, see `tally`.

use skep_protocol::{
    ElementType, JobBatchIntent, JobIntent, JobRecord, NO_KEY, Payload, ProcessInstanceIntent,
    UserTaskIntent, VariableIntent,
};

use crate::tally::{Tally, Used};

pub(super) fn fold(tally: &mut Tally, now: i64, payload: &Payload) {
    if let Payload::Job(intent, value) = payload {
        fold_job(tally, now, *intent, value);
    }
    if let Payload::JobBatch(JobBatchIntent::Activated, value) = payload {
        tally.activated(&value.job_type, now, &value.worker, &value.job_keys);
    }
    if let Payload::ProcessInstance(intent, value) = payload
        && let Some(used) = of_instance(*intent)
        && value.element_type() == ElementType::Process
        && value.parent_process_instance_key == NO_KEY
    {
        tally.used(value.process_definition_key, used, now, "", 1);
    }
    if let Payload::DecisionEvaluation(_, value) = payload {
        tally.used(value.decision_key, Used::Decision, now, "", value.evaluated_decisions.len());
    }
    if let Payload::UserTask(UserTaskIntent::Created | UserTaskIntent::Assigned, value) = payload
        && !value.assignee.is_empty()
    {
        tally.used(value.process_definition_key, Used::Assignee, now, &value.assignee, 1);
    }
    if let Payload::Variable(VariableIntent::Created, value) = payload {
        tally.variable_names(value.process_definition_key).add(value.name.as_bytes());
    }
}

/// Begin or end.
fn of_instance(intent: ProcessInstanceIntent) -> Option<Used> {
    use ProcessInstanceIntent::{ElementActivating, ElementCompleted, ElementTerminated};
    if intent == ElementActivating {
        return Some(Used::Instance);
    }
    matches!(intent, ElementCompleted | ElementTerminated).then_some(Used::Ended)
}

fn fold_job(tally: &mut Tally, now: i64, intent: JobIntent, value: &JobRecord) {
    let (definition, job_type, worker) =
        (value.process_definition_key, &value.job_type, &value.worker);
    if intent == JobIntent::Created {
        tally.job(definition, job_type, now, "").created.add(1, now);
    }
    if intent == JobIntent::Completed {
        tally.job(definition, job_type, now, worker).completed.add(1, now);
    }
    if matches!(intent, JobIntent::Failed | JobIntent::ErrorThrown) {
        tally.job(definition, job_type, now, worker).failed.add(1, now);
    }
}
