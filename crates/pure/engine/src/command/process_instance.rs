//! PROCESS_INSTANCE CANCEL.

use skep_protocol::{Command, NO_KEY, Payload, ProcessInstanceIntent, RejectionType};

use crate::context::Context;
use crate::step::Step;

pub(super) fn cancel(context: &mut Context<'_>, command: &Command) {
    let key = command.key;
    let Some(instance) = context.process_instance(key) else {
        let terminating = context
            .state
            .element_instances
            .get(&key)
            .filter(|it| it.record.flow_scope_key == NO_KEY);
        if let Some(instance) = terminating
            && context.end_stuck_user_tasks(key)
        {
            let payload = Payload::ProcessInstance(
                ProcessInstanceIntent::Cancel,
                instance.record.into_owned(),
            );
            return context.respond_accepted(key, payload);
        }
        let cause = context.termination_status(key);
        let kind =
            if cause.is_some() { RejectionType::InvalidState } else { RejectionType::NotFound };
        let cause =
            cause.as_deref().unwrap_or("no such process was found. It may have ended already.");
        let reason = format!("Expected to cancel a process instance with key '{key}', but {cause}");
        return context.reject(command, kind, reason);
    };
    if instance.record.parent_process_instance_key != NO_KEY {
        let root = context.state.root_process_instance_key(key);
        let reason = format!(
            "Expected to cancel a process instance with key '{key}', but it is created by a parent process instance. \
             Cancel the root process instance '{root}' instead."
        );
        return context.reject(command, RejectionType::InvalidState, reason);
    }
    context.step(Step::Terminate { key });
    context.respond_accepted(
        key,
        Payload::ProcessInstance(ProcessInstanceIntent::Cancel, instance.record.into_owned()),
    );
}
