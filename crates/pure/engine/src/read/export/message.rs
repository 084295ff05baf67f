//! A buffered message, in the form that an import takes.

use std::ops::ControlFlow;

use skep_protocol::{Key, MessageImportRecord, MessageRecord};

use crate::state::{Rows, State, TenantName};

const BLOCKED: &str = "it waits to start an instance until its business id is free, and will not start one in the \
    target; publish it again there";

const OVERDUE: &str = "its time to live has passed while a subscription has yet to take it, so it is left out of an \
    import; export again when that is done";

pub(super) fn export(state: &State, key: Key, message: &MessageRecord) -> MessageImportRecord {
    let correlated_process_ids =
        state.message_correlations.under(key).map(|(_, id), ()| id.clone());
    let id = TenantName::new(&message.tenant_id, &message.business_id);
    let (from, to) = ((id.clone(), key, String::new()), (id, key + 1, String::new()));
    let mut is_blocked = !state.claims_of(key).is_empty();
    state.messages_blocked.scan(&from, Some(&to), &mut |_, ()| {
        is_blocked = true;
        ControlFlow::Break(())
    });
    let is_overdue = state.messages_postponed.contains(&key);
    let warnings = is_blocked.then_some(BLOCKED).into_iter().chain(is_overdue.then_some(OVERDUE));
    MessageImportRecord {
        source_key: key.to_string(),
        message: Some(message.clone()),
        correlated_process_ids,
        tenant_id: message.tenant_id.clone(),
        warnings: warnings.map(str::to_owned).collect(),
        ..MessageImportRecord::default()
    }
}
