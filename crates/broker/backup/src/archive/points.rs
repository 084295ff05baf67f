//! Restore points: their names, the ranges that they cover, and the choice of one for a time.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::RangeInclusive;

use skep_broker_api::{
    BackupError, BackupId, BackupState, BackupStatus, BackupStore, Lineage, Refusal, RestoreRange,
};
use skep_env::rfc3339;

use crate::archive::segment::reachable_checkpoints;
use crate::archive::{Archive, is_broken};
use crate::format::{Manifest, missing_file, read_manifest};
use crate::owner::{ClusterFacts, Owner};
use crate::status::Requester;

pub(crate) const FOLDER: &str = "points";

/// The name of a restore point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PointName {
    pub(crate) at_ms: i64,
    pub(crate) base: BackupId,
    pub(crate) checkpoint: u64,
    /// The start of the incarnation that recorded it.
    pub(crate) started_ms: i64,
}

impl PointName {
    pub(crate) fn name(&self) -> String {
        let Self { at_ms, base, checkpoint, started_ms } = *self;
        format!("{:015}-{base}-{checkpoint}-{}.json", at_ms.max(0), started_ms.max(0))
    }

    pub(super) fn parse(name: &str) -> Option<Self> {
        let mut fields = name.strip_suffix(".json")?.split('-');
        Some(Self {
            at_ms: fields.next()?.parse().ok()?,
            base: fields.next()?.parse().ok()?,
            checkpoint: fields.next()?.parse().ok()?,
            started_ms: fields.next()?.parse().ok()?,
        })
    }
}

impl Archive<'_> {
    /// The restore points, by time.
    pub(crate) fn points(&self) -> io::Result<Vec<PointName>> {
        Ok(self.list(FOLDER, "")?.iter().filter_map(|name| PointName::parse(name)).collect())
    }

    pub(crate) fn read_point(&self, point: &PointName) -> io::Result<Manifest> {
        Manifest::decode(point.base, &self.get(FOLDER, &point.name())?)
            .map_err(|error| crate::archive::broken(error.to_string()))
    }
}

/// A backup or restore point that a point-in-time restore can choose.
#[derive(Clone, Debug)]
struct Candidate {
    /// It contains everything that was acknowledged before this time.
    from_ms: i64,
    /// It contains nothing after this time.
    until_ms: i64,
    /// The start of its incarnation.
    started_ms: i64,
    backup: BackupId,
    point: Option<PointName>,
}

impl Candidate {
    fn of_backup(status: &BackupStatus) -> Option<Self> {
        let (from_ms, until_ms) = (status.created_at_ms?, status.completed_at_ms?);
        let started_ms = status.lineage.unwrap_or_default().started_ms;
        Some(Self { from_ms, until_ms, started_ms, backup: status.backup_id, point: None })
    }

    fn of_point(point: PointName) -> Self {
        let PointName { at_ms, base, started_ms, .. } = point;
        Self { from_ms: at_ms, until_ms: at_ms, started_ms, backup: base, point: Some(point) }
    }
}

/// Splits the candidates of a lineage into branches, each sorted by `until_ms`. An incarnation continues the branch of
/// its predecessor, unless the predecessor has candidates from after its start.
fn branches(mut all: Vec<Candidate>) -> Vec<Vec<Candidate>> {
    all.sort_by_key(|it| (it.started_ms, it.until_ms));
    let continues = |last: &Candidate, next: &Candidate| {
        last.started_ms == next.started_ms || last.from_ms <= next.started_ms.min(next.until_ms)
    };
    all.chunk_by(continues).map(<[Candidate]>::to_vec).collect()
}

/// Which restore points are considered.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Points {
    Recorded,
    /// Those whose log segments are all in the store.
    Complete,
}

