//! The tree of element instances.

use skep_protocol::{ElementType, Key, NO_KEY, ProcessInstanceRecord};

use super::{ElementInstance, Lifecycle, Rows, State};
use crate::limits::SUSPENDED_ELEMENTS_MAX;

impl State {
    /// Element instances directly inside another one.
    pub(crate) fn children_of(&self, scope_key: Key) -> Vec<Key> {
        self.first_children(scope_key, usize::MAX)
    }

    /// The same; of more than `most` only one more.
    fn first_children(&self, scope_key: Key, most: usize) -> Vec<Key> {
        self.element_children
            .under(scope_key)
            .take(most.saturating_add(1))
            .map(|(_, child), ()| *child)
    }

    /// Gateway, flow and number of all tokens that wait at joins of a scope.
    pub(crate) fn each_waiting(&self, scope_key: Key, mut see: impl FnMut(&str, &str, u32)) {
        let from = (scope_key, String::new(), String::new());
        let to = (scope_key + 1, String::new(), String::new());
        self.flows_taken
            .between(from, to)
            .for_each(|(_, gateway, flow), count| see(gateway, flow, *count));
    }

    /// An element instance and all inside it, through call activities; at most `most`.
    pub(crate) fn call_tree(&self, key: Key, most: usize) -> Vec<Key> {
        let (mut found, mut open) = (Vec::new(), vec![key]);
        while found.len() < most
            && let Some(key) = open.pop()
        {
            found.push(key);
            open.extend(self.first_children(key, most));
            let called = self.element_instances.read(&key, |instance| instance.called_instance_key);
            open.extend(called.filter(|called| *called != NO_KEY));
        }
        found
    }

    /// An element instance and all inside it; of more than `most` only one more.
    pub(crate) fn elements_inside(&self, key: Key, most: usize) -> Vec<Key> {
        let (mut found, mut open) = (Vec::new(), vec![key]);
        while found.len() <= most
            && let Some(key) = open.pop()
        {
            found.push(key);
            open.extend(self.first_children(key, most));
        }
        found
    }

    /// A process instance that is not terminating.
    pub(crate) fn process_instance(&self, key: Key) -> Option<ElementInstance> {
        self.element_instances.get(&key).filter(|instance| {
            instance.record.flow_scope_key == NO_KEY && !instance.is(Lifecycle::Terminating)
        })
    }

    /// For a rejection: that a process instance is terminating, and what it waits for. `None` if it is not.
    pub(crate) fn termination_status(&self, key: Key) -> Option<String> {
        let instance = self.element_instances.get(&key).filter(|instance| {
            instance.record.flow_scope_key == NO_KEY && instance.is(Lifecycle::Terminating)
        })?;
        let job_key = instance.job_key;
        let job = self.jobs.get(&job_key).filter(|_| instance.children_active == 0);
        let awaited = if let Some(job) = job {
            let remedy = if job.record.retries > 0 {
                "complete that job"
            } else {
                "resolve its incident, and complete that job"
            };
            format!("job '{job_key}' of its cancel listener '{}': {remedy}", job.record.job_type)
        } else if let Some(incident) = self.incidents_by_element.get(&key) {
            format!("incident '{incident}': resolve it")
        } else {
            "its elements and called instances, and for the jobs of their listeners".to_owned()
        };
        Some(format!("it is terminating, and waits for {awaited}"))
    }

    /// The instances of an element in a scope that are not terminating.
    pub(crate) fn children_at(&self, scope_key: Key, element_id: &str) -> Vec<Key> {
        let mut children = self.children_with_id(scope_key, element_id);
        children.retain(|key| {
            self.element_instances.read(key, |it| it.is(Lifecycle::Terminating)) == Some(false)
        });
        children
    }

    /// The flow scopes of the elements inside an activity: itself, each of its instances, or each path of an ad-hoc
    /// sub-process.
    pub(crate) fn inner_scopes(&self, key: Key) -> Vec<Key> {
        if matches!(
            self.type_of(key),
            Some(ElementType::MultiInstanceBody | ElementType::AdHocSubProcess)
        ) {
            let children = self.children_of(key);
            children.into_iter().flat_map(|child| self.inner_scopes(child)).collect()
        } else {
            vec![key]
        }
    }

