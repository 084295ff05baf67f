//! The element instances of a process instance, found by what the model says.

use skep_bpmn::Process;
use skep_bpmn::model::ElementIndex;
use skep_protocol::{ElementType, Key, NO_KEY};

use crate::context::Context;
use crate::state::{ElementInstance, Lifecycle};

/// The elements from one inside `from` down to `to`; none when `to` is not inside.
pub(crate) fn way(process: &Process, from: ElementIndex, to: ElementIndex) -> Vec<ElementIndex> {
    let mut way = Vec::new();
    let mut at = to;
    while at != from {
        way.push(at);
        match process.element(at).scope {
            Some(around) => at = around,
            None => return Vec::new(),
        }
    }
    way.reverse();
    way
}

impl Context<'_> {
    /// A process instance that has not begun to end.
    pub(crate) fn process_instance(&self, key: Key) -> Option<ElementInstance> {
        self.state.element_instances.get(&key).filter(|instance| {
            instance.record.flow_scope_key == NO_KEY && !instance.is(Lifecycle::Terminating)
        })
    }

    /// For a rejection: that a process instance is terminating, and what it waits for. `None` if it is not.
    pub(crate) fn termination_status(&self, key: Key) -> Option<String> {
        let instance = self.state.element_instances.get(&key).filter(|instance| {
            instance.record.flow_scope_key == NO_KEY && instance.is(Lifecycle::Terminating)
        })?;
        let job_key = instance.job_key;
        let job = self.state.jobs.get(&job_key).filter(|_| instance.children_active == 0);
        let awaited = if let Some(job) = job {
            let remedy = if job.record.retries > 0 {
                "complete that job"
            } else {
                "resolve its incident, and complete that job"
            };
            format!("job '{job_key}' of its cancel listener '{}': {remedy}", job.record.job_type)
        } else if let Some(incident) = self.state.incidents_by_element.get(&key) {
            format!("incident '{incident}': resolve it")
        } else {
            "its elements and called instances, and for the jobs of their listeners".to_owned()
        };
        Some(format!("it is terminating, and waits for {awaited}"))
    }

    /// Those of one element that have not begun to end.
    pub(crate) fn children_at(&self, scope_key: Key, element_id: &str) -> Vec<Key> {
        let mut children = self.state.children_with_id(scope_key, element_id);
        children.retain(|key| {
            let goes_on = self
                .state
                .element_instances
                .read(key, |instance| !instance.is(Lifecycle::Terminating));
            goes_on == Some(true)
        });
        children
    }

    /// Where the elements inside an activity stand: itself, each of its instances, or each path of an ad-hoc
    /// sub-process.
    pub(crate) fn rooms_of(&self, key: Key) -> Vec<Key> {
        let element_type =
            self.state.element_instances.read(&key, |instance| instance.record.element_type());
        if matches!(
            element_type,
            Some(ElementType::MultiInstanceBody | ElementType::AdHocSubProcess)
        ) {
            let children = self.state.children_of(key);
            children.into_iter().flat_map(|child| self.rooms_of(child)).collect()
        } else {
            vec![key]
        }
    }

    /// All instances of an element; a multi-instance activity counts once.
    pub(crate) fn instances_of(
        &self,
        process: &Process,
        root_key: Key,
        index: ElementIndex,
    ) -> Vec<Key> {
        let mut found = vec![root_key];
        for step in way(process, ElementIndex::PROCESS, index) {
            let id = &process.element(step).id;
            let rooms: Vec<Key> = found.into_iter().flat_map(|key| self.rooms_of(key)).collect();
            found = rooms.into_iter().flat_map(|room| self.children_at(room, id)).collect();
        }
        found
    }

    /// The incidents of an element instance and of all inside it, in called processes too.
    pub(crate) fn incidents_inside(&self, key: Key) -> Vec<Key> {
        let mut found = Vec::new();
        for key in self.state.call_tree(key, usize::MAX) {
            let job = self.state.element_instances.read(&key, |instance| instance.job_key);
            found.extend(self.state.incidents_by_element.get(&key));
            found.extend(job.and_then(|job| self.state.incidents_by_job.get(&job)));
        }
        found
    }

    /// The element instances around one, from the inside to the process instance.
    pub(crate) fn around(&self, key: Key) -> Vec<Key> {
        let mut around = Vec::new();
        let mut at = key;
        while let Some(scope) =
            self.state.element_instances.read(&at, |instance| instance.record.flow_scope_key)
            && scope != NO_KEY
        {
            around.push(scope);
            at = scope;
        }
        around
    }
}
