//! `zbchaos brokers`, `topology`, `version`.

use skep_terminal::failure::Failure;

use super::context::Context;
use super::select::{Topology, broker_name};
use crate::cluster::layout::NodeKind;
use crate::target::Target;

pub(super) async fn brokers(context: &Context) -> Result<(), Failure> {
    let names: Vec<String> = match &context.target {
        Target::Local(_) => context.target.cluster()?.names(NodeKind::Broker),
        Target::Kubernetes(release) => {
            release.pods(NodeKind::Broker)?.into_iter().map(|pod| pod.name).collect()
        }
        Target::Remote(..) => {
            context.topology().await?.brokers.keys().map(|id| broker_name(*id)).collect()
        }
    };
    names.iter().try_for_each(|name| context.info(name))
}

pub(super) async fn topology(context: &Context) -> Result<(), Failure> {
    let topology = context.topology().await?;
    table(&topology).iter().try_for_each(|line| context.info(line))
}

/// Minimum column width.
const COLUMN_MIN: usize = 10;

/// The table: a row for each broker, a column for each partition.
pub(super) fn table(topology: &Topology) -> Vec<String> {
    let mut rows = vec![vec!["Node".to_owned()]];
    rows[0].extend((1..=topology.partitions).map(|id| format!("Partition {id}")));
    for (id, held) in &topology.brokers {
        let mut row = vec![id.to_string()];
        row.extend((1..=topology.partitions).map(|partition| {
            held.get(&partition).map_or_else(String::new, |replica| {
                format!("{} ({})", replica.role.name(), replica.health)
            })
        }));
        rows.push(row);
    }
    let width = |column: usize| {
        let widest = rows.iter().filter_map(|row| row.get(column)).map(String::len).max();
        widest.unwrap_or(0).max(COLUMN_MIN)
    };
    let widths: Vec<usize> = (0..=topology.partitions as usize).map(width).collect();
    rows.iter()
        .map(|row| {
            let cells = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:<width$}"));
            cells.collect::<Vec<_>>().join("|").trim_end().to_owned()
        })
        .collect()
}

pub(super) fn version(context: &Context) -> Result<(), Failure> {
    let (version, commit) = (skep_env::build::VERSION, skep_env::build::commit());
    context.info(&format!("zbchaos {version} (commit: {commit:.8})"))
}
