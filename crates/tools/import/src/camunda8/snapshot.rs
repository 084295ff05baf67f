//! One read of a group of root instances, in as few requests as the source's release allows.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use skep_bpmn::model::{ElementKind, EventDefinition};

use super::api::{Api, INCIDENTS, INSTANCES, JOBS, Read, USER_TASKS, WAIT_STATES};
use super::definitions::Definitions;
use super::rows::{
    Correlation, ElementInstance, Incident, Job, Key, MessageSubscription, ProcessInstance,
    SequenceFlow, UserTask, Variable, WaitState,
};
use super::tree::{Node, Tree, needs_history};
use super::{compensation, subscriptions, tokens};
use crate::limits::CAMUNDA8_LONG_VARIABLES_MAX;

const VARIABLES: &str = "/v2/variables/search";
const WHOLE_VARIABLES: &str = "/v2/variables/search?truncateValues=false";
const SUBSCRIPTIONS: &str = "/v2/message-subscriptions/search";
const CORRELATIONS: &str = "/v2/correlated-message-subscriptions/search";

/// Rows by the key of what they belong to.
pub(super) struct Grouped<T>(BTreeMap<Key, Vec<T>>);

impl<T> Default for Grouped<T> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<T> Grouped<T> {
    fn add(&mut self, rows: Vec<T>, owner: fn(&T) -> Key) {
        for row in rows {
            self.0.entry(owner(&row)).or_default().push(row);
        }
    }

    pub(super) fn of(&self, key: Key) -> &[T] {
        self.0.get(&key).map(Vec::as_slice).unwrap_or_default()
    }
}

#[derive(Default)]
pub(super) struct Snapshot {
    pub(super) roots: Grouped<ProcessInstance>,
    /// Of the running instances whose models are known.
    pub(super) trees: BTreeMap<Key, Tree>,
    /// By call activity.
    pub(super) called: Grouped<ProcessInstance>,
    /// By process instance. All others are by element instance.
    pub(super) correlations: Grouped<Correlation>,
    pub(super) variables: Grouped<Variable>,
    pub(super) jobs: Grouped<Job>,
    pub(super) tasks: Grouped<UserTask>,
    pub(super) incidents: Grouped<Incident>,
    pub(super) resolved: Grouped<Incident>,
    /// By the key of the job of a job-based user task, if Tasklist's API has returned it.
    pub(super) assignees: BTreeMap<Key, Option<String>>,
    pub(super) messages: Grouped<MessageSubscription>,
    pub(super) waits: Grouped<WaitState>,
}

#[derive(serde::Deserialize)]
struct Flows {
    items: Vec<SequenceFlow>,
}

impl Snapshot {
    pub(super) fn read(api: &Api, definitions: &Definitions, roots: &[Key]) -> Read<Self> {
        let mut snapshot = Self::default();
        let mut level: Vec<ProcessInstance> =
            api.by_keys((INSTANCES, "processInstanceKey"), roots, true)?;
        snapshot.roots.add(level.clone(), |it| it.process_instance_key);
        while !level.is_empty() {
            let calls = snapshot.read_level(api, definitions, level)?;
            level = api.by_keys((INSTANCES, "parentElementInstanceKey"), &calls, true)?;
            snapshot.called.add(level.clone(), |it| it.parent_element_instance_key);
        }
        snapshot.read_scopes(api)?;
        snapshot.read_variables(api)?;
        snapshot.read_waits(api)?;
        snapshot.read_assignees(api)?;
        Ok(snapshot)
    }

