//! Commands on jobs, and the result that a task listener or an ad-hoc worker completes a job with.

use skep_protocol::{ActivateElement, Command, JobIntent, JobRecord, JobResultRecord, Payload};
use skep_rest_model::user_tasks::TaskAttributes;

use super::changed_task;
use crate::error::{GatewayError, Result};
use crate::service::{Call, Dispatched, Operation, validate};

impl Call {
    /// Completes, fails or updates a job, or throws an error from it. An invalid `record` is reported after authorization.
    pub(crate) fn change_job(
        self,
        key: i64,
        operation_reference: u64,
        intent: JobIntent,
        record: Result<JobRecord>,
    ) -> Dispatched {
        let operation = match intent {
            JobIntent::Complete => Operation::CompleteJob,
            JobIntent::Fail => Operation::FailJob,
            JobIntent::ThrowError => Operation::ThrowError,
            _ => Operation::UpdateJob,
        };
        self.dispatch(operation, |scope| {
            let record = record?;
            validate::text("an error code", &record.error_code)?;
            let (partition, key) = scope.gateway().locate(key)?;
            let mut command = Command::new(key, Payload::Job(intent, record));
            command.operation_reference = operation_reference;
            Ok((Some(partition), command))
        })
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct JobResult {
    /// `userTask` or `adHocSubProcess`; if empty, the other fields decide.
    pub(crate) kind: String,
    pub(crate) denied: bool,
    pub(crate) denied_reason: String,
    pub(crate) corrections: TaskAttributes,
    pub(crate) activate_elements: Vec<ActivateElement>,
    pub(crate) completion_condition_fulfilled: bool,
    pub(crate) cancel_remaining_instances: bool,
}

impl JobResult {
    /// The validated record; `None` for an empty result, which any job may have.
    pub(crate) fn record(self) -> Result<Option<Box<JobResultRecord>>> {
        let of_user_task = self.denied
            || !self.denied_reason.is_empty()
            || self.corrections != TaskAttributes::default();
        let of_ad_hoc = !self.activate_elements.is_empty()
            || self.completion_condition_fulfilled
            || self.cancel_remaining_instances;
        let is = |kind: &str| self.kind.eq_ignore_ascii_case(kind);
        if !(self.kind.is_empty() || is("userTask") || is("adHocSubProcess")) {
            return Err(validate::mismatch(
                "a job result of type userTask or adHocSubProcess",
                &self.kind,
            ));
        }
        if of_user_task && (of_ad_hoc || is("adHocSubProcess")) || of_ad_hoc && is("userTask") {
            return Err(GatewayError::invalid(
                "Expected a job result either with denied, deniedReason and corrections (type userTask) or with \
                 activateElements, isCompletionConditionFulfilled and isCancelRemainingInstances (type \
                 adHocSubProcess), but found parts of both",
            ));
        }
        if !of_user_task && !of_ad_hoc {
            return Ok(None);
        }
        for element in &self.activate_elements {
            validate::name("the id of an element to activate", &element.element_id)?;
        }
        let corrections = changed_task(self.corrections)?;
        Ok(Some(Box::new(JobResultRecord {
            denied: self.denied,
            denied_reason: self.denied_reason,
            corrected_attributes: corrections.changed_attributes,
            assignee: corrections.assignee,
            due_date: corrections.due_date,
            follow_up_date: corrections.follow_up_date,
            candidate_groups: corrections.candidate_groups,
            candidate_users: corrections.candidate_users,
            priority: corrections.priority,
            activate_elements: self.activate_elements,
            completion_condition_fulfilled: self.completion_condition_fulfilled,
            cancel_remaining_instances: self.cancel_remaining_instances,
        })))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_of_one_type() {
        let element = ActivateElement { element_id: "a".to_owned(), ..ActivateElement::default() };
        let denied = JobResult { denied: true, ..JobResult::default() };
        let chosen = JobResult { activate_elements: vec![element], ..JobResult::default() };
        let of_kind = |kind: &str, result: &JobResult| {
            let result = JobResult { kind: kind.to_owned(), ..result.clone() };
            result.record().map(|record| record.is_some()).map_err(|error| error.message)
        };
        assert_eq!(of_kind("", &JobResult::default()), Ok(false));
        assert_eq!(of_kind("userTask", &denied), Ok(true));
        assert_eq!(of_kind("", &chosen), Ok(true));
        assert_eq!(of_kind("ADHOCSUBPROCESS", &chosen), Ok(true));
        assert!(of_kind("adHocSubProcess", &denied).is_err());
        assert!(of_kind("userTask", &chosen).is_err());
        assert!(of_kind("", &JobResult { denied: true, ..chosen }).is_err());
        assert!(of_kind("task", &JobResult::default()).unwrap_err().contains("'task'"));
    }
}
