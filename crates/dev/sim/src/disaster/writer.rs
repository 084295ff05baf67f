//! The manual's step for survivors that have missed a fencing token of the backup store (ADR 79).

use skep_broker_api::Backend;
use skep_env::read_file;

use crate::cluster::{NodeId, SimCluster};

/// Deletes the token if only the lost brokers knew it: they have continued as another copy of the cluster, and only an
/// operator hands a lineage over. A token that a survivor knows stays, and must raise no alarm.
pub(super) fn hand_over(cluster: &SimCluster, survivors: &[NodeId]) -> Result<(), String> {
    let configs = survivors.iter().filter_map(|it| cluster.broker(*it)?.cluster_config());
    let known: Vec<u64> = configs.flat_map(|it| it.settings.writer_tokens.clone()).collect();
    let share = cluster.share().copy();
    for (path, _) in share.files().into_iter().filter(|it| it.0.ends_with("writer/token")) {
        let failed = |error| format!("cannot hand over {}: {error}", path.display());
        let token = read_file(&share, &path).map_err(failed)?.unwrap_or_default();
        if !known.iter().any(|it| token == format!("{it}\n").as_bytes()) {
            cluster.share().remove(&path).map_err(failed)?;
        }
    }
    Ok(())
}
