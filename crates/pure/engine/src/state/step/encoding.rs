//! The stored form of steps, in batch records and incidents.

use bytes::Bytes;
use prost::Message;
use skep_protocol::{Key, NO_KEY};

use super::{Path, Queued, Step};
use crate::state::TenantName;

impl Queued {
    /// Encodes steps for a batch record. The first one carries the scheduling of the batch: releases that do not
    /// know these fields still store them byte for byte.
    pub(crate) fn encode_all(
        steps: impl IntoIterator<Item = Self>,
        lane: &str,
        parked_by: Key,
    ) -> Vec<Bytes> {
        let mut header = Some((lane.to_owned(), parked_by));
        let encode = |queued: Self| {
            let Path { elements, idle, hops, is_modification } = queued.path;
            let (lane, parked_by) = header.take().unwrap_or_default();
            let step = queued.step.into_record();
            StepRecord { elements, idle, hops, lane, parked_by, is_modification, ..step }
                .encode_to_vec()
                .into()
        };
        steps.into_iter().map(encode).collect()
    }

    /// Reads it back; `None` when it is none that this version knows.
    pub(crate) fn decode(bytes: Bytes) -> Option<Self> {
        let record = StepRecord::decode(bytes).ok()?;
        let StepRecord { elements, idle, hops, is_modification, .. } = record;
        let path = Path { elements, idle, hops, is_modification };
        Some(Self { step: Step::from_record(record)?, path })
    }
}

skep_protocol::messages! {
    /// Bytes of a step.
    struct StepRecord {
        kind: u32 = 1,
        key: Key = 2,
        element_id: String = 3,
        variables: Option<Bytes> = 4,
        other_key: Key = 5,
        text: String = 6,
        time_ms: i64 = 7,
        count: i32 = 8,
        other_time_ms: Option<i64> = 9,
        elements: u32 = 10,
        idle: u32 = 11,
        hops: u32 = 12,
        lane: String = 13,
        parked_by: Key = 14,
        is_modification: bool = 15,
        tenant_id: String = 16,
    }

    /// The fields of an encoded step that the scheduler reads.
    pub(crate) struct Scheduling {
        /// See [`Path::hops`].
        pub(crate) hops: u32 = 12,
        /// The queue of the batch: the id of the root process, or the name of a signal. The tenant is the batch's.
        pub(crate) lane: String = 13,
        /// The element instance whose incident blocks the batch, 0 when none.
        pub(crate) parked_by: Key = 14,
    }
}

impl Scheduling {
    /// The scheduling of the batch that begins with these steps. An unreadable step fails when it runs.
    pub(crate) fn of(steps: &[Bytes]) -> Self {
        steps.first().and_then(|step| Self::decode(step.as_ref()).ok()).unwrap_or_default()
    }
}

impl Step {
    /// Encodes it for an incident.
    pub(crate) fn encode(self) -> Bytes {
        self.into_record().encode_to_vec().into()
    }

    fn into_record(self) -> StepRecord {
        let of = |kind, key| StepRecord { kind, key, ..StepRecord::default() };
        match self {
            Self::Enter { scope_key, element_id, triggered } => {
                StepRecord { element_id, variables: triggered, ..of(1, scope_key) }
            }
            Self::Activate { key, again } => StepRecord { count: i32::from(again), ..of(2, key) },
            Self::Complete { key, variables } => {
                StepRecord { variables: Some(variables), ..of(3, key) }
            }
            Self::ResumeCompletion { key } => of(4, key),
            Self::Terminate { key } => of(5, key),
            Self::TerminateChildren { scope_key, after } => {
                StepRecord { other_key: after, ..of(6, scope_key) }
            }
            Self::FinishTermination { key } => of(7, key),
            Self::ThrowError { key, job_key, code, message, variables } => StepRecord {
                other_key: job_key,
                element_id: code,
                text: message,
                variables: Some(variables),
                ..of(8, key)
            },
            Self::Trigger { key, element_id, variables } => {
                StepRecord { element_id, variables: Some(variables), ..of(10, key) }
            }
            Self::Listened { key, event, next } => {
                StepRecord { count: event, other_key: u64::from(next), ..of(11, key) }
            }
            Self::NextInstance { key, loop_counter } => {
                StepRecord { other_key: u64::from(loop_counter), ..of(12, key) }
            }
            Self::CheckJoins { scope_key } => of(13, scope_key),
            // Earlier releases read this as a check of all conditions of the element instance.
            Self::FireCondition { key, element_id } => StepRecord { element_id, ..of(14, key) },
            Self::CheckConditions { key, name, created } => {
                StepRecord { text: name, count: i32::from(created), ..of(14, key) }
            }
            Self::SpreadSignal { name, variables, after, newest, starts } => StepRecord {
                text: name.name().to_owned(),
                tenant_id: name.tenant_id().to_owned(),
                variables: Some(variables),
                other_key: after,
                time_ms: newest.cast_signed(),
                count: i32::from(starts),
                ..of(15, NO_KEY)
            },
            Self::ReleaseHeld { instance, lane, .. } => StepRecord {
                text: lane.name().to_owned(),
                tenant_id: lane.tenant_id().to_owned(),
                other_key: instance,
                ..of(17, NO_KEY)
            },
            Self::Subscribe { key } => of(18, key),
            Self::DrainBacklog { id: (name, correlation_key, other_key) } => StepRecord {
                text: name.name().to_owned(),
                tenant_id: name.tenant_id().to_owned(),
                element_id: correlation_key,
                other_key,
                ..of(16, NO_KEY)
            },
            Self::RepeatTimer { key, element_id, due_date_ms, repetitions, counted_from_ms } => {
                StepRecord {
                    element_id,
                    time_ms: due_date_ms,
                    count: repetitions,
                    other_time_ms: counted_from_ms,
                    ..of(9, key)
                }
            }
        }
    }

