//! How traffic and failover grow with the number of brokers: the simulated table of `docs/operating/sizing.md`.
//!
//! `cargo xtask bench --sizing --simulated`, or with shapes of your own:
//! `cargo run --release -p skep-sim --example sizing -- BROKERSxPARTITIONS...`

use std::time::Duration;

use skep_broker_api::{ManageRequest, PartitionRole, Topology};
use skep_sim::{ClusterConfig, Crash, NodeId, Options, SimCluster, World, simulate};

/// Brokers and partitions; the replication factor is 3.
const SHAPES: [(u32, u32); 5] = [(3, 3), (6, 12), (12, 24), (30, 30), (30, 128)];

/// Time for elections to end and for a returned broker to catch up.
const SETTLE: Duration = Duration::from_secs(3);

/// Seconds over which the idle traffic is counted.
const IDLE_SECONDS: u64 = 2;

const TIMEOUT: Duration = Duration::from_secs(60);

/// The cluster as a client's gateway sees it.
fn topology(cluster: &SimCluster) -> Topology {
    cluster.port(NodeId::gateway(0)).topology()
}

/// Milliseconds from the crash of the broker that leads most until the gateway knows a new leader for each partition.
async fn failover(cluster: &SimCluster, how: Crash) -> u128 {
    cluster.port(NodeId::gateway(0)).manage(ManageRequest::Rebalance).await.expect("rebalanced");
    tokio::time::sleep(SETTLE / 3).await;
    let brokers = topology(cluster).brokers.into_iter();
    let busiest = brokers.max_by_key(|broker| {
        broker.partitions.iter().filter(|it| it.role == PartitionRole::Leader).count()
    });
    let victim = busiest.expect("a broker").node_id;
    let crashed = cluster.world().elapsed();
    cluster.crash(NodeId(victim), how);
    let has_failed_over = |cluster: &SimCluster| {
        let mut topology = topology(cluster);
        topology.brokers.retain(|broker| broker.node_id != victim);
        topology.is_led()
    };
    assert!(cluster.wait_until(TIMEOUT, has_failed_over).await, "no failover");
    let time = cluster.world().elapsed() - crashed;
    cluster.start(NodeId(victim)).await.expect("it starts again");
    tokio::time::sleep(SETTLE / 3).await;
    time.as_millis()
}

async fn row(world: World, brokers: u32, partitions: u32) -> String {
    let config = ClusterConfig { brokers, partitions, gateways: 1, ..ClusterConfig::default() };
    let cluster = SimCluster::new(&world, config);
    cluster.start_all().await.expect("it starts");
    assert!(cluster.wait_until(TIMEOUT, |it| topology(it).is_led()).await, "no leaders");
    tokio::time::sleep(SETTLE).await;
    let before = cluster.network().traffic();
    tokio::time::sleep(Duration::from_secs(IDLE_SECONDS)).await;
    let after = cluster.network().traffic();
    let frames = (after.frames - before.frames) / IDLE_SECONDS;
    let kilobytes = (after.bytes - before.bytes) / IDLE_SECONDS / 1_000;
    let killed = failover(&cluster, Crash::Kill).await;
    let silent = failover(&cluster, Crash::PowerLoss).await;
    let each = frames / u64::from(brokers);
    format!(
        "| {brokers} | {partitions} | {frames} | {each} | {kilobytes} | {killed} ms | {silent} ms |"
    )
}

fn shape(text: &str) -> Option<(u32, u32)> {
    let (brokers, partitions) = text.split_once('x')?;
    Some((brokers.parse().ok()?, partitions.parse().ok()?))
}

#[allow(clippy::disallowed_methods, reason = "it reads its arguments")]
fn main() {
    let asked = std::env::args().skip(1).map(|it| shape(&it).expect("a shape such as 6x12"));
    let asked: Vec<_> = asked.collect();
    println!(
        "| brokers | partitions | idle messages/s | per broker | idle KB/s | failover, killed | failover, silent |\n\
         |---|---|---|---|---|---|---|"
    );
    for &(brokers, partitions) in if asked.is_empty() { &SHAPES[..] } else { &asked } {
        let run = simulate(1, Options::default(), async |it| row(it, brokers, partitions).await);
        println!("{}", run.value.expect("the simulation ends"));
    }
}
