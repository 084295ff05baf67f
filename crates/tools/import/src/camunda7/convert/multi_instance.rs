//! The progress of a multi-instance activity, which Camunda 7 keeps in variables.

use skep_bpmn::model::ElementKind;
use skep_rest_model::hierarchy::HierarchyMultiInstance;

use super::variables::{ByExecution, Variables, insert};
use super::{BODY, Converter};
use crate::camunda7::api::{Fault, Read};
use crate::camunda7::rows::creation_rank;

const COUNT: &str = "nrOfInstances";
/// It starts at 0 in Camunda 7, and at 1 in Skep.
const LOOP_COUNTER: &str = "loopCounter";

fn number(variables: &Variables, name: &str) -> Option<u32> {
    variables.get(name)?.parse().ok()
}

impl Converter<'_> {
    /// `variables` are those that the source attributes to the body. Some of them belong to its iterations.
    pub(super) fn add_progress(&mut self, body: usize, mut variables: ByExecution<'_>) -> Read<()> {
        let (element, children) = (self.nodes[body].element, self.nodes[body].children.clone());
        let contradiction =
            || Fault::Changed(format!("the counters of '{}' do not fit its instances", element.id));
        let own = variables.iter().find(|it| it.1.contains_key(COUNT)).map(|it| *it.0);
        let mut own = own.and_then(|id| variables.remove(id)).ok_or_else(contradiction)?;
        let mut take = |name: &str| own.remove(name).and_then(|it| it.parse::<u32>().ok());
        let counters = (take(COUNT), take("nrOfCompletedInstances"), take("nrOfActiveInstances"));
        let (Some(count), Some(completed), Some(active)) = counters else {
            return Err(contradiction());
        };
        if active as usize != children.len() {
            return Err(contradiction());
        }
        let is_sequential = own.contains_key(LOOP_COUNTER);
        match children[..] {
            [child] if is_sequential => self.merge(child, own)?,
            _ => self.nodes[body].variables = own,
        }
        let mut unplaced = Vec::new();
        for (execution, variables) in variables {
            let mut owners = self.by_execution.get(execution).into_iter().flatten().copied();
            match owners.find(|at| self.nodes[*at].parent == Some(body)) {
                Some(child) => self.merge(child, variables)?,
                None => unplaced.push(variables),
            }
        }
        let mut lacking = children.clone();
        lacking.retain(|at| !self.nodes[*at].variables.contains_key(LOOP_COUNTER));
        if lacking.len() != unplaced.len() {
            return Err(contradiction());
        }
        self.match_by_age(body, lacking, unplaced)?;
        let mut started = count;
        for child in children {
            let node = &mut self.nodes[child];
            let counter = number(&node.variables, LOOP_COUNTER).ok_or_else(contradiction)?;
            let counter = counter.saturating_add(1);
            node.variables.insert(LOOP_COUNTER.to_owned(), counter.to_string());
            node.out.loop_counter = counter;
            if is_sequential {
                started = counter;
            }
        }
        self.nodes[body].out.multi_instance = Some(HierarchyMultiInstance {
            count: Some(count),
            started: Some(started),
            completed: Some(completed),
            ..HierarchyMultiInstance::default()
        });
        Ok(())
    }

    fn merge(&mut self, at: usize, variables: Variables) -> Read<()> {
        let scope = &mut self.nodes[at].variables;
        variables.into_iter().try_for_each(|(name, value)| insert(scope, &name, value))
    }

    /// A task that is a scope, like an external task, has its item on a parent execution, and the API names no parents.
    /// Such instances start in the order of their loop counters, unless each starts asynchronously.
    fn match_by_age(
        &mut self,
        body: usize,
        mut children: Vec<usize>,
        mut items: Vec<Variables>,
    ) -> Read<()> {
        let element = self.nodes[body].element;
        let id = &*element.id;
        if children.len() > 1 {
            let rank = |at: &usize| creation_rank(self.nodes[*at].executions.first()?);
            children.sort_by_key(rank);
            let definition = Some(&self.snapshot.instance.definition_id);
            let is_async = self.catalog.job_definitions.values().any(|it| {
                it.process_definition_id.as_ref() == definition
                    && it.activity_id.as_deref() == Some(id)
                    && it.job_configuration.as_deref() == Some("async-before")
            });
            let is_ordered = !is_async && children.iter().all(|at| rank(at).is_some());
            let are_alike = !matches!(element.kind, ElementKind::UserTask(_))
                && children.iter().all(|at| self.nodes[*at].variables.is_empty());
            if !is_ordered && !are_alike {
                return Err(Fault::Blocked(format!(
                    "the source does not tell which item each instance in '{id}{BODY}' has, and they differ. Let it \
                     run on until one is left"
                )));
            }
            self.notes.derive("order of the instances", id);
        }
        items.sort_by_key(|it| number(it, LOOP_COUNTER));
        children.into_iter().zip(items).try_for_each(|(at, item)| self.merge(at, item))
    }
}
