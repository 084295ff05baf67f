//! Incarnations in the handshake: which peers may link, and how a broker without an incarnation gets one.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::Mutex;
use skep_broker_api::{ClusterConfig, NodeName};
use skep_env::BlockingMutex;
use skep_raft::quorum;
use tokio::time::{Instant, sleep, timeout};

use crate::incarnation::{
    Claim, ClaimStatus, FencingDecision, Formation, Incarnation, StoredIncarnation, formation,
    judge,
};
use crate::limits::{
    BACKOFF_MAX, CONFIG_WAIT, CONFLICT_MEMORY, FORMATION_MARGIN, FORMATION_POLL,
    FORMATION_WARNING_DELAY, GATEWAY_FALLBACK_DELAY,
};
use crate::network::frame::Hello;
use crate::network::node::Cluster;
use crate::progress::Obstacle;

/// What a node has learned from peers that it has no link to.
#[derive(Default)]
pub(super) struct Unlinked {
    /// The last claim of each broker that is reachable, while this one has no incarnation.
    claims: Mutex<BTreeMap<u32, Claim>>,
    /// This process has had a handshake with a broker while its own folder was empty.
    was_empty: AtomicBool,
    /// The newest configuration version that a peer had while this broker had no incarnation.
    peers_version: AtomicU64,
    /// Why this broker has no incarnation yet.
    waiting_for: Mutex<Option<String>>,
    /// The last problem with each broker of another incarnation.
    reports: Mutex<BTreeMap<u32, Report>>,
    /// Since when a gateway has met only brokers of an earlier incarnation.
    stranded_since: Mutex<Option<Instant>>,
    /// On a gateway: its cluster was replaced by an empty one.
    emptied: Mutex<Option<String>>,
    /// The token of the online restore to whose data another broker has switched.
    switched_to: Mutex<Option<u64>>,
    /// Held while the incarnation or the configuration changes, so that no configuration outlives its incarnation.
    pub(super) switching: BlockingMutex<()>,
}

struct Report {
    reason: String,
    at: Instant,
    /// Whether it makes this node unhealthy.
    is_conflict: bool,
}

impl Cluster {
    /// Acts on a peer's claim. `is_member` says that the peer was dialled as a broker of this node's configuration.
    ///
    /// # Errors
    /// Why the two must not link now.
    pub(super) fn check_claim(
        &self,
        mine: &Hello,
        theirs: &Hello,
        is_member: bool,
    ) -> Result<(), String> {
        let (before, claim) = (self.parts.local.stored(), theirs.claim());
        match (self.parts.name, theirs.name) {
            (NodeName::Broker(node), NodeName::Broker(peer)) => {
                self.check_broker_claim(&before, (node, peer), theirs, is_member)?;
                // The peer has decided on the claim in `mine`, which must still be current.
                let is_same = mine.claim().id() == self.parts.local.id();
                is_same.then_some(()).ok_or_else(|| "this node has a new incarnation".to_owned())
            }
            (NodeName::Gateway(_), _) => self.follow(&before, &claim),
            (NodeName::Broker(_), NodeName::Gateway(_)) => match before.claim.incarnation() {
                None => Err("the cluster has not formed yet".to_owned()),
                Some(own) if theirs.claim.is_none() && own.id != 0 => Err(format!(
                    "{} runs an earlier release, which cannot connect to {own}; upgrade it",
                    theirs.name
                )),
                Some(_) => Ok(()),
            },
        }
    }

