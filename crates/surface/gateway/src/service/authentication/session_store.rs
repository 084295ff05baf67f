//! Sessions by the digest of their id, with indexes that find the one to evict without a scan.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use lru::LruCache;

use super::digest::Digest;

pub(super) struct SessionStore<S> {
    /// Each with its username.
    sessions: LruCache<Digest, (Arc<str>, S)>,
    by_user: HashMap<Arc<str>, LruCache<Digest, ()>>,
    /// The users, ordered by their number of sessions.
    ranking: BTreeSet<(usize, Arc<str>)>,
}

impl<S> SessionStore<S> {
    pub(super) fn new() -> Self {
        Self { sessions: LruCache::unbounded(), by_user: HashMap::new(), ranking: BTreeSet::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.sessions.len()
    }

    /// A session, which becomes the most recently used.
    pub(super) fn get(&mut self, key: &Digest) -> Option<&S> {
        let (user, session) = self.sessions.get(key)?;
        self.by_user.get_mut(user)?.promote(key);
        Some(session)
    }

    pub(super) fn insert(&mut self, key: Digest, user: Arc<str>, session: S) {
        let keys = self.by_user.entry(user.clone()).or_insert_with(LruCache::unbounded);
        self.ranking.remove(&(keys.len(), user.clone()));
        keys.put(key, ());
        self.ranking.insert((keys.len(), user.clone()));
        self.sessions.put(key, (user, session));
    }

    pub(super) fn remove(&mut self, key: &Digest) -> Option<S> {
        let (user, session) = self.sessions.pop(key)?;
        let keys = self.by_user.get_mut(&user)?;
        self.ranking.remove(&(keys.len(), user.clone()));
        keys.pop(key);
        if keys.is_empty() {
            self.by_user.remove(&user);
        } else {
            self.ranking.insert((keys.len(), user));
        }
        Some(session)
    }

    /// Removes the least recently used session if it has ended, and otherwise that of the user with the most
    /// sessions. One user's logins then cannot displace everybody else.
    pub(super) fn evict(&mut self, has_ended: impl Fn(&S) -> bool) -> Option<S> {
        let (oldest, (user, session)) = self.sessions.peek_lru()?;
        let (most, heaviest) = self.ranking.last()?;
        let key = if has_ended(session) || self.by_user.get(user)?.len() == *most {
            *oldest
        } else {
            *self.by_user.get(heaviest)?.peek_lru()?.0
        };
        self.remove(&key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ended_sessions_go_first_then_those_of_the_user_with_the_most() {
        let mut store = SessionStore::new();
        for (number, user) in (0..).zip(["eve", "ada", "bot", "bot", "bot", "zoe"]) {
            store.insert([number; 32], user.into(), number);
        }
        assert_eq!(store.get(&[2; 32]), Some(&2));
        let evicted: Vec<u8> = std::iter::from_fn(|| store.evict(|it| *it == 0)).collect();
        assert_eq!(evicted, [0, 3, 4, 1, 5, 2]);
        assert!(store.by_user.is_empty() && store.ranking.is_empty());
    }
}
