//! A node that stops does not wait for results that may come in an hour.

use skep_broker_api::Environment;
use skep_node::{BrokerConfig, RunningNode};
use skep_protocol::{Payload, ProcessInstanceCreationIntent};

use crate::support::*;

#[tokio::test]
async fn whoever_awaits_a_result_hears_that_the_node_has_stopped() {
    let broker = RunningNode::start(BrokerConfig::default(), Environment::system()).await.unwrap();
    deploy(&broker).await;
    let mut command = create_command("wait");
    if let Payload::ProcessInstanceCreation(intent, _) = &mut command.payload {
        *intent = ProcessInstanceCreationIntent::CreateWithAwaitingResult;
    }
    let caller = broker.clone();
    let waiting = tokio::spawn(async move { caller.submit(1, command, TIMEOUT).await });
    while broker.replicas()[0].status.last_position == 0 || !is_waiting(&broker).await {
        tokio::task::yield_now().await;
    }
    broker.shutdown().await;
    let error = waiting.await.unwrap().unwrap_err();
    assert!(!error.not_accepted(), "the instance is there: {error:?}");
}

/// Whether an instance waits for its timer.
async fn is_waiting(broker: &RunningNode) -> bool {
    broker.quiesce().await;
    broker.summarize(1).await.unwrap().tables.contains_key("timers")
}
