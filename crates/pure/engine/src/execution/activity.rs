//! Tasks that wait for a worker or a message, and embedded sub-processes.

use bytes::Bytes;
use skep_bpmn::model::ElementIndex;
use skep_protocol::ProcessInstanceIntent;

use crate::behavior::job::JobProperties;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};

impl Context<'_> {
    /// A task with a job. JOB CREATED comes before ELEMENT_ACTIVATED.
    pub(super) fn activate_with_job(
        &mut self,
        current: &Current,
        properties: JobProperties,
    ) -> Outcome {
        self.subscribe(current, &[])?;
        self.create_job(current.key, &current.instance, properties);
        self.write(current, ProcessInstanceIntent::ElementActivated);
        Ok(())
    }

    /// A catch event, receive task or event-based gateway: opens its subscriptions and waits.
    pub(super) fn activate_waiting(
        &mut self,
        current: &Current,
        events: &[ElementIndex],
    ) -> Outcome {
        self.subscribe(current, events)?;
        self.write(current, ProcessInstanceIntent::ElementActivated);
        Ok(())
    }

    /// A process or sub-process: its start event follows.
    pub(super) fn activate_scope(
        &mut self,
        current: &Current,
        start: Option<ElementIndex>,
    ) -> Outcome {
        let process = &current.definition.process;
        let first = || match self.state.kept_start(current.key) {
            Some((_, kept)) => process.find(&kept.target_element_id).map(|(_, it)| it),
            None => start.map(|index| process.element(index)),
        };
        let is_late = |id: &str| {
            current.has_handler(id) && first().is_some_and(|it| self.subscribes_after(it))
        };
        let waits = self.evaluate_waits_except(current, &[], &is_late)?;
        self.open_waits(current, waits);
        self.write(current, ProcessInstanceIntent::ElementActivated);
        if self.begin_kept(current) {
            return Ok(());
        }
        let start = start.ok_or_else(|| Problem::internal("a scope has no start event"))?;
        self.enter_triggered(&current.definition, start, current.key, Bytes::new());
        Ok(())
    }
}
