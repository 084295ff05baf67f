use super::*;

fn state() -> State {
    let backing: Arc<dyn Backing> = Arc::new(NoBacking);
    State::new(&backing).unwrap()
}

#[test]
fn a_checkpoint_is_ordered_by_table_number() {
    let mut state = state();
    state.last_purge.insert(0, LastPurge::default());
    state.step_backlogs.insert(1, ());
    state.tenant_jobs_activatable.insert(("t".to_owned(), "j".to_owned(), 0, 1), ());
    state.suspended_instances.insert(1, ());
    state.commit();
    let mut tables = Vec::new();
    state.freeze().visit(&mut |table, _, _| tables.push(table));
    assert_eq!(tables, [73, 90, 91, 94]);
}

#[test]
fn a_command_that_only_updates_or_removes_is_committed() {
    let mut state = state();
    state.incidents_by_job.insert(1, 1);
    state.incidents_by_job.insert(2, 2);
    state.commit();
    state.incidents_by_job.update(&1, |incident| *incident = 7);
    state.commit();
    state.rollback();
    state.incidents_by_job.remove(&2);
    state.commit();
    state.rollback();
    assert_eq!([1, 2].map(|job| state.incidents_by_job.get(&job)), [Some(7), None]);
}

#[test]
fn the_running_total_of_bytes_is_the_sum_over_the_tables() {
    let steps: [fn(&mut State); 7] = [
        |state| state.step_backlogs.insert(1, ()),
        |state| drop(state.freeze()),
        |state| state.incidents_by_job.insert(1, 1),
        State::unfreeze,
        |state| {
            state.step_backlogs.remove(&1);
            state.rollback();
        },
        |state| state.incidents_by_job.remove(&1),
        |state| drop(state.freeze()),
    ];
    let mut state = state();
    for (at, step) in steps.into_iter().enumerate() {
        step(&mut state);
        state.commit();
        let sum = state.step_backlogs.recent_bytes() + state.incidents_by_job.recent_bytes();
        assert_eq!(state.recent_bytes(), sum, "step {at}");
        assert_eq!(sum == 0, [1, 6].contains(&at), "step {at}");
    }
}

#[test]
fn a_rollback_restores_the_record_that_a_subscription_shares_with_its_undo_entry() {
    let mut state = state();
    let record =
        skep_protocol::MessageSubscriptionRecord { interrupting: true, ..Default::default() };
    let row = MessageSubscription { record: record.clone().into(), ..Default::default() };
    state.message_subscriptions.insert_new(1, row);
    state.commit();
    state.message_subscriptions.update(&1, |row| row.sequence = 1);
    state.message_subscriptions.update(&1, |row| row.record.interrupting = false);
    state.rollback();
    let row = state.message_subscriptions.expect(&1);
    assert_eq!((row.sequence, &*row.record), (0, &record));
}
