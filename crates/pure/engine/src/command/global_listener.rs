//! GLOBAL_LISTENER: task listeners of all processes, which every partition has.

use skep_protocol::{
    Command, GlobalListenerIntent, GlobalListenerRecord, ListenerEvent, NO_KEY, Payload,
    RejectionType, key::partition_of,
};

use crate::context::Context;
use crate::distribute;

/// What a task listener can listen to.
const EVENTS: [ListenerEvent; 5] = [
    ListenerEvent::Creating,
    ListenerEvent::Assigning,
    ListenerEvent::Updating,
    ListenerEvent::Completing,
    ListenerEvent::Canceling,
];

pub(super) fn change(
    context: &mut Context<'_>,
    command: &Command,
    intent: GlobalListenerIntent,
    value: &GlobalListenerRecord,
) {
    let (verb, done, is_new) = match intent {
        GlobalListenerIntent::Create => ("create", GlobalListenerIntent::Created, true),
        GlobalListenerIntent::Update => ("update", GlobalListenerIntent::Updated, false),
        GlobalListenerIntent::Delete => ("delete", GlobalListenerIntent::Deleted, false),
        _ => {
            let reason =
                format!("Expected a command, but GLOBAL_LISTENER {} is not one", intent.name());
            return context.reject(command, RejectionType::InvalidArgument, reason);
        }
    };
    if command.key != NO_KEY && partition_of(command.key) != context.settings.partition_id {
        return distribute::receive(context, command, |context| {
            context.event(command.key, Payload::GlobalListener(done, value.clone()));
        });
    }
    let expected = format!("Expected to {verb} global task listener '{}'", value.id);
    if context.state.global_listeners.contains(&value.id) == is_new {
        let (kind, state) = if is_new {
            (RejectionType::AlreadyExists, "a listener with this id already exists")
        } else {
            (RejectionType::NotFound, "no such listener was found")
        };
        return context.reject(command, kind, format!("{expected}, but {state}"));
    }
    if done != GlobalListenerIntent::Deleted
        && let Some(reason) = refusal(value)
    {
        return context.reject(
            command,
            RejectionType::InvalidArgument,
            format!("{expected}, but {reason}"),
        );
    }
    let key = context.next_key();
    let payload = Payload::GlobalListener(done, value.clone());
    context.event(key, payload.clone());
    distribute::to_all(
        context,
        key,
        &Payload::GlobalListener(intent, value.clone()),
        (key, payload),
    );
}

fn refusal(value: &GlobalListenerRecord) -> Option<String> {
    if value.id.trim().is_empty() {
        return Some("its id is blank".to_owned());
    }
    if value.job_type.trim().is_empty() {
        return Some("its job type is blank".to_owned());
    }
    if value.retries < 1 {
        return Some(format!("it has {} retries: set at least one", value.retries));
    }
    if value.event_types.is_empty() {
        return Some("it has no event types: set at least one".to_owned());
    }
    let unknown =
        value.event_types.iter().find(|name| !EVENTS.iter().any(|event| event.name() == **name))?;
    Some(format!("'{unknown}' is not a user task event type"))
}
