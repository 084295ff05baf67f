//! The modification plan, and all its validation errors.

use std::collections::{BTreeMap, BTreeSet};

use skep_bpmn::Process;
use skep_bpmn::model::ElementIndex;
use skep_protocol::{
    ActivateInstruction, ElementType, Key, NO_KEY, ProcessInstanceModificationRecord,
    TerminateInstruction, VariableInstruction,
};

use crate::context::Context;
use crate::limits::{MODIFICATION_ACTIVATIONS_MAX, MODIFICATION_ERRORS_MAX};
use crate::model::navigation::{closed_between, instances_of, startable, way};
use crate::state::{ElementInstance, Lifecycle};
use crate::value::document;

/// An element that will begin.
pub(super) struct Begin {
    /// The innermost scope around it that is there already.
    pub(super) scope_key: Key,
    pub(super) target: ElementIndex,
    pub(super) variables: Vec<VariableInstruction>,
}

pub(super) struct Plan {
    pub(super) begins: Vec<Begin>,
    /// Element instances that were named to end.
    pub(super) ending: BTreeSet<Key>,
    /// Those that will: scopes in which nothing would be left end with them.
    pub(super) ends: BTreeSet<Key>,
    /// (scope, flow) to the number of tokens that wait at a join and are removed.
    pub(super) tokens: BTreeMap<(Key, String), u32>,
}

struct Planner<'a, 'context> {
    context: &'a Context<'context>,
    process: &'a Process,
    root_key: Key,
    plan: Plan,
    blockers: Vec<String>,
    /// (scope, element id) to the instances that stay active.
    staying: BTreeMap<(Key, &'a str), Vec<Key>>,
}

impl Plan {
    /// Checks all instructions; otherwise everything that stands in the way.
    pub(super) fn new(
        context: &mut Context<'_>,
        root_key: Key,
        value: &ProcessInstanceModificationRecord,
    ) -> Result<Self, Vec<String>> {
        let root =
            context.current(root_key).map_err(|problem| vec![problem.message.to_string()])?;
        let plan = Self {
            begins: Vec::new(),
            ending: BTreeSet::new(),
            ends: BTreeSet::new(),
            tokens: BTreeMap::new(),
        };
        let process = &root.definition.process;
        let mut planner = Planner {
            context,
            process,
            root_key,
            plan,
            blockers: Vec::new(),
            staying: BTreeMap::new(),
        };
        planner.read(value);
        if planner.has_given_up() {
            planner.blockers.push("further instructions were not checked".to_owned());
        }
        planner.end_empty_scopes();
        if planner.blockers.is_empty() { Ok(planner.plan) } else { Err(planner.blockers) }
    }
}

impl Planner<'_, '_> {
    fn read(&mut self, value: &ProcessInstanceModificationRecord) {
        let mut moves = Vec::new();
        let mut seen = BTreeSet::new();
        for instruction in &value.terminate_instructions {
            let is_new = seen.insert((instruction.element_instance_key, &instruction.element_id));
            if !is_new || self.has_given_up() || !self.remove_tokens(instruction).is_empty() {
                continue;
            }
            let ends = self.named(instruction);
            self.plan.ending.extend(ends);
        }
        let mut activations = value.activate_instructions.len();
        for instruction in &value.move_instructions {
            if activations > MODIFICATION_ACTIVATIONS_MAX || self.has_given_up() {
                break;
            }
            let (Some(source), Some(target)) = (&instruction.source, &instruction.target) else {
                self.blockers.push("a move instruction names no source or no target".to_owned());
                continue;
            };
            let sources = self.leave(source);
            activations += sources.len();
            moves.push((sources, target, instruction.infers_ancestor));
        }
        if activations > MODIFICATION_ACTIVATIONS_MAX {
            return self.blockers.push(format!(
                "it activates more than {MODIFICATION_ACTIVATIONS_MAX} elements: split it into several modifications"
            ));
        }
        for instruction in &value.activate_instructions {
            self.activate(instruction, instruction.ancestor_scope_key);
        }
        for (sources, target, infers_ancestor) in moves {
            for around in sources {
                let ancestor = if infers_ancestor {
                    self.common_scope(&around, &target.element_id)
                } else {
                    target.ancestor_scope_key
                };
                if !self.activate(target, ancestor) {
                    // The others would say the same.
                    break;
                }
            }
        }
    }

    fn has_given_up(&self) -> bool {
        self.blockers.len() >= MODIFICATION_ERRORS_MAX
    }

    /// Plans to end the source of a move. Returns the scopes around each place that is left, the innermost first.
    fn leave(&mut self, source: &TerminateInstruction) -> Vec<Vec<Key>> {
        let context = self.context;
        let scopes = self.remove_tokens(source);
        if !scopes.is_empty() {
            let with_outer =
                |scope| std::iter::once(scope).chain(context.state.around(scope)).collect();
            return scopes.into_iter().map(with_outer).collect();
        }
        let sources = self.named(source);
        self.plan.ending.extend(&sources);
        sources.into_iter().map(|key| context.state.around(key)).collect()
    }

