//! Ad-hoc sub-processes: an expression, a worker or a client selects the elements to activate. Each activation is a
//! path with its own scope.

use bytes::Bytes;
use skep_bpmn::model::{AdHocSubProcess, Collected, ElementIndex};
use skep_feel::{Value, msgpack};
use skep_protocol::{
    ActivateElement, AdHocSubProcessInstructionIntent, AdHocSubProcessInstructionRecord,
    ElementType, ErrorType, JobKind, JobResultRecord, Key, NO_KEY, Payload, ProcessInstanceIntent,
    ProcessInstanceRecord,
};

use crate::behavior::variables;
use crate::context::Context;
use crate::model::ad_hoc::{activatable, ad_hoc_of, elements, output_of};
use crate::model::current::{AD_HOC_PATH, Current};
use crate::model::expression::{self, ScopeVariables};
use crate::model::problem::{Outcome, Problem};
use crate::state::State;
use crate::state::step::Step;

/// The variable that lists the activatable elements for the job worker.
const ELEMENTS: &str = "adHocSubProcessElements";

impl Context<'_> {
    pub(super) fn activate_ad_hoc(
        &mut self,
        current: &Current,
        ad_hoc: &AdHocSubProcess,
    ) -> Outcome {
        // Start instructions and modifications make the first choice themselves.
        let chooses = self.state.kept_start(current.key).is_none();
        let mut chosen = Vec::new();
        if chooses && let (Some(active), None) = (&ad_hoc.active_elements, &ad_hoc.job) {
            for item in self.feel().list(active, current.key)?.iter() {
                chosen.push(chosen_element(current, &item)?);
            }
        }
        let properties = match &ad_hoc.job {
            Some(job) if chooses => Some(self.job_properties(job, current)?),
            _ => None,
        };
        self.subscribe(current, &[])?;
        self.set_local_all(current.key, vec![(ELEMENTS.to_owned(), elements(current, ad_hoc))]);
        if let Some(output) = &ad_hoc.output {
            self.set_local_all(
                current.key,
                vec![output_collection(&self.state, current.key, output)],
            );
        }
        if let Some(mut properties) = properties {
            properties.kind = JobKind::AdHocSubProcess;
            self.create_job(current.key, &current.instance, properties);
        }
        self.write(current, ProcessInstanceIntent::ElementActivated);
        self.begin_kept(current);
        for index in chosen {
            self.activate_choice(current, index, Vec::new(), NO_KEY);
        }
        Ok(())
    }

    /// Refreshes the worker's list of activatable elements after a migration.
    pub(crate) fn renew_choice(&mut self, current: &Current) {
        let knows = self.state.variable(current.key, ELEMENTS).is_some();
        if knows && let Ok(ad_hoc) = ad_hoc_of(current) {
            self.set_local_all(current.key, vec![(ELEMENTS.to_owned(), elements(current, ad_hoc))]);
        }
    }

    /// Activates a chosen element: in an activation that needs it to pass a join, else in a new one.
    fn activate_choice(
        &mut self,
        current: &Current,
        index: ElementIndex,
        seen: Vec<(String, Bytes)>,
        replaced: Key,
    ) {
        let shared = self.activation_that_needs(current, index, replaced);
        let shared = shared.filter(|_| self.state.scope_runs(current.key));
        let Some(Ok(shared)) = shared.map(|key| self.current(key)) else {
            return self.activate_inside(current, index, seen);
        };
        // Variables that would overwrite those of an earlier element are local to this one.
        let is_taken =
            |(name, _): &(String, Bytes)| self.state.variable(shared.key, name).is_some();
        let (own, common) = seen.into_iter().partition(is_taken);
        self.set_local_all(shared.key, common);
        let around = (shared.key, &*shared.instance.record);
        let key = self.write_activating(&current.definition, index, around, 0, 0);
        self.set_local_all(key, own);
        self.path.enter();
        self.attempt(key, |context| context.activate(key, false));
    }

    /// Begins a path at an element.
    pub(super) fn activate_inside(
        &mut self,
        current: &Current,
        index: ElementIndex,
        seen: Vec<(String, Bytes)>,
    ) {
        let Some((key, record)) = self.open_activation(current, seen) else { return };
        let element_key = self.write_activating(&current.definition, index, (key, &record), 0, 0);
        self.path.enter();
        self.attempt(element_key, |context| context.activate(element_key, false));
    }

    /// Creates the scope of a path, with its variables.
    pub(super) fn open_activation(
        &mut self,
        current: &Current,
        seen: Vec<(String, Bytes)>,
    ) -> Option<(Key, ProcessInstanceRecord)> {
        // An element that was chosen with it may have interrupted the sub-process.
        if !self.state.scope_runs(current.key) {
            return None;
        }
        let around = &*current.instance.record;
        let record = ProcessInstanceRecord {
            element_id: format!("{}{AD_HOC_PATH}", current.element().id),
            element_type: ElementType::AdHocSubProcessInnerInstance as i32,
            flow_scope_key: current.key,
            loop_counter: 0,
            tokens_taken: 0,
            join_element_id: String::new(),
            ..around.clone()
        };
        let key = self.next_key();
        let event = |intent, record: &ProcessInstanceRecord| {
            Payload::ProcessInstance(intent, record.clone())
        };
        let begun = ProcessInstanceRecord { path: self.path_of_new(&record), ..record.clone() };
        self.event(key, event(ProcessInstanceIntent::ElementActivating, &begun));
        self.set_local_all(key, seen);
        self.event(key, event(ProcessInstanceIntent::ElementActivated, &record));
        Some((key, record))
    }

    /// A path or event sub-process inside has ended: its output is collected, and the condition or the worker decides.
    /// All expressions are evaluated before anything is written, so that a retry collects nothing twice.
    pub(super) fn finish_ad_hoc_path(&mut self, path: &Current) -> Outcome {
        let ad_hoc_key = path.flow_scope_key();
        let Ok(around) = self.current(ad_hoc_key) else { return Ok(()) };
        let ad_hoc = ad_hoc_of(&around)?;
        let is_interrupted = around.instance.event_taken;
        let output = output_of(ad_hoc, path);
        let collection =
            output.map(|output| self.with_output_of(path, ad_hoc_key, output)).transpose()?;
        let is_enough = match &ad_hoc.completion_condition {
            Some(condition)
                if ad_hoc.job.is_none() && !is_interrupted && !around.instance.is_done =>
            {
                let scope = ScopeVariables::new(&self.state, path.key).with(collection.clone());
                self.feel().boolean_over(condition, &scope, ad_hoc_key)?
            }
            _ => is_interrupted,
        };
        let job = ad_hoc.job.as_ref().filter(|_| !is_enough && !around.instance.is_done);
        let properties = job.map(|job| self.job_properties(job, &around)).transpose()?;

        self.set_local_all(ad_hoc_key, collection.into_iter().collect());
        self.close_waits(path.key);
        self.note_compensable(path, path.element());
        self.write(path, ProcessInstanceIntent::ElementCompleted);
        if is_enough {
            self.end_ad_hoc(&around, ad_hoc.cancel_remaining_instances);
        } else if let Some(mut properties) = properties {
            // The worker's job is stale: replace it.
            properties.kind = JobKind::AdHocSubProcess;
            self.cancel_job(around.instance.job_key);
            self.create_job(ad_hoc_key, &around.instance, properties);
        }
        self.path_ended(ad_hoc_key);
        Ok(())
    }

    /// The output collection with the output of a path appended.
    fn with_output_of(
        &self,
        path: &Current,
        ad_hoc_key: Key,
        output: &Collected,
    ) -> Outcome<(String, Bytes)> {
        let value =
            self.feel().evaluate(&output.element, path.key, ErrorType::ExtractValueError)?;
        let name = output.collection.to_string();
        let before = self.state.variable(ad_hoc_key, &name);
        let (count, start) = match before.as_ref().map(|list| msgpack::head(&list.value, 0)) {
            Some(Ok((msgpack::Head::Array(count), start))) => (count, start),
            None => (0, 0),
            Some(_) => {
                let message = format!(
                    "Expected the output collection '{name}' to be a list, but it was overwritten with another value. \
                     Set it to a list in the scope of the ad-hoc sub-process."
                );
                return Err(
                    Problem::new(ErrorType::ExtractValueError, message).at_scope(ad_hoc_key)
                );
            }
        };
        let mut list = Vec::new();
        msgpack::write_array(count + 1, &mut list);
        if let Some(before) = before.filter(|_| count > 0) {
            list.extend_from_slice(before.value.get(start..).unwrap_or_default());
        }
        list.extend_from_slice(&expression::encode(&value));
        Ok((name, list.into()))
    }

    /// Propagates the output collection like any result.
    pub(super) fn propagate_collection(&mut self, current: &Current, ad_hoc: &AdHocSubProcess) {
        let Some(output) = &ad_hoc.output else { return };
        self.merge(
            current.flow_scope_key(),
            vec![output_collection(&self.state, current.key, output)],
        );
    }

    /// Marks the sub-process as done. It completes once it has no active children.
    fn end_ad_hoc(&mut self, current: &Current, cancel_remaining_instances: bool) {
        let record = AdHocSubProcessInstructionRecord {
            ad_hoc_sub_process_instance_key: current.key,
            cancel_remaining_instances,
            completion_condition_fulfilled: true,
            tenant_id: current.instance.record.tenant_id.clone(),
            ..AdHocSubProcessInstructionRecord::default()
        };
        let intent = AdHocSubProcessInstructionIntent::Completed;
        self.event(current.key, Payload::AdHocSubProcessInstruction(intent, record));
        self.cancel_job(current.instance.job_key);
        if cancel_remaining_instances {
            self.terminate_rest(current.key);
        }
    }

    /// Whether an ad-hoc sub-process in which nothing runs is done.
    pub(super) fn is_ad_hoc_done(&mut self, key: Key) -> bool {
        let Ok(current) = self.current(key) else { return false };
        let asks = ad_hoc_of(&current)
            .is_ok_and(|ad_hoc| ad_hoc.job.is_some() || ad_hoc.completion_condition.is_some());
        current.instance.is_done || !asks
    }

    /// Elements that a client or worker chose; none begins when one of them cannot. `replace`: the caller terminates
    /// the activations that run now.
    pub(crate) fn activate_chosen(
        &mut self,
        current: &Current,
        elements: &[ActivateElement],
        replace: bool,
    ) -> Result<(), String> {
        let mut chosen = Vec::new();
        for element in elements {
            let id = &element.element_id;
            let index = activatable(current, id).ok_or_else(|| id.clone())?;
            chosen.push((index, &element.variables));
        }
        let replaced = replace.then(|| self.state.children_of(current.key).pop()).flatten();
        for (index, seen) in chosen {
            let seen = variables::entries(seen).unwrap_or_default();
            self.activate_choice(current, index, seen, replaced.unwrap_or(NO_KEY));
        }
        Ok(())
    }

    /// Applies the job result of an ad-hoc sub-process.
    pub(crate) fn ad_hoc_decided(&mut self, key: Key, result: &JobResultRecord, seen: &Bytes) {
        self.set_local_all(key, variables::entries(seen).unwrap_or_default());
        let Ok(current) = self.current(key) else { return };
        if result.completion_condition_fulfilled {
            self.end_ad_hoc(&current, result.cancel_remaining_instances);
            return self.path_ended(key);
        }
        if result.cancel_remaining_instances {
            for key in self.state.children_of(key) {
                self.step(Step::Terminate { key });
            }
        }
        if let Err(id) = self.activate_chosen(
            &current,
            &result.activate_elements,
            result.cancel_remaining_instances,
        ) {
            self.stop_at(
                key,
                Problem::internal(format!("the selected element '{id}' no longer exists")),
            );
        }
    }

    /// The first element in a worker's result that cannot be activated.
    pub(crate) fn unknown_choice(&mut self, key: Key, result: &JobResultRecord) -> Option<String> {
        let current = self.current(key).ok()?;
        result
            .activate_elements
            .iter()
            .map(|element| &element.element_id)
            .find(|id| activatable(&current, id).is_none())
            .cloned()
    }
}

/// Whether an element instance is an event sub-process directly in an ad-hoc sub-process.
pub(super) fn is_event_in_ad_hoc(state: &State, current: &Current) -> bool {
    current.is_of(ElementType::EventSubProcess)
        && state.type_of(current.flow_scope_key()) == Some(ElementType::AdHocSubProcess)
}

fn output_collection(state: &State, key: Key, output: &Collected) -> (String, Bytes) {
    let name = output.collection.to_string();
    let collected = state.variable(key, &name);
    let list = collected.map_or_else(
        || {
            let mut empty = Vec::new();
            msgpack::write_array(0, &mut empty);
            empty.into()
        },
        |list| list.value,
    );
    (name, list)
}

/// An element that can be chosen.
fn chosen_element(current: &Current, item: &Value) -> Outcome<ElementIndex> {
    let id = if let Value::String(id) = item { id.to_string() } else { item.to_json() };
    activatable(current, &id).ok_or_else(|| {
            let message = format!(
                "Expected activeElementsCollection to name elements of the ad-hoc sub-process without incoming \
                 flows, but '{id}' is not one. Change the variables that it comes from."
            );
            Problem::new(ErrorType::ExtractValueError, message).at_scope(current.key)
        })
}
