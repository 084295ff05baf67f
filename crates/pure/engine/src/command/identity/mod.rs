//! Commands on identity data, which only partition 1 has. The gateway has checked the caller's permission.

pub(super) mod index;
mod rules;
mod setup;

use skep_protocol::{
    Command, EntityType, IdentityIntent, IdentityRecord, Key, NO_KEY, Payload, Rejection,
};

use super::rejection::{Verdict, invalid_argument};
use crate::context::{Context, DEPLOYMENT_PARTITION};

/// The key and payload of a response, or the reason to reject the command.
type Decision = Result<(Key, Payload), Rejection>;

pub(super) fn process(context: &mut Context<'_>, command: &Command) -> Verdict {
    let partition = context.settings.partition_id;
    let decision = match (&command.payload, command.payload.identity()) {
        _ if partition != DEPLOYMENT_PARTITION => Err(invalid_argument(format!(
            "Expected identity data on partition '{DEPLOYMENT_PARTITION}', but this is partition '{partition}'"
        ))),
        (_, Some((intent, row))) => change(context, intent, row),
        (Payload::IdentitySetup(intent, value), _) => setup::process(context, *intent, value),
        _ => Err(invalid_argument("Expected a command on identity data")),
    };
    index::update(context, decision?);
    Ok(())
}

/// Writes the events of one change, or none. The event that fulfils the command is the last one.
fn change(context: &mut Context<'_>, intent: IdentityIntent, row: &IdentityRecord) -> Decision {
    let mut last = Err(invalid_argument("Expected a command that changes identity data"));
    for (intent, mut row) in rules::events(&context.state, intent, row)? {
        if intent == IdentityIntent::Created {
            row.key = context.next_key();
            if row.entity_type() == EntityType::Authorization {
                row.id = row.key.to_string();
            }
        }
        let key = if row.is_membership() {
            let container = IdentityRecord::entity(row.entity_type(), &row.id).row_key();
            context.state.identities.read(&container, |it| it.key).unwrap_or(NO_KEY)
        } else {
            row.key
        };
        let payload = Payload::of_identity(intent, row);
        context.event(key, payload.clone());
        last = Ok((key, payload));
    }
    last
}
