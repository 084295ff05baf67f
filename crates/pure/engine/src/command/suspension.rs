//! PROCESS_INSTANCE SUSPEND and RESUME. Nothing begins in a suspended instance: its jobs are not handed out, and what
//! happens to it waits until it goes on. It can be changed and cancelled meanwhile.

use skep_protocol::{
    Command, Key, NO_KEY, Payload, ProcessInstanceBatchIntent, ProcessInstanceBatchRecord,
    ProcessInstanceIntent, RejectionType, TimerRecord,
};

use crate::context::Context;
use crate::limits::SUSPENDED_ELEMENTS_MAX;
use crate::outcome::Effect;
use crate::step::{Queued, Step};

pub(super) fn change(context: &mut Context<'_>, command: &Command, intent: ProcessInstanceIntent) {
    let key = command.key;
    let suspends = intent == ProcessInstanceIntent::Suspend;
    let verb = if suspends { "suspend" } else { "resume" };
    let expected = format!("Expected to {verb} process instance '{key}'");
    let Some(instance) = context.process_instance(key) else {
        let cause = context.termination_status(key);
        let cause = cause.as_deref().unwrap_or("no such process instance was found");
        let reason = format!("{expected}, but {cause}");
        return context.reject(command, RejectionType::NotFound, reason);
    };
    if context.state.is_suspended(key) == suspends {
        let state = if suspends { "is already suspended" } else { "is not suspended" };
        return context.reject(
            command,
            RejectionType::InvalidState,
            format!("{expected}, but it {state}"),
        );
    }
    let jobs = context.jobs_inside(key);
    let Some(jobs) = jobs else {
        let reason = format!(
            "{expected}, but it has more than {SUSPENDED_ELEMENTS_MAX} active elements: wait until some have ended"
        );
        return context.reject(command, RejectionType::InvalidState, reason);
    };
    let done =
        if suspends { ProcessInstanceIntent::Suspended } else { ProcessInstanceIntent::Resumed };
    let payload = Payload::ProcessInstance(done, instance.record.into_owned());
    context.event(key, payload.clone());
    context.respond_accepted(key, payload);
    if !suspends {
        context.resume_step_backlog(key);
        for job_type in jobs {
            context.effect(Effect::JobsAvailable { job_type });
        }
    }
}

impl Context<'_> {
    /// The types of the jobs in an instance; none when it has too many elements.
    pub(super) fn jobs_inside(&self, key: Key) -> Option<std::collections::BTreeSet<String>> {
        let elements = self.state.elements_inside(key, SUSPENDED_ELEMENTS_MAX);
        let type_of = |element: &Key| {
            let job = self.state.element_instances.read(element, |instance| instance.job_key)?;
            self.state.jobs.read(&job, |job| job.record.job_type.clone())
        };
        (elements.len() <= SUSPENDED_ELEMENTS_MAX)
            .then(|| elements.iter().filter_map(type_of).collect())
    }

    /// Whether a step has to wait because its process instance is suspended. What ends something never waits.
    pub(crate) fn has_to_wait(&self, step: &Step) -> bool {
        let ends = matches!(
            step,
            Step::Terminate { .. }
                | Step::TerminateChildren { .. }
                | Step::FinishTermination { .. }
        );
        !ends && self.is_suspended_around(step.key())
    }

    pub(crate) fn is_suspended_around(&self, element_instance_key: Key) -> bool {
        !self.state.suspended_instances.is_unused()
            && self
                .state
                .element_instances
                .read(&element_instance_key, |instance| instance.record.process_instance_key)
                .is_some_and(|key| self.state.is_suspended(key))
    }

    /// Whether an earlier firing of a timer waits for its process instance to be resumed.
    pub(super) fn holds_firing_of(&self, timer: &TimerRecord) -> bool {
        let instance = timer.process_instance_key;
        self.state.is_suspended(instance)
            && self.state.holds_trigger(
                instance,
                timer.element_instance_key,
                &timer.target_element_id,
            )
    }

    /// Keeps a step until its process instance goes on.
    pub(crate) fn hold(&mut self, step: Step) {
        self.close_overtaken_messages(&step);
        let process_instance_key = self
            .state
            .element_instances
            .read(&step.key(), |instance| instance.record.process_instance_key)
            .unwrap_or_default();
        let lane = self.state.lane_of(process_instance_key).unwrap_or_default();
        let steps = Queued::encode_all([Queued { step, path: self.path }], lane.name(), NO_KEY);
        let record = ProcessInstanceBatchRecord {
            process_instance_key,
            steps,
            is_held: true,
            tenant_id: lane.tenant_id().to_owned(),
        };
        let key = self.next_key();
        let intent = ProcessInstanceBatchIntent::Enqueued;
        self.event(key, Payload::ProcessInstanceBatch(intent, record));
        self.start_step_backlog(process_instance_key, &lane);
    }
}