    /// The incidents of an element instance and of all inside it, in called processes too.
    pub(crate) fn incidents_inside(&self, key: Key) -> Vec<Key> {
        let mut found = Vec::new();
        for key in self.call_tree(key, usize::MAX) {
            let job = self.element_instances.read(&key, |instance| instance.job_key);
            found.extend(self.incidents_by_element.get(&key));
            found.extend(job.and_then(|job| self.incidents_by_job.get(&job)));
        }
        found
    }

    /// The element instances around one, from the inside to the process instance.
    pub(crate) fn around(&self, key: Key) -> Vec<Key> {
        let mut around = Vec::new();
        let mut at = key;
        while let Some(scope) =
            self.element_instances.read(&at, |instance| instance.record.flow_scope_key)
            && scope != NO_KEY
        {
            around.push(scope);
            at = scope;
        }
        around
    }

    /// The instances of an element in a scope, or in the activations of an ad-hoc sub-process.
    pub(crate) fn scopes_at(&self, scope_key: Key, element_id: &str) -> Vec<Key> {
        let mut found = self.children_at(scope_key, element_id);
        if self.type_of(scope_key) == Some(ElementType::AdHocSubProcess) {
            let activations = self.inner_scopes(scope_key).into_iter();
            found.extend(activations.flat_map(|key| self.children_at(key, element_id)));
        }
        found
    }

    /// Whether new elements may be entered in a scope. The process itself has none around it.
    pub(crate) fn scope_runs(&self, scope_key: Key) -> bool {
        let instances = &self.element_instances;
        scope_key == NO_KEY || instances.read(&scope_key, ElementInstance::runs) == Some(true)
    }

    /// Whether what an element is in, or the call activity that started its process, began to end
    /// after the step was queued. The termination of the element is then among the steps to come.
    pub(crate) fn is_overtaken(&self, key: Key) -> bool {
        let instances = &self.element_instances;
        let around = instances.read(&key, |instance| {
            (instance.record.flow_scope_key, instance.record.parent_element_instance_key)
        });
        let Some((scope, caller)) = around else { return false };
        !(self.scope_runs(scope) && (caller == NO_KEY || self.is_in(caller, Lifecycle::Activated)))
    }

    /// The call activity that called the process instance of an element.
    pub(crate) fn caller_of(&self, record: &ProcessInstanceRecord) -> Key {
        if record.flow_scope_key == NO_KEY {
            return record.parent_element_instance_key;
        }
        let instances = &self.element_instances;
        let caller = |root: &ElementInstance| root.record.parent_element_instance_key;
        instances.read(&record.process_instance_key, caller).unwrap_or(NO_KEY)
    }

    /// The types of the jobs in an instance; none when it has too many elements.
    pub(crate) fn jobs_inside(&self, key: Key) -> Option<std::collections::BTreeSet<String>> {
        let elements = self.elements_inside(key, SUSPENDED_ELEMENTS_MAX);
        let type_of = |element: &Key| {
            let job = self.element_instances.read(element, |instance| instance.job_key)?;
            self.jobs.read(&job, |job| job.record.job_type.clone())
        };
        (elements.len() <= SUSPENDED_ELEMENTS_MAX)
            .then(|| elements.iter().filter_map(type_of).collect())
    }

    /// The process instance of an element instance; `NO_KEY` if that has ended.
    pub(crate) fn instance_of(&self, key: Key) -> Key {
        self.element_instances.read(&key, |it| it.record.process_instance_key).unwrap_or(NO_KEY)
    }

    pub(crate) fn type_of(&self, key: Key) -> Option<ElementType> {
        self.element_instances.read(&key, |it| it.record.element_type())
    }

    /// Whether an element instance exists and is in this state.
    pub(crate) fn is_in(&self, key: Key, lifecycle: Lifecycle) -> bool {
        self.element_instances.read(&key, |it| it.is(lifecycle)) == Some(true)
    }
}
