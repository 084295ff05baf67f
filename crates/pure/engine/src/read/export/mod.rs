//! Exports of call hierarchies and deployments, in the form that imports take (ADR 60).

mod element;
mod hierarchy;
mod message;

use std::ops::ControlFlow;

use prost::Message;
use skep_bpmn::model::Binding;
use skep_protocol::hierarchy::Hierarchy;
use skep_protocol::{
    DefinitionHoldRecord, DeploymentImport, DeploymentRecord, ImportedVersion, Key,
    MessageImportRecord, NO_KEY, VersionedKind,
};

use super::lookup::Lookup;
use crate::limits::{EXPORT_SCANNED_MAX, FOUND_BYTES_MAX, FOUND_ROWS_MAX};
use crate::state::{DefinitionKind, Rows, State, TableValue, TenantName, next_deployment};

skep_protocol::messages! {
    /// What an [`ExportQuery`] returns.
    pub enum ExportKind: i32 {
        /// The hierarchies whose roots follow `key`; only those of the process `name`, unless that is empty.
        Hierarchies = 0,
        /// The deployments that follow `key`.
        Deployments = 1,
        /// The root keys of those `source_keys` that were imported from the source `name`.
        ImportedKeys = 2,
        /// The imported hierarchy with the root `key`, under the keys of its source. Nothing if it has ended.
        Imported = 3,
        /// The keys of the roots that follow `key`, were imported from the source `name`, and wait for its resumption.
        Suspended = 4,
        /// The buffered messages that follow `key`.
        Messages = 5,
        /// The holds of the process definitions that follow `key`.
        Holds = 6,
    }

    /// A query of one tenant. It has no access rule: the gateway checks the caller's permissions on all resources.
    pub struct ExportQuery {
        /// What it returns.
        pub kind: i32 = 1 [enum = ExportKind],
        /// Empty for the default tenant.
        pub tenant_id: String = 2,
        /// See [`ExportKind`].
        pub key: Key = 3,
        /// See [`ExportKind`].
        pub name: String = 4,
        /// See [`ExportKind`].
        pub source_keys: Vec<String> = 5,
    }

    /// A root process instance.
    pub struct Exported {
        /// Its key.
        pub process_instance_key: Key = 1,
        /// Its key in the source of an import.
        pub source_key: String = 2,
        /// `None` if it cannot be exported in its present state.
        pub hierarchy: Option<Hierarchy> = 3,
        /// Why not; with a hierarchy, what that leaves out.
        pub reason: String = 4,
    }

    /// The result of an [`ExportQuery`]. It may be empty although more follows.
    pub struct ExportPage {
        /// Root process instances.
        pub items: Vec<Exported> = 1,
        /// Each with its files and its `import`.
        pub deployments: Vec<DeploymentRecord> = 2,
        /// The `key` of the query for the next page; 0 at the end.
        pub next: Key = 3,
        /// Buffered messages, under their keys here.
        pub messages: Vec<MessageImportRecord> = 4,
        /// Imported process definitions whose start events are closed.
        pub holds: Vec<DefinitionHoldRecord> = 5,
    }
}

/// An export in progress. One hierarchy is always read within one slice, so it is consistent.
pub(super) struct Exporting {
    query: ExportQuery,
    page: ExportPage,
    bytes: usize,
    scanned: usize,
}

impl Exporting {
    pub(super) fn new(query: ExportQuery) -> Self {
        Self { query, page: ExportPage::default(), bytes: 0, scanned: 0 }
    }

    pub(super) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<ExportPage> {
        let is_done = match self.query.kind() {
            ExportKind::Hierarchies => self.add_hierarchies(lookup),
            ExportKind::Deployments => self.add_deployment(lookup.state),
            ExportKind::ImportedKeys => {
                self.add_imported_keys(lookup.state);
                true
            }
            ExportKind::Messages => self.add_messages(lookup),
            ExportKind::Holds => self.add_holds(lookup),
            ExportKind::Suspended => self.add_suspended(lookup.state),
            ExportKind::Imported => {
                let (state, root) = (lookup.state, self.query.key);
                let tenant_id = state.import_origins.read(&(root, root), |it| it.tenant_id.clone());
                if tenant_id.as_ref() == Some(&self.query.tenant_id) {
                    let busy = hierarchy::busy_elements(lookup);
                    self.page.items.push(hierarchy::export(lookup, root, &busy, true));
                }
                true
            }
        };
        if !is_done && self.is_full() {
            self.page.next = self.query.key;
        }
        (is_done || self.is_full()).then(|| std::mem::take(&mut self.page))
    }

    fn is_full(&self) -> bool {
        self.bytes >= FOUND_BYTES_MAX
            || self.page.items.len() + self.page.messages.len() + self.page.holds.len()
                >= FOUND_ROWS_MAX
            || self.scanned >= EXPORT_SCANNED_MAX
    }

