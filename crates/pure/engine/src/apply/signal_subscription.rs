//! SIGNAL_SUBSCRIPTION.

use skep_protocol::{NO_KEY, SignalSubscriptionIntent, SignalSubscriptionRecord};

use crate::state::{State, TenantName};

pub(crate) fn apply(
    state: &mut State,
    intent: SignalSubscriptionIntent,
    value: &SignalSubscriptionRecord,
) {
    let key = value.subscription_key;
    let name = TenantName::new(&value.tenant_id, &value.signal_name);
    let by_name = (name.clone(), key);
    let who_waits = match value.catch_event_instance_key {
        NO_KEY => value.process_definition_key,
        instance => instance,
    };
    match intent {
        SignalSubscriptionIntent::Created => {
            state.signal_subscriptions.insert(by_name, value.clone());
            state.signals_awaited.insert((who_waits, key), name);
        }
        SignalSubscriptionIntent::Deleted => {
            state.signal_subscriptions.remove(&by_name);
            state.signals_awaited.remove(&(who_waits, key));
        }
    }
}
