//! A caller's rights as a condition. It is added to the whole filter, so no alternative or relation can widen it.

use rusqlite::types::Value as Parameter;
use skep_protocol::access::{Ids, Permission, TaskProperty};
use skep_protocol::{Key, permission};
use skep_search::{Condition, Search};

use super::{Query, joined, plain, selectivity};
use crate::entity::access::{READ_AUDIT_LOG, READ_BATCH, READ_INSTANCE, READ_TASK};
use crate::entity::column::{Column, Selectivity};
use crate::entity::{Access, CATEGORIES, Entity};
use crate::error::ViewError;
use crate::search::caller::Caller;

/// The tenant of a batch item, in a query whose innermost table is `batch_item`.
const ITEM_TENANT: &str = "coalesce(tenant, '<default>')";

impl Query<'_> {
    /// The condition that the caller may read a row; none if the query is unrestricted.
    pub(super) fn readable(
        &mut self,
        entity: &Entity,
        search: &Search,
    ) -> Result<Option<String>, ViewError> {
        let Some(caller) = self.caller else { return Ok(None) };
        // A filter or an order would compare the unrestricted value.
        let mut named = search.fields().filter_map(|field| entity.column(field));
        if let Some(column) = named.find(|column| column.restricted.is_some()) {
            return Err(ViewError::Restricted(column.name));
        }
        Ok(Some(match entity.access {
            Access::Definition(permission, key) => self.permitted(permission, key),
            Access::ProcessInstance
                if self.finds_all && !self.probes && !has_better_index(entity, search) =>
            {
                let keys = serde_json::Value::from(caller.definitions(READ_INSTANCE).to_vec());
                let keys = self.parameter(keys.to_string().into());
                format!("p.definition IN (SELECT value FROM json_each({keys}))")
            }
            Access::ProcessInstance => self.permitted(READ_INSTANCE, "p.definition"),
            // The variables of the instance may have been written after the task ended.
            Access::UserTask if tests_instance_variables(entity, search) => {
                let readable = self.readable_task(caller);
                let by_process = self.permitted(READ_INSTANCE, "u.definition");
                format!("({readable}) AND (u.ended IS NULL OR {by_process})")
            }
            Access::UserTask => self.readable_task(caller),
            Access::TaskVariable(definition) => {
                self.task_variable(caller, entity, search, definition)
            }
            Access::TaskSnapshot => {
                let readable = self.readable_task(caller);
                format!("({readable}) OR {}", self.permitted(READ_INSTANCE, "u.definition"))
            }
            Access::Global(permission, tenant) => self.global(caller, permission, tenant),
            Access::BatchOperation => self.batch_operation(caller),
            Access::AuditLog => self.audit_entry(caller),
        }))
    }

    /// The conditions that the caller may read all rows of the definition `key`, and that it may read some.
    pub(crate) fn readable_definition(
        &mut self,
        entity: &Entity,
        search: &Search,
        key: &str,
    ) -> [String; 2] {
        let Some(caller) = self.caller else { return ["1", "1"].map(str::to_owned) };
        let permitted = self.permitted(entity.access.permission(), key);
        match entity.access {
            Access::Definition(..) | Access::ProcessInstance => [permitted.clone(), permitted],
            Access::UserTask => {
                let has_properties =
                    *caller.request.rights.ids(permission!(UserTask: Read)) != Ids::None;
                let all = if tests_instance_variables(entity, search) { "0" } else { &permitted };
                [all, if has_properties { "1" } else { &permitted }].map(str::to_owned)
            }
            _ => ["0", "1"].map(str::to_owned),
        }
    }

    /// The SQL of a column in a result.
    pub(crate) fn shown(&mut self, column: &Column) -> String {
        match self.caller.zip(column.restricted) {
            Some((caller, sql)) => sql.replace('$', &self.global(caller, READ_BATCH, ITEM_TENANT)),
            None => column.sql.to_owned(),
        }
    }

    /// The condition that the caller has a permission on the definition whose key the SQL `key` yields.
    pub(crate) fn permitted(&mut self, permission: Permission, key: &str) -> String {
        match self.caller {
            Some(caller) => self.is_among(&caller.definitions(permission), key),
            None => "1".to_owned(),
        }
    }

    /// The condition that a task's reader may test the variable `v` of the task's instance. Only the process scope is visible
    /// to every task, so other scopes need the right to read the instance.
    pub(super) fn visible_to_task(&mut self) -> Option<String> {
        self.caller?;
        let permitted = self.permitted(READ_INSTANCE, "definition");
        Some(format!("coalesce((SELECT {permitted} FROM all_element WHERE key = v.scope), 1)"))
    }

    fn is_among(&mut self, keys: &[Key], key: &str) -> String {
        if keys.is_empty() {
            return "0".to_owned();
        }
        let keys: Vec<u8> = keys.iter().flat_map(|key| key.to_le_bytes()).collect();
        format!("has_key({}, {key})", self.parameter(keys.into()))
    }

    fn is_one_of(&mut self, ids: &Ids, id: &str) -> String {
        match ids {
            Ids::None => "0".to_owned(),
            Ids::All => "1".to_owned(),
            Ids::Only(ids) => {
                let ids: serde_json::Value = ids.iter().map(String::as_str).collect();
                let ids = self.parameter(ids.to_string().into());
                format!("+{id} IN (SELECT value FROM json_each({ids}))")
            }
        }
    }

    fn global(&mut self, caller: &Caller<'_>, permission: Permission, tenant: &str) -> String {
        let rights = &caller.request.rights;
        let is_permitted = *rights.ids(permission) == Ids::All;
        self.is_one_of(if is_permitted { &rights.tenants } else { &Ids::None }, tenant)
    }

    /// Mirrors `Rights::allows_task`.
    fn readable_task(&mut self, caller: &Caller<'_>) -> String {
        let rights = &caller.request.rights;
        let by_process = self.permitted(READ_TASK, "u.definition");
        let properties = rights.ids(permission!(UserTask: Read));
        let user: Ids = rights.username.as_deref().into_iter().collect();
        let mut selected = Vec::new();
        for property in TaskProperty::ALL.into_iter().filter(|it| properties.contains(it.name())) {
            selected.push(match property {
                _ if *properties == Ids::All => "1".to_owned(),
                TaskProperty::Assignee => self.is_one_of(&user, "u.assignee"),
                TaskProperty::CandidateUsers => self.lists_one_of(&user, "u.candidate_users"),
                TaskProperty::CandidateGroups => {
                    self.lists_one_of(&rights.groups, "u.candidate_groups")
                }
            });
        }
        if selected.is_empty() {
            return by_process;
        }
        let of_tenant = self.is_among(&caller.processes_of_tenants(), "u.definition");
        format!("{by_process} OR ({of_tenant} AND {})", joined(&selected, "OR"))
    }

    fn lists_one_of(&mut self, ids: &Ids, list: &str) -> String {
        format!(
            "EXISTS (SELECT 1 FROM json_each({list}) item WHERE {})",
            self.is_one_of(ids, "item.value")
        )
    }

    fn task_variable(
        &mut self,
        caller: &Caller<'_>,
        entity: &Entity,
        search: &Search,
        definition: &str,
    ) -> String {
        let by_process = self.permitted(READ_INSTANCE, definition);
        let is_relation =
            |it: &&Condition| entity.column(it.field).is_some_and(|it| it.is_relation);
        // The relation limits the rows to the variables of this one task.
        let Some(relation) = search.conditions.iter().find(is_relation) else { return by_process };
        let task = relation.operands.first().and_then(|it| it.kind.as_ref());
        let task = self.parameter(task.map_or(Parameter::Null, plain));
        let readable = self.readable_task(caller);
        // Only the task's own scope ends with it.
        format!(
            "EXISTS (SELECT 1 FROM user_task u WHERE u.key = {task} AND ({readable}) \
             AND (u.ended IS NULL OR u.element = v.scope)) OR {by_process}"
        )
    }

    fn audit_entry(&mut self, caller: &Caller<'_>) -> String {
        let rights = &caller.request.rights;
        let categories =
            CATEGORIES.iter().zip(0..).filter(|(it, _)| rights.allows(READ_AUDIT_LOG, it));
        let categories: Vec<String> =
            categories.map(|(_, number): (_, u8)| number.to_string()).collect();
        let of_tenant = self.is_one_of(&rights.tenants, "a.tenant");
        let by_process = self.permitted(READ_INSTANCE, "coalesce(a.definition, 0)");
        let by_task = self.readable_task(caller);
        format!(
            "(a.category IN ({}) AND (a.tenant IS NULL OR {of_tenant})) OR {by_process} OR (a.entity_type = 1 \
             AND EXISTS (SELECT 1 FROM user_task u WHERE u.key = CAST(a.entity AS INTEGER) AND ({by_task})))",
            categories.join(", ")
        )
    }

    fn batch_operation(&mut self, caller: &Caller<'_>) -> String {
        let request = caller.request;
        if *request.rights.ids(READ_BATCH) != Ids::All {
            return "0".to_owned();
        }
        let actor = self.parameter(request.caller_id.clone().into());
        let is_client = u8::from(request.is_client);
        let of_tenant = self.global(caller, READ_BATCH, ITEM_TENANT);
        format!(
            "(b.actor_id = {actor} AND b.actor_is_client = {is_client}) \
             OR EXISTS (SELECT 1 FROM batch_item WHERE operation = b.key AND {of_tenant})"
        )
    }
}

fn tests_instance_variables(entity: &Entity, search: &Search) -> bool {
    search
        .fields()
        .filter_map(|field| entity.column(field))
        .any(|it| ["processInstanceVariables", "fullText"].contains(&it.name))
}

/// Whether a filter has a lookup, a range or a process, which is more selective than the list of permitted definitions.
fn has_better_index(entity: &Entity, search: &Search) -> bool {
    let mut columns = search.conditions.iter().filter_map(|it| entity.column(it.field));
    selectivity(entity, search) == Selectivity::Lookup
        || columns.any(|it| {
            it.is_ordered || ["processDefinitionId", "processDefinitionKey"].contains(&it.name)
        })
}
