//! Fault injection for the messages of one link.

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_broker_api::NodeName;
use skep_env::fault::{Direction, FaultPoints, Passing, Verdict};

use crate::network::frame::FrameKind;
use crate::network::link::delay_queue::DelayQueue;
use crate::network::link::kind;
use crate::network::link::outgoing::{Outgoing, SendError};

/// The fault points of a node, seen from one of its links.
pub(crate) struct LinkFaults {
    points: Arc<FaultPoints>,
    /// The peer's name in fault specifications.
    peer: String,
    /// Delayed outbound frames.
    pub(super) delayed_out: DelayQueue<(FrameKind, Bytes)>,
    /// Delayed inbound frames.
    pub(super) delayed_in: DelayQueue<Bytes>,
    /// Outbound frames to corrupt, each with the bit to flip.
    damaged: Mutex<Vec<(Bytes, u64)>>,
}

/// The effect of the faults on an inbound frame.
pub(super) enum InboundFault {
    /// It is delivered.
    Once(Bytes),
    /// It is delivered twice.
    Twice(Bytes),
    /// It is dropped or delayed.
    Nothing,
    /// It is treated as a checksum failure.
    Damaged,
}

/// A node's name in fault specifications.
pub fn fault_name(node: NodeName) -> String {
    match node {
        NodeName::Broker(id) => format!("broker-{id}"),
        NodeName::Gateway(_) => "gateway".to_owned(),
    }
}

impl LinkFaults {
    pub(crate) fn new(points: Arc<FaultPoints>, peer: NodeName) -> Self {
        Self {
            points,
            peer: fault_name(peer),
            delayed_out: DelayQueue::default(),
            delayed_in: DelayQueue::default(),
            damaged: Mutex::default(),
        }
    }

    fn verdict(&self, direction: Direction, kind: FrameKind, bytes: &[u8]) -> Verdict {
        let known = kind::of(kind, bytes);
        self.points.message(&Passing {
            peer: &self.peer,
            direction,
            kind: known.kind,
            name: known.name,
            partition: known.partition,
        })
    }

    /// Applies the faults to an outbound frame, and queues what remains.
    pub(super) fn push(
        &self,
        outgoing: &Outgoing,
        kind: FrameKind,
        frame: Bytes,
    ) -> Result<(), SendError> {
        if !self.points.has_messages() {
            return outgoing.push(kind, frame);
        }
        match self.verdict(Direction::Out, kind, &frame) {
            Verdict::Pass => outgoing.push(kind, frame),
            Verdict::Drop => Ok(()),
            Verdict::Duplicate => {
                outgoing.push(kind, frame.clone())?;
                outgoing.push(kind, frame)
            }
            Verdict::Delay { by, in_order } => {
                self.delayed_out.hold(by, in_order, frame.len(), (kind, frame));
                Ok(())
            }
            Verdict::Damage(bit) => {
                self.damaged.lock().push((frame, bit));
                outgoing.wake();
                Ok(())
            }
        }
    }

    /// Takes the outbound frames to corrupt.
    pub(super) fn take_damaged(&self) -> Vec<(Bytes, u64)> {
        std::mem::take(&mut *self.damaged.lock())
    }

    /// Applies the faults to an inbound frame.
    pub(super) fn inbound(&self, frame: Bytes) -> InboundFault {
        if !self.points.has_messages() {
            return InboundFault::Once(frame);
        }
        let Some(kind) = frame.first().and_then(|number| FrameKind::from_number(*number).ok())
        else {
            return InboundFault::Once(frame);
        };
        match self.verdict(Direction::In, kind, &frame) {
            Verdict::Pass => InboundFault::Once(frame),
            Verdict::Drop => InboundFault::Nothing,
            Verdict::Duplicate => InboundFault::Twice(frame),
            Verdict::Delay { by, in_order } => {
                self.delayed_in.hold(by, in_order, frame.len(), frame);
                InboundFault::Nothing
            }
            Verdict::Damage(_) => InboundFault::Damaged,
        }
    }
}
