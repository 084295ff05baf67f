//! SIGNAL BROADCAST: the receiving partition distributes the signal to all others.

use skep_protocol::{Command, NO_KEY, Payload, SignalIntent, SignalRecord};

use super::rejection::{Verdict, check_variables, invalid_argument};
use crate::behavior::distribute;
use crate::context::Context;
use crate::state::step::Path;

pub(super) fn broadcast(
    context: &mut Context<'_>,
    command: &Command,
    value: &SignalRecord,
) -> Verdict {
    if command.key != NO_KEY {
        distribute::receive(context, command, |context| {
            let payload = Payload::Signal(SignalIntent::Broadcasted, value.clone());
            context.event(command.key, payload);
            // A loop through several partitions enters at least one element for each signal.
            let hops = value.hops;
            context.path = Path { elements: hops, idle: hops, hops, ..Path::default() };
            context.spread_signal(value, false);
        });
        return Ok(());
    }
    if value.signal_name.trim().is_empty() {
        let reason = "Expected to broadcast a signal with a name, but the name is blank";
        return Err(invalid_argument(reason));
    }
    check_variables(&value.variables)?;
    let (key, payload) = context.broadcast_signal(value);
    context.respond_accepted(key, payload);
    Ok(())
}
