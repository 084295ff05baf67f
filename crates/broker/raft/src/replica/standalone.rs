//! The log of a standalone broker (ADR 67).
//!
//! The only voter of a group is its quorum, so an entry is committed as soon as it is durable. openraft needs three tasks
//! and several turns of its loop to find that out. On a standalone broker it only wins the election and delivers the
//! stored log. Later entries go from here to the journal, and from the journal's callback to the partition.
//!
//! The stored bytes are those that openraft would write. openraft learns of them at the next start, so until then it must
//! not append, snapshot or purge.

#[cfg(test)]
mod tests;

use std::io;
use std::sync::Arc;

use openraft::EntryPayload;
use parking_lot::Mutex;
use skep_storage::StreamHandle;
use skep_storage::journal::{Done, JournalError};

use crate::events::ReplicationEvent;
use crate::replica::appender::{Appender, Flushed};
use crate::replica::committer::Committer;
use crate::replica::status::ReplicaStatus;
use crate::replica::types::{Batch, Entry};
use crate::replica::{log_storage, types};

/// Appends, commits and purges the entries of a replica that cannot lose its leadership.
pub(crate) struct StandaloneLog {
    stream: StreamHandle,
    appender: Appender,
    committer: Arc<Committer>,
    appended: Mutex<Option<Appended>>,
}

/// The entries that openraft does not know: the indexes from `first` to `last`, all of one term.
#[derive(Clone, Copy)]
struct Appended {
    term: u64,
    first: u64,
    last: u64,
}

impl StandaloneLog {
    pub(crate) fn new(stream: StreamHandle, appender: Appender, committer: Arc<Committer>) -> Self {
        Self { stream, appender, committer, appended: Mutex::default() }
    }

    /// Appends a batch, and commits it when it is durable. After an inline flush that is before this returns.
    pub(crate) fn append(&self, batch: Batch) -> io::Result<()> {
        let index = self.take_index(batch.term)?;
        let log_id = types::new_log_id(batch.term, index);
        let encoded = types::encode(&Entry { log_id, payload: EntryPayload::Normal(batch) })?;
        // Log readers then share the journal's buffer, instead of keeping the proposer's larger one alive.
        let entry = types::decode(index, encoded.clone())?;
        let committer = self.committer.clone();
        let commit: Done = Box::new(move |result| match result {
            Ok(()) => _ = committer.commit(entry),
            Err(error) => {
                let reason = format!("entry {index} of the log cannot be written: {error}");
                committer.events.push(ReplicationEvent::Failed { reason });
            }
        });
        self.committer.events.without_waking(|| {
            self.appender.append(index, vec![encoded], Flushed::Standalone(commit));
        });
        Ok(())
    }

    /// The index of the next entry. The first one follows the no-op of this term, which is openraft's last entry.
    fn take_index(&self, term: u64) -> io::Result<u64> {
        let (leading_term, applied) = {
            let applied = self.committer.applied.lock();
            (applied.leading_term, applied.last)
        };
        let Some(applied) = applied.filter(|_| leading_term == Some(term)) else {
            return Err(io::Error::other(format!("this replica does not lead term {term}")));
        };
        let mut appended = self.appended.lock();
        let next = match *appended {
            Some(before) => Appended { last: before.last + 1, ..before },
            None => Appended { term, first: applied.index() + 1, last: applied.index() + 1 },
        };
        assert_eq!(next.term, term, "a standalone replica leads one term");
        *appended = Some(next);
        Ok(next.last)
    }

    /// Purges the log up to and including this index, which a checkpoint must cover.
    pub(crate) async fn purge(&self, upto: u64) -> io::Result<()> {
        let Some(term) = self.term_at(upto)? else { return Ok(()) };
        let (hard, stream) = (self.committer.hard.clone(), self.stream.clone());
        log_storage::purge_to(hard, stream, types::new_log_id(term, upto)).await
    }

    /// The term of a committed entry; `None` if it is purged.
    fn term_at(&self, index: u64) -> io::Result<Option<u64>> {
        if index < self.stream.first_index() {
            return Ok(None);
        }
        let appended = *self.appended.lock();
        if let Some(appended) = appended.filter(|it| it.first <= index) {
            return Ok(Some(appended.term));
        }
        match self.stream.read(index, index + 1, usize::MAX) {
            Ok(entries) => Ok(entries.first().and_then(|(_, bytes)| types::term_of(bytes))),
            Err(JournalError::Purged { .. }) => Ok(None),
            Err(error) => Err(io::Error::other(error)),
        }
    }

    /// Adds the entries that openraft does not know to its status.
    pub(crate) fn update_indexes(&self, status: &mut ReplicaStatus) {
        // In this order, so that the applied index never exceeds the last one.
        let applied = self.committer.applied.lock().last;
        let Some(appended) = *self.appended.lock() else { return };
        status.last_index = Some(appended.last);
        status.applied_index = applied.map(|applied| applied.index());
    }
}
