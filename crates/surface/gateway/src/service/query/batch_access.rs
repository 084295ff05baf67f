//! Authorization of a new batch operation. The engine executes its items unchecked, so only permitted ones are selected.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use skep_protocol::access::{Ids, Permission};
use skep_protocol::{BatchOperationType, CorrectedInstance, Correction, Key, permission};
use skep_view::entity::{INCIDENTS, PROCESS_DEFINITIONS, PROCESS_INSTANCES};

use super::{ViewSearch, parse_row};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::OPERATION_ITEMS_MAX;
use crate::service::Scope;
use crate::service::access::reads::forbidden;

const READ: Permission = permission!(ProcessDefinition: ReadProcessInstance);
const UPDATE: Permission = permission!(ProcessDefinition: UpdateProcessInstance);

/// The permission to create an operation of this type, and the permission that each of its items needs.
fn permissions(kind: BatchOperationType) -> (Permission, Permission) {
    match kind {
        BatchOperationType::CancelProcessInstance => (
            permission!(Batch: CreateBatchOperationCancelProcessInstance),
            permission!(ProcessDefinition: CancelProcessInstance),
        ),
        BatchOperationType::DeleteProcessInstance => (
            permission!(Batch: CreateBatchOperationDeleteProcessInstance),
            permission!(ProcessDefinition: DeleteProcessInstance),
        ),
        BatchOperationType::DeleteDecisionInstance => (
            permission!(Batch: CreateBatchOperationDeleteDecisionInstance),
            permission!(DecisionDefinition: DeleteDecisionInstance),
        ),
        BatchOperationType::ModifyProcessInstance => (
            permission!(Batch: CreateBatchOperationModifyProcessInstance),
            permission!(ProcessDefinition: ModifyProcessInstance),
        ),
        BatchOperationType::SuspendProcessInstance | BatchOperationType::ResumeProcessInstance => (
            permission!(Batch: CreateBatchOperationSuspendProcessInstance),
            permission!(ProcessDefinition: SuspendProcessInstance),
        ),
        BatchOperationType::MigrateProcessInstance => {
            (permission!(Batch: CreateBatchOperationMigrateProcessInstance), UPDATE)
        }
        BatchOperationType::ResolveIncident => {
            (permission!(Batch: CreateBatchOperationResolveIncident), UPDATE)
        }
        BatchOperationType::UpdateJob => {
            (permission!(Batch: CreateBatchOperationUpdateJob), UPDATE)
        }
        // The engine rejects it.
        BatchOperationType::Unspecified => (permission!(Batch: Create), UPDATE),
    }
}

impl Scope {
    /// Checks that the caller may create such an operation. The returned scope reads only the instances that the caller may
    /// both read and change in this way.
    pub(super) fn selecting(&self, kind: BatchOperationType) -> Result<Self> {
        let (of_kind, of_item) = permissions(kind);
        if self.ids(permission!(Batch: Create)) != Ids::All && self.ids(of_kind) != Ids::All {
            return Err(forbidden(of_kind));
        }
        let read = match kind {
            BatchOperationType::DeleteDecisionInstance => {
                permission!(DecisionDefinition: ReadDecisionInstance)
            }
            _ => READ,
        };
        let definitions = match (self.ids(of_item), self.ids(read)) {
            (Ids::None, _) => return Err(forbidden(of_item)),
            (_, Ids::None) => return Err(forbidden(read)),
            (Ids::All, ids) | (ids, Ids::All) => ids,
            (Ids::Only(one), Ids::Only(other)) => one.intersection(&other).cloned().collect(),
        };
        Ok(self.with_permission(read, definitions))
    }

    /// Checks that the caller may make every change of these corrections.
    pub(crate) async fn authorize_corrections(&self, corrections: &[Correction]) -> Result<()> {
        let instances = || corrections.iter().flat_map(|it| &it.instances);
        let keys = |has: fn(&CorrectedInstance) -> bool| {
            instances().filter(move |it| has(it)).map(|it| it.process_instance_key)
        };
        let creation = permissions(BatchOperationType::ModifyProcessInstance).0;
        if self.ids(permission!(Batch: Create)) != Ids::All && self.ids(creation) != Ids::All {
            return Err(forbidden(creation));
        }
        let items = corrections.iter().map(|it| it.process_instance_key);
        let all: BTreeSet<Key> = keys(|_| true).chain(items).collect();
        if !self.covers_instances(Ids::All, all.clone()).await? {
            return Err(GatewayError::not_found(
                "Expected to correct process instances, but one of them was not found",
            ));
        }
        self.require_on_instances(READ, all).await?;
        let updated = keys(|it| it.migration.is_some() || !it.writes.is_empty());
        self.require_on_instances(UPDATE, updated.collect()).await?;
        let modify = permission!(ProcessDefinition: ModifyProcessInstance);
        self.require_on_instances(modify, keys(|it| it.modification.is_some()).collect()).await?;
        let targets = instances().filter_map(|it| it.migration.as_ref());
        for target in BTreeSet::from_iter(targets.map(|it| it.target_process_definition_key)) {
            self.migration_tenant(target).await?;
        }
        Ok(())
    }