    fn check_broker_claim(
        &self,
        before: &Arc<StoredIncarnation>,
        (node, peer): (u32, u32),
        theirs: &Hello,
        is_member: bool,
    ) -> Result<(), String> {
        let claim = theirs.claim();
        if before.claim.incarnation().is_some() && self.note_switch(node, &claim) {
            return Err("this broker is about to switch to its restored data".to_owned());
        }
        match before.claim.incarnation() {
            Some(own) => self.note_latecomer(before, own.with_latecomer(peer, &claim)),
            None => drop(self.unlinked.claims.lock().insert(peer, claim.clone())),
        }
        if before.claim.status == ClaimStatus::Empty {
            self.unlinked.was_empty.store(true, Ordering::Release);
            self.unlinked.peers_version.fetch_max(theirs.config_version, Ordering::AcqRel);
            // The replicas have to know the level when they start.
            let _ = self.admit_level(theirs);
        }
        let verdict = match (judge((node, &before.claim), (peer, &claim)), claim.incarnation()) {
            // This broker adopted the incarnation of a removed broker that it met first, but has received no data from
            // it.
            (FencingDecision::Fenced(_), Some(other)) if self.is_still_empty(node, before) => {
                FencingDecision::Adopt(other.clone())
            }
            (verdict, _) => verdict,
        };
        match verdict {
            FencingDecision::Link => {
                self.check_progress(peer, theirs)?;
                self.unlinked.reports.lock().remove(&peer);
                Ok(())
            }
            FencingDecision::Adopt(incarnation) => {
                let _ = self.admit_level(theirs);
                self.enter(before, incarnation).map_err(|error| error.to_string())?;
                Err("this node has a new incarnation".to_owned())
            }
            FencingDecision::Wait => {
                Err("the two nodes have not agreed on an incarnation yet".to_owned())
            }
            // A node that runs an earlier release gets the same remedy from the feature level.
            FencingDecision::Conflict(_) if theirs.claim.is_none() => {
                let reason = format!(
                    "node {peer} runs an earlier release and has the data of an earlier cluster with this id; stop \
                     it, or stop the other brokers and move their data folders away"
                );
                Err(self.report(peer, reason, true))
            }
            FencingDecision::Conflict(reason) => Err(self.report(peer, reason, true)),
            FencingDecision::Refuse(reason) => Err(self.report(peer, reason, false)),
            FencingDecision::Fenced(reason) => {
                let was_linked = self.was_linked.load(Ordering::Acquire);
                skep_env::simulation::probe("broker.fenced", 0, u64::from(was_linked));
                if let Err(error) = self.parts.local.fence(&reason) {
                    tracing::error!(%error, "cannot store that this broker is fenced");
                }
                Err(self.halt(reason))
            }
            // A restore rehearsal with a wrong peer address must not stop the cluster that it is a copy of.
            FencingDecision::Superseded(reason) if !is_member || self.has_majority() => {
                Err(self.report(peer, reason, is_member))
            }
            FencingDecision::Superseded(reason) => Err(self.halt(reason)),
        }
    }

    /// Fails if this broker, the peer or a broker that both know was rolled back.
    pub(super) fn check_progress(&self, peer: u32, theirs: &Hello) -> Result<(), String> {
        let checked =
            self.parts.progress.as_ref().map_or(Ok(()), |it| it.check(peer, &theirs.progress));
        checked.map_err(|obstacle| match obstacle {
            Obstacle::Wait(reason) => reason,
            Obstacle::Conflict(reason) => self.report(peer, reason, true),
        })
    }

    /// Whether a claim is of the restore that this broker takes part in. That proves its commit, which this broker may
    /// have missed: the old metadata group ends as its members switch.
    fn note_switch(&self, node: u32, claim: &Claim) -> bool {
        let config = self.config().filter(|it| it.brokers.contains_key(&node));
        let token = config.and_then(|it| Some(it.recovery.incoming_restore()?.token));
        let has_switched = token.is_some() && token == claim.backup().map(|it| it.fingerprint);
        if has_switched {
            *self.unlinked.switched_to.lock() = token;
        }
        has_switched
    }

    /// Whether another broker has switched to the data of the restore with this token.
    pub fn has_peer_switched(&self, token: u64) -> bool {
        *self.unlinked.switched_to.lock() == Some(token)
    }

    /// Whether this broker still has no data: it started empty, has never had a link, and is not a founder.
    fn is_still_empty(&self, node: u32, stored: &StoredIncarnation) -> bool {
        self.unlinked.was_empty.load(Ordering::Acquire)
            && !self.was_linked.load(Ordering::Acquire)
            && !stored.claim.is_original(node)
    }

    fn note_latecomer(&self, before: &Arc<StoredIncarnation>, next: Option<Incarnation>) {
        if let Some(Err(error)) = next.map(|next| self.parts.local.enter(before, next)) {
            tracing::warn!(%error, "cannot store a broker of the restored cluster; retrying");
        }
    }

