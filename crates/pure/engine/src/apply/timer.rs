//! TIMER.

use skep_protocol::{Key, TimerIntent, TimerRecord};

use crate::state::State;

pub(crate) fn apply(state: &mut State, key: Key, intent: TimerIntent, value: &TimerRecord) {
    let id = (value.element_instance_key, key);
    match intent {
        TimerIntent::Created => {
            state.index_start_event(id, value.process_definition_key, true);
            state.timers.insert_new(id, value.clone());
            #[cfg(feature = "mutation")]
            if crate::mutation::is_in_replay("timer is lost with its leader") {
                return;
            }
            state.timer_due_dates.insert((value.due_date_ms, key), value.element_instance_key);
        }
        TimerIntent::Triggered | TimerIntent::Canceled => {
            state.index_start_event(id, value.process_definition_key, false);
            state.timers.remove(&id);
            state.timer_due_dates.remove(&(value.due_date_ms, key));
        }
        TimerIntent::Migrated => {
            state.timers.update(&id, |timer| *timer = value.clone());
        }
        TimerIntent::Updated => {
            let before_ms = state.timers.expect(&id).due_date_ms;
            state.timer_due_dates.remove(&(before_ms, key));
            state.timer_due_dates.insert((value.due_date_ms, key), value.element_instance_key);
            state.timers.update(&id, |timer| *timer = value.clone());
        }
        TimerIntent::Trigger | TimerIntent::Cancel | TimerIntent::Update | TimerIntent::Fire => {}
    }
}
