//! Virtual time: moving the clock returns when what became due is done.

use skep_broker_api::Environment;
use skep_node::{BrokerConfig, RunningNode};

use crate::support::*;

#[tokio::test]
async fn an_advance_returns_when_the_timer_has_fired() {
    let broker = in_memory().await;
    let now_ms = broker.clock().now_ms();
    broker.pin_clock(now_ms).await.unwrap();
    create(&broker, "wait").await.unwrap();
    broker.advance_clock(3_599_000).await.unwrap();
    assert_eq!(activate(&broker, 10).await.jobs().len(), 0);
    broker.advance_clock(1_000).await.unwrap();
    assert_eq!(activate(&broker, 10).await.confirm().len(), 1);
    broker.reset_clock().await.unwrap();
    broker.shutdown().await;
}

#[tokio::test]
async fn an_advance_returns_when_all_due_work_of_all_partitions_is_done() {
    let config = BrokerConfig { partitions: 3, ..BrokerConfig::default() };
    let broker = RunningNode::start(config, Environment::virtual_time()).await.unwrap();
    deploy(&broker).await;
    broker.pin_clock(1_800_000_000_000).await.unwrap();
    for _ in 0..300 {
        for partition in 1..=3 {
            create_on(&broker, partition, "wait").await.unwrap();
        }
    }
    broker.advance_clock(3_600_000).await.unwrap();
    for partition in 1..=3 {
        assert_eq!(activate_on(&broker, partition, 1_000).await.confirm().len(), 300);
    }
    broker.shutdown().await;
}

/// Starts an instance each hour, each month and each second minute of an hour.
const CYCLES: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t">
  <process id="cycles" isExecutable="true">
    <startEvent id="a"><timerEventDefinition><timeCycle>R/PT1H</timeCycle></timerEventDefinition></startEvent>
    <startEvent id="b"><timerEventDefinition><timeCycle>R/P1M</timeCycle></timerEventDefinition></startEvent>
    <startEvent id="c"><timerEventDefinition><timeCycle>0 2 * * * *</timeCycle></timerEventDefinition></startEvent>
  </process>
</definitions>"#;

#[tokio::test]
async fn the_ends_of_time_are_reached_and_left_again() {
    let broker = in_memory().await;
    deploy_text(&broker, "cycles.bpmn", CYCLES).await;
    create(&broker, "wait").await.unwrap();
    for now_ms in [253_370_764_800_000, i64::MAX, 0, i64::MIN, i64::MAX] {
        broker.pin_clock(now_ms).await.unwrap();
        create(&broker, "wait").await.unwrap();
    }
    broker.reset_clock().await.unwrap();
    broker.shutdown().await;
}

#[tokio::test]
async fn the_wall_clock_cannot_be_moved() {
    let broker = RunningNode::start(BrokerConfig::default(), Environment::system()).await.unwrap();
    assert!(!broker.is_time_virtual());
    assert!(broker.advance_clock(1).await.is_err());
    broker.shutdown().await;
}
