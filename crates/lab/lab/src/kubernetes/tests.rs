//! Pod states and options. `crates/tools/cli/tests/cli/kubernetes` tests the commands against a mock API server.

use serde_json::{Value, json};

use super::lifecycle::unreplaced;
use super::options::KubernetesArgs;
use super::pod::{Pod, serving};

fn parse(name: &str, uid: &str, status: &Value) -> Option<Pod> {
    let component = if name.contains("broker") { "broker" } else { "gateway" };
    let pod = json!({
        "metadata": {"name": name, "uid": uid, "labels": {"app.kubernetes.io/component": component}},
        "spec": {"containers": [{"name": "proxy"}, {"name": "skep"}]},
        "status": status,
    });
    Pod::of(&serde_json::from_value(pod).unwrap())
}

fn pod(name: &str, uid: &str, phase: &str) -> Pod {
    let ready = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]});
    parse(name, uid, &if phase == "Ready" { ready } else { json!({ "phase": phase }) }).unwrap()
}

#[test]
fn a_crash_looping_pod_is_not_running_and_an_evicted_one_is_ignored() {
    let container = |name, state| json!({"name": name, "state": state});
    let status = json!({"phase": "Running", "containerStatuses": [
        container("proxy", json!({"running": {}})),
        container("skep", json!({"waiting": {"reason": "CrashLoopBackOff"}})),
    ]});
    let looping = parse("a-broker-11", "1", &status).unwrap();
    assert_eq!(looping.unready().unwrap(), "pod a-broker-11 is not running (CrashLoopBackOff)");
    assert_eq!(looping.node_id(), Some(11));
    assert_eq!(pod("a-gateway-7d9-24567", "1", "Ready").node_id(), None);
    assert!(parse("a-gateway-x", "1", &json!({"phase": "Failed"})).is_none());
}

#[test]
fn a_broker_is_replaced_when_a_pod_of_its_name_and_another_uid_runs() {
    let old = [pod("a-broker-0", "old", "Ready")];
    let after = |now: &[Pod]| unreplaced(&old, &old, now);
    assert!(after(&old).unwrap().contains("still terminating"));
    assert!(after(&[pod("a-broker-1", "new", "Ready")]).unwrap().contains("no successor"));
    assert!(after(&[pod("a-broker-0", "new", "Pending")]).unwrap().contains("(Pending)"));
    assert_eq!(after(&[pod("a-broker-0", "new", "Running")]), None);
}

#[test]
fn each_deleted_gateway_needs_a_successor_of_its_own() {
    let before = [pod("gateway-a", "a", "Ready"), pod("gateway-b", "b", "Ready")];
    assert!(unreplaced(&before[..1], &before, &before[1..]).is_some());
    let new = [pod("gateway-c", "c", "Running"), pod("gateway-d", "d", "Running")];
    assert!(unreplaced(&before, &before, &new[..1]).is_some());
    assert_eq!(unreplaced(&before, &before, &new), None);
}

#[test]
fn clients_prefer_ready_gateways_and_use_brokers_only_without_gateways() {
    let pods = [
        pod("broker-0", "0", "Ready"),
        pod("gateway-a", "a", "Running"),
        pod("gateway-b", "b", "Ready"),
    ];
    let names = |pods| serving(pods).iter().map(|pod| pod.name.clone()).collect::<Vec<_>>();
    assert_eq!(names(&pods), ["gateway-b"]);
    assert_eq!(names(&pods[..2]), ["gateway-a"]);
    assert_eq!(names(&pods[..1]), ["broker-0"]);
}

#[test]
fn a_namespace_must_be_named_and_valid() {
    let named =
        |name: &str| KubernetesArgs { namespace: Some(name.to_owned()), ..Default::default() };
    assert_eq!(named("team-1").required_namespace().unwrap(), "team-1");
    for name in ["", "a/b", "Team", &"a".repeat(64)] {
        assert_eq!(named(name).required_namespace().unwrap_err().exit_code(), 2, "{name}");
    }
}
