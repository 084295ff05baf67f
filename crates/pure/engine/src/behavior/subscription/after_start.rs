//! A scope whose start event brings variables subscribes its event sub-processes after that event: their correlation keys,
//! names and timers may read them.

use skep_bpmn::model::{Element, ElementKind, EventDefinition};
use skep_protocol::{Feature, Key};

use crate::context::Context;
use crate::model::problem::Outcome;

impl Context<'_> {
    /// Whether an element is such a start event. A leader of an earlier release would never subscribe after it.
    pub(crate) fn subscribes_after(&self, element: &Element) -> bool {
        let ElementKind::StartEvent(event) = &element.kind else { return false };
        (matches!(event, EventDefinition::Message(_) | EventDefinition::Signal(_))
            || !element.outputs.is_empty())
            && self.feature_level >= Feature::LATE_SUBSCRIPTION.level
    }

    /// Subscribes the event sub-processes of a scope, except those that a migration or an earlier release has subscribed.
    pub(crate) fn subscribe_handlers(&mut self, scope_key: Key) -> Outcome {
        let Ok(scope) = self.current(scope_key) else { return Ok(()) };
        if !scope.instance.runs()
            || scope.instance.event_taken
            || scope.event_sub_processes().next().is_none()
        {
            return Ok(());
        }
        let mut open = Vec::from_iter(
            self.state.timers_of(scope_key).into_iter().map(|(_, it)| it.target_element_id),
        );
        open.extend(
            self.state
                .message_subscriptions_of(scope_key)
                .into_iter()
                .map(|it| it.record.element_id.clone()),
        );
        open.extend(self.state.signals_of(scope_key).into_iter().map(|it| it.catch_event_id));
        open.extend(
            self.state
                .conditions_of(scope_key, &|_| true)
                .into_iter()
                .map(|(_, it)| it.catch_event_id),
        );
        let skips = |id: &str| !scope.has_handler(id) || open.iter().any(|it| it == id);
        let waits = self.evaluate_waits_except(&scope, &[], &skips)?;
        self.open_waits(&scope, waits);
        Ok(())
    }
}
