//! The tests that `--quick` leaves to `cargo xtask nightly`. Every area keeps quick tests of its own.

/// Name of a test binary, and a part of the names of its slow tests.
const SLOW: &[(&str, &str)] = &[
    // Clusters of real processes under faults. `crash`, `zbchaos`, the cluster tests of the CLI and of the broker remain.
    ("system", "chaos_day::the_tutorial"),
    ("system", "cluster::nothing_is_lost"),
    ("system", "disaster_recovery::"),
    ("system", "faults::"),
    ("cli", "testbench::a_build_is_tested"),
    // Each starts a JVM. The unit tests of the sink and the PostgreSQL tests remain.
    ("systems", "elasticsearch_has_every_record_once"),
    ("systems", "opensearch_has_every_record_once"),
    // Sweeps. The seeds on a cluster and the regression scenarios remain.
    ("seeds", "a_share_of_seeds_on_one_broker"),
    ("machine", "first_start::a_power_loss"),
    ("costs", "ten_times_the_size"),
];

/// The arguments that make this binary skip its slow tests.
pub(super) fn skip_arguments(binary: &str) -> impl Iterator<Item = &'static str> {
    SLOW.iter().filter(move |(name, _)| *name == binary).flat_map(|(_, test)| ["--skip", test])
}
