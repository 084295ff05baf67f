//! Steps that do not fit a slice are written as PROCESS_INSTANCE_BATCH records, one queue per root process.

use std::collections::BTreeMap;

use skep_protocol::{Key, NO_KEY, Payload, ProcessInstanceBatchIntent, ProcessInstanceBatchRecord};

use super::Context;
use crate::limits::{SLICE_BYTES_MAX, SLICE_STEPS_MAX};
use crate::state::TenantName;
use crate::state::step::{Path, Queued, Step};

impl Context<'_> {
    /// Leaves a step to a later command.
    pub(crate) fn defer(&mut self, step: Step, lane: &TenantName) {
        self.enqueue(vec![Queued { step, path: Path::default() }], lane, NO_KEY);
    }

    /// Puts the steps that are left into records that later commands take up again, one each: a step that
    /// waits for its turn is written once, however many are before it.
    /// Steps of different root processes go to different lanes.
    pub(crate) fn spill(&mut self) {
        let mut lanes: BTreeMap<TenantName, Vec<Queued>> = BTreeMap::new();
        let mut lane = self.unnamed_lane();
        for queued in std::mem::take(&mut self.steps) {
            if let Step::SpreadSignal { name, .. } | Step::ReleaseHeld { lane: name, .. } =
                &queued.step
            {
                lane.clone_from(name);
            } else if let Some(own) = self.state.lane_of(queued.step.key()) {
                lane = own;
            }
            lanes.entry(lane.clone()).or_default().push(queued);
        }
        for (lane, steps) in lanes {
            self.enqueue(steps, &lane, NO_KEY);
        }
    }

    /// Writes the steps that wait behind the incident of an element. They are due when that incident is gone.
    pub(crate) fn spill_parked(&mut self) {
        for (element, steps) in std::mem::take(&mut self.parked) {
            let lane = self.state.lane_of(element).unwrap_or_else(|| self.unnamed_lane());
            self.enqueue(steps, &lane, element);
        }
    }

    /// The lane for steps whose element instance has ended: in the tenant of the latest record.
    fn unnamed_lane(&self) -> TenantName {
        let tenant_id = self.outcome.records.iter().rev().find_map(|it| it.payload.tenant_id());
        TenantName::new(tenant_id.unwrap_or_default(), "")
    }

    fn enqueue(&mut self, steps: Vec<Queued>, lane: &TenantName, parked_by: Key) {
        let mut rest = steps.into_iter().peekable();
        while let Some(first) = rest.peek() {
            let process_instance_key = self.state.instance_of(first.step.key());
            // What a slice leaves of its batch is written again, so a batch has to be far smaller than an entry.
            let mut bytes = 0;
            let batch = std::iter::from_fn(|| {
                let next = rest.next_if(|_| bytes < SLICE_BYTES_MAX)?;
                bytes += next.step.variables_bytes();
                Some(next)
            });
            let steps = Queued::encode_all(batch.take(SLICE_STEPS_MAX), lane.name(), parked_by);
            let key = self.next_key();
            let record = ProcessInstanceBatchRecord {
                process_instance_key,
                steps,
                is_held: false,
                tenant_id: lane.tenant_id().to_owned(),
            };
            self.event(
                key,
                Payload::ProcessInstanceBatch(ProcessInstanceBatchIntent::Enqueued, record),
            );
        }
    }

    /// Adds the encoded steps of a batch to those of this command.
    pub(crate) fn queue_steps(&mut self, key: Key, steps: Vec<bytes::Bytes>) {
        for step in steps {
            // Dropping the step would block the instance silently. The panic becomes an incident.
            let queued = Queued::decode(step).unwrap_or_else(|| {
            panic!("a step of batch {key} cannot be read: the state is corrupt, or a newer release wrote it")
        });
            self.steps.push_back(queued);
        }
    }
}
