//! PROCESS_INSTANCE CANCEL.

use skep_protocol::{Command, NO_KEY, Payload, ProcessInstanceIntent};

use super::rejection::{Verdict, invalid_state, missing_target};
use crate::context::Context;
use crate::state::step::Step;

pub(super) fn cancel(context: &mut Context<'_>, command: &Command) -> Verdict {
    let key = command.key;
    let Some(instance) = context.state.process_instance(key) else {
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
            context.respond_accepted(key, payload);
            return Ok(());
        }
        let status =
            context.state.termination_status(key).ok_or_else(|| missing_target(command))?;
        return Err(invalid_state(format!(
            "Expected to cancel a process instance with key '{key}', but {status}"
        )));
    };
    if instance.record.parent_process_instance_key != NO_KEY {
        let root = context.state.root_process_instance_key(key);
        return Err(invalid_state(format!(
            "Expected to cancel a process instance with key '{key}', but it is created by a parent process instance. \
             Cancel the root process instance '{root}' instead."
        )));
    }
    context.step(Step::Terminate { key });
    context.respond_accepted(
        key,
        Payload::ProcessInstance(ProcessInstanceIntent::Cancel, instance.record.into_owned()),
    );
    Ok(())
}
