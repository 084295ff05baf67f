//! A gateway over the real broker, in memory: for what only an engine can answer.

use std::sync::Arc;

use skep_broker_api::Environment;
use skep_env::SystemClock;
use skep_node::{BrokerConfig, RunningNode};
use skep_view::{DatabaseLocation, View};

use crate::service::{Address, Gateway};

pub(crate) async fn real(partitions: u32) -> (Gateway, RunningNode) {
    real_with(partitions, View::new(DatabaseLocation::Memory)).await
}

pub(crate) async fn real_with(partitions: u32, view: View) -> (Gateway, RunningNode) {
    let config = BrokerConfig { partitions, view: Some(view), ..BrokerConfig::default() };
    let broker = RunningNode::start(config, Environment::virtual_time()).await.unwrap();
    let address = Address { host: "127.0.0.1".to_owned(), port: 26_500 };
    (Gateway::new(Arc::new(broker.clone()), Arc::new(SystemClock), address), broker)
}
