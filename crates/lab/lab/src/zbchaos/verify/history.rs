//! `zbchaos verify history`: every node finds the acknowledged instances, also completed ones, and none that a restore
//! discarded.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use skep_client::Client;
use skep_rest_model::search::ProcessInstance;
use skep_terminal::failure::Failure;

use super::until_ok;
use crate::target::search;
use crate::zbchaos::context::Context;

/// Keys in one search: the default size of a page.
const KEYS_PER_SEARCH: usize = 100;

pub(super) async fn run(context: &Context, timeout: Duration) -> Result<(), Failure> {
    let run = context.store()?.read();
    let (kept, discarded) = (&run.started | &run.completed, run.discarded);
    if kept.is_empty() {
        let error =
            "this run has no instances: start some with `skep zbchaos verify instance-count`";
        return Err(Failure::Usage(error.to_owned()));
    }
    if let Some(key) = kept.intersection(&discarded).next() {
        let message = format!("the key {key} was issued before the restore, and again after it");
        return Err(Failure::guided(8, message, "A late request could hit the wrong instance."));
    }
    let mut addresses = BTreeSet::from_iter(context.gateway_addresses()?);
    if context.has_folder() && !context.connection.is_given() {
        let nodes = context.target.cluster()?.nodes;
        addresses.extend(nodes.iter().map(|node| node.addresses.grpc.to_string()));
    }
    let keys = Vec::from_iter(&kept | &discarded);
    until_ok("Expected the whole history", timeout, async || {
        for address in &addresses {
            let found = find(&context.gateway().to(address).connect().await?, &keys).await?;
            if let Some(difference) = difference(&kept, &found) {
                return Ok(Some(format!("{address} {difference}")));
            }
        }
        Ok(None)
    })
    .await?;
    context.info(&format!(
        "{} nodes find all {} instances, and none of {} discarded ones.",
        addresses.len(),
        kept.len(),
        discarded.len()
    ))
}

/// Those of these instances that a node finds.
async fn find(client: &Client, keys: &[i64]) -> Result<BTreeSet<i64>, Failure> {
    let mut found = BTreeSet::new();
    for keys in keys.chunks(KEYS_PER_SEARCH) {
        let keys: Vec<_> = keys.iter().map(i64::to_string).collect();
        let filter = json!({"processInstanceKey": {"$in": keys}});
        let query = json!({"filter": filter, "page": {"limit": KEYS_PER_SEARCH}});
        let items: Vec<ProcessInstance> = search(client, "process-instances", &query).await?;
        found.extend(items.iter().map(|it| it.process_instance_key.0));
    }
    Ok(found)
}

fn difference(kept: &BTreeSet<i64>, found: &BTreeSet<i64>) -> Option<String> {
    let missing = kept - found;
    if let Some(first) = missing.first() {
        return Some(format!(
            "lacks {} of {} instances, the first is {first}",
            missing.len(),
            kept.len()
        ));
    }
    found.difference(kept).next().map(|key| format!("finds {key}, which a restore discarded"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_and_discarded_instances_are_named() {
        let kept = BTreeSet::from([1, 2]);
        assert_eq!(difference(&kept, &kept), None);
        assert_eq!(
            difference(&kept, &[1].into()).unwrap(),
            "lacks 1 of 2 instances, the first is 2"
        );
        assert!(difference(&kept, &[1, 2, 3].into()).unwrap().starts_with("finds 3"));
    }
}
