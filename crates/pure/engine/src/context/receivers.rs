//! The leader's delivery state for each partition that it distributes to: commands in flight, and retry times. It is not
//! part of the state: the next leader finds the pending distributions there, and sends them again at once.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{ControlFlow, RangeInclusive};

use skep_protocol::{Command, Key, NO_KEY, PartitionId, Payload};

use super::outcome::Effect;
use crate::limits::{
    ANSWER_WAIT_MAX_MS, ANSWER_WAIT_MS, DISTRIBUTION_LARGE_BYTES, DISTRIBUTION_LARGE_PAUSE_MAX_MS,
    DISTRIBUTION_PAUSE_MAX_MS, DISTRIBUTION_PAUSE_MS, DISTRIBUTIONS_BYTES_IN_FLIGHT_MAX,
    DISTRIBUTIONS_IN_FLIGHT_MAX,
};
use crate::state::{Rows, State};

/// All receivers that ever had something pending since this leader began.
#[derive(Default)]
pub(crate) struct Receivers {
    by_partition: BTreeMap<PartitionId, Receiver>,
    /// The pending ones of earlier leaders were looked for.
    looked: bool,
}

/// The delivery state of one partition.
struct Receiver {
    /// Sent and not acknowledged, ascending, and their bytes.
    in_flight: VecDeque<(Key, usize)>,
    bytes: usize,
    /// It did not answer in time: only the oldest is sent until it does.
    silent: bool,
    /// The broker says that it cannot be reached.
    said_away: bool,
    /// It has skipped the pending ones up to this key; and when the oldest of them is retried.
    skipped: Option<(Key, i64)>,
    resend_at_ms: i64,
    pause_ms: i64,
    attempts: u32,
    /// A distribution whose acknowledgement is timed, and when it was sent.
    timed: Option<(Key, i64)>,
    /// How long acknowledgements take, smoothed, in eighths of a millisecond.
    round_trip_eighths: i64,
}

impl Default for Receiver {
    fn default() -> Self {
        Self {
            in_flight: VecDeque::new(),
            bytes: 0,
            silent: false,
            said_away: false,
            skipped: None,
            resend_at_ms: i64::MAX,
            pause_ms: DISTRIBUTION_PAUSE_MS,
            attempts: 0,
            timed: None,
            round_trip_eighths: 0,
        }
    }
}

impl Receiver {
    fn round_trip_ms(&self) -> i64 {
        self.round_trip_eighths / 8
    }

    /// The first pause: long enough for a receiver that is only slow.
    fn first_pause_ms(&self) -> i64 {
        (DISTRIBUTION_PAUSE_MS / 2 + 3 * self.round_trip_ms())
            .clamp(DISTRIBUTION_PAUSE_MS, DISTRIBUTION_PAUSE_MAX_MS)
    }

    /// Treats the commands in flight as lost.
    fn forget_in_flight(&mut self) {
        self.in_flight.clear();
        self.bytes = 0;
        self.timed = None;
    }

    /// Sends pending distributions in order, until the window is full.
    fn fill(
        &mut self,
        state: &State,
        partition: PartitionId,
        now_ms: i64,
        effects: &mut Vec<Effect>,
    ) {
        let window = if self.silent { 1 } else { DISTRIBUTIONS_IN_FLIGHT_MAX };
        let passed = self.in_flight.back().map(|(key, _)| *key).or(self.skipped.map(|it| it.0));
        let after = passed.map_or(NO_KEY, |key| key + 1);
        let mut found = Vec::new();
        let room = window.saturating_sub(self.in_flight.len());
        if room > 0 {
            state.distributions_pending.scan(
                &(partition, after),
                Some(&(partition + 1, NO_KEY)),
                &mut |(_, key), row| {
                    // One whose predecessor is unknown has to wait until all before it are there.
                    let is_head = passed.is_none() && found.is_empty();
                    if found.len() >= room || (row.predecessor == NO_KEY && !is_head) {
                        return ControlFlow::Break(());
                    }
                    // The receiver has acknowledged all before the head, but a forced reconfiguration may have lost them.
                    let is_retry = is_head && self.silent;
                    found.push((*key, if is_retry { NO_KEY } else { row.predecessor }));
                    ControlFlow::Continue(())
                },
            );
        }
        for (key, predecessor) in found {
            let Some(mut command) = command_of(state, key, predecessor) else { break };
            let bytes = command.payload.bytes_estimate();
            if !self.in_flight.is_empty() && self.bytes + bytes > DISTRIBUTIONS_BYTES_IN_FLIGHT_MAX
            {
                break;
            }
            if self.in_flight.is_empty() {
                self.resend_at_ms = now_ms.saturating_add(self.pause_ms);
                if !self.silent {
                    self.timed = Some((key, now_ms));
                }
            }
            self.in_flight.push_back((key, bytes));
            self.bytes += bytes;
            state.stamp(&mut command);
            effects.push(Effect::Send { partition, command: Box::new(command) });
        }
    }