    /// A gateway follows the brokers' latest incarnation.
    fn follow(&self, before: &Arc<StoredIncarnation>, claim: &Claim) -> Result<(), String> {
        let theirs = claim.incarnation().ok_or("the cluster has not formed yet")?;
        let follows = match before.claim.incarnation() {
            None => true,
            Some(own) if own.id == theirs.id => {
                *self.unlinked.stranded_since.lock() = None;
                return Ok(());
            }
            Some(own) if own.lineage.id == theirs.lineage.id => theirs.rank() > own.rank(),
            // A gateway must not leave a working cluster for a restore rehearsal.
            Some(_) if self.is_led() => false,
            Some(own) if theirs.lineage.started_ms > own.lineage.started_ms => true,
            // The operator may have gone back to the earlier data folders, or a clock was wrong.
            Some(_) => {
                let since = *self.unlinked.stranded_since.lock().get_or_insert_with(Instant::now);
                self.links().is_empty() && since.elapsed() >= GATEWAY_FALLBACK_DELAY
            }
        };
        if follows && self.enter(before, theirs.clone()).map_err(|error| error.to_string())? {
            let is_emptied = |own: &&Incarnation| {
                theirs.backup.is_none()
                    && theirs.lineage.id != own.lineage.id
                    && theirs.lineage.started_ms > own.lineage.started_ms
            };
            *self.unlinked.emptied.lock() = before.claim.incarnation().filter(is_emptied).map(|own| {
                format!(
                    "the brokers have started empty as {theirs}, without the data of {own}; restore a backup, or \
                     restart this gateway if that was intended"
                )
            });
        }
        let is_followed = self.parts.local.id() == Some(theirs.id);
        is_followed.then_some(()).ok_or_else(|| format!("this gateway does not follow {theirs}"))
    }

    /// Whether every partition has a leader.
    fn is_led(&self) -> bool {
        let count = self.config().map_or(0, |config| config.partition_count);
        count > 0 && (1..=count).all(|partition| self.view.leader(partition).is_some())
    }

    /// Whether this broker is linked with a majority of its configuration.
    fn has_majority(&self) -> bool {
        let Some(config) = self.config() else { return false };
        let is_up = |id: &&u32| self.parts.name == NodeName::Broker(**id) || self.is_linked(**id);
        config.brokers.keys().filter(is_up).count() >= quorum(config.brokers.len())
    }

    /// Makes this node a member of another incarnation, unless its claim has changed meanwhile.
    fn enter(&self, before: &Arc<StoredIncarnation>, incarnation: Incarnation) -> io::Result<bool> {
        let claim = Claim { folder: before.claim.folder, status: ClaimStatus::Member(incarnation) };
        self.switch(before, StoredIncarnation::of(claim))
    }

    /// Like `Cluster::enter`, but replaces the whole stored state, and closes all links.
    pub fn switch(
        &self,
        before: &Arc<StoredIncarnation>,
        next: StoredIncarnation,
    ) -> io::Result<bool> {
        let _switching = self.unlinked.switching.lock();
        let (Some(incarnation), true) =
            (next.claim.incarnation().cloned(), Arc::ptr_eq(before, &self.parts.local.stored()))
        else {
            return Ok(false);
        };
        // Flags do not say over how many partitions a restored cluster hashes its correlation keys.
        if let Some(config) = self.config().filter(|_| before.claim.status == ClaimStatus::Empty)
            && (1..config.message_partitions).contains(&incarnation.message_partitions)
        {
            let message_partitions = incarnation.message_partitions;
            self.parts
                .known
                .replace(Some(ClusterConfig { message_partitions, ..(*config).clone() }))?;
        }
        if before.claim.status == ClaimStatus::Empty {
            self.parts.progress.iter().try_for_each(|it| it.store_empty())?;
        }
        let config = next.config.clone();
        if !self.parts.local.replace(before, next)? {
            return Ok(false);
        }
        self.links().iter().for_each(|link| link.close("this node has a new incarnation"));
        if self.parts.name.broker().is_none() {
            self.parts.known.replace(None)?;
            self.parts.features.forget();
        }
        if let Some(config) = config {
            self.parts.known.learn(Arc::new(config));
        }
        match before.claim.incarnation() {
            Some(left) => tracing::warn!("this node has left {left} for {incarnation}"),
            None => tracing::info!("this node belongs to {incarnation}"),
        }
        self.unlinked.claims.lock().clear();
        self.unlinked.reports.lock().clear();
        *self.unlinked.stranded_since.lock() = None;
        self.wake_all();
        Ok(true)
    }

