//! Writes the lifecycle events of element instances.

use skep_bpmn::model::ElementIndex;
use skep_protocol::{ElementType, Key, Payload, ProcessInstanceIntent, ProcessInstanceRecord};

use crate::context::Context;
use crate::model::current::Current;
use crate::model::definitions::Definition;
use crate::model::types;
use crate::value::buffers::{rare_list, rare_text};

impl Context<'_> {
    /// Writes ELEMENT_ACTIVATING of a new element instance.
    pub(crate) fn write_activating(
        &mut self,
        definition: &Definition,
        index: ElementIndex,
        scope: (Key, &ProcessInstanceRecord),
        tokens_taken: u32,
        loop_counter: u32,
    ) -> Key {
        let element = definition.process.element(index);
        let (mut element_type, event_type) = types::of(element);
        if element.multi_instance.is_some() && loop_counter == 0 {
            element_type = ElementType::MultiInstanceBody;
        }
        let joins = element.kind.joins() && tokens_taken > 0;
        let (scope_key, scope) = scope;
        let mut record = ProcessInstanceRecord {
            bpmn_process_id: self.outcome.strings.copy(&scope.bpmn_process_id),
            version: scope.version,
            process_definition_key: scope.process_definition_key,
            process_instance_key: scope.process_instance_key,
            element_id: self.outcome.strings.copy(&element.id),
            flow_scope_key: scope_key,
            element_type: element_type as i32,
            event_type: event_type as i32,
            tenant_id: rare_text(&scope.tenant_id),
            tokens_taken,
            join_element_id: if joins { String::from(&*element.id) } else { String::new() },
            root_process_instance_key: scope.root_process_instance_key,
            loop_counter,
            ..ProcessInstanceRecord::default()
        };
        record.path = self.path_of_new(&record);
        let key = self.next_key();
        self.event_with(key, |_| {
            Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, record)
        });
        key
    }

    /// Writes a lifecycle event of an element instance.
    pub(crate) fn write(&mut self, current: &Current, intent: ProcessInstanceIntent) {
        self.write_warnings();
        let stored = &*current.instance.record;
        self.event_with(current.key, |strings| {
            let record = ProcessInstanceRecord {
                bpmn_process_id: strings.copy(&stored.bpmn_process_id),
                element_id: strings.copy(&stored.element_id),
                tenant_id: rare_text(&stored.tenant_id),
                business_id: rare_text(&stored.business_id),
                tags: rare_list(&stored.tags),
                path: stored.path.clone(),
                tokens_taken: 0,
                join_element_id: String::new(),
                ..*stored
            };
            Payload::ProcessInstance(intent, record)
        });
    }
}