/// The restore points that build on these backups.
fn points_of(
    archive: &Archive<'_>,
    bases: &[&BackupStatus],
    which: Points,
) -> io::Result<Vec<PointName>> {
    let mut points = archive.points()?;
    points.retain(|point| bases.iter().any(|it| it.backup_id == point.base));
    if which == Points::Recorded {
        return Ok(points);
    }
    let parts = bases.iter().flat_map(|it| it.partitions.iter().map(|part| part.partition_id));
    for partition in BTreeSet::from_iter(parts) {
        let segments = archive.whole_segments(partition)?;
        for base in bases {
            let mut parts = base.partitions.iter().filter_map(|it| it.part.as_ref());
            let Some(part) = parts.find(|it| it.partition_id == partition) else { continue };
            let start = (part.checkpoint_id, part.checkpoint_position);
            let reached = reachable_checkpoints(&segments, start);
            points.retain(|it| it.base != base.backup_id || reached.contains(&it.checkpoint));
        }
    }
    Ok(points)
}

/// The candidates of each range, by `until_ms`.
fn candidates(
    store: &dyn BackupStore,
    statuses: &[BackupStatus],
    which: Points,
) -> io::Result<Vec<(RestoreRange, Vec<Candidate>)>> {
    let mut lineages = BTreeMap::<_, Vec<&BackupStatus>>::new();
    for status in statuses.iter().filter(|it| it.state == BackupState::Completed) {
        let lineage = status.lineage.unwrap_or_default();
        lineages.entry((lineage.id, &status.cluster_id)).or_default().push(status);
    }
    let mut found = Vec::new();
    for backups in lineages.into_values() {
        let Some(owner) = backups.first().and_then(|it| Owner::of(it)) else { continue };
        let mut all: Vec<_> = backups.iter().filter_map(|it| Candidate::of_backup(it)).collect();
        let bases: Vec<_> = backups.iter().copied().filter(|it| it.is_base).collect();
        if !bases.is_empty() && store.archive().is_some() {
            let points = points_of(&Archive::of(store, &owner)?, &bases, which)?;
            all.extend(points.into_iter().map(Candidate::of_point));
        }
        for branch in branches(all) {
            let Some((first, last)) = branch.first().zip(branch.last()) else { continue };
            let pairs = branch.iter().zip(branch.iter().skip(1));
            let gaps = pairs.map(|(a, b)| b.until_ms.saturating_sub(a.until_ms));
            let range = RestoreRange {
                cluster_id: owner.cluster_id.clone(),
                lineage: Lineage { started_ms: last.started_ms, ..owner.lineage },
                is_own: backups.first().and_then(|it| it.is_own),
                from_ms: first.until_ms,
                to_ms: last.until_ms,
                restore_points: branch.len() as u64,
                longest_gap_ms: gaps.max().unwrap_or(0),
            };
            found.push((range, branch));
        }
    }
    found.sort_by_key(|(range, _)| range.from_ms);
    Ok(found)
}

/// The completed backups whose files, and those of their base, are all in the store.
fn whole_backups(
    store: &dyn BackupStore,
    statuses: &[BackupStatus],
) -> io::Result<Vec<BackupStatus>> {
    let (listing, mut whole) = (store.listing(None)?, Vec::new());
    for status in statuses.iter().filter(|it| it.state == BackupState::Completed) {
        let parts = status.partitions.iter().filter_map(|it| it.part.as_ref());
        let has_documents = status.base_backup_id.is_none() && status.document_bytes.is_some();
        let id = status.base_backup_id.unwrap_or(status.backup_id);
        if missing_file(&*listing, id, parts, has_documents)?.is_none() {
            whole.push(status.clone());
        }
    }
    Ok(whole)
}

/// The restorable time ranges of the lineages that have a completed backup among these.
pub(crate) fn ranges(
    store: &dyn BackupStore,
    statuses: &[BackupStatus],
) -> Result<Vec<RestoreRange>, BackupError> {
    let found =
        whole_backups(store, statuses).and_then(|it| candidates(store, &it, Points::Complete));
    Ok(found.map_err(|it| BackupError::store(&it))?.into_iter().map(|(range, _)| range).collect())
}

/// The time of a cluster's latest restore point in a period, and the start of the incarnation whose range has it. The
/// cluster's present lineage takes precedence over the others with its id.
pub(crate) fn latest_point(
    store: &dyn BackupStore,
    cluster: &ClusterFacts,
    period: &RangeInclusive<i64>,
) -> Result<(i64, u64), Refusal> {
    let statuses = crate::status::list(store, &Requester::offline(0))?;
    let all = candidates(store, &statuses, Points::Recorded);
    latest_of(
        &all.map_err(|error| BackupError::store(&error))?,
        (&cluster.owner, !cluster.follows_loss),
        period,
    )
}

