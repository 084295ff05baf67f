//! Runs the dashboard's queries and the alert rules on a real Prometheus that scrapes two loaded clusters.
//!
//! `orders` has three brokers and a gateway, uses every monitored feature, and suffers the faults. `plain` is one broker
//! with default settings: it must have data in every panel too, and none of the alerts of its neighbour.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::json;

use crate::monitoring::cluster::{Node, Process, Skep, ports, until};
use crate::monitoring::files::{self, Query, items, text};
use crate::monitoring::prometheus::Prometheus;
use crate::monitoring::sink::{POISON, Sink};

/// Each instance without the variable `amount` gets an incident.
const FAILING_MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
  <process id="failing" isExecutable="true"><startEvent id="start"/><exclusiveGateway id="check"/><endEvent id="end"/>
    <sequenceFlow id="a" sourceRef="start" targetRef="check"/>
    <sequenceFlow id="b" sourceRef="check" targetRef="end"><conditionExpression>=amount</conditionExpression></sequenceFlow>
  </process></definitions>"#;

const INCIDENTS: u32 = 12;

/// They depend on the disk of the machine that runs the test.
const DISK_ALERTS: [&str; 2] = ["SkepDiskSpaceLow", "SkepDiskAlmostFull"];

/// They appear with the first divergence, and with the first distribution that is pending at a sample.
const LAZY_METRICS: [&str; 2] = ["skep_replica_resyncs_total", "skep_distribution_late"];

struct Fixture {
    skep: Skep,
    sink: Sink,
    brokers: Vec<Node>,
    gateway: Node,
    plain: Node,
    prometheus: Prometheus,
    load: Vec<Process>,
}

#[test]
#[ignore = "takes minutes: cargo xtask monitoring-test"]
fn the_dashboard_and_the_alerts_work_on_a_real_prometheus() {
    let folder =
        Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("monitoring-{}", std::process::id()));
    std::fs::create_dir_all(&folder).unwrap();
    println!("logs and data, kept after a failure: {}", folder.display());
    let binary = skep_system_tests::binary("SKEP_MONITORING_BINARY");
    let mut fixture = Fixture::start(Skep { binary, folder: folder.clone() });
    fixture.check_healthy();
    fixture.cause_errors();
    fixture.check_dashboard();
    fixture.check_faults();
    fixture.check_outages();
    fixture.assert_no_alerts("plain");
    drop(fixture);
    std::fs::remove_dir_all(folder).unwrap();
}

impl Fixture {
    fn start(skep: Skep) -> Self {
        let ports = ports(20);
        let sink = Sink::start(ports[18]);
        skep.run("cluster certificates --nodes 0,1,2,gateway --out tls");
        let tls = |name: &str| {
            format!(
                "--cluster-id orders --cluster-tls-ca tls/cluster-ca.crt --cluster-tls-cert tls/node-{name}.crt \
                 --cluster-tls-key tls/node-{name}.key"
            )
        };
        let peers = format!(
            "0=127.0.0.1:{},1=127.0.0.1:{},2=127.0.0.1:{}",
            ports[15], ports[16], ports[17]
        );
        let (traces, records) =
            ([("OTEL_EXPORTER_OTLP_ENDPOINT", &*sink.url)], format!("{}/records", sink.url));
        let exporter =
            [("SKEP_EXPORTERS_HOOK_TYPE", "webhook"), ("SKEP_EXPORTERS_HOOK_URL", &*records)];
        let broker = |id: usize| {
            let role = format!(
                "serve --node-id {id} --peers {peers} --partitions 3 --replication-factor 3 --data-dir broker-{id} \
                 --backup-dir backups {}",
                tls(&id.to_string())
            );
            skep.node(&format!("broker-{id}"), &role, &ports[3 * id..], &exporter)
        };
        let brokers: Vec<Node> = (0..3).map(broker).collect();
        let role = format!("gateway --brokers 127.0.0.1:{} {}", ports[15], tls("gateway"));
        let gateway = skep.node("gateway", &role, &ports[9..], &traces);
        let plain = skep.node("plain", "serve --data-dir plain", &ports[12..], &[]);
        for node in brokers.iter().chain([&gateway, &plain]) {
            until("a node is ready", || node.admin().succeed("GET", "/ready", "").map(drop));
        }
        let orders = brokers.iter().chain([&gateway]).map(Node::instance).collect();
        let prometheus = Prometheus::start(
            &skep.folder,
            ports[19],
            &[("orders", orders), ("plain", vec![plain.instance()])],
        );
        std::fs::write(skep.folder.join("failing.bpmn"), FAILING_MODEL).unwrap();
        skep.run(&format!("deploy failing.bpmn --address 127.0.0.1:{}", gateway.grpc));
        let load = [&gateway, &plain].map(|node| {
            let bench = format!(
                "bench --address 127.0.0.1:{} --rate 5 --duration 1h --no-probes",
                node.grpc
            );
            skep.spawn(&format!("load-{}", node.grpc), &bench, &[])
        });
        Self { skep, sink, brokers, gateway, plain, prometheus, load: load.into() }
    }

