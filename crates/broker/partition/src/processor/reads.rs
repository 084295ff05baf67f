//! State queries.
//!
//! A query runs in slices between rounds. Its result is held back until all state that it read is committed. Only the
//! leader serves queries, because it has every acknowledged write.

use std::collections::VecDeque;

use skep_broker_api::BrokerError;
use skep_engine::read::{Reading, StateQuery, StateResult};
use skep_raft::Replication;

use crate::handle::ReadReply;
use crate::limits::{READ_SLICE_ROWS, READS_MAX};
use crate::processor::event_loop::{Partition, Step};
use crate::state::{Processed, StateMachine};

/// The queries of one partition.
#[derive(Default)]
pub(super) struct Reads {
    /// Running queries, served round-robin.
    running: VecDeque<(Reading, ReadReply)>,
    /// Results, each with the position that must be committed before it is sent.
    finished: VecDeque<(Processed, StateResult, ReadReply)>,
}

impl Reads {
    pub(super) fn has_work(&self) -> bool {
        !self.running.is_empty()
    }

    /// Fails all queries, because the state that they read may never be committed. Callers retry.
    pub(super) fn abandon(&mut self, reason: &str) {
        let finished = self.finished.drain(..).map(|(_, _, reply)| reply);
        for reply in self.running.drain(..).map(|(_, reply)| reply).chain(finished) {
            let _ = reply.send(Err(BrokerError::unavailable(reason)));
        }
    }
}

impl<E: StateMachine, R: Replication> Partition<E, R> {
    /// Starts a query, or rejects it if this replica is not the leader or has too many.
    pub(super) fn start_query(&mut self, query: StateQuery, reply: ReadReply) {
        let refused = if self.leading.is_none() || self.needs_rebuild {
            let reason = format!("this node is not the leader of partition {}", self.parts.id);
            BrokerError::unavailable(reason)
        } else if self.reads.running.len() >= READS_MAX {
            BrokerError::exhausted(format!(
                "{READS_MAX} searches are running on partition {}, which is the limit; try again \
                 later",
                self.parts.id
            ))
        } else {
            self.reads.running.push_back((Reading::new(query), reply));
            return;
        };
        let _ = reply.send(Err(refused));
    }

    /// Runs one slice of the next query, and sends the results whose state is committed.
    pub(super) fn advance_reads(&mut self) -> Step {
        if self.leading.is_none() || self.needs_rebuild {
            return Ok(());
        }
        self.incidents_counted = self.engine.count_incidents(READ_SLICE_ROWS);
        if let Some((mut reading, reply)) = self.reads.running.pop_front()
            && !reply.is_closed()
        {
            match self.engine.read(&mut reading, READ_SLICE_ROWS)? {
                Some(result) => {
                    let seen = self.engine.last_position();
                    self.reads.finished.push_back((seen, result, reply));
                }
                None => self.reads.running.push_back((reading, reply)),
            }
        }
        let committed = self.applied.position;
        while let Some((_, result, reply)) =
            self.reads.finished.pop_front_if(|(seen, ..)| committed.covers(*seen))
        {
            let _ = reply.send(Ok(result));
        }
        Ok(())
    }
}
