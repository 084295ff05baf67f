//! Fair scheduler for due work: deficit round robin over processing time.
//!
//! A pass is one list of due commands from the engine. In a pass each flow, one kind of work of one process, may use
//! [`DUE_QUANTUM_US`]; its remaining commands are skipped, and the engine lists them again. An overrun is carried into
//! the next passes. While no flow exceeds its quantum, commands run in the engine's order.

use std::collections::{BTreeMap, VecDeque};

use skep_protocol::Command;

use crate::limits::DUE_QUANTUM_US;
use crate::processor::scheduler::Subject;

/// Process and value type: the slices of a process do not delay the timer that interrupts them.
type Flow = (Option<String>, &'static str);

/// The rest of the current pass, and the time that each flow has used.
#[derive(Default)]
pub(super) struct DueQueue {
    commands: VecDeque<(Flow, Command)>,
    used_us: BTreeMap<Flow, u64>,
    current: Option<Flow>,
}

impl DueQueue {
    pub(super) fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// Begins a pass. At least one of the commands runs in it.
    pub(super) fn refill(&mut self, commands: Vec<Command>, subject: Subject<'_>) {
        let with_flow =
            |command: Command| ((subject(&command), command.payload.value_type().name()), command);
        self.commands = commands.into_iter().map(with_flow).collect();
        let before = std::mem::take(&mut self.used_us);
        let used = |flow: &Flow| before.get(flow).copied().unwrap_or(0);
        let least_us = self.commands.iter().map(|(flow, _)| used(flow)).min().unwrap_or(0);
        let debt = |flow: &Flow| used(flow).saturating_sub(least_us.max(DUE_QUANTUM_US));
        let indebted = self.commands.iter().filter(|(flow, _)| debt(flow) > 0);
        self.used_us = indebted.map(|(flow, _)| (flow.clone(), debt(flow))).collect();
        self.commands.retain(|(flow, _)| debt(flow) < DUE_QUANTUM_US);
        self.commands.make_contiguous().sort_by_key(|(flow, _)| debt(flow));
    }

    /// Skips commands in this pass.
    pub(super) fn retain(&mut self, keeps: impl Fn(&Command) -> bool) {
        self.commands.retain(|(_, command)| keeps(command));
    }

    pub(super) fn pop(&mut self) -> Option<Command> {
        let (flow, command) = self.commands.pop_front()?;
        self.current = Some(flow);
        Some(command)
    }

    /// Charges the time of the last popped command to its flow; does nothing after any other command.
    pub(super) fn charge(&mut self, us: u64) {
        let Some(flow) = self.current.take() else { return };
        let used_us = self.used_us.get(&flow).copied().unwrap_or(0) + us;
        if used_us >= DUE_QUANTUM_US {
            self.commands.retain(|(other, _)| *other != flow);
        }
        self.used_us.insert(flow, used_us);
    }
}

#[cfg(test)]
mod tests {
    use skep_protocol::{Payload, TimerIntent, TimerRecord};

    use super::*;

    /// Runs a pass in which a command's key is both its process and its cost.
    fn pass(queue: &mut DueQueue, costs: &[u64]) -> Vec<u64> {
        let timer = |key: &u64| {
            Command::new(*key, Payload::Timer(TimerIntent::Trigger, TimerRecord::default()))
        };
        queue.refill(costs.iter().map(timer).collect(), &|command| Some(command.key.to_string()));
        let mut served = Vec::new();
        while let Some(command) = queue.pop() {
            queue.charge(command.key);
            served.push(command.key);
        }
        served
    }

    #[test]
    fn cheap_work_keeps_its_order() {
        let mut queue = DueQueue::default();
        for _ in 0..3 {
            assert_eq!(pass(&mut queue, &[30, 10, 30, 20]), [30, 10, 30, 20]);
        }
    }

    #[test]
    fn processes_get_equal_time() {
        let (heavy, light) = (DUE_QUANTUM_US * 5, DUE_QUANTUM_US / 10);
        let (mut queue, due) = (DueQueue::default(), [[heavy; 50], [light; 50]].concat());
        let served: Vec<u64> = (0..20).flat_map(|_| pass(&mut queue, &due)).collect();
        let time = |cost| served.iter().filter(|one| **one == cost).sum::<u64>();
        assert_eq!(served[..2], [heavy, light]);
        assert_eq!(time(heavy), time(light));
    }

    #[test]
    fn expensive_work_alone_runs_in_every_pass() {
        let mut queue = DueQueue::default();
        for _ in 0..3 {
            assert_eq!(pass(&mut queue, &[DUE_QUANTUM_US * 9; 2]).len(), 1);
        }
    }
}