    fn panel(title: &str) -> String {
        let queries = files::dashboard_queries();
        queries.iter().find(|query| query.title == title).expect(title).for_job("orders")
    }

    fn assert_no_alerts(&self, job: &str) {
        let mut fired = self
            .prometheus
            .alerts(&format!(r#"last_over_time(ALERTS{{alertstate="firing", job="{job}"}}[1h])"#));
        fired.retain(|name| !DISK_ALERTS.contains(&name.as_str()));
        assert_eq!(fired, BTreeSet::new(), "false alerts of {job}");
    }

    fn check_healthy(&self) {
        self.skep.run(&format!("backup create --management {}", self.gateway.instance()));
        // The baseline of SkepIncidentsRising.
        let history = r#"sum(skep_partition_leader{job="orders"} offset 20s)"#;
        self.prometheus.expect("every partition has had a leader", history, 3);
        self.prometheus.expect("all brokers are reachable", &Self::panel("Unreachable brokers"), 0);
        self.assert_no_alerts("orders");
    }

    /// Produces the series that appear only at their first event.
    fn cause_errors(&self) {
        let create = |variables| {
            let request = json!({"processDefinitionId": "failing", "variables": variables});
            self.gateway.api().post("/v2/process-instances", &request).unwrap();
        };
        create(json!({"amount": true, "note": POISON}));
        (0..INCIDENTS).for_each(|_| create(json!({})));
        self.prometheus.expect(
            "incidents are counted once",
            &Self::panel("Open incidents"),
            INCIDENTS,
        );
        self.prometheus.expect_alerts(&["SkepIncidentsRising", "SkepExporterDeadLetters"], true);
        self.gateway
            .api()
            .post("/v2/process-instances", &json!({"processDefinitionId": "missing"}))
            .unwrap_err();
    }

    fn check_dashboard(&self) {
        let queries = files::dashboard_queries();
        let have_data = |queries: &[Query], job: &str| {
            let empty =
                queries.iter().filter(|it| self.prometheus.query(&it.for_job(job)).is_empty());
            let empty: Vec<_> = empty.map(|it| &it.title).collect();
            empty.is_empty().then_some(()).ok_or_else(|| format!("no data in {empty:?}"))
        };
        let strict: Vec<_> = queries.iter().map(Query::without_fallback).collect();
        let count = queries.len();
        until(&format!("{count} queries have data without fallbacks"), || {
            have_data(&strict, "orders")
        });
        until(&format!("{count} queries have data with default settings"), || {
            have_data(&queries, "plain")
        });
        until(&format!("{count} queries have data for both clusters"), || {
            have_data(&queries, "orders|plain")
        });

        let dashboard = files::dashboard();
        let job = items(&dashboard["templating"]["list"]).find(|it| it["name"] == "job").unwrap();
        let selector = text(&job["query"])
            .strip_prefix("label_values(")
            .unwrap()
            .strip_suffix(", job)")
            .unwrap();
        let jobs = Query {
            title: String::new(),
            expression: format!("count(group by (job) ({selector}))"),
        };
        self.prometheus.expect("the job variable lists both clusters", &jobs.for_job(""), 2);

        for alert in files::alert_queries() {
            for metric in alert.metrics().filter(|name| !LAZY_METRICS.contains(name)) {
                assert!(
                    !self.prometheus.query(metric).is_empty(),
                    "{}: {metric} has no series",
                    alert.title
                );
            }
        }
    }

    fn check_faults(&self) {
        let prometheus = &self.prometheus;
        self.sink.set_down(true);
        self.brokers[1].inject(json!({"fault": "view-outage"}));
        prometheus.expect_alerts(&["SkepViewLag"], true);
        self.brokers[1].heal();

        std::fs::write(self.skep.folder.join("tls/node-2.crt"), "not a certificate").unwrap();
        prometheus.expect_alerts(&["SkepCertificateReloadFailed"], true);

        let limit = |limit: Option<u32>| {
            for broker in &self.brokers {
                let body = json!({"request": {"limit": limit}}).to_string();
                broker.admin().succeed("POST", "/actuator/flowControl", &body).unwrap();
            }
        };
        limit(Some(1));
        self.brokers
            .iter()
            .for_each(|it| it.inject(json!({"fault": "slow-fsync", "delayMs": 500})));
        prometheus.expect_alerts(&["SkepBackpressure"], true);
        self.brokers.iter().for_each(Node::heal);
        limit(None);

        prometheus.expect_alerts(&["SkepExporterLag"], true);
        self.sink.set_down(false);
        prometheus.expect_alerts(&["SkepViewLag", "SkepBackpressure", "SkepExporterLag"], false);

        self.brokers[2].inject(json!({"fault": "disk-full", "roomBytes": 1_000_000}));
        prometheus.expect_alerts(
            &["SkepDiskSpaceLow", "SkepDiskAlmostFull", "SkepReplicaUnhealthy"],
            true,
        );
        self.brokers[2].heal();
        prometheus.expect_alerts(&["SkepReplicaUnhealthy"], false);
    }

    fn check_outages(&mut self) {
        self.load.remove(0);
        let prometheus = &self.prometheus;
        let dead_letters = prometheus.query(&Self::panel("Dead letters"))[0].1 as u32;
        // A broker that gives up its replicas keeps their series, and must zero them.
        let (former, admin) = (self.brokers[0].instance(), self.gateway.admin());
        admin.succeed("POST", "/actuator/rebalance", "").unwrap();
        let of_former = |metric: &str| format!(r#"sum({metric}{{instance="{former}"}})"#);
        for partition in 1..=3 {
            let path = format!("/actuator/cluster/brokers/0/partitions/{partition}");
            until("a replica is leaving broker 0", || admin.delete(&path));
        }
        for metric in ["skep_replicas", "skep_partition_leader", "skep_view_bytes"] {
            prometheus.expect(&format!("{metric} is 0 without replicas"), &of_former(metric), 0);
        }
        prometheus.expect(
            "incidents move with the leader",
            &Self::panel("Open incidents"),
            INCIDENTS,
        );
        prometheus.expect(
            "dead letters move with the leader",
            &Self::panel("Dead letters"),
            dead_letters,
        );

        self.brokers[0].kill();
        prometheus.expect_alerts(&["SkepNodeDown", "SkepBrokerUnreachable"], true);
        prometheus.expect_alerts(&["SkepPartitionNoLeader"], false);
        // No replica is left to report these partitions.
        self.brokers.iter_mut().for_each(Node::kill);
        prometheus.expect_alerts(&["SkepPartitionNoLeader"], true);
        prometheus.expect("no partition has a leader", &Self::panel("Leaderless partitions"), 3);
        self.gateway.kill();
        prometheus.expect_alerts(&["SkepClusterDown"], true);
        assert!(self.plain.admin().is_ok("/ready"));
    }
}
