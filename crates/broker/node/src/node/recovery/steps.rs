//! The transitions of recovery mode and of a restore, as changes of the cluster configuration. Pure.

use std::collections::BTreeMap;

use skep_broker_api::{
    BrokerReport, ChangeStatus, ClusterConfig, ExportingState, FinishedChange, Mode,
    RESTORED_CONFIG_VERSION, Recovery, RecoveryChange, RecoveryReport, Refusal, Restore,
    RestorePhase, RestoreSource,
};

/// The report of each broker; `None` for one that has not responded.
type Reports = BTreeMap<u32, Option<BrokerReport>>;

fn report_of(reports: &Reports, node: u32) -> Option<&RecoveryReport> {
    reports.get(&node)?.as_ref()?.recovery.as_ref()
}

fn next_change(config: &ClusterConfig, started_ms: i64) -> RecoveryChange {
    RecoveryChange { id: config.next_change_id(), started_ms }
}

/// The next configuration, in which a change has ended.
fn ended(
    config: &ClusterConfig,
    change: RecoveryChange,
    status: ChangeStatus,
    completed_ms: i64,
) -> ClusterConfig {
    let RecoveryChange { id, started_ms } = change;
    let last = Some(FinishedChange { id, status, started_ms, completed_ms });
    ClusterConfig { last, ..config.next() }
}

fn in_phase(mut config: ClusterConfig, phase: RestorePhase) -> ClusterConfig {
    if let Some(restore) = &mut config.recovery.restore {
        restore.phase = phase;
    }
    config
}

fn restore_in_progress(restore: &Restore) -> Refusal {
    let id = restore.change.id;
    Refusal::conflict(format!(
        "restore {id} is in progress; wait for it, or cancel it with DELETE /actuator/cluster/changes/{id} on the \
         management port"
    ))
}

pub(super) fn no_store(node: u32) -> Refusal {
    Refusal::unsupported(format!(
        "broker {node} has no backup store; start it with a data folder, and with --backup-dir or --backup-url"
    ))
}

/// Begins a mode change, which replaces one that is pending; `None` if that mode is the desired one already.
pub(super) fn change_mode(
    config: &ClusterConfig,
    mode: Mode,
    now_ms: i64,
) -> Result<Option<ClusterConfig>, Refusal> {
    if config.recovery.mode == mode {
        return Ok(None);
    }
    if let Some(restore) = config.recovery.incoming_restore() {
        return Err(restore_in_progress(restore));
    }
    if let Some(change) = config.pending.as_ref().filter(|_| mode == Mode::Recovering) {
        return Err(Refusal::conflict(format!(
            "cluster change {} is in progress; wait for it to finish, or cancel it, then try again",
            change.id
        )));
    }
    let recovery = Recovery { mode, transition: Some(next_change(config, now_ms)), restore: None };
    Ok(Some(ClusterConfig { recovery, ..config.next() }))
}

/// Why a broker is not in the desired mode. One that is down may still lead a partition, so it holds up recovery mode.
/// It does not hold up the return, which it learns of when it connects.
fn unconfirmed(config: &ClusterConfig, reports: &Reports) -> Option<String> {
    let is_recovering = config.recovery.is_recovering();
    config.brokers.keys().find_map(|&node| {
        let Some(report) = report_of(reports, node) else {
            return is_recovering.then(|| {
                format!("broker {node} does not respond; start it, empty if its disk is lost")
            });
        };
        let is_exporting =
            reports.get(&node).and_then(Option::as_ref).is_some_and(|it| it.is_exporting);
        if report.mode != config.recovery.mode || report.state.mode != report.mode {
            Some(format!("broker {node} has not changed its mode yet"))
        } else if is_recovering && is_exporting {
            Some(format!("an exporter of broker {node} is still sending"))
        } else {
            None
        }
    })
}

/// Fails unless every broker is in recovery mode, and nothing else is in progress.
pub(super) fn check_recovering(config: &ClusterConfig, reports: &Reports) -> Result<(), Refusal> {
    if !config.recovery.is_recovering() {
        return Err(Refusal::conflict(
            "the cluster is not in recovery mode; enter it with PATCH /v2/mode?mode=RECOVERING",
        ));
    }
    if let Some(restore) = config.recovery.running_restore() {
        return Err(restore_in_progress(restore));
    }
    let pending = config.pending.as_ref().map(|change| change.id);
    let pending = pending.or_else(|| config.recovery.transition.map(|change| change.id));
    match (unconfirmed(config, reports), pending) {
        (Some(reason), _) => Err(Refusal::conflict(format!(
            "a restore needs every broker in recovery mode: {reason}"
        ))),
        (None, Some(id)) => {
            Err(Refusal::conflict(format!("cluster change {id} is in progress; try again")))
        }
        (None, None) => Ok(()),
    }
}

/// Fails if a broker that responds cannot read backups.
pub(super) fn check_stores(reports: &Reports) -> Result<(), Refusal> {
    let lacks_store = |node: &u32| report_of(reports, *node).is_some_and(|it| !it.can_restore);
    reports.keys().copied().find(lacks_store).map_or(Ok(()), |node| Err(no_store(node)))
}

