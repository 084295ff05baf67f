//! SIGNAL BROADCAST: all partitions get it from the one where it came in.

use skep_protocol::{Command, NO_KEY, Payload, RejectionType, SignalIntent, SignalRecord};

use crate::context::Context;
use crate::step::Path;
use crate::{distribute, document};

pub(super) fn broadcast(context: &mut Context<'_>, command: &Command, value: &SignalRecord) {
    if command.key != NO_KEY {
        return distribute::receive(context, command, |context| {
            let payload = Payload::Signal(SignalIntent::Broadcasted, value.clone());
            context.event(command.key, payload);
            // A loop through several partitions enters at least one element for each signal.
            let hops = value.hops;
            context.path = Path { elements: hops, idle: hops, hops, ..Path::default() };
            context.spread_signal(value, false);
        });
    }
    if value.signal_name.trim().is_empty() {
        let reason = "Expected to broadcast a signal with a name, but the name is blank";
        return context.reject(command, RejectionType::InvalidArgument, reason);
    }
    if !document::is_valid(&value.variables) {
        let reason = "Expected the variables to be one MessagePack map, but they are not";
        return context.reject(command, RejectionType::InvalidArgument, reason);
    }
    let (key, payload) = context.broadcast_signal(value);
    context.respond_accepted(key, payload);
}
