//! Reports on a partition between its rounds: quiescence, inspections of its state, and gauges.

use skep_broker_api::{Inspection, StateSummary};
use skep_raft::Replication;

use crate::handle::Inspector;
use crate::metrics::metric_value;
use crate::processor::event_loop::Partition;
use crate::state::StateMachine;

impl<E: StateMachine, R: Replication> Partition<E, R> {
    pub(super) fn answer_quiesce(&mut self) {
        if self.in_flight.is_empty() && !self.quiesce.is_empty() {
            for reply in self.quiesce.drain(..) {
                let _ = reply.send(self.activity);
            }
        }
    }

    pub(super) fn answer_inspections(&mut self) {
        if self.in_flight.is_empty() && !self.needs_rebuild {
            for inspector in std::mem::take(&mut self.inspections) {
                self.inspect(inspector);
            }
        }
    }

    fn inspect(&self, inspector: Inspector) {
        let (entry, position) = (self.applied.entry, self.applied.position.get());
        match inspector {
            Inspector::Rows(reply) => {
                let mut rows = Vec::new();
                self.engine.visit_rows(&mut |table, key, value| {
                    rows.push((table, key.to_vec(), value.to_vec()));
                });
                let _ = reply.send(Inspection { entry, position, rows });
            }
            Inspector::Summary(reply) => {
                let mut summary = StateSummary::of(entry, position);
                self.engine.visit_rows(&mut |table, key, value| summary.add(table, key, value));
                let _ = reply.send(summary);
            }
        }
    }

    pub(super) fn publish_metrics(&mut self) {
        let incidents = self.leading.and_then(|_| self.engine.incidents()).unwrap_or_default();
        self.metrics.incidents(&incidents);
        let (in_flight, limit) = self.parts.limiter.usage();
        let metrics = &self.metrics;
        metrics.requests_queued.set(metric_value(self.parts.inbox.requests() as u64));
        metrics.requests_in_flight.set(metric_value(in_flight as u64));
        metrics.requests_limit.set(metric_value(limit as u64));
        metrics.rounds_in_flight.set(metric_value(self.in_flight.len() as u64));
        metrics.last_position.set(metric_value(self.applied.position.get()));
        metrics.dirty_bytes.set(metric_value(self.engine.dirty_bytes() as u64));
    }
}