fn latest_of(
    all: &[(RestoreRange, Vec<Candidate>)],
    (owner, began_empty): (&Owner, bool),
    period: &RangeInclusive<i64>,
) -> Result<(i64, u64), Refusal> {
    let own = all.iter().filter(|(range, _)| range.cluster_id == owner.cluster_id);
    let found: Vec<(&RestoreRange, i64)> = own
        .filter_map(|(range, candidates)| {
            let times = candidates.iter().map(|it| it.until_ms);
            Some((range, times.filter(|it| period.contains(it)).max()?))
        })
        .collect();
    let rank = |it: &RestoreRange| (it.lineage.id == owner.lineage.id, it.lineage == owner.lineage);
    let Some(&(range, at_ms)) = found.iter().max_by_key(|(range, at_ms)| (rank(range), *at_ms))
    else {
        let covered: Vec<_> = all.iter().map(|(range, _)| range.to_string()).collect();
        let covered =
            if covered.is_empty() { "nothing".to_owned() } else { covered.join(", and ") };
        return Err(Refusal::not_found(format!(
            "cluster '{}' has no restore point in this period; the store covers {covered}",
            owner.cluster_id
        )));
    };
    let is_concurrent = |other: &RestoreRange| {
        rank(other) == rank(range) && other.from_ms <= range.to_ms && range.from_ms <= other.to_ms
    };
    // An empty replacement has taken its own backups. And the lineages of its predecessors may include a rehearsal.
    let is_own = range.lineage.id == owner.lineage.id;
    let is_rival = |other: &RestoreRange| {
        began_empty
            && other.lineage.id != range.lineage.id
            && (!is_own || other.from_ms < owner.lineage.started_ms)
    };
    if found.iter().any(|(other, _)| is_rival(other)) {
        let all: Vec<_> = found.iter().map(|(other, _)| other.to_string()).collect();
        return Err(Refusal::invalid(format!(
            "this cluster began empty, and several lineages have its id: {}; name a backup, or set from and to so that \
 they cover only one of them",
            all.join(", and ")
        )));
    }
    let concurrent = found.iter().filter(|(other, _)| is_concurrent(other));
    let concurrent: Vec<_> = concurrent.map(|(other, _)| other.to_string()).collect();
    if concurrent.len() > 1 {
        return Err(Refusal::invalid(format!(
            "several lineages cover this period: {}; name a backup, or restore offline with `skep restore --lineage`",
            concurrent.join(", and ")
        )));
    }
    Ok((at_ms, range.lineage.started_ms.cast_unsigned()))
}

