//! Records a restore point in every interval, on the leader of partition 1.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_broker_api::{BackupError, BackupId, BackupState};
use skep_engine::checkpoint_order::is_after;
use skep_protocol::FeatureLevel;

use crate::archive::{Archive, DocumentChain, FOLDER, PointName, broken, is_broken};
use crate::coordinator::catalog::Summary;
use crate::coordinator::cut::Cut;
use crate::coordinator::driver::DriverSettings;
use crate::coordinator::handle::Backups;
use crate::coordinator::increment::has_long_chain;
use crate::format::{Manifest, read_manifest};
use crate::ids::{is_future, is_marker};
use crate::limits;
use crate::owner::ClusterFacts;

/// The settings of the recorder.
pub struct Recorder {
    /// The settings that it shares with the driver.
    pub settings: Arc<DriverSettings>,
    /// The handle to the backup driver.
    pub backups: Backups,
    /// The time between two restore points.
    pub interval: Duration,
    /// Gets the time of each.
    pub lag: Arc<RestorePointLag>,
}

/// The age of the last restore point. It is computed when it is read, so it grows while the recorder waits for the store.
#[derive(Debug, Default)]
pub struct RestorePointLag(Mutex<Option<(u64, u64)>>);

impl RestorePointLag {
    /// Records the age at a time, both in monotonic microseconds.
    fn set(&self, at_us: u64, age_us: u64) {
        *self.0.lock() = Some((at_us, age_us));
    }

    /// The age at a monotonic time; zero unless this broker records the restore points.
    pub fn at(&self, now_us: u64) -> Duration {
        let age = |(at_us, age_us): (u64, u64)| now_us.saturating_sub(at_us).saturating_add(age_us);
        Duration::from_micros(self.0.lock().map_or(0, age))
    }
}

/// The recorder's state during one term as leader. Times are monotonic microseconds.
#[derive(Default)]
struct Progress {
    next_cut_us: u64,
    /// Cuts whose log or base is not in the store yet, each with its time.
    pending: VecDeque<(Cut, u64)>,
    /// The last checkpoint of a full backup, and when it was first seen.
    full: (u64, u64),
    /// The documents of the last restore point, and its base.
    documents: Option<(BackupId, DocumentChain)>,
    has_read_lag: bool,
    next_base_us: u64,
    base_requests: u32,
    /// The last problem that was logged.
    problem: Option<String>,
}

impl Progress {
    fn is_full(&self) -> bool {
        let pairs = self.pending.iter().zip(self.pending.iter().skip(1));
        let changed = pairs.filter(|(a, b)| !Arc::ptr_eq(&a.0.documents, &b.0.documents));
        self.pending.len() >= limits::ARCHIVE_PENDING_POINTS_MAX
            || changed.map(|(_, it)| it.0.documents.count()).sum::<usize>()
                > limits::ARCHIVE_PENDING_DOCUMENTS_MAX
    }
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

impl Recorder {
    /// Runs until it is dropped.
    pub async fn run(self) {
        let mut leading = None;
        loop {
            let is_waiting = leading.as_ref().is_some_and(|it: &Progress| !it.pending.is_empty());
            let pause_ms =
                if is_waiting { self.settings.poll_ms() } else { limits::BACKUP_POLL_MS };
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
            let cluster = self.settings.cluster.facts();
            let Some(cluster) = cluster.filter(|_| (self.settings.local)().leads_first_partition)
            else {
                leading = None;
                *self.lag.0.lock() = None;
                continue;
            };
            let now_us = self.now_us();
            if leading.is_none() {
                self.lag.set(now_us, 0);
            }
            let progress = leading.get_or_insert_with(|| Progress {
                // Give the scheduler time to take the first backup.
                next_base_us: now_us + micros(limits::ARCHIVE_FIRST_BASE_WAIT),
                ..Progress::default()
            });
            if let Err(problem) = self.step(&cluster, progress).await {
                let problem = problem.to_string();
                if progress.problem.as_ref() != Some(&problem) {
                    tracing::warn!(%problem, "cannot record a restore point; retrying");
                }
                progress.problem = Some(problem);
            }
        }
    }

    fn now_us(&self) -> u64 {
        self.settings.clock.monotonic_us()
    }

