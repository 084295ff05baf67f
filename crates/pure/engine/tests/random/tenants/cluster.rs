//! Partitions over a reliable network, which hand each event to the client of its tenant.

use std::collections::VecDeque;
use std::sync::Arc;

use skep_engine::state::NoBacking;
use skep_engine::{Effect, Engine, Outcome, RequestId, Response};
use skep_protocol::*;

use super::client::Client;
use crate::network::settings;

/// 2026-01-01T00:00:00Z.
const START_MS: i64 = 1_767_225_600_000;
/// Passes over the due work without the clock moving.
const PASSES_MAX: usize = 2_000;

pub(super) struct Cluster<'a> {
    pub(super) clients: Vec<Client<'a>>,
    first_partitions: u32,
    partitions: Vec<(Engine, Vec<Record>)>,
    sent: VecDeque<(PartitionId, Command)>,
    /// The client of each request, by request id.
    senders: Vec<usize>,
    now_ms: i64,
}

impl<'a> Cluster<'a> {
    pub(super) fn new(first_partitions: u32, clients: Vec<Client<'a>>) -> Self {
        let partitions =
            (1..=first_partitions).map(|id| (engine(id, first_partitions), Vec::new()));
        Self {
            clients,
            first_partitions,
            partitions: partitions.collect(),
            sent: VecDeque::new(),
            senders: Vec::new(),
            now_ms: START_MS,
        }
    }

    fn partition_count(&self) -> u32 {
        u32::try_from(self.partitions.len()).unwrap()
    }

    /// Processes the next request of a client, and all that follows from it.
    pub(super) fn request(&mut self, client: usize) {
        let count = self.partition_count();
        let (partition, command) =
            self.clients[client].next_request(self.first_partitions, count, self.now_ms);
        let request = RequestId(self.senders.len() as u64);
        self.senders.push(client);
        self.process(partition, command, Some(request));
        self.settle();
    }

    pub(super) fn scale(&mut self) {
        let desired_partition_count = self.partition_count() + 1;
        self.partitions.push((engine(desired_partition_count, self.first_partitions), Vec::new()));
        let record = ScaleRecord { desired_partition_count, ..ScaleRecord::default() };
        self.process(1, Command::new(NO_KEY, Payload::Scale(ScaleIntent::ScaleUp, record)), None);
        self.settle();
    }

    /// Replaces each engine by one that has replayed its log.
    pub(super) fn restart(&mut self) {
        for (id, (running, log)) in (1..).zip(&mut self.partitions) {
            let mut replayed = engine(id, self.first_partitions);
            replayed.replay(log).unwrap();
            assert!(replayed.dump() == running.dump(), "replay gives another state");
            *running = replayed;
        }
    }

    pub(super) fn advance(&mut self, ms: i64) {
        self.now_ms += ms;
        self.settle();
    }

    fn settle(&mut self) {
        for _ in 0..PASSES_MAX {
            while let Some((partition, command)) = self.sent.pop_front() {
                self.process(partition, command, None);
            }
            let mut is_idle = true;
            for partition in 1..=self.partition_count() {
                let mut effects = Vec::new();
                let due = self.partitions[partition as usize - 1].0.due(self.now_ms, &mut effects);
                is_idle &= due.is_empty() && effects.is_empty();
                self.release(effects);
                due.into_iter().for_each(|command| self.process(partition, command, None));
            }
            if is_idle {
                return;
            }
        }
        panic!("something is due for ever");
    }

    fn process(&mut self, partition: PartitionId, command: Command, request: Option<RequestId>) {
        let (engine, log) = &mut self.partitions[partition as usize - 1];
        let mut outcome = Outcome::default();
        engine.process(command, request, self.now_ms, &mut outcome);
        for record in outcome.records.iter().filter(|it| it.record_type == RecordType::Event) {
            assert!(!matches!(record.payload, Payload::Error(..)), "{record:?}");
            let Some(tenant_id) = record.payload.tenant_id() else { continue };
            let client = self.clients.iter_mut().find(|client| client.tenant_id == tenant_id);
            client.expect("the tenant has a client").see(record);
        }
        log.extend(outcome.records);
        self.release(outcome.effects);
    }

    fn release(&mut self, effects: Vec<Effect>) {
        for effect in effects {
            match effect {
                Effect::Send { partition, command } => self.sent.push_back((partition, *command)),
                Effect::Respond { request, response: Response::Rejected { rejection, .. } } => {
                    let sender = self.senders[usize::try_from(request.0).unwrap()];
                    self.clients[sender].note(&format!("{rejection:?}"));
                }
                _ => {}
            }
        }
    }
}

fn engine(id: PartitionId, first_partitions: u32) -> Engine {
    Engine::new(settings(id, first_partitions), Arc::new(NoBacking)).unwrap()
}
