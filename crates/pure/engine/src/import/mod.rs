//! Installs a call hierarchy from another engine, without running mappings, listeners or called processes (ADR 60).
//!
//! `plan` resolves the hierarchy against its models, and `rules` checks that each element instance is in a state from
//! which it can proceed. The [`Installer`] then writes the ordinary events that lead to that state. It derives omitted
//! values from the model, over the variables that it has written, so it can still fail: the caller takes its records back.

mod compensation;
mod elements;
mod jobs;
mod multi_instance;
pub(crate) mod place;
mod plan;
mod rules;
mod steps;
mod subscriptions;
mod tokens;
mod user_tasks;

use std::collections::BTreeSet;

use skep_protocol::hierarchy::Hierarchy;
use skep_protocol::limits::{NAME_BYTES_MAX, SOURCE_KEY_BYTES_MAX};
use skep_protocol::{
    ImportedKeyIntent, ImportedKeyRecord, ImportedKind, Key, NO_KEY, Payload,
    ProcessInstanceImportRecord, ProcessInstanceIntent, Rejection, RejectionType,
};

use self::plan::{Node, Plan};
use crate::context::Context;
use crate::limits::IMPORTED_FIRINGS_MAX;
use crate::model::current::Current;
use crate::state::TenantName;
use crate::state::step::Step;

pub use jobs::has_local_key;

/// The reason of a rejection continues "Expected to import the instance, but".
type Checked<T = ()> = Result<T, Rejection>;

fn invalid(reason: impl Into<String>) -> Rejection {
    Rejection::new(RejectionType::InvalidArgument, reason)
}

/// Checks the length of a text that becomes a key of the state.
fn check_name(node: &Node<'_>, what: &str, text: &str) -> Checked {
    if text.len() <= NAME_BYTES_MAX {
        return Ok(());
    }
    Err(node.invalid(format!("has a {what} of more than {NAME_BYTES_MAX} bytes")))
}

/// Sorts by source key, so that entities keep their order if those keys are ascending numbers. Those without one come last.
fn sort_by_source_key<T>(items: &mut [T], key: impl Fn(&T) -> &str) {
    items.sort_by(|one, other| {
        let (one, other) = (key(one), key(other));
        (one.is_empty(), one.len(), one).cmp(&(other.is_empty(), other.len(), other))
    });
}

/// Writes the events of a hierarchy, which ends up suspended. Returns the value of its IMPORTED event.
pub(crate) fn install(
    context: &mut Context<'_>,
    command: &ProcessInstanceImportRecord,
    hierarchy: &Hierarchy,
) -> Result<ProcessInstanceImportRecord, Rejection> {
    let plan = Plan::new(context, &command.tenant_id, hierarchy)?;
    let mut installer = Installer {
        context,
        plan: &plan,
        source: &command.source,
        maps_inputs: command.maps_inputs,
        keys: Vec::with_capacity(plan.nodes.len()),
        implied_steps: Vec::new(),
        firings_left: IMPORTED_FIRINGS_MAX,
        can_proceed: !hierarchy.steps.is_empty(),
        derived: BTreeSet::new(),
        warnings: BTreeSet::new(),
    };
    installer.check_uniqueness()?;
    // Variables come before all subscriptions, so that writing them triggers no conditional event.
    plan.nodes.iter().try_for_each(|node| installer.install_element(node))?;
    plan.nodes.iter().try_for_each(|node| installer.install_tokens(node))?;
    plan.nodes.iter().try_for_each(|node| installer.install_compensations(node))?;
    installer.install_user_tasks()?;
    installer.install_jobs()?;
    installer.install_subscriptions()?;
    installer.install_incidents()?;
    installer.finish()
}

/// The installation of one hierarchy.
struct Installer<'a, 'c> {
    context: &'a mut Context<'c>,
    plan: &'a Plan<'a>,
    source: &'a str,
    /// See [`ProcessInstanceImportRecord::maps_inputs`].
    maps_inputs: bool,
    /// The new keys of the nodes that are installed.
    keys: Vec<Key>,
    /// Steps that follow from the state alone, such as that of a join with all its tokens.
    implied_steps: Vec<Step>,
    /// See [`IMPORTED_FIRINGS_MAX`].
    firings_left: u32,
    /// Something is there that a worker, a client or the clock can move on.
    can_proceed: bool,
    derived: BTreeSet<String>,
    warnings: BTreeSet<String>,
}

