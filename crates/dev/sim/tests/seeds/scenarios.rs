//! The named scenarios: each file of `scenarios/`, by its name.

use skep_sim::run::run;
use skep_sim::scenario::Scenario;

fn named(name: &str) -> Scenario {
    let path = format!("{}/scenarios/{name}.json", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    let scenario = Scenario::read(&text).unwrap_or_else(|error| panic!("{path}: {error}"));
    assert_eq!(scenario.name, name, "a file has the name of its scenario");
    scenario
}

fn holds(name: &str) {
    let report = run(&named(name));
    assert!(report.violations.is_empty(), "{name}: {:#?}", report.violations);
    assert!(report.calls.acknowledged > 0);
}

/// The situation that started it all: versions are deployed while partition 3 cannot be reached.
#[test]
fn ten_versions_behind_a_one_way_cut_reach_every_partition() {
    holds("ten-versions-behind-a-one-way-cut");
}

/// camunda#9877: the distribution arrives, its acknowledgement does not.
#[test]
fn lost_acknowledgements_change_nothing() {
    holds("acknowledgements-are-lost");
}

/// It was replaced by a rebuild from a log that only the cache still had.
#[test]
fn an_unreadable_view_is_not_given_up() {
    holds("reads-of-the-only-view-fail-before-a-crash");
}

#[test]
fn a_view_is_not_reported_as_searchable_after_a_failed_read() {
    holds("a-read-of-a-view-fails-just-before-the-check");
}

/// A follower stayed behind for five minutes.
#[test]
fn a_lost_piece_of_a_snapshot_is_sent_again() {
    holds("a-lost-piece-of-a-snapshot");
}

/// A replica that lost its disk asked the members of the beginning, one of which had left.
#[test]
fn a_disk_lost_after_a_membership_change_comes_back() {
    holds("data-loss-after-a-membership-change");
}

/// New partitions get what was deployed before, while and after they came.
#[test]
fn partitions_that_are_added_have_every_version() {
    holds("partitions-are-added-under-load");
}

/// One copy of a request was refused with "certainly not taken", the other one taken.
#[test]
fn a_request_that_came_twice_is_served_once() {
    holds("a-request-that-came-twice");
}

/// The last flushed write was taken for an interrupted one.
#[test]
fn a_flipped_bit_in_the_last_write_loses_nothing() {
    holds("a-flipped-bit-in-the-last-write");
}

/// Two replicas need each other to elect a leader.
#[test]
fn one_disk_of_two_is_lost_and_nothing_else() {
    holds("one-disk-of-two-is-lost");
}

/// It did not campaign while it recovered, and refused its vote to the shorter log.
#[test]
fn a_recovering_replica_of_two_with_the_longer_log_leads() {
    holds("a-recovering-replica-of-two-has-the-longer-log");
}

/// It waited to be dialled by brokers that had forgotten it.
#[test]
fn a_broker_that_missed_its_removal_finds_out() {
    holds("a-broker-misses-its-removal");
}

#[test]
fn a_follower_is_killed_between_a_commit_and_its_flush() {
    holds("a-follower-is-killed-between-a-commit-and-its-flush");
}

#[test]
fn a_replica_is_reopened_during_a_purge() {
    holds("a-replica-is-reopened-during-a-purge");
}

#[test]
fn a_rollback_while_two_replicas_catch_up_loses_no_history() {
    holds("a-rollback-while-two-replicas-catch-up");
}

#[test]
fn a_broker_crashes_while_its_replica_is_removed() {
    holds("a-broker-crashes-while-its-replica-is-removed");
}

/// It was taken for lost and removed, which left the history on one disk.
#[test]
fn a_leaving_replica_that_restarts_waits_for_the_other_views() {
    holds("a-leaving-replica-restarts-while-a-view-catches-up");
}

/// It waited for ever for a quorum to renew the lease.
#[test]
fn a_leader_that_becomes_the_only_voter_goes_on() {
    holds("a-leader-becomes-the-only-voter-while-its-lease-is-expired");
}

/// It had a vote by then, and did not ask again.
#[test]
fn a_crash_before_whom_to_help_is_known_is_made_up_for() {
    holds("a-crash-before-whom-to-help-is-known");
}

/// It remembered a beginning without others, and began the partition anew beside the one that there was.
#[test]
fn a_disk_lost_after_the_second_replica_came_is_no_new_beginning() {
    holds("a-lone-replica-gets-company-and-loses-its-disk");
}

/// Partition 1 had begun to distribute to a partition of which the backup had nothing.
#[test]
fn a_backup_while_partitions_are_added_is_refused_or_whole() {
    holds("a-backup-while-partitions-are-added");
}

/// Neither the parts nor the reason found room in the store.
#[test]
fn a_backup_whose_failure_cannot_be_written_is_not_in_progress_for_ever() {
    holds("a-backup-whose-failure-found-no-room");
}

/// The replica that left had the only log with the unsent records.
#[test]
fn a_replica_stays_until_its_export_backlog_is_sent() {
    holds("a-replica-moves-during-an-export-outage");
}

/// No response was taken for "no replica has that log".
#[test]
fn an_exporter_waits_for_the_replica_that_has_its_backlog() {
    holds("the-export-backlog-is-on-a-replica-that-is-down");
}

/// The partition never had a leader again, although one replica had everything.
#[test]
fn a_replica_of_two_recovers_without_the_member_that_left() {
    holds("a-disk-is-lost-after-three-replicas-became-two");
}

/// The joint membership needed the vote of the replica that recovered.
#[test]
fn a_replica_that_lost_its_disk_votes_in_a_joint_membership_with_a_set_of_two() {
    holds("a-disk-is-lost-while-three-replicas-become-two");
}

/// The log was purged ahead of the exporter.
#[test]
fn an_exporter_resumes_after_its_queued_acknowledgements() {
    holds("a-leader-returns-with-queued-export-acknowledgements");
}

#[test]
fn a_restored_exporter_is_before_the_retained_log() {
    holds("a-restored-exporter-is-before-the-retained-log");
}

#[test]
fn the_metadata_replica_stops_on_an_idle_broker() {
    holds("the-metadata-replica-stops-on-an-idle-broker");
}

#[test]
fn a_voter_stays_while_its_successor_recovers() {
    holds("a-voter-stays-while-its-successor-recovers");
}

#[test]
fn a_late_instance_waits_for_an_event() {
    holds("a-late-instance-waits-for-an-event");
}

#[test]
fn a_backup_waits_for_replicas_that_may_have_more_history() {
    holds("a-backup-before-a-restarted-view-has-found-its-donor");
}

#[test]
fn job_statistics_are_equal_when_a_new_leader_dates_jobs_earlier() {
    holds("a-new-leader-dates-jobs-earlier");
}

#[test]
fn a_view_gets_its_wal_after_a_failed_write() {
    holds("a-write-fails-while-a-new-view-enables-its-wal");
}

#[test]
fn two_empty_replicas_do_not_wait_for_each_other() {
    holds("two-empty-replicas-wait-for-each-other");
}

#[test]
fn the_only_complete_view_is_down_while_the_others_rebuild() {
    holds("the-only-complete-view-is-down-while-the-others-rebuild");
}

#[test]
fn the_donor_is_down_while_a_view_on_a_full_disk_waits() {
    holds("the-donor-is-down-while-a-view-on-a-full-disk-waits");
}

#[test]
fn an_unreadable_view_is_intact_again_while_no_replica_can_send_one() {
    holds("an-unreadable-view-is-intact-again-while-no-replica-can-send-one");
}

#[test]
fn a_learner_with_the_newest_log_does_not_block_an_election() {
    holds("a-learner-has-the-newest-log");
}

#[test]
fn a_backup_has_the_unsent_records_after_a_move() {
    holds("a-backup-after-the-oldest-log-has-left");
}

#[test]
fn a_leader_survives_a_stale_stream_that_reads_purged_entries() {
    holds("the-log-is-purged-behind-a-stale-stream");
}

#[test]
fn every_file_is_read() {
    let folder = format!("{}/scenarios", env!("CARGO_MANIFEST_DIR"));
    let mut count = 0;
    for file in std::fs::read_dir(folder).unwrap() {
        let path = file.unwrap().path();
        named(path.file_stem().and_then(|name| name.to_str()).unwrap());
        count += 1;
    }
    assert!(count >= 2);
}

/// Its kept log already covered the other's, but only an append ended its recovery.
#[test]
fn a_rolled_back_replica_of_two_with_the_longer_log_leads() {
    holds("a-rolled-back-replica-of-two-has-the-longer-log");
}

#[test]
fn a_late_replica_joins_while_the_only_view_is_stopped() {
    holds("a-late-replica-joins-while-the-only-view-is-stopped");
}

#[test]
fn the_power_fails_after_a_failed_checkpoint_of_a_view() {
    holds("the-power-fails-after-a-failed-checkpoint-of-a-view");
}

#[test]
fn a_change_is_accepted_after_the_fault_phase() {
    holds("a-change-is-accepted-after-the-fault-phase");
}

#[test]
fn a_restore_while_the_keys_are_ahead_of_the_clock_reuses_none() {
    holds("a-restore-while-the-keys-are-ahead-of-the-clock");
}

#[test]
fn damage_while_two_replicas_catch_up_loses_no_history() {
    holds("damage-while-two-replicas-catch-up");
}

#[test]
fn a_view_restarts_soon_after_a_failed_write() {
    holds("a-write-of-the-only-complete-view-fails-once");
}

#[test]
fn an_outdated_configuration_marks_no_empty_mount_point() {
    holds("a-rolled-back-broker-has-an-empty-mount-point");
}

#[test]
fn a_planned_restart_reports_no_loss_of_data() {
    holds("a-replica-is-asked-for-outages-while-it-restarts");
}

#[test]
fn a_survivor_writes_backups_once_the_token_of_the_lost_brokers_is_deleted() {
    holds("the-lost-majority-has-replaced-the-backup-token");
}

#[test]
fn a_vote_survives_a_power_failure_after_its_file_was_created_by_an_earlier_process() {
    holds("the-power-fails-after-a-restart-behind-a-failed-vote");
}
