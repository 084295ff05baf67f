//! Rollback detection: every broker remembers how far the data folder of each broker has come (ADR 69).
//!
//! A broker records its own progress durably before it announces it. So if a peer knows more of a folder than the folder
//! itself, that is an older copy, and has forgotten votes and acknowledged entries.
//!
//! An empty or rolled-back folder withholds its history until its first replica is about to vote or acknowledge. So it
//! supersedes no other folder of its broker before, and that one may return intact.

mod history;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use skep_broker_api::read_json;
use skep_env::{Disk, Random, blocking, replace_file};
use tokio::sync::Notify;

use crate::incarnation::{Claim, ClaimStatus, LocalIncarnation};
use crate::progress::history::Relation;

pub use history::FolderHistory;

/// The file in a broker's data folder.
pub const PROGRESS_FILE: &str = "progress.json";

/// The history of each broker's folder.
pub(crate) type Histories = BTreeMap<u32, FolderHistory>;

/// The content of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Stored {
    /// The peers' histories count only within one incarnation: a restore or a forced reconfiguration accepts a loss.
    incarnation: Option<u64>,
    own: FolderHistory,
    peers: Histories,
    /// The folder was rolled back, and not all of its replicas have caught up.
    is_rolled_back: bool,
    /// No replica has voted or acknowledged since the folder was empty or rolled back, so `own` is not announced.
    #[serde(default)]
    is_withheld: bool,
}

#[derive(Default)]
struct State {
    stored: Stored,
    /// The folder had no history when this process first used it, and its replicas have not caught up since.
    began_empty: bool,
    /// This process has found a rollback, so its history is the latest, whatever branches the peers know.
    has_rolled_forward: bool,
    /// This process has met a broker on the other side of a rollback.
    has_conflict: bool,
    /// Counts the changes of the incarnation, which a concurrent write must not undo.
    version: u64,
    /// The file lacks some of the peers' progress.
    is_dirty: bool,
    /// The file lacks a peer's latest run, the evidence of its restart.
    has_unstored_run: bool,
    /// A new run of this folder could not be stored, so the next tick has to begin it.
    needs_run: bool,
    /// This process has had a link to a broker, so its replicas may have voted.
    has_linked: bool,
    /// It has links, but only to brokers that withhold their histories.
    is_run_deferred: bool,
    /// Replicas that were started before the rollback was found may still be running.
    needs_restart: bool,
    /// A replica waits until the peers have the withheld history.
    is_awaited: bool,
}

/// What a peer's history of this broker's folder calls for.
enum Correction {
    /// The replicas know that they have lost data, so the folder only has to continue that history.
    Supersede,
    /// The folder was rolled back.
    RollForward,
}

/// Why two brokers must not link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Obstacle {
    /// One of them was rolled back, and has not acted on that yet.
    Wait(String),
    /// They hold different continuations of a folder, so each side may have data that the other lacks.
    Conflict(String),
}

/// This broker's record of its own progress and that of its peers.
pub struct ProgressRecord {
    node: u32,
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    local: Arc<LocalIncarnation>,
    random: Arc<dyn Random>,
    state: Mutex<State>,
    /// Held during a write, and locked before `state`. Network threads lock only `state`, which a write releases.
    writing: Mutex<()>,
    witnessed: Notify,
    /// Signalled when there is progress to announce at once, or a rollback to act on.
    pub changed: Notify,
}

impl ProgressRecord {
    /// Reads the record in a broker's data folder.
    ///
    /// # Errors
    /// When the file is unreadable.
    pub fn open(
        node: u32,
        (disk, folder): (&Arc<dyn Disk>, &Path),
        local: Arc<LocalIncarnation>,
        random: Arc<dyn Random>,
    ) -> io::Result<Arc<Self>> {
        let path = folder.join(PROGRESS_FILE);
        let stored = read_json::<Stored>(&**disk, &path).map_err(|error| {
            io::Error::other(format!(
                "cannot read {}: {error}; check the disk. Without that file the broker starts, and votes once it has \
                 caught up",
                path.display()
            ))
        })?;
        let (mut stored, claim) = (stored.unwrap_or_default(), local.stored().claim.clone());
        let is_empty = claim.status == ClaimStatus::Empty;
        if is_empty {
            let own = FolderHistory::new(claim.folder);
            stored = Stored { own, is_withheld: true, ..Stored::default() };
        }
        let state = Mutex::new(State {
            began_empty: stored.own.run().is_none()
                || (stored.is_withheld && !stored.is_rolled_back),
            has_rolled_forward: stored.is_withheld && stored.is_rolled_back,
            stored,
            ..State::default()
        });
        let (disk, folder, changed) = (disk.clone(), folder.to_owned(), Notify::new());
        Ok(Arc::new(Self {
            node,
            disk,
            folder,
            local,
            random,
            state,
            writing: Mutex::default(),
            witnessed: Notify::new(),
            changed,
        }))
    }