    /// Plans to terminate a join, and returns the scopes in which tokens wait at it.
    fn remove_tokens(&mut self, instruction: &TerminateInstruction) -> BTreeSet<Key> {
        let found = self
            .process
            .find(&instruction.element_id)
            .filter(|(_, it)| it.kind.joins() && instruction.element_instance_key == NO_KEY);
        let Some((index, join)) = found else { return BTreeSet::new() };
        let context = self.context;
        let scopes = instances_of(
            &context.state,
            self.process,
            self.root_key,
            join.scope.unwrap_or(ElementIndex::PROCESS),
        );
        let mut waiting = BTreeSet::new();
        for scope in scopes.into_iter().flat_map(|key| context.state.inner_scopes(key)) {
            context.state.each_waiting(scope, |gateway, flow, count| {
                if *gateway == *join.id {
                    waiting.insert(scope);
                    self.plan.tokens.insert((scope, flow.to_owned()), count);
                }
            });
        }
        self.plan.ending.extend(instances_of(&context.state, self.process, self.root_key, index));
        waiting
    }

    /// The element instances that an instruction ends.
    fn named(&mut self, instruction: &TerminateInstruction) -> Vec<Key> {
        let (key, id) = (instruction.element_instance_key, &instruction.element_id);
        if key != NO_KEY {
            let instance = self.context.state.element_instances.get(&key);
            let is_here = instance.is_some_and(|instance| {
                instance.record.process_instance_key == self.root_key && key != self.root_key
            });
            if is_here {
                return vec![key];
            }
            let hint = if key == self.root_key {
                ": cancel the process instance instead, or specify a joining gateway by its element id"
            } else {
                ""
            };
            self.blockers.push(format!(
                "there is no element instance '{key}' in it that can be terminated{hint}"
            ));
            return Vec::new();
        }
        let Some((index, _)) =
            self.process.find(id).filter(|(index, _)| *index != ElementIndex::PROCESS)
        else {
            self.blockers.push(format!(
                "the process '{}' has no element '{id}' to terminate",
                self.process.id
            ));
            return Vec::new();
        };
        let found = instances_of(&self.context.state, self.process, self.root_key, index);
        if found.is_empty() {
            self.blockers.push(format!("no instance of element '{id}' is active"));
        }
        found
    }

    /// The innermost scope around a source that the target is in, too.
    fn common_scope(&self, around: &[Key], target_id: &str) -> Key {
        let Some((target, _)) = self.process.find(target_id) else { return NO_KEY };
        let holds = |key: &&Key| {
            let index = self.index_of(**key);
            index.is_some_and(|index| !way(self.process, index, target).is_empty())
        };
        around.iter().find(holds).copied().unwrap_or(NO_KEY)
    }

    fn index_of(&self, key: Key) -> Option<ElementIndex> {
        if key == self.root_key {
            return Some(ElementIndex::PROCESS);
        }
        let read = |instance: &ElementInstance| instance.record.element_id.clone();
        let id = self.context.state.element_instances.read(&key, read)?;
        let id = id.split_once('#').map_or(&*id, |(id, _)| id);
        Some(self.process.find(id)?.0)
    }

    /// Plans a beginning; `false`: something stands in the way.
    fn activate(&mut self, instruction: &ActivateInstruction, ancestor: Key) -> bool {
        if self.has_given_up() {
            return false;
        }
        let id = &instruction.element_id;
        let found = startable(self.process, id).and_then(|target| {
            let place = self.place(instruction, target, ancestor);
            place.map_err(|reason| format!("'{id}' cannot be activated: {reason}"))
        });
        match found {
            Ok(begin) => {
                self.plan.begins.push(begin);
                true
            }
            Err(reason) => {
                if !self.blockers.contains(&reason) {
                    self.blockers.push(reason);
                }
                false
            }
        }
    }

    fn place(
        &mut self,
        instruction: &ActivateInstruction,
        target: ElementIndex,
        ancestor: Key,
    ) -> Result<Begin, String> {
        self.check_variables(instruction, target)?;
        let mut scope_key = self.root_key;
        let mut from = ElementIndex::PROCESS;
        if ancestor != NO_KEY {
            let instance = self.context.state.element_instances.get(&ancestor);
            if instance.is_none_or(|instance| instance.record.process_instance_key != self.root_key)
            {
                return Err(format!(
                    "its ancestor '{ancestor}' is not an active element instance of the process instance"
                ));
            }
            let holds = |index: &ElementIndex| !way(self.process, *index, target).is_empty();
            from = self.index_of(ancestor).filter(holds).ok_or_else(|| {
                format!("its ancestor '{ancestor}' does not contain it in the model")
            })?;
            self.check_ancestor(ancestor)?;
            scope_key = ancestor;
        }
        let way = way(self.process, from, target);
        let mut done = 0;
        for index in way.iter().take(way.len().saturating_sub(1)) {
            let id = &self.process.element(*index).id;
            let inside = self.staying.entry((scope_key, id)).or_insert_with(|| {
                let children = self.context.state.scopes_at(scope_key, id).into_iter();
                children.filter(|key| !self.plan.ending.contains(key)).collect()
            });
            match inside.as_slice() {
                [] => break,
                [one] if self.process.element(*index).multi_instance.is_none() => {
                    scope_key = *one;
                    done += 1;
                }
                [_] => break,
                several => {
                    let named: Vec<_> =
                        several.iter().take(5).map(|key| format!("'{key}'")).collect();
                    return Err(format!(
                        "its enclosing scope '{id}' has {} active instances ({}{}): specify one as the ancestor",
                        several.len(),
                        named.join(", "),
                        if several.len() > named.len() { ", ..." } else { "" }
                    ));
                }
            }
        }
        if let Some(reason) = closed_between(self.process, way.get(done..).unwrap_or_default()) {
            return Err(reason);
        }
        let goes_on =
            |instance: &ElementInstance| instance.runs() || instance.is(Lifecycle::Activating);
        if self.context.state.element_instances.read(&scope_key, goes_on) != Some(true) {
            return Err(format!(
                "its enclosing scope '{scope_key}' is already completing or terminating"
            ));
        }
        let variables = instruction.variable_instructions.clone();
        Ok(Begin { scope_key, target, variables })
    }

