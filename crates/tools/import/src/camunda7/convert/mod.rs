//! Translates the state of a Camunda 7 instance into the import format. It sends no request.
//!
//! The activity instance tree gives the scopes. Variables, tasks, jobs and subscriptions are attached to its nodes, mostly
//! by execution. A row without a node, or a leaf that waits for nothing, means that the instance has moved meanwhile.

mod compensation;
mod continuations;
mod events;
mod multi_instance;
mod tasks;
mod values;
mod variables;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementIndex, ElementKind};
use skep_rest_model::hierarchy::{HierarchyCompensation, HierarchyElement, HierarchyProcess};

use self::variables::Variables;
use super::Values;
use super::api::{Fault, Read};
use super::catalog::{Catalog, Definition};
use super::rows::{Activity, Date, Job, JobDefinition};
use super::snapshot::{Snapshot, Snapshots};
use crate::source::{Instance, Notes};

/// The end of the activity id of a multi-instance body.
const BODY: &str = "#multiInstanceBody";

/// An activity instance or an asynchronous continuation. Nodes name each other by their positions; the root is first.
struct Node<'a> {
    /// Of the activity instance, or of the continuation's job.
    id: &'a str,
    index: ElementIndex,
    element: &'a Element,
    is_body: bool,
    parent: Option<usize>,
    children: Vec<usize>,
    executions: &'a [String],
    continuation: Option<&'a Job>,
    start_time: Option<Date>,
    variables: Variables,
    /// A row says what it waits for.
    waits: bool,
    /// It is no element instance in Skep, like a token at a join.
    is_dissolved: bool,
    out: HierarchyElement,
}

/// The translation of one process instance.
struct Converter<'a> {
    snapshot: &'a Snapshot,
    catalog: &'a Catalog,
    definition: &'a Definition,
    model: &'a Process,
    values: &'a Values,
    /// Parents before their children.
    nodes: Vec<Node<'a>>,
    by_id: BTreeMap<&'a str, usize>,
    /// The nodes that list an execution, the outermost first.
    by_execution: BTreeMap<&'a str, Vec<usize>>,
    /// The executions of the finished instances of parallel multi-instance activities.
    finished: BTreeSet<&'a str>,
    /// All process instances of a hierarchy add to these two.
    output: &'a mut Instance,
    notes: &'a mut Notes,
}

/// A root instance with those that it has called, and the ids of their definitions.
pub(super) fn hierarchy(
    root: &str,
    snapshots: &Snapshots,
    catalog: &Catalog,
    values: &Values,
) -> Read<(Instance, BTreeSet<String>)> {
    let (mut output, mut notes) = (Instance::default(), Notes::default());
    let (mut tenant_id, mut used, mut seen) = (None, BTreeSet::new(), BTreeSet::new());
    let mut open = VecDeque::from([(root.to_owned(), String::new())]);
    while let Some((id, caller)) = open.pop_front() {
        let snapshot = match snapshots.get(&id).filter(|_| seen.insert(id.clone())) {
            Some(Ok(snapshot)) => snapshot,
            Some(Err(Fault::Blocked(reason))) => return Err(Fault::Blocked(reason.clone())),
            Some(Err(Fault::Changed(cause))) => return Err(Fault::Changed(cause.clone())),
            _ => return Err(Fault::Changed(format!("its called instance '{id}' is not listed"))),
        };
        let definition = catalog.definition(&snapshot.instance.definition_id)?;
        let own = snapshot.instance.tenant_id.as_deref().unwrap_or_default();
        if own != definition.tenant_id || own != *tenant_id.get_or_insert(own) {
            return Err(Fault::Blocked(format!(
                "it spans tenants at '{}'. In Skep, an instance, its definition and its called instances have one \
                 tenant; let it end in the source",
                definition.model.id
            )));
        }
        used.insert(snapshot.instance.definition_id.clone());
        notes.warnings.extend(definition.warnings.iter().chain(&snapshot.left_out).cloned());
        let converter = Converter {
            snapshot,
            catalog,
            definition,
            model: &definition.model,
            values,
            nodes: Vec::new(),
            by_id: BTreeMap::new(),
            by_execution: BTreeMap::new(),
            finished: BTreeSet::new(),
            output: &mut output,
            notes: &mut notes,
        };
        open.extend(converter.run(caller)?);
    }
    output.tenant_id = tenant_id.unwrap_or_default().to_owned();
    output.hierarchy.map_inputs = true;
    notes.add_to(&mut output);
    Ok((output, used))
}

