//! Creates process instances: for a command, a message, a timer, a signal or a call activity.

use std::sync::Arc;

use bytes::Bytes;
use skep_bpmn::model::ElementIndex;
use skep_protocol::{
    ElementType, EventType, Key, NO_KEY, Payload, ProcessInstanceIntent, ProcessInstanceRecord,
};

use crate::context::Context;
use crate::model::definitions::Definition;
use crate::model::start_events::none_start;

/// The parameters of a new process instance.
#[derive(Default)]
pub(crate) struct NewInstance {
    /// Root variables.
    pub(crate) variables: Vec<(String, Bytes)>,
    /// Start event, and the variables of its trigger.
    pub(crate) start: Option<(ElementIndex, Bytes)>,
    /// Elements that it begins at in place of a start event.
    pub(crate) begins_at: Vec<ElementIndex>,
    /// Call activity that calls it, with its process instance.
    pub(crate) parent: Option<(Key, Key)>,
    /// Process instance at the top of the calls.
    pub(crate) root: Key,
    pub(crate) business_id: String,
    pub(crate) tags: Vec<String>,
    pub(crate) call_depth: u32,
}

impl Context<'_> {
    /// Starts an instance under the given new key.
    pub(crate) fn create_instance(
        &mut self,
        key: Key,
        definition: &Arc<Definition>,
        new: NewInstance,
    ) {
        let process = &definition.process;
        let (parent_process_instance_key, parent_element_instance_key) =
            new.parent.unwrap_or((NO_KEY, NO_KEY));
        let record = ProcessInstanceRecord {
            bpmn_process_id: String::from(&*process.id),
            version: definition.version,
            process_definition_key: definition.key,
            process_instance_key: key,
            element_id: String::from(&*process.id),
            flow_scope_key: NO_KEY,
            element_type: ElementType::Process as i32,
            event_type: EventType::Unspecified as i32,
            parent_process_instance_key,
            parent_element_instance_key,
            tenant_id: definition.tenant_id.clone(),
            business_id: new.business_id,
            tags: new.tags,
            call_depth: new.call_depth,
            root_process_instance_key: new.root,
            ..ProcessInstanceRecord::default()
        };
        let begun = ProcessInstanceRecord { path: self.path_of_new(&record), ..record.clone() };
        self.event(key, Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, begun));
        if !record.business_id.is_empty() && new.parent.is_none() && !self.are_business_ids_unique()
        {
            self.share_business_id(&record);
        }
        self.set_local_all(key, new.variables);
        let root = process.root();
        let waits = root.kind.scope().is_some_and(|scope| !scope.event_sub_processes.is_empty());
        for target in &new.begins_at {
            self.keep_beginning(key, definition, *target, &[]);
        }
        if waits || !root.listeners.is_empty() || !new.begins_at.is_empty() {
            // It may take a while until it begins.
            if let Some((start, variables)) = new.start {
                self.keep_start(key, definition, start, variables);
            }
            return self.attempt(key, |context| context.activate(key, false));
        }
        self.event(key, Payload::ProcessInstance(ProcessInstanceIntent::ElementActivated, record));
        let (start, variables) = match new.start {
            Some((start, variables)) => (Some(start), variables),
            None => (none_start(definition), Bytes::new()),
        };
        if let Some(start) = start {
            self.enter_triggered(definition, start, key, variables);
        }
    }

    /// Starts an instance at a timer or signal start event, and returns its key.
    pub(crate) fn start_at(
        &mut self,
        tenant_id: &str,
        definition_key: Key,
        event_id: &str,
        variables: Bytes,
    ) -> Option<Key> {
        // Earlier releases deleted tenants with start timers. The cycle goes on, in case the tenant is created again.
        if self.state.is_tenant_deleted(tenant_id) {
            return None;
        }
        let definition = self.definition(definition_key)?;
        let (start, _) = definition.process.find(event_id)?;
        let key = self.next_key();
        let new = NewInstance { start: Some((start, variables)), ..NewInstance::default() };
        self.create_instance(key, &definition, new);
        Some(key)
    }
}