    /// Checks a permission on each of these process instances.
    async fn require_on_instances(
        &self,
        permission: Permission,
        keys: BTreeSet<Key>,
    ) -> Result<()> {
        let is_permitted = self.covers_instances(self.ids(permission), keys).await?;
        if is_permitted { Ok(()) } else { Err(forbidden(permission)) }
    }

    /// Whether each of these process instances is in the caller's tenants, and of one of these processes.
    async fn covers_instances(&self, processes: Ids, keys: BTreeSet<Key>) -> Result<bool> {
        let is_none = processes == Ids::None;
        let scope = self.with_permission(READ, processes);
        if keys.is_empty() || scope.restriction(PROCESS_INSTANCES.access).is_none() {
            return Ok(true);
        }
        let count = keys.len();
        let search = ViewSearch::of_keys(&PROCESS_INSTANCES, "processInstanceKey", keys)?;
        Ok(!is_none && scope.keys_in_view(&search, count).await?.len() == count)
    }

    /// Checks the right to migrate to a process definition, and returns its tenant; `None` if the caller is unrestricted.
    pub(super) async fn migration_tenant(&self, target: Key) -> Result<Option<Value>> {
        let Some(rights) = self.rights().filter(|it| !it.covers_all(&[UPDATE])) else {
            return Ok(None);
        };
        let scope = self.with_permission(PROCESS_DEFINITIONS.access.permission(), Ids::All);
        let target: Value =
            parse_row(&scope.get(&PROCESS_DEFINITIONS, target.cast_signed()).await?)?;
        if !target["processDefinitionId"].as_str().is_some_and(|id| rights.allows(UPDATE, id)) {
            return Err(forbidden(UPDATE));
        }
        Ok(Some(target["tenantId"].clone()))
    }

    /// The items that resolve the incidents of one process instance: all, or those of one cause.
    pub(crate) async fn incident_items(
        &self,
        instance: i64,
        cause: Option<i64>,
    ) -> Result<Vec<Key>> {
        // Without a view, an unrestricted operation itself reports a missing instance.
        if let Err(error) = self.get(&PROCESS_INSTANCES, instance).await
            && (error.kind == ErrorKind::NotFound
                || self.restriction(PROCESS_INSTANCES.access).is_some())
        {
            return Err(error);
        }
        let instances = vec![instance.cast_unsigned()];
        match cause {
            Some(cause) => self.incidents_of_cause(instances, &cause.into()).await,
            None => self.resolvable(instances).await,
        }
    }

    /// The items that resolve the incidents of these instances.
    ///
    /// An instance as an item includes all processes that it calls. If the caller has only some processes, the items are
    /// therefore the permitted incidents themselves.
    pub(super) async fn resolvable(&self, mut instances: Vec<Key>) -> Result<Vec<Key>> {
        if self.ids(self.granting(READ)) == Ids::All {
            return Ok(instances);
        }
        let mut incidents = BTreeSet::new();
        let mut seen: BTreeSet<Key> = instances.iter().copied().collect();
        while !instances.is_empty() {
            let active = ViewSearch::of_filter(&INCIDENTS, &json!({"state": "ACTIVE"}))?;
            let own =
                ViewSearch::of_keys(&INCIDENTS, "processInstanceKey", instances.iter().copied())?;
            incidents.extend(self.keys_in_view(&own.and(active), OPERATION_ITEMS_MAX).await?);
            let blocked = ViewSearch::of_filter(&PROCESS_INSTANCES, &json!({"hasIncident": true}))?;
            let called =
                ViewSearch::of_keys(&PROCESS_INSTANCES, "parentProcessInstanceKey", instances)?;
            instances = self.keys_in_view(&called.and(blocked), OPERATION_ITEMS_MAX).await?;
            instances.retain(|key| seen.insert(*key));
        }
        Ok(incidents.into_iter().collect())
    }
}
