//! Intermediate throw events and end events.

use bytes::Bytes;
use skep_bpmn::model::{EventDefinition, SignalEvent, Value};
use skep_protocol::{
    ErrorType, EscalationIntent, EscalationRecord, Payload, ProcessInstanceIntent, SignalRecord,
};

use super::error::{Thrown, unhandled};
use crate::context::Context;
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};
use crate::value::document;

impl Context<'_> {
    pub(super) fn activate_throwing(
        &mut self,
        current: &Current,
        event: &EventDefinition,
    ) -> Outcome {
        match event {
            // Terminate events and link events take effect on completion.
            EventDefinition::None | EventDefinition::Terminate | EventDefinition::Link { .. } => {
                self.activated_and_completed(current.key, Bytes::new());
                Ok(())
            }
            EventDefinition::MessageJob(task) => {
                self.activate_with_job(current, self.job_properties(task, current)?)
            }
            EventDefinition::Signal(signal) => self.throw_signal(current, signal),
            EventDefinition::Escalation { code: Some(code) } => {
                self.throw_escalation(current, code)
            }
            EventDefinition::Compensation { .. } => {
                self.activate_compensating(current);
                Ok(())
            }
            EventDefinition::Error { code: Some(code) } => self.throw_error_of(current, code),
            EventDefinition::Error { code: None }
            | EventDefinition::Escalation { code: None }
            | EventDefinition::Message(_)
            | EventDefinition::Timer(_)
            | EventDefinition::Conditional(_) => {
                Err(Problem::internal("the event has nothing to throw"))
            }
        }
    }

    /// A code that is thrown.
    fn thrown_code(&self, current: &Current, code: &Value, what: &str) -> Outcome<String> {
        let code = self.feel().string(code, current.key)?;
        if code.is_empty() {
            let message = format!(
                "Expected the {what} code to be a non-empty string, but it is empty. Set the variable that it comes from."
            );
            return Err(Problem::new(ErrorType::ExtractValueError, message).at_scope(current.key));
        }
        Ok(code)
    }

    /// Throws an error; catching it terminates this element. If uncaught, the element stays ACTIVATING with an
    /// incident.
    fn throw_error_of(&mut self, current: &Current, code: &Value) -> Outcome {
        let code = self.thrown_code(current, code, "error")?;
        if let Err(known) = self.find_catch(current.key, Thrown::Error(&code))? {
            return Err(unhandled(&code, "", &known));
        }
        self.write(current, ProcessInstanceIntent::ElementActivated);
        self.throw_error(current.key, &code, "", Bytes::new())
    }

    /// Throws an escalation. The element continues, caught or not, unless the catch event is interrupting.
    fn throw_escalation(&mut self, current: &Current, code: &Value) -> Outcome {
        let code = self.thrown_code(current, code, "escalation")?;
        let catch = self.find_catch(current.key, Thrown::Escalation(&code))?.ok();
        self.write(current, ProcessInstanceIntent::ElementActivated);
        let record = EscalationRecord {
            process_instance_key: current.instance.record.process_instance_key,
            escalation_code: code,
            throw_element_id: current.element().id.to_string(),
            catch_element_id: catch.as_ref().map(|it| it.event_id.clone()).unwrap_or_default(),
            tenant_id: current.instance.record.tenant_id.clone(),
        };
        let intent = match catch {
            Some(_) => EscalationIntent::Escalated,
            None => EscalationIntent::NotEscalated,
        };
        self.new_event(Payload::Escalation(intent, record));
        if let Some(catch) = &catch {
            self.trigger_event(&catch.current, &catch.event_id, Bytes::new());
        }
        if catch.is_none_or(|catch| !catch.interrupting) {
            self.attempt(current.key, |context| context.complete(current.key, Bytes::new()));
        }
        Ok(())
    }

    /// Throws a signal with the variables that the event has of its own.
    fn throw_signal(&mut self, current: &Current, signal: &SignalEvent) -> Outcome {
        let signal_name = self.signal_name(signal, current.key)?;
        self.check_signal_starts(current, &signal_name)?;
        self.write(current, ProcessInstanceIntent::ElementActivated);
        let variables = document::build(&self.state.local_variables(current.key));
        let tenant_id = current.instance.record.tenant_id.clone();
        let hops = self.path.hops;
        self.path.hops = hops.saturating_add(1);
        self.broadcast_signal(&SignalRecord { signal_name, variables, tenant_id, hops: 0 });
        self.path.hops = hops;
        self.attempt(current.key, |context| context.complete(current.key, Bytes::new()));
        Ok(())
    }
}
