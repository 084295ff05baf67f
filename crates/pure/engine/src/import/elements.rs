//! Element instances with their lifecycle states and variables.

use skep_bpmn::model::ElementKind;
use skep_protocol::hierarchy::{ElementState, Process};
use skep_protocol::{
    AdHocSubProcessInstructionIntent, AdHocSubProcessInstructionRecord, ElementType, ImportedKind,
    Key, NO_KEY, Payload, ProcessEventIntent, ProcessEventRecord, ProcessInstanceIntent,
    ProcessInstanceRecord,
};

use super::place::Role;
use super::plan::Node;
use super::{Checked, Installer};
use crate::model::current::{AD_HOC_PATH, Current};

impl Installer<'_, '_> {
    pub(super) fn install_element(&mut self, node: &Node<'_>) -> Checked {
        let (given, id) = (node.given, &node.element().id);
        let (kind, key) = match &given.process {
            Some(process) => (ImportedKind::ProcessInstance, self.activate_process(node, process)),
            None => (ImportedKind::ElementInstance, self.activate_element(node)?),
        };
        self.keys.push(key);
        self.map_key(node, (kind, key), &given.key, given.started_ms)?;
        if given.started_ms == 0 {
            self.note_derived("start date", id);
        }
        self.context.set_local_all(key, node.variables(&given.variables)?);
        if node.place.role == Role::Iteration {
            self.add_iteration_variables(node);
        }
        if self.maps_inputs && node.place.is_element() && !node.is(ElementState::Activating) {
            let mapped = self.context.map_missing_inputs(node.element(), key);
            for name in mapped.map_err(|problem| node.underivable("an input", &problem))? {
                self.note_derived(&format!("input '{name}'"), id);
            }
        }
        if node.place.is_element()
            && let Err(problem) = self.context.find_secret_references(node.element(), key)
            && given.job.is_some()
        {
            self.warnings.insert(format!(
                "the input mappings of '{id}' fail with {}, so its job gets no secrets",
                problem.error_type.name()
            ));
        }
        if node.is(ElementState::Activating) {
            return Ok(());
        }
        let current = self.current(node)?;
        self.context.write(&current, ProcessInstanceIntent::ElementActivated);
        if node.place.role == Role::Body {
            self.install_progress(node)?;
        }
        if node.is_taken_over {
            self.take_over(node, &current);
        }
        if node.place.is_element() && matches!(node.element().kind, ElementKind::AdHocSubProcess(_))
        {
            self.install_ad_hoc(node, &current);
        }
        if node.is(ElementState::Completing) {
            self.context.write(&current, ProcessInstanceIntent::ElementCompleting);
        }
        Ok(())
    }

    fn activate_process(&mut self, node: &Node<'_>, process: &Process) -> Key {
        let (plan, definition) = (self.plan, &node.definition);
        if process.version == 0 {
            self.note_derived("version", &process.id);
        }
        let caller = node.parent.map(|at| plan.node(at));
        let key = self.context.next_key();
        let record = ProcessInstanceRecord {
            bpmn_process_id: definition.process.id.to_string(),
            version: definition.version,
            process_definition_key: definition.key,
            process_instance_key: key,
            element_id: definition.process.id.to_string(),
            element_type: ElementType::Process as i32,
            parent_process_instance_key: caller
                .map_or(NO_KEY, |it| self.key(plan.node(it.instance))),
            parent_element_instance_key: caller.map_or(NO_KEY, |it| self.key(it)),
            tenant_id: definition.tenant_id.clone(),
            business_id: process.business_id.clone(),
            tags: process.tags.clone(),
            call_depth: node.call_depth,
            root_process_instance_key: caller.map_or(NO_KEY, |_| self.key(plan.node(0))),
            ..ProcessInstanceRecord::default()
        };
        self.write_activating(key, record);
        key
    }

    fn activate_element(&mut self, node: &Node<'_>) -> Checked<Key> {
        let plan = self.plan;
        let scope = self.current(plan.node(node.parent.unwrap_or(node.instance)))?;
        if node.place.role != Role::Path {
            let around = (scope.key, &*scope.instance.record);
            // An iteration takes one of the tokens that its body has for each item.
            let tokens = u32::from(node.place.role == Role::Iteration);
            let (index, counter) = (node.place.index, node.loop_counter);
            return Ok(self.context.write_activating(
                &node.definition,
                index,
                around,
                tokens,
                counter,
            ));
        }
        let record = ProcessInstanceRecord {
            element_id: format!("{}{AD_HOC_PATH}", node.element().id),
            element_type: ElementType::AdHocSubProcessInnerInstance as i32,
            flow_scope_key: scope.key,
            loop_counter: 0,
            tokens_taken: 0,
            ..scope.instance.record.into_owned()
        };
        let key = self.context.next_key();
        self.write_activating(key, record);
        Ok(key)
    }

    fn write_activating(&mut self, key: Key, mut record: ProcessInstanceRecord) {
        record.path = self.context.path_of_new(&record);
        let intent = ProcessInstanceIntent::ElementActivating;
        self.context.event(key, Payload::ProcessInstance(intent, record));
    }

    /// Marks a scope as interrupted by an event sub-process, so that its other ones no longer start.
    fn take_over(&mut self, node: &Node<'_>, scope: &Current) {
        let process = &node.definition.process;
        let start = node.children.iter().find_map(|at| match &self.plan.node(*at).element().kind {
            ElementKind::EventSubProcess(it) if it.interrupting => Some(process.element(it.start)),
            _ => None,
        });
        let record = ProcessEventRecord {
            scope_key: scope.key,
            process_instance_key: scope.instance.record.process_instance_key,
            process_definition_key: node.definition.key,
            target_element_id: start.map(|it| it.id.to_string()).unwrap_or_default(),
            interrupts_scope: true,
            tenant_id: node.definition.tenant_id.clone(),
            ..ProcessEventRecord::default()
        };
        let key = self.context.next_key();
        for intent in [ProcessEventIntent::Triggering, ProcessEventIntent::Triggered] {
            self.context.event(key, Payload::ProcessEvent(intent, record.clone()));
        }
    }

    fn install_ad_hoc(&mut self, node: &Node<'_>, current: &Current) {
        if !node.given.is_fulfilled {
            // A client can activate its elements.
            self.can_proceed = true;
            return;
        }
        let record = AdHocSubProcessInstructionRecord {
            ad_hoc_sub_process_instance_key: current.key,
            completion_condition_fulfilled: true,
            tenant_id: node.definition.tenant_id.clone(),
            ..AdHocSubProcessInstructionRecord::default()
        };
        let intent = AdHocSubProcessInstructionIntent::Completed;
        self.context.event(current.key, Payload::AdHocSubProcessInstruction(intent, record));
    }
}
