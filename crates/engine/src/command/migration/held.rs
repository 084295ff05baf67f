//! Steps that a suspended instance holds. They are not rewritten, so they must mean the same in the target definition.

use std::ops::ControlFlow;

use skep_protocol::{Key, NO_KEY};

use super::plan::{Moved, Planner};
use crate::step::Step;

impl Planner<'_, '_> {
    pub(super) fn check_held(&mut self, key: Key, moved: &[Moved]) {
        let mut steps = Vec::new();
        self.context.state.batches_held.scan(
            &(key, NO_KEY),
            Some(&(key + 1, NO_KEY)),
            &mut |_, record| {
                steps.extend(record.steps.iter().cloned().map(Step::decode));
                ControlFlow::Continue(())
            },
        );
        for step in steps {
            let Some(step) = step else {
                return self.block(
                    "it holds a step that a newer release wrote: migrate it with that release"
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
Step::Trigger { element_id, .. } | Step::RepeatTimer { element_id, .. } if !is_kept(element_id) => self.block(format!(
                    "'{element_id}' occurred during the suspension: map it to an event with the same id that \
                     interrupts in the same way, or resume the instance first"
)),
Step::Enter { element_id, .. } => self.block(format!("a token is about to enter '{element_id}': resume the instance first")),
_ => {}
}
    }
}
