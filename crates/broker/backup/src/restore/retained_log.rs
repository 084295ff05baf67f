//! Copies a backup's log into the restored journal, so that exporters can send what they had not sent yet.

use std::io;

use bytes::Bytes;
use skep_broker_api::Part;
use skep_protocol::{FeatureLevel, Record, codec};
use skep_raft::limits::BACKUP_READ_BYTES;
use skep_raft::restored_entry;
use skep_storage::Journal;
use tokio::sync::oneshot;

use crate::archive::PartLog;

/// Appends the log up to the cut; returns the index before the journal's first entry.
pub(super) async fn retain(
    mut log: PartLog<'_>,
    part: &Part,
    journal: &Journal,
) -> io::Result<u64> {
    let stream = journal.stream(part.partition_id);
    // Entry 0 is never kept: a replica that joins later must get a snapshot, which has the members and the restore mark.
    stream.purge_to(0);
    let (mut entries, mut bytes) = (Vec::new(), 0);
    loop {
        let next = log.next()?;
        if next.is_none() || bytes >= skep_env::knob!(BACKUP_READ_BYTES) {
            let (sender, receiver) = oneshot::channel();
            let done = Box::new(move |result| drop(sender.send(result)));
            stream.append(stream.next_index(), std::mem::take(&mut entries), done);
            receiver.await.map_err(|_| io::Error::other("the journal is closed"))??;
            bytes = 0;
        }
        let Some((id, batch)) = next else { break };
        let entry = restored_entry(id.index, up_to(batch, part.checkpoint_position)?)?;
        // The journal cannot have holes, so the log before an oversized entry is dropped too. Exporters report that
        // loss.
        if id.index == 0 || entry.len() > journal.entry_bytes_max() {
            continue;
        }
        if id.index != stream.next_index() + entries.len() as u64 {
            entries.clear();
            stream.purge_to(id.index - 1);
        }
        bytes += entry.len();
        entries.push(entry);
    }
    if stream.last_index() != Some(part.entry_index) {
        stream.purge_to(part.entry_index);
    }
    Ok(stream.first_index() - 1)
}

/// A batch without the records after the cut.
fn up_to(batch: Bytes, cut: u64) -> io::Result<Bytes> {
    if codec::positions(&batch).map_err(io::Error::other)?.is_none_or(|(_, last)| last <= cut) {
        return Ok(batch);
    }
    let mut records = codec::decode_entries(batch).map_err(io::Error::other)?;
    records.retain(|record| record.position <= cut);
    let mut out = Vec::new();
    let share_entry = |a: &Record, b: &Record| {
        b.source_position != 0
            && (a.timestamp_ms, a.operation_reference, &a.caller)
                == (b.timestamp_ms, b.operation_reference, &b.caller)
    };
    // An earlier layout could make the batch too large, and the restored cluster may be below level 4.
    for entry in records.chunk_by(share_entry) {
        codec::encode_entry_at(FeatureLevel::V3, entry, &mut out);
    }
    Ok(out.into())
}
