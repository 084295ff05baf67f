//! Changes to what runs, at random moments: modifications, migrations, operations on many at once, and what clients choose
//! in ad-hoc sub-processes. Many are refused; what is not must leave a state that holds every check.

use std::collections::BTreeSet;

use skep_engine::Response;
use skep_protocol::*;

use super::path::Path;

/// An element instance, as far as a change names it.
type Found = (Key, ProcessInstanceRecord);

impl Path<'_> {
    pub(crate) fn change(&mut self) {
        match self.chance.below(10) {
            0..4 => {
                let Some((key, root)) = self.process_instance() else { return };
                let record = self.modification(key, &root.bpmn_process_id);
                let intent = ProcessInstanceModificationIntent::Modify;
                self.request_about(key, Payload::ProcessInstanceModification(intent, record));
            }
            4..7 => {
                let Some((key, root)) = self.process_instance() else { return };
                let Some(record) = self.migration(key, &root.bpmn_process_id) else { return };
                let intent = ProcessInstanceMigrationIntent::Migrate;
                self.request_about(key, Payload::ProcessInstanceMigration(intent, record));
            }
            7 => self.operate_on_many(),
            8 => self.choose_inside(),
            _ => {
                let variables = self.variables(false);
                let record = ConditionalEvaluationRecord {
                    variables,
                    ..ConditionalEvaluationRecord::default()
                };
                let payload =
                    Payload::ConditionalEvaluation(ConditionalEvaluationIntent::Evaluate, record);
                let partition = self.partition();
                self.request(partition, NO_KEY, payload);
            }
        }
    }

    fn found(&mut self, wanted: impl Fn(Key, &ProcessInstanceRecord) -> bool) -> Option<Found> {
        let nodes = self.network.nodes.iter();
        let all = nodes.flat_map(|node| &node.history.elements);
        let wanted = all.filter(|(key, element)| wanted(**key, &element.record));
        let found: Vec<_> = wanted.map(|(key, element)| (*key, element.record.clone())).collect();
        self.chance.pick_any(found.into_iter())
    }

    fn process_instance(&mut self) -> Option<Found> {
        self.found(|key, record| record.process_instance_key == key)
    }

    /// Ids of the elements of a process in any of its versions, and of things that are none.
    pub(crate) fn an_id(&mut self, process_id: &str) -> String {
        let versions = self.model.processes.iter().filter(|(id, _)| id == process_id);
        let files = versions.flat_map(|(_, files)| files);
        let ids = files.flat_map(|file| file.split(" id=\"").skip(1));
        let ids: Vec<&str> = ids.filter_map(|rest| Some(rest.split_once('"')?.0)).collect();
        self.chance.pick_any(ids.into_iter()).unwrap_or_default().to_owned()
    }

    fn modification(&mut self, root: Key, process_id: &str) -> ProcessInstanceModificationRecord {
        let mut record = ProcessInstanceModificationRecord {
            process_instance_key: root,
            dry_run: self.chance.percent(10),
            ..ProcessInstanceModificationRecord::default()
        };
        for _ in 0..self.chance.below(3) {
            let target = self.beginning(root, process_id);
            record.activate_instructions.push(target);
        }
        if self.chance.percent(40) {
            let source = self.ending(root);
            record.terminate_instructions.push(source);
        }
        if self.chance.percent(40) {
            let (source, target) = (self.ending(root), self.beginning(root, process_id));
            let infers_ancestor = self.chance.percent(50);
            let (source, target) = (Some(source), Some(target));
            record.move_instructions.push(MoveInstruction { source, target, infers_ancestor });
        }
        record
    }

    fn beginning(&mut self, root: Key, process_id: &str) -> ActivateInstruction {
        let ancestor = self.chance.percent(15);
        let ancestor =
            ancestor.then(|| self.found(|_, record| record.process_instance_key == root)).flatten();
        let mut variable_instructions = Vec::new();
        if self.chance.percent(30) {
            let variables = self.variables(true);
            variable_instructions
                .push(VariableInstruction { element_id: String::new(), variables });
        }
        ActivateInstruction {
            element_id: self.an_id(process_id),
            ancestor_scope_key: ancestor.map_or(NO_KEY, |(key, _)| key),
            variable_instructions,
        }
    }

    fn ending(&mut self, root: Key) -> TerminateInstruction {
        let inside = |key, record: &ProcessInstanceRecord| {
            record.process_instance_key == root && key != root
        };
        let Some((element_instance_key, record)) = self.found(inside) else {
            return TerminateInstruction::default();
        };
        if self.chance.percent(60) {
            TerminateInstruction { element_instance_key, element_id: String::new() }
        } else {
            TerminateInstruction { element_instance_key: NO_KEY, element_id: record.element_id }
        }
    }

    /// To another version, mostly of the same process; what is active keeps its ids, or is forgotten.
    fn migration(&mut self, root: Key, process_id: &str) -> Option<ProcessInstanceMigrationRecord> {
        let definitions = &self.network.nodes[0].history.definitions;
        let any = self.chance.percent(10);
        let fits = definitions.iter().filter(|(_, id)| any || *id == process_id);
        let fits: Vec<Key> = fits.map(|(key, _)| *key).collect();
        let target_process_definition_key = self.chance.pick_any(fits.into_iter())?;
        let nodes = self.network.nodes.iter();
        let all = nodes.flat_map(|node| node.history.elements.iter());
        let active = all
            .filter(|(key, element)| element.record.process_instance_key == root && **key != root);
        let active = active.map(|(_, element)| {
            let id = &element.record.element_id;
            id.split_once('#').map_or(&**id, |(id, _)| id).to_owned()
        });
        let mut mapped: BTreeSet<String> = active.collect();
        if self.chance.percent(80) {
            mapped.extend(self.kept_elsewhere(process_id));
        }
        let mut mapping_instructions = Vec::new();
        for id in mapped {
            if self.chance.percent(97) {
                let (source_element_id, target_element_id) = (id.clone(), id);
                let mapping = MappingInstruction { source_element_id, target_element_id };
                mapping_instructions.push(mapping);
            }
        }
        Some(ProcessInstanceMigrationRecord {
            process_instance_key: root,
            target_process_definition_key,
            mapping_instructions,
            dry_run: self.chance.percent(10),
            ..ProcessInstanceMigrationRecord::default()
        })
    }

    /// Where something may wait without being active: tokens before gateways, and events.
    fn kept_elsewhere(&self, process_id: &str) -> Vec<String> {
        let versions = self.model.processes.iter().filter(|(id, _)| id == process_id);
        let files = versions.flat_map(|(_, files)| files);
        let tags = files.flat_map(|file| file.split('<'));
        let kept = tags.filter(|tag| {
            ["parallelGateway", "inclusiveGateway", "boundaryEvent"]
                .iter()
                .any(|kind| tag.starts_with(kind))
        });
        let id = |tag: &str| Some(tag.split_once(" id=\"")?.1.split_once('"')?.0.to_owned());
        kept.filter_map(id).collect()
    }

    fn operate_on_many(&mut self) {
        if let Some(key) = self.chance.pick_any(self.operations.iter().copied())
            && self.chance.percent(50)
        {
            let intent = self.chance.pick(&[
                BatchOperationLifecycleIntent::Suspend,
                BatchOperationLifecycleIntent::Resume,
                BatchOperationLifecycleIntent::Cancel,
            ]);
            return self.change_operation(key, intent);
        }
        let mut item_keys = Vec::new();
        let mut process_id = String::new();
        for _ in 0..1 + self.chance.below(4) {
            let Some((key, root)) = self.process_instance() else { return };
            item_keys.push(key);
            process_id = root.bpmn_process_id;
        }
        let kind = self.chance.pick(&[
            BatchOperationType::CancelProcessInstance,
            BatchOperationType::DeleteProcessInstance,
            BatchOperationType::MigrateProcessInstance,
            BatchOperationType::ModifyProcessInstance,
            BatchOperationType::ResolveIncident,
            BatchOperationType::SuspendProcessInstance,
            BatchOperationType::ResumeProcessInstance,
        ]);
        let record = BatchOperationRecord {
            batch_operation_type: kind as i32,
            migration: self.migration(item_keys[0], &process_id).map(Box::new),
            modification: Some(Box::new(self.modification(item_keys[0], &process_id))),
            item_keys,
            items_per_second: self.chance.pick(&[0, 0, 1, 5]),
            ..BatchOperationRecord::default()
        };
        let partition = self.partition();
        let create = BatchOperationCreationIntent::Create;
        self.request(partition, NO_KEY, Payload::BatchOperationCreation(create, record));
        if let Some(Response::Accepted { key, payload, .. }) = self.network.answers.last()
            && matches!(**payload, Payload::BatchOperationCreation(..))
        {
            self.operations.push(*key);
        }
    }

    fn change_operation(&mut self, key: Key, intent: BatchOperationLifecycleIntent) {
        let record =
            BatchOperationRecord { batch_operation_key: key, ..BatchOperationRecord::default() };
        self.request_about(key, Payload::BatchOperationLifecycle(intent, record));
    }

    /// Those that were stopped go on.
    pub(crate) fn resume_operations(&mut self) {
        for key in self.operations.clone() {
            self.change_operation(key, BatchOperationLifecycleIntent::Resume);
        }
    }

    /// A client chooses what runs in an ad-hoc sub-process.
    fn choose_inside(&mut self) {
        let is_ad_hoc = |_, record: &ProcessInstanceRecord| {
            record.element_type == ElementType::AdHocSubProcess as i32
        };
        let Some((key, around)) = self.found(is_ad_hoc) else { return };
        let record = AdHocSubProcessInstructionRecord {
            ad_hoc_sub_process_instance_key: key,
            activate_elements: self.chosen(&around.bpmn_process_id),
            cancel_remaining_instances: self.chance.percent(20),
            ..AdHocSubProcessInstructionRecord::default()
        };
        let activate = AdHocSubProcessInstructionIntent::Activate;
        self.request_about(key, Payload::AdHocSubProcessInstruction(activate, record));
    }

    /// Elements that may be inside an ad-hoc sub-process.
    pub(crate) fn chosen(&mut self, process_id: &str) -> Vec<ActivateElement> {
        let ids = (0..8).map(|_| self.an_id(process_id)).collect::<BTreeSet<_>>();
        let ids = ids.into_iter().filter(|id| id.starts_with("chosen"));
        let element = |element_id| ActivateElement { element_id, ..ActivateElement::default() };
        ids.map(element).collect()
    }
}
