//! The logger `skep_broker` and its children, which stand for the crates of the broker layer.

/// The log targets of each alias. A name below an alias selects all of that alias.
const ALIASES: [(&str, &[&str]); 12] = [
    (
        "skep_broker",
        &[
            "skep_raft",
            "skep_partition",
            "skep_cluster",
            "skep_data_folder",
            "skep_backup",
            "skep_node",
        ],
    ),
    ("skep_broker::backup", &["skep_backup"]),
    ("skep_broker::cluster", &["skep_cluster::network"]),
    ("skep_broker::divergence", &["skep_partition::divergence"]),
    ("skep_broker::features", &["skep_cluster::features"]),
    ("skep_broker::feed", &["skep_partition::feed"]),
    ("skep_broker::jobs", &["skep_partition::jobs"]),
    ("skep_broker::metadata", &["skep_cluster::metadata"]),
    ("skep_broker::node", &["skep_node", "skep_data_folder", "skep_partition::registry"]),
    (
        "skep_broker::partition",
        &["skep_partition::processor", "skep_partition::handle", "skep_partition::state"],
    ),
    ("skep_broker::protection", &["skep_cluster::protection"]),
    ("skep_broker::replication", &["skep_raft"]),
];

/// Adds a directive for each target of an alias. Of two for one target, `EnvFilter` keeps the later, so the
/// given directives come last.
pub(crate) fn resolve_aliases(directives: &str) -> String {
    let mut resolved = String::new();
    for (name, level) in directives.split(',').filter_map(|it| it.split_once('=')) {
        let end = name.match_indices("::").nth(1).map_or(name.len(), |(at, _)| at);
        let targets = ALIASES.iter().filter(|(alias, _)| Some(*alias) == name.get(..end));
        resolved.extend(targets.flat_map(|it| it.1).map(|target| format!("{target}={level},")));
    }
    resolved + directives
}

#[cfg(test)]
mod tests {
    use tracing::{Level, enabled};
    use tracing_subscriber::EnvFilter;
    use tracing_subscriber::layer::SubscriberExt;

    use super::resolve_aliases;

    fn debugs(directives: &str) -> [bool; 3] {
        let filter = EnvFilter::new(resolve_aliases(directives));
        tracing::subscriber::with_default(tracing_subscriber::registry().with(filter), || {
            [
                enabled!(target: "skep_raft::replica::core", Level::DEBUG),
                enabled!(target: "skep_partition::processor::round", Level::DEBUG),
                enabled!(target: "skep_partition::feed", Level::DEBUG),
            ]
        })
    }

    #[test]
    fn an_alias_sets_the_level_of_its_targets() {
        assert_eq!(debugs("info"), [false; 3]);
        assert_eq!(debugs("info,skep_broker=debug"), [true; 3]);
        assert_eq!(debugs("info,skep_broker::partition::round=debug"), [false, true, false]);
        assert_eq!(
            debugs("info,skep_broker=debug,skep_broker::replication=warn"),
            [false, true, true]
        );
        assert_eq!(debugs("info,skep_broker=debug,skep_raft=warn"), [false, true, true]);
    }
}
