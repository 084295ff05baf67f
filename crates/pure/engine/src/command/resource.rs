//! CREATE, UPDATE and DELETE of a resource: decided by the partition that gets them, and distributed to the others.

use skep_protocol::Command;

use super::rejection::{Verdict, not_a_command};
use crate::behavior::distribute;
use crate::context::Context;
use crate::resource::{Change, change_of};

pub(super) fn change(context: &mut Context<'_>, command: &Command) -> Verdict {
    let change = change_of(&command.payload).filter(|it| !it.is_event);
    let Change { resource, operation, .. } = change.ok_or_else(|| not_a_command(command))?;
    if distribute::is_received(context, command) {
        distribute::receive(context, command, |context| {
            context.event(command.key, resource.event(operation));
        });
        return Ok(());
    }
    let decided = resource.decide(&context.state, operation)?;
    let event = decided.event(operation);
    let key = context.new_event(event.clone());
    if decided.is_distributed() {
        distribute::to_all(context, key, &decided.command(operation), (key, event));
    } else {
        context.respond_accepted(key, event);
    }
    Ok(())
}
