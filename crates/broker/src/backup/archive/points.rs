//! Restore points: their names, the ranges that they cover, and the choice of one for a time.

use std::collections::BTreeMap;
use std::io;

use serde::{Deserialize, Serialize};
use skep_env::rfc3339;

use crate::backup::archive::{Archive, is_broken};
use crate::backup::owner::Owner;
use crate::backup::{
    BackupError, BackupId, BackupState, BackupStatus, BackupStore, Manifest, Offline, read_manifest,
};
use crate::incarnation::Lineage;

pub(super) const FOLDER: &str = "points";

/// The name of a restore point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PointName {
    pub(super) at_ms: i64,
    pub(super) base: BackupId,
    pub(super) checkpoint: u64,
}

impl PointName {
    pub(super) fn name(&self) -> String {
        format!("{:015}-{}-{}.json", self.at_ms.max(0), self.base, self.checkpoint)
    }

    pub(super) fn parse(name: &str) -> Option<Self> {
        let mut fields = name.strip_suffix(".json")?.split('-');
        Some(Self {
            at_ms: fields.next()?.parse().ok()?,
            base: fields.next()?.parse().ok()?,
            checkpoint: fields.next()?.parse().ok()?,
        })
    }
}

impl Archive<'_> {
    /// The restore points, by time.
    pub(super) fn points(&self) -> io::Result<Vec<PointName>> {
        Ok(self.list(FOLDER, "")?.iter().filter_map(|name| PointName::parse(name)).collect())
    }

    pub(super) fn read_point(&self, point: &PointName) -> io::Result<Manifest> {
        Manifest::decode(point.base, &self.get(FOLDER, &point.name())?)
            .map_err(|error| super::broken(error.to_string()))
    }
}

/// The times to which one lineage of a cluster can be restored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RestoreRange {
    /// The cluster.
    pub cluster_id: String,
    /// Its lineage.
    pub lineage: Lineage,
    /// Whether it is the responding cluster; `None` without a node.
    pub is_own: Option<bool>,
    /// The first restore point, in epoch milliseconds.
    pub from_ms: i64,
    /// The last one.
    pub to_ms: i64,
    /// The number of restore points. Each completed backup is one too.
    pub restore_points: u64,
    /// The longest time between two of them, in milliseconds.
    pub longest_gap_ms: i64,
}

impl std::fmt::Display for RestoreRange {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (from, to) = (rfc3339(self.from_ms), rfc3339(self.to_ms));
        write!(f, "{from} to {to} (cluster '{}', lineage {})", self.cluster_id, self.lineage.id)
    }
}

/// A state that can be restored.
struct Candidate {
    /// It has what was acknowledged before this time.
    from_ms: i64,
    /// It has nothing after this time.
    until_ms: i64,
    backup: BackupId,
    point: Option<PointName>,
}

/// The candidates of each lineage, by `until_ms`.
fn candidates(
    store: &dyn BackupStore,
    statuses: &[BackupStatus],
) -> io::Result<Vec<(RestoreRange, Vec<Candidate>)>> {
    let mut lineages = BTreeMap::<_, Vec<&BackupStatus>>::new();
    for status in statuses.iter().filter(|it| it.state == BackupState::Completed) {
        let lineage = status.lineage.unwrap_or_default();
        lineages.entry((lineage.id, &status.cluster_id)).or_default().push(status);
    }
    let mut found = Vec::new();
    for backups in lineages.into_values() {
        let Some(Owner { cluster_id, lineage }) = backups.first().and_then(|it| it.owner()) else {
            continue;
        };
        let of_backup = |it: &&BackupStatus| {
            let (from_ms, until_ms) = (it.created_at_ms?, it.completed_at_ms?);
            Some(Candidate { from_ms, until_ms, backup: it.backup_id, point: None })
        };
        let mut all: Vec<_> = backups.iter().filter_map(of_backup).collect();
        let bases: Vec<_> = backups.iter().filter(|it| it.is_base).map(|it| it.backup_id).collect();
        if !bases.is_empty() && store.archive().is_some() {
            let points =
                Archive::of(store, &Owner { cluster_id: cluster_id.clone(), lineage })?.points()?;
            all.extend(points.into_iter().filter(|it| bases.contains(&it.base)).map(|it| {
                Candidate {
                    from_ms: it.at_ms,
                    until_ms: it.at_ms,
                    backup: it.base,
                    point: Some(it),
                }
            }));
        }
        all.sort_by_key(|it| it.until_ms);
        let Some((first, last)) = all.first().zip(all.last()) else { continue };
        let gaps =
            all.iter().zip(all.iter().skip(1)).map(|(a, b)| b.until_ms.saturating_sub(a.until_ms));
        let range = RestoreRange {
            cluster_id,
            lineage,
            is_own: backups.first().and_then(|it| it.is_own),
            from_ms: first.until_ms,
            to_ms: last.until_ms,
            restore_points: all.len() as u64,
            longest_gap_ms: gaps.max().unwrap_or(0),
        };
        found.push((range, all));
    }
    found.sort_by_key(|(range, _)| range.from_ms);
    Ok(found)
}

