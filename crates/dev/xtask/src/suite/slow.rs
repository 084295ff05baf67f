//! The tests that run only with `--full`, and so in `cargo xtask nightly`. Every area keeps quick tests of its own.

/// Name of a test binary, and a part of the names of its slow tests.
const SLOW: &[(&str, &str)] = &[
    // Clusters of real processes under faults. `crash`, `zbchaos` and the cluster tests of the CLI remain.
    ("system", "chaos_day::the_tutorial"),
    ("system", "cluster::nothing_is_lost"),
    ("system", "disaster_recovery::"),
    ("system", "faults::"),
    ("cli", "cluster::the_tables_of_changes"),
    ("cli", "restore::a_cluster_is_restored"),
    ("cli", "testbench::a_build_is_tested"),
    ("cli", "testbench::a_cluster_that_is_there"),
    ("cli", "testbench::an_experiment_with_a_step_that_times_out"),
    // Brokers in one process. New disks, an exchanged broker and added partitions remain.
    ("cluster", "late_volumes::intact_volumes_serve_again_after_any"),
    ("cluster", "readiness::every_broker_reports_history"),
    ("cluster", "readiness::the_only_copy_leaves"),
    ("cluster", "readiness::two_replicas_keep"),
    ("scaling", "a_broker_that_was_lost"),
    ("scaling", "leaders_go_where"),
    ("scaling", "replicas_move"),
    // Each starts a JVM. The unit tests of the sink and the PostgreSQL tests remain.
    ("systems", "elasticsearch_has_every_record_once"),
    ("systems", "opensearch_has_every_record_once"),
    // Sweeps. The seeds on a cluster and the regression scenarios remain.
    ("seeds", "a_share_of_seeds_on_one_broker"),
    ("machine", "first_start::a_power_loss"),
    ("machine", "zones::the_first_spread"),
    ("machine", "zones::zones_that_come_later"),
    ("random", "a_tenant_has_the_outcome"),
    ("random", "suspension_migration_and_resolved_failures"),
    // Large states and requests. The cost of every command on a large state remains.
    ("costs", "cost_does_not_grow_with_deleted_rows"),
    ("costs", "cost_is_linear_in_the_arguments"),
    ("costs", "held_messages_are_neither_overtaken"),
    ("costs", "large_messages_need_not_fit"),
    ("costs", "ten_times_the_size"),
    ("skep_gateway", "long_lists_work_up_to_their_limits"),
    ("skep_gateway", "no_read_grows_faster_than_it_may"),
];

/// The arguments that make this binary skip its slow tests.
pub(super) fn skip_arguments(binary: &str) -> impl Iterator<Item = &'static str> {
    SLOW.iter().filter(move |(name, _)| *name == binary).flat_map(|(_, test)| ["--skip", test])
}
