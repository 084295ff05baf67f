//! Invariants that hold after every step: the engine's state agrees with the history.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use prost::Message;
use skep_protocol::*;

use super::history::{History, JobLife};
use super::rows::{
    CLOSING, Counters, Dump, Rows, SubscriptionState, number, table, text_behind_number,
};

/// All checks of one partition.
pub fn check(history: &History, rows: &Rows<'_>) {
    tokens_are_conserved(history, rows);
    elements_have_their_scope(history);
    jobs_belong_to_elements(history, rows);
    timers_belong_to_elements(history, rows);
    incidents_belong_to_elements(history, rows);
    variables_belong_to_elements(history, rows);
    subscriptions_belong_to_elements(history, rows);
    triggers_belong_to_elements(history, rows);
    decisions_are_the_deployed_ones(history, rows);
    user_tasks_belong_to_elements(history, rows);
}

/// Each scope's counters match the children and tokens in the history.
fn tokens_are_conserved(history: &History, rows: &Rows<'_>) {
    for (key, value) in rows.of(table::ELEMENT_INSTANCES) {
        let key = number(key, 0);
        let Some(element) = history.elements.get(&key) else {
            panic!("state has element instance {key}, which has ended")
        };
        let counters = Counters::decode(value).expect("a row of an element instance");
        let id = &element.record.element_id;
        let children = u32::try_from(element.children.len()).expect("few");
        assert_eq!(counters.children_active, children, "children of {id} {key}");
        assert_eq!(counters.flows_active, element.tokens, "tokens on flows of {id} {key}");
        let job = history.jobs.get(&counters.job_key);
        assert!(
            counters.job_key == NO_KEY || job.is_some_and(|job| job.element == key),
            "{id} {key} names job {}",
            counters.job_key
        );
        let called = counters.called_instance_key;
        assert!(
            called == NO_KEY || history.elements.contains_key(&called),
            "{id} {key} called {called}, which has ended"
        );
    }
    let elements = rows.keys(table::ELEMENT_INSTANCES);
    assert!(elements.eq(history.elements.keys().copied()), "state lost element instances");
    let children = history
        .elements
        .iter()
        .flat_map(|(scope, element)| element.children.iter().map(|child| (*scope, *child)));
    expect_same(rows.pairs(table::ELEMENT_CHILDREN), children, "children by scope");
    let mut waiting: BTreeMap<Key, u32> = BTreeMap::new();
    for (key, value) in rows.of(table::FLOWS_TAKEN) {
        #[derive(Clone, PartialEq, Message)]
        struct Count {
            #[prost(uint32, tag = "1")]
            count: u32,
        }
        let count = Count::decode(value).expect("a counter").count;
        *waiting.entry(number(key, 0)).or_default() += count;
    }
    for (scope, count) in waiting {
        let tokens = history.elements.get(&scope).map_or(0, |element| element.tokens);
        assert!(count <= tokens, "{count} tokens wait at joins of {scope}, which has {tokens}");
    }
}

/// No element instance without its scope, no called instance without its caller.
fn elements_have_their_scope(history: &History) {
    for (key, element) in &history.elements {
        let record = &element.record;
        for around in [record.flow_scope_key, record.parent_element_instance_key] {
            assert!(
                around == NO_KEY || history.elements.contains_key(&around),
                "{} {key} is in {around}, which has ended",
                record.element_id
            );
        }
        assert!(
            history.elements.contains_key(&record.process_instance_key),
            "{} {key} has no process instance",
            record.element_id
        );
    }
}

/// Both are ascending.
fn expect_same<T: Eq + Debug>(
    state: impl Iterator<Item = T> + Clone,
    history: impl Iterator<Item = T> + Clone,
    what: &str,
) {
    if !state.clone().eq(history.clone()) {
        let (state, history): (Vec<_>, Vec<_>) = (state.collect(), history.collect());
        panic!("{what} of the state {state:?}, of the history {history:?}");
    }
}

fn jobs_belong_to_elements(history: &History, rows: &Rows<'_>) {
    expect_same(rows.keys(table::JOBS), history.jobs.keys().copied(), "jobs");
    for (key, job) in &history.jobs {
        assert!(history.elements.contains_key(&job.element), "job {key} outlives its element");
    }
    let of = |life: JobLife| {
        let jobs = history.jobs.iter();
        jobs.filter(move |(_, job)| job.life == life).map(|(key, _)| *key)
    };
    let mut activatable = rows.last_keys(table::JOBS_ACTIVATABLE);
    for held in rows.last_keys(table::JOBS_HELD) {
        assert!(activatable.insert(held), "job {held} is both held and in its queue");
    }
    let is_free = |key: &Key| {
        let element = history.jobs.get(key).and_then(|job| history.elements.get(&job.element));
        element.is_none_or(|it| !history.suspended.contains(&it.record.process_instance_key))
    };
    expect_same(
        activatable.iter().copied(),
        of(JobLife::Activatable).filter(is_free),
        "activatable jobs",
    );
    expect_same(
        rows.last_keys(table::JOB_DEADLINES).iter().copied(),
        of(JobLife::Activated),
        "deadlines",
    );
    let failed: BTreeSet<Key> = of(JobLife::Failed).collect();
    assert!(rows.last_keys(table::JOB_BACK_OFFS).is_subset(&failed), "only failed jobs wait");
}

fn user_tasks_belong_to_elements(history: &History, rows: &Rows<'_>) {
    expect_same(rows.keys(table::USER_TASKS), history.user_tasks.keys().copied(), "user tasks");
    for (key, element) in &history.user_tasks {
        assert!(history.elements.contains_key(element), "user task {key} outlives its element");
    }
}