    /// Whether an ancestor can hold a new element instance.
    fn check_ancestor(&self, key: Key) -> Result<(), String> {
        let instances = &self.context.state.element_instances;
        if instances.read(&key, |it| it.record.element_type())
            == Some(ElementType::MultiInstanceBody)
        {
            return Err(format!(
                "its ancestor '{key}' is a multi-instance body: specify one of its instances as the ancestor"
            ));
        }
        let ends = |key: &Key| self.plan.ending.contains(key);
        if ends(&key) || self.context.state.around(key).iter().any(ends) {
            return Err(format!(
                "the same modification terminates its ancestor '{key}': specify a scope that remains active"
            ));
        }
        Ok(())
    }

    fn check_variables(
        &self,
        instruction: &ActivateInstruction,
        target: ElementIndex,
    ) -> Result<(), String> {
        let way = way(self.process, ElementIndex::PROCESS, target);
        for VariableInstruction { element_id, variables } in &instruction.variable_instructions {
            let is_around = element_id.is_empty()
                || **element_id == *self.process.id
                || way.iter().any(|index| *self.process.element(*index).id == **element_id);
            if !is_around {
                return Err(format!(
                    "variables are given for '{element_id}', which is neither the element nor an enclosing scope"
                ));
            }
            if let Some(reason) = document::refusal(variables) {
                return Err(reason);
            }
            if !document::is_valid(variables) {
                return Err(format!("its variables for '{element_id}' are not a MessagePack map"));
            }
        }
        Ok(())
    }

    /// A scope in which everything ends and nothing begins ends, too.
    fn end_empty_scopes(&mut self) {
        let context = self.context;
        let named = &self.plan.ending;
        let is_inside =
            |key: &Key| context.state.around(*key).iter().any(|scope| named.contains(scope));
        let mut ends: BTreeSet<Key> = named.iter().copied().filter(|key| !is_inside(key)).collect();
        let mut stay: BTreeSet<Key> = BTreeSet::new();
        for begin in &self.plan.begins {
            stay.insert(begin.scope_key);
            stay.extend(context.state.around(begin.scope_key));
        }
        let mut removed: BTreeMap<Key, u32> = BTreeMap::new();
        for ((scope, _), count) in &self.plan.tokens {
            if !named.contains(scope) && !is_inside(scope) {
                *removed.entry(*scope).or_default() += count;
            }
        }
        loop {
            let mut by_scope: BTreeMap<Key, Vec<Key>> =
                removed.keys().map(|scope| (*scope, Vec::new())).collect();
            for key in &ends {
                let scope = context
                    .state
                    .element_instances
                    .read(key, |instance| instance.record.flow_scope_key)
                    .unwrap_or_default();
                by_scope.entry(scope).or_default().push(*key);
            }
            let mut goes_on = false;
            for (scope, inside) in by_scope {
                let is_empty = scope != NO_KEY
                    && !stay.contains(&scope)
                    && context.state.element_instances.read(&scope, |instance| {
                        instance.children_active as usize == inside.len()
                            && instance.flows_active == removed.get(&scope).copied().unwrap_or(0)
                    }) == Some(true);
                if is_empty {
                    for key in &inside {
                        ends.remove(key);
                    }
                    ends.insert(scope);
                    removed.remove(&scope);
                    goes_on = true;
                }
            }
            if !goes_on {
                break;
            }
        }
        self.plan.ends = ends;
        if self.plan.ends.contains(&self.root_key) {
            self.check_end_of_all();
        }
    }

    /// Nothing is left: the process instance itself ends, which only a caller may decide about those it called.
    fn check_end_of_all(&mut self) {
        let parent = self
            .context
            .state
            .element_instances
            .read(&self.root_key, |root| root.record.parent_process_instance_key);
        if parent.is_some_and(|parent| parent != NO_KEY) {
            let root = self.context.state.root_process_instance_key(self.root_key);
            self.blockers.push(format!(
                "it is a child process instance and would have no active elements left: cancel the root process \
                 instance '{root}', or activate an element in this one"
            ));
        }
    }
}
