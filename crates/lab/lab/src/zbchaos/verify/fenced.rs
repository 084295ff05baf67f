//! `zbchaos verify fenced`: force-removed brokers that return with their old data do not get back in.

use std::time::Duration;

use skep_terminal::failure::Failure;

use super::until_ok;
use crate::cluster::health::{Health, health};
use crate::cluster::layout::NodeKind;
use crate::cluster::state::NodeState;
use crate::zbchaos::context::Context;
use crate::zbchaos::region::removed;
use crate::zbchaos::select::broker_name;

pub(super) async fn run(context: &Context, timeout: Duration) -> Result<(), Failure> {
    let cluster = context.target.cluster()?;
    let find_removed = || {
        let ids = cluster.of_kind(NodeKind::Broker).map(|node| u32::from(node.id));
        removed(ids, &context.target.status()?)
    };
    let ids = find_removed()?;
    if ids.is_empty() {
        let error = "no broker was removed: run `skep zbchaos cluster forceFailover` first";
        return Err(Failure::Usage(error.to_owned()));
    }
    let names: Vec<_> = ids.iter().copied().map(broker_name).collect();
    // Start them together: they may be a majority of the old configuration.
    let mut admin = context.target.admin()?;
    names.iter().try_for_each(|name| admin.start_node(name).map(drop))?;
    let (_, started) = admin.release();
    let nodes = names.iter().map(|name| started.node(name)).collect::<Result<Vec<_>, _>>()?;
    let mut was_ready = None;
    until_ok("Expected the removed brokers to exit", timeout, async || {
        was_ready = was_ready.or(nodes.iter().find(|node| health(node) == Health::Ready));
        let running = nodes.iter().find(|node| node.state() != NodeState::Down);
        Ok(running.map(|node| format!("{} is running", node.name)))
    })
    .await?;
    let problem = match was_ready {
        Some(node) => format!("{} was ready before it exited", node.name),
        None if find_removed()? != ids => "the members of the cluster have changed".to_owned(),
        None => return context.info(&format!("{} started and exited.", names.join(", "))),
    };
    Err(Failure::guided(8, problem, "See the logs of the brokers."))
}