fn timers_belong_to_elements(history: &History, rows: &Rows<'_>) {
    expect_same(
        rows.last_keys(table::TIMERS).iter().copied(),
        history.timers.keys().copied(),
        "timers",
    );
    expect_same(
        rows.last_keys(table::TIMER_DUE_DATES).iter().copied(),
        history.timers.keys().copied(),
        "due dates",
    );
    for (key, element) in &history.timers {
        assert!(
            *element == NO_KEY || history.elements.contains_key(element),
            "timer {key} outlives its element instance {element}"
        );
    }
}

fn incidents_belong_to_elements(history: &History, rows: &Rows<'_>) {
    expect_same(rows.keys(table::INCIDENTS), history.incidents.keys().copied(), "incidents");
    for (key, incident) in &history.incidents {
        let element = incident.element_instance_key;
        assert!(
            element == NO_KEY || history.elements.contains_key(&element),
            "incident {key} outlives its element instance {element}"
        );
        assert!(
            incident.job_key == NO_KEY || history.jobs.contains_key(&incident.job_key),
            "incident {key} outlives its job {}",
            incident.job_key
        );
    }
    let by = rows.of(table::INCIDENTS_BY_ELEMENT).chain(rows.of(table::INCIDENTS_BY_JOB)).count();
    let of_elements = history.incidents.values().filter(|it| it.element_instance_key != NO_KEY);
    assert_eq!(by, of_elements.count(), "incidents by element and by job");
}

fn variables_belong_to_elements(history: &History, rows: &Rows<'_>) {
    let state = rows.of(table::VARIABLES).map(|(key, _)| (number(key, 0), text_behind_number(key)));
    let known = history.variables.keys().map(|(scope, name)| (*scope, name.as_str()));
    expect_same(state, known, "variables");
    for (scope, name) in history.variables.keys() {
        assert!(history.elements.contains_key(scope), "variable {name} outlives scope {scope}");
    }
}

fn subscriptions_belong_to_elements(history: &History, rows: &Rows<'_>) {
    for (key, value) in rows.of(table::PROCESS_MESSAGE_SUBSCRIPTIONS) {
        let (element, name) = (number(key, 0), text_behind_number(key));
        let row = SubscriptionState::decode(value).expect("a row of a subscription");
        assert!(
            row.state == CLOSING || history.elements.contains_key(&element),
            "the subscription for {name} outlives its element instance {element}"
        );
    }
    let state = rows.of(table::PROCESS_MESSAGE_SUBSCRIPTIONS);
    let state = state.map(|(key, _)| (number(key, 0), text_behind_number(key)));
    let known = history.subscriptions.keys().map(|(element, name)| (*element, name.as_str()));
    expect_same(state, known, "subscriptions");
}

fn triggers_belong_to_elements(history: &History, rows: &Rows<'_>) {
    expect_same(rows.pairs(table::EVENT_TRIGGERS), history.triggers.iter().copied(), "triggers");
    for (scope, key) in &history.triggers {
        assert!(history.elements.contains_key(scope), "trigger {key} outlives {scope}");
    }
    expect_same(rows.keys(table::BATCHES), history.batches.iter().copied(), "batches");
}

fn decisions_are_the_deployed_ones(history: &History, rows: &Rows<'_>) {
    expect_same(rows.keys(table::DECISIONS), history.decisions.keys().copied(), "decisions");
}

/// No state is left except what a client may still refer to.
pub fn nothing_is_left(history: &History, dump: &Dump) {
    let stays = [
        table::META,
        table::PROCESSES,
        table::PROCESS_VERSIONS,
        table::PROCESS_VERSIONS_HIGHEST,
        table::MESSAGE_START_SUBSCRIPTIONS,
        table::DISTRIBUTIONS_RECEIVED,
        table::DISTRIBUTIONS_LAST,
        table::MESSAGE_SUBSCRIPTIONS_CLOSED,
        table::CREATIONS,
        table::CREATION_EXPIRIES,
        table::DECISIONS,
    ];
    let rows = Rows::new(dump);
    for left in rows.tables() {
        let start_timers = left == table::TIMERS || left == table::TIMER_DUE_DATES;
        if start_timers && history.timers.values().all(|element| *element == NO_KEY) {
            continue;
        }
        let start_conditions = || rows.keys(left).all(|instance| instance == NO_KEY);
        let stays = stays.contains(&left)
            || table::BATCH_OPERATIONS.contains(&left)
            || (left == table::CONDITIONS && start_conditions())
            || table::DECISION_INDEXES.contains(&left)
            || table::FILES.contains(&left);
        assert!(stays, "table {left} keeps rows: {:?}", rows.of(left).next());
    }
}

/// Every deployment is on all partitions, in the same state. Partitions added later lack the versions that were deleted
/// before.
pub fn partitions_have_the_same(dumps: impl Iterator<Item = Dump>) {
    let deployed = |dump: Dump| -> Dump {
        let tables = [
            table::PROCESSES,
            table::PROCESS_VERSIONS,
            table::MESSAGE_START_SUBSCRIPTIONS,
            table::DECISIONS,
        ];
        let is_deployed = |row: &u8| {
            tables.contains(row)
                || table::DECISIONS_BY.contains(row)
                || table::FILES_BY.contains(row)
        };
        dump.into_iter().filter(|(row, ..)| is_deployed(row)).collect()
    };
    let mut first: Option<Dump> = None;
    for rows in dumps.map(deployed) {
        let expected = first.get_or_insert_with(|| rows.clone());
        let other = rows.iter().find(|row| !expected.contains(row));
        let missing = expected.iter().find(|row| !rows.contains(row));
        assert!(
            other.is_none() && missing.is_none(),
            "a partition has {other:?} and lacks {missing:?} of what is deployed"
        );
    }
}