pub(super) fn start_restore(
    config: &ClusterConfig,
    source: RestoreSource,
    token: u64,
    now_ms: i64,
) -> ClusterConfig {
    let (change, mut next) = (next_change(config, now_ms), config.next());
    next.recovery.restore = Some(Restore { change, token, source, phase: RestorePhase::Staging });
    next
}

/// Cancels a restore that is not committed. The cluster stays in recovery mode.
pub(super) fn cancel(config: &ClusterConfig, now_ms: i64) -> Result<ClusterConfig, Refusal> {
    let Some(restore) = config.recovery.running_restore() else {
        return Err(Refusal::conflict("a mode change cannot be cancelled; request the other mode"));
    };
    if restore.phase != RestorePhase::Staging {
        return Err(Refusal::conflict(format!(
            "restore {} is committed and cannot be cancelled: the brokers switch to the restored data",
            restore.change.id
        )));
    }
    let next = ended(config, restore.change, ChangeStatus::Cancelled, now_ms);
    Ok(in_phase(next, RestorePhase::Cancelled))
}

/// The next step of the pending change, if the coordinator has one to take; or what it waits for.
pub(super) fn advance(
    config: &ClusterConfig,
    reports: &Reports,
    is_led: bool,
    now_ms: i64,
) -> Result<Option<ClusterConfig>, String> {
    let complete = |change| {
        let recovery = Recovery { mode: config.recovery.mode, ..Recovery::default() };
        Some(ClusterConfig { recovery, ..ended(config, change, ChangeStatus::Completed, now_ms) })
    };
    if let Some(change) = config.recovery.transition {
        return unconfirmed(config, reports).map_or_else(|| Ok(complete(change)), Err);
    }
    let Some(restore) = config.recovery.running_restore() else { return Ok(None) };
    match restore.phase {
        RestorePhase::Staging => decide(config, restore, reports, now_ms).map(Some),
        RestorePhase::Starting if is_led => Ok(complete(restore.change)),
        RestorePhase::Starting => Err("not every restored partition has a leader yet".to_owned()),
        RestorePhase::Committed | RestorePhase::Failed { .. } | RestorePhase::Cancelled => Ok(None),
    }
}

/// Commits a restore that every broker has staged, or ends one that a broker has failed.
fn decide(
    config: &ClusterConfig,
    restore: &Restore,
    reports: &Reports,
    now_ms: i64,
) -> Result<ClusterConfig, String> {
    let mut waiting_for = None;
    for &node in config.brokers.keys() {
        let report = report_of(reports, node);
        let staging =
            report.and_then(|it| it.staging.as_ref()).filter(|it| it.token == restore.token);
        let error = staging.and_then(|it| it.error.as_ref());
        let reason = match (report, error) {
            _ if staging.is_some_and(|it| it.is_complete) => continue,
            (None, _) => format!("broker {node} does not respond"),
            (_, None) => format!("broker {node} is restoring"),
            (_, Some(error)) => format!("broker {node}: {error}"),
        };
        if staging.is_some_and(|it| it.has_failed) {
            let next = ended(config, restore.change, ChangeStatus::Failed, now_ms);
            return Ok(in_phase(next, RestorePhase::Failed { reason }));
        }
        waiting_for.get_or_insert(reason);
    }
    waiting_for.map_or_else(|| Ok(in_phase(config.next(), RestorePhase::Committed)), Err)
}