impl Installer<'_, '_> {
    fn key(&self, node: &Node<'_>) -> Key {
        *self.keys.get(node.at).expect("a node is installed before anything refers to it")
    }

    fn current(&mut self, node: &Node<'_>) -> Checked<Current> {
        let key = self.key(node);
        self.context.current(key).map_err(|problem| node.invalid(problem.message))
    }

    /// Reports a derived value. The text has no key and no value, so that a client can count it over many instances.
    fn note_derived(&mut self, what: &str, element_id: &str) {
        self.derived.insert(format!("{what} of '{element_id}'"));
    }

    /// Writes the origin of an entity that was just created.
    fn map_key(
        &mut self,
        node: &Node<'_>,
        (kind, key): (ImportedKind, Key),
        source_key: &str,
        started_ms: i64,
    ) -> Checked {
        if source_key.len() > SOURCE_KEY_BYTES_MAX {
            let reason = format!("has a key of more than {SOURCE_KEY_BYTES_MAX} bytes");
            return Err(node.invalid(reason));
        }
        if started_ms < 0 {
            return Err(node.invalid("has a date before 1970"));
        }
        if source_key.is_empty() && started_ms == 0 {
            return Ok(());
        }
        let record = ImportedKeyRecord {
            kind: kind as i32,
            source: self.source.to_owned(),
            source_key: source_key.to_owned(),
            started_ms,
            element_instance_key: self.key(node),
            process_instance_key: self.key(self.plan.node(node.instance)),
            process_definition_key: node.definition.key,
            bpmn_process_id: node.definition.process.id.to_string(),
            tenant_id: node.definition.tenant_id.clone(),
        };
        self.context.event(key, Payload::ImportedKey(ImportedKeyIntent::Mapped, record));
        Ok(())
    }

    /// A correlation key starts one instance at a time. Business ids need not be unique in a source.
    fn check_uniqueness(&mut self) -> Checked {
        let root = self.plan.node(0);
        let Some(process) = &root.given.process else { return Ok(()) };
        let id: TenantName = root.definition.id();
        let state = &self.context.state;
        if !process.correlation_key.is_empty()
            && let Some(holder) =
                state.message_locks.get(&(id.clone(), process.correlation_key.clone()))
        {
            let reason = format!(
                "a message with the same correlation key has started the active instance '{holder}'. Cancel that \
                 instance, or omit the correlation key"
            );
            return Err(Rejection::new(RejectionType::AlreadyExists, reason));
        }
        if !process.business_id.is_empty()
            && state.business_ids.contains(&(id, process.business_id.clone()))
        {
            let warning =
                format!("another active instance of '{}' has the same business id", process.id);
            self.warnings.insert(warning);
        }
        Ok(())
    }

    /// Suspends the process instances, and holds their steps.
    fn finish(mut self) -> Checked<ProcessInstanceImportRecord> {
        let plan = self.plan;
        if !self.can_proceed && self.implied_steps.is_empty() {
            return Err(invalid(
                "all its tokens wait at joins that no other token can reach. Check that no active element is \
                 missing; if the instance is deadlocked, modify or cancel it in the source",
            ));
        }
        let mut resumed_keys = Vec::new();
        for node in &plan.nodes {
            let Some(process) = &node.given.process else { continue };
            let current = self.current(node)?;
            self.context.write(&current, ProcessInstanceIntent::Suspended);
            resumed_keys.extend((!process.is_suspended).then_some(current.key));
        }
        self.install_steps();
        let root = plan.node(0);
        let record = self.current(root)?.instance.record.into_owned();
        self.context.claim_for_instance(&record);
        let process = root.given.process.as_ref();
        Ok(ProcessInstanceImportRecord {
            source: self.source.to_owned(),
            source_key: root.given.key.clone(),
            process_instance_key: self.keys.first().copied().unwrap_or(NO_KEY),
            bpmn_process_id: root.definition.process.id.to_string(),
            process_definition_key: root.definition.key,
            tenant_id: root.definition.tenant_id.clone(),
            derived: self.derived.into_iter().collect(),
            warnings: self.warnings.into_iter().collect(),
            started_ms: root.given.started_ms,
            correlation_key: process.map(|it| it.correlation_key.clone()).unwrap_or_default(),
            terminate_after_element_ids: process
                .map(|it| it.terminate_after.clone())
                .unwrap_or_default(),
            resumed_keys,
            ..ProcessInstanceImportRecord::default()
        })
    }
}
