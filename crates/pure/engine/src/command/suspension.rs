//! PROCESS_INSTANCE SUSPEND and RESUME. A suspended instance activates no elements: its jobs are not activatable, and
//! its steps are held until it resumes. It can still be modified and cancelled.

use skep_protocol::{Command, Payload, ProcessInstanceIntent};

use super::rejection::{Verdict, invalid_state, running_instance};
use crate::context::{Context, Effect};
use crate::limits::SUSPENDED_ELEMENTS_MAX;

pub(super) fn change(
    context: &mut Context<'_>,
    command: &Command,
    intent: ProcessInstanceIntent,
) -> Verdict {
    let key = command.key;
    let suspends = intent == ProcessInstanceIntent::Suspend;
    let verb = if suspends { "suspend" } else { "resume" };
    let expected = format!("Expected to {verb} process instance '{key}'");
    let instance = running_instance(&context.state, command)?;
    if context.state.is_suspended(key) == suspends {
        let state = if suspends { "is already suspended" } else { "is not suspended" };
        return Err(invalid_state(format!("{expected}, but it {state}")));
    }
    let jobs = context.state.jobs_inside(key);
    let Some(jobs) = jobs else {
        return Err(invalid_state(format!(
            "{expected}, but it has more than {SUSPENDED_ELEMENTS_MAX} active elements: wait until some have ended"
        )));
    };
    let done =
        if suspends { ProcessInstanceIntent::Suspended } else { ProcessInstanceIntent::Resumed };
    context.accept(key, Payload::ProcessInstance(done, instance.record.into_owned()));
    if !suspends {
        context.resume_step_backlog(key);
        for job_type in jobs {
            context.effect(Effect::JobsAvailable { job_type });
        }
    }
    Ok(())
}