/// The range of each lineage that has a completed backup among these.
pub(crate) fn ranges(
    store: &dyn BackupStore,
    statuses: &[BackupStatus],
) -> Result<Vec<RestoreRange>, BackupError> {
    let found = candidates(store, statuses).map_err(|error| BackupError::store(&error))?;
    Ok(found.into_iter().map(|(range, _)| range).collect())
}

/// Selects a restore point.
#[derive(Clone, Debug, Default)]
pub struct PointQuery {
    /// The time to restore to, in epoch milliseconds.
    pub at_ms: i64,
    /// Considers only this cluster.
    pub cluster_id: Option<String>,
    /// Considers only this lineage.
    pub lineage: Option<u64>,
}

/// The manifest of the latest restore point at or before a time.
///
/// A time after the last point is rejected. Otherwise a cluster that still runs could add a point between the restores of
/// two brokers.
///
/// # Errors
/// When no lineage covers the time, or several do; or the store cannot be read.
pub fn find_restore_point(
    store: &dyn BackupStore,
    query: &PointQuery,
) -> Result<Manifest, BackupError> {
    let statuses = Offline { store, now_ms: 0 }.list()?;
    let all = candidates(store, &statuses).map_err(|error| BackupError::store(&error))?;
    let is_match = |range: &RestoreRange| {
        (range.from_ms..=range.to_ms).contains(&query.at_ms)
            && query.cluster_id.as_ref().is_none_or(|it| *it == range.cluster_id)
            && query.lineage.is_none_or(|it| it == range.lineage.id)
    };
    let matches: Vec<_> = all.iter().filter(|(range, _)| is_match(range)).collect();
    let text = |ranges: Vec<&RestoreRange>| {
        ranges.iter().map(ToString::to_string).collect::<Vec<_>>().join(", and ")
    };
    let (at, everything) = (rfc3339(query.at_ms), text(all.iter().map(|it| &it.0).collect()));
    let outside = || {
        BackupError::target(match (all.is_empty(), &query.cluster_id, query.lineage) {
            (true, ..) => "the store has no completed backup; check its folder or URL".to_owned(),
            (_, None, None) => format!("{at} is outside the covered range: {everything}"),
            _ => format!(
                "{at} is outside the covered range of the requested cluster and lineage; the store covers {everything}"
            ),
        })
    };
    let [(range, candidates)] = matches[..] else {
        return Err(if matches.is_empty() {
            outside()
        } else {
            let ranges = text(matches.iter().map(|it| &it.0).collect());
            BackupError::target(format!(
                "several lineages cover {at}: {ranges}; choose one with --lineage"
            ))
        });
    };
    let eligible = candidates.iter().filter(|it| it.until_ms <= query.at_ms);
    let chosen = eligible.max_by_key(|it| it.from_ms).ok_or_else(outside)?;
    let Some(point) = &chosen.point else { return read_manifest(store, chosen.backup) };
    let owner = Owner { cluster_id: range.cluster_id.clone(), lineage: range.lineage };
    Archive::of(store, &owner).and_then(|it| it.read_point(point)).map_err(|error| {
        if !is_broken(&error) {
            return BackupError::store(&error);
        }
        let at = rfc3339(point.at_ms);
        BackupError::target(format!(
            "the restore point of {at} is unusable: {error}; choose an earlier time"
        ))
    })
}