    async fn step(&self, cluster: &ClusterFacts, progress: &mut Progress) -> io::Result<()> {
        if cluster.level < FeatureLevel::V3 {
            let feature = skep_protocol::Feature::v3("continuous backup");
            return Err(io::Error::other(
                feature.unavailable_at(cluster.level).unwrap_or_default(),
            ));
        }
        let cut = self.cut_if_due(cluster, progress).await;
        let archive = Archive::of(&*self.settings.store, &cluster.owner)?;
        if !progress.has_read_lag {
            // The lag must not restart at zero with every leader.
            let now_ms = self.settings.clock.now_ms();
            if let Some(last) = archive.points()?.iter().rfind(|it| !is_future(it.at_ms, now_ms)) {
                let age_ms = u64::try_from(now_ms - last.at_ms).unwrap_or(0);
                self.lag.set(self.now_us(), age_ms.saturating_mul(1_000));
            }
            progress.has_read_lag = true;
        }
        progress.pending.retain(|(cut, _)| cut.lineage == cluster.owner.lineage);
        if matches!(cut, Ok(true)) {
            self.archive_documents(&archive, progress)?;
        }
        while let Some((cut, at_us)) = progress.pending.front().cloned() {
            if !self.record(&archive, &cut, at_us, progress).await? {
                break;
            }
            progress.pending.pop_front();
        }
        cut.map(drop).map_err(io::Error::other)
    }

    /// Archives the documents of a new cut before it waits for its log, unless an earlier cut has yet to do so.
    fn archive_documents(&self, archive: &Archive<'_>, progress: &mut Progress) -> io::Result<()> {
        let mut waiting = progress.pending.iter_mut().filter(|it| it.0.document_changes.is_none());
        let (Some(documents), Some((cut, _)), None) =
            (&self.settings.documents, waiting.next(), waiting.next())
        else {
            return Ok(());
        };
        let Some((base, chain)) = progress.documents.take() else { return Ok(()) };
        let chain = chain.extend(archive, (documents, &cut.documents), &self.stem(base, cut))?;
        if chain.missed > 0 {
            // They were deleted before this time.
            cut.at_ms = self.settings.clock.now_ms();
        }
        cut.document_changes = Some((base, chain.head.clone()));
        progress.documents = Some((base, chain));
        Ok(())
    }

    fn stem(&self, base: BackupId, cut: &Cut) -> String {
        format!("{base}-{}-{}", cut.checkpoint, self.settings.incarnation)
    }

    /// Returns whether it has made a cut.
    async fn cut_if_due(
        &self,
        cluster: &ClusterFacts,
        progress: &mut Progress,
    ) -> Result<bool, BackupError> {
        let (now_us, last) = (self.now_us(), (self.settings.local)().checkpoint);
        if now_us < progress.next_cut_us {
            return Ok(false);
        }
        if !is_marker(last) && last != 0 {
            if progress.full.0 != last {
                progress.full = (last, now_us);
            }
            // Delay the marker while a full backup runs: after a marker, a new leader could no longer take over its
            // partition's part.
            if now_us - progress.full.1 < limits::ARCHIVE_TAKEOVER_US {
                let has_ended =
                    |it: &Summary| it.checkpoint == last && it.state != BackupState::InProgress;
                let own = self.backups.summaries().await?;
                if !own.iter().any(has_ended)
                    && own.iter().any(|it| it.state == BackupState::InProgress)
                {
                    progress.next_cut_us = now_us + 1_000 * self.settings.poll_ms();
                    return Ok(false);
                }
            }
        }
        progress.next_cut_us = now_us + micros(self.interval.min(limits::ARCHIVE_RETRY_PAUSE));
        let mut cut = self.settings.cut(cluster, last).await?;
        if let Some((before, _)) =
            progress.pending.back().filter(|it| it.0.documents == cut.documents)
        {
            cut.documents = before.documents.clone();
        }
        progress.next_cut_us = now_us.saturating_add(micros(self.interval));
        if progress.is_full() {
            // Drop every second cut, so that a long outage is still covered, with fewer points.
            let mut is_kept = false;
            progress.pending.retain(|_| {
                is_kept = !is_kept;
                is_kept
            });
        }
        progress.pending.push_back((cut, now_us));
        Ok(true)
    }

