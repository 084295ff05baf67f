//! Reads the committed log of other replicas, for exporters on a replica that has installed a snapshot.

use std::sync::Arc;

use bytes::Bytes;
use skep_protocol::EntryId;

use crate::replica::log_copy::LogCopy;
use crate::replica::wire::{LogRange, Reply, Request};
use crate::replica::{RaftReplication, batch_of, types};

/// The result of a search for entries on the other voters.
pub enum RemoteLog {
    /// Consecutive entries from the first wanted one on, in their journal encoding.
    Found(Vec<Bytes>),
    /// No voter that responded has the first entry.
    NotFound {
        /// The voters that did not respond.
        unreachable: Vec<u64>,
    },
}

impl RaftReplication {
    /// Also serves this copy to peers. Call it before they can send requests.
    pub fn serve_copy(&self, copy: Arc<LogCopy>) {
        self.reader.copy.get_or_init(|| copy);
    }

    /// Requests entries from one voter after the other.
    pub async fn remote_log(&self, from: u64, to_exclusive: u64, max_bytes: usize) -> RemoteLog {
        let status = self.core.look();
        let mut nodes: Vec<u64> = status.voters.into_iter().collect();
        nodes.retain(|node| *node != self.core.node_id);
        // The leader comes last, because it is the busiest.
        nodes.sort_by_key(|node| Some(*node) == status.leader);
        let mut unreachable = Vec::new();
        for node in nodes {
            let bytes = u32::try_from(max_bytes).unwrap_or(u32::MAX);
            match self.call(node, Request::Log(LogRange { from, to_exclusive, bytes })).await {
                Some(Reply::Log(_, entries)) if entries.is_empty() => {}
                Some(Reply::Log(first, entries))
                    if first == from && decode(from, entries.clone()).is_some() =>
                {
                    return RemoteLog::Found(entries);
                }
                _ => unreachable.push(node),
            }
        }
        RemoteLog::NotFound { unreachable }
    }

    /// See [`crate::replication::Replication::log_elsewhere`].
    pub(super) async fn copied_or_remote_log(
        &self,
        from: u64,
        to_exclusive: u64,
        max_bytes: usize,
    ) -> Option<Vec<(EntryId, Bytes)>> {
        let copied = self.reader.read_copy(from, to_exclusive, max_bytes);
        let none_has_it = match copied {
            Ok(entries) if !entries.is_empty() => return decode(from, entries),
            Ok(_) => Some(Vec::new()),
            Err(error) => {
                tracing::warn!(%error, "cannot read the copy of the unexported log");
                None
            }
        };
        match self.remote_log(from, to_exclusive, max_bytes).await {
            RemoteLog::Found(entries) => decode(from, entries),
            RemoteLog::NotFound { unreachable } => none_has_it.filter(|_| unreachable.is_empty()),
        }
    }

    /// Whether the local log or its copy has an entry before this index whose batch `is_wanted`. It reads up to the first.
    ///
    /// # Errors
    /// When they cannot be read, also because they are being purged.
    pub fn has_batch_before(
        &self,
        end: u64,
        is_wanted: fn(&Bytes) -> bool,
    ) -> std::io::Result<bool> {
        let is_wanted = |entry| is_wanted(&batch_of(entry).1);
        self.reader.copy.get().map_or(Ok(()), |it| it.remove_leftovers())?;
        for first in self.reader.copy.get().map(|it| it.starts()).unwrap_or_default() {
            for (index, bytes) in (first..).zip(self.reader.read_copy(first, end, usize::MAX)?) {
                if is_wanted(types::decode(index, bytes)?) {
                    return Ok(true);
                }
            }
        }
        for index in self.reader.first_index()..end {
            if self.reader.read(index, index + 1, 1)?.into_iter().any(is_wanted) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The last index of the leader's log: no replica has committed more.
    pub async fn leader_last_index(&self) -> Option<u64> {
        let status = self.core.look();
        if status.is_leader {
            return status.last_index;
        }
        match self.call(status.leader?, Request::Probe).await? {
            Reply::Probe(reply) => reply.last_index,
            _ => None,
        }
    }

    async fn call(&self, node: u64, request: Request) -> Option<Reply> {
        let (request, timeout) = (request.encode().ok()?, self.core.timeouts.flush);
        Reply::decode(self.core.peers.request(node, request, timeout).await.ok()?).ok()
    }
}

fn decode(first: u64, entries: Vec<Bytes>) -> Option<Vec<(EntryId, Bytes)>> {
    let entry = |(index, bytes)| types::decode(index, bytes).ok().map(batch_of);
    (first..).zip(entries).map(entry).collect()
}
