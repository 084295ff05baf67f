//! The start events of a process that messages, timers and signals trigger: only those of its latest version.

use skep_protocol::{
    ConditionalSubscriptionIntent, ConditionalSubscriptionRecord, DefinitionHoldRecord, Feature,
    Key, MessageStartEventSubscriptionIntent, MessageStartEventSubscriptionRecord, NO_KEY, Payload,
    SignalSubscriptionRecord, TimerRecord,
};

use super::hold;
use crate::behavior::subscription::NOT_BEGUN;
use crate::context::{Context, DEPLOYMENT_PARTITION};
use crate::model::expression::Site;
use crate::model::start_events::{start_conditions, start_messages, start_signals};

/// The subscriptions of these definitions whose keys the other partitions take over.
pub(in crate::command) fn start_subscriptions(
    context: &mut Context<'_>,
    definitions: impl IntoIterator<Item = Key>,
) -> Vec<MessageStartEventSubscriptionRecord> {
    let mut subscriptions = Vec::new();
    for key in definitions {
        let Some(definition) = context.definition(key) else { continue };
        for (_, name) in start_messages(&definition.process) {
            subscriptions
                .extend(context.state.start_subscriptions(&definition.name(&name), key..key + 1));
        }
    }
    subscriptions.retain(|it| it.subscription_key != NO_KEY);
    subscriptions
}

/// Only the latest version of a process is started by events. `distributed` has the subscriptions of the deployment partition.
/// The timers continue the schedules of a hold that was `released`.
pub(in crate::command) fn open_start_events(
    context: &mut Context<'_>,
    definition_key: Key,
    distributed: &[MessageStartEventSubscriptionRecord],
    released: Option<&DefinitionHoldRecord>,
) {
    if context.state.definition_holds.contains(&definition_key) {
        return;
    }
    let Some(definition) = context.definition(definition_key) else { return };
    let process = &definition.process;
    for (start_event_id, message_name) in start_messages(process) {
        let key = context.next_key();
        let subscription_key = if context.settings.partition_id != DEPLOYMENT_PARTITION {
            let is_same = |it: &&MessageStartEventSubscriptionRecord| {
                it.process_definition_key == definition_key && it.start_event_id == start_event_id
            };
            distributed.iter().find(is_same).map_or(NO_KEY, |it| it.subscription_key)
        } else if context.feature_level >= Feature::START_SUBSCRIPTION_KEY.level {
            key
        } else {
            NO_KEY
        };
        let record = MessageStartEventSubscriptionRecord {
            subscription_key,
            process_definition_key: definition_key,
            bpmn_process_id: process.id.to_string(),
            start_event_id: start_event_id.to_owned(),
            message_name,
            tenant_id: definition.tenant_id.clone(),
            ..MessageStartEventSubscriptionRecord::default()
        };
        context.event(
            key,
            Payload::MessageStartEventSubscription(
                MessageStartEventSubscriptionIntent::Created,
                record,
            ),
        );
    }
    for (start_event_id, signal_name) in start_signals(process) {
        context.open_signal(SignalSubscriptionRecord {
            signal_name,
            catch_event_id: start_event_id.to_owned(),
            bpmn_process_id: process.id.to_string(),
            process_definition_key: definition_key,
            tenant_id: definition.tenant_id.clone(),
            ..SignalSubscriptionRecord::default()
        });
    }
    for (catch_event_id, condition) in start_conditions(process) {
        let record = ConditionalSubscriptionRecord {
            process_definition_key: definition_key,
            catch_event_id: catch_event_id.to_owned(),
            condition: condition.text().to_owned(),
            interrupting: true,
            tenant_id: definition.tenant_id.clone(),
            ..ConditionalSubscriptionRecord::default()
        };
        let intent = ConditionalSubscriptionIntent::Created;
        context.new_event(Payload::ConditionalSubscription(intent, record));
    }
    if context.settings.partition_id != DEPLOYMENT_PARTITION {
        return;
    }
    for (element_id, event) in process.start_timers() {
        let timer = TimerRecord {
            process_definition_key: definition_key,
            target_element_id: element_id.to_owned(),
            tenant_id: definition.tenant_id.clone(),
            ..TimerRecord::default()
        };
        let site = Site { scope_key: NO_KEY, tenant_id: Some(&definition.tenant_id) };
        let given = released.and_then(|it| hold::start_timer(it, element_id));
        let firing = match released {
            Some(released) => {
                hold::next_firing(context, (event, site), given, released.imported_ms)
            }
            None => context.first_firing(event, site),
        };
        match firing {
            Ok(Some(firing)) => context.create_timer(TimerRecord {
                due_date_ms: firing.due_date_ms,
                repetitions: firing.repetitions,
                counted_from_ms: firing.counted_from_ms,
                original_due_date_ms: given.and_then(|it| it.original_due_date_ms),
                ..timer
            }),
            Ok(None) => {}
            // It could be evaluated when it was deployed, but that may be long ago.
            Err(problem) => {
                context.stop_start_timer(&TimerRecord { repetitions: NOT_BEGUN, ..timer }, problem);
            }
        }
    }
}

/// A version that is not the latest any more is started by nothing.
pub(in crate::command) fn close_start_events(context: &mut Context<'_>, definition_key: Key) {
    let Some(definition) = context.definition(definition_key) else { return };
    for (start_event_id, message_name) in start_messages(&definition.process) {
        let id = (definition.name(&message_name), definition_key, start_event_id.to_owned());
        if let Some(record) = context.state.message_start_subscriptions.get(&id) {
            context.new_event(Payload::MessageStartEventSubscription(
                MessageStartEventSubscriptionIntent::Deleted,
                record,
            ));
        }
    }
    for (key, record) in
        context.state.start_event_rows(&context.state.conditional_subscriptions, definition_key)
    {
        let intent = ConditionalSubscriptionIntent::Deleted;
        context.event(key, Payload::ConditionalSubscription(intent, record));
    }
    context.close_signals(definition_key, &|_| true);
    context.cancel_start_timers(definition_key);
}
