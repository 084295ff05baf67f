//! An operator who changes and fires timers, and deletes buffered messages.

use skep_protocol::{MessageIntent, MessageRecord, Payload, Record, TimerIntent, TimerRecord};
use skep_random::Chance;

use super::client::{Ask, Client};
use super::{Action, Timed};

/// Percentage of runs with such an operator.
const RUNS_PERCENT: usize = 25;
/// Actions of such a run.
const ACTIONS: usize = 10;
/// How far a new due date may be in the past, and in the future.
const DUE_SPREAD_MS: i64 = 2_000;

/// The operator's actions in a run; none for most seeds.
pub(crate) fn actions(seed: u64, duration_ms: u64) -> Vec<Timed> {
    let mut chance = Chance::new(seed);
    let count = if chance.percent(RUNS_PERCENT) { ACTIONS } else { 0 };
    let end = usize::try_from(duration_ms).unwrap_or(1).max(1);
    let timed = |_| Timed { at_ms: chance.below(end) as u64, action: Action::ChangeWaits };
    (0..count).map(timed).collect()
}

pub(super) async fn change(client: &Client, chance: &mut Chance) {
    if let Some(ask) = on_timer(client, chance) {
        client.submit(chance, ask).await;
    }
    if let Some(ask) = deletion(client, chance) {
        client.submit(chance, ask).await;
    }
}

fn on_timer(client: &Client, chance: &mut Chance) -> Option<Ask> {
    let recorded = client.recorder.0.lock();
    let (partition, log) = chance.pick_any(recorded.logs.iter())?;
    let (key, element) = chance.pick_any(log.reader.history.timers.iter())?;
    let offset_ms = chance.pick(&[-DUE_SPREAD_MS, 0, DUE_SPREAD_MS / 4, DUE_SPREAD_MS]);
    let record = TimerRecord {
        element_instance_key: *element,
        due_date_ms: log.records.last()?.timestamp_ms + offset_ms,
        ..TimerRecord::default()
    };
    let intent = chance.pick(&[TimerIntent::Update, TimerIntent::Fire]);
    Some(Ask::other(*partition, *key, Payload::Timer(intent, record)))
}

/// The message may be gone by now, which is a case too.
fn deletion(client: &Client, chance: &mut Chance) -> Option<Ask> {
    let is_buffered = |record: &&Record| matches!(&record.payload, Payload::Message(MessageIntent::Published, it) if it.time_to_live_ms > 0);
    let recorded = client.recorder.0.lock();
    let (partition, log) = chance.pick_any(recorded.logs.iter())?;
    let key = log.records.iter().rfind(is_buffered)?.key;
    let payload = Payload::Message(MessageIntent::Delete, MessageRecord::default());
    Some(Ask::other(*partition, key, payload))
}