/// Selects a restore point.
#[derive(Clone, Debug, Default)]
pub struct PointQuery {
    /// The time to restore to, in epoch milliseconds.
    pub at_ms: i64,
    /// Considers only this cluster.
    pub cluster_id: Option<String>,
    /// Considers only the lineage with this id, or the range whose incarnation began at this epoch millisecond.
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
    let statuses = crate::status::list(store, &Requester::offline(0))?;
    // If a point's log is missing, its restore fails rather than silently falling back to an earlier point.
    let all = candidates(store, &statuses, Points::Recorded);
    let all = all.map_err(|error| BackupError::store(&error))?;
    let start_of = |range: &RestoreRange| range.lineage.started_ms.cast_unsigned();
    let names_start = all.iter().any(|(range, _)| query.lineage == Some(start_of(range)));
    let name_of =
        |range: &RestoreRange| if names_start { start_of(range) } else { range.lineage.id };
    let is_match = |range: &RestoreRange| {
        (range.from_ms..=range.to_ms).contains(&query.at_ms)
            && query.cluster_id.as_ref().is_none_or(|it| *it == range.cluster_id)
            && query.lineage.is_none_or(|it| it == name_of(range))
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
            let choice = |(range, _): &&(RestoreRange, _)| {
                let alike = matches.iter().filter(|it| it.0.lineage.id == range.lineage.id);
                match alike.count() {
                    1 => format!("--lineage {} for {range}", range.lineage.id),
                    _ => format!(
                        "--lineage {} for {range}, by its incarnation of {}",
                        start_of(range),
                        rfc3339(range.lineage.started_ms)
                    ),
                }
            };
            let choices = matches.iter().map(choice).collect::<Vec<_>>().join(", or ");
            BackupError::target(format!("several lineages cover {at}; choose {choices}"))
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

#[cfg(test)]
mod tests {
    use super::*;

    /// The times in each branch, from pairs of an incarnation's start and a time.
    fn branches_of(points: &[(i64, i64)]) -> Vec<Vec<i64>> {
        let point = |&(started_ms, at_ms): &(i64, i64)| {
            let name = PointName { at_ms, base: 1, checkpoint: 3, started_ms };
            assert_eq!(PointName::parse(&name.name()), Some(name));
            Candidate::of_point(name)
        };
        let branches = branches(points.iter().map(point).collect());
        branches.iter().map(|it| it.iter().map(|it| it.until_ms).collect()).collect()
    }

    /// The range of a lineage that began at the time of its id.
    fn range(id: u64, times: &[i64]) -> (RestoreRange, Vec<Candidate>) {
        let lineage = Lineage { id, started_ms: id.cast_signed() };
        let point = |&at_ms: &i64| {
            let started_ms = lineage.started_ms;
            Candidate::of_point(PointName { at_ms, base: 1, checkpoint: 3, started_ms })
        };
        let range = RestoreRange {
            cluster_id: "c".to_owned(),
            lineage,
            is_own: None,
            from_ms: times[0],
            to_ms: times[times.len() - 1],
            restore_points: times.len() as u64,
            longest_gap_ms: 0,
        };
        (range, times.iter().map(point).collect())
    }

    #[test]
    fn a_period_selects_the_latest_point_and_never_guesses_between_clusters() {
        use skep_broker_api::RefusalKind::{Invalid, NotFound};
        // The first was restored into the second, while a copy ran beside it.
        let all = [range(1, &[10, 20]), range(25, &[30, 40]), range(26, &[35, 50])];
        for (own, period, expected) in [
            (25_u64, 0..=99, Ok((40, 25))),
            (25, 0..=39, Ok((30, 25))),
            (25, 0..=29, Ok((20, 1))),
            (25, 21..=29, Err(NotFound)),
            (60, 0..=99, Err(Invalid)),
            (60, 45..=99, Ok((50, 26))),
        ] {
            let lineage = Lineage { id: own, started_ms: own.cast_signed() };
            let found = latest_of(
                &all,
                (&Owner { cluster_id: "c".to_owned(), lineage }, own == 60),
                &period,
            );
            assert_eq!(found.map_err(|it| it.kind), expected, "{own} {period:?}");
        }
    }

    #[test]
    fn an_empty_replacement_does_not_restore_itself_unasked() {
        let all = [range(1, &[10, 20]), range(25, &[30, 40])];
        let latest = |own: i64, period| {
            let lineage = Lineage { id: own.cast_unsigned(), started_ms: own };
            latest_of(&all, (&Owner { cluster_id: "c".to_owned(), lineage }, true), &period).ok()
        };
        assert_eq!(
            [latest(25, 0..=99), latest(25, 0..=25), latest(25, 25..=99)],
            [None, Some((20, 1)), Some((40, 25))]
        );
        assert_eq!(latest(1, 0..=99), Some((20, 1)), "a later lineage is a rehearsal");
        assert_eq!(latest(60, 0..=99), None, "either may be the rehearsal");
    }

    #[test]
    fn removed_brokers_that_continue_have_a_range_of_their_own() {
        assert_eq!(branches_of(&[(1, 10), (1, 20), (25, 30)]), [[10, 20, 30]]);
        assert_eq!(branches_of(&[(1, 10), (25, 30), (1, 40), (25, 50)]), [[10, 40], [30, 50]]);
        assert_eq!(branches_of(&[(1, 40), (25, 50)]), [[40], [50]]);
    }
}
