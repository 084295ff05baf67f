//! A feed of the process instances and definitions that change: keys only, no data.
//!
//! One task polls the views of all partitions for as long as there are subscribers. A subscriber that
//! lags misses updates, and is told that anything may have changed. Each event has only keys that its
//! subscriber may read.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use skep_env::task;
use skep_protocol::{Key, PartitionId};
use skep_view::Entity;
use skep_view::entity::{PROCESS_DEFINITIONS, PROCESS_INSTANCES, USER_TASKS};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, broadcast};
use tokio::time::{Instant, sleep_until};

use super::ViewSearch;
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::{
    CHANGE_STREAMS_MAX, CHANGES_BEHIND_MAX, CHANGES_PAUSE, CHANGES_PAUSE_OF_ALL,
    CHANGES_SILENCE_MAX, KEYS_WATCHED_MAX, OPERATION_ITEMS_MAX,
};
use crate::service::{Gateway, Scope};

/// What has changed since the previous update.
#[derive(Debug, Default)]
pub(crate) struct Update {
    pub(crate) instances: BTreeSet<Key>,
    pub(crate) definitions: BTreeSet<Key>,
    /// The keys are incomplete: anything may have changed.
    pub(crate) overflowed: bool,
    pub(crate) positions: BTreeMap<PartitionId, u64>,
}

/// An event of a subscription.
pub(crate) enum Event {
    Heartbeat,
    Change(Update),
}

/// The poller that all subscriptions share; cheap to clone.
#[derive(Clone)]
pub(crate) struct ChangeFeed {
    updates: broadcast::Sender<Arc<Update>>,
    is_polling: Arc<Mutex<bool>>,
    permits: Arc<Semaphore>,
}

impl ChangeFeed {
    pub(crate) fn new() -> Self {
        Self {
            updates: broadcast::Sender::new(CHANGES_BEHIND_MAX),
            is_polling: Arc::default(),
            permits: Arc::new(Semaphore::new(CHANGE_STREAMS_MAX)),
        }
    }

    /// Polls the views until the last subscriber is gone.
    async fn poll(self, gateway: Gateway) {
        let mut positions: BTreeMap<PartitionId, u64> = BTreeMap::new();
        let mut incarnation = gateway.node().incarnation();
        loop {
            if std::mem::replace(&mut incarnation, gateway.node().incarnation()) != incarnation {
                positions.clear();
            }
            let next = Instant::now() + CHANGES_PAUSE;
            let partitions = gateway.node().partitions();
            let pending = (1..=partitions).map(|partition| {
                let position = positions.get(&partition).copied().unwrap_or_default();
                gateway.node().changes(partition, position)
            });
            let mut update = Update::default();
            for (partition, result) in (1..=partitions).zip(join_all(pending).await) {
                // A partition that failed is polled from the same position next time.
                let Some((changed, position)) = result else { continue };
                let before = positions.insert(partition, position);
                // The first poll only establishes the position.
                if before == Some(position) || (before.is_none() && !changed.is_much) {
                    continue;
                }
                // Searches that this update triggers must see the change.
                gateway.acknowledge(partition, position);
                update.positions.insert(partition, position);
                update.instances.extend(changed.instances);
                update.definitions.extend(changed.definitions);
                update.overflowed |= changed.is_much;
            }
            if !update.positions.is_empty() {
                let _ = self.updates.send(Arc::new(update));
            }
            tokio::select! {
                () = sleep_until(next) => {}
                () = gateway.stopping() => return,
            }
            let mut is_polling = self.is_polling.lock();
            if self.updates.receiver_count() == 0 {
                *is_polling = false;
                return;
            }
        }
    }
}

impl Scope {
    /// Subscribes to changes of these keys. Without keys, to the fact that anything has changed.
    pub(crate) fn subscribe(
        self,
        feed: &ChangeFeed,
        instances: BTreeSet<Key>,
        definitions: BTreeSet<Key>,
    ) -> Result<Subscription> {
        let _permit = feed.permits.clone().try_acquire_owned().map_err(|_| {
            let reason = format!(
                "The limit of {CHANGE_STREAMS_MAX} console event streams is reached; further pages work without live updates"
            );
            GatewayError::new(ErrorKind::ResourceExhausted, reason)
        })?;
        let mut is_polling = feed.is_polling.lock();
        let updates = feed.updates.subscribe();
        if !std::mem::replace(&mut *is_polling, true) {
            task::spawn(feed.clone().poll(self.gateway().clone()));
        }
        Ok(Subscription { scope: self, updates, instances, definitions, last_event: None, _permit })
    }
}

/// One subscriber's view of the feed.
pub(crate) struct Subscription {
    scope: Scope,
    updates: broadcast::Receiver<Arc<Update>>,
    instances: BTreeSet<Key>,
    definitions: BTreeSet<Key>,
    last_event: Option<Instant>,
    _permit: OwnedSemaphorePermit,
}

impl Subscription {
    fn is_unfiltered(&self) -> bool {
        self.instances.is_empty() && self.definitions.is_empty()
    }

    fn is_restricted(&self) -> bool {
        self.scope.restriction(PROCESS_INSTANCES.access).is_some()
    }

