//! Invariant: a search reflects every command that was acknowledged before it began, or says that it is stale.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use skep_check::check::Violation;
use skep_random::Chance;
use skep_search::{Order, Search};
use skep_view::{SearchQuery, Values, ViewQuery, ViewRequest};

use super::READS;
use crate::cluster::NodeId;
use crate::run::Tasks;
use crate::workload::Client;

/// Time between two rounds of searches.
const INTERVAL: Duration = Duration::from_millis(200);

/// Timeout of a search: longer than any pause.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Searches while faults are injected, until it is dropped: on a random node, and on every paused one, which will respond
/// before it has learnt what it has missed.
pub(crate) async fn watch(client: Client, seed: u64, violations: Rc<RefCell<Vec<Violation>>>) {
    let (mut chance, mut searches) = (Chance::new(seed), Tasks::default());
    loop {
        tokio::time::sleep(INTERVAL).await;
        let random = client.node(&mut chance);
        for node in client.cluster.nodes() {
            if node == random || client.cluster.is_paused(node) {
                let partition = chance.pick(&Vec::from_iter(1..=client.partitions()));
                let (client, violations) = (client.clone(), violations.clone());
                searches.spawn(async move {
                    let found = search(&client, node, partition).await;
                    violations.borrow_mut().extend(found);
                });
            }
        }
    }
}

async fn search(client: &Client, node: NodeId, partition: u32) -> Option<Violation> {
    let acknowledged = client.last_acknowledged(partition);
    let search = Search { order: vec![Order::default()], limit: 1, ..Search::default() };
    let query =
        SearchQuery { entity: "process-instances".to_owned(), search, values: Values::Cut.into() };
    let request = ViewRequest { position: 0, question: Some(ViewQuery::Search(query)) };
    let port = client.cluster.port(node);
    let response = port.call(TIMEOUT, move |open| async move {
        open.node.search(partition, request, TIMEOUT).await
    });
    let response = response.await.ok()?.ok().filter(|it| it.problem.is_none() && !it.is_stale)?;
    (response.position < acknowledged).then(|| Violation {
checker: READS,
what: format!(
"{node:?} has answered a search of partition {partition} at position {}, after {acknowledged} was acknowledged",
response.position
),
})
}
