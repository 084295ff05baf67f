//! Reads the state of many process instances: in bulk where the API can filter by their ids, otherwise concurrently.
//!
//! The responses are no snapshot of the database. The tree is read first, then the variables, and the wait states last.
//! So if `convert` finds the wait state of each leaf, and no other, the instance has not moved in between.

use std::collections::{BTreeMap, BTreeSet};

use serde::de::IgnoredAny;
use serde_json::{Value, json};
use skep_bpmn::model::ElementKind;
use skep_terminal::failure::Failure;

use super::api::{Api, Fault, Read};
use super::catalog::Catalog;
use super::rows::{
    Activity, Date, ExternalTask, HistoricActivity, HistoricInstance, IdentityLink, Incident, Job,
    ProcessInstance, Row, Subscription, Task, Variable,
};
use super::{BinaryVariables, Values};
use crate::http::escaped;
use crate::limits::CAMUNDA7_BATCH_INSTANCES;

/// The API has no query for them, only two requests for each task in the history.
const ENDED_TASKS: &str =
    "the comments and attachments of ended tasks are not read; any are left out";

/// One process instance, without those that it has called.
pub(super) struct Snapshot {
    pub(super) instance: ProcessInstance,
    pub(super) tree: Activity,
    pub(super) start_time: Option<Date>,
    pub(super) variables: Vec<Variable>,
    /// Of bytes and files, by the id of the variable.
    pub(super) contents: BTreeMap<String, Vec<u8>>,
    pub(super) external_tasks: Vec<ExternalTask>,
    pub(super) tasks: Vec<Task>,
    /// By the id of the task.
    pub(super) links: BTreeMap<String, Vec<IdentityLink>>,
    pub(super) jobs: Vec<Job>,
    pub(super) subscriptions: Vec<Subscription>,
    pub(super) incidents: Vec<Incident>,
    /// The finished ones too, if it has a timer cycle or a token at a join. Empty if the source keeps none.
    pub(super) history: Vec<HistoricActivity>,
    /// The called instance of each call activity instance.
    pub(super) calls: BTreeMap<String, String>,
    /// Warnings about its comments and attachments, which are not imported.
    pub(super) left_out: Vec<String>,
    /// The names of the variables that hold the id of a running instance.
    pub(super) id_variables: BTreeSet<String>,
}

/// By the id of the process instance. One that has ended is missing.
pub(super) type Snapshots = BTreeMap<String, Read<Snapshot>>;

pub(super) struct Reader<'a> {
    pub(super) api: &'a Api,
    pub(super) catalog: &'a Catalog,
    pub(super) values: &'a Values,
}

type Grouped<T> = BTreeMap<String, Vec<T>>;

/// Stores the outcome of a step for one instance. A fatal fault ends the run.
fn settle(snapshots: &mut Snapshots, id: &str, outcome: Read<()>) -> Result<(), Failure> {
    match outcome {
        Ok(()) => {}
        Err(Fault::Fatal(failure)) => return Err(failure),
        Err(fault) => drop(snapshots.insert(id.to_owned(), Err(fault))),
    }
    Ok(())
}

/// Applies the result of a request to its instance.
fn apply<T>(
    snapshots: &mut Snapshots,
    id: &str,
    result: Read<T>,
    store: impl FnOnce(&mut Snapshot, T),
) -> Result<(), Failure> {
    let Some(Ok(snapshot)) = snapshots.get_mut(id) else { return Ok(()) };
    let outcome = result.map(|value| store(snapshot, value));
    settle(snapshots, id, outcome)
}