    /// Reads a step back; `None` when it is none that this version knows.
    pub(crate) fn decode(bytes: Bytes) -> Option<Self> {
        Self::from_record(StepRecord::decode(bytes).ok()?)
    }

    fn from_record(record: StepRecord) -> Option<Self> {
        let key = record.key;
        Some(match record.kind {
            1 => Self::Enter {
                scope_key: key,
                element_id: record.element_id,
                triggered: record.variables,
            },
            2 => Self::Activate { key, again: record.count > 0 },
            3 => Self::Complete { key, variables: record.variables.unwrap_or_default() },
            4 => Self::ResumeCompletion { key },
            5 => Self::Terminate { key },
            6 => Self::TerminateChildren { scope_key: key, after: record.other_key },
            7 => Self::FinishTermination { key },
            8 => Self::ThrowError {
                key,
                job_key: record.other_key,
                code: record.element_id,
                message: record.text,
                variables: record.variables.unwrap_or_default(),
            },
            9 => Self::RepeatTimer {
                key,
                element_id: record.element_id,
                due_date_ms: record.time_ms,
                repetitions: record.count,
                counted_from_ms: record.other_time_ms,
            },
            10 => Self::Trigger {
                key,
                element_id: record.element_id,
                variables: record.variables.unwrap_or_default(),
            },
            11 => Self::Listened {
                key,
                event: record.count,
                next: u32::try_from(record.other_key).ok()?,
            },
            12 => Self::NextInstance { key, loop_counter: u32::try_from(record.other_key).ok()? },
            13 => Self::CheckJoins { scope_key: key },
            14 if !record.element_id.is_empty() => {
                Self::FireCondition { key, element_id: record.element_id }
            }
            14 => Self::CheckConditions { key, name: record.text, created: record.count > 0 },
            15 => Self::SpreadSignal {
                name: TenantName::new(&record.tenant_id, &record.text),
                variables: record.variables.unwrap_or_default(),
                after: record.other_key,
                newest: record.time_ms.cast_unsigned(),
                starts: record.count > 0,
            },
            16 => Self::DrainBacklog {
                id: (
                    TenantName::new(&record.tenant_id, &record.text),
                    record.element_id,
                    record.other_key,
                ),
            },
            17 => Self::ReleaseHeld {
                instance: record.other_key,
                lane: TenantName::new(&record.tenant_id, &record.text),
                released: 0,
            },
            18 => Self::Subscribe { key: record.key },
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_read_back() {
        let variables = Bytes::from_static(&[0x80]);
        for step in [
            Step::Enter { scope_key: 1, element_id: "a".to_owned(), triggered: None },
            Step::Enter {
                scope_key: 1,
                element_id: "a".to_owned(),
                triggered: Some(variables.clone()),
            },
            Step::Activate { key: 2, again: false },
            Step::Activate { key: 2, again: true },
            Step::Complete { key: 3, variables: variables.clone() },
            Step::ResumeCompletion { key: 4 },
            Step::Terminate { key: 5 },
            Step::TerminateChildren { scope_key: 6, after: 7 },
            Step::FinishTermination { key: 8 },
            Step::Listened { key: 12, event: 1, next: 2 },
            Step::NextInstance { key: 13, loop_counter: 4 },
            Step::CheckJoins { scope_key: 14 },
            Step::Subscribe { key: 18 },
            Step::DrainBacklog { id: (TenantName::new("red", "x"), "k".into(), 17) },
            Step::FireCondition { key: 15, element_id: "high".into() },
            Step::CheckConditions { key: 15, name: "x".into(), created: true },
            Step::SpreadSignal {
                name: TenantName::new("red", "x"),
                variables: variables.clone(),
                after: 16,
                newest: Key::MAX,
                starts: true,
            },
            Step::ThrowError {
                key: 9,
                job_key: 10,
                code: "c".into(),
                message: "m".into(),
                variables,
            },
            Step::RepeatTimer {
                key: 11,
                element_id: "t".into(),
                due_date_ms: -5,
                repetitions: -1,
                counted_from_ms: Some(-7),
            },
        ] {
            assert_eq!(Step::decode(step.clone().encode()), Some(step.clone()));
            let queued = Queued {
                step,
                path: Path { elements: 7, idle: 3, hops: 2, is_modification: true },
            };
            let mut steps = Queued::encode_all([queued.clone()], "order", 5);
            assert_eq!(
                Scheduling::of(&steps),
                Scheduling { hops: 2, lane: "order".into(), parked_by: 5 }
            );
            assert_eq!(steps.pop().and_then(Queued::decode), Some(queued));
        }
    }
}
