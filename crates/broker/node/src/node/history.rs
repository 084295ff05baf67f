//! Deletes or keeps the views of replicas that have left this node.

use skep_broker_api::ClusterConfig;
use skep_protocol::PartitionId;
use skep_view::{View, ViewError};

/// Removes views that a crash or an earlier release left behind when their replica was removed.
pub(super) fn remove_orphaned_views(view: &View, config: &ClusterConfig, node: u32) {
    let mut given_up =
        config.given_up.iter().filter(|it| it.broker_id == node).map(|it| it.partition_id);
    let has_left = |partition| config.member(partition, node).is_none();
    let kept = given_up.try_for_each(|partition| match has_left(partition) {
        true => keep_view(view, partition),
        false => Ok(()),
    });
    // The first version may come from flags, and no replica has left before the second.
    if config.version > 1
        && let Err(error) = kept.and_then(|()| view.remove(has_left))
    {
        tracing::warn!(%error, "cannot delete the view of a removed replica; delete it manually");
    }
}

/// Keeps the view of a replica that was removed by force, because it may be the only copy of some history. Call it
/// before the replica is deleted.
pub(super) fn keep_given_up(
    view: Option<&View>,
    config: &ClusterConfig,
    partition: PartitionId,
    node: u32,
) -> Result<(), ViewError> {
    let Some(given_up) = config.given_up_with(partition, node) else { return Ok(()) };
    tracing::error!(
        partition,
        change = given_up.change_id,
        reason = given_up.reason,
        "this replica was removed by force; deleting its state and its log, with any unexported records"
    );
    view.map_or(Ok(()), |view| keep_view(view, partition))
}

fn keep_view(view: &View, partition: PartitionId) -> Result<(), ViewError> {
    if let Some(path) = view.keep_removed(partition)? {
        tracing::error!(
            partition,
            kept_at = %path.display(),
            "the view of a replica that was removed by force may be the only copy of some history, and is kept"
        );
    }
    Ok(())
}