    /// Whether it has reached the end.
    fn add_hierarchies(&mut self, lookup: &mut Lookup<'_>) -> bool {
        let (state, busy) = (lookup.state, hierarchy::busy_elements(lookup));
        loop {
            let ExportQuery { tenant_id, name, key: last, .. } = &mut self.query;
            let (mut root, mut rows, rows_max) = (None, 0, lookup.left());
            state.element_instances.scan(&last.saturating_add(1), None, &mut |key, row| {
                let record = &row.record;
                (*last, rows) = (*key, rows + 1);
                let is_root =
                    record.flow_scope_key == NO_KEY && record.parent_element_instance_key == NO_KEY;
                let is_named = name.is_empty() || record.bpmn_process_id == *name;
                root = (is_root && is_named && record.tenant_id == *tenant_id).then_some(*key);
                if root.is_some() || rows >= rows_max {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            });
            lookup.spend(rows);
            self.scanned += rows;
            let Some(root) = root else { return rows < rows_max };
            let exported = hierarchy::export(lookup, root, &busy, false);
            self.bytes += exported.encoded_len();
            self.page.items.push(exported);
            if self.is_full() || lookup.is_over() {
                return false;
            }
        }
    }

    /// Reads one, because its files may be large. Whether it has reached the end.
    fn add_deployment(&mut self, state: &State) -> bool {
        let Some((deployment, last)) = next_deployment(state, self.query.key, true) else {
            return true;
        };
        self.query.key = last;
        self.scanned += FOUND_ROWS_MAX;
        if deployment.tenant_id == self.query.tenant_id {
            let import = DeploymentImport {
                versions: versions(state, &deployment),
                ..DeploymentImport::default()
            };
            let DeploymentRecord { resources, tenant_id, .. } = deployment;
            let import = Some(Box::new(import));
            let exported =
                DeploymentRecord { resources, tenant_id, import, ..DeploymentRecord::default() };
            self.bytes += exported.encoded_len();
            self.page.deployments.push(exported);
        }
        false
    }

    /// Whether it has reached the end.
    fn add_suspended(&mut self, state: &State) -> bool {
        let source = TenantName::new(&self.query.tenant_id, &self.query.name);
        let (from, to) = ((source.clone(), self.query.key.saturating_add(1)), (source, Key::MAX));
        let roots =
            state.imports_waiting.between(from, to).take(FOUND_ROWS_MAX).map(|(_, root), _| *root);
        for root in roots {
            let source_key = state.import_origins.read(&(root, root), |it| it.source_key.clone());
            self.query.key = root;
            self.page.items.push(Exported {
                process_instance_key: root,
                source_key: source_key.unwrap_or_default(),
                ..Exported::default()
            });
        }
        !self.is_full()
    }

    /// Visits the rows after the last one until the page or the slice is full. Whether it has reached the end.
    fn add_rows<V: TableValue>(
        &mut self,
        table: &impl Rows<Key, V>,
        lookup: &mut Lookup<'_>,
        add: impl Fn(&mut Self, Key, &V),
    ) -> bool {
        let mut is_done = true;
        table.scan(&self.query.key.saturating_add(1), None, &mut |key, row| {
            add(self, *key, row);
            (self.query.key, self.scanned) = (*key, self.scanned + 1);
            lookup.spend(1);
            is_done = !self.is_full() && !lookup.is_over();
            if is_done { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        is_done
    }

    fn add_messages(&mut self, lookup: &mut Lookup<'_>) -> bool {
        let state = lookup.state;
        self.add_rows(&state.messages, lookup, |it, key, row| {
            if row.tenant_id == it.query.tenant_id {
                let exported = message::export(state, key, row);
                it.bytes += exported.encoded_len();
                it.page.messages.push(exported);
            }
        })
    }

    fn add_holds(&mut self, lookup: &mut Lookup<'_>) -> bool {
        let state = lookup.state;
        self.add_rows(&state.definition_holds, lookup, |it, _, row| {
            it.page.holds.extend((row.tenant_id == it.query.tenant_id).then(|| row.clone()));
        })
    }

    fn add_imported_keys(&mut self, state: &State) {
        let source = TenantName::new(&self.query.tenant_id, &self.query.name);
        for source_key in std::mem::take(&mut self.query.source_keys) {
            if let Some(import) = state.imports.get(&(source.clone(), source_key.clone())) {
                let process_instance_key = import.process_instance_key;
                self.page.items.push(Exported {
                    process_instance_key,
                    source_key,
                    ..Exported::default()
                });
            }
        }
    }
}

fn versions(state: &State, deployment: &DeploymentRecord) -> Vec<ImportedVersion> {
    let entry = |kind: VersionedKind, id: &str, version: u32| ImportedVersion {
        kind: kind as i32,
        id: id.to_owned(),
        version,
        ..ImportedVersion::default()
    };
    let processes = deployment.processes.iter().map(|it| {
        let id = TenantName::new(&deployment.tenant_id, &it.bpmn_process_id);
        let latest = state.bound_version(DefinitionKind::Process, &id, &Binding::Latest, NO_KEY);
        let key = Some(it.process_definition_key);
        ImportedVersion {
            is_superseded: latest != key,
            is_deleted: state.process_versions.get(&(id, it.version)) != key,
            ..entry(VersionedKind::Process, &it.bpmn_process_id, it.version)
        }
    });
    let graphs = deployment.decision_requirements.iter().map(|it| {
        entry(VersionedKind::DecisionRequirements, &it.decision_requirements_id, it.version)
    });
    let decisions = deployment
        .decisions
        .iter()
        .map(|it| entry(VersionedKind::Decision, &it.decision_id, it.version));
    let forms =
        deployment.forms.iter().map(|it| entry(VersionedKind::Form, &it.form_id, it.version));
    let others = deployment.other_resources.iter();
    let others = others.map(|it| entry(VersionedKind::Resource, &it.resource_id, it.version));
    processes.chain(graphs).chain(decisions).chain(forms).chain(others).collect()
}

impl ExportQuery {
    pub(super) fn is_known(&self) -> bool {
        ExportKind::try_from(self.kind).is_ok()
    }
}
