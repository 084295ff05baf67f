//! Probes before a node has started, and while it stops.

use super::proxy::get;
use super::wire::statuses;
use super::*;

#[tokio::test]
async fn a_node_is_live_from_the_beginning_and_ready_only_while_it_serves() {
    let addresses = ListenAddresses {
        bind: Ipv4Addr::LOCALHOST.into(),
        rest_bind: None,
        management_bind: None,
        rest_port: 0,
        grpc_port: 0,
        management_port: 0,
    };
    let listeners = Listeners::bind(&addresses).await.unwrap().answer_probes();
    let port = listeners.addresses().unwrap().management;
    let probes = async || {
        let mut responses = String::new();
        for path in ["/actuator/health/liveness", "/startup", "/ready", "/health"] {
            responses += &get(port, path).await;
        }
        statuses(&responses).join(" ")
    };
    let early = tokio::spawn(get(port, "/actuator/loggers/ROOT"));
    assert_eq!(probes().await, "200 503 503 503");

    let gateway = Arc::new(FakeBroker::echo(1)).gateway();
    let logs = LogControl::new(LogLevel::Info, |_| Ok(()));
    let management = Management::new(gateway.clone(), MetricsHandle::detached(), logs);
    let servers = listeners.serve(&gateway, management);
    assert_eq!(statuses(&early.await.unwrap()), ["200"], "other requests wait for the start");
    assert_eq!(probes().await, "200 200 200 200");

    gateway.stop();
    assert_eq!(probes().await, "200 200 503 503");
    servers.shutdown().await;
}
