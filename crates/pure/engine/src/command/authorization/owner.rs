//! Authorization of commands that name their subject by key.

use skep_protocol::access::{Permission, PermissionType, ResourceType};
use skep_protocol::{
    HistoryType, Key, NO_KEY, Rejection, RejectionType, ResourceDeletionRecord, TimerRecord,
    UserTaskIntent, UserTaskRecord, permission,
};

use super::{CREATE, Check, UPDATE, require};
use crate::command::rejection::{Verdict, missing_target};
use crate::state::{UserTask, target};

/// The tenant of an entity, and the resource id that authorizations on it name.
pub(super) struct Owner {
    tenant_id: String,
    id: String,
}

impl Owner {
    pub(super) fn new(tenant_id: &str, id: &str) -> Self {
        Self { tenant_id: tenant_id.to_owned(), id: id.to_owned() }
    }
}

impl Check<'_, '_> {
    /// Requires the permission on an entity. `not_found` is the handler's reason for an unknown key.
    pub(super) fn on_owner(
        &self,
        permission: Permission,
        owner: Option<Owner>,
        not_found: impl FnOnce() -> String,
    ) -> Verdict {
        match owner.filter(|owner| self.rights.has_tenant(&owner.tenant_id)) {
            Some(owner) => require(self.rights.allows(permission, &owner.id), permission),
            None => Err(Rejection::new(RejectionType::NotFound, not_found())),
        }
    }

    pub(super) fn target(&self) -> Option<Owner> {
        target::read(&self.context.state, self.command, |it| {
            Owner::new(it.tenant_id, it.resource_id)
        })
    }

    /// Requires the permission on the process or the message name of the command's target.
    pub(super) fn on_target(&self, permission: Permission) -> Verdict {
        self.on_owner(permission, self.target(), || missing_target(self.command).reason)
    }

    pub(super) fn on_definition(
        &mut self,
        permission: Permission,
        key: Key,
        not_found: impl FnOnce() -> String,
    ) -> Verdict {
        let owner =
            self.context.definition(key).map(|it| Owner::new(&it.tenant_id, &it.process.id));
        self.on_owner(permission, owner, not_found)
    }

    /// Changing the timer of a start event can start an instance, so that needs both permissions.
    pub(super) fn on_timer(&self, value: &TimerRecord) -> Verdict {
        self.on_target(UPDATE)?;
        if value.element_instance_key == NO_KEY {
            self.on_target(CREATE)?;
        }
        Ok(())
    }

    /// The permission may come from the process or from a property of the task. UPDATE includes the others.
    pub(super) fn on_user_task(&self, intent: UserTaskIntent, value: &UserTaskRecord) -> Verdict {
        use PermissionType::{
            Claim, ClaimUserTask, Complete, CompleteUserTask, Read, ReadUserTask, Update,
            UpdateUserTask,
        };
        let (rights, key) = (self.rights, self.command.key);
        let update = (UpdateUserTask, Update);
        let needed = match intent {
            UserTaskIntent::Complete => (CompleteUserTask, Complete),
            // A claim for somebody else is an assignment.
            UserTaskIntent::Claim if self.command.caller.name() == Some(&value.assignee) => {
                (ClaimUserTask, Claim)
            }
            _ => update,
        };
        let of_process = |kind| Permission(ResourceType::ProcessDefinition, kind);
        let verdict = |UserTask { record: task, .. }: &UserTask| {
            let allows = |(by_process, by_property)| {
                rights.allows(of_process(by_process), &task.bpmn_process_id)
                    || rights.allows_task(
                        by_property,
                        &task.assignee,
                        &task.candidate_users,
                        &task.candidate_groups,
                    )
            };
            rights.has_tenant(&task.tenant_id).then(|| {
                require(allows(needed) || allows(update), of_process(needed.0))?;
                // The outcome of a precondition reveals the values of variables.
                require(
                    value.precondition.is_none() || allows((ReadUserTask, Read)),
                    of_process(ReadUserTask),
                )
            })
        };
        let verdict = self.context.state.user_tasks.read(&key, verdict).flatten();
        verdict.unwrap_or_else(|| Err(missing_target(self.command)))
    }

    /// The permission depends on the kind of the resource.
    pub(super) fn delete_resource(&self, value: &ResourceDeletionRecord) -> Verdict {
        let (state, key) = (&self.context.state, value.resource_key);
        // Only the view knows a definition that was deleted before, so the gateway names it.
        let in_history = |kind| {
            (value.type_in_history() == Some(kind))
                .then(|| Owner::new(&value.tenant_id, &value.resource_id))
        };
        let kinds = [
            (
                permission!(Resource: DeleteProcess),
                state
                    .processes
                    .read(&key, |it| Owner::new(&it.tenant_id, &it.bpmn_process_id))
                    .or_else(|| in_history(HistoryType::ProcessDefinition)),
            ),
            (
                permission!(Resource: DeleteDrd),
                state
                    .decision_requirements
                    .read(&key, |it| Owner::new(&it.tenant_id, &it.decision_requirements_id))
                    .or_else(|| in_history(HistoryType::DecisionRequirements)),
            ),
            (
                permission!(Resource: DeleteForm),
                state.read_form(key, |it| Owner::new(&it.tenant_id, &it.form_id)),
            ),
        ];
        let (permission, owner) =
            kinds.into_iter().find(|(_, owner)| owner.is_some()).unwrap_or_else(|| {
                let owner =
                    state.resources.read(&key, |it| Owner::new(&it.tenant_id, &it.resource_id));
                (permission!(Resource: DeleteResource), owner)
            });
        self.on_owner(permission, owner, || missing_target(self.command).reason)
    }
}
