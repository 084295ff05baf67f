//! Execution listeners: sequential jobs that run before an element starts and before it ends.

use skep_bpmn::model::{Listener, Listening};
use skep_protocol::{JobKind, ListenerEvent, NO_KEY};

use crate::behavior::job::headers;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::problem::Outcome;
use crate::model::types::{event_of, work_headers};
use crate::state::Lifecycle;
use crate::state::step::Step;

impl Context<'_> {
    /// Creates the job of a listener; `false` when there is none with this number.
    pub(super) fn listen(
        &mut self,
        current: &Current,
        event: Listening,
        number: u32,
    ) -> Outcome<bool> {
        let element = current.element();
        let mut listeners = element.listeners.iter().filter(|listener| listener.event == event);
        let Some(listener) = listeners.nth(number as usize) else { return Ok(false) };
        let mut properties = self.job_properties(&listener.job, current)?;
        properties.kind = JobKind::ExecutionListener;
        properties.listener = (event_of(event), number);
        properties.add_missing_headers(headers(work_headers(&element.kind)));
        self.create_job(current.key, &current.instance, properties);
        Ok(true)
    }

    /// Goes on with an activation whose first listeners are done.
    pub(super) fn begin_behind_listeners(&mut self, current: &Current, next: u32) -> Outcome {
        if self.listen(current, Listening::Start, next)? {
            return Ok(());
        }
        self.begin_element(current, current.element())
    }

    /// Goes on with a completion whose first listeners are done. Nothing interrupts an element while they work: what it did
    /// is done.
    pub(super) fn end_behind_listeners(&mut self, current: &Current, next: u32) -> Outcome {
        let listens = |listener: &Listener| listener.event == Listening::End;
        if next == 0 && current.element().listeners.iter().any(listens) {
            self.close_waits(current.key);
        }
        // Output mappings and earlier listeners are not repeated after an incident.
        let retry = || Step::Listened { key: current.key, event: ListenerEvent::End as i32, next };
        self.listen(current, Listening::End, next)
            .and_then(|waits| if waits { Ok(()) } else { self.end_element(current) })
            .map_err(|problem| problem.retry_with(retry()))
    }

    /// Goes on with the termination of a process instance whose first cancel listeners are done.
    pub(super) fn terminate_behind_listeners(&mut self, current: &Current, next: u32) -> Outcome {
        let key = current.key;
        let listens = |listener: &Listener| listener.event == Listening::Cancel;
        if current.element().listeners.iter().any(listens) {
            // Each child that ends may ask for the end of the process.
            if current.instance.job_key != NO_KEY || self.state.incidents_by_element.contains(&key)
            {
                return Ok(());
            }
            let retry = Step::Listened { key, event: ListenerEvent::Cancel as i32, next };
            if self.listen(current, Listening::Cancel, next).map_err(|it| it.retry_with(retry))? {
                return Ok(());
            }
        }
        self.end_terminated_process(current);
        Ok(())
    }

    /// The job of a listener is done.
    pub(super) fn listened(&mut self, key: u64, event: i32, next: u32) -> Outcome {
        let Ok(current) = self.current(key) else { return Ok(()) };
        if event == ListenerEvent::Cancel as i32 {
            return self.terminate_behind_listeners(&current, next);
        }
        let of_element = [ListenerEvent::BeforeAll, ListenerEvent::Start, ListenerEvent::End];
        if !of_element.iter().any(|one| *one as i32 == event) {
            return self.continue_user_task(current.instance.user_task_key, next);
        }
        let outcome = if current.instance.is(Lifecycle::Completing) {
            self.end_behind_listeners(&current, next)
        } else if !current.instance.is(Lifecycle::Activating) {
            Ok(())
        } else if event == ListenerEvent::BeforeAll as i32 {
            self.begin_body(&current, next)
        } else {
            self.begin_behind_listeners(&current, next)
        };
        outcome.map_err(|problem| problem.retry_with(Step::Listened { key, event, next }))
    }
}
