//! IDENTITY_SETUP: configured identity data, and the first administrator.

use std::collections::BTreeSet;

use skep_protocol::access::ADMIN_ROLE;
use skep_protocol::{
    EntityType, IdentityIntent, IdentityRecord, IdentitySetupIntent, IdentitySetupRecord, NO_KEY,
    PasswordHash, Payload, Rejection, RejectionType,
};

use super::{Decision, change, rules};
use crate::command::rejection::invalid_argument;
use crate::context::Context;
use crate::state::initialization_key;

pub(super) fn process(
    context: &mut Context<'_>,
    intent: IdentitySetupIntent,
    value: &IdentitySetupRecord,
) -> Decision {
    use IdentitySetupIntent::*;
    let user = match (intent, value.rows.as_slice()) {
        (Initialize, rows) => return Ok((NO_KEY, initialize(context, rows))),
        (SetUp | Bootstrap | Reset, [user]) if user.entity_type() == EntityType::User => user,
        _ => return Err(invalid_argument("Expected INITIALIZE, or a command with one user")),
    };
    if intent == SetUp && context.state.identity_summary().is_set_up {
        let reason = "Expected to create the first administrator, but the setup has been completed";
        return Err(Rejection::new(RejectionType::Forbidden, reason));
    }
    if intent == Bootstrap && context.state.has_administrator(&|_| false) {
        // Another broker was first.
        return Ok((NO_KEY, initialize(context, &[])));
    }
    // Only a broker may take over an existing user, whose password it replaces.
    let takes_over = intent != SetUp && context.state.has_identity(user);
    let user_intent = if takes_over { IdentityIntent::Update } else { IdentityIntent::Create };
    let role = IdentityRecord::entity(EntityType::Role, ADMIN_ROLE);
    let membership =
        IdentityRecord { allows_external: true, ..role.with_member(EntityType::User, &user.id) };
    // Both are checked before the first event is written.
    rules::events(&context.state, user_intent, user)?;
    if !context.state.has_identity(&membership) {
        rules::events(&context.state, IdentityIntent::AddEntity, &membership)?;
    }
    let response = change(context, user_intent, user)?;
    if !context.state.has_identity(&membership) {
        change(context, IdentityIntent::AddEntity, &membership)?;
    }
    Ok(response)
}

/// Creates the rows that are missing. Each row is applied once, so one that an administrator deletes stays deleted.
fn initialize(context: &mut Context<'_>, rows: &[IdentityRecord]) -> Payload {
    let (mut result, mut seen) = (IdentitySetupRecord::default(), BTreeSet::new());
    for row in rows {
        let key = initialization_key(row);
        if context.state.identities_initialized.contains(&key) || !seen.insert(key) {
            continue;
        }
        let intent =
            if row.is_membership() { IdentityIntent::AddEntity } else { IdentityIntent::Create };
        match change(context, intent, &IdentityRecord { allows_external: true, ..row.clone() }) {
            Err(rejection) if rejection.kind != RejectionType::AlreadyExists => {
                result.skipped.push(rejection.reason);
            }
            _ => {
                let password_hash = PasswordHash::default();
                result.rows.push(IdentityRecord { password_hash, ..row.clone() });
            }
        }
    }
    result.has_administrator = context.state.has_administrator(&|_| false);
    let is_unchanged = result.rows.is_empty();
    let payload = Payload::IdentitySetup(IdentitySetupIntent::Initialized, result);
    if is_unchanged {
        context.forget_command();
    } else {
        context.event(NO_KEY, payload.clone());
    }
    payload
}