    /// The next event. The first is an immediate heartbeat, which opens the stream.
    ///
    /// `None` at shutdown, when the credentials expire, and when the subscriber loses a right.
    pub(crate) async fn next(&mut self) -> Option<Event> {
        let scope = self.scope.clone();
        tokio::select! {
            biased;
            () = scope.revoked() => None,
            event = self.next_event() => event,
        }
    }

    async fn next_event(&mut self) -> Option<Event> {
        let Some(last_event) = self.last_event else {
            self.last_event = Some(Instant::now());
            return Some(Event::Heartbeat);
        };
        let heartbeat_due = last_event + CHANGES_SILENCE_MAX;
        let mut last_change = last_event;
        let mut change = Update::default();
        loop {
            let gateway = self.scope.gateway().clone();
            tokio::select! {
                update = self.updates.recv() => match update {
                    Ok(update) => self.merge(&mut change, &update),
                    Err(broadcast::error::RecvError::Lagged(_)) => change.overflowed = true,
                    Err(broadcast::error::RecvError::Closed) => return None,
                },
                () = sleep_until(heartbeat_due) => {
                    self.last_event = Some(Instant::now());
                    return Some(Event::Heartbeat);
                }
                () = gateway.stopping() => return None,
            }
            let has_changes =
                change.overflowed || !change.instances.is_empty() || !change.definitions.is_empty();
            if has_changes && !change.positions.is_empty() {
                let merged = self.throttle(std::mem::take(&mut change), last_change).await?;
                last_change = Instant::now();
                if let Some(readable) = self.readable(merged).await {
                    self.last_event = Some(last_change);
                    return Some(Event::Change(readable));
                }
            }
        }
    }

    /// Adds the subscribed part of an update to `change`.
    fn merge(&self, change: &mut Update, update: &Update) {
        change.overflowed |= update.overflowed;
        if self.is_unfiltered() && self.is_restricted() {
            // `readable` needs the keys, and removes them.
            change.instances.extend(&update.instances);
            change.definitions.extend(&update.definitions);
        } else if self.is_unfiltered() {
            change.overflowed = true;
        }
        change.instances.extend(update.instances.intersection(&self.instances));
        change.definitions.extend(update.definitions.intersection(&self.definitions));
        change.positions.extend(&update.positions);
    }

    /// Waits out the rate limit, and merges the updates that arrive meanwhile.
    async fn throttle(&mut self, mut change: Update, last_event: Instant) -> Option<Update> {
        let pause = if self.is_unfiltered() { CHANGES_PAUSE_OF_ALL } else { Duration::ZERO };
        tokio::select! {
            () = sleep_until(last_event + pause) => {}
            () = self.scope.gateway().stopping() => return None,
        }
        loop {
            match self.updates.try_recv() {
                Ok(update) => self.merge(&mut change, &update),
                Err(broadcast::error::TryRecvError::Lagged(_)) => change.overflowed = true,
                Err(_) => break,
            }
        }
        Some(change)
    }

    /// The part of a change that the subscriber may read; `None` if there is none.
    async fn readable(&self, change: Update) -> Option<Update> {
        if !self.is_restricted() {
            return Some(change);
        }
        let mut readable = Update { positions: change.positions.clone(), ..Update::default() };
        // Rights that were granted since the stream was opened count too.
        let scope = self.scope.renewed().ok()?;
        // After a failed query the page reloads, and gets the error itself.
        if self.is_unfiltered() {
            readable.overflowed =
                change.overflowed || scope.reads_any(&change).await.unwrap_or(true);
        } else if let Ok((instances, definitions)) = tokio::try_join!(
            scope.readable_keys(&PROCESS_INSTANCES, "processInstanceKey", &change.instances),
            scope.readable_definitions(&change.definitions)
        ) {
            readable = Update { instances, definitions, overflowed: change.overflowed, ..readable };
        } else {
            readable.overflowed = true;
        }
        let is_empty = readable.instances.is_empty() && readable.definitions.is_empty();
        (readable.overflowed || !is_empty).then_some(readable)
    }
}

impl Scope {
    /// Whether a change is in a process whose instances the caller may read, or in an instance with a task that it may read.
    async fn reads_any(&self, change: &Update) -> Result<bool> {
        Ok(!self.readable_definitions(&change.definitions).await?.is_empty()
            // More than a subscriber may name are not worth a query.
            || change.instances.len() > KEYS_WATCHED_MAX
            || !self.readable_keys(&USER_TASKS, "processInstanceKey", &change.instances).await?.is_empty())
    }

    /// A definition changes with its instances, so it takes the right to read those.
    async fn readable_definitions(&self, keys: &BTreeSet<Key>) -> Result<BTreeSet<Key>> {
        let processes = self.ids(PROCESS_INSTANCES.access.permission());
        let scope = self.with_permission(PROCESS_DEFINITIONS.access.permission(), processes);
        scope.readable_keys(&PROCESS_DEFINITIONS, "processDefinitionKey", keys).await
    }

    /// The keys of the readable rows that have one of `keys` in a field.
    async fn readable_keys(
        &self,
        entity: &'static Entity,
        field: &str,
        keys: &BTreeSet<Key>,
    ) -> Result<BTreeSet<Key>> {
        if keys.is_empty() {
            return Ok(BTreeSet::new());
        }
        let search = ViewSearch::of_keys(entity, field, keys.iter().copied())?;
        Ok(self.keys_in_view(&search, OPERATION_ITEMS_MAX).await?.into_iter().collect())
    }
}