    /// Everything up to this one is there.
    fn acknowledged(&mut self, last: Key, now_ms: i64) {
        while let Some((_, bytes)) = self.in_flight.pop_front_if(|(key, _)| *key <= last) {
            self.bytes = self.bytes.saturating_sub(bytes);
        }
        if let Some((_, sent_ms)) = self.timed.take_if(|(key, _)| *key <= last) {
            let sample = now_ms.saturating_sub(sent_ms).clamp(0, DISTRIBUTION_PAUSE_MAX_MS);
            self.round_trip_eighths += sample - self.round_trip_eighths / 8;
        }
        self.silent = false;
        self.said_away = false;
        self.attempts = 0;
        self.pause_ms = self.first_pause_ms();
        self.resend_at_ms =
            if self.in_flight.is_empty() { i64::MAX } else { now_ms.saturating_add(self.pause_ms) };
    }

    /// The acknowledgement has timed out.
    fn retry(
        &mut self,
        state: &State,
        partition: PartitionId,
        now_ms: i64,
        effects: &mut Vec<Effect>,
    ) {
        let was_sent = self.in_flight.front().copied();
        #[cfg(feature = "mutation")]
        if was_sent.is_some() && crate::mutation::is("sends are not repeated") {
            self.resend_at_ms = i64::MAX;
            return;
        }
        self.forget_in_flight();
        if let Some((key, bytes)) = was_sent {
            self.silent = true;
            self.attempts = self.attempts.saturating_add(1);
            let max_ms = if bytes > DISTRIBUTION_LARGE_BYTES {
                DISTRIBUTION_LARGE_PAUSE_MAX_MS
            } else {
                DISTRIBUTION_PAUSE_MAX_MS
            };
            self.pause_ms = (self.pause_ms * 2).min(max_ms);
            effects.push(Effect::DistributionRetried { partition, key, attempts: self.attempts });
        }
        self.resend_at_ms = i64::MAX;
        self.fill(state, partition, now_ms, effects);
    }
}

impl Receivers {
    /// Fills the window of a partition.
    pub(crate) fn fill(
        &mut self,
        state: &State,
        partition: PartitionId,
        now_ms: i64,
        effects: &mut Vec<Effect>,
    ) {
        self.by_partition.entry(partition).or_default().fill(state, partition, now_ms, effects);
    }

    /// A partition has everything up to a distribution.
    pub(crate) fn acknowledged(&mut self, partition: PartitionId, last: Key, now_ms: i64) {
        self.by_partition.entry(partition).or_default().acknowledged(last, now_ms);
    }

    /// A partition has seen everything up to a distribution, but skipped some. The oldest is retried after a pause.
    pub(crate) fn skipped(
        &mut self,
        partition: PartitionId,
        last: Key,
        now_ms: i64,
        pause_ms: i64,
    ) {
        let receiver = self.by_partition.entry(partition).or_default();
        let (attempts, at_ms) = (receiver.attempts, now_ms.saturating_add(pause_ms));
        receiver.acknowledged(last, now_ms);
        receiver.attempts = attempts;
        let before = receiver.skipped.unwrap_or((last, at_ms));
        receiver.skipped = Some((last.max(before.0), at_ms.min(before.1)));
    }

    /// Adds what has to be sent again now.
    pub(crate) fn due(
        &mut self,
        state: &State,
        partitions: u32,
        now_ms: i64,
        effects: &mut Vec<Effect>,
    ) {
        if !self.looked {
            self.looked = true;
            for partition in 1..=partitions {
                if head(state, partition).is_some() {
                    let receiver = self.by_partition.entry(partition).or_default();
                    if receiver.in_flight.is_empty() {
                        receiver.resend_at_ms = i64::MIN;
                    }
                }
            }
        }
        for (partition, receiver) in &mut self.by_partition {
            if let Some((last, _)) = receiver.skipped.take_if(|(_, at_ms)| *at_ms <= now_ms)
                && head(state, *partition).is_some_and(|oldest| oldest <= last)
            {
                receiver.forget_in_flight();
                receiver.silent = true;
                receiver.attempts = receiver.attempts.saturating_add(1);
                receiver.fill(state, *partition, now_ms, effects);
            } else if receiver.resend_at_ms <= now_ms {
                receiver.retry(state, *partition, now_ms, effects);
            }
        }
    }

