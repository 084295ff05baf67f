//! Counts the events of jobs, usage and the names of variables.

use skep_protocol::{
    ElementType, JobBatchIntent, JobIntent, NO_KEY, Payload, ProcessInstanceIntent, UserTaskIntent,
    VariableIntent,
};

use crate::batch::counters::{Counters, UsageKind};

pub(super) fn fold(counters: &mut Counters, now: i64, payload: &Payload) {
    match payload {
        Payload::Job(intent, job) => {
            let (definition, job_type) = (job.process_definition_key, &job.job_type);
            let count = match intent {
                JobIntent::Created => &mut counters.job(definition, job_type, now, "").created,
                JobIntent::Completed => {
                    &mut counters.job(definition, job_type, now, &job.worker).completed
                }
                JobIntent::Failed | JobIntent::ErrorThrown => {
                    &mut counters.job(definition, job_type, now, &job.worker).failed
                }
                _ => return,
            };
            count.add(1, now);
        }
        Payload::JobBatch(JobBatchIntent::Activated, value) => {
            counters.activated(&value.job_type, now, &value.worker, &value.job_keys);
        }
        Payload::ProcessInstance(intent, value) => {
            let kind = match intent {
                ProcessInstanceIntent::ElementActivating => UsageKind::Instance,
                ProcessInstanceIntent::ElementCompleted
                | ProcessInstanceIntent::ElementTerminated => UsageKind::Ended,
                _ => return,
            };
            if value.element_type() == ElementType::Process
                && value.parent_process_instance_key == NO_KEY
            {
                counters.add_usage(value.process_definition_key, kind, now, "", 1);
            }
        }
        Payload::DecisionEvaluation(_, value) => {
            let count = value.evaluated_decisions.len();
            counters.add_usage(value.decision_key, UsageKind::Decision, now, "", count);
        }
        Payload::UserTask(UserTaskIntent::Created | UserTaskIntent::Assigned, task)
            if !task.assignee.is_empty() =>
        {
            let definition = task.process_definition_key;
            counters.add_usage(definition, UsageKind::Assignee, now, &task.assignee, 1);
        }
        Payload::Variable(VariableIntent::Created, value) => {
            counters.variable_names(value.process_definition_key).add(value.name.as_bytes());
        }
        _ => {}
    }
}
