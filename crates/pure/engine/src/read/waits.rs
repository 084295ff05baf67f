//! The wait states of element instances.

use skep_protocol::{JobKind, Key, ListenerEvent, NO_KEY};

use crate::state::{Rows, State};

skep_protocol::messages! {
    /// The kind of a wait state.
    pub enum WaitKind: i32 {
        /// Something that this version does not know.
        Unknown = 0,
        /// A worker that completes a job.
        Job = 1,
        /// A message.
        Message = 2,
        /// A person who completes a user task.
        UserTask = 3,
        /// A point in time.
        Timer = 4,
        /// A signal.
        Signal = 5,
        /// A condition that becomes true: that of an event, or the tokens that a joining gateway needs.
        Condition = 6,
        /// The end of a called process instance. Only Skep's own API shows it.
        Process = 7,
    }

    /// Something that an element instance waits for: that it can go on, or that an event at it happens.
    pub struct Wait {
        /// The kind of wait state.
        pub kind: i32 = 1 [enum = WaitKind],
        /// The job, user task or called process instance.
        pub key: Key = 2,
        /// Job type, name of the message or signal, or the condition.
        pub name: String = 3,
        /// Correlation key of a message.
        pub correlation_key: String = 4,
        /// When a timer is due, or the backoff of a failed job ends, in epoch milliseconds; otherwise 0.
        pub due_ms: i64 = 5,
        /// Retries that a job has.
        pub retries: i32 = 6,
        /// The element that the event belongs to, which may be a boundary event; empty when not known.
        pub element_id: String = 7,
        /// The job kind.
        pub job_kind: i32 = 8 [enum = JobKind],
        /// The event type of a listener job.
        pub listener_event: i32 = 9 [enum = ListenerEvent],
        /// How often a timer still fires; -1 for ever.
        pub repetitions: i32 = 10,
        /// Due date of a user task, as it was given; empty when it has none.
        pub due_date: String = 11,
        /// Of a joining gateway: its incoming sequence flows that have no token yet.
        pub missing_flow_ids: Vec<String> = 12,
    }
}

impl Wait {
    pub(super) fn of(kind: WaitKind) -> Self {
        Self { kind: kind.into(), ..Self::default() }
    }
}

/// Everything that an element instance waits for; what lets it go on comes first.
pub(super) fn waits_of(state: &State, key: Key) -> Vec<Wait> {
    let found = state.element_instances.read(&key, |it| {
        let record = &it.record;
        (it.job_key, it.user_task_key, it.called_instance_key, record.process_instance_key)
    });
    let Some((job_key, user_task_key, called_instance_key, process_instance_key)) = found else {
        return Vec::new();
    };
    let mut waits = Vec::new();
    if let Some(job) = state.jobs.get(&job_key) {
        let record = job.record;
        waits.push(Wait {
            key: job_key,
            name: record.job_type,
            retries: record.retries,
            due_ms: record.recurring_time_ms,
            job_kind: record.kind,
            listener_event: record.listener_event,
            ..Wait::of(WaitKind::Job)
        });
    }
    if user_task_key != NO_KEY {
        let due_date = state.user_tasks.read(&user_task_key, |task| task.record.due_date.clone());
        waits.push(Wait {
            key: user_task_key,
            due_date: due_date.unwrap_or_default(),
            ..Wait::of(WaitKind::UserTask)
        });
    }
    if called_instance_key != NO_KEY {
        waits.push(Wait { key: called_instance_key, ..Wait::of(WaitKind::Process) });
    }
    state.process_message_subscriptions.under(key).for_each(|_, subscription| {
        let record = &subscription.record;
        waits.push(Wait {
            name: record.message_name.clone(),
            correlation_key: record.correlation_key.clone(),
            element_id: record.element_id.clone(),
            ..Wait::of(WaitKind::Message)
        });
    });
    state.timers.under(key).for_each(|_, timer| {
        waits.push(Wait {
            due_ms: timer.due_date_ms,
            repetitions: timer.repetitions,
            element_id: timer.target_element_id.clone(),
            ..Wait::of(WaitKind::Timer)
        })
    });
    state.signals_awaited.under(key).for_each(|id, name| {
        let subscription = (name.clone(), id.1);
        let element_id =
            state.signal_subscriptions.read(&subscription, |it| it.catch_event_id.clone());
        waits.push(Wait {
            name: name.name().to_owned(),
            element_id: element_id.unwrap_or_default(),
            ..Wait::of(WaitKind::Signal)
        });
    });
    state.conditional_subscriptions.under(process_instance_key).for_each(|_, record| {
        if record.element_instance_key == key {
            let (name, element_id) = (record.condition.clone(), record.catch_event_id.clone());
            waits.push(Wait { name, element_id, ..Wait::of(WaitKind::Condition) });
        }
    });
    waits
}
