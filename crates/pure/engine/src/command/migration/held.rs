//! Steps of an instance that are queued, or held by a suspension. They are not rewritten, so they must mean the same
//! in the target definition.

use std::collections::BTreeSet;

use skep_protocol::Key;

use super::plan::{Moved, Planner};
use crate::state::step::{Scheduling, Step};
use crate::state::{Rows, TenantName};

impl Planner<'_, '_> {
    /// Queued steps come first. A batch may have the steps of several instances, or a signal that is on its way to this
    /// one.
    pub(super) fn check_queued(&mut self, key: Key, moved: &[Moved]) {
        let state = &self.context.state;
        let elements: BTreeSet<Key> = moved.iter().map(|element| element.next.key).collect();
        let mut signals = BTreeSet::new();
        for element in &elements {
            state.signals_awaited.under(*element).for_each(|_, name| {
                signals.insert(name.clone());
            });
        }
        let concerns = |step: Step| match &step {
            Step::SpreadSignal { name, .. } => signals.contains(name),
            Step::ReleaseHeld { instance, .. } => *instance == key,
            step => elements.contains(&step.key()),
        };
        let own_lane = state.lane_of(key).unwrap_or_default();
        let mut is_parked = false;
        let works = state.batches.whole().any(|_, batch| {
            let Scheduling { lane, parked_by, .. } = Scheduling::of(&batch.steps);
            let lane = TenantName::new(&batch.tenant_id, &lane);
            is_parked = state.incidents_by_element.contains(&parked_by);
            batch.process_instance_key == key
                || (lane == own_lane || signals.contains(&lane))
                    && batch.steps.iter().cloned().filter_map(Step::decode).any(concerns)
        });
        if works && is_parked {
            self.block(
                "it has steps that are blocked by an incident: resolve the incident first"
                    .to_owned(),
            );
        } else if works {
            self.block("it is still executing: retry when it has reached a wait state".to_owned());
        }
    }

    pub(super) fn check_held(&mut self, key: Key, moved: &[Moved]) {
        let mut steps = Vec::new();
        self.context
            .state
            .batches_held
            .under(key)
            .for_each(|_, record| steps.extend(record.steps.iter().cloned().map(Step::decode)));
        for step in steps {
            let Some(step) = step else {
                return self.block(
                    "it has a pending step that a newer release wrote: migrate it with that release"
                        .to_owned(),
                );
            };
            if let Some(element) = moved.iter().find(|element| element.next.key == step.key()) {
                self.check_step(&step, element);
            }
        }
    }

    fn check_step(&mut self, step: &Step, element: &Moved) {
        let Ok(current) = self.context.current(step.key()) else { return };
        let is_kept = |id: &String| {
            element.events.get(id) == Some(id)
                && element.next.is_interrupted_by(id) == current.is_interrupted_by(id)
        };
        match step {
            Step::Trigger { element_id, .. }
            | Step::RepeatTimer { element_id, .. }
            | Step::FireCondition { element_id, .. }
                if !is_kept(element_id) =>
            {
                self.block(format!(
                    "'{element_id}' occurred during the suspension: map it to an event with the same id and the \
                     same interrupting behavior, or resume the instance first"
                ));
            }
            Step::Enter { element_id, .. } => self.block(format!(
                "a token is about to enter '{element_id}': resume the instance first"
            )),
            _ => {}
        }
    }
}
