//! Authorization of correlations, signals and conditions, by the processes that they would trigger.
//!
//! One forbidden process rejects the whole command: no recipient is skipped silently.

use skep_protocol::access::Ids;
use skep_protocol::{Command, Key, MessageCorrelationRecord, NO_KEY, SignalRecord};

use super::{CREATE, Check, UPDATE, require};
use crate::command::rejection::Verdict;
use crate::model::definitions::Definition;
use crate::state::{Rows, TenantName};

/// Requires the permission to start each of these processes.
pub(crate) fn authorize_starts<'a>(
    command: &Command,
    mut definitions: impl Iterator<Item = &'a Definition>,
) -> Verdict {
    let Some(rights) = command.caller.rights() else { return Ok(()) };
    let is_allowed =
        |it: &Definition| rights.has_tenant(&it.tenant_id) && rights.allows(CREATE, &it.process.id);
    require(definitions.all(is_allowed), CREATE)
}

impl Check<'_, '_> {
    /// All subscriptions of a correlation key are on this partition.
    pub(super) fn correlate(&self, value: &MessageCorrelationRecord) -> Verdict {
        self.member_of(&value.tenant_id)?;
        self.on_any(CREATE).or_else(|_| self.on_any(UPDATE))?;
        let (state, rights) = (&self.context.state, self.rights);
        let allows = |permission, tenant_id: &str, id: &str| {
            rights.has_tenant(tenant_id) && rights.allows(permission, id)
        };
        let name = TenantName::new(&value.tenant_id, &value.name);

        // A process that catches the message is not started by it.
        let subscribed =
            state.subscribed_processes(name.clone(), &value.correlation_key, &value.business_id);
        for id in subscribed.keys() {
            require(allows(UPDATE, &value.tenant_id, id), UPDATE)?;
        }
        let bound = |key: Key| (name.clone(), key, String::new());
        let starts = state.message_start_subscriptions.between(bound(NO_KEY), bound(Key::MAX));
        let is_denied = starts.any(|_, start| {
            let id = &start.bpmn_process_id;
            subscribed.get(id) != Some(&true) && !allows(CREATE, &start.tenant_id, id)
        });
        require(!is_denied, CREATE)
    }

    /// Other partitions have subscriptions that this one cannot see, and distributions carry no rights. So the caller
    /// must be allowed to update every process. Start events are triggered here only.
    pub(super) fn broadcast(&self, value: &SignalRecord) -> Verdict {
        self.member_of(&value.tenant_id)?;
        self.on_all(UPDATE)?;
        if *self.rights.ids(CREATE) == Ids::All {
            return Ok(());
        }
        let name = TenantName::new(&value.tenant_id, &value.signal_name);
        let start_events = self.context.state.signal_start_events(&name);
        require(
            start_events.iter().all(|it| self.rights.allows(CREATE, &it.bpmn_process_id)),
            CREATE,
        )
    }
}
