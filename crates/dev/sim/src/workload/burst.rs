//! Bursts: short pipelines of commands that keep rounds in flight while something else happens.
//!
//! A steady load that did the same would make every run many times more expensive.

use std::ops::ControlFlow;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_protocol::PartitionId;
use skep_random::Chance;
use tokio::sync::mpsc;

use super::client::Client;
use super::files::INSTANT;
use super::perform::{anywhere, creation};
use crate::probe::{Hit, Probe};
use crate::run::Tasks;
use crate::seeds::Seeds;

/// Reconfigurations of one run that get a burst, at most: bounds its cost.
const RECONFIGURATION_BURSTS_MAX: usize = 10;
/// The same for snapshots.
const SNAPSHOT_BURSTS_MAX: usize = 4;

/// The shape of the bursts of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Burst {
    /// Instances that a burst creates. Each ends at once.
    pub commands: u32,
    /// Time between two of them, in milliseconds. None waits for the response to another.
    pub gap_ms: u64,
}

impl Burst {
    /// A shape whose commands follow each other faster than a commit of this latency.
    pub(crate) fn random(chance: &mut Chance, commit_ms: u64) -> Self {
        Self { commands: chance.pick(&[3, 4, 6]), gap_ms: 1 + commit_ms / chance.pick(&[2, 3]) }
    }

    /// Time from its start until its first round is in flight.
    pub(crate) fn lead(self) -> Duration {
        Duration::from_millis(2 * self.gap_ms)
    }

    /// Sends one burst to a partition, or to a random one.
    pub(crate) async fn send(self, client: Client, seeds: Seeds, partition: Option<PartitionId>) {
        let partition = partition.unwrap_or_else(|| anywhere(&client, &mut seeds.chance()));
        let mut calls = Tasks::default();
        for number in 0..self.commands {
            let client = client.clone();
            let mut chance = seeds.number(number.into()).chance();
            calls.spawn(async move {
                client.submit(&mut chance, creation(partition, INSTANT, -1, "", "", false)).await;
            });
            tokio::time::sleep(Duration::from_millis(self.gap_ms)).await;
        }
        calls.join().await;
    }

    /// Sends a burst whenever a partition is reconfigured.
    pub(crate) async fn follow_reconfigurations(self, client: Client, seeds: Seeds) {
        let trigger = |hit: Hit| hit.probe == Probe::Reconfiguring && hit.partition > 0;
        self.follow(client, seeds, trigger, RECONFIGURATION_BURSTS_MAX).await;
    }

    /// Sends a burst whenever a snapshot is about to be installed.
    pub(crate) async fn follow_snapshots(self, client: Client, seeds: Seeds) {
        let trigger = |hit: Hit| hit.probe == Probe::SnapshotSending && hit.value > 0;
        self.follow(client, seeds, trigger, SNAPSHOT_BURSTS_MAX).await;
    }

    /// A probe that does not know its partition triggers a burst on each.
    async fn follow(self, client: Client, seeds: Seeds, trigger: fn(Hit) -> bool, most: usize) {
        let (sender, mut triggers) = mpsc::channel(most);
        client.cluster.world().hooks().listen(move |hit| {
            if trigger(hit) && sender.try_send(hit.partition).is_err() {
                return ControlFlow::Break(());
            }
            ControlFlow::Continue(())
        });
        let mut bursts = Tasks::default();
        for number in 0..most as u64 {
            let Some(hit) = triggers.recv().await else { break };
            for partition in (1..=client.all_partitions()).filter(|it| hit == 0 || hit == *it) {
                let seeds = seeds.number(number).number(partition.into());
                bursts.spawn(self.send(client.clone(), seeds, Some(partition)));
            }
        }
        bursts.join().await;
    }
}