    /// Reads the element instances at one call depth. Returns the active call activities.
    fn read_level(
        &mut self,
        api: &Api,
        definitions: &Definitions,
        instances: Vec<ProcessInstance>,
    ) -> Read<Vec<Key>> {
        let (mut known, mut with_history, mut without) = (Vec::new(), Vec::new(), Vec::new());
        for instance in instances {
            let key = instance.process_instance_key;
            let Ok(process) = definitions.process(&instance) else { continue };
            if !instance.is_running() || self.trees.contains_key(&key) {
                continue;
            }
            if instance.has_incident || needs_history(&process) {
                with_history.push(key);
            } else {
                without.push(key);
            }
            known.push((instance, process));
        }
        let mut rows = Grouped::<ElementInstance>::default();
        for (filter, keys) in [(json!({}), with_history), (json!({"state": "ACTIVE"}), without)] {
            let found = api.elements(&filter, "processInstanceKey", &keys)?;
            rows.add(found, |it| it.process_instance_key);
        }
        let mut calls = Vec::new();
        for (instance, process) in known {
            let key = instance.process_instance_key;
            let tree = Tree::new(instance, process, rows.0.remove(&key).unwrap_or_default());
            let is_call = |it: &&Node| it.row.r#type == "CALL_ACTIVITY";
            calls.extend(tree.active().filter(is_call).map(|it| it.key));
            self.trees.insert(key, tree);
        }
        Ok(calls)
    }

    /// Finds the parents that the model leaves open, and the flows that gateways have chosen.
    fn read_scopes(&mut self, api: &Api) -> Read<()> {
        let scopes: Vec<Key> = self.trees.values().flat_map(Tree::ambiguous_scopes).collect();
        let mut parents: BTreeMap<Key, Key> = BTreeMap::new();
        // A result does not say which alternative of `$or` it matches. So the scopes are numbered from 1, and each search
        // names those with one bit set: the searches that return a child spell the number of its parent.
        for scopes in scopes.chunks(api.alternatives_max()) {
            let mut numbers: BTreeMap<Key, usize> = BTreeMap::new();
            for bit in (0..=scopes.len().ilog2()).map(|exponent| 1_usize << exponent) {
                let numbered = (1_usize..).zip(scopes).filter(|(number, _)| number & bit != 0);
                let keys: Vec<Key> = numbered.map(|(_, key)| *key).collect();
                let children: Vec<ElementInstance> =
                    api.elements(&json!({}), "elementInstanceScopeKey", &keys)?;
                for child in children {
                    *numbers.entry(child.element_instance_key).or_default() |= bit;
                }
            }
            let parent = |(child, number): (Key, usize)| Some((child, *scopes.get(number - 1)?));
            parents.extend(numbers.into_iter().filter_map(parent));
        }
        for (key, tree) in &mut self.trees {
            tree.link(&parents);
            let path = format!("/v2/process-instances/{key}/sequence-flows");
            if tokens::needs_flows(tree) {
                let flows: Flows = api.remote.get(&path)?;
                tree.flows = flows.items.into_iter().map(|it| it.element_id).collect();
            }
        }
        Ok(())
    }

    fn elements(&self, is_wanted: impl Fn(&Tree, &Node) -> bool) -> Vec<Key> {
        let mut keys = Vec::new();
        for tree in self.trees.values() {
            keys.extend(tree.nodes.values().filter(|it| is_wanted(tree, it)).map(|it| it.key));
        }
        keys
    }

    fn instances(&self, is_wanted: impl Fn(&Tree) -> bool) -> Vec<Key> {
        self.trees.iter().filter(|(_, tree)| is_wanted(tree)).map(|(key, _)| *key).collect()
    }

    /// Long values come in requests of their own: a page of them could exceed any limit.
    fn read_variables(&mut self, api: &Api) -> Read<()> {
        let scopes =
            self.elements(|tree, node| node.is_active() || compensation::may_be_kept(tree, node));
        let mut rows: Vec<Variable> = api.by_keys((VARIABLES, "scopeKey"), &scopes, true)?;
        let mut truncated: Vec<&mut Variable> =
            rows.iter_mut().filter(|it| it.is_truncated).collect();
        for variables in truncated.chunks_mut(CAMUNDA8_LONG_VARIABLES_MAX) {
            let keys: Vec<Key> = variables.iter().map(|it| it.variable_key).collect();
            let mut found: Vec<Variable> =
                api.by_keys((WHOLE_VARIABLES, "variableKey"), &keys, true)?;
            for variable in variables {
                let key = variable.variable_key;
                let path = format!("/v2/variables/{key}");
                let at = found.iter().position(|it| it.variable_key == key && !it.is_truncated);
                let whole: Option<Variable> = match at {
                    Some(at) => Some(found.swap_remove(at)),
                    None => api.find(&path)?.map(|reply| reply.json(&path)).transpose()?,
                };
                if let Some(whole) = whole {
                    (variable.value, variable.is_truncated) = (whole.value, whole.is_truncated);
                }
            }
        }
        self.variables.add(rows, |it| it.scope_key);
        Ok(())
    }

