//! Resolved rights of recent callers. The replica replaces the cache when the data changes.

use std::num::NonZeroUsize;
use std::sync::{Arc, Weak};

use lru::LruCache;
use skep_protocol::access::Rights;

use super::resolve::Subject;
use crate::limits::{RIGHTS_CACHE_ENTRIES_MAX, RIGHTS_CACHE_IDS_MAX};
use crate::service::access::Principal;

pub(super) struct RightsCache {
    /// With the number of ids that the rights hold.
    by_subject: LruCache<Subject, (Arc<Rights>, usize)>,
    ids: usize,
    /// By the address of a token's principal, which saves matching the mapping rules. The weak pointer keeps the address
    /// from being reused.
    by_token: LruCache<usize, (Weak<Principal>, Weak<Rights>)>,
}

impl RightsCache {
    pub(super) fn new() -> Self {
        let tokens = NonZeroUsize::new(RIGHTS_CACHE_ENTRIES_MAX).unwrap_or(NonZeroUsize::MIN);
        let mut by_token = LruCache::unbounded();
        // Unlike `LruCache::new`, this allocates nothing.
        by_token.resize(tokens);
        Self { by_subject: LruCache::unbounded(), ids: 0, by_token }
    }

    pub(super) fn of_token(&mut self, principal: &Arc<Principal>) -> Option<Arc<Rights>> {
        self.by_token.get(&Arc::as_ptr(principal).addr())?.1.upgrade()
    }

    pub(super) fn insert_token(&mut self, principal: &Arc<Principal>, rights: &Arc<Rights>) {
        let entry = (Arc::downgrade(principal), Arc::downgrade(rights));
        self.by_token.put(Arc::as_ptr(principal).addr(), entry);
    }

    pub(super) fn of_subject(&mut self, subject: &Subject) -> Option<Arc<Rights>> {
        self.by_subject.get(subject).map(|(rights, _)| rights.clone())
    }

    pub(super) fn insert_subject(&mut self, subject: Subject, rights: Arc<Rights>, ids: usize) {
        self.ids += ids;
        self.ids -= self.by_subject.put(subject, (rights, ids)).map_or(0, |(_, ids)| ids);
        while self.by_subject.len() > RIGHTS_CACHE_ENTRIES_MAX
            || (self.ids > RIGHTS_CACHE_IDS_MAX && self.by_subject.len() > 1)
        {
            self.ids -= self.by_subject.pop_lru().map_or(0, |(_, (_, ids))| ids);
        }
    }
}