impl Reader<'_> {
    /// Reads root instances, and level by level those that they have called.
    pub(super) fn hierarchies(&self, roots: &[String]) -> Read<Snapshots> {
        let (mut all, mut level) = (Snapshots::new(), roots.to_vec());
        let can_split = roots.len() > 1;
        while !level.is_empty() {
            let mut called = Vec::new();
            for ids in level.chunks(CAMUNDA7_BATCH_INSTANCES) {
                let found = self.instances(ids, can_split)?;
                called.extend(found.values().flatten().flat_map(|it| it.calls.values().cloned()));
                all.extend(found);
            }
            called.retain(|id| !all.contains_key(id));
            level = called;
        }
        super::instance_ids::mark(self.api, &mut all)?;
        Ok(all)
    }

    fn instances(&self, ids: &[String], can_split: bool) -> Read<Snapshots> {
        // An unknown filter is ignored, and its name depends on the list.
        let query = (&json!({"processInstanceIds": ids}), can_split);
        let query_in = (&json!({"processInstanceIdIn": ids}), can_split);
        let instances =
            self.bulk("/process-instance", query, |it: &ProcessInstance| Some(&it.id))?;
        let instances = instances.into_values().flatten().filter(|it| ids.contains(&it.id));
        let instances: Vec<ProcessInstance> = instances.collect();
        let paths = instances
            .iter()
            .map(|it| format!("/process-instance/{}/activity-instances", escaped(&it.id)));
        let trees = self.api.each::<Activity>(paths)?;
        let mut histories =
            self.bulk("/history/process-instance", query, |it: &HistoricInstance| Some(&it.id))?;
        // Deserializing runs application code in the source, and can write the value back.
        let list = "/variable-instance?deserializeValues=false";
        let mut variables =
            self.bulk(list, query_in, |it: &Variable| it.process_instance_id.as_ref())?;
        let mut external_tasks = self.bulk("/external-task", query_in, |it: &ExternalTask| {
            it.process_instance_id.as_ref()
        })?;
        let task_query = json!({"processInstanceIdIn": ids, "withCommentAttachmentInfo": true});
        let mut tasks = self
            .bulk("/task", (&task_query, can_split), |it: &Task| it.process_instance_id.as_ref())?;
        let mut jobs = self.bulk("/job", query, |it: &Job| it.process_instance_id.as_ref())?;

        let mut snapshots = Snapshots::new();
        for (instance, tree) in instances.into_iter().zip(trees) {
            let id = instance.id.clone();
            let tree = match self.catalog.definition(&instance.definition_id).and(tree) {
                Ok(tree) => tree,
                Err(fault) => {
                    settle(&mut snapshots, &id, Err(fault))?;
                    continue;
                }
            };
            let snapshot = Snapshot {
                instance,
                tree,
                start_time: histories.remove(&id).and_then(|it| it.first()?.start_time),
                variables: variables.remove(&id).unwrap_or_default(),
                contents: BTreeMap::new(),
                external_tasks: external_tasks.remove(&id).unwrap_or_default(),
                tasks: tasks.remove(&id).unwrap_or_default(),
                links: BTreeMap::new(),
                jobs: jobs.remove(&id).unwrap_or_default(),
                subscriptions: Vec::new(),
                incidents: Vec::new(),
                history: Vec::new(),
                calls: BTreeMap::new(),
                left_out: Vec::new(),
                id_variables: BTreeSet::new(),
            };
            snapshots.insert(id, Ok(snapshot));
        }
        self.add_details(&mut snapshots)?;
        Ok(snapshots)
    }

    /// The rows of a query, by their process instance.
    fn bulk<T: Row>(
        &self,
        list: &str,
        (query, can_split): (&Value, bool),
        owner: fn(&T) -> Option<&String>,
    ) -> Read<Grouped<T>> {
        let rows: Vec<T> = if can_split {
            self.api.list_once(list, query)?
        } else {
            self.api.list(list, Some(query))?
        };
        let mut grouped = Grouped::new();
        for row in rows {
            grouped.entry(owner(&row).cloned().unwrap_or_default()).or_default().push(row);
        }
        Ok(grouped)
    }

    /// Reads a list for each instance that needs it. `list` gives its path up to the value of `processInstanceId`.
    fn add_lists<T: Row>(
        &self,
        snapshots: &mut Snapshots,
        list: impl Fn(&Snapshot) -> Option<&'static str>,
        store: fn(&mut Snapshot, Vec<T>),
    ) -> Result<(), Failure> {
        let needed = snapshots.values().flatten().filter_map(|it| {
            let id = &it.instance.id;
            Some((id.clone(), format!("{}processInstanceId={}", list(it)?, escaped(id))))
        });
        let (ids, lists): (Vec<String>, Vec<String>) = needed.unzip();
        let mut results = ids.iter().zip(self.api.each_list::<T>(&lists)?);
        results.try_for_each(|(id, rows)| apply(snapshots, id, rows, store))
    }

    fn add_details(&self, snapshots: &mut Snapshots) -> Result<(), Failure> {
        let subscriptions = |it: &Snapshot| {
            let definition = self.catalog.definition(&it.instance.definition_id).ok()?;
            definition.original.subscribes.then_some("/event-subscription?")
        };
        self.add_lists(snapshots, subscriptions, |it, rows| it.subscriptions = rows)?;
        let history = |it: &Snapshot| {
            Some(match self.needs_finished_activities(it) {
                true => "/history/activity-instance?",
                false => "/history/activity-instance?unfinished=true&",
            })
        };
        self.add_lists(snapshots, history, |it, rows| it.history = rows)?;
        let incidents = |it: &Snapshot| {
            let has_any = it.jobs.iter().any(|job| job.retries <= 0)
                || it.tree.any(&|it| it.incident_ids.as_ref().is_none_or(|ids| !ids.is_empty()));
            has_any.then_some("/incident?")
        };
        self.add_lists(snapshots, incidents, |it, rows| it.incidents = rows)?;

        let mut tasks = Vec::new();
        for it in snapshots.values().flatten() {
            tasks.extend(it.tasks.iter().map(|task| (it.instance.id.clone(), task.id.clone())));
        }
        let paths = tasks.iter().map(|it| format!("/task/{}/identity-links", escaped(&it.1)));
        let links = self.api.each::<Vec<IdentityLink>>(paths)?;
        for ((id, task), links) in tasks.into_iter().zip(links) {
            apply(snapshots, &id, links, |it, links| drop(it.links.insert(task, links)))?;
        }

        self.add_left_out(snapshots)?;

        for id in snapshots.keys().cloned().collect::<Vec<_>>() {
            let Some(Ok(snapshot)) = snapshots.get_mut(&id) else { continue };
            let outcome = self.add_calls(snapshot).and_then(|()| self.add_contents(snapshot));
            settle(snapshots, &id, outcome)?;
        }
        Ok(())
    }

    /// Looks for comments and attachments. They are history, which an older release or a restricted user may not return.
    fn add_left_out(&self, snapshots: &mut Snapshots) -> Result<(), Failure> {
        let (mut subjects, mut paths) = (Vec::new(), Vec::new());
        for it in snapshots.values_mut().flatten() {
            let id = &it.instance.id;
            let definition = self.catalog.definition(&it.instance.definition_id).ok();
            if definition.is_some_and(|definition| {
                let mut elements = definition.model.elements.iter();
                elements.any(|element| matches!(element.kind, ElementKind::UserTask(_)))
            }) {
                it.left_out.push(ENDED_TASKS.to_owned());
            }
            subjects.push((id.clone(), "the comments of a process instance".to_owned()));
            paths.push(format!("/process-instance/{}/comment", escaped(id)));
            for task in &it.tasks {
                let element = task.task_definition_key.as_deref().unwrap_or("a subtask");
                for (list, has_any) in [("comment", task.comment), ("attachment", task.attachment)]
                {
                    let subject = format!("the {list}s of '{element}'");
                    match has_any {
                        Some(true) => it.left_out.push(format!("{subject} are left out")),
                        Some(false) => {}
                        None => {
                            subjects.push((id.clone(), subject));
                            paths.push(format!("/task/{}/{list}", escaped(&task.id)));
                        }
                    }
                }
            }
        }
        let lists = self.api.each::<Vec<IgnoredAny>>(paths)?;
        for ((id, subject), rows) in subjects.into_iter().zip(lists) {
            let warning = match rows {
                Ok(rows) if rows.is_empty() => continue,
                Ok(_) => format!("{subject} are left out"),
                Err(Fault::Fatal(failure)) => return Err(failure),
                Err(_) => format!("{subject} cannot be read; any are left out"),
            };
            if let Some(Ok(snapshot)) = snapshots.get_mut(&id) {
                snapshot.left_out.push(warning);
            }
        }
        Ok(())
    }

    fn has_element(
        &self,
        it: &Snapshot,
        activity: &Activity,
        is: fn(&ElementKind) -> bool,
    ) -> bool {
        let definition = self.catalog.definition(&it.instance.definition_id).ok();
        let element = definition.and_then(|it| it.model.find(&activity.activity_id));
        element.is_some_and(|(_, element)| is(&element.kind))
    }

    fn needs_finished_activities(&self, it: &Snapshot) -> bool {
        let ids = it.jobs.iter().filter_map(|job| job.job_definition_id.as_ref());
        ids.filter_map(|id| self.catalog.job_definitions.get(id)).any(|job| job.cycle().is_some())
            || it.tree.any(&|activity| self.has_element(it, activity, ElementKind::joins))
    }

    /// Only history says which call activity has called which instance. A single call needs none.
    fn add_calls(&self, it: &mut Snapshot) -> Read<()> {
        let (mut open, mut callers) = (vec![&it.tree], BTreeSet::new());
        while let Some(activity) = open.pop() {
            open.extend(&activity.child_activity_instances);
            if self.has_element(it, activity, |kind| matches!(kind, ElementKind::CallActivity(_))) {
                callers.insert(activity.id.clone());
            }
        }
        for past in it.history.iter().filter(|past| callers.contains(&past.id)) {
            it.calls
                .extend(past.called_process_instance_id.clone().map(|id| (past.id.clone(), id)));
        }
        if callers.len() == 1 && it.calls.is_empty() {
            let list =
                format!("/process-instance?superProcessInstance={}", escaped(&it.instance.id));
            let called = self.api.list::<ProcessInstance>(&list, None)?;
            if called.len() == 1 {
                it.calls.extend(callers.into_iter().zip(called.into_iter().map(|it| it.id)));
            }
        }
        Ok(())
    }

    fn add_contents(&self, it: &mut Snapshot) -> Read<()> {
        let Values { binary_variables, mappings } = self.values;
        for variable in &it.variables {
            let is_needed =
                *binary_variables == BinaryVariables::Base64 || mappings.has(&variable.name);
            if is_needed && matches!(variable.r#type.as_deref(), Some("Bytes" | "File")) {
                let path = format!("/variable-instance/{}/data", escaped(&variable.id));
                it.contents.insert(variable.id.clone(), self.api.bytes(&path)?);
            }
        }
        Ok(())
    }
}
