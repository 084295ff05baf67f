//! The rights that recent commands of a link have carried, and their bytes.
//!
//! A caller with authorizations on many single ids sends all of them with each command. Encoding and decoding them costs
//! an allocation for each id. Entries are found by their content, so they cannot be stale.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use skep_protocol::access::Rights;

use crate::limits::LINK_RIGHTS_CACHED_MAX;

/// Each direction has its own entries, oldest first: received bytes may have permissions that this version drops.
#[derive(Default)]
pub(crate) struct RightsCache {
    sent: Mutex<VecDeque<(Arc<Rights>, Bytes)>>,
    received: Mutex<VecDeque<(Arc<Rights>, Bytes)>>,
}

impl RightsCache {
    /// [`Rights::to_bytes`].
    pub(super) fn encode(&self, rights: &Arc<Rights>) -> Bytes {
        let mut sent = self.sent.lock();
        // The name comes first, because the users of one role have equal ids. Shared sets of ids compare by address.
        let found = sent.iter().find(|(it, _)| it.username == rights.username && it == rights);
        if let Some((_, bytes)) = found {
            return bytes.clone();
        }
        let bytes = Bytes::from(rights.to_bytes());
        insert(&mut sent, rights.clone(), bytes.clone());
        bytes
    }

    /// [`Rights::from_bytes`].
    pub(super) fn decode(&self, bytes: &[u8]) -> Option<Arc<Rights>> {
        let mut received = self.received.lock();
        if let Some((rights, _)) = received.iter().find(|(_, it)| it[..] == *bytes) {
            return Some(rights.clone());
        }
        let rights = Arc::new(Rights::from_bytes(bytes)?);
        // A copy, which keeps no read buffer alive.
        insert(&mut received, rights.clone(), Bytes::copy_from_slice(bytes));
        Some(rights)
    }
}

fn insert(entries: &mut VecDeque<(Arc<Rights>, Bytes)>, rights: Arc<Rights>, bytes: Bytes) {
    if entries.len() >= LINK_RIGHTS_CACHED_MAX {
        entries.pop_front();
    }
    entries.push_back((rights, bytes));
}

#[cfg(test)]
mod tests {
    use skep_protocol::access::Ids;
    use skep_protocol::wire::encode_command;
    use skep_protocol::{Caller, Command, JobIntent, JobRecord, Payload};

    use super::*;
    use crate::network::frame::{Frame, encode_submit};

    /// Neighbors differ only in the username or only in a tenant.
    fn rights(number: usize) -> Arc<Rights> {
        Arc::new(Rights {
            tenants: Ids::from_iter([format!("tenant-{}", number / 2)]),
            username: Some(["ada", "bob"][number % 2].into()),
            ..Rights::unrestricted()
        })
    }

    #[test]
    fn every_command_arrives_with_its_own_rights() {
        let cache = RightsCache::default();
        for number in (0..2 * LINK_RIGHTS_CACHED_MAX).flat_map(|it| [it, it / 2, it, 0]) {
            let mut command =
                Command::new(1, Payload::Job(JobIntent::Complete, JobRecord::default()));
            command.caller = Caller::named("ada").with_rights(Some(rights(number)));
            let mut plain = Vec::new();
            encode_command(&command, &mut plain);
            let bytes = encode_submit(1, 2, 3, &command, &cache);
            assert!(bytes.ends_with(&plain), "{number}");
            let command = Box::new(command);
            let expected = Frame::Submit { request: 1, partition: 2, timeout_ms: 3, command };
            assert_eq!(Frame::decode_with(bytes, &cache), Ok(expected));
        }
        assert_eq!(cache.sent.lock().len(), LINK_RIGHTS_CACHED_MAX);
        assert_eq!(cache.received.lock().len(), LINK_RIGHTS_CACHED_MAX);
    }

    #[test]
    fn equal_rights_are_converted_once_and_damaged_ones_are_rejected() {
        let cache = RightsCache::default();
        let bytes = cache.encode(&rights(0));
        assert_eq!(cache.encode(&rights(0)).as_ptr(), bytes.as_ptr());
        assert!(Arc::ptr_eq(&cache.decode(&bytes).unwrap(), &cache.decode(&bytes).unwrap()));
        assert_eq!(cache.decode(&bytes[..bytes.len() - 1]), None);
    }
}