    /// The state of the current incarnation and folder.
    fn state(&self) -> MutexGuard<'_, State> {
        let (mut state, stored) = (self.state.lock(), self.local.stored());
        let claim: &Claim = &stored.claim;
        if (state.stored.incarnation, state.stored.own.folder) != (claim.id(), claim.folder) {
            // The folder's clock never goes back: a peer may still receive an announcement of the last incarnation.
            let kept = Some(state.stored.own.clone()).filter(|it| it.folder == claim.folder);
            // Founders have no predecessor, and the survivors of a forced reconfiguration vote at once.
            let is_withheld = state.stored.is_withheld
                && kept.is_some()
                && state.stored.incarnation.is_none()
                && !claim.is_original(self.node);
            let own = kept.unwrap_or_else(|| FolderHistory::new(claim.folder));
            state.stored =
                Stored { incarnation: claim.id(), own, is_withheld, ..Stored::default() };
            (state.has_linked, state.has_conflict, state.began_empty) = (false, false, true);
            state.version += 1;
        }
        state
    }

    /// Runs work that may call [`Self::store`], after all earlier writes and off the network threads.
    fn writing<T>(&self, work: impl FnOnce(&mut MutexGuard<'_, State>) -> T) -> T {
        blocking(|| {
            let _writing = self.writing.lock();
            work(&mut self.state())
        })
    }

    /// Makes a change of this folder's record durable, and then visible. It also stores the peers' progress.
    fn store(
        &self,
        state: &mut MutexGuard<'_, State>,
        change: impl FnOnce(&mut Stored),
    ) -> io::Result<()> {
        let (mut next, version) = (state.stored.clone(), state.version);
        change(&mut next);
        (state.is_dirty, state.has_unstored_run) = (false, false);
        let written = MutexGuard::unlocked(state, || {
            replace_file(&*self.disk, &self.folder, PROGRESS_FILE, &serde_json::to_vec(&next)?)
        });
        if written.is_ok() && state.version == version {
            state.stored = Stored { peers: std::mem::take(&mut state.stored.peers), ..next };
        }
        state.is_dirty |= written.is_err() || state.version != version;
        written
    }

    /// Stores the peers' new runs at once: without them, a crash would leave this broker no witness of their restarts.
    fn store_runs(&self, state: &mut MutexGuard<'_, State>) {
        if state.has_unstored_run {
            // `flush` repeats it, and reports a failure.
            drop(self.store(state, |_| {}));
        }
    }

    /// Stores that the folder is withheld. Once it has an incarnation, nothing else shows that it was empty.
    pub(crate) fn store_empty(&self) -> io::Result<()> {
        self.writing(|state| self.store(state, |_| {}))
    }

    /// What this broker says in a handshake about its own folder and all others. A removed broker may return.
    pub(crate) fn announced(&self) -> Histories {
        let mut all = self.state().stored.peers.clone();
        all.extend(self.own().map(|own| (self.node, own)));
        all
    }

    /// The durable history of this broker's folder, unless it is withheld.
    pub fn own(&self) -> Option<FolderHistory> {
        let state = self.state();
        (!state.stored.is_withheld).then(|| state.stored.own.clone())
    }

    /// Resolves when a replica may vote or acknowledge: a withheld history is first stored, and sent to the peers.
    pub(crate) async fn until_witnessed(&self) {
        loop {
            let witnessed = self.witnessed.notified();
            {
                let mut state = self.state();
                state.is_awaited |= state.stored.is_withheld;
                if !state.is_awaited {
                    return;
                }
            }
            self.changed.notify_one();
            witnessed.await;
        }
    }

    /// Ends the withholding if a replica waits for that. Then `announce` has to pass the history to the peers, and the
    /// replica continues when it has resolved.
    ///
    /// # Errors
    /// When the disk fails. The replica waits for the next call.
    pub async fn disclose<F: Future>(&self, announce: impl FnOnce() -> F) -> io::Result<()> {
        if !self.state().is_awaited {
            return Ok(());
        }
        self.writing(|state| self.store(state, |it| it.is_withheld = false))?;
        announce().await;
        self.state().is_awaited = false;
        self.witnessed.notify_waiters();
        Ok(())
    }

    /// Compares a peer's histories with this broker's, and adopts those that are newer.
    pub(crate) fn check(&self, peer: u32, theirs: &Histories) -> Result<(), Obstacle> {
        let compared = self.compare(peer, theirs);
        self.state().has_conflict |= matches!(compared, Err(Obstacle::Conflict(_)));
        compared
    }

    /// Whether another broker may have acknowledged data that this one's logs lack, although they look intact.
    pub fn has_conflict(&self) -> bool {
        self.state().has_conflict
    }

    fn compare(&self, peer: u32, theirs: &Histories) -> Result<(), Obstacle> {
        #[cfg(feature = "mutation")]
        if skep_engine::mutation::is("rolled-back folders are trusted") {
            return Ok(());
        }
        let mut state = self.state();
        if let Some(witnessed) = theirs.get(&self.node)
            && self.correction(&state, peer, witnessed)?.is_some()
        {
            drop(state);
            // A write that came first may have changed the outcome.
            self.writing(|state| match self.correction(state, peer, witnessed)? {
                None => Ok(()),
                Some(Correction::Supersede) => self.supersede(state, witnessed, false),
                Some(Correction::RollForward) => self.roll_forward(state, peer, witnessed),
            })?;
            state = self.state();
        }
        if state.needs_restart {
            return Err(Obstacle::Wait(
                "this broker was rolled back, and restarts its replicas".to_owned(),
            ));
        }
        let others = || theirs.iter().filter(|(node, _)| **node != self.node);
        for (&node, history) in others() {
            let relation = |known: &FolderHistory| match known.folder == history.folder {
                true => history.relation_to(known),
                false if history.run().is_some() && history.is_replaced_by(known) => {
                    Relation::Older
                }
                false => Relation::Current,
            };
            match state.stored.peers.get(&node).map(relation) {
                Some(Relation::Diverged) => return Err(conflict(node, peer, self.node)),
                Some(Relation::Older) if node == peer => {
                    return Err(Obstacle::Wait(format!(
                        "broker {peer} has announced an older data folder than before"
                    )));
                }
                _ => {}
            }
        }
        others().for_each(|(node, history)| state.learn(*node, history));
        Ok(())
    }

    /// Compares this broker's folder with what a peer has seen of it.
    fn correction(
        &self,
        state: &State,
        peer: u32,
        witnessed: &FolderHistory,
    ) -> Result<Option<Correction>, Obstacle> {
        let own = &state.stored.own;
        let relation = match own.folder == witnessed.folder {
            true => own.relation_to(witnessed),
            false if !own.is_replaced_by(witnessed) => Relation::Current,
            false if state.began_empty => return Ok(Some(Correction::Supersede)),
            false => Relation::Older,
        };
        match relation {
            Relation::Current => Ok(None),
            _ if state.has_rolled_forward => Ok(Some(Correction::Supersede)),
            Relation::Older if !state.has_linked => Ok(Some(Correction::RollForward)),
            Relation::Older | Relation::Diverged => Err(conflict(self.node, peer, self.node)),
        }
    }

    /// Replaces this folder's history by one that continues what a peer has seen.
    fn supersede(
        &self,
        state: &mut MutexGuard<'_, State>,
        witnessed: &FolderHistory,
        is_rolled_back: bool,
    ) -> Result<(), Obstacle> {
        let latest = std::cmp::max_by_key(witnessed, &state.stored.own, |it| it.last_tick());
        let own = latest.superseded(state.stored.own.folder, &*self.random);
        let stored = self.store(state, |it| {
            it.own = own;
            it.is_rolled_back |= is_rolled_back;
            it.is_withheld |= is_rolled_back;
        });
        self.changed.notify_one();
        stored.map_err(|error| {
            Obstacle::Wait(format!("cannot write {PROGRESS_FILE}: {error}; check the disk"))
        })
    }

    /// Records that this folder was rolled back.
    fn roll_forward(
        &self,
        state: &mut MutexGuard<'_, State>,
        peer: u32,
        witnessed: &FolderHistory,
    ) -> Result<(), Obstacle> {
        self.supersede(state, witnessed, true)?;
        tracing::error!(
            peer,
            "this data folder is older than a peer has seen it, as after a snapshot or a copy was put back. Its replicas \
             do not vote until they have caught up"
        );
        (state.needs_restart, state.has_rolled_forward) = (true, true);
        Ok(())
    }

    /// Notes a new link to a broker. The first one after an isolation begins a run, before a replica can vote: this may be
    /// a copy, also one of a running machine.
    fn linked(&self, was_isolated: bool) {
        self.writing(|state| {
            if was_isolated || !state.has_linked {
                let begun = self.store(state, |it| it.own.begin_run(&*self.random));
                state.needs_run = begun.is_err();
                begun.unwrap_or_else(
                    |error| tracing::warn!(%error, "cannot record this broker's progress"),
                );
            }
            self.store_runs(state);
            (state.has_linked, state.is_run_deferred) = (true, false);
        });
        self.changed.notify_one();
    }

    /// Like [`Self::linked`], for a peer that has announced these histories. One that withholds its own neither votes nor
    /// acknowledges, so this folder has not gone on, and a later witness may still find that it is an older copy too.
    pub(crate) fn linked_to(&self, peer: u32, theirs: &Histories, was_isolated: bool) {
        // Earlier releases announce no history at all.
        let is_withheld = !theirs.is_empty() && !theirs.contains_key(&peer);
        if is_withheld && self.own().is_some() && !self.state().has_linked {
            self.state().is_run_deferred = true;
            return self.writing(|state| self.store_runs(state));
        }
        self.linked(was_isolated);
    }

    /// Notes that no broker is connected, so that a peer which knows more proves a rollback and no conflict.
    pub(crate) fn isolated(&self) {
        let mut state = self.state();
        (state.has_linked, state.is_run_deferred) = (false, false);
    }

    /// Records the progress that a linked peer has announced.
    pub fn witness(&self, peer: u32, history: &FolderHistory) {
        let mut state = self.state();
        state.learn(peer, history);
        if state.is_run_deferred {
            // The peer has ended its withholding, and is about to vote.
            drop(state);
            self.linked(false);
        } else if state.has_unstored_run {
            drop(state);
            self.writing(|state| self.store_runs(state));
        }
    }

    /// Stores the peers' progress, and a tick of this folder's if it has advanced.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn flush(&self, has_advanced: bool) -> io::Result<()> {
        if !has_advanced && !self.state().is_dirty {
            return Ok(());
        }
        self.writing(|state| {
            let (ticks, needs_run) = (has_advanced && state.has_linked, state.needs_run);
            if ticks && needs_run {
                self.store(state, |it| it.own.begin_run(&*self.random))?;
                state.needs_run = false;
            } else if ticks {
                self.store(state, |it| it.own.tick())?;
            } else if state.is_dirty {
                self.store(state, |_| {})?;
            }
            Ok(())
        })
    }

    /// Whether the replicas have to catch up before they vote.
    pub fn is_rolled_back(&self) -> bool {
        self.state().stored.is_rolled_back
    }

    /// Whether [`Self::caught_up`] is expected: the folder was rolled back, or was empty and has had a link.
    pub fn is_catching_up(&self) -> bool {
        let state = self.state();
        state.stored.is_rolled_back || (state.began_empty && state.has_linked)
    }

    /// Whether links are refused until [`Self::restarted`].
    pub fn needs_restart(&self) -> bool {
        self.state().needs_restart
    }

    /// Notes that no replica from before the rollback was found runs any more.
    pub fn restarted(&self) {
        let mut state = self.state();
        (state.needs_restart, state.is_awaited) = (false, false);
    }

    /// Records that all replicas have caught up.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn caught_up(&self) -> io::Result<()> {
        self.writing(|state| {
            // The replicas that have caught up are from before a rollback was found.
            if state.needs_restart {
                return Ok(());
            }
            // From here on the machine may be frozen and replaced, or copied and put back, with this process in it.
            (state.has_rolled_forward, state.began_empty) = (false, false);
            let Stored { is_rolled_back, is_withheld, .. } = state.stored;
            if is_rolled_back || is_withheld {
                self.store(state, |it| (it.is_rolled_back, it.is_withheld) = (false, false))?;
                self.changed.notify_one();
            }
            if is_rolled_back {
                tracing::info!("all replicas of the rolled-back data folder have caught up");
            }
            Ok(())
        })
    }
}

impl State {
    /// Adopts a newer history.
    fn learn(&mut self, node: u32, history: &FolderHistory) {
        let is_newer = match self.stored.peers.get(&node) {
            None => true,
            Some(known) if known.folder != history.folder => known.is_replaced_by(history),
            Some(known) => known.relation_to(history) == Relation::Older,
        };
        if is_newer {
            let before = self.stored.peers.insert(node, history.clone());
            self.has_unstored_run |= before.as_ref().and_then(FolderHistory::run) != history.run();
            self.is_dirty = true;
        }
    }
}

fn conflict(rolled_back: u32, peer: u32, node: u32) -> Obstacle {
    Obstacle::Conflict(format!(
        "acknowledged data may be missing: broker {rolled_back} was started on an older copy of its data folder, and has \
         gone on from there. The brokers {node} and {peer} are on different sides of that, so they do not connect, and \
         nothing was changed. Choose a side and empty the other brokers; if that side has no quorum, see `skep recover --dry-run`"
    ))
}