    fn read_waits(&mut self, api: &Api) -> Read<()> {
        let (features, by_element, by_instance) =
            (&api.features, "elementInstanceKey", "processInstanceKey");
        let keys = self.elements(|_, node| node.is_active());
        self.jobs.add(api.by_keys((JOBS, by_element), &keys, true)?, |it| it.element_instance_key);

        let keys = self.instances(|tree| {
            tree.active().any(|it| matches!(tree.element(it).kind, ElementKind::UserTask(_)))
        });
        let rows = api.by_keys((USER_TASKS, by_instance), &keys, features.has_task_in)?;
        self.tasks.add(rows, |it| it.element_instance_key);

        let keys = self.instances(|tree| {
            features.has_incident_in
                || tree.instance.has_incident
                || tree.active().any(|it| it.row.has_incident || subscriptions::has_timer(tree, it))
        });
        let rows: Vec<Incident> =
            api.by_keys((INCIDENTS, by_instance), &keys, features.has_incident_in)?;
        let (resolved, rows) = rows.into_iter().partition(|it| it.state == "RESOLVED");
        self.resolved.add(resolved, |it| it.element_instance_key);
        self.incidents.add(rows, |it| it.element_instance_key);

        let keys = self.elements(|tree, node| {
            node.is_active()
                && subscriptions::events(tree, node)
                    .iter()
                    .any(|it| matches!(it.definition, EventDefinition::Message(_)))
        });
        let rows = api.by_keys((SUBSCRIPTIONS, by_element), &keys, true)?;
        self.messages.add(rows, |it| it.element_instance_key);

        let keys = self.elements(|_, node| {
            features.has_wait_states
                && node.is_active()
                && node.row.r#type == "INTERMEDIATE_CATCH_EVENT"
        });
        let rows = api.by_keys((WAIT_STATES, by_element), &keys, true)?;
        self.waits.add(rows, |it| it.element_instance_key);

        let keys = self.instances(|tree| subscriptions::message_start(tree).is_some());
        let rows = api.by_keys((CORRELATIONS, by_instance), &keys, true)?;
        self.correlations.add(rows, |it| it.process_instance_key);
        Ok(())
    }

    /// Only Tasklist knows who has claimed a job-based user task. Its API ends with 8.9, and may be turned off.
    fn read_assignees(&mut self, api: &Api) -> Read<()> {
        let keys = self.elements(|tree, node| {
            node.is_active() && matches!(tree.element(node).kind, ElementKind::UserTaskJob(_))
        });
        let jobs = keys.iter().flat_map(|key| self.jobs.of(*key));
        for job in jobs.filter(|it| it.is_open() && it.kind == "BPMN_ELEMENT") {
            let reply = api.fetch(&format!("/v1/tasks/{}", job.job_key), None)?;
            let task: Value = serde_json::from_slice(&reply.body).unwrap_or_default();
            if reply.is_success() && task["id"] == job.job_key.to_string() {
                self.assignees.insert(job.job_key, task["assignee"].as_str().map(str::to_owned));
            }
        }
        Ok(())
    }

    /// The running instances that a call activity has called.
    pub(super) fn running_calls(&self, key: Key) -> impl Iterator<Item = &ProcessInstance> {
        self.called.of(key).iter().filter(|it| it.is_running())
    }

    /// The names of the local variables of a scope.
    pub(super) fn names(&self, key: Key) -> BTreeSet<&str> {
        self.variables.of(key).iter().map(|it| it.name.as_str()).collect()
    }
}