fn unmatched(what: &str, element_id: &str) -> Fault {
    Fault::Changed(format!("it has {what} of '{element_id}', but no activity instance for that"))
}

impl<'a> Converter<'a> {
    /// Returns the called instances, each with the key of its call activity.
    fn run(mut self, caller: String) -> Read<Vec<(String, String)>> {
        let snapshot = self.snapshot;
        self.add_tree()?;
        self.dissolve_compensated_scopes();
        let mut detached = self.place_variables()?;
        self.add_external_tasks()?;
        self.add_user_tasks()?;
        self.add_subscriptions()?;
        self.add_timers()?;
        self.add_tokens();
        self.add_continuations()?;
        self.note_other_incidents();
        self.note_instance_ids();
        let mut compensations = self.open_compensations(&mut detached)?;
        compensations.extend(self.running_compensations()?);
        for name in detached.values().flat_map(BTreeMap::keys) {
            self.warn(format!("the variable '{name}' of an ended scope is left out"));
        }
        self.check_waits()?;
        self.describe_process(caller, compensations);
        let keys = self.emit()?;
        let calls =
            keys.into_iter().filter_map(|key| Some((snapshot.calls.get(&key)?.clone(), key)));
        Ok(calls.collect())
    }

    fn warn(&mut self, text: String) {
        self.notes.warnings.insert(text);
    }

    /// An element of the converted model.
    fn find(&self, id: &str) -> Read<(ElementIndex, &'a Element)> {
        let model = self.model;
        model.find(id).ok_or_else(|| {
            Fault::Blocked(format!(
                "the converted model of '{}' lacks the element '{id}'. Keep the element ids of the source",
                model.id
            ))
        })
    }

