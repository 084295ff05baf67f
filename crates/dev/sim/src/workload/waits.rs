//! An operator who changes and fires timers, and deletes buffered messages.

use skep_protocol::{MessageIntent, MessageRecord, Payload, Record, TimerIntent, TimerRecord};
use skep_random::Chance;

use super::client::{Ask, Client};

/// How far a new due date may be in the past, and in the future.
const DUE_SPREAD_MS: i64 = 2_000;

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
