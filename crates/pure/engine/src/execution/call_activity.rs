//! Call activity: starts another process and waits for it.

use bytes::Bytes;
use skep_bpmn::model::{Binding, CallActivity, ElementKind};
use skep_protocol::limits::BUSINESS_ID_CHARS_MAX;
use skep_protocol::{ErrorType, Key, ProcessInstanceIntent};

use super::creation::NewInstance;
use super::multi_instance::visible_collection;
use crate::behavior::forms::{binding_text, remedy};
use crate::context::Context;
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};
use crate::model::start_events::none_start;
use crate::state::{DefinitionKind, State};

fn called_element_error(message: String) -> Problem {
    Problem::new(ErrorType::CalledElementError, message)
}

impl Context<'_> {
    pub(super) fn activate_call(&mut self, current: &Current, call: &CallActivity) -> Outcome {
        self.flush_outputs();
        let process_id = self.feel().string(&call.process_id, current.key)?;
        let binding = self.feel().binding(&call.binding, current.key)?;
        let definition_key = called_definition_key(&self.state, current, &process_id, &binding)?;
        let definition = self.definition(definition_key).ok_or_else(|| {
            Problem::internal(format!("the process definition {definition_key} cannot be read"))
        })?;
        if none_start(&definition).is_none() {
            return Err(called_element_error(format!(
                "Expected process with BPMN process id '{process_id}' to have a none start event, but it has none."
            )));
        }
        let call_depth = self
            .state
            .element_instances
            .get(&current.instance.record.process_instance_key)
            .map_or(0, |root| root.record.call_depth)
            + 1;
        let depth_max = self.limits.call_depth;
        if call_depth > depth_max {
            return Err(called_element_error(format!(
                "Expected a call depth of at most {depth_max} process instances, but this call would exceed it. \
                 Check the process for infinite recursion, or raise --max-call-depth."
            )));
        }
        let business_id = self.called_business_id(current, call)?;
        self.subscribe(current, &[])?;
        let variables = if call.propagate_all_parent_variables {
            self.state.all_variables(&self.state.scopes(current.key))
        } else {
            self.state.local_variables(current.key)
        };
        self.write(current, ProcessInstanceIntent::ElementActivated);
        let caller_key = current.instance.record.process_instance_key;
        let parent = Some((caller_key, current.key));
        let root = self.state.root_process_instance_key(caller_key);
        let key = self.next_key();
        let new = NewInstance {
            variables,
            parent,
            root,
            business_id,
            call_depth,
            ..NewInstance::default()
        };
        self.create_instance(key, &definition, new);
        Ok(())
    }

    /// The business id that the call activity sets, or else that of the caller.
    fn called_business_id(&self, current: &Current, call: &CallActivity) -> Outcome<String> {
        if call.business_id.is_none() {
            let caller = &current.instance.record.process_instance_key;
            let id = self.state.element_instances.read(caller, |it| it.record.business_id.clone());
            return Ok(id.unwrap_or_default());
        }
        let id = self.feel().optional_string(call.business_id.as_ref(), current.key)?;
        let length = id.chars().count();
        if length > BUSINESS_ID_CHARS_MAX {
            let message = format!(
                "Expected a business id of at most {BUSINESS_ID_CHARS_MAX} characters for the called process, but \
                 it has {length}. Change the variables that it comes from."
            );
            return Err(Problem::new(ErrorType::ExtractValueError, message));
        }
        Ok(if id.trim().is_empty() { String::new() } else { id })
    }
}

/// Removes from the result of a called process its copies of the output collections of enclosing ad-hoc and
/// multi-instance sub-processes. They would overwrite what has been collected since the call.
pub(super) fn drop_copied_collections(call: &Current, entries: &mut Vec<(String, Bytes)>) {
    let mut scope = call.element().scope;
    while let Some(around) = scope.map(|index| call.definition.process.element(index)) {
        if let ElementKind::AdHocSubProcess(ad_hoc) = &around.kind
            && let Some(output) = &ad_hoc.output
        {
            entries.retain(|(name, _)| **name != *output.collection);
        }
        if let Some(name) = around.multi_instance.as_deref().and_then(visible_collection) {
            entries.retain(|(other, _)| other != name);
        }
        scope = around.scope;
    }
}

fn called_definition_key(
    state: &State,
    current: &Current,
    process_id: &str,
    binding: &Binding,
) -> Outcome<Key> {
    let id = current.definition.name(process_id);
    let deployment = current.definition.deployment_key;
    let found = state.bound_version(DefinitionKind::Process, &id, binding, deployment);
    found.ok_or_else(|| {
            let which = binding_text(binding, "with");
called_element_error(format!(
                "Expected process with BPMN process id '{process_id}' to be deployed{which}, but not found. {}",
                remedy(binding)
            ))
        })
}
