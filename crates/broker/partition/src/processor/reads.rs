//! State queries.
//!
//! Questions about the state: worked out in slices between two rounds, and answered when everything that
//! they saw is committed. Only the leader answers: it has all that was ever acknowledged.

use std::collections::VecDeque;

use skep_broker_api::BrokerError;
use skep_engine::read::{Reading, StateQuery, StateResult};
use skep_raft::Replication;

use crate::handle::ReadReply;
use crate::limits::{READ_SLICE_ROWS, READS_MAX};
use crate::processor::event_loop::{Partition, Step};
use crate::state::{Processed, Processing};

/// The questions of one partition.
#[derive(Default)]
pub(super) struct Reads {
    /// They take turns.
    under_way: VecDeque<(Reading, ReadReply)>,
    /// Answers, and the position that has to be committed before they go out.
    answered: VecDeque<(Processed, StateResult, ReadReply)>,
}

impl Reads {
    pub(super) fn has_work(&self) -> bool {
        !self.under_way.is_empty()
    }

    /// What was seen may never be committed: whoever asked asks again.
    pub(super) fn abandon(&mut self, reason: &str) {
        let answered = self.answered.drain(..).map(|(_, _, reply)| reply);
        for reply in self.under_way.drain(..).map(|(_, reply)| reply).chain(answered) {
            let _ = reply.send(Err(BrokerError::unavailable(reason)));
        }
    }
}

impl<E: Processing, R: Replication> Partition<E, R> {
    /// Takes a question; one for another node goes back.
    pub(super) fn ask(&mut self, question: StateQuery, reply: ReadReply) {
        let refused = if self.leading.is_none() || self.needs_rebuild {
            let reason = format!("this node is not the leader of partition {}", self.parts.id);
            BrokerError::unavailable(reason)
        } else if self.reads.under_way.len() >= READS_MAX {
            BrokerError::exhausted(format!(
                "{READS_MAX} searches are running on partition {}, which is the limit; try again \
                 later",
                self.parts.id
            ))
        } else {
            self.reads.under_way.push_back((Reading::new(question), reply));
            return;
        };
        let _ = reply.send(Err(refused));
    }

    /// Works on the question whose turn it is, and hands out answers.
    pub(super) fn advance_reads(&mut self) -> Step {
        if self.leading.is_none() || self.needs_rebuild {
            return Ok(());
        }
        self.incidents_counted = self.engine.count_incidents(READ_SLICE_ROWS);
        if let Some((mut reading, reply)) = self.reads.under_way.pop_front()
            && !reply.is_closed()
        {
            match self.engine.read(&mut reading, READ_SLICE_ROWS)? {
                Some(finding) => {
                    let seen = self.engine.last_position();
                    self.reads.answered.push_back((seen, finding, reply));
                }
                None => self.reads.under_way.push_back((reading, reply)),
            }
        }
        let committed = self.applied.position;
        while let Some((_, finding, reply)) =
            self.reads.answered.pop_front_if(|(seen, ..)| committed.covers(*seen))
        {
            let _ = reply.send(Ok(finding));
        }
        Ok(())
    }
}