    /// Writes the restore point of a cut, and requests a full backup if one is needed. Returns false if the cut has to
    /// wait for its log or its base.
    async fn record(
        &self,
        archive: &Archive<'_>,
        cut: &Cut,
        at_us: u64,
        progress: &mut Progress,
    ) -> io::Result<bool> {
        if let Some(partition) = archive.lagging_partition(cut)? {
            if self.now_us().saturating_sub(at_us) < micros(limits::ARCHIVE_LAG_WARNING) {
                return Ok(false);
            }
            return Err(io::Error::other(format!(
                "the log of partition {partition} does not arrive in the store; check that its leader has the same backup \
 settings, and can write to the same store"
            )));
        }
        self.settings.check_stores().map_err(io::Error::other)?;
        let own = self.backups.summaries().await.map_err(io::Error::other)?;
        let bases = || own.iter().filter(|it| it.is_base);
        let is_earlier = |it: &&Summary| is_after(cut.checkpoint, it.checkpoint);
        let written = match bases().filter(is_earlier).rfind(|it| it.is_completed()) {
            Some(base) => self.write(archive, base.id, cut, progress),
            None => Err(broken("there is no full backup yet".to_owned())),
        };
        let reason = match written {
            Ok(None) => {
                tracing::warn!(at = %skep_env::rfc3339(cut.at_ms), "cannot record a restore point: one of its documents was deleted before it was archived");
                return Ok(true);
            }
            Ok(Some(point)) => {
                self.lag.set(at_us, 0);
                progress.problem = None;
                if !has_long_chain(&point) {
                    progress.base_requests = 0;
                    return Ok(true);
                }
                "the log since the last full backup is long".to_owned()
            }
            Err(error) if !is_broken(&error) => return Err(error),
            Err(_) if bases().filter(is_earlier).any(|it| it.state == BackupState::InProgress) => {
                return Ok(false);
            }
            Err(error) => error.to_string(),
        };
        // A forced reconfiguration may have lost the checkpoint of a base.
        let last = (self.settings.local)().checkpoint;
        let is_helped = own.iter().any(|it| it.state == BackupState::InProgress)
            || bases()
                .any(|it| it.is_completed() && !is_earlier(&it) && !is_after(it.checkpoint, last));
        if !is_helped && self.now_us() >= progress.next_base_us {
            tracing::warn!(%reason, "restore points need a new full backup");
            let backoff_ms = limits::BACKUP_RETRY_MS << progress.base_requests.min(16);
            let backoff_ms = backoff_ms.min(limits::BACKUP_RETRY_MS_MAX).unsigned_abs();
            match self.backups.take_full().await {
                Ok(_) => {
                    progress.next_base_us = self.now_us() + 1_000 * backoff_ms;
                    progress.base_requests += 1;
                }
                Err(error) => tracing::warn!(%error, "cannot start the full backup; retrying"),
            }
        }
        Ok(true)
    }

    /// Returns `None` if the point would lack a document.
    fn write(
        &self,
        archive: &Archive<'_>,
        base: BackupId,
        cut: &Cut,
        progress: &mut Progress,
    ) -> io::Result<Option<Manifest>> {
        let store = &*self.settings.store;
        let manifest = read_manifest(store, base).map_err(|error| match error {
            BackupError::Store { .. } => io::Error::other(error),
            other => broken(other.to_string()),
        })?;
        self.settings.check_base(&manifest)?;
        let mut point = archive.extend(&manifest, cut)?;
        if let Some((_, head)) = cut.document_changes.as_ref().filter(|it| it.0 == base) {
            point.document_changes.clone_from(head);
        } else if let Some(documents) = &self.settings.documents {
            let chain = match progress.documents.take().filter(|it| it.0 == base) {
                Some((_, chain)) => chain,
                None => {
                    let points = archive.points()?.into_iter().filter(|it| it.base == base);
                    let last = points.max_by_key(|it| it.checkpoint);
                    let last = last.map(|it| archive.read_point(&it)).transpose()?;
                    DocumentChain::load(store, last.as_ref().unwrap_or(&manifest)).map_err(
                        |error| match error.kind() {
                            io::ErrorKind::NotFound => {
                                broken("the base lacks its documents".to_owned())
                            }
                            _ => error,
                        },
                    )?
                }
            };
            let chain =
                chain.extend(archive, (documents, &cut.documents), &self.stem(base, cut))?;
            point.document_changes.clone_from(&chain.head);
            if progress.documents.insert((base, chain)).1.missed > 0 {
                return Ok(None);
            }
        } else {
            point.documents = None;
        }
        point.assert_invariants().map_err(|violation| broken(violation.to_string()))?;
        let name = PointName {
            at_ms: cut.at_ms,
            base,
            checkpoint: cut.checkpoint,
            started_ms: cut.lineage.started_ms,
        };
        archive.put(FOLDER, &name.name(), &point.clone().encode()?)?;
        Ok(Some(point))
    }
}