    fn job_definition(&self, job: &Job) -> Read<&'a JobDefinition> {
        let definitions = &self.catalog.job_definitions;
        job.job_definition_id.as_ref().and_then(|id| definitions.get(id)).ok_or_else(|| {
            let id = &job.id;
            Fault::Blocked(format!(
                "its job '{id}' has no job definition. Execute it in the source"
            ))
        })
    }

    /// The nodes that list an execution, the outermost first.
    fn nodes_of(&self, execution: Option<&String>) -> &[usize] {
        execution.and_then(|id| self.by_execution.get(id.as_str())).map_or(&[], Vec::as_slice)
    }

    fn is_iteration(&self, at: usize) -> bool {
        self.nodes[at].parent.is_some_and(|parent| self.nodes[parent].is_body)
    }

    fn add_tree(&mut self) -> Read<()> {
        let snapshot = self.snapshot;
        let starts: BTreeMap<&str, Date> =
            snapshot.history.iter().map(|it| (it.id.as_str(), it.start_time)).collect();
        let mut continuations: BTreeMap<&str, &Job> = BTreeMap::new();
        for job in &snapshot.jobs {
            if self.job_definition(job)?.job_type == "async-continuation" {
                continuations.insert(job.execution_id.as_deref().unwrap_or_default(), job);
            }
        }
        let mut open: VecDeque<(&'a Activity, Option<usize>)> = [(&snapshot.tree, None)].into();
        while let Some((activity, parent)) = open.pop_front() {
            let at = self.add_node(
                &activity.id,
                &activity.activity_id,
                parent,
                &activity.execution_ids,
            )?;
            self.nodes[at].start_time = match parent {
                None => snapshot.start_time,
                Some(_) => starts.get(activity.id.as_str()).copied(),
            };
            open.extend(activity.child_activity_instances.iter().map(|child| (child, Some(at))));
            for transition in &activity.child_transition_instances {
                let (id, execution) = (&transition.activity_id, &transition.execution_id);
                match continuations.remove(execution.as_str()) {
                    Some(job) => {
                        let executions = std::slice::from_ref(execution);
                        let child = self.add_node(&job.id, id, Some(at), executions)?;
                        let node = &mut self.nodes[child];
                        (node.continuation, node.start_time) = (Some(job), job.create_time);
                        node.waits = true;
                    }
                    None if self.nodes[at].is_body => {
                        self.finished.insert(execution);
                    }
                    None => {
                        let cause = format!("it has a continuation at '{id}', but no job for that");
                        return Err(Fault::Changed(cause));
                    }
                }
            }
        }
        match continuations.into_values().next() {
            Some(job) => {
                let id = self.job_definition(job)?.activity_id.as_deref();
                Err(unmatched("a continuation", id.unwrap_or_default()))
            }
            None => Ok(()),
        }
    }

    fn add_node(
        &mut self,
        id: &'a str,
        activity_id: &str,
        parent: Option<usize>,
        executions: &'a [String],
    ) -> Read<usize> {
        let (at, inner) = (self.nodes.len(), activity_id.strip_suffix(BODY));
        let (index, element) = match parent {
            None => (ElementIndex::PROCESS, self.model.root()),
            Some(_) => self.find(inner.unwrap_or(activity_id))?,
        };
        let body = parent.map(|parent| &self.nodes[parent]).filter(|it| it.is_body);
        if body.is_some_and(|it| it.index != index) {
            return Err(compensation::of_multi_instance());
        }
        if element.multi_instance.is_some() != (inner.is_some() || body.is_some()) {
            return Err(Fault::Blocked(format!(
                "'{}' is a multi-instance activity in only one of its two models. Correct the converted one",
                element.id
            )));
        }
        let key = if parent.is_some() { id } else { self.snapshot.instance.id.as_str() };
        let element_id = if parent.is_some() { element.id.to_string() } else { String::new() };
        self.nodes.push(Node {
            id,
            index,
            element,
            is_body: inner.is_some(),
            parent,
            children: Vec::new(),
            executions,
            continuation: None,
            start_time: None,
            variables: Variables::new(),
            waits: false,
            is_dissolved: false,
            out: HierarchyElement { key: key.to_owned(), element_id, ..Default::default() },
        });
        if let Some(parent) = parent {
            self.nodes[parent].children.push(at);
        }
        self.by_id.insert(id, at);
        for execution in executions {
            self.by_execution.entry(execution).or_default().push(at);
        }
        Ok(at)
    }

    fn check_waits(&self) -> Read<()> {
        for node in self.nodes.iter().filter(|it| it.children.is_empty() && !it.waits) {
            let id = &node.element.id;
            match node.element.kind {
                // Camunda 7 needs no message for it. The engine subscribes to that of the converted model.
                ElementKind::ReceiveTask(_) => {}
                ElementKind::CallActivity(_) if self.snapshot.calls.contains_key(node.id) => {}
                ElementKind::CallActivity(_) if self.snapshot.history.is_empty() => {
                    return Err(Fault::Blocked(format!(
                        "the source keeps no history of activities, so the instance that '{id}' has called is unknown. \
                         Let it run on until it has one active call"
                    )));
                }
                _ => {
                    let cause = format!("the source lists nothing that '{id}' waits for");
                    return Err(Fault::Changed(cause));
                }
            }
        }
        Ok(())
    }

    fn describe_process(&mut self, caller: String, compensations: Vec<HierarchyCompensation>) {
        let (instance, root) = (&self.snapshot.instance, &mut self.nodes[0].out);
        root.parent_key = caller;
        root.process = Some(HierarchyProcess {
            id: self.model.id.to_string(),
            version: self.definition.version,
            business_id: instance.business_key.clone().unwrap_or_default(),
            suspended: instance.suspended,
            compensations,
            ..HierarchyProcess::default()
        });
    }

    /// Writes the elements depth first, and returns their keys. Iterations are in the order of their loop counters, and
    /// compensation handlers follow their throw events.
    fn emit(&mut self) -> Read<Vec<String>> {
        let (mut keys, mut open) = (Vec::new(), vec![0]);
        while let Some(at) = open.pop() {
            let mut children = self.nodes[at].children.clone();
            children.retain(|child| !self.nodes[*child].is_dissolved);
            children.sort_by_key(|child| {
                let node = &self.nodes[*child];
                let is_handler = self.compensated_by(node.index).is_some();
                (is_handler, node.out.loop_counter, node.start_time, node.id)
            });
            let node = &mut self.nodes[at];
            let mut element = std::mem::take(&mut node.out);
            element.start_date = node.start_time.map(Date::time);
            element.variables = variables::document(&node.variables)?;
            for child in children.into_iter().rev() {
                self.nodes[child].out.parent_key.clone_from(&element.key);
                open.push(child);
            }
            keys.push(element.key.clone());
            self.output.hierarchy.elements.push(element);
        }
        Ok(keys)
    }
}