/// The configuration that the restored cluster starts with. It keeps the brokers and the placement, which cannot change
/// during a restore, so every broker computes the same. Exporters start afresh, as after an offline restore.
pub(super) fn restored_config(config: &ClusterConfig, restore: &Restore) -> ClusterConfig {
    let restore = Some(Restore { phase: RestorePhase::Starting, ..restore.clone() });
    ClusterConfig {
        version: RESTORED_CONFIG_VERSION,
        exporting: ExportingState::Exporting,
        exporters: BTreeMap::new(),
        given_up: Vec::new(),
        recovery: Recovery { restore, ..Recovery::default() },
        ..config.clone()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use skep_broker_api::{RefusalKind, Staging, TopologyChange};
    use skep_cluster::{Zones, forced_config, plan};

    use super::*;

    const TOKEN: u64 = 77;

    fn initial() -> ClusterConfig {
        let brokers = (0..3).map(|id| (id, format!("b{id}:1"))).collect();
        ClusterConfig::initial("c", &brokers, 2, 3).unwrap()
    }

    /// The reports of brokers that have applied this configuration, and have come so far.
    fn reports(config: &ClusterConfig, staging: Option<Staging>) -> Reports {
        let (state, mode) = (config.recovery.clone(), config.recovery.mode);
        let report = RecoveryReport {
            config_version: config.version,
            state,
            mode,
            can_restore: true,
            staging,
        };
        let report = BrokerReport { recovery: Some(report), ..BrokerReport::default() };
        (0..3).map(|node| (node, Some(report.clone()))).collect()
    }

    fn with(mut reports: Reports, node: u32, other: Option<&Reports>) -> Reports {
        reports.insert(node, other.and_then(|it| it[&node].clone()));
        reports
    }

    fn step(config: &ClusterConfig, reports: &Reports) -> Result<ClusterConfig, String> {
        advance(config, reports, true, 9).map(Option::unwrap)
    }

    fn recovering() -> ClusterConfig {
        let entering = change_mode(&initial(), Mode::Recovering, 1).unwrap().unwrap();
        step(&entering, &reports(&entering, None)).unwrap()
    }

    fn restoring() -> ClusterConfig {
        start_restore(&recovering(), RestoreSource::default(), TOKEN, 2)
    }

    fn staged(token: u64) -> Option<Staging> {
        Some(Staging { token, is_complete: true, ..Staging::default() })
    }

    fn last(config: &ClusterConfig) -> Option<(u64, ChangeStatus)> {
        config.last.as_ref().map(|it| (it.id, it.status))
    }

    #[test]
    fn recovery_mode_needs_every_broker_and_the_return_only_the_connected_ones() {
        assert_eq!(change_mode(&initial(), Mode::Processing, 1), Ok(None));
        let entering = change_mode(&initial(), Mode::Recovering, 1).unwrap().unwrap();
        let (all, stale) = (reports(&entering, None), reports(&initial(), None));
        let mut exporting = all.clone();
        exporting.get_mut(&2).unwrap().as_mut().unwrap().is_exporting = true;
        for lagging in [with(all.clone(), 2, None), with(all, 2, Some(&stale)), exporting] {
            assert!(step(&entering, &lagging).unwrap_err().contains("broker 2"));
            assert!(check_recovering(&entering, &lagging).unwrap_err().reason.contains("broker 2"));
        }
        assert_eq!(last(&recovering()), Some((1, ChangeStatus::Completed)));

        let leaving = change_mode(&entering, Mode::Processing, 3).unwrap().unwrap();
        let left = step(&leaving, &with(reports(&leaving, None), 2, None)).unwrap();
        assert_eq!(last(&left), Some((2, ChangeStatus::Completed)));
        assert!(!String::from_utf8(left.encode()).unwrap().contains("recovery"));
    }

    #[test]
    fn a_restore_is_committed_only_when_every_broker_has_staged_this_very_one() {
        let config = restoring();
        let all = reports(&config, staged(TOKEN));
        let (earlier, begun) = (reports(&config, staged(TOKEN - 1)), reports(&config, None));
        for other in [None, Some(&earlier), Some(&begun)] {
            assert!(step(&config, &with(all.clone(), 1, other)).unwrap_err().contains("broker 1"));
        }
        let committed = step(&config, &all).unwrap();
        let restore = committed.recovery.restore.clone().unwrap();
        assert_eq!(restore.phase, RestorePhase::Committed);
        assert_eq!(ClusterConfig::decode(&committed.encode()).as_ref(), Ok(&committed));
        assert!(
            cancel(&committed, 4).is_err() && change_mode(&committed, Mode::Processing, 4).is_err()
        );

        let starting = restored_config(&committed, &restore);
        assert_eq!(starting, restored_config(&config, config.recovery.restore.as_ref().unwrap()));
        assert!(advance(&starting, &all, false, 5).is_err());
        let done = step(&starting, &all).unwrap();
        assert!(done.recovery.is_unused());
        assert_eq!(last(&done), Some((2, ChangeStatus::Completed)));
    }

    #[test]
    fn a_failed_or_cancelled_restore_leaves_recovery_mode_on_and_allows_another() {
        let config = restoring();
        let error = Some("checksum".to_owned());
        let retrying = Staging { token: TOKEN, error, ..Staging::default() };
        let failing = reports(&config, Some(Staging { has_failed: true, ..retrying.clone() }));
        let retrying = reports(&config, Some(retrying));
        assert_eq!(step(&config, &retrying).unwrap_err(), "broker 0: checksum");
        let failed = step(&config, &with(with(retrying, 0, None), 2, Some(&failing))).unwrap();
        let phase = RestorePhase::Failed { reason: "broker 2: checksum".to_owned() };
        assert_eq!(failed.recovery.restore.as_ref().unwrap().phase, phase);
        let cancelled = cancel(&config, 4).unwrap();
        for (ended, status) in
            [(failed, ChangeStatus::Failed), (cancelled, ChangeStatus::Cancelled)]
        {
            assert_eq!((last(&ended), ended.next_change_id()), (Some((2, status)), 3));
            assert_eq!(check_recovering(&ended, &reports(&ended, None)), Ok(()));
        }
    }

    #[test]
    fn only_force_changes_the_topology_in_recovery_mode_and_it_cancels_a_restore() {
        let config = restoring();
        let refusal =
            plan(&config, &TopologyChange::RemoveBroker(2), &Zones::default()).unwrap_err();
        assert_eq!(refusal.kind, RefusalKind::Conflict);
        let forced = forced_config(&config, &BTreeSet::from([0]), 1, 5);
        assert!(forced.recovery.is_recovering() && forced.recovery.pending().is_none());
        assert_eq!(last(&forced), Some((3, ChangeStatus::Completed)));
    }
}
