//! Message subscriptions and start correlation keys belong to a process id. Moving them needs feature level 2.

use skep_protocol::{Feature, Key};

use super::plan::{Moved, Planner};
use crate::state::SubscriptionState;

impl Planner<'_, '_> {
    pub(super) fn check_messages(&mut self, key: Key, moved: &[Moved]) {
        let context = &*self.context;
        let Some(reason) = Feature::MESSAGE_MIGRATION.unavailable_at(context.feature_level) else {
            return;
        };
        let is_other = |process_id: &str| process_id != &*self.target.process.id;
        let lock = context.state.message_locks_held.get(&key);
        let moves_subscription = |element: &Moved| {
            context.state.message_subscriptions_of(element.next.key).iter().any(|row| {
                row.state != SubscriptionState::Closing as i32
                    && element.events.contains_key(&row.record.element_id)
                    && is_other(&row.record.bpmn_process_id)
            })
        };
        if lock.is_some_and(|it| is_other(&it.bpmn_process_id))
            || moved.iter().any(moves_subscription)
        {
            self.block(reason);
        }
    }
}