    /// When to look again.
    pub(crate) fn next_ms(&self, state: &State) -> Option<i64> {
        if !self.looked && state.distributions_pending.first().is_some() {
            return Some(i64::MIN);
        }
        let next_of =
            |it: &Receiver| it.skipped.map_or(i64::MAX, |(_, at_ms)| at_ms).min(it.resend_at_ms);
        let next = self.by_partition.values().map(next_of).min();
        next.filter(|at_ms| *at_ms != i64::MAX)
    }

    /// The broker says whether a partition can be reached; when it can (again, or it has another
    /// leader), what is pending is sent at once.
    pub(crate) fn set_reachable(&mut self, state: &State, partition: PartitionId, reachable: bool) {
        let receiver = self.by_partition.entry(partition).or_default();
        receiver.said_away = !reachable;
        if reachable && head(state, partition).is_some() {
            receiver.forget_in_flight();
            receiver.silent = false;
            receiver.pause_ms = receiver.first_pause_ms();
            receiver.resend_at_ms = i64::MIN;
        }
    }

    /// Whether a partition counts as unreachable, so that no response waits for it.
    pub(crate) fn is_away(&self, partition: PartitionId) -> bool {
        self.by_partition
            .get(&partition)
            .is_some_and(|receiver| receiver.said_away || receiver.silent)
    }

    /// How often the oldest pending one was sent in vain.
    pub(crate) fn attempts(&self, partition: PartitionId) -> u32 {
        self.by_partition.get(&partition).map_or(0, |receiver| receiver.attempts)
    }

    /// How long an answer may wait for these partitions: a little longer than they usually take.
    pub(crate) fn answer_wait_ms(&self, partitions: impl Iterator<Item = PartitionId>) -> i64 {
        let receivers = partitions.filter_map(|partition| self.by_partition.get(&partition));
        let slowest_ms = receivers.map(Receiver::round_trip_ms).max().unwrap_or_default();
        (ANSWER_WAIT_MS / 2 + 3 * slowest_ms).clamp(ANSWER_WAIT_MS, ANSWER_WAIT_MAX_MS)
    }

    /// Repairs the delivery state after a rollback: the command's keys will be reused, and the distributions that it
    /// marked as acknowledged are pending again.
    pub(crate) fn forget_undone(&mut self, state: &State) {
        for (partition, receiver) in &mut self.by_partition {
            let is_undone = |entry: &mut (Key, usize)| {
                !state.distributions_pending.contains(&(*partition, entry.0))
            };
            while let Some((_, bytes)) = receiver.in_flight.pop_back_if(is_undone) {
                receiver.bytes = receiver.bytes.saturating_sub(bytes);
            }
            let first = receiver.in_flight.front().map(|(key, _)| *key);
            if head(state, *partition) != first {
                receiver.forget_in_flight();
                receiver.resend_at_ms = i64::MIN;
            }
        }
    }
}

/// The oldest distribution that a partition has not acknowledged.
pub(crate) fn head(state: &State, partition: PartitionId) -> Option<Key> {
    first_pending(state, partition, &(NO_KEY..=Key::MAX - 1))
}

/// The same among these keys.
pub(crate) fn first_pending(
    state: &State,
    partition: PartitionId,
    keys: &RangeInclusive<Key>,
) -> Option<Key> {
    let (from, to) = ((partition, *keys.start()), (partition, keys.end() + 1));
    state.distributions_pending.between(from, to).find_map(|(_, key), _| Some(*key))
}

/// The command that a pending distribution sends.
fn command_of(state: &State, key: Key, predecessor: Key) -> Option<Command> {
    let record = state.distributions.get(&key)?;
    let (value_type, intent) =
        (u8::try_from(record.value_type).ok()?, u8::try_from(record.intent).ok()?);
    let payload = Payload::decode(value_type, intent, record.command).ok().flatten()?;
    Some(Command { predecessor, ..Command::new(key, payload) })
}

/// How many are pending for a partition; no more than so many are counted.
pub(crate) fn count_pending(state: &State, partition: PartitionId, max: usize) -> usize {
    state
        .distributions_pending
        .between((partition, NO_KEY), (partition + 1, NO_KEY))
        .take(max)
        .count()
}