    /// Logs a problem with a broker once, and returns it.
    fn report(&self, peer: u32, reason: String, is_conflict: bool) -> String {
        let report = Report { reason: reason.clone(), at: Instant::now(), is_conflict };
        let before = self.unlinked.reports.lock().insert(peer, report);
        if before.is_none_or(|before| before.reason != reason) {
            metrics::counter!(crate::network::metrics::REFUSED).increment(1);
            tracing::error!(reason, "refused a broker of another incarnation or history");
        }
        reason
    }

    /// On a broker that began empty: waits briefly until its peers' configuration has replaced the one from its flags. Its
    /// replicas have to know the cluster's exporters when they start.
    pub async fn await_peers_config(&self) {
        let (version, mut configs) = (&self.unlinked.peers_version, self.parts.known.subscribe());
        let wanted = version.load(Ordering::Acquire);
        let _ = timeout(
            CONFIG_WAIT,
            configs.wait_for(|it| it.as_ref().is_none_or(|it| it.version >= wanted)),
        )
        .await
        .map(drop);
        version.store(0, Ordering::Release);
    }

    /// Discards the claim of a broker that is no longer reachable.
    pub(super) fn forget_claim(&self, peer: u32) {
        self.unlinked.claims.lock().remove(&peer);
    }

    /// Why this broker has no incarnation yet.
    pub fn waiting_for_formation(&self) -> Option<String> {
        self.unlinked.waiting_for.lock().clone().filter(|_| self.parts.local.id().is_none())
    }

    /// The evidence that another incarnation has data which this node's lacks, as messages.
    pub fn conflicts(&self) -> Vec<String> {
        let reports = self.unlinked.reports.lock();
        let current =
            reports.values().filter(|it| it.is_conflict && it.at.elapsed() < CONFLICT_MEMORY);
        current
            .map(|report| report.reason.clone())
            .chain(self.unlinked.emptied.lock().clone())
            .collect()
    }

    /// Takes the next step towards an incarnation. Returns what it waits for.
    fn try_to_form(
        &self,
        node: u32,
        config: &ClusterConfig,
        is_settled: bool,
    ) -> io::Result<String> {
        let before = self.parts.local.stored();
        let mut claims = self.unlinked.claims.lock().clone();
        claims.insert(node, before.claim.clone());
        let brokers = config.brokers.keys().copied().collect();
        if before.claim.incarnation().is_some() {
            return Ok(String::new());
        }
        let incarnation = match formation(node, &before.claim, &brokers, &claims) {
            Formation::Wait(reason) => return Ok(reason),
            Formation::Adopt(incarnation) => incarnation,
            // Give the brokers that were added since these flags were written time to dial this one.
            Formation::Found(founders)
                if !is_settled
                    && (before.claim.status == ClaimStatus::Empty
                        || founders.len() < brokers.len()) =>
            {
                return Ok("waiting for other brokers to connect".to_owned());
            }
            Formation::Found(founders) => {
                let (level, now_ms) = (self.parts.features.effective(), self.parts.clock.now_ms());
                let found =
                    Incarnation::found(&before.claim, founders, level, now_ms, &*self.parts.random);
                Incarnation { message_partitions: config.message_partitions, ..found }
            }
        };
        self.enter(&before, incarnation)?;
        Ok("the cluster is forming".to_owned())
    }
}

/// Runs on a broker that may found its cluster, until it has an incarnation.
pub(super) async fn form(cluster: Arc<Cluster>) {
    let (Some(node), started) = (cluster.parts.name.broker(), Instant::now()) else { return };
    let mut logged = String::new();
    while cluster.parts.local.id().is_none() {
        let Some(config) = cluster.config() else { return };
        let is_settled = started.elapsed() >= skep_env::knob!(BACKOFF_MAX) + FORMATION_MARGIN;
        let reason = cluster.try_to_form(node, &config, is_settled).unwrap_or_else(|error| {
            format!("cannot store the cluster's incarnation: {error}; check the disk")
        });
        let is_waiting = cluster.parts.local.id().is_none();
        if is_waiting && started.elapsed() >= FORMATION_WARNING_DELAY && logged != reason {
            tracing::warn!(reason, "the cluster has not formed");
            logged.clone_from(&reason);
        }
        *cluster.unlinked.waiting_for.lock() = Some(reason);
        sleep(FORMATION_POLL).await;
    }
}
